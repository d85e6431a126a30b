/* `witan drill`: make the director hang, wait for the failover and report its effect on jobs. */
#include <inttypes.h>
#include <stdio.h>

#include "cli/base/prompt.h"
#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/drill_report.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/role.h"

#define REQUEST_TIMEOUT_MS   10000
#define FAILOVER_TIMEOUT_MS  30000 /* far longer than a failover should take */
#define RECONNECT_TIMEOUT_MS 20000 /* for workers to reach the new director */

static int fetch_jobs(struct client *c, bool all, struct buffer *out)
{
	const struct job_list_request request = {.all = all, .limit = JOB_LISTING_ROWS_MAX};
	struct bytes body;
	int code = client_call(c, RPC_JOBS, id_none, ARGUMENTS(job_list_request_encode, &request),
			       REQUEST_TIMEOUT_MS, &body);

	buffer_clear(out);
	if (code == EXIT_OK && buffer_append(out, body) != OK)
		return EXIT_ERROR;
	return code;
}

/* Make the director stop responding. *epoch receives the epoch that ends with it. */
static int start_drill(struct client *c, struct epoch *epoch)
{
	const struct drill_request request = {.start = true};
	struct bytes body;
	int code =
		client_call_or_fail(c, RPC_DRILL, ARGUMENTS(drill_request_encode, &request), &body);

	if (code != EXIT_OK)
		return code;
	return drill_start_response_decode(body, epoch) == OK ? EXIT_OK : fail_bad_response();
}

/* Poll until the director of a later epoch responds, and print the first half of the report. */
static int wait_for_failover(struct client *c, struct epoch epoch)
{
	const struct drill_request request = {.epoch = epoch};
	struct role_change change;
	struct bytes body;
	struct retry retry = retry_pausing_for(RETRY_REQUEST, FAILOVER_TIMEOUT_MS);
	int code;

	do {
		code = client_call(c, RPC_DRILL, id_none, ARGUMENTS(drill_request_encode, &request),
				   REQUEST_TIMEOUT_MS, &body);
		/* A remote client gives up the hanging director. */
		if (c->fd < 0 && client_reconnect(c, 0))
			continue;
		if (code != EXIT_NO_DIRECTOR && code != EXIT_TIMEOUT)
			break;
	} while (retry_wait(&retry));
	if (code != EXIT_OK)
		return fail(code, "no standby took over: %s", c->error);
	if (drill_result_response_decode(body, &change) != OK)
		return fail_bad_response();
	printf("role moved %s -> %s in %" PRIu64 ".%02" PRIu64 " s", change.from, change.to,
	       change.took_ms / 1000, change.took_ms % 1000 / 10);
	fflush(stdout);
	return EXIT_OK;
}

static struct bytes fetch_job(void *context, const char *id)
{
	struct client *c = context;
	const struct bytes arguments = ARGUMENTS(job_request_encode, id);
	struct bytes body = {0};
	struct retry retry = retry_pausing_for(RETRY_REQUEST, RECONNECT_TIMEOUT_MS);
	int code;

	do
		code = client_call(c, RPC_JOB, id_none, arguments, REQUEST_TIMEOUT_MS, &body);
	while (client_is_retryable(code) && retry_wait(&retry));
	return code == EXIT_OK ? body : (struct bytes){0};
}

/* Poll until the workers of all previously running jobs have reconnected, then print the report. */
static int report_jobs(struct client *c, struct bytes before)
{
	struct drill_report report = {0};
	AUTO_BUFFER after = BUFFER_INIT(FRAME_MAX);
	struct retry retry = retry_pausing_for(RETRY_REQUEST, RECONNECT_TIMEOUT_MS);
	int code;

	do {
		code = fetch_jobs(c, true, &after);
		if (code == EXIT_OK) {
			report = drill_report_build(before, buffer_bytes(&after), fetch_job, c);
			if (report.unknown == 0)
				break;
		} else if (code != EXIT_NO_DIRECTOR && code != EXIT_TIMEOUT) {
			break;
		}
	} while (retry_wait(&retry));
	if (code != EXIT_OK) {
		putchar('\n');
		return fail(code, "%s", c->error);
	}
	printf("; %u %s ran on; %u lost, %u twice", report.survived,
	       report.survived == 1 ? "job" : "jobs", report.lost, report.restarted);
	if (report.unknown)
		printf("; %u unknown (worker not reconnected)", report.unknown);
	putchar('\n');
	struct listing_cursor checked;
	if (listing_cursor_init(before, &checked) == OK &&
	    checked.row_count >= JOB_LISTING_ROWS_MAX)
		fprintf(stderr,
			"witan: only %u jobs were checked: running ones first, then the newest\n",
			checked.row_count);
	return report.lost || report.restarted || report.unknown ? EXIT_ERROR : EXIT_OK;
}

static int run_drill(struct command_context *ctx)
{
	struct client *c = ctx->client;
	struct epoch epoch = {0, 0};
	AUTO_BUFFER before = BUFFER_INIT(FRAME_MAX);
	int code = EXIT_OK;

	if (!option_is_set(ctx->line, "--yes"))
		code = prompt_confirm("The director will stop responding for a few seconds and a "
				      "standby will take over. Running jobs continue.");
	if (code != EXIT_OK)
		return code;
	code = fetch_jobs(c, false, &before);
	if (code != EXIT_OK)
		fail(code, "%s", c->error);
	if (code == EXIT_OK)
		code = start_drill(c, &epoch);
	c->wait = WAIT_IN_CALLER; /* this failover is expected */
	if (code == EXIT_OK)
		code = wait_for_failover(c, epoch);
	if (code == EXIT_OK)
		code = report_jobs(c, buffer_bytes(&before));
	return code;
}

const struct command drill_command = {
	.name = "drill",
	.summary = "Test failover by making the director hang",
	.description = "The director stops responding for a few seconds, a standby takes over, and "
		       "the old director returns as a standby. Reports how long the failover took "
		       "and how many jobs kept running, were lost or were started twice. Exits "
		       "with 0 only if no job was affected.\n"
		       "Refused while the cluster would not survive the loss of the director.",
	.options = {yes_options, unused_output_options},
	.examples = {"witan drill --yes"},
	.run = run_drill,
};
