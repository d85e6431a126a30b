/* Says when each entry runs, and how its last run went. */
#include "cli/view/calendar_views.h"

#include "cli/format/render.h"
#include "cli/view/job_row.h"
#include "core/base/bytes_ops.h"
#include "sched/shared/api/record_columns.h"

static struct listing_cell entry_cell(struct view_row row, enum calendar_column column)
{
	return column_read(row.table, row.index, &calendar_columns[column]);
}

static bool is_paused(struct view_row row)
{
	return entry_cell(row, CALENDAR_PAUSED).number != 0;
}

/* It stays so until a later run has succeeded. */
static bool has_failed(struct view_row row)
{
	return entry_cell(row, CALENDAR_FAILED).number != 0;
}

static void format_schedule(struct view_row row, struct view_text *out)
{
	view_add_cell(out, "", entry_cell(row, CALENDAR_CRON), row.screen);
	view_add_cell(out, " ", entry_cell(row, CALENDAR_TIMEZONE), row.screen);
}

static void format_next(struct view_row row, struct view_text *out)
{
	if (is_paused(row)) {
		view_add(out, "", "paused");
		out->tone = TONE_WARNING;
	} else {
		view_add_cell(out, "", entry_cell(row, CALENDAR_NEXT), row.screen);
	}
}

static void format_last_job(struct view_row row, struct view_text *out)
{
	view_add_short_id(row, &calendar_columns[CALENDAR_LAST_JOB], out);
}

static void format_result(struct view_row row, struct view_text *out)
{
	if (has_failed(row))
		view_add(out, "", "failed");
	view_add_cell(out, ": ", entry_cell(row, CALENDAR_REASON), row.screen);
	out->tone = has_failed(row) ? TONE_BAD : TONE_WARNING;
}

/* The director records the time and the job only of a scheduled run, but the failure of any. */
static void print_failure_hint(const struct screen *screen)
{
	const struct view_text hint = {
		.s = "Only scheduled runs are shown, but one from `calendar run` may have failed; "
		     "`witan jobs --failed` lists both"};

	view_print_paragraph(screen, &hint);
}

/* --- The list --- */

void view_some_of_calendar(const struct screen *screen, const struct table *entries)
{
	static const struct view_column columns[] = {
		{"NAME", &calendar_columns[CALENDAR_NAME], .min_width = 24},
		{"SCHEDULE", .format = format_schedule, .drop_rank = 1, .min_width = 14},
		{"NEXT", .format = format_next},
		{"LAST", .source = &calendar_columns[CALENDAR_LAST]},
		{"JOB", .format = format_last_job, .drop_rank = 2},
		{"RESULT", .format = format_result, .min_width = 12, .wraps = true},
		{0}};

	view_print_table(screen, entries, (struct view_table){.columns = columns});
}

void view_calendar(const struct screen *screen, const struct table *entries)
{
	struct view_text summary = {.tone = TONE_HEADING};
	uint32_t failed = 0, paused = 0;

	for (uint32_t i = 0; i < entries->row_count; i++) {
		failed += has_failed((struct view_row){screen, entries, i});
		paused += is_paused((struct view_row){screen, entries, i});
	}
	if (entries->row_count == 0)
		view_add(&summary, "", "No calendar entries");
	else
		view_add(&summary, "", "%u calendar %s", entries->row_count,
			 entries->row_count == 1 ? "entry" : "entries");
	if (failed > 0)
		view_add(&summary, ", ", "%u failed", failed);
	if (paused > 0)
		view_add(&summary, ", ", "%u paused", paused);
	view_print_paragraph(screen, &summary);
	view_some_of_calendar(screen, entries);
	if (failed > 0)
		print_failure_hint(screen);
}

/* --- One entry --- */

static void print_first_line(struct view_row row)
{
	struct view_text line = {.s = "Calendar entry", .tone = TONE_HEADING};

	view_add_cell(&line, " ", entry_cell(row, CALENDAR_NAME), row.screen);
	if (is_paused(row))
		view_add(&line, " ", "is paused");
	else
		view_add_cell(&line, " runs next ", entry_cell(row, CALENDAR_NEXT), row.screen);
	if (has_failed(row)) {
		view_add(&line, "; ", "its last finished run failed");
		line.tone = TONE_BAD;
	}
	view_print_paragraph(row.screen, &line);
}

static void format_next_time(struct view_row row, struct view_text *out)
{
	if (!is_paused(row))
		view_add_cell(out, "", entry_cell(row, CALENDAR_NEXT_TEXT), row.screen);
}

static void format_last_run(struct view_row row, struct view_text *out)
{
	struct view_text job = {0};

	format_last_job(row, &job);
	view_add_cell(out, "", entry_cell(row, CALENDAR_LAST), row.screen);
	if (job.s[0])
		view_add(out, ", ", "job %s", job.s);
	view_add_cell(out, ": ", entry_cell(row, CALENDAR_REASON), row.screen);
}

static void format_options(struct view_row row, struct view_text *out)
{
	view_add(out, "", "--catchup");
	view_add_cell(out, " ", entry_cell(row, CALENDAR_CATCHUP), row.screen);
	if (!entry_cell(row, CALENDAR_OVERLAP).number)
		view_add(out, " ", "--no-overlap");
}

static void format_owner(struct view_row row, struct view_text *out)
{
	view_add_cell(out, "", entry_cell(row, CALENDAR_OWNER), row.screen);
	if (!out->s[0])
		job_row_add_account(row.screen, entry_cell(row, CALENDAR_UID), out);
	view_add_cell(out, ", put ", entry_cell(row, CALENDAR_UPDATED), row.screen);
}

/* Not wrapped, because people copy it. */
static void print_job_file(struct view_row row)
{
	const struct bytes file = entry_cell(row, CALENDAR_FILE).text;

	if (file.len == 0)
		return;
	putchar('\n');
	render_text(file);
	if (file.data[file.len - 1] != '\n')
		putchar('\n');
}

void view_calendar_entry(const struct screen *screen, const struct table *table)
{
	static const struct view_column fields[] = {
		{"Schedule", .format = format_schedule},
		{"Next", .format = format_next_time},
		{"Last", .format = format_last_run},
		{"Service", .source = &calendar_columns[CALENDAR_SERVICE]},
		{"Settings", .source = &calendar_columns[CALENDAR_SETTINGS_TEXT]},
		{"Options", .format = format_options},
		{"Owner", .format = format_owner},
		{0}};
	const struct view_row row = {screen, table, 0};

	print_first_line(row);
	(void)view_print_fields(row, fields);
	if (has_failed(row))
		print_failure_hint(screen);
	print_job_file(row);
}
