/* Says how a job is doing, lists what is known of it, and names the commands that usually come next. */
#include "cli/view/job_view.h"

#include <inttypes.h>
#include <string.h>

#include "cli/base/shell_word.h"
#include "cli/format/text_width.h"
#include "cli/view/job_row.h"
#include "core/base/bytes_ops.h"
#include "core/config/config.h"
#include "sched/shared/job/end_cause.h"

#define HINT_GAP "    "

static bool is_array(struct view_row row)
{
	return job_row_cell(row, JOB_COLUMN_ARRAY_TOTAL).number > 0;
}

/* --- The first line --- */

static void add_outcome(struct view_row row, struct view_text *out)
{
	const struct bytes cause = job_row_cell(row, JOB_COLUMN_END_CAUSE).text;
	const struct listing_cell failure = job_row_cell(row, JOB_COLUMN_FAILURE);
	const struct listing_cell code = job_row_cell(row, JOB_COLUMN_EXIT_CODE);
	const bool is_plain = job_row_cell(row, JOB_COLUMN_REASON).text.len == 0 &&
			      job_row_cell(row, JOB_COLUMN_STEP_COUNT).number <= 1 &&
			      bytes_equal(cause, bytes_str(end_cause_names[END_CAUSE_EXIT_CODE]));

	if (job_row_cell(row, JOB_COLUMN_SUCCEEDED).number) {
		view_add(out, " ", "succeeded");
	} else if (job_row_was_cancelled(row)) {
		view_add(out, " ", "was cancelled");
	} else if (job_row_state(row) == JOB_ABORTED) {
		view_add(out, " ", "was aborted");
	} else if (is_plain && code.kind == CELL_U64 && !is_array(row)) {
		view_add(out, " ", "failed with exit code %" PRIu64, code.number);
	} else {
		view_add(out, " ", "failed");
		if (!is_array(row) && failure.text.len > 0)
			view_add(out, " ", "(%.*s)", BYTES_ARG(failure.text));
	}
}

static void add_condition(struct view_row row, struct view_text *out)
{
	const enum job_state state = job_row_state(row);
	struct view_text run_time = {0};

	job_row_add_run_time(row, &run_time);
	if (job_state_is_ended(state)) {
		add_outcome(row, out);
		if (run_time.s[0])
			view_add(out, ", ", "after %s", run_time.s);
	} else if (state == JOB_EXECUTING && job_row_cell(row, JOB_COLUMN_UNREACHABLE).number) {
		view_add(out, " ", "may still be running");
	} else if (state == JOB_EXECUTING && run_time.s[0]) {
		view_add(out, " ", "has been running for %s", run_time.s);
	} else if (state == JOB_PENDING || state == JOB_SCHEDULED || state == JOB_QUEUED) {
		view_add(out, " ", "is waiting");
	} else {
		view_add_cell(out, " is ", job_row_cell(row, JOB_COLUMN_STATE), row.screen);
	}
	if (job_state_is_ended(state) || job_state_is_assigned(state))
		view_add_cell(out, " on ", job_row_cell(row, JOB_COLUMN_WORKER), row.screen);
}

static void print_first_line(struct view_row row)
{
	const struct bytes name = job_row_cell(row, JOB_COLUMN_NAME).text;
	struct view_text line = {.tone = job_row_tone(row)};

	view_add(&line, "", "%s ", is_array(row) ? "Array" : "Job");
	job_row_add_reference(row, &line);
	if (name.len > 0)
		view_add(&line, " ", "(%.*s)", BYTES_ARG(name));
	add_condition(row, &line);
	view_print_paragraph(row.screen, &line);
}

/* --- Fields --- */

/* That of a failure is in the first line, and that of an array that has started repeats its counts. */
static void format_reason(struct view_row row, struct view_text *out)
{
	const bool has_ended = job_state_is_ended(job_row_state(row));

	if (is_array(row) ? job_row_cell(row, JOB_COLUMN_STARTED).kind != CELL_TIME
			  : !has_ended || job_row_tone(row) != TONE_BAD ||
				    job_row_state(row) == JOB_ABORTED)
		view_add_cell(out, "", job_row_cell(row, JOB_COLUMN_REASON), row.screen);
}

static bool has_future_start(struct view_row row)
{
	const struct listing_cell start = job_row_cell(row, JOB_COLUMN_EXPECTED_START);

	return start.kind == CELL_TIME && start.number > row.screen->now_us;
}

static void format_expected_start(struct view_row row, struct view_text *out)
{
	if (!has_future_start(row) || job_state_is_assigned(job_row_state(row)))
		return;
	if (job_row_cell(row, JOB_COLUMN_START_IS_ESTIMATE).number &&
	    job_row_state(row) != JOB_SCHEDULED)
		view_add(out, "", "probably");
	view_add_cell(out, " ", job_row_cell(row, JOB_COLUMN_EXPECTED_START), row.screen);
}

static void format_elements(struct view_row row, struct view_text *out)
{
	struct job_counts counts = {0};

	if (!is_array(row))
		return;
	job_counts_add(&counts, row);
	view_add(out, "", "%" PRIu64 ": ", job_row_cell(row, JOB_COLUMN_ARRAY_TOTAL).number);
	job_counts_describe(&counts, out);
}

/* The text has ranges, but includes the elements that were cancelled. */
static void format_failed_elements(struct view_row row, struct view_text *out)
{
	const struct listing_cell errored = job_row_cell(row, JOB_COLUMN_ERRORED_INDEXES);
	const struct listing_cell failed = job_row_cell(row, JOB_COLUMN_FAILED_INDEXES);
	const bool has_cancelled = errored.kind == CELL_LIST && errored.number < failed.number;
	const uint64_t count = has_cancelled ? errored.number : failed.number;

	if (count == 0)
		return;
	view_add(out, "", "%s", count == 1 ? "index" : "indexes");
	view_add_cell(out, " ", has_cancelled ? errored : job_row_cell(row, JOB_COLUMN_FAILED_TEXT),
		      row.screen);
}

static void format_values(struct view_row row, struct view_text *out)
{
	view_add_cell(out, ": ", job_row_cell(row, JOB_COLUMN_VALUES_TEXT), row.screen);
	view_add_cell(out, ": ", job_row_cell(row, JOB_COLUMN_LINE), row.screen);
}

static void add_words(struct listing_cell words, struct view_text *out)
{
	for (struct listing_cell word; listing_list_next(&words, &word);) {
		char text[VIEW_TEXT_SIZE];

		snprintf(text, sizeof(text), "%.*s",
			 BYTES_ARG(text_prefix(word.text, sizeof(text) - 1)));
		for (char *c = text; (c = strpbrk(c, "\t\n"));)
			*c = ' ';
		view_add(out, " ", "%s", shell_word(text).s);
	}
}

/* A job of several steps has them in a table. */
static void format_command(struct view_row row, struct view_text *out)
{
	if (job_row_cell(row, JOB_COLUMN_STEP_COUNT).number <= 1)
		add_words(job_row_cell(row, JOB_COLUMN_COMMAND), out);
}

static void format_owner(struct view_row row, struct view_text *out)
{
	job_row_add_owner(row, out);
	view_add_cell(out, ", submitted ", job_row_cell(row, JOB_COLUMN_SUBMITTED), row.screen);
}

static void format_attempts(struct view_row row, struct view_text *out)
{
	const struct listing_cell attempt = job_row_cell(row, JOB_COLUMN_ATTEMPT);

	if (attempt.number > 1 && job_row_cell(row, JOB_COLUMN_STEP_COUNT).number <= 1)
		view_add_cell(out, "", attempt, row.screen);
}

static void format_always(struct view_row row, struct view_text *out)
{
	const struct listing_cell restarts = job_row_cell(row, JOB_COLUMN_RESTARTS);
	const uint64_t fence = job_row_cell(row, JOB_COLUMN_FENCE).number;

	if (restarts.kind == CELL_U64)
		view_add(out, "", "%s", phrase_count(restarts.number, "restart").s);
	if (fence > 0)
		view_add(out, ", ", "fence %llu", (unsigned long long)fence);
}

static void format_usage(struct view_row row, struct view_text *out)
{
	const struct listing_cell cpu_ms = job_row_cell(row, JOB_COLUMN_CPU_TIME_MS);
	const uint64_t memory = job_row_cell(row, JOB_COLUMN_PEAK_MEMORY).number;

	if (cpu_ms.kind == CELL_U64)
		view_add(out, "", "%s of CPU time", phrase_duration(cpu_ms.number * 1000).s);
	if (memory > 0)
		view_add(out, ", ", "%s", phrase_size(memory).s);
}

/* The director gives every job this one. */
static bool is_default_attribute(struct bytes attribute)
{
	static struct config defaults; /* too large for the stack */
	char grace[64];

	config_init(&defaults);
	snprintf(grace, sizeof(grace), "kill_after=%s",
		 text_duration(defaults.kill_after_s * UINT64_C(1000000)).s);
	return bytes_equal(attribute, bytes_str(grace));
}

static bool is_shown_elsewhere(struct bytes attribute)
{
	return bytes_has_prefix(attribute, BYTES("name=")) ||
	       bytes_has_prefix(attribute, BYTES("upload=")) ||
	       bytes_has_prefix(attribute, BYTES("stdin="));
}

static void format_options(struct view_row row, struct view_text *out)
{
	struct listing_cell attributes = job_row_cell(row, JOB_COLUMN_ATTRIBUTES);

	for (struct listing_cell item; listing_list_next(&attributes, &item);)
		if (!is_shown_elsewhere(item.text) && !is_default_attribute(item.text))
			view_add_cell(out, ", ", item, row.screen);
}

static void format_inputs(struct view_row row, struct view_text *out)
{
	const uint64_t upload = job_row_cell(row, JOB_COLUMN_UPLOAD_BYTES).number;
	const uint64_t input = job_row_cell(row, JOB_COLUMN_STDIN_BYTES).number;
	const struct bytes jobs = job_row_cell(row, JOB_COLUMN_INPUTS).text;

	if (upload > 0)
		view_add(out, "", "an upload of %s", phrase_size(upload).s);
	if (input > 0)
		view_add(out, ", ", "%s on stdin", phrase_size(input).s);
	if (jobs.len > 0)
		view_add(out, ", ", "the results of %.*s", BYTES_ARG(jobs));
}

static void format_results(struct view_row row, struct view_text *out)
{
	view_add_cell(out, "", job_row_cell(row, JOB_COLUMN_RESULTS), row.screen);
	view_add_cell(out, "; they may expire ", job_row_cell(row, JOB_COLUMN_RESULTS_UNTIL),
		      row.screen);
}

static void format_replication(struct view_row row, struct view_text *out)
{
	view_add_cell(out, "", job_row_cell(row, JOB_COLUMN_REPLICATION), row.screen);
	view_add_cell(out, ": ", job_row_cell(row, JOB_COLUMN_REPLICATION_REASON), row.screen);
}

static void format_checkpoint(struct view_row row, struct view_text *out)
{
	const uint64_t attempt = job_row_cell(row, JOB_COLUMN_CHECKPOINT_ATTEMPT).number;

	if (attempt > 0)
		view_add(out, "", "%s, from attempt %" PRIu64,
			 phrase_size(job_row_cell(row, JOB_COLUMN_CHECKPOINT_BYTES).number).s,
			 attempt);
	view_add_cell(out, "; ", job_row_cell(row, JOB_COLUMN_CHECKPOINT_REASON), row.screen);
}

static const struct view_column fields[] = {{"Reason", .format = format_reason},
					    {"Starts", .format = format_expected_start},
					    {"Elements", .format = format_elements},
					    {"Failed", .format = format_failed_elements},
					    {"Values", .format = format_values},
					    {"Command", .format = format_command},
					    {"Image", .source = &job_columns[JOB_COLUMN_IMAGE]},
					    {"Owner", .format = format_owner},
					    {"Options", .format = format_options},
					    {"Inputs", .format = format_inputs},
					    {"Attempts", .format = format_attempts},
					    {"Always", .format = format_always},
					    {"Used", .format = format_usage},
					    {"Results", .format = format_results},
					    {"Copies", .format = format_replication},
					    {"Checkpoint", .format = format_checkpoint},
					    {0}};

/* --- Steps --- */

static void format_step_command(struct view_row row, struct view_text *out)
{
	add_words(column_read(row.table, row.index, &step_columns[STEP_COLUMN_COMMAND]), out);
}

static void print_steps(const struct screen *screen, const struct table *steps)
{
	static const struct view_column columns[] = {
		{"STEP", .source = &step_columns[STEP_COLUMN_NUMBER]},
		{"NAME", &step_columns[STEP_COLUMN_NAME], .min_width = 16},
		{"STATE", .source = &step_columns[STEP_COLUMN_STATE]},
		{"CODE", .source = &step_columns[STEP_COLUMN_EXIT_CODE]},
		{"TIME", .source = &step_columns[STEP_COLUMN_DURATION]},
		{"WORKER", &step_columns[STEP_COLUMN_WORKER], .drop_rank = 1, .min_width = 16},
		{"COMMAND", .format = format_step_command, .min_width = 20},
		{0}};

	if (steps->row_count < 2)
		return;
	fputc('\n', screen->out);
	view_print_table(screen, steps, (struct view_table){.columns = columns});
	fputc('\n', screen->out);
}

/* --- Next commands --- */

static bool allows(struct view_row row, const char *action)
{
	struct listing_cell actions = job_row_cell(row, JOB_COLUMN_ACTIONS);

	for (struct listing_cell item; listing_list_next(&actions, &item);)
		if (bytes_equal(item.text, bytes_str(action)))
			return true;
	return false;
}

/* Several share a line while they fit. */
static void add_hint(struct view_row row, struct view_text *line, const char *start)
{
	struct view_text hint = {0};

	view_add(&hint, "", "%s ", start);
	job_row_add_reference(row, &hint);
	if (text_width(bytes_str(line->s)) + strlen(HINT_GAP) + strlen(hint.s) >
	    row.screen->width) {
		view_print_paragraph(row.screen, line);
		*line = (struct view_text){0};
	}
	view_add(line, HINT_GAP, "%s", hint.s);
}

static void print_hints(struct view_row row, bool may_read_output)
{
	const enum job_state state = job_row_state(row);
	const bool has_output =
		job_row_cell(row, JOB_COLUMN_STDOUT_BYTES).number > 0 ||
		job_row_cell(row, JOB_COLUMN_STDERR_BYTES).number > 0 ||
		(job_row_cell(row, JOB_COLUMN_STEP_COUNT).number > 1 && job_state_is_ended(state));
	struct view_text line = {0};

	if (state == JOB_QUEUED)
		add_hint(row, &line, "Each worker's reason: witan why");
	if (is_array(row))
		add_hint(row, &line, "Its elements: witan jobs --all --array");
	else if (job_state_is_assigned(state) && may_read_output)
		add_hint(row, &line, "Follow its output: witan logs -f");
	else if (has_output && may_read_output)
		add_hint(row, &line, "All output: witan logs");
	if (allows(row, "resume"))
		add_hint(row, &line, "Continue it: witan job resume");
	if (allows(row, "retry") && job_state_is_ended(state) &&
	    bytes_equal(job_row_cell(row, JOB_COLUMN_END_CAUSE).text,
			bytes_str(end_cause_names[END_CAUSE_TIMEOUT])))
		add_hint(row, &line, "Give it more time: witan job set --timeout TIME");
	if (allows(row, "retry") && job_state_is_ended(state))
		add_hint(row, &line,
			 is_array(row) ? "Run the failed ones again: witan job retry"
				       : "Run it again: witan job retry");
	view_print_paragraph(row.screen, &line);
}

void view_job(const struct screen *screen, const struct job_view *job)
{
	const struct view_row row = {screen, job->job, 0};
	struct view_text title = {.s = "Error"}, error = {0};

	print_first_line(row);
	const uint32_t title_width = view_print_fields(row, fields);

	view_add(&error, "", "%s", job->error);
	view_print_field(screen, &title, title_width, &error);
	print_steps(screen, job->steps);
	print_hints(row, !job->output_is_denied);
}

void view_job_start(const struct screen *screen, const struct table *job)
{
	const struct view_row row = {screen, job, 0};
	struct view_text line = {0};

	if (!has_future_start(row))
		return;
	const struct phrase wait = phrase_duration(
		job_row_cell(row, JOB_COLUMN_EXPECTED_START).number - screen->now_us);

	if (job_row_state(row) == JOB_SCHEDULED)
		view_add(&line, "", "It joins the queue in %s", wait.s);
	else if (is_array(row))
		view_add(&line, "", "Its next element should start in about %s", wait.s);
	else
		view_add(&line, "", "It should start in about %s", wait.s);
	view_print_paragraph(screen, &line);
}
