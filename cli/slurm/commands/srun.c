/* srun: inside a job, run a step. Outside, submit a job that does so, and follow it.
 * salloc: the same for any command. */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/slurm/cluster.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/commands/foreground.h"
#include "cli/slurm/commands/submit.h"
#include "cli/slurm/listings/jobs.h"
#include "cli/slurm/options/job_options.h"
#include "cli/slurm/options/job_variables.h"
#include "cli/slurm/options/placement.h"
#include "cli/slurm/runtime/job_log.h"
#include "cli/slurm/runtime/layout.h"
#include "cli/slurm/runtime/process.h"
#include "cli/slurm/runtime/step.h"
#include "core/os/fd.h"

/* A pipe that is only inherited may stay open and empty for ever. */
#define INPUT_WAIT_MS 200
/* The outer srun has printed the warnings. */
#define INNER_SRUN "srun --quiet"

static bool uses_stdin(const struct slurm_options *options)
{
	const char *source = slurm_option(options, "input");
	uint32_t task;

	return !isatty(STDIN_FILENO) &&
	       (!source || strcmp(source, "all") == 0 || slurm_parse_number(source, &task));
}

static bool input_is_short(void)
{
	struct stat info;

	if (fstat(STDIN_FILENO, &info) != 0)
		return true;
	if (!S_ISFIFO(info.st_mode) && !S_ISSOCK(info.st_mode))
		return info.st_size < SLURM_PAYLOAD_MAX / 2;
	return poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLRDHUP}, 1, INPUT_WAIT_MS) >
	       0;
}

/* This input travels with the job, so it must end first. */
static int read_input(const struct slurm_options *options, struct bytes *out, bool *was_idle)
{
	const char *source = slurm_option(options, "input");
	AUTO_BUFFER input = BUFFER_INIT(SLURM_PAYLOAD_MAX);
	int code = 0;

	if (!uses_stdin(options))
		return 0;
	*was_idle = poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1,
			 source ? -1 : INPUT_WAIT_MS) == 0;
	if (!*was_idle && !fd_read_all(STDIN_FILENO, &input) && errno != EBADF)
		code = slurm_fail("cannot read standard input: %s",
				  errno == EFBIG ? "it is larger than 512 KiB; use --input=FILE"
						 : strerror(errno));
	*out = bytes_of(slurm_copy(buffer_bytes(&input)), input.len);
	return code;
}

/* The job has applied the options that are reset here. Variables would set them again. */
static struct words inner_command(const struct slurm_options *options)
{
	const struct words given = slurm_options_words(options);
	struct words command = words_after(INNER_SRUN, &given);
	const struct words rest = words_after(
		"--chdir=. --export=ALL --time=0 --dependency= --begin= --constraint= --",
		&options->arguments);

	for (uint32_t i = 0; i < rest.count; i++)
		words_add(&command, rest.items[i]);
	return command;
}

static int run_as_job(struct slurm_options *options)
{
	struct slurm_payload payload = {.srun = inner_command(options)};
	bool was_idle = false;
	int unread = 0;
	struct id job;

	if (slurm_option(options, "relative"))
		return slurm_fail("--relative needs a job");
	if (getenv("SLURM_JOB_ID"))
		slurm_warn(options,
			   "ignoring the variable SLURM_JOB_ID, and starting a new job; for a "
			   "step in that job, pass --jobid");
	if (!slurm_option(options, "job-name"))
		slurm_option_set(options, "job-name", basename(options->arguments.items[0]));
	if (slurm_option(options, "pty") || (uses_stdin(options) && !input_is_short())) {
		const struct words command = words_after("/proc/self/exe", &payload.srun);

		return slurm_run_attached(options, &command, slurm_option(options, "pty"));
	}
	if (read_input(options, &payload.input, &was_idle) != 0 ||
	    slurm_submit(options, &payload, &job, NULL) != 0)
		return 1;
	const int code = slurm_follow(job, slurm_option(options, "quiet"));

	if (was_idle && ioctl(STDIN_FILENO, FIONREAD, &unread) == 0 && unread > 0)
		return slurm_fail("standard input began too late for the job; use --input=all to "
				  "wait for it, or --input=none");
	return code;
}

static int run_in_other_job(const struct slurm_options *options, const struct words *words)
{
	const char *job = slurm_option(options, "jobid"), *wanted = slurm_option(options, "chdir");
	/* Nobody follows the other job's log, so --verbose brings back the warnings of its nodes. */
	const struct words inner = words_after(
		slurm_option(options, "quiet") ? INNER_SRUN : INNER_SRUN " --verbose", words);
	struct words command = words_split("env -C DIRECTORY", " ");
	char directory[PATH_MAX];
	struct slurm_jobs jobs = {.states = 1u << SLURM_RUNNING};
	int code;

	slurm_list_srun_variables(&command);
	for (uint32_t i = 0; i < inner.count; i++)
		words_add(&command, inner.items[i]);
	command.items[2] =
		wanted && wanted[0] == '/' ? wanted : getcwd(directory, sizeof(directory));
	if (!command.items[2])
		return slurm_fail("cannot find the current directory: %s", strerror(errno));
	/* The srun in the job must recognize the number, or it would start another. */
	if (!slurm_jobs_add(&jobs, job) || jobs.count != 1 || !jobs.items[0]->is_supervised ||
	    strcmp(job, slurm_decimal(jobs.items[0]->number)) != 0 ||
	    jobs.items[0]->number == slurm_variable_number("WITAN_NUMBER"))
		return slurm_fail("--jobid: job %s is not running, or that is not its SLURM_JOB_ID",
				  job);
	if (slurm_run_in_job(id_text(jobs.items[0]->id).s, &command,
			     slurm_option(options, "pty") ? SLURM_TERMINAL : SLURM_PIPES,
			     &code) == ATTACH_JOB_ENDED)
		return slurm_fail("%s", slurm_client()->error);
	return code;
}

/* Turn --relative into a list of nodes. Returns NULL or an error message. */
static const char *name_relative_nodes(struct slurm_options *options, struct slurm_request *request,
				       const struct slurm_allocation *job)
{
	const char *text = slurm_option(options, "relative");
	uint32_t first, count = request->nodes ? request->nodes : job->node_count;
	struct words names = {0};

	if (!slurm_parse_number(text, &first))
		return slurm_printf("--relative takes the position of a node, not `%.100s`", text);
	if (slurm_option(options, "nodelist") || slurm_option(options, "exclude"))
		return "--relative cannot be combined with --nodelist or --exclude";
	if (request->tasks)
		count = MIN(count, request->tasks);
	if ((uint64_t)first + count > job->node_count)
		return slurm_printf("--relative=%u and %u nodes are more than the job's %u; pass a "
				    "smaller --nodes",
				    first, count, job->node_count);
	count = MAX(count, MIN(request->max_nodes, job->node_count - first));
	for (uint32_t i = 0; i < count; i++)
		words_add(&names, job->nodes[first + i].name);
	slurm_option_set(options, "nodelist", words_join(&names, ","));
	request->nodes = count;
	return NULL;
}

/* A step takes as many nodes of its range as it can. */
static void widen_step(const struct slurm_options *options, struct slurm_request *request,
		       const struct slurm_allocation *job)
{
	struct words excluded = {0};
	uint32_t usable = 0;

	(void)slurm_parse_hosts(slurm_option(options, "exclude"), &excluded);
	for (uint32_t i = 0; i < job->node_count; i++)
		usable += !words_contain(&excluded, job->nodes[i].name);
	request->nodes = MAX(request->nodes, MIN(request->max_nodes, usable));
}

static int run_step(struct slurm_options *options, struct slurm_request *request)
{
	static const char *const job_only[] = {"dependency", "begin", "constraint"};
	static struct slurm_allocation job;
	const char *error = NULL;

	for (size_t i = 0; i < sizeof(job_only) / sizeof(*job_only); i++)
		if (slurm_option(options, job_only[i]) && slurm_option(options, job_only[i])[0])
			return slurm_fail("--%s is not supported inside a job", job_only[i]);
	if (!slurm_option(options, "relative") && request->max_nodes == request->nodes)
		return slurm_step_run(options, request);
	const int fd = slurm_allocation_open(getenv(SLURM_ALLOCATION_VARIABLE), &job);

	if (fd < 0)
		return 1;
	close(fd);
	if (slurm_option(options, "relative"))
		error = name_relative_nodes(options, request, &job);
	else if (!slurm_option(options, "nodelist"))
		widen_step(options, request, &job);
	return error ? slurm_fail("%s", error) : slurm_step_run(options, request);
}

static int prepare(struct slurm_options *options, struct slurm_request *request)
{
	const char *error = slurm_apply_variables(options);

	*request = (struct slurm_request){0};
	return error ? slurm_fail("%s", error) : slurm_prepare_options(options, request);
}

static int run_command(struct slurm_options *options, const struct words *words)
{
	struct slurm_request request;

	slurm_job_log_begin_capture();
	const int code = prepare(options, &request);

	slurm_job_log_end_capture();
	if (code != 0)
		return code;
	if (options->arguments.count == 0)
		return slurm_fail("no command is given");
	const char *job = slurm_option(options, "jobid"), *own_job = getenv("SLURM_JOB_ID");

	if (!isatty(STDIN_FILENO))
		slurm_option_set(options, "pty", NULL);
	if (job && (!getenv(SLURM_ALLOCATION_VARIABLE) || !own_job || strcmp(job, own_job) != 0))
		return run_in_other_job(options, words);
	return getenv(SLURM_ALLOCATION_VARIABLE) ? run_step(options, &request)
						 : run_as_job(options);
}

int srun_run(struct slurm_options *options, const struct words *words)
{
	const char *mpi = slurm_option(options, "mpi");

	if (mpi && strcmp(mpi, "list") == 0) {
		puts("MPI plugin types are...\n\tnone\n\tpmi2\n\tpmix");
		return 0;
	}
	/* In a job, standard error is the job's output, unless a person has a shell there. */
	if (getenv(SLURM_ALLOCATION_VARIABLE) && !isatty(STDERR_FILENO))
		slurm_job_log_start_holding();
	const int code = run_command(options, words);

	if (code != 0)
		slurm_job_log_print_held();
	return code;
}

int salloc_run(struct slurm_options *options)
{
	const char *shell = getenv("SHELL");
	struct slurm_request request;
	const int code = prepare(options, &request);

	if (code != 0)
		return code;
	if (slurm_option(options, "no-shell")) {
		if (options->arguments.count > 0)
			slurm_warn(options, "with --no-shell, the command does not run");
		options->arguments = words_split("no-shell", " ");
	}
	if (!slurm_option(options, "job-name"))
		slurm_option_set(options, "job-name",
				 options->arguments.count ? basename(options->arguments.items[0])
							  : "interactive");
	if (slurm_option(options, "no-shell"))
		return slurm_allocate_only(options);
	if (options->arguments.count == 0)
		words_add(&options->arguments, shell && shell[0] ? shell : "/bin/sh");
	return slurm_run_attached(options, &options->arguments,
				  isatty(STDIN_FILENO) && isatty(STDOUT_FILENO));
}
