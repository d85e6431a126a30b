/* Following a job's output, or a session in it. */
#include "cli/slurm/commands/foreground.h"

#include <stdio.h>
#include <sys/param.h>

#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "cli/job/follow/follow.h"
#include "cli/session/open.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/commands/submit.h"
#include "cli/slurm/listings/jobs.h"
#include "cli/slurm/runtime/attached.h"

#define DISCONNECT_TIMEOUT_MS 120000 /* as for other sessions */
#define UNATTENDED_TIMEOUT_MS 900000 /* the outage that a job can survive by default */

static void cancel(struct id job)
{
	const struct rpc_response response = slurm_try(
		RPC_JOB_CANCEL, ARGUMENTS(job_request_encode, id_text(job).s), SLURM_RETRY_MS);

	if (response.code != EXIT_OK && response.kind != RPC_ERROR_CONFLICT)
		slurm_fail("cannot cancel the job: %s", slurm_copy(response.error));
}

int slurm_follow(struct id job, bool quiet)
{
	const struct follow_options options = {.job = job,
					       .until_end = true,
					       .report_waiting = !quiet,
					       .step = "",
					       .interrupted = prompt_catch_interrupts()};
	struct follow_result result = {0};
	const int code = follow_job(slurm_client(), &options, &result);

	if (code == EXIT_INTERRUPTED || result.stdout_closed) {
		cancel(job);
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

enum attach_end slurm_run_in_job(const char *job, const struct words *command,
				 enum slurm_session_use use, int *code)
{
	struct session_open_request request = {.spec.kind = SESSION_EXEC};
	struct session_address address = {.timeout_ms = DISCONNECT_TIMEOUT_MS};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_SIZE_MAX);

	if (use == SLURM_UNATTENDED)
		address.timeout_ms = UNATTENDED_TIMEOUT_MS;
	input_key_init(&address.key);
	const char *error = job_command_encode(command->items, command->count, &encoded);

	request.command = buffer_bytes(&encoded);
	*code = error ? slurm_fail("%s", error)
		      : session_open(slurm_client(), job, "1", request, &address) != EXIT_OK;
	const volatile sig_atomic_t *interrupted = slurm_client()->interrupted;

	slurm_client()->interrupted = NULL;
	if (interrupted && *interrupted) {
		*code = 128 + *interrupted;
		return ATTACH_LEFT;
	}
	return *code != 0 ? ATTACH_FAILED
			  : session_attach(slurm_client(), &address, use == SLURM_TERMINAL, code);
}

/* Wait for the end of the attempt. A further one would have no command. */
static bool is_requeued(struct attempt attempt)
{
	struct job_status status = {.state = JOB_EXECUTING, .attempt = attempt.number};
	struct retry retry = retry_within(RETRY_PROGRESS, DISCONNECT_TIMEOUT_MS);
	const volatile sig_atomic_t *interrupted = prompt_catch_interrupts();

	while (job_state_is_assigned(status.state) && status.attempt == attempt.number &&
	       !*interrupted) {
		const int code = session_read_status(slurm_client(), id_text(attempt.job).s,
						     status.cursor, &status);

		if (code != EXIT_OK && (!client_is_retryable(code) || !retry_wait(&retry)))
			return false;
	}
	return !job_state_is_ended(status.state);
}

/* Closing the window must cancel a waiting job too, except under nohup. */
static void catch_hangup_like_sigterm(void)
{
	struct sigaction action;

	if (signal(SIGHUP, SIG_IGN) != SIG_IGN && sigaction(SIGTERM, NULL, &action) == 0)
		sigaction(SIGHUP, &action, NULL);
}

/* Programs read these lines, so they have Slurm's words. */
static void announce(const struct slurm_options *options, const char *text)
{
	if (strcmp(options->command, "salloc") == 0 && !slurm_option(options, "quiet"))
		fprintf(stderr, "salloc: %s\n", text);
}

struct allocation {
	struct id job;
	uint32_t number;
	struct session_address place;
	bool has_ended;
	int signal_number; /* that has interrupted the wait */
};

static void announce_grant(const struct slurm_options *options, uint32_t number)
{
	struct slurm_jobs jobs = {.states = 1u << SLURM_RUNNING};

	announce(options, slurm_printf("Granted job allocation %u", number));
	if (slurm_jobs_add(&jobs, slurm_decimal(number)) && jobs.count == 1)
		announce(options, slurm_printf("Nodes %s are ready for job",
					       slurm_job_nodes(jobs.items[0])));
}

/* Wait until a submitted job has its nodes or has ended. Prints any error and returns the exit code. */
static int await_allocation(const struct slurm_options *options, struct allocation *a)
{
	const bool announces =
		strcmp(options->command, "salloc") == 0 && !slurm_option(options, "quiet");
	struct client *client = slurm_client();
	struct job_status status;

	client->interrupted = prompt_catch_interrupts();
	catch_hangup_like_sigterm();
	if (announces && session_read_status(client, id_text(a->job).s, 0, &status) == EXIT_OK &&
	    !job_state_is_assigned(status.state))
		announce(options, slurm_printf("Pending job allocation %u", a->number));
	if (slurm_option(options, "hold"))
		print_notice("job %u is held", a->number);
	const int code = session_await_job(client, a->job, &a->place, &a->has_ended);

	a->signal_number = *client->interrupted;
	if (code != EXIT_OK)
		return a->signal_number ? 128 + a->signal_number : slurm_fail("%s", client->error);
	if (announces && !a->has_ended)
		announce_grant(options, a->number);
	return 0;
}

int slurm_run_attached(struct slurm_options *options, const struct words *command,
		       bool with_terminal)
{
	struct slurm_payload payload = {.srun = words_split(SLURM_AWAIT, " ")};
	const struct words entering = words_after(SLURM_PROGRAM " " SLURM_ENTER, command);
	enum attach_end end = ATTACH_FAILED;
	struct allocation a = {0};

	if (slurm_submit(options, &payload, &a.job, &a.number) != 0)
		return 1;
	int code = await_allocation(options, &a);

	if (code == 0 && !a.has_ended)
		end = slurm_run_in_job(id_text(a.job).s, &entering,
				       with_terminal ? SLURM_TERMINAL : SLURM_UNATTENDED, &code);
	slurm_client()->interrupted = NULL;
	if (end == ATTACH_EXITED)
		announce(options, slurm_printf("Relinquishing job allocation %u", a.number));
	if (!a.has_ended &&
	    (end == ATTACH_LEFT || end == ATTACH_FAILED || is_requeued(a.place.attempt)))
		cancel(a.job);
	if (a.signal_number || end == ATTACH_LEFT)
		return code;
	const int job_code = slurm_follow(a.job, true); /* prints why the job has ended */

	return end == ATTACH_EXITED ? code : MAX(job_code, 1);
}

int slurm_allocate_only(struct slurm_options *options)
{
	struct slurm_payload payload = {.script = BYTES("#!/bin/sh\nexec sleep 2147483647\n")};
	struct allocation a = {0};

	slurm_option_set(options, "output", "/dev/null");
	slurm_option_set(options, "error", NULL);
	slurm_option_set(options, "input", NULL);
	slurm_option_set(options, "requeue", "no");
	if (slurm_submit(options, &payload, &a.job, &a.number) != 0)
		return 1;
	const int code = await_allocation(options, &a);

	slurm_client()->interrupted = NULL;
	if (a.has_ended)
		return slurm_follow(a.job, true) ? 1 : slurm_fail("the job has ended");
	if (code != 0)
		cancel(a.job);
	return code;
}
