/* Gives a verdict on the cluster, and then its reasons and the main counts. */
#include "cli/view/status_view.h"

#include <inttypes.h>

#include "cli/format/problem_text.h"
#include "cli/view/job_list_view.h"
#include "cli/view/node_views.h"
#include "core/base/minmax.h"
#include "core/proto/node_columns.h"
#include "sched/shared/api/health.h"
#include "sched/shared/api/holders.h"
#include "sched/shared/api/worker_columns.h"

#define TITLE_WIDTH       9u
#define HOLDERS_SHOWN_MAX 8u
/* Of the overview: three of summary, two of titles, two empty, one for `and N more`, and the cursor's. */
#define FIXED_LINES 9u

static struct listing_cell status_cell(struct view_row row, enum status_column column)
{
	return column_read(row.table, row.index, &status_columns[column]);
}

/* --- The verdict --- */

static bool has_health(struct view_row row, enum health_level level)
{
	return bytes_equal(status_cell(row, STATUS_HEALTH).text,
			   bytes_str(health_level_name(level)));
}

static uint64_t count_problems(const struct problem_list *list, enum problem_severity severity)
{
	uint64_t count = 0;

	for (uint32_t i = 0; i < list->count; i++)
		if (problem_describe(list->items[i].kind)->severity == severity)
			count += list->items[i].count;
	return count;
}

/* The health may say more than the list, which can have gaps. */
static struct view_text find_verdict(struct view_row row, const struct problem_list *problems)
{
	const uint64_t criticals = count_problems(problems, PROBLEM_SEVERITY_CRITICAL);
	const uint64_t errors = count_problems(problems, PROBLEM_SEVERITY_ERROR);
	const uint64_t warnings = count_problems(problems, PROBLEM_SEVERITY_WARNING);
	struct view_text text = {.tone = TONE_WARNING};

	view_add(&text, "", "Cluster");
	view_add_cell(&text, " ", status_cell(row, STATUS_CLUSTER), row.screen);
	if (has_health(row, HEALTH_UNAVAILABLE) || criticals > 0) {
		view_add(&text, " ", "has a critical problem");
		text.tone = TONE_BAD;
	} else if (errors > 0) {
		view_add(&text, " ", "has %s", phrase_count(errors, "error").s);
		if (warnings > 0)
			view_add(&text, " ", "and %s", phrase_count(warnings, "warning").s);
		text.tone = TONE_BAD;
	} else if (warnings > 0) {
		view_add(&text, " ", "works, with %s", phrase_count(warnings, "warning").s);
	} else if (has_health(row, HEALTH_DEGRADED)) {
		view_add(&text, " ", "is degraded");
	} else if (problems->count > 0 || !has_health(row, HEALTH_OK)) {
		view_add(&text, " ", "may have problems that this node cannot see");
	} else {
		view_add(&text, " ", "is healthy");
		text.tone = TONE_GOOD;
	}
	if (errors + warnings + criticals == 0)
		view_add_cell(&text, ": ", status_cell(row, STATUS_PROBLEM), row.screen);
	return text;
}

static void print_problem(const struct screen *screen, const struct problem *problem)
{
	const struct problem_description *kind = problem_describe(problem->kind);
	struct view_text title = {.tone = kind->severity <= PROBLEM_SEVERITY_ERROR ? TONE_BAD
										   : TONE_WARNING};
	struct view_text detail = {0}, fix = {0};
	char remedy[PROBLEM_TEXT_MAX];

	view_add(&title, "", "%s", problem_severity_name(kind->severity));
	view_add(&detail, "", "%s", problem->subject);
	if (problem->since_us != 0 && problem->since_us + 1000000 <= screen->now_us)
		view_add(&detail, ", ", "for %s",
			 phrase_duration((screen->now_us - problem->since_us) / 1000000 * 1000000)
				 .s);
	view_add(&detail, ": ", "%s [%s]", problem_text_detail(problem).s, kind->name);
	view_add(&fix, "", "%s", problem_remedy(problem, remedy));
	view_print_field(screen, &title, TITLE_WIDTH, &detail);
	view_print_field(screen, &(struct view_text){.s = "  Fix"}, TITLE_WIDTH, &fix);
}

/* --- Counts --- */

static uint64_t current(const struct table *stats, enum stats_column column)
{
	return column_read(stats, stats->row_count - 1, &stats_columns[column]).number;
}

static struct view_text describe_jobs(const struct table *stats)
{
	struct view_text text = {0};

	if (stats->row_count == 0)
		return text;
	const uint64_t waiting = current(stats, STATS_WAITING);

	/* The counts do not tell stopped jobs from those that wait for a time or a dependency. */
	view_add(&text, "", "%" PRIu64 " running, %" PRIu64 " waiting%s",
		 current(stats, STATS_RUNNING), waiting,
		 waiting > current(stats, STATS_QUEUED) ? " or stopped" : "");
	return text;
}

static struct view_text describe_workers(const struct table *stats)
{
	struct view_text text = {0};

	if (stats->row_count > 0)
		view_add(&text, "",
			 "%" PRIu64 " of %" PRIu64 " connected, %" PRIu64 " of %s in use",
			 current(stats, STATS_CONNECTED), current(stats, STATS_WORKERS),
			 current(stats, STATS_SLOTS_USED),
			 phrase_count(current(stats, STATS_SLOTS_TOTAL), "slot").s);
	return text;
}

static void format_members(struct view_row row, struct view_text *out)
{
	view_add(out, "", "%" PRIu64 " alive, including %s",
		 status_cell(row, STATUS_MEMBERS).number,
		 phrase_count(status_cell(row, STATUS_SCHEDULERS).number, "scheduler").s);
}

static void format_director(struct view_row row, struct view_text *out)
{
	view_add_cell(out, "", status_cell(row, STATUS_DIRECTOR), row.screen);
	if (!out->s[0])
		view_add(out, "", "none");
	view_add_cell(out, ", ", status_cell(row, STATUS_STATE), row.screen);
}

static void format_node(struct view_row row, struct view_text *out)
{
	view_add_cell(out, "", status_cell(row, STATUS_NAME), row.screen);
	view_add_cell(out, ", a ", status_cell(row, STATUS_ROLE), row.screen);
	view_add_cell(out, " at ", status_cell(row, STATUS_ADDRESS), row.screen);
	view_add_cell(out, ", version ", status_cell(row, STATUS_VERSION), row.screen);
	view_add_cell(out, ", up for ", status_cell(row, STATUS_UPTIME), row.screen);
}

static struct listing_cell holder_cell(const struct table *holders, uint32_t row,
				       enum holder_column column)
{
	return column_read(holders, row, &holder_columns[column]);
}

static struct view_text describe_holder(const struct screen *screen, const struct table *holders,
					uint32_t row)
{
	const struct listing_cell worker = holder_cell(holders, row, HOLDER_WORKER);
	const uint64_t restarts = holder_cell(holders, row, HOLDER_RESTARTS).number;
	struct view_text text = {0};

	view_add_cell(&text, "", holder_cell(holders, row, HOLDER_NAME), screen);
	view_add_cell(&text, " of ", holder_cell(holders, row, HOLDER_OWNER), screen);
	if (worker.kind == CELL_NIL)
		view_add_cell(&text, " is ", holder_cell(holders, row, HOLDER_STATE), screen);
	view_add_cell(&text, " runs on ", worker, screen);
	if (restarts > 0)
		view_add(&text, ", after ", "%s", phrase_count(restarts, "restart").s);
	return text;
}

static void print_holders(const struct screen *screen, const struct table *holders)
{
	for (uint32_t row = 0; row < holders->row_count && row <= HOLDERS_SHOWN_MAX; row++) {
		struct view_text title = {0}, text = {0};

		view_add(&title, "", "%s", row == 0 ? "Always" : "");
		if (row < HOLDERS_SHOWN_MAX)
			text = describe_holder(screen, holders, row);
		else
			view_add(&text, "", "and more; see `witan jobs`");
		view_print_field(screen, &title, TITLE_WIDTH, &text);
	}
}

void view_status(const struct screen *screen, const struct status_view *status)
{
	static const struct view_column fields[] = {
		{"Members", .format = format_members},
		{"Director", .format = format_director},
		{"Replica", .source = &status_columns[STATUS_REPLICA]},
		{"This node", .format = format_node},
		{0}};
	const struct view_row row = {screen, status->status, 0};
	const struct view_text verdict = find_verdict(row, status->problems);
	const struct view_text jobs = describe_jobs(status->stats),
			       workers = describe_workers(status->stats);

	view_print_paragraph(screen, &verdict);
	for (uint32_t i = 0; i < status->problems->count; i++)
		print_problem(screen, &status->problems->items[i]);
	if (status->problems->count > 0)
		fputc('\n', screen->out);
	view_print_field(screen, &(struct view_text){.s = "Jobs"}, TITLE_WIDTH, &jobs);
	print_holders(screen, status->holders);
	view_print_field(screen, &(struct view_text){.s = "Workers"}, TITLE_WIDTH, &workers);
	(void)view_print_fields(row, fields);
}

/* --- The overview --- */

static void format_node_state(struct view_row row, struct view_text *out)
{
	const struct listing_cell state = table_get(row.table, row.index, "STATE");

	view_add_cell(out, "", state, row.screen);
	out->tone = view_member_tone(state.text);
}

/* The nodes get at most half of the lines, and the jobs the rest. */
void view_overview(const struct screen *screen, const struct overview *overview, uint32_t height)
{
	static const struct view_column columns[] = {{"NODE", .min_width = 32},
						     {.title = "ROLE"},
						     {"STATE", .format = format_node_state},
						     {"WORKER", .drop_rank = 1},
						     {.title = "SLOTS"},
						     {0}};
	const uint32_t lines = (uint32_t)max_u64(height, FIXED_LINES + 2) - FIXED_LINES;
	const uint32_t node_lines = (uint32_t)min_u64(overview->nodes->row_count, lines / 2);
	struct view_text first = view_summarize_director(screen, overview->director);
	struct view_text members = view_summarize_members(overview->members);
	struct view_text jobs = {0};

	if (overview->error[0]) {
		first = (struct view_text){.tone = TONE_BAD};
		view_add(&first, "", "%s", overview->error);
	}
	members.tone = TONE_PLAIN;
	if (overview->stats->row_count > 0) {
		view_add(&members, "; ", "workers: %s", describe_workers(overview->stats).s);
		view_add(&jobs, "", "Jobs: %s", describe_jobs(overview->stats).s);
	}
	view_print_line(screen, &first);
	view_print_line(screen, &jobs);
	view_print_line(screen, &members);
	fputc('\n', screen->out);
	view_print_table(screen, overview->nodes,
			 (struct view_table){columns, .is_sorted = true, .max_rows = node_lines});
	if (overview->nodes->row_count > node_lines)
		fprintf(screen->out, "and %u more\n", overview->nodes->row_count - node_lines);
	fputc('\n', screen->out);
	view_job_table(screen, overview->jobs, lines - node_lines);
}
