/* Commands that enter a running job, and the helper that serves them. */
#include "cli/cmd/job_session.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/cmd/commands.h"
#include "cli/session/attach.h"
#include "cli/session/forward.h"
#include "cli/session/open.h"
#include "core/base/signal_name.h"
#include "core/base/text.h"
#include "net/session/helper.h"
#include "sched/shared/job/spec/spec.h"

#define STEP_OPTION                                                                                \
	{                                                                                          \
		.name = "--step", .value = "STEP",                                                 \
		.help = "Which of several parallel steps to enter, by name or number",             \
		.max_len = NAME_MAX_LEN                                                            \
	}

const struct command_option job_exec_options[] = {
	{.name = "--pty", .help = "Run the command on a terminal, as for a shell"},
	STEP_OPTION,
	DISCONNECT_TIMEOUT_OPTION,
	{0},
};

const struct command_option job_forward_options[] = {STEP_OPTION, DISCONNECT_TIMEOUT_OPTION, {0}};

static int open_session(struct command_context *ctx, struct session_open_request request,
			struct session_address *address)
{
	int code = session_address_init(address, ctx->line);

	input_key_init(&address->key);
	if (code == EXIT_OK)
		code = command_connect(ctx);
	if (code == EXIT_OK)
		code = session_open(ctx->client, ctx->line->arguments[0],
				    option_value(ctx->line, "--step"), request, address);
	/* Scripts must be able to tell this from a command that exited with 1. */
	return code == EXIT_ERROR ? EXIT_RUN_FAILED : code;
}

int job_exec_run(struct command_context *ctx)
{
	const struct command_line *line = ctx->line;
	struct session_open_request request = {.spec.kind = SESSION_EXEC};
	struct session_address address;
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);

	if (line->job_argc == 0)
		return fail(EXIT_USAGE, "missing command: witan job exec ID -- COMMAND...");
	const char *error =
		job_command_encode((const char *const *)line->job_argv, line->job_argc, &command);

	request.command = buffer_bytes(&command);
	int code = error ? fail(EXIT_USAGE, "%s", error) : open_session(ctx, request, &address);

	if (code == EXIT_OK && session_attach(ctx->client, &address, option_is_set(line, "--pty"),
					      &code) == ATTACH_JOB_ENDED)
		fail(code, "%s, which ends the command", ctx->client->error);
	return code;
}

const struct command_option job_signal_options[] = {
	{.name = "--all", .help = "Signal every process of the job, not only its command"},
	STEP_OPTION,
	{0},
};

int job_signal_run(struct command_context *ctx)
{
	const int position = signal_name_find(ctx->line->arguments[1]);
	struct session_open_request request = {.spec.kind = SESSION_SIGNAL};
	struct session_address address;
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);

	if (position < 0)
		return fail(EXIT_USAGE,
			    "cannot send `%s`; use a signal such as TERM, HUP, USR1 or STOP",
			    ctx->line->arguments[1]);
	if (!freopen("/dev/null", "r", stdin)) /* a session would consume it */
		return fail(EXIT_ERROR, "cannot open /dev/null: %s", strerror(errno));
	(void)job_command_encode((const char *const[]){signal_names[position], "all"},
				 option_is_set(ctx->line, "--all") ? 2 : 1, &command);
	request.command = buffer_bytes(&command);
	int code = open_session(ctx, request, &address);

	/* The signal may end the job before the answer has left it. */
	if (code == EXIT_OK &&
	    session_attach(ctx->client, &address, false, &code) == ATTACH_JOB_ENDED)
		return EXIT_OK;
	return code;
}

static bool parse_port(struct bytes text, uint16_t *out)
{
	char digits[8];
	uint32_t port = 0;

	snprintf(digits, sizeof(digits), "%.*s", BYTES_ARG(text));
	const bool valid =
		text.len < sizeof(digits) && text_to_u32(digits, &port) == OK && port <= UINT16_MAX;

	*out = (uint16_t)port;
	return valid;
}

int job_forward_run(struct command_context *ctx)
{
	const char *ports = ctx->line->arguments[1], *colon = strchr(ports, ':');
	struct session_open_request request = {.spec.kind = SESSION_FORWARD};
	struct session_address address;
	uint16_t local;

	if (!parse_port(bytes_of(ports, strcspn(ports, ":")), &local) ||
	    !parse_port(bytes_str(colon ? colon + 1 : ports), &request.spec.port) ||
	    request.spec.port == 0)
		return fail(EXIT_USAGE,
			    "expected a port or LOCAL:REMOTE, such as 8080:80, not `%s`", ports);
	const int listen_fd = forward_listen(&local);

	if (listen_fd < 0)
		return fail(EXIT_RUN_FAILED,
			    "cannot listen on 127.0.0.1:%u: %s; 0:%u would pick a free port", local,
			    strerror(errno), request.spec.port);
	int code = open_session(ctx, request, &address);

	if (code == EXIT_OK) {
		printf("forwarding 127.0.0.1:%u to port %u of job %.8s\n", local, request.spec.port,
		       id_text(address.attempt.job).s);
		fflush(stdout);
		code = forward_run(ctx->client, &address, listen_fd);
	}
	close(listen_fd);
	return code;
}

static int run_helper(struct command_context *ctx)
{
	return session_helper_main(ctx->argc, ctx->argv);
}

const struct command session_command = {
	.name = "session",
	.summary = "Serve a terminal, a command or a port in a job",
	.description = "Internal: the keeper starts it in a job, for `witan run --pty`, `witan job "
		       "exec` and `witan job forward`.",
	.settings = SETTINGS_NONE,
	.hidden = true,
	.run = run_helper,
};
