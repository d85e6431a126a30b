/* Reads a job's row. */
#include "cli/view/job_row.h"

#include <inttypes.h>
#include <pwd.h>

#include "cli/format/listing_reader.h"
#include "core/base/minmax.h"
#include "sched/shared/job/end_cause.h"

struct listing_cell job_row_cell(struct view_row row, enum job_column column)
{
	return column_read(row.table, row.index, &job_columns[column]);
}

enum job_state job_row_state(struct view_row row)
{
	return table_job_state(row.table, row.index);
}

bool job_row_was_cancelled(struct view_row row)
{
	const struct bytes cause = job_row_cell(row, JOB_COLUMN_END_CAUSE).text;

	return job_row_state(row) == JOB_CANCELLED ||
	       bytes_equal(cause, bytes_str(end_cause_names[END_CAUSE_CANCELLED]));
}

enum tone job_row_tone(struct view_row row)
{
	const enum job_state state = job_row_state(row);

	if (job_row_cell(row, JOB_COLUMN_UNREACHABLE).number)
		return TONE_WARNING;
	if (job_state_is_assigned(state))
		return TONE_ACTIVE;
	if (!job_state_is_ended(state))
		return TONE_WARNING;
	if (job_row_cell(row, JOB_COLUMN_SUCCEEDED).number)
		return TONE_GOOD;
	return job_row_was_cancelled(row) ? TONE_PLAIN : TONE_BAD;
}

void job_row_add_reference(struct view_row row, struct view_text *out)
{
	const struct bytes array = job_row_cell(row, JOB_COLUMN_ARRAY_ID).text;

	if (array.len > 0)
		view_add(out, "", "%.*s.%" PRIu64, BYTES_ARG(text_prefix(array, SHORT_ID_LEN)),
			 job_row_cell(row, JOB_COLUMN_ARRAY_INDEX).number);
	else
		view_add_short_id(row, &job_columns[JOB_COLUMN_ID], out);
}

/* A lookup can go to a directory server, and most rows have the owner of the row before. */
static const char *account_name(uid_t uid)
{
	static char name[NAME_MAX_LEN + 1];
	static uid_t known_uid;

	if (name[0] && uid == known_uid)
		return name;
	const struct passwd *account = getpwuid(uid);

	known_uid = uid;
	if (account)
		snprintf(name, sizeof(name), "%s", account->pw_name);
	else
		snprintf(name, sizeof(name), "uid %u", (unsigned)uid);
	return name;
}

void job_row_add_account(const struct screen *screen, struct listing_cell uid,
			 struct view_text *out)
{
	if (uid.kind == CELL_U64 && screen->is_remote)
		view_add(out, "", "uid %" PRIu64, uid.number);
	else if (uid.kind == CELL_U64)
		view_add(out, "", "%s", account_name((uid_t)uid.number));
}

void job_row_add_owner(struct view_row row, struct view_text *out)
{
	const struct listing_cell owner = job_row_cell(row, JOB_COLUMN_OWNER);
	const struct listing_cell account = job_row_cell(row, JOB_COLUMN_ACCOUNT);

	if (owner.text.len > 0 || account.text.len > 0)
		view_add_cell(out, "", owner.text.len > 0 ? owner : account, row.screen);
	else
		job_row_add_account(row.screen, job_row_cell(row, JOB_COLUMN_UID), out);
}

void job_row_add_run_time(struct view_row row, struct view_text *out)
{
	const struct listing_cell start = job_row_cell(row, JOB_COLUMN_STARTED);
	const struct listing_cell end = job_row_cell(row, JOB_COLUMN_ENDED);
	const enum job_state state = job_row_state(row);
	const bool has_ended = job_state_is_ended(state);

	if (job_row_cell(row, JOB_COLUMN_STEP_COUNT).number > 1 &&
	    job_row_cell(row, JOB_COLUMN_GANG_NODES).number == 0)
		return;
	if (start.kind != CELL_TIME ||
	    (has_ended ? end.kind != CELL_TIME : !job_state_is_assigned(state)))
		return;
	const uint64_t end_us = has_ended ? end.number : row.screen->now_us;

	view_add(out, "", "%s", phrase_duration(end_us - min_u64(start.number, end_us)).s);
}

static void add_elements(struct job_counts *counts, struct view_row row)
{
	/* The overview does not count the cancelled ones apart. */
	const bool knows_cancelled = job_row_cell(row, JOB_COLUMN_ARRAY_CANCELLED).kind == CELL_U64;
	const uint64_t unstarted = job_row_cell(row, knows_cancelled ? JOB_COLUMN_ARRAY_REMAINING
								     : JOB_COLUMN_ARRAY_WAITING)
					   .number;

	if (job_row_was_cancelled(row))
		counts->cancelled += unstarted;
	else if (job_row_state(row) == JOB_STOPPED || job_state_is_ended(job_row_state(row)))
		counts->stopped += unstarted;
	else
		counts->waiting += unstarted;
	counts->running += job_row_cell(row, JOB_COLUMN_ARRAY_RUNNING).number;
	counts->succeeded += job_row_cell(row, JOB_COLUMN_ARRAY_SUCCEEDED).number;
	counts->failed += job_row_cell(row, knows_cancelled ? JOB_COLUMN_ARRAY_ERRORED
							    : JOB_COLUMN_ARRAY_FAILED)
				  .number;
	counts->cancelled += job_row_cell(row, JOB_COLUMN_ARRAY_CANCELLED).number;
}

void job_counts_add(struct job_counts *counts, struct view_row row)
{
	const enum job_state state = job_row_state(row);

	if (job_row_cell(row, JOB_COLUMN_ARRAY_TOTAL).number > 0)
		add_elements(counts, row);
	else if (job_state_is_assigned(state))
		counts->running++;
	else if (state == JOB_STOPPED)
		counts->stopped++;
	else if (!job_state_is_ended(state))
		counts->waiting++;
	else if (job_row_cell(row, JOB_COLUMN_SUCCEEDED).number)
		counts->succeeded++;
	else if (job_row_was_cancelled(row))
		counts->cancelled++;
	else
		counts->failed++;
}

void job_counts_describe(const struct job_counts *counts, struct view_text *out)
{
	const struct {
		uint64_t count;
		const char *word;
	} parts[] = {{counts->running, "running"},     {counts->waiting, "waiting"},
		     {counts->stopped, "stopped"},     {counts->failed, "failed"},
		     {counts->succeeded, "succeeded"}, {counts->cancelled, "cancelled"}};
	const char *separator = "";

	for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++) {
		if (parts[i].count == 0)
			continue;
		view_add(out, separator, "%" PRIu64 " %s", parts[i].count, parts[i].word);
		separator = ", ";
	}
}
