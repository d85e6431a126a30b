/* srun: inside a job, run a step. Outside, submit a job that does so, and follow it. */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/base/prompt.h"
#include "cli/client/arguments.h"
#include "cli/job/follow.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/step.h"
#include "cli/slurm/submit.h"
#include "core/os/fd.h"
#include "sched/api/jobs.h"

/* A pipe that is only inherited may stay open and empty for ever. */
#define INPUT_WAIT_MS 200

/* The input travels with the job, so it must end first. */
static int read_input(const struct slurm_options *options, struct bytes *out, bool *was_idle)
{
	const char *source = slurm_option(options, "input");
	struct buffer input;
	uint32_t task;
	int code = 0;

	if (isatty(STDIN_FILENO) ||
	    (source && strcmp(source, "all") != 0 && !slurm_parse_number(source, &task)))
		return 0;
	*was_idle = poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1,
			 source ? -1 : INPUT_WAIT_MS) == 0;
	buffer_init(&input, SLURM_PAYLOAD_MAX);
	if (!*was_idle && !fd_read_all(STDIN_FILENO, &input) && errno != EBADF)
		code = slurm_fail("cannot read standard input: %s",
				  errno == EFBIG ? "it is larger than 512 KiB; use --input=FILE"
						 : strerror(errno));
	*out = bytes_of(slurm_copy(buffer_bytes(&input)), input.len);
	buffer_fini(&input);
	return code;
}

static int follow(struct id job, bool quiet)
{
	const struct follow_options options = {.job = job,
					       .until_end = true,
					       .report_waiting = !quiet,
					       .step = "",
					       .interrupted = prompt_catch_interrupts()};
	struct follow_result result = {0};
	const int code = follow_job(slurm_client(), &options, &result);

	if (code == EXIT_INTERRUPTED || result.stdout_closed) {
		const struct rpc_response response =
			slurm_try(RPC_JOB_CANCEL, ARGUMENTS(job_request_encode, id_text(job).s),
				  SLURM_RETRY_MS);

		if (response.code != EXIT_OK && response.kind != RPC_ERROR_CONFLICT)
			slurm_fail("cannot cancel the job: %s", slurm_copy(response.error));
		return code == EXIT_INTERRUPTED ? 128 + *options.interrupted : 1;
	}
	if (code != EXIT_OK)
		return slurm_fail("%s; check the job with `witan job show %s`",
				  slurm_client()->error, id_text(job).s);
	if (result.state != JOB_DONE && result.state != JOB_EXECUTED && result.reason[0])
		slurm_fail("job %s: %s", job_state_name(result.state), result.reason);
	if (result.output_cut)
		slurm_fail("the output is incomplete; write it to a file with --output");
	return follow_exit_code(&result);
}

/* The job has applied the options that are repeated here. */
static struct words inner_command(const struct slurm_options *options, const struct words *words)
{
	const uint32_t option_count = words->count - options->arguments.count;
	struct words command = {0};

	words_add(&command, "srun");
	for (uint32_t i = 0; i < option_count; i++)
		if (i + 1 < option_count || strcmp(words->items[i], "--") != 0)
			words_add(&command, words->items[i]);
	const struct words applied = words_split(
		"--chdir=. --export=ALL --time=0 --dependency= --begin= --constraint= --", " ");

	for (uint32_t i = 0; i < applied.count; i++)
		words_add(&command, applied.items[i]);
	for (uint32_t i = 0; i < options->arguments.count; i++)
		words_add(&command, options->arguments.items[i]);
	return command;
}

static int run_as_job(struct slurm_options *options, const struct words *words)
{
	struct slurm_payload payload = {.srun = inner_command(options, words)};
	bool was_idle = false;
	int unread = 0;
	struct id job;

	if (!slurm_option(options, "job-name"))
		slurm_option_set(options, "job-name", basename(options->arguments.items[0]));
	if (read_input(options, &payload.input, &was_idle) != 0 ||
	    slurm_submit(options, &payload, &job, NULL) != 0)
		return 1;
	const int code = follow(job, slurm_option(options, "quiet"));

	if (was_idle && ioctl(STDIN_FILENO, FIONREAD, &unread) == 0 && unread > 0)
		return slurm_fail("standard input began too late for the job; use --input=all to "
				  "wait for it, or --input=none");
	return code;
}

int srun_run(struct slurm_options *options, const struct words *words)
{
	static const char *const job_only[] = {"dependency", "begin", "constraint"};
	struct slurm_request request;
	const char *error = slurm_request_read(options, &request);

	if (error || options->arguments.count == 0) {
		slurm_fail("%s", error ? error : "no command is given");
		return error && !request.has_bad_count ? SLURM_EXIT_BAD_OPTION : 1;
	}
	const char *job = slurm_option(options, "jobid"), *own_job = getenv("SLURM_JOB_ID");

	if (job && (!getenv(SLURM_ALLOCATION_VARIABLE) || !own_job || strcmp(job, own_job) != 0))
		return slurm_fail("--jobid works only inside that job; use `witan job exec n%s`",
				  job);
	if (!getenv(SLURM_ALLOCATION_VARIABLE))
		return run_as_job(options, words);
	for (size_t i = 0; i < sizeof(job_only) / sizeof(*job_only); i++)
		if (slurm_option(options, job_only[i]) && slurm_option(options, job_only[i])[0])
			return slurm_fail("--%s is not supported inside a job", job_only[i]);
	return slurm_step_run(options, &request);
}
