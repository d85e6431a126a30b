/* `witan top`: a live view of the cluster. If a refresh fails, the previous data stays on the
 * screen below the error. */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <termios.h>
#include <unistd.h>

#include "cli/client/arguments.h"
#include "cli/client/pages.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/top_view.h"
#include "cli/view/status_view.h"
#include "core/base/bytes_ops.h"
#include "core/base/limits.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/jobs.h"

#define RESPONSE_TIMEOUT_MS 2000
#define REFRESH_INTERVAL_MS 1000
#define PIPE_ROWS           1000u /* assumed height when stdout is not a terminal */

enum part {
	PART_MEMBERS,
	PART_DIRECTOR,
	PART_WORKERS,
	PART_STORE,
	PART_JOBS,
	PART_STATS,
	PART_COUNT
};

struct top {
	struct client *client;
	const struct screen *screen;        /* or NULL */
	struct buffer listings[PART_COUNT]; /* the last successful responses */
	uint32_t rows;                      /* terminal height */
	char error[RPC_ERROR_MAX + 1];      /* empty if the last refresh succeeded */
};

static volatile sig_atomic_t quit_requested, suspend_requested;

static void on_signal(int signal_number)
{
	if (signal_number == SIGTSTP)
		suspend_requested = 1;
	else
		quit_requested = 1;
}

/* --- fetching --- */

static struct bytes encode_arguments(const struct top *top, enum part part)
{
	const struct job_list_request jobs = {.all = true, .limit = top->rows};
	const struct members_request members = {.view = VIEW_ALL};

	if (part == PART_JOBS)
		return ARGUMENTS(job_list_request_encode, &jobs);
	if (part == PART_MEMBERS)
		return ARGUMENTS(members_request_encode, &members);
	return RPC_NO_ARGUMENTS;
}

static struct id director_id(const struct top *top)
{
	return row_id(buffer_bytes(&top->listings[PART_DIRECTOR]), 0,
		      director_columns[DIRECTOR_ID].name);
}

/* Stops at the first request that fails, and returns its exit code. */
static int refresh(struct top *top)
{
	static const enum rpc_method methods[PART_COUNT] = {RPC_MEMBERS, RPC_DIRECTOR_STATUS,
							    RPC_WORKERS, RPC_STORE_STATUS,
							    RPC_JOBS,    RPC_JOB_STATS};
	int code = EXIT_OK;

	top->error[0] = '\0';
	for (enum part i = 0; i < PART_COUNT && code == EXIT_OK; i++) {
		struct id node = i == PART_STORE ? director_id(top) : id_none;
		struct bytes body;

		if (i == PART_STORE ? id_is_none(node) || top->screen
				    : i == PART_STATS && !top->screen)
			continue;
		struct pages pages = {.method = methods[i],
				      .arguments = encode_arguments(top, i),
				      .timeout_ms = RESPONSE_TIMEOUT_MS};
		if (i == PART_MEMBERS || i == PART_WORKERS)
			code = pages_read_all(&pages, top->client, &body);
		else
			code = client_call(top->client, methods[i], node, pages.arguments,
					   RESPONSE_TIMEOUT_MS, &body);
		if (code != EXIT_OK)
			break;
		buffer_clear(&top->listings[i]);
		buffer_must_append(&top->listings[i], body);
	}
	if (code != EXIT_OK)
		snprintf(top->error, sizeof(top->error), "%s", top->client->error);
	return code;
}

/* --- drawing --- */

/* `nodes` borrows from `encoded`. */
static void list_nodes(const struct top_view *view, uint32_t max_rows, struct buffer *encoded,
		       struct table *nodes)
{
	struct listing_builder listing;

	listing_init(&listing, top_view_columns, encoded->limit);
	top_view_list_nodes(view, max_rows, &listing);
	if (listing_encode(&listing, encoded) == OK)
		*nodes = table_decode_or_empty(buffer_bytes(encoded));
	listing_fini(&listing);
}

static void draw_nodes(const struct top_view *view, uint32_t max_rows)
{
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	AUTO_TABLE nodes = {0};

	list_nodes(view, max_rows, &encoded, &nodes);
	nodes.truncate_lines = true;
	if (nodes.column_count > 0)
		render_table(&nodes, FORMAT_TABLE, false);
	if (view->members.row_count > max_rows)
		printf("and %u more\n", view->members.row_count - max_rows);
}

/* Show only as many columns as fit a typical terminal. */
static void draw_jobs(struct table *jobs, uint32_t max_rows)
{
	static const enum job_column shown[] = {JOB_COLUMN_ID,         JOB_COLUMN_NAME_TEXT,
						JOB_COLUMN_STATE_TEXT, JOB_COLUMN_STEP_TEXT,
						JOB_COLUMN_WORKER,     JOB_COLUMN_EXIT_CODE,
						JOB_COLUMN_AGE};

	for (uint32_t i = 0; i < jobs->column_count; i++)
		jobs->wide_only[i] = true;
	for (size_t i = 0; i < sizeof(shown) / sizeof(*shown); i++) {
		const uint32_t index = table_find_column(jobs, job_columns[shown[i]].name);

		if (index < jobs->column_count)
			jobs->wide_only[index] = false;
	}
	if (jobs->row_count > max_rows)
		jobs->row_count = max_rows;
	jobs->truncate_lines = true;
	if (jobs->row_count)
		render_table(jobs, FORMAT_TABLE, false);
}

/* Nodes get at most half of the lines, jobs the rest. */
static void draw_tables(const struct top *top, const struct top_view *view, struct table *jobs)
{
	/* The summary, the headers and blank lines take 8 rows. */
	const uint32_t available = top->rows > 12 ? top->rows - 8 : 4;
	const uint32_t nodes =
		view->members.row_count < available / 2 ? view->members.row_count : available / 2;

	top_view_print_summary(view, stdout);
	puts(top->error);
	draw_nodes(view, nodes);
	putchar('\n');
	draw_jobs(jobs, available - nodes);
}

struct overview_page {
	struct overview overview;
	uint32_t rows;
};

static void draw_overview_page(const struct screen *screen, void *context)
{
	const struct overview_page *page = context;

	view_overview(screen, &page->overview, page->rows);
}

static void draw_overview(const struct top *top, const struct top_view *view,
			  const struct table *jobs)
{
	AUTO_TABLE stats = table_decode_or_empty(buffer_bytes(&top->listings[PART_STATS]));
	AUTO_BUFFER encoded = BUFFER_INIT(SIZE_MAX);
	AUTO_TABLE nodes = {0};
	struct overview_page page = {{.director = &view->director,
				      .members = &view->members,
				      .stats = &stats,
				      .jobs = jobs,
				      .nodes = &nodes,
				      .error = top->error},
				     top->rows};

	list_nodes(view, UINT32_MAX, &encoded, &nodes);
	view_draw_page(top->screen, top->rows, draw_overview_page, &page);
}

static void draw(const struct top *top)
{
	struct top_view view = {
		.members = table_decode_or_empty(buffer_bytes(&top->listings[PART_MEMBERS])),
		.director = table_decode_or_empty(buffer_bytes(&top->listings[PART_DIRECTOR])),
		.workers = table_decode_or_empty(buffer_bytes(&top->listings[PART_WORKERS])),
		.store = table_decode_or_empty(buffer_bytes(&top->listings[PART_STORE]))};
	struct table jobs = table_decode_or_empty(buffer_bytes(&top->listings[PART_JOBS]));

	if (top->screen)
		draw_overview(top, &view, &jobs);
	else
		draw_tables(top, &view, &jobs);
	table_fini(&view.members);
	table_fini(&view.director);
	table_fini(&view.workers);
	table_fini(&view.store);
	table_fini(&jobs);
	(void)fflush(stdout);
}

/* --- terminal handling --- */

/* Wait one refresh interval. Returns true if the user quit. */
static bool wait_for_quit(void)
{
	struct pollfd p = {.fd = isatty(STDIN_FILENO) ? STDIN_FILENO : -1, .events = POLLIN};
	char key = 0;

	if (poll(&p, 1, REFRESH_INTERVAL_MS) > 0 && read(STDIN_FILENO, &key, 1) <= 0)
		return true;
	return key == 'q' || key == 'Q' || quit_requested;
}

struct terminal {
	bool has_keyboard;
	struct termios saved;
};

static struct terminal take_terminal(void)
{
	struct terminal terminal = {0};

	terminal.has_keyboard = tcgetattr(STDIN_FILENO, &terminal.saved) == 0;
	if (terminal.has_keyboard) {
		struct termios raw = terminal.saved;

		raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
		tcsetattr(STDIN_FILENO, TCSANOW, &raw);
	}
	/* Alternate screen, hidden cursor, no line wrap. */
	fputs("\033[?1049h\033[?25l\033[?7l", stdout);
	return terminal;
}

/* The process may be in the background by now, where SIGTTOU would stop it. */
static void restore_terminal(const struct terminal *terminal)
{
	struct sigaction previous;

	sigaction(SIGTTOU, &(struct sigaction){.sa_handler = SIG_IGN}, &previous);
	fputs("\033[?7h\033[?25h\033[?1049l", stdout);
	(void)fflush(stdout);
	if (terminal->has_keyboard)
		tcsetattr(STDIN_FILENO, TCSANOW, &terminal->saved);
	sigaction(SIGTTOU, &previous, NULL);
}

/* Returns false, with the terminal restored, if the process was told to quit meanwhile. Unlike SIGSTOP,
 * SIGTSTP is discarded where no shell could continue the process. */
static bool suspend(struct terminal *terminal)
{
	struct sigaction previous;

	suspend_requested = 0;
	restore_terminal(terminal);
	sigaction(SIGTSTP, &(struct sigaction){.sa_handler = SIG_DFL}, &previous);
	(void)raise(SIGTSTP);
	sigaction(SIGTSTP, &previous, NULL);
	if (quit_requested)
		return false;
	*terminal = take_terminal();
	return true;
}

static void run_interactive(struct command_context *ctx, struct top *top)
{
	const struct sigaction action = {.sa_handler = on_signal};
	const int signals[] = {SIGINT, SIGQUIT, SIGTERM, SIGHUP, SIGTSTP};

	for (size_t i = 0; i < sizeof(signals) / sizeof(*signals); i++)
		sigaction(signals[i], &action, NULL);
	struct terminal terminal = take_terminal();

	do {
		if (suspend_requested && !suspend(&terminal))
			return;
		top->rows = terminal_rows();
		top->screen = command_screen(ctx);
		if (top->client->fd < 0)
			(void)client_reconnect(top->client, 0);
		(void)refresh(top);
		fputs("\033[H\033[J", stdout);
		draw(top);
	} while (!wait_for_quit());
	restore_terminal(&terminal);
}

/* Prints whatever could be fetched, even on failure. */
static int run_once(struct top *top)
{
	int code = refresh(top);

	if (top->error[0])
		fail(EXIT_ERROR, "%s", top->error);
	top->error[0] = '\0';
	draw(top);
	return code;
}

static int run_top(struct command_context *ctx)
{
	struct top top = {.client = ctx->client, .screen = command_screen(ctx), .rows = PIPE_ROWS};
	int code = command_connect(ctx);

	if (code != EXIT_OK)
		return code;
	ctx->client->wait = WAIT_IN_CALLER; /* it shows the outage instead */
	for (int i = 0; i < PART_COUNT; i++)
		buffer_init(&top.listings[i], SIZE_MAX);
	if (isatty(STDOUT_FILENO))
		run_interactive(ctx, &top);
	else
		code = run_once(&top);
	for (int i = 0; i < PART_COUNT; i++)
		buffer_fini(&top.listings[i]);
	return code;
}

const struct command top_command = {
	.name = "top",
	.summary = "Show a live overview of the cluster",
	.description =
		"Shows the director, the nodes, slot usage and the newest jobs, refreshed every "
		"second. Press q to quit. If stdout is not a terminal, prints the overview once.",
	.examples = {"witan top"},
	.run = run_top,
};
