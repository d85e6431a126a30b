/* Log output to the systemd journal, stderr or a file.
 *
 * The journal's native protocol keeps a multi-line entry in one record, together with its fields.
 * libsystemd reports no error when journald is absent, so its socket is checked before each entry,
 * and entries that the journal does not accept go to stderr. Writes can block, so the agent makes
 * them through log_queue.h.
 *
 * The target `auto` selects the journal if stderr is connected to it (JOURNAL_STREAM), as in a
 * systemd unit.
 *
 * journald drops a unit's entries beyond a rate, which it counts separately for warnings, for info
 * and for debug. So that jobs cannot use up the rate that Members blocks need, info entries without
 * a MESSAGE_ID have a budget, and beyond it get the priority debug. Only a system unit can raise
 * the rate. One that does sets WITAN_JOURNAL_UNLIMITED, which turns the budget off. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/machine/log.h"

/* Journal fields per entry, including the standard ones. Further fields are dropped. */
#define LOG_OUTPUT_FIELDS_MAX 24u
/* Large enough for a full member list. Longer entries are truncated. */
#define LOG_OUTPUT_ENTRY_MAX (8u << 20)

/* journald allows at least 10,000 entries in 30 s by default. Its window can overlap two of ours,
 * and member changes may take 4,000 in each (gossip/member_log.c). That leaves 1,000 for blocks. */
#define LOG_OUTPUT_WINDOW_US   30000000u
#define LOG_OUTPUT_INFO_BUDGET 500u

enum log_target { LOG_TARGET_JOURNAL, LOG_TARGET_FILE };

struct log_output {
	enum log_target target;
	int fd;             /* stderr, or the log file */
	bool json;          /* format for stderr and files */
	const char *path;   /* borrowed; NULL unless logging to a file */
	struct buffer line; /* the entry being written */
	bool has_budget;
	uint32_t budget_left;
	uint64_t window_end_us;
};

/* `target` is auto, journal, stderr or file:PATH. It must be valid and outlive `output`. If it is
 * unavailable, returns ERR_IO with a message in `error`. */
MUST_USE enum err log_output_open(struct log_output *output, const char *target, bool json,
				  char error[200]);
void log_output_close(struct log_output *output);
/* Reopen the log file after rotation. On failure the old file stays in use. */
MUST_USE enum err log_output_reopen(struct log_output *output);
/* Sanitize and write one entry. `fields` is "NAME=value\n..." or "". `text` may have several
 * lines. Returns false if the entry could not be written. */
bool log_output_write(struct log_output *output, enum log_level level, uint64_t wall_us,
		      const char *fields, const char *text);
/* Choose the journal's priority for an entry, and charge the budget. `now_us` is monotonic. */
int log_output_take_priority(struct log_output *output, enum log_level level, const char *fields,
			     uint64_t now_us);
/* Append an entry to `out` as formatted for stderr or a file. `fields` and `text` must already be
 * sanitized. */
MUST_USE enum err log_output_format(bool json, enum log_level level, uint64_t wall_us,
				    const char *fields, const char *text, struct buffer *out);
