/* Tables of the variables in Slurm's manuals. Those that change no result are not listed: they debug
 * or tune Slurm itself, or belong to options that are ignored without a warning. */
#include "cli/slurm/options/job_variables.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/base/files.h"
#include "cli/slurm/options/placement.h"
#include "core/base/bytes_ops.h"
#include "sched/shared/proto/exec/slurm_job.h"

enum scope {
	ALWAYS,
	/* A job sets these to describe itself. There, only the script's own changes count. */
	UNLESS_FROM_JOB,
	/* In a job, these mean nothing, or are defaults that layout.c and step.c read. */
	OUTSIDE_JOBS,
};

/* Of two variables for one option, the later wins. */
struct variable {
	const char *name;
	const char *option; /* NULL if the variable is ignored or refused */
	enum scope scope;
	bool is_refused; /* ignoring it would change what runs, or where */
};

/* After SBATCH_ or SALLOC_. */
static const struct variable allocation_variables[] = {
	{"ACCOUNT", .option = "account"},
	{"ARRAY_INX", .option = "array"},
	{"CLUSTERS", .option = "clusters"},
	{"CONSTRAINT", .option = "constraint"},
	{"CPUS_PER_GPU", .option = "cpus-per-gpu"},
	{"DISTRIBUTION", .option = "distribution"},
	{"ERROR", .option = "error"},
	{"EXCLUSIVE", .option = "exclusive"},
	{"EXPORT", .option = "export"},
	{"GET_USER_ENV", .option = "get-user-env"},
	{"GPU_BIND", .option = "gpu-bind"},
	{"GPU_FREQ", .option = "gpu-freq"},
	{"GPUS", .option = "gpus"},
	{"GPUS_PER_NODE", .option = "gpus-per-node"},
	{"GPUS_PER_TASK", .option = "gpus-per-task"},
	{"GRES", .option = "gres"},
	{"IGNORE_PBS", .option = "ignore-pbs"},
	{"INPUT", .option = "input"},
	{"JOB_NAME", .option = "job-name"},
	{"MEM_BIND", .option = "mem-bind"},
	{"MEM_PER_CPU", .option = "mem-per-cpu"},
	{"MEM_PER_GPU", .option = "mem-per-gpu"},
	{"MEM_PER_NODE", .option = "mem"},
	{"NETWORK", .option = "network"},
	{"NO_REQUEUE", .option = "no-requeue"},
	{"OPEN_MODE", .option = "open-mode"},
	{"OUTPUT", .option = "output"},
	{"PARTITION", .option = "partition"},
	{"PROFILE", .option = "profile"},
	{"QOS", .option = "qos"},
	{"REQ_SWITCH", .option = "switches"},
	{"REQUEUE", .option = "requeue"},
	{"RESERVATION", .option = "reservation"},
	{"SIGNAL", .option = "signal"},
	{"TIMELIMIT", .option = "time"},
	{"WAIT", .option = "wait"},
	{"WCKEY", .option = "wckey"},
	{.name = "BATCH"},
	{.name = "BELL"},
	{"BURST_BUFFER", .is_refused = true},
	{"CONTAINER", .is_refused = true},
	{.name = "CORE_SPEC"},
	{.name = "IMMEDIATE"},
	{.name = "KILL_CMD"},
	{.name = "NO_KILL"},
	{.name = "OVERCOMMIT"},
	{.name = "POWER"},
	{.name = "SPREAD_JOB"},
	{.name = "THREAD_SPEC"},
	{0},
};

static const struct variable srun_variables[] = {
	{"SLURM_ACCOUNT", .option = "account"},
	{"SLURM_CONSTRAINT", .option = "constraint", .scope = OUTSIDE_JOBS},
	{"SLURM_CPU_BIND", .option = "cpu-bind"},
	{"SLURM_CPU_FREQ_REQ", .option = "cpu-freq"},
	{"SLURM_CPUS_PER_GPU", .option = "cpus-per-gpu", .scope = UNLESS_FROM_JOB},
	{"SRUN_CPUS_PER_TASK", .option = "cpus-per-task"},
	{"SLURM_DEPENDENCY", .option = "dependency", .scope = OUTSIDE_JOBS},
	{"SLURM_DISTRIBUTION", .option = "distribution"},
	{"SLURM_EXACT", .option = "exact"},
	{"SLURM_EXCLUSIVE", .option = "exclusive"},
	{"SLURM_EXPORT_ENV", .option = "export"},
	{"SRUN_EXPORT_ENV", .option = "export"},
	{"SLURM_GPU_BIND", .option = "gpu-bind"},
	{"SLURM_GPU_FREQ", .option = "gpu-freq"},
	{"SLURM_GPUS", .option = "gpus", .scope = UNLESS_FROM_JOB},
	{"SLURM_GPUS_PER_NODE", .option = "gpus-per-node", .scope = UNLESS_FROM_JOB},
	{"SLURM_GPUS_PER_TASK", .option = "gpus-per-task", .scope = OUTSIDE_JOBS},
	{"SLURM_GRES", .option = "gres"},
	{"SLURM_JOB_NAME", .option = "job-name", .scope = OUTSIDE_JOBS},
	{"SLURM_JOB_NUM_NODES", .option = "nodes", .scope = UNLESS_FROM_JOB},
	{"SLURM_KILL_BAD_EXIT", .option = "kill-on-bad-exit"},
	{"SLURM_LABELIO", .option = "label"},
	{"SLURM_MEM_BIND", .option = "mem-bind"},
	{"SLURM_MEM_PER_CPU", .option = "mem-per-cpu", .scope = UNLESS_FROM_JOB},
	{"SLURM_MEM_PER_GPU", .option = "mem-per-gpu", .scope = UNLESS_FROM_JOB},
	{"SLURM_MEM_PER_NODE", .option = "mem", .scope = UNLESS_FROM_JOB},
	{"SLURM_MPI_TYPE", .option = "mpi"},
	{"SLURM_NETWORK", .option = "network"},
	{"SLURM_NPROCS", .option = "ntasks", .scope = OUTSIDE_JOBS},
	{"SLURM_NTASKS", .option = "ntasks", .scope = OUTSIDE_JOBS},
	{"SLURM_NTASKS_PER_GPU", .option = "ntasks-per-gpu", .scope = UNLESS_FROM_JOB},
	{"SLURM_NTASKS_PER_NODE", .option = "ntasks-per-node", .scope = OUTSIDE_JOBS},
	{"SLURM_OPEN_MODE", .option = "open-mode", .scope = OUTSIDE_JOBS},
	{"SLURM_OVERCOMMIT", .option = "overcommit"},
	{"SLURM_OVERLAP", .option = "overlap"},
	{"SLURM_PARTITION", .option = "partition"},
	{"SLURM_PROFILE", .option = "profile"},
	{"SLURM_QOS", .option = "qos"},
	{"SLURM_REQ_SWITCH", .option = "switches", .scope = OUTSIDE_JOBS},
	{"SLURM_RESERVATION", .option = "reservation", .scope = OUTSIDE_JOBS},
	{"SLURM_RESV_PORTS", .option = "resv-ports"},
	{"SLURM_SIGNAL", .option = "signal", .scope = OUTSIDE_JOBS},
	{"SLURM_STDERRMODE", .option = "error"},
	{"SLURM_STDINMODE", .option = "input"},
	{"SLURM_STDOUTMODE", .option = "output"},
	{"SLURM_TIMELIMIT", .option = "time"},
	{"SLURM_UNBUFFEREDIO", .option = "unbuffered"},
	{"SLURM_WAIT", .option = "wait"},
	{"SLURM_WCKEY", .option = "wckey"},
	{"SLURM_REMOTE_CWD", .option = "chdir"},
	{"SLURM_WORKING_DIR", .option = "chdir"},
	{"SLURM_BCAST", .is_refused = true},
	{"SLURM_BURST_BUFFER", .is_refused = true},
	{.name = "SLURM_CORE_SPEC"},
	{"SLURM_EPILOG", .is_refused = true},
	{.name = "SLURM_IMMEDIATE"},
	{"SLURM_NNODES", .scope = UNLESS_FROM_JOB}, /* Slurm ignores it too, despite its manual */
	{.name = "SLURM_NO_KILL"},
	{.name = "SLURM_POWER"},
	{"SLURM_PROLOG", .is_refused = true},
	{.name = "SLURM_SEND_LIBS"},
	{.name = "SLURM_SPREAD_JOB"},
	{"SLURM_TASK_EPILOG", .is_refused = true},
	{"SLURM_TASK_PROLOG", .is_refused = true},
	{.name = "SLURM_THREAD_SPEC"},
	{"SRUN_CONTAINER", .is_refused = true},
	{0},
};

/* The gres of a step wins over SLURM_GRES, but never sizes a job. */
static const struct variable step_variables[] = {{"SLURM_STEP_GRES", .option = "gres"}, {0}};

static const struct variable common_variables[] = {{"SLURM_CLUSTERS", .option = "clusters"},
						   {.name = "SLURM_EXIT_ERROR"},
						   {"SLURM_HOSTFILE", .is_refused = true},
						   {0}};

/* Compares with the variables that the supervisor has stored beside the allocation. */
static bool script_has_changed(const char *name)
{
	const char *allocation = getenv(SLURM_ALLOCATION_VARIABLE);
	const struct bytes entry = bytes_str(slurm_printf("%s=%s", name, getenv(name)));
	AUTO_BUFFER stored = BUFFER_INIT(SLURM_SESSION_FILE_MAX);

	if (!allocation || getenv("SLURM_STEP_ID")) /* a step sets some of them again */
		return false;
	const int directory_len = (int)(basename(allocation) - allocation);

	if (file_read(slurm_printf("%.*s" SLURM_SESSION_FILE, directory_len, allocation),
		      &stored) != OK)
		return false;
	for (struct bytes rest = buffer_bytes(&stored); rest.len > 0;)
		if (bytes_equal(bytes_split(rest, '\0', &rest), entry))
			return false;
	return true;
}

static bool is_in_scope(const char *name, enum scope scope)
{
	if (scope == ALWAYS || (!getenv("SLURM_JOB_ID") && !getenv(SLURM_ALLOCATION_VARIABLE)))
		return true;
	return scope == UNLESS_FROM_JOB && script_has_changed(name);
}

/* A job that was accepted without this check must not fail for it. */
static bool may_refuse(void)
{
	return !getenv(SLURM_ALLOCATION_VARIABLE) || getenv(SLURM_STRICT_VARIABLE);
}

/* Returns NULL or an error message. */
static const char *read_table(const struct variable *table, const char *prefix,
			      const struct slurm_options *line, struct slurm_options *out)
{
	for (const struct variable *variable = table; variable->name; variable++) {
		const char *name = slurm_printf("%s%s", prefix, variable->name);
		const char *value = getenv(name);

		if (!value || !is_in_scope(name, variable->scope))
			continue;
		if (variable->option)
			slurm_option_set_from_variable(out, variable->option, name, value);
		else if (value[0] && variable->is_refused && may_refuse())
			return slurm_printf("the variable %s is not supported; unset it to run "
					    "without its effect",
					    name);
		else if (value[0])
			slurm_warn(line, slurm_printf("ignoring the variable %s", name));
	}
	return NULL;
}

static const char *apply_umask(void)
{
	const char *text = getenv("SLURM_UMASK");
	char *end;

	if (!text || !text[0] || !is_in_scope("SLURM_UMASK", UNLESS_FROM_JOB))
		return NULL;
	const unsigned long mask = strtoul(text, &end, 8);

	if (*end || mask > 0777)
		return slurm_printf("SLURM_UMASK takes an octal mask such as 027, not `%.100s`",
				    text);
	umask((mode_t)mask);
	return NULL;
}

const char *slurm_apply_variables(struct slurm_options *line)
{
	struct slurm_options options = {.table = line->table, .command = line->command};
	const bool is_srun = strcmp(line->command, "srun") == 0;
	const char *prefix = strcmp(line->command, "sbatch") == 0 ? "SBATCH_" : "SALLOC_";
	const char *error = read_table(common_variables, "", line, &options);

	if (!error)
		error = is_srun ? read_table(srun_variables, "", line, &options)
				: read_table(allocation_variables, prefix, line, &options);
	if (!error && is_srun && getenv(SLURM_ALLOCATION_VARIABLE))
		error = read_table(step_variables, "", line, &options);
	if (error)
		return error;
	if (is_srun && getenv("SLURM_NPROCS")) /* layout.c reads only the newer name */
		(void)setenv("SLURM_NTASKS", getenv("SLURM_NPROCS"), 0);
	slurm_request_override(&options, line);
	options.arguments = line->arguments;
	*line = options;
	return apply_umask();
}

void slurm_list_srun_variables(struct words *out)
{
	for (const struct variable *variable = srun_variables; variable->name; variable++) {
		const char *value = getenv(variable->name);

		if (value && variable->option && is_in_scope(variable->name, variable->scope))
			words_add(out, slurm_printf("%s=%s", variable->name, value));
	}
}
