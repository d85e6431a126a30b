/* Turns a submission into one for a job on a terminal. */
#include "cli/session/terminal_job.h"

#include "cli/base/fail.h"
#include "cli/session/connection.h"
#include "core/base/must.h"

const struct command_option terminal_job_options[] = {
	{.name = "--pty",
	 .help = "Run the command on a terminal that is connected to this one, as for a shell; the "
		 "job ends if you leave"},
	DISCONNECT_TIMEOUT_OPTION,
	{0},
};

int terminal_job_apply(const struct command_line *line, struct id session,
		       struct submission *submission)
{
	static const char *const conflicts[] = {"--stdin",     "--key",      "--retries", "--array",
						"--each-line", "--each-row", "--each"};
	struct buffer original = submission->request;
	struct submit_request request;

	for (size_t i = 0; i < sizeof(conflicts) / sizeof(*conflicts); i++)
		if (option_is_set(line, conflicts[i]))
			return fail(EXIT_USAGE, "--pty cannot be combined with %s", conflicts[i]);
	if (line->argument_count > 0 || option_is_set(line, "--file"))
		return fail(EXIT_USAGE, "--pty needs a command, not a job file or service");
	must_ok(submit_request_decode(buffer_bytes(&original), &request));
	if (request.spec.on_lost == ON_LOST_RESTART && option_is_set(line, "--on-lost"))
		return fail(EXIT_USAGE, "--pty cannot be combined with --on-lost restart");
	if (request.spec.on_lost == ON_LOST_RESTART)
		request.spec.on_lost = ON_LOST_FAIL;
	id_format(session, request.spec.terminal);
	buffer_init(&submission->request, original.limit);
	const int code = submission_encode(submission, &request);

	buffer_fini(&original);
	return code;
}
