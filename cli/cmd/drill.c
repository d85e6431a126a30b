/* `witan drill`: make the director hang, wait for the failover and report its effect on jobs. */
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/base/prompt.h"
#include "cli/client/local.h"
#include "cli/cmd/drill_report.h"
#include "core/base/must.h"
#include "sched/api/jobs.h"

#define REQUEST_TIMEOUT_MS   10000
#define POLL_INTERVAL_MS     50
#define FAILOVER_TIMEOUT_MS  30000 /* far longer than a failover should take */
#define RECONNECT_TIMEOUT_MS 20000 /* for workers to reach the new director */

static int fetch_jobs(struct client *c, bool all, struct buffer *out)
{
	struct buffer arguments;
	struct bytes body;
	enum err err;

	buffer_init(&arguments, 64);
	err = job_list_request_encode(
		&(struct job_list_request){.all = all, .limit = JOB_LISTING_ROWS_MAX}, &arguments);
	must(err == OK);
	int code = client_call(c, RPC_JOBS, id_none, buffer_bytes(&arguments), REQUEST_TIMEOUT_MS,
			       &body);
	buffer_clear(out);
	if (code == EXIT_OK && buffer_append(out, body) != OK)
		code = EXIT_ERROR;
	buffer_fini(&arguments);
	return code;
}

/* The director falls silent: the epoch that ends with it. */
static int start_drill(struct client *c, struct epoch *epoch)
{
	static const uint8_t none[] = {0x90}; /* an empty array */
	struct unpack u;
	struct bytes body;
	int code = client_call(c, RPC_DRILL, id_none, bytes_of(none, 1), REQUEST_TIMEOUT_MS, &body);

	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	unpack_init(&u, body);
	uint32_t fields = unpack_array(&u, 2);
	epoch->generation = unpack_u64(&u);
	epoch->term = unpack_u64(&u);
	unpack_skip(&u, fields > 2 ? fields - 2 : 0);
	return unpack_err(&u) ? fail(EXIT_ERROR, "the answer could not be read") : EXIT_OK;
}

static int print_failover(struct bytes body)
{
	char from[NAME_MAX_LEN + 1], to[NAME_MAX_LEN + 1];
	struct unpack u;

	unpack_init(&u, body);
	uint32_t fields = unpack_array(&u, 3);
	unpack_str(&u, from, sizeof(from));
	unpack_str(&u, to, sizeof(to));
	uint64_t took_ms = unpack_u64(&u);
	unpack_skip(&u, fields > 3 ? fields - 3 : 0);
	if (unpack_err(&u))
		return fail(EXIT_ERROR, "the answer could not be read");
	printf("role moved %s -> %s in %llu.%02llu s", from, to,
	       (unsigned long long)(took_ms / 1000), (unsigned long long)(took_ms % 1000 / 10));
	fflush(stdout);
	return EXIT_OK;
}

/* Asks until somebody directs in a later epoch, and says how he came to it. */
static int wait_for_failover(struct client *c, struct epoch epoch)
{
	struct buffer arguments;
	struct bytes body;
	struct pack p;
	int code = EXIT_NO_DIRECTOR;

	buffer_init(&arguments, 64);
	pack_init(&p, &arguments);
	pack_array(&p, 2);
	pack_u64(&p, epoch.generation);
	pack_u64(&p, epoch.term);
	for (int waited_ms = 0; waited_ms < FAILOVER_TIMEOUT_MS; waited_ms += POLL_INTERVAL_MS) {
		code = client_call(c, RPC_DRILL, id_none, buffer_bytes(&arguments),
				   REQUEST_TIMEOUT_MS, &body);
		if (code != EXIT_NO_DIRECTOR && code != EXIT_TIMEOUT)
			break;
		poll(NULL, 0, POLL_INTERVAL_MS);
	}
	if (code == EXIT_OK)
		code = print_failover(body);
	else
		fail(code, "the role did not move: %s", c->error);
	buffer_fini(&arguments);
	return code;
}

static struct bytes fetch_job(void *context, const char *id)
{
	struct client *c = context;
	struct buffer arguments;
	struct bytes body = {0};

	buffer_init(&arguments, 64);
	enum err err = job_request_encode(id, &arguments);
	must(err == OK);
	int code = EXIT_NO_DIRECTOR;
	for (int waited_ms = 0; client_is_retryable(code) && waited_ms < RECONNECT_TIMEOUT_MS;
	     waited_ms += POLL_INTERVAL_MS) {
		code = client_call(c, RPC_JOB, id_none, buffer_bytes(&arguments),
				   REQUEST_TIMEOUT_MS, &body);
		if (client_is_retryable(code))
			poll(NULL, 0, POLL_INTERVAL_MS);
	}
	buffer_fini(&arguments);
	return code == EXIT_OK ? body : (struct bytes){0};
}

/* Poll until the workers of all previously running jobs have reconnected, then print the report. */
static int report_jobs(struct client *c, struct bytes before)
{
	struct drill_report report = {0};
	struct buffer after;
	int code = EXIT_OK;

	buffer_init(&after, FRAME_MAX);
	for (int waited_ms = 0; waited_ms < RECONNECT_TIMEOUT_MS; waited_ms += POLL_INTERVAL_MS) {
		code = fetch_jobs(c, true, &after);
		if (code == EXIT_OK) {
			report = drill_report_build(before, buffer_bytes(&after), fetch_job, c);
			if (report.unknown == 0)
				break;
		} else if (code != EXIT_NO_DIRECTOR && code != EXIT_TIMEOUT) {
			break;
		}
		poll(NULL, 0, POLL_INTERVAL_MS);
	}
	buffer_fini(&after);
	if (code != EXIT_OK) {
		putchar('\n');
		return fail(code, "%s", c->error);
	}
	printf("; %u jobs ran on; %u lost, %u twice", report.survived, report.lost,
	       report.restarted);
	if (report.unknown)
		printf("; of %u their worker is not back yet", report.unknown);
	putchar('\n');
	return report.lost || report.restarted || report.unknown ? EXIT_ERROR : EXIT_OK;
}

static int drill(struct client *c, int words, char **rest, enum output_format format)
{
	bool yes = words == 1 && !strcmp(rest[0], "--yes");
	struct buffer before;
	struct epoch epoch = {0, 0};
	int code = EXIT_OK;

	(void)format;
	if (words > 0 && !yes)
		return fail(EXIT_USAGE, "`witan drill` takes --yes, not `%s`", rest[0]);
	if (!yes)
		code = prompt_confirm(
			"The director falls silent for some seconds, as if it hung, and "
			"another takes over; what runs goes on.");
	if (code != EXIT_OK)
		return code;
	buffer_init(&before, FRAME_MAX);
	code = fetch_jobs(c, false, &before);
	if (code != EXIT_OK)
		fail(code, "%s", c->error);
	else if ((code = start_drill(c, &epoch)) == EXIT_OK &&
		 (code = wait_for_failover(c, epoch)) == EXIT_OK)
		code = report_jobs(c, buffer_bytes(&before));
	buffer_fini(&before);
	return code;
}

int drill_command(int argc, char **argv)
{
	return client_act(argc, argv, drill);
}
