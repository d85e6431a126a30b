/* sbatch: submit a script. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/commands/submit.h"
#include "cli/slurm/listings/jobs.h"
#include "cli/slurm/listings/nodes.h"
#include "cli/slurm/options/foreign_directives.h"
#include "cli/slurm/options/job_options.h"
#include "cli/slurm/options/job_variables.h"
#include "cli/slurm/options/placement.h"
#include "cli/slurm/options/script.h"
#include "core/os/fd.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/proto/end_reason.h"

#define LONG_POLL_MS 20000u

static int read_script(const struct slurm_options *line, struct bytes *out)
{
	const char *wrap = slurm_option(line, "wrap");
	const char *path = line->arguments.count ? line->arguments.items[0] : NULL;
	AUTO_BUFFER text = BUFFER_INIT(SLURM_PAYLOAD_MAX);

	if (wrap) {
		*out = bytes_str(
			slurm_printf("#!/bin/sh\n:\n%s\n", wrap)); /* `:` ends the directives */
		return path ? slurm_fail("--wrap cannot be combined with a script") : 0;
	}
	const int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : STDIN_FILENO;
	int code = 0;

	if (fd < 0 || !fd_read_all(fd, &text))
		code = slurm_fail("cannot read %s: %s", path ? path : "the script",
				  errno == EFBIG ? "it is larger than 512 KiB" : strerror(errno));
	*out = slurm_script_normalize(bytes_of(slurm_copy(buffer_bytes(&text)), text.len));
	return code;
}

static bool waits_for_ever(const struct job_status *status)
{
	return status->state == JOB_PENDING && end_reason_is_unmet_dependency(status->end_reason);
}

/* The highest code of the job or its elements; 1 if there is none. */
static int wait_for_job(const struct slurm_options *options, struct id id, uint32_t number)
{
	struct job_wait_request request = {.cursor = JOB_CURSOR_UNTIL_ENDED,
					   .wait_ms = LONG_POLL_MS};
	struct job_status status = {0};
	struct slurm_jobs jobs = {0};
	bool has_warned = false;
	uint32_t code = 0;

	id_format(id, request.prefix);
	while (!job_state_is_ended(status.state)) {
		const struct rpc_response response =
			slurm_try(RPC_JOB_WAIT, ARGUMENTS(job_wait_request_encode, &request),
				  3 * LONG_POLL_MS);

		if (response.code == EXIT_NO_DIRECTOR)
			continue;
		if (response.code != EXIT_OK)
			slurm_exit_after(&response);
		if (job_status_decode(response.body, &status) != OK)
			return slurm_fail(BAD_RESPONSE_MESSAGE);
		if (has_warned || !waits_for_ever(&status))
			continue;
		slurm_warn(options,
			   slurm_printf("job %u stays pending until you cancel it, because its "
					"dependency cannot be met; without "
					"--kill-on-invalid-dep=no, it would end",
					number));
		has_warned = true;
	}
	if (job_status_succeeded(&status))
		return 0;
	(void)slurm_jobs_add(&jobs, slurm_decimal(number));
	for (uint32_t i = 0; i < jobs.count; i++)
		code = MAX(code, jobs.items[i]->exit_code);
	return (int)MAX(code, 1);
}

static bool is_partition(const char *name)
{
	const struct words names = slurm_partitions_read();

	return words_contain(&names, name);
}

static bool is_node(const char *name)
{
	const struct slurm_nodes nodes = slurm_nodes_read();

	return slurm_nodes_find(&nodes, name) != NULL;
}

/* Prints any error and returns the exit code. */
static int apply_foreign_directives(struct bytes script, struct slurm_options *options,
				    const struct slurm_options *line)
{
	const struct slurm_known_names known = {is_partition, is_node};
	const bool was_array = slurm_option(options, "array") || slurm_option(line, "array");

	if (slurm_option(options, "ignore-pbs") || slurm_option(line, "ignore-pbs"))
		return 0;
	const struct slurm_untranslated rest =
		slurm_foreign_directives_apply(script, options, &known);

	if (rest.is_index && !was_array && slurm_option(options, "array"))
		return slurm_fail("%s is not set, so all elements of the array would do the same; "
				  "write SLURM_ARRAY_TASK_ID in the script",
				  rest.variable);
	if (slurm_option(options, "quiet"))
		return 0;
	if (rest.lines.count > 0)
		slurm_warn(line, slurm_printf("ignoring `%.500s`; write that as #SBATCH, before "
					      "the first command",
					      words_join(&rest.lines, "`, `")));
	if (rest.variable)
		slurm_warn(line, slurm_printf("the job does not get %s; use Slurm's variables",
					      rest.variable));
	return 0;
}

int sbatch_run(struct slurm_options *line)
{
	struct slurm_options options = {.table = line->table, .command = line->command};
	struct slurm_payload payload = {0};
	struct slurm_request request;
	uint32_t number;
	struct id job;

	if (line->arguments.count > 0 && strcmp(line->arguments.items[0], ":") == 0)
		return slurm_prepare_options(line, &request); /* which refuses it by name */
	if (read_script(line, &payload.script) != 0)
		return 1;
	const char *error = slurm_script_check(payload.script);

	if (error)
		return slurm_fail("%s", error);
	error = slurm_script_parse(payload.script, &options);
	if (!error)
		error = slurm_apply_variables(line);
	if (error) {
		slurm_fail("%s", error);
		return SLURM_EXIT_BAD_OPTION;
	}
	if (apply_foreign_directives(payload.script, &options, line) != 0)
		return 1;
	slurm_request_override(&options, line);
	const int code = slurm_prepare_options(&options, &request);

	if (code != 0)
		return code;
	options.arguments = line->arguments;
	if (options.arguments.count == 0)
		words_add(&options.arguments, slurm_option(line, "wrap") ? "wrap" : "sbatch");
	if (!slurm_option(&options, "job-name"))
		slurm_option_set(&options, "job-name", basename(options.arguments.items[0]));
	if (slurm_submit(&options, &payload, &job, &number) != 0)
		return 1;
	if (slurm_option(&options, "parsable"))
		printf("%u\n", number);
	else if (!slurm_option(&options, "quiet"))
		printf("Submitted batch job %u\n", number);
	(void)fflush(stdout);
	return slurm_option(&options, "wait") ? wait_for_job(&options, job, number) : 0;
}
