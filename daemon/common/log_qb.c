/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * log_qb.c: libqb's log as the sink, for processes that have libqb anyhow. It collects the lines of corosync's and
 * Pacemaker's libraries too, and formats all. libqb's own targets would wait for their output, so its only target is the
 * queue (log_queue.h).
 */
#include "log.h"

#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include "log_queue.h"

#define OWN_FILES "\\(daemon\\|tests\\)/" /* a basic regular expression */

/* One per process, as libqb's own is */
static struct {
	int target; /* libqb's number */
	const char *ident;
} log_qb;

/* The libraries tell too much at trace, and Pacemaker's calls what only its own daemons have set
 * up: a helper that has it on ends */
static void log_qb_level_set(int level)
{
	int target = log_qb.target;
	int theirs = level < LOG_DEBUG ? level : LOG_DEBUG;

	qb_log_filter_ctl(target, QB_LOG_FILTER_CLEAR_ALL, QB_LOG_FILTER_FILE, "*",
			  LOG_LEVEL_TRACE);
	qb_log_filter_ctl(target, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE, "*", (uint8_t)theirs);
	qb_log_filter_ctl(target, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE_REGEX, OWN_FILES,
			  (uint8_t)level);
}

static void log_qb_write(int level, const char *file, unsigned int line, const char *text)
{
	qb_log_from_external_source("", file, "%s", (uint8_t)level, line, 0, text);
}

static void log_qb_deliver(int32_t target, struct qb_log_callsite *site, struct timespec *time,
			   const char *text)
{
	char line[LOG_LINE_MAX] = "";

	qb_log_target_format(target, site, time, text, line);
	log_queue_put(log_qb.ident, site->priority, line);
}

static void log_qb_close(void)
{
	qb_log_fini();
	log_queue_close();
}

int log_open(const char *ident, const struct options *o)
{
	static const struct log_sink sink = {
		.write = log_qb_write,
		.level_set = log_qb_level_set,
		.close = log_qb_close,
	};
	bool is_syslog = *o->text[OPTION_log_file] == '\0';
	int rc;

	qb_log_init(ident, LOG_DAEMON, LOG_WARNING);
	qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
	log_qb.ident = ident;
	log_qb.target = qb_log_custom_open(log_qb_deliver, NULL, NULL, NULL);
	rc = log_qb.target < 0 ? log_qb.target : log_sink_set(&sink, ident, o);
	if (rc != 0) {
		qb_log_fini();
		return rc;
	}
	qb_log_format_set(log_qb.target, is_syslog ? "[%p] %b" : "%T %N[%P] %7p: %b");
	qb_log_ctl(log_qb.target, QB_LOG_CONF_MAX_LINE_LEN, LOG_LINE_MAX);
	qb_log_ctl(log_qb.target, QB_LOG_CONF_ENABLED, QB_TRUE);
	rc = log_queue_open(o);
	if (rc != 0)
		log_close();
	return rc;
}
