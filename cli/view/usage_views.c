/* The columns of `witan usage` and `witan job attempts`. */
#include "cli/view/usage_views.h"

#include <inttypes.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "sched/shared/api/usage.h"
#include "sched/shared/job/records/attempt_history.h"

#define MS_PER_HOUR UINT64_C(3600000)

/* --- Totals --- */

static struct listing_cell usage_cell(struct view_row row, enum usage_column column)
{
	return column_read(row.table, row.index, &usage_columns[column]);
}

/* Usage is compared in hours, so large amounts do not become days. */
static void add_time(struct view_row row, enum usage_column column, struct view_text *out)
{
	const uint64_t ms = usage_cell(row, column).number;

	if (ms >= 10 * MS_PER_HOUR)
		view_add(out, "/", "%" PRIu64 " h", (ms + MS_PER_HOUR / 2) / MS_PER_HOUR);
	else
		view_add(out, "/", "%s", ms > 0 ? phrase_duration(ms * 1000).s : "0");
}

static void add_gib_hours(struct view_row row, enum usage_column column, struct view_text *out)
{
	const double hours = (double)usage_cell(row, column).number / 1e6;

	view_add(out, "/", "%.*f", hours < 10 ? 1 : 0, hours);
}

static void format_day(struct view_row row, struct view_text *out)
{
	view_add_cell(out, "", usage_cell(row, USAGE_DAY), row.screen);
	if (usage_cell(row, USAGE_DAYS).number > 1)
		out->s[strlen("YYYY-MM")] = '\0';
}

static void format_wait(struct view_row row, struct view_text *out)
{
	add_time(row, USAGE_WAIT_MS, out);
}

static void format_run(struct view_row row, struct view_text *out)
{
	add_time(row, USAGE_RUN_MS, out);
}

static void format_cpu(struct view_row row, struct view_text *out)
{
	add_time(row, USAGE_USED_CPU_MS, out);
	add_time(row, USAGE_RESERVED_CPU_MS, out);
}

static void format_memory(struct view_row row, struct view_text *out)
{
	add_gib_hours(row, USAGE_USED_GIB_H, out);
	add_gib_hours(row, USAGE_RESERVED_GIB_H, out);
}

static void format_gpu(struct view_row row, struct view_text *out)
{
	if (usage_cell(row, USAGE_RESERVED_GPU_MS).number > 0)
		add_time(row, USAGE_RESERVED_GPU_MS, out);
}

void view_usage(const struct screen *screen, const struct table *totals)
{
	static const struct view_column columns[] = {
		{"DAY", .format = format_day},
		{"OWNER", &usage_columns[USAGE_OWNER], .min_width = 12},
		{"WORKER", &usage_columns[USAGE_WORKER], .min_width = 12},
		{"JOBS", .source = &usage_columns[USAGE_JOBS]},
		{"ATTEMPTS", &usage_columns[USAGE_ATTEMPTS], .drop_rank = 4},
		{"WAITED", .format = format_wait, .drop_rank = 3},
		{"RAN", .format = format_run},
		{"CPU", .format = format_cpu},
		{"GIB HOURS", .format = format_memory, .drop_rank = 2},
		{"GPU", .format = format_gpu, .drop_rank = 1},
		{0}};
	struct view_text heading = {.tone = TONE_HEADING};

	view_add(&heading, "", "%s",
		 totals->row_count > 0
			 ? "Attempts that have ended; CPU and memory are used/reserved"
			 : "No usage is recorded");
	view_print_paragraph(screen, &heading);
	view_print_table(screen, totals, (struct view_table){.columns = columns});
}

/* --- Attempts --- */

static struct listing_cell attempt_cell(struct view_row row, enum attempt_column column)
{
	return column_read(row.table, row.index, &attempt_columns[column]);
}

static bool has_cause(struct view_row row, enum attempt_cause cause)
{
	return bytes_equal(attempt_cell(row, ATTEMPT_COLUMN_CAUSE).text,
			   bytes_str(attempt_cause_names[cause]));
}

/* Only for a job that has got beyond its first. */
static void format_step(struct view_row row, struct view_text *out)
{
	const struct view_row last = {row.screen, row.table, row.table->row_count - 1};
	const struct listing_cell step = attempt_cell(row, ATTEMPT_COLUMN_STEP);

	if (step.number > 1 || attempt_cell(last, ATTEMPT_COLUMN_STEP).number > 1)
		view_add_cell(out, "", step, row.screen);
}

static void format_outcome(struct view_row row, struct view_text *out)
{
	const struct listing_cell cause = attempt_cell(row, ATTEMPT_COLUMN_CAUSE);
	const struct listing_cell note = attempt_cell(row, ATTEMPT_COLUMN_NOTE);

	if (cause.text.len == 0) {
		view_add(out, "", "running");
		out->tone = TONE_ACTIVE;
		return;
	}
	view_add_cell(out, "", cause, row.screen);
	for (char *c = out->s; (c = strchr(c, '_'));)
		*c = ' ';
	if (has_cause(row, ATTEMPT_EXIT_CODE))
		view_add_cell(out, " ", attempt_cell(row, ATTEMPT_COLUMN_EXIT_CODE), row.screen);
	else if (has_cause(row, ATTEMPT_SIGNAL))
		view_add_cell(out, ", exit code ", attempt_cell(row, ATTEMPT_COLUMN_EXIT_CODE),
			      row.screen);
	view_add_cell(out, "; ", note, row.screen);
	if (has_cause(row, ATTEMPT_SUCCEEDED))
		out->tone = note.text.len > 0 ? TONE_WARNING : TONE_GOOD;
	else if (!has_cause(row, ATTEMPT_CANCELLED))
		out->tone = TONE_BAD;
}

void view_attempts(const struct screen *screen, const struct table *attempts)
{
	static const struct view_column columns[] = {
		{"ATTEMPT", .source = &attempt_columns[ATTEMPT_COLUMN_NUMBER]},
		{"STEP", .format = format_step},
		{"WORKER", &attempt_columns[ATTEMPT_COLUMN_WORKER], .min_width = 16},
		{"STARTED", &attempt_columns[ATTEMPT_COLUMN_STARTED], .drop_rank = 1},
		{"TIME", .source = &attempt_columns[ATTEMPT_COLUMN_DURATION]},
		{"OUTCOME", .format = format_outcome, .min_width = 20, .wraps = true},
		{0}};

	if (attempts->row_count == 0)
		view_print_paragraph(screen, &(struct view_text){"No attempts", TONE_HEADING});
	view_print_table(screen, attempts, (struct view_table){.columns = columns});
}
