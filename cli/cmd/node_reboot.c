/* Starts, changes and follows rolling reboots, which the director carries out. */
#include "cli/cmd/node_reboot.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "cli/cmd/listing.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/shared/api/reboots.h"

#define REQUEST_TIMEOUT_MS 10000

static int set_parallel(void *target, const char *value)
{
	struct reboot_options *options = target;

	if (text_to_u32(value, &options->parallel) != OK || options->parallel == 0)
		return fail(EXIT_USAGE, "--parallel takes a number from 1, not `%s`", value);
	return EXIT_OK;
}

static int set_timeout(void *target, const char *value)
{
	struct reboot_options *options = target;
	uint64_t us;

	if (text_to_duration(value, &us) != OK || us < SECOND_US ||
	    us > REBOOT_TIMEOUT_MAX_S * SECOND_US)
		return fail(EXIT_USAGE, "--timeout takes a time from 1s to 1d, like 20m, not `%s`",
			    value);
	options->timeout_s = (uint32_t)(us / SECOND_US);
	return EXIT_OK;
}

/* The options before --all say how to reboot. */
const struct command_option node_reboot_options[] = {
	{.name = "--parallel",
	 .value = "N",
	 .help = "Take up to N workers out of service at a time (default: 1)",
	 .set = set_parallel},
	{.name = "--timeout",
	 .value = "DURATION",
	 .help = "Stop if a worker is not back and healthy after this time (default: 15m)",
	 .set = set_timeout},
	{.name = "--when-idle", .help = "Drain no worker: wait until it happens to have no jobs"},
	{.name = "--then",
	 .value = "ACTION",
	 .help = "Keep a worker's drain, or enable or disable it, once it is back",
	 .choices = reboot_then_names},
	{.name = "--reason",
	 .value = "TEXT",
	 .help = "Show this in `witan workers` meanwhile",
	 .max_len = REBOOT_REASON_MAX},
	{.name = "--all", .help = "Select all workers"},
	{.name = "--skip",
	 .help = "Leave out the workers that cannot be rebooted, instead of failing"},
	{.name = "--wait", .help = "Print the progress, and fail unless all of them come back"},
	{.name = "--cancel", .help = "Return to service the workers that are not restarting"},
	{.name = "--resume", .help = "Go on with the workers that a failure has stopped"},
	{0},
};

const struct command_option node_reboots_options[] = {
	{.name = "--wait", .help = "Follow the unfinished reboots, and fail unless all succeed"},
	{0},
};

/* --- Following --- */

struct followed {
	struct id id;
	enum reboot_state state; /* as last printed */
};

struct follower {
	struct followed *workers;
	uint32_t count;
};

static enum reboot_state read_state(const struct table *table, uint32_t row)
{
	const struct table_string text =
		table_string(table, row, &reboot_columns[REBOOT_COLUMN_STATE]);

	for (enum reboot_state state = 0; state < REBOOT_STATE_COUNT; state++)
		if (strcmp(text.s, reboot_state_names[state]) == 0)
			return state;
	return REBOOT_QUEUED; /* of a later release: keep waiting */
}

static struct id read_id(const struct table *table, uint32_t row, enum reboot_column column)
{
	return column_read_id(table, row, &reboot_columns[column]);
}

/* With `is_patient`, keeps trying through any outage, since the reboots may include the director's
 * machine. The table borrows from a buffer that lasts until the next call. */
static int read_reboots(struct client *c, bool is_patient, struct table *out)
{
	struct retry retry = retry_forever(RETRY_PROGRESS);

	for (;;) {
		struct bytes listing;
		const int code =
			pages_read_all(&(struct pages){.method = RPC_REBOOTS}, c, &listing);

		if (code == EXIT_OK)
			return table_decode(listing, out) == OK
				       ? EXIT_OK
				       : fail(EXIT_ERROR, BAD_RESPONSE_MESSAGE);
		const bool is_passing = c->fd >= 0 ? client_is_retryable(code)
						   : client_reconnect(c, AGENT_RESTART_TIMEOUT_MS);

		if (!is_patient || !is_passing)
			return fail(code, "%s", c->error);
		(void)retry_wait(&retry);
	}
}

/* Select the workers of `request`, or with id_none the unfinished ones. */
static struct follower select_followed(const struct table *table, struct id request)
{
	struct follower f = {.workers = must_calloc(table->row_count + 1, sizeof(*f.workers))};

	for (uint32_t row = 0; row < table->row_count; row++)
		if (id_is_none(request)
			    ? reboot_state_is_unfinished(read_state(table, row))
			    : id_equal(read_id(table, row, REBOOT_COLUMN_REQUEST), request))
			f.workers[f.count++].id = read_id(table, row, REBOOT_COLUMN_ID);
	return f;
}

static void print_row(const struct table *table, uint32_t row, enum reboot_state state)
{
	printf("%s: %s", table_string(table, row, &reboot_columns[REBOOT_COLUMN_NAME]).s,
	       reboot_state_names[state]);
	if (state == REBOOT_FAILED)
		printf(": %s", table_string(table, row, &reboot_columns[REBOOT_COLUMN_DETAIL]).s);
	putchar('\n');
}

/* Both are sorted by id. Returns the number of reboots that go on. */
static uint32_t update_followed(struct follower *f, const struct table *table, bool prints)
{
	uint32_t row = 0, active_count = 0;

	for (struct followed *w = f->workers; w < f->workers + f->count; w++) {
		while (row < table->row_count &&
		       id_cmp(read_id(table, row, REBOOT_COLUMN_ID), w->id) < 0)
			row++;
		const bool is_listed = id_equal(read_id(table, row, REBOOT_COLUMN_ID), w->id);
		const enum reboot_state state = is_listed ? read_state(table, row) : REBOOT_NONE;

		if (prints && state != w->state && is_listed)
			print_row(table, row, state);
		else if (prints && state != w->state)
			printf("%s: removed from the cluster\n", id_text(w->id).s);
		w->state = state;
		active_count += reboot_state_is_active(state);
	}
	(void)fflush(stdout);
	return active_count;
}

static int conclude(const struct follower *f)
{
	uint32_t done_count = 0, stopped_count = 0;

	for (uint32_t i = 0; i < f->count; i++) {
		done_count += f->workers[i].state == REBOOT_DONE;
		stopped_count += f->workers[i].state == REBOOT_STOPPED;
	}
	if (done_count == f->count)
		return EXIT_OK;
	return fail(EXIT_ERROR, "%u of %u workers have rebooted; see `witan node reboots`%s",
		    done_count, f->count,
		    stopped_count ? ", and go on with `witan node reboot --resume --all`" : "");
}

static int show_reboots(struct command_context *ctx)
{
	return command_show_pages(ctx, &(struct pages){.method = RPC_REBOOTS}, 0);
}

/* Print the states of the request's workers, and with --wait each change. For programs, print the
 * listing at the end instead. */
static int follow(struct command_context *ctx, struct id request)
{
	const bool waits = option_is_set(ctx->line, "--wait");
	const bool prints = output_format_is_table(ctx->format);
	struct follower f = {0};
	struct retry retry = retry_forever(RETRY_PROGRESS);
	int code;

	for (;;) {
		AUTO_TABLE table = {0};

		code = read_reboots(ctx->client, waits, &table);
		if (code != EXIT_OK)
			break;
		if (!f.workers)
			f = select_followed(&table, request);
		if (update_followed(&f, &table, prints) == 0 || !waits)
			break;
		(void)retry_wait(&retry);
	}
	if (code != EXIT_OK)
		fail(code, "the reboots go on; follow them with `witan node reboots --wait`");
	if (code == EXIT_OK && !prints)
		code = show_reboots(ctx);
	if (code == EXIT_OK && waits)
		code = conclude(&f);
	free(f.workers);
	return code;
}

int node_reboots_run(struct command_context *ctx)
{
	return option_is_set(ctx->line, "--wait") ? follow(ctx, id_none) : show_reboots(ctx);
}

/* --- Requests --- */

static int check_usage(const struct command_line *line)
{
	const bool cancels = option_is_set(line, "--cancel");
	const bool resumes = option_is_set(line, "--resume");

	if (option_is_set(line, "--all") == (line->argument_count > 0))
		return fail(EXIT_USAGE, "give either the names of workers, or --all");
	if (cancels && (resumes || option_is_set(line, "--wait")))
		return fail(EXIT_USAGE, "--cancel does not go with --resume or --wait");
	for (const struct command_option *option = node_reboot_options;
	     strcmp(option->name, "--all") != 0; option++)
		if ((cancels || resumes) && option_is_set(line, option->name))
			return fail(EXIT_USAGE, "%s does not go with --cancel or --resume",
				    option->name);
	return EXIT_OK;
}

static int warn_of_restarts(struct client *c)
{
	AUTO_TABLE table = {0};
	const int code = read_reboots(c, false, &table);

	for (uint32_t row = 0; row < table.row_count; row++)
		if (read_state(&table, row) == REBOOT_RESTARTING)
			print_warning(
				"%s is restarting already, and goes on",
				table_string(&table, row, &reboot_columns[REBOOT_COLUMN_NAME]).s);
	return code;
}

/* Only a refusal names the workers that cannot be rebooted, so `skips` takes a second request. */
static int send_request(struct client *c, struct reboot_request *request, bool skips)
{
	char refusal[sizeof(c->error)];
	int code = client_call(c, RPC_REBOOT, id_none, ARGUMENTS(reboot_request_encode, request),
			       REQUEST_TIMEOUT_MS, NULL);

	if (code == EXIT_OK)
		return code;
	if (!skips || code != EXIT_ERROR)
		return fail(code, "%s", c->error);
	snprintf(refusal, sizeof(refusal), "%s", c->error);
	request->skips = true;
	code = client_call_or_fail(c, RPC_REBOOT, ARGUMENTS(reboot_request_encode, request), NULL);
	if (code == EXIT_OK)
		print_warning("left out: %s", refusal);
	return code;
}

int node_reboot_run(struct command_context *ctx)
{
	const struct command_line *line = ctx->line;
	struct reboot_request request = {
		.options = {.parallel = 1,
			    .timeout_s = REBOOT_TIMEOUT_DEFAULT_S,
			    .when_idle = option_is_set(line, "--when-idle"),
			    .then = (enum reboot_then)option_choice(line, "--then")}};
	int code = check_usage(line);

	if (code == EXIT_OK)
		code = options_apply(line, &request.options);
	if (code != EXIT_OK)
		return code;
	option_copy(line, "--reason", request.options.reason, sizeof(request.options.reason));
	if (option_is_set(line, "--cancel"))
		request.action = REBOOT_ACTION_CANCEL;
	else if (option_is_set(line, "--resume"))
		request.action = REBOOT_ACTION_RESUME;
	randombytes_buf(request.id.b, sizeof(request.id.b));
	AUTO_BUFFER nodes = BUFFER_INIT(FRAME_MAX);

	must_ok(reboot_nodes_encode(line->arguments, line->argument_count, &nodes));
	request.nodes = buffer_bytes(&nodes);
	code = send_request(ctx->client, &request, option_is_set(line, "--skip"));
	if (code != EXIT_OK)
		return code;
	if (request.action != REBOOT_ACTION_CANCEL)
		return follow(ctx, request.id);
	if (line->argument_count == 0)
		code = warn_of_restarts(ctx->client);
	return code != EXIT_OK || output_format_is_table(ctx->format) ? code : show_reboots(ctx);
}
