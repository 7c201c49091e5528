/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * shifted-clock.c: a library for `tools/sandbox up --preload`, which gives a node a wall clock of its own. Namespaces
 * can shift only the monotonic clocks. All programs share the offset, a number of seconds in a file, so it changes for
 * all at once. The kernel's times of files are not shifted.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define YEAR_2001_S 1000000000 /* a deadline below this is by a monotonic clock */

static int64_t none;
static const volatile int64_t *offset_s = &none;

__attribute__((constructor)) static void offset_map(void)
{
	const char *path = getenv("CLOCK_OFFSET_FILE");
	const int fd = open(path != NULL ? path : "/var/lib/clock-offset",
			    geteuid() == 0 ? O_RDWR | O_CREAT : O_RDONLY, 0644);
	void *map = MAP_FAILED;

	if (fd < 0)
		return;
	if (lseek(fd, 0, SEEK_END) >= (off_t)sizeof(none) || ftruncate(fd, sizeof(none)) == 0)
		map = mmap(NULL, sizeof(none), PROT_READ, MAP_SHARED, fd, 0);
	if (map != MAP_FAILED)
		offset_s = map;
	(void)close(fd);
}

#define REAL(function)                                                                             \
	static typeof(function) *real;                                                             \
	if (real == NULL)                                                                          \
	real = dlsym(RTLD_NEXT, #function)

int clock_gettime(clockid_t clock, struct timespec *t)
{
	int rc;

	REAL(clock_gettime);
	rc = real(clock, t);
	if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)
		t->tv_sec += *offset_s;
	return rc;
}

int gettimeofday(struct timeval *v, void *zone)
{
	struct timespec t;

	(void)zone;
	(void)clock_gettime(CLOCK_REALTIME, &t);
	*v = (struct timeval){ t.tv_sec, t.tv_nsec / 1000 };
	return 0;
}

time_t time(time_t *to)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_REALTIME, &t);
	if (to != NULL)
		*to = t.tv_sec;
	return t.tv_sec;
}

/* The kernel waits by its own clock */
static struct timespec unshifted(const struct timespec *t)
{
	return (struct timespec){ t->tv_sec - (t->tv_sec > YEAR_2001_S ? *offset_s : 0),
				  t->tv_nsec };
}

int sem_timedwait(sem_t *semaphore, const struct timespec *t)
{
	const struct timespec deadline = unshifted(t);

	REAL(sem_timedwait);
	return real(semaphore, &deadline);
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex,
			   const struct timespec *t)
{
	const struct timespec deadline = unshifted(t);

	REAL(pthread_cond_timedwait);
	return real(condition, mutex, &deadline);
}
