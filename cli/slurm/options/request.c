/* Reads the options that describe a job or a step. */
#include "cli/slurm/options/request.h"

#include <string.h>
#include <sys/param.h>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "sched/shared/proto/exec/slurm_job.h"

#define VALUE     .type = SLURM_VALUE
#define OPTIONAL  .type = SLURM_OPTIONAL
#define SBATCH    .only = "sbatch"
#define SRUN      .only = "srun"
#define RECENT    .is_recent = true
#define NO_EFFECT .has_no_effect = true
/* Without the option, the user would get something else than with it. */
#define WARNS_IF(pattern) NO_EFFECT, .warns_if = (pattern)
#define WARNS             WARNS_IF("*")

const struct slurm_option slurm_job_options[] = {
	{"array", 'a', VALUE, SBATCH},
	{"begin", 'b', VALUE},
	{"chdir", 'D', VALUE},
	{"comment", VALUE},
	{"constraint", 'C', VALUE},
	{"cpus-per-gpu", VALUE},
	{"cpus-per-task", 'c', VALUE},
	{"dependency", 'd', VALUE},
	{"distribution", 'm', VALUE},
	{"error", 'e', VALUE},
	{"exact", SRUN},
	{"exclude", 'x', VALUE},
	{"exclusive", OPTIONAL},
	{"export", VALUE},
	{"get-user-env", OPTIONAL, SBATCH, RECENT},
	{"gpu-bind", VALUE, RECENT},
	{"gpus", 'G', VALUE},
	{"gpus-per-node", VALUE},
	{"gpus-per-task", VALUE},
	{"gres", VALUE},
	{"hold", 'H', RECENT},
	{"input", 'i', VALUE},
	{"job-name", 'J', VALUE},
	{"jobid", VALUE, SRUN, RECENT},
	{"kill-on-bad-exit", 'K', OPTIONAL, SRUN},
	{"kill-on-invalid-dep", VALUE, SBATCH},
	{"label", 'l', SRUN},
	{"mail-type", .type = SLURM_LIST},
	{"mail-user", VALUE},
	{"mem", VALUE},
	{"mem-per-cpu", VALUE},
	{"mem-per-gpu", VALUE},
	{"mpi", VALUE, SRUN},
	{"no-requeue", SBATCH, .same_as = "requeue"},
	{"no-shell", .only = "salloc", RECENT},
	{"nodefile", 'F', VALUE, RECENT},
	{"nodelist", 'w', VALUE},
	{"nodes", 'N', VALUE},
	{"ntasks", 'n', VALUE},
	{"ntasks-per-gpu", VALUE},
	{"ntasks-per-node", VALUE},
	{"open-mode", VALUE},
	{"output", 'o', VALUE},
	{"overcommit", 'O', SRUN},
	{"overlap", SRUN},
	{"parsable", SBATCH},
	{"partition", 'p', VALUE},
	{"propagate", OPTIONAL},
	{"pty", SRUN, RECENT},
	{"quiet", .letter = 'Q'},
	{"relative", 'r', VALUE, SRUN, RECENT},
	{"requeue", SBATCH},
	{"signal", VALUE},
	{"tasks-per-node", VALUE, .same_as = "ntasks-per-node"},
	{"time", 't', VALUE},
	{"unbuffered", 'u', SRUN},
	{"wait", 'W', SBATCH},
	{"wait", 'W', VALUE, SRUN},
	{"wrap", VALUE, SBATCH},
	{"account", 'A', VALUE, NO_EFFECT},
	{"accel-bind", VALUE, SRUN, RECENT, WARNS},
	{"acctg-freq", VALUE, RECENT, NO_EFFECT},
	{"clusters", 'M', VALUE, RECENT, WARNS_IF("!(witan|all|)")},
	{"contiguous", RECENT, WARNS},
	{"cores-per-socket", VALUE, RECENT, WARNS_IF("!(1)")},
	{"cpu-bind", VALUE, SRUN, WARNS_IF("*@(map|mask)_*")},
	{"cpu-freq", VALUE, RECENT, WARNS},
	{"cpu_bind", VALUE, SRUN, WARNS_IF("*@(map|mask)_*")},
	{"external-launcher", SRUN, NO_EFFECT},
	{"extra-node-info", 'B', VALUE, RECENT, WARNS},
	{"gpu-freq", VALUE, RECENT, WARNS},
	{"gres-flags", VALUE, RECENT, NO_EFFECT},
	{"hint", VALUE, NO_EFFECT},
	{"ignore-pbs", SBATCH, RECENT, NO_EFFECT},
	{"mem-bind", VALUE, WARNS_IF("!(?(quiet,|verbose,)no?(ne))")},
	{"network", VALUE, RECENT, WARNS},
	{"nice", OPTIONAL, WARNS_IF("!(0)")},
	{"no-bell", .only = "salloc", RECENT, NO_EFFECT},
	{"ntasks-per-core", VALUE, NO_EFFECT},
	{"ntasks-per-socket", VALUE, RECENT, NO_EFFECT},
	{"oversubscribe", 's', NO_EFFECT},
	{"prefer", VALUE, RECENT, WARNS_IF("?*")},
	{"profile", VALUE, RECENT, WARNS_IF("!([Nn][Oo][Nn][Ee])")},
	{"qos", 'q', VALUE, NO_EFFECT},
	{"reservation", VALUE, RECENT, WARNS_IF("?*")},
	{"resv-ports", OPTIONAL, SRUN, RECENT, WARNS_IF("!(0)")},
	{"sockets-per-node", VALUE, RECENT, WARNS_IF("!(1)")},
	{"switches", VALUE, RECENT, WARNS},
	{"threads-per-core", VALUE, NO_EFFECT},
	{"time-min", VALUE, NO_EFFECT},
	{"tmp", VALUE, RECENT, WARNS_IF("!(0)")},
	{"use-min-nodes", RECENT, NO_EFFECT},
	{"verbose", 'v', NO_EFFECT},
	{"wait-all-nodes", VALUE, SBATCH, RECENT, NO_EFFECT},
	{"wait-all-nodes", VALUE, .only = "salloc", RECENT, NO_EFFECT},
	{"wckey", VALUE, NO_EFFECT},
	{0},
};

/* Keeps the first error. */
struct reader {
	const struct slurm_options *options;
	const char *error, *gpu_type;
};

static void reject(struct reader *r, const char *name, const char *expected)
{
	if (!r->error)
		r->error = slurm_printf("%s takes %s, not `%.100s`",
					slurm_option_source(r->options, name), expected,
					slurm_option(r->options, name));
}

static uint32_t read_number(struct reader *r, const char *name, uint32_t min, uint32_t max)
{
	const char *text = slurm_option(r->options, name);
	uint32_t number = 0;

	if (text && (!slurm_parse_number(text, &number) || number < min || number > max))
		reject(r, name, slurm_printf("a number from %u to %u", min, max));
	return number;
}

static void read_nodes(struct reader *r, struct slurm_request *out)
{
	const char *text = slurm_option(r->options, "nodes");
	const struct words ends = words_split(text, "-");
	uint32_t min = 0, max = 0;

	if (text && (text[0] == '-' || ends.count == 0 || ends.count > 2 ||
		     !slurm_parse_number(ends.items[0], &min) ||
		     !slurm_parse_number(ends.items[ends.count - 1], &max) || min == 0 ||
		     min > MIN(max, STEPS_MAX)))
		reject(r, "nodes", slurm_printf("a number from 1 to %u, or a range", STEPS_MAX));
	out->nodes = min;
	out->max_nodes = MIN(max, STEPS_MAX);
}

/* COUNT or TYPE:COUNT; in --gres, also TYPE. */
static uint32_t read_gpus(struct reader *r, const char *name, const char *text)
{
	const struct words parts = words_split(text, ":");
	uint32_t count = 0;

	if (!text || (slurm_parse_number(text, &count) && count <= SLURM_TASKS_MAX))
		return count;
	const bool has_type = !words_have_empty(text, ":") && !strchr(text, ',') &&
			      text[strspn(text, "-.0123456789")];

	if (!has_type || parts.count > 2 || (parts.count == 1 && strcmp(name, "gres") != 0) ||
	    !slurm_parse_number(parts.count == 2 ? parts.items[1] : "1", &count) ||
	    count > SLURM_TASKS_MAX)
		reject(r, name, "a number of GPUs, after at most one type");
	else if (r->gpu_type && strcmp(r->gpu_type, parts.items[0]) != 0)
		reject(r, name, "the GPU type of the other options");
	else if (count > 0)
		r->gpu_type = parts.items[0];
	return count;
}

static uint32_t read_gres(struct reader *r)
{
	const char *text = slurm_option(r->options, "gres");

	if (!text || strcasecmp(text, "none") == 0)
		return 0;
	if (strncmp(text, "gpu:", 4) == 0)
		return read_gpus(r, "gres", text + 4);
	if (strcmp(text, "gpu") != 0)
		reject(r, "gres", "gpu[:TYPE][:N]");
	return 1;
}

static uint64_t read_memory(struct reader *r, const char *name)
{
	const char *text = slurm_option(r->options, name);
	uint64_t bytes = 0;
	uint32_t mib;

	if (!text)
		return 0;
	/* Without a unit such as M, text_to_size() would count bytes. */
	if (slurm_parse_number(text, &mib))
		bytes = (uint64_t)mib << 20;
	else if (!strpbrk(text, "BKMGTPbkmgtp") || text_to_size(text, &bytes) != OK || bytes >> 50)
		reject(r, name, "a size such as 500M or 4G");
	return bytes ? MAX(roundup(bytes, UINT64_C(1) << 20), JOB_MEMORY_MIN) : 0;
}

static void read_warning(struct reader *r, struct slurm_request *out)
{
	const char *text = slurm_option(r->options, "signal");

	if (!text)
		return;
	out->warning.is_for_script = strncmp(text, "B:", 2) == 0;
	const char *rest = out->warning.is_for_script ? text + 2 : text;
	const struct words parts = words_split(rest, "@");

	out->warning.number = words_have_empty(rest, "@") ? 0 : slurm_parse_signal(parts.items[0]);
	out->warning_s = 60;
	if (!out->warning.number || parts.count > 2 ||
	    (parts.count == 2 && !slurm_parse_number(parts.items[1], &out->warning_s)))
		reject(r, "signal", "[B:]SIGNAL[@SECONDS], with a common signal such as USR1");
}

static void check_choice(struct reader *r, const char *name, const char *choices,
			 const char *expected)
{
	const char *text = slurm_option(r->options, name);
	const struct words allowed = words_split(choices, " ");

	if (text && text[0] && !words_contain(&allowed, text))
		reject(r, name, expected);
}

/* Tasks are not bound to CPUs, so only the first level, across nodes, has an effect. */
static void check_distribution(struct reader *r)
{
	const struct words levels = words_split(slurm_option(r->options, "distribution"), ":");

	for (uint32_t i = 0; i < levels.count; i++) {
		const struct words allowed =
			words_split(i ? "block cyclic fcyclic *" : "block cyclic *", " ");

		if (!words_contain(&allowed, levels.items[i]))
			reject(r, "distribution", "block or cyclic, as in cyclic:block");
	}
}

const char *slurm_request_read(const struct slurm_options *options, struct slurm_request *out)
{
	const char *time_limit = slurm_option(options, "time");
	const char *begin = slurm_option(options, "begin");
	struct reader r = {.options = options};

	*out = (struct slurm_request){0};
	read_nodes(&r, out);
	out->tasks = read_number(&r, "ntasks", 1, SLURM_TASKS_MAX);
	out->tasks_per_node = read_number(&r, "ntasks-per-node", 1, SLURM_CPUS_MAX);
	out->tasks_per_gpu = read_number(&r, "ntasks-per-gpu", 1, SLURM_CPUS_MAX);
	out->cpus_per_task = read_number(&r, "cpus-per-task", 1, SLURM_CPUS_MAX);
	out->cpus_per_gpu = read_number(&r, "cpus-per-gpu", 1, SLURM_CPUS_MAX);
	out->has_bad_count = r.error != NULL;
	out->gpus = read_gpus(&r, "gpus", slurm_option(options, "gpus"));
	out->gpus_per_task = read_gpus(&r, "gpus-per-task", slurm_option(options, "gpus-per-task"));
	out->gpus_per_node = read_gpus(&r, "gpus-per-node", slurm_option(options, "gpus-per-node"));
	const uint32_t gres = read_gres(&r);

	out->has_two_gpu_counts = gres && out->gpus_per_node && gres != out->gpus_per_node;
	out->gpus_per_node = MAX(out->gpus_per_node, gres);
	out->gpu_type = r.gpu_type;
	out->declines_gpus = slurm_option(options, "gres") && gres == 0;
	out->memory = read_memory(&r, "mem");
	out->memory_per_cpu = read_memory(&r, "mem-per-cpu");
	out->memory_per_gpu = read_memory(&r, "mem-per-gpu");
	if (time_limit && !slurm_parse_time_limit(time_limit, &out->minutes))
		reject(&r, "time", "minutes, HOURS:MM:SS or DAYS-HH:MM:SS");
	if (begin && begin[0] && !slurm_parse_date(begin, true, &out->begin_us))
		reject(&r, "begin", "a time such as now+1hour, 16:00 or 2030-01-31T18:00");
	if (!slurm_bind_gpus(slurm_option(options, "gpu-bind"), 0, 1, &(uint64_t){0}))
		reject(&r, "gpu-bind", "none, closest, single:N, per_task:N or map_gpu:N,N...");
	read_warning(&r, out);
	if (strcmp(options->command, "srun") == 0)
		out->wait_s = read_number(&r, "wait", 0, UINT32_MAX);
	check_choice(&r, "open-mode", "append truncate", "append or truncate");
	check_choice(&r, "exclusive", "exclusive user", "no value, or user");
	check_choice(&r, "kill-on-bad-exit", "0 1", "0 or 1");
	check_distribution(&r);
	check_choice(&r, "mpi",
		     "none openmpi cray_shasta pmi2 pmix pmix_v2 pmix_v3 pmix_v4 pmix_v5",
		     "none, pmi2 or pmix");
	return r.error;
}

const char *slurm_request_shape(const struct slurm_request *request, struct slurm_shape *out)
{
	uint64_t nodes = MAX(request->nodes, 1), tasks = request->tasks;

	if (!request->nodes && tasks && request->tasks_per_node)
		nodes = howmany(tasks, request->tasks_per_node);
	const uint64_t given_gpus = MAX(request->gpus, request->gpus_per_node * nodes);

	if (!tasks && request->tasks_per_gpu && given_gpus)
		tasks = given_gpus * request->tasks_per_gpu;
	else if (!tasks && request->gpus_per_task && given_gpus && !request->tasks_per_node)
		tasks = MAX(given_gpus / request->gpus_per_task, 1);
	else if (!tasks)
		tasks = nodes * MAX(request->tasks_per_node, 1);
	nodes = MIN(nodes, tasks);
	const uint64_t node_tasks = howmany(tasks, nodes);
	uint64_t gpus = MAX(howmany(given_gpus, nodes), node_tasks * request->gpus_per_task);

	if (!gpus && request->tasks_per_gpu)
		gpus = howmany(node_tasks, request->tasks_per_gpu);
	const uint64_t cpus =
		MAX(node_tasks * MAX(request->cpus_per_task, 1), gpus * request->cpus_per_gpu);

	if (request->tasks_per_node && node_tasks > request->tasks_per_node)
		return "--ntasks is more than --nodes times --ntasks-per-node";
	if (nodes > STEPS_MAX || tasks > SLURM_TASKS_MAX || cpus > SLURM_CPUS_MAX ||
	    gpus > SLURM_CPUS_MAX)
		return "a job has at most 256 nodes, 65536 tasks, and 4096 CPUs or GPUs on each "
		       "node";
	if ((request->memory > 0) + (request->memory_per_cpu > 0) + (request->memory_per_gpu > 0) >
	    1)
		return "--mem, --mem-per-cpu and --mem-per-gpu cannot be combined";
	if (!gpus && (request->memory_per_gpu || request->cpus_per_gpu))
		return "--mem-per-gpu and --cpus-per-gpu need GPUs";
	*out = (struct slurm_shape){.nodes = (uint32_t)nodes,
				    .tasks = (uint32_t)tasks,
				    .cpus_per_task = (uint32_t)(cpus / node_tasks),
				    .node_cpus = (uint32_t)cpus,
				    .node_gpus = (uint32_t)gpus,
				    .node_memory = request->memory +
						   request->memory_per_cpu * cpus +
						   request->memory_per_gpu * gpus};
	return NULL;
}

void slurm_request_override(struct slurm_options *options, const struct slurm_options *later)
{
	if (slurm_option(later, "mem") || slurm_option(later, "mem-per-cpu") ||
	    slurm_option(later, "mem-per-gpu")) {
		slurm_option_set(options, "mem", NULL);
		slurm_option_set(options, "mem-per-cpu", NULL);
		slurm_option_set(options, "mem-per-gpu", NULL);
	}
	for (size_t i = 0; i < SLURM_OPTIONS_MAX; i++) {
		if (!later->values[i])
			continue;
		options->values[i] = later->values[i];
		options->variables[i] = later->variables[i];
	}
}

uint32_t slurm_tasks_on_node(uint32_t tasks, uint32_t nodes, uint32_t node)
{
	return tasks / nodes + (node < tasks % nodes);
}

struct words slurm_command_encode(const struct slurm_options *options)
{
	/* Other users can list the command, and the first two may hold passwords. */
	const struct words omitted = words_split(
		"export wrap begin dependency mail-user parsable propagate quiet wait", " ");
	struct words command = words_split(SLURM_PROGRAM " " SLURM_SUPERVISE, " ");

	for (size_t i = 0; slurm_job_options[i].name; i++) {
		const struct slurm_option *option = &slurm_job_options[i];
		const char *value = options->values[i];

		if (!value || option->is_recent || words_contain(&omitted, option->name) ||
		    (option->only && strcmp(option->only, "sbatch") != 0))
			continue;
		if (option->type == SLURM_FLAG)
			words_add(&command,
				  slurm_printf("--%s%s", value[0] ? "no-" : "", option->name));
		else
			words_add(&command, slurm_printf("--%s=%s", option->name, value));
	}
	words_add(&command, "--");
	for (uint32_t i = 0; i < options->arguments.count; i++)
		words_add(&command, options->arguments.items[i]);
	return command;
}

bool slurm_command_decode(const struct words *command, struct slurm_options *out)
{
	const struct slurm_options none = {.table = slurm_job_options, .command = "sbatch"};

	*out = none;
	if (command->count > 2 && strcmp(command->items[1], SLURM_SUPERVISE) == 0 &&
	    !slurm_options_parse(out, command->items + 2, command->count - 2))
		return true;
	*out = none;
	return false;
}

const char *slurm_output_pattern(const struct slurm_options *options)
{
	if (slurm_option(options, "output"))
		return slurm_option(options, "output");
	return slurm_option(options, "array") ? "slurm-%A_%a.out" : "slurm-%j.out";
}
