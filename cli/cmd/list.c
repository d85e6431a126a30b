/* The commands that ask one question and print one sheet. */
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/base/options.h"
#include "cli/client/local.h"
#include "cli/client/watch.h"
#include "cli/format/render.h"
#include "core/base/must.h"
#include "core/proto/view.h"
#include "sched/api/jobs.h"

static bool is_full(struct bytes jobs)
{
	struct listing_cursor r;

	return listing_cursor_init(jobs, &r) == OK && r.row_count >= JOB_LISTING_ROWS_MAX;
}

/* Asks and prints the answer; or, when it is to be followed, each that differs. */
static int list(struct client *c, enum rpc_method method, struct bytes arguments,
		enum output_format format, bool follows)
{
	struct bytes body;

	if (follows)
		return watch_listing(c, method, arguments, format);
	int code = client_call_or_fail(c, method, arguments, &body);
	if (code == EXIT_OK && body.len)
		code = render_listing(body, format, false);
	if (code == EXIT_OK && method == RPC_JOBS && is_full(body))
		fprintf(stderr, "witan: only %u are shown: those that run, then the newest\n",
			JOB_LISTING_ROWS_MAX);
	return code;
}

/* What takes no words but `--watch`. */
static int bare(struct client *c, const char *name, enum rpc_method method, struct bytes arguments,
		int count, char **rest, enum output_format format)
{
	bool follows = watch_flag(&count, rest);

	if (count > 0)
		return fail(EXIT_USAGE, "`witan %s` takes no `%s`", name, rest[0]);
	return list(c, method, arguments, format, follows);
}

static int workers(struct client *c, int count, char **rest, enum output_format format)
{
	return bare(c, "workers", RPC_WORKERS, BYTES("\x90"), count, rest, format);
}

int workers_command(int argc, char **argv)
{
	return client_act(argc, argv, workers);
}

/* Its one argument is a number of rows; 0: all. */
static int audit(struct client *c, int count, char **rest, enum output_format format)
{
	static const uint8_t all[] = {0x91, 0};

	return bare(c, "audit", RPC_AUDIT, bytes_of(all, sizeof(all)), count, rest, format);
}

int audit_command(int argc, char **argv)
{
	return client_act(argc, argv, audit);
}

static int discovery(struct client *c, int count, char **rest, enum output_format format)
{
	return bare(c, "discovery", RPC_DISCOVERY, BYTES("\x90"), count, rest, format);
}

int discovery_command(int argc, char **argv)
{
	return client_act(argc, argv, discovery);
}

static int members(struct client *c, int count, char **rest, enum output_format format)
{
	bool follows = watch_flag(&count, rest);
	enum rpc_method method = RPC_MEMBERS;
	uint8_t view[] = {0x91, VIEW_ALL};

	for (int i = 0; i < count; i++) {
		const char *word = rest[i], *v = NULL;

		if (!strcmp(word, "--log"))
			method = RPC_MEMBERS_LOG;
		else if ((v = value_of("--view", count, rest, &i)) && !strcmp(v, "schedulers"))
			view[1] = VIEW_SCHEDULERS;
		else if (v && !strcmp(v, "all"))
			view[1] = VIEW_ALL;
		else
			return fail(EXIT_USAGE,
				    "`witan members` takes --view schedulers|all, --log and "
				    "--watch, not `%s`",
				    v ? v : word);
	}
	if (method == RPC_MEMBERS_LOG && follows)
		return fail(EXIT_USAGE, "--log prints once: drop it, or --watch");
	return list(c, method, bytes_of(view, sizeof(view)), format, follows);
}

int members_command(int argc, char **argv)
{
	return client_act(argc, argv, members);
}

static int jobs(struct client *c, int count, char **rest, enum output_format format)
{
	struct job_list_request request = {.limit = JOB_LISTING_ROWS_MAX};
	bool follows = watch_flag(&count, rest);
	struct buffer arguments;

	for (int i = 0; i < count; i++) {
		if (!strcmp(rest[i], "--all") || !strcmp(rest[i], "-a"))
			request.all = true;
		else if (!strcmp(rest[i], "--failed"))
			request.failed_only = true;
		else
			return fail(EXIT_USAGE,
				    "`witan jobs` takes --all, --failed and --watch, not `%s`",
				    rest[i]);
	}
	buffer_init(&arguments, 64);
	enum err err = job_list_request_encode(&request, &arguments);
	must(err == OK);
	int code = list(c, RPC_JOBS, buffer_bytes(&arguments), format, follows);
	buffer_fini(&arguments);
	return code;
}

int jobs_command(int argc, char **argv)
{
	return client_act(argc, argv, jobs);
}
