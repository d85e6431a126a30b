/* The log entry for an attempt's end. Its fields outlast the job's record, and have no command line,
 * which more people could read there. */
#include <inttypes.h>
#include <stdio.h>

#include "core/base/minmax.h"
#include "core/base/text.h"
#include "sched/worker/internal.h"

#define FIELDS_MAX 768u

/* As `witan job attempts` names them. */
static const char *cause_name(const struct spool_entry *entry)
{
	if (end_reason_is_drained(entry->end_reason))
		return "drained";
	if (end_reason_is_lost(entry->end_reason))
		return "lost";
	switch ((int)entry->end_reason) {
	case END_REASON_TIMEOUT:
		return "timeout";
	case END_REASON_OUT_OF_MEMORY:
		return "out_of_memory";
	case END_REASON_CANCELLED:
		return "cancelled";
	case END_REASON_ABORTED:
	case END_REASON_TASK_FAILED:
		return "aborted";
	case END_REASON_PREEMPTED:
		return "preempted";
	case END_REASON_SHORTAGE:
		return "shortage";
	case END_REASON_CHECK_FAILED:
		return "check_failed";
	default:
		break;
	}
	if (entry->code == 0)
		return "succeeded";
	return entry->signal > 0 ? "signal" : "exit_code";
}

static void add_name(char fields[FIELDS_MAX], const char *field, const char *name)
{
	char text[NAME_MAX_LEN + 1];

	snprintf(text, sizeof(text), "%s", name);
	text_sanitize(text, false); /* a newline would start another field */
	if (text[0] != '\0')
		text_append(fields, FIELDS_MAX, "%s=%s\n", field, text);
}

static void format_fields(const struct worker *w, const struct spool_entry *entry,
			  const char *cause, char fields[FIELDS_MAX])
{
	snprintf(fields, FIELDS_MAX,
		 "WITAN_JOB=%s\nWITAN_JOB_ATTEMPT=%u\nWITAN_JOB_CAUSE=%s\nWITAN_JOB_ENDED_USEC="
		 "%" PRIu64 "\n",
		 id_text(entry->attempt.job).s, entry->attempt.number, cause, entry->ended_wall_us);
	if (entry->started_wall_us != 0)
		text_append(fields, FIELDS_MAX, "WITAN_JOB_STARTED_USEC=%" PRIu64 "\n",
			    entry->started_wall_us);
	add_name(fields, "WITAN_JOB_OWNER", entry->label.owner);
	add_name(fields, "WITAN_JOB_NAME", entry->label.name);
	add_name(fields, "WITAN_JOB_WORKER", w->name);
}

void job_log_loss(const struct worker *w, const struct spool_entry *entry, const char *what,
		  struct outbox *outbox)
{
	char fields[FIELDS_MAX], line[LOG_LINE_MAX];

	format_fields(w, entry, "lost", fields);
	snprintf(line, sizeof(line), "job %s: job=%s attempt=%u", what,
		 id_text(entry->attempt.job).s, entry->attempt.number);
	outbox_log_entry(outbox, LOG_LEVEL_WARN, fields, line);
}

void job_log_end(const struct worker *w, const struct spool_entry *entry, struct outbox *outbox)
{
	const uint64_t ended_us = entry->ended_wall_us;
	const uint64_t duration_ms = (ended_us - min_u64(entry->started_wall_us, ended_us)) / 1000;
	const struct id_text job = id_text(entry->attempt.job);
	char why[2 * sizeof(entry->reason) + sizeof(" why=\"\"")] = "";
	char fields[FIELDS_MAX], line[LOG_LINE_MAX];

	format_fields(w, entry, cause_name(entry), fields);
	text_append(fields, sizeof(fields), "WITAN_JOB_CODE=%d\n", (int)entry->code);
	if (entry->reason[0] != '\0')
		log_format(why, sizeof(why), " why=\"%s\"", entry->reason);
	snprintf(line, sizeof(line),
		 "job ended: job=%s attempt=%u code=%d seconds=%" PRIu64 ".%03" PRIu64 "%s", job.s,
		 entry->attempt.number, (int)entry->code, duration_ms / 1000, duration_ms % 1000,
		 why);
	outbox_log_entry(outbox, LOG_LEVEL_INFO, fields, line);
}
