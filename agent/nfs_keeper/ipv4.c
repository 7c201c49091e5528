/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * ipv4.c: makes Ganesha keep to its IPv4 address on a node that has no IPv6 address (nfs.h).
 *
 * There, convert_inet_addr() stores Bind_Addr in the form of IPv4. Allocate_sockets() still makes a socket of IPv6, finds
 * zeros in the place of its address, and so listens on all addresses. It uses IPv4 only if the kernel has no IPv6 at
 * all, which is what this filter pretends. The start compares the socket with the address in any case.
 */
#include "config.h"
#include "nfs.h"

#include <endian.h>
#include <errno.h>
#include <netdb.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

/* The lower half of the first argument */
#define FAMILY_AT (offsetof(struct seccomp_data, args) + (BYTE_ORDER == BIG_ENDIAN ? 4 : 0))

/* The same question as Ganesha's */
static bool is_mapped_to_ipv6(const char *address)
{
	const struct addrinfo hints = { .ai_family = AF_INET6,
					.ai_flags = AI_ADDRCONFIG | AI_V4MAPPED | AI_NUMERICHOST };
	struct addrinfo *found;

	if (getaddrinfo(address, NULL, &hints, &found) != 0)
		return false;
	freeaddrinfo(found);
	return true;
}

void ipv4_force_if_needed(const char *address)
{
	struct sock_filter filter[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, FAMILY_AT),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_INET6, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAFNOSUPPORT),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	const struct sock_fprog program = { sizeof(filter) / sizeof(filter[0]), filter };
	struct in_addr ipv4;

	if (inet_pton(AF_INET, address, &ipv4) == 1 && !is_mapped_to_ipv6(address))
		(void)prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}
