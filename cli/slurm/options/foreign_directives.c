/* A function named set_* returns false, and changes nothing, if it cannot translate its value. */
#include "cli/slurm/options/foreign_directives.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/param.h>

#include "cli/slurm/options/request.h"
#include "cli/slurm/options/script.h"
#include "core/base/bytes_ops.h"

#define EXPORT_MAX 8192u /* each -v copies the earlier ones */

struct translation {
	struct slurm_options *options;
	const struct slurm_known_names *known;
	bool has_directives;
	uint32_t node_cpus; /* from ncpus; 0 if none is given */
	struct words ignored;
};

/* How to translate one option or resource. A table ends with a rule without a name. */
struct rule {
	const char *name;
	bool (*set)(struct translation *t, const char *option, const char *value);
	const char *option; /* of sbatch; an argument for `set` */
};

static bool matches(const char *pattern, const char *text)
{
	return fnmatch(pattern, text, FNM_EXTMATCH) == 0;
}

static bool set_flag(struct translation *t, const char *option, const char *value)
{
	if (value[0])
		return false;
	slurm_option_set(t->options, option, "");
	return true;
}

static bool set_value(struct translation *t, const char *option, const char *value)
{
	struct slurm_options one = {.table = t->options->table, .command = t->options->command};

	slurm_option_set(&one, option, value);
	if (!value[0] || slurm_request_read(&one, &(struct slurm_request){0}))
		return false;
	slurm_request_override(t->options, &one);
	return true;
}

/* For what sbatch does by default. */
static bool set_nothing(struct translation *t, const char *expected, const char *value)
{
	(void)t;
	return strcmp(value, expected) == 0;
}

/* PBS also takes a directory, and HOST:PATH. */
static bool set_file(struct translation *t, const char *option, const char *value)
{
	return !matches("@(*/|*:*)", value) && set_value(t, option, value);
}

static bool set_queue(struct translation *t, const char *option, const char *value)
{
	return t->known->is_partition(value) && set_value(t, option, value);
}

/* --- PBS --- */

/* Without a unit, PBS means bytes and Slurm megabytes. */
static bool set_memory(struct translation *t, const char *option, const char *value)
{
	if (matches("+([0-9])", value))
		return false;
	if (matches("+([0-9])[kKmMgGtT][bB]", value))
		value = slurm_copy(bytes_of(value, strlen(value) - 1));
	return set_value(t, option, value);
}

static bool set_gpus(struct translation *t, const char *option, const char *value)
{
	return matches("+([0-9])", value) && set_value(t, option, slurm_printf("gpu:%s", value));
}

static bool set_node_cpus(struct translation *t, const char *option, const char *value)
{
	uint32_t count;

	(void)option;
	if (!slurm_parse_number(value, &count) || count > SLURM_CPUS_MAX)
		return false;
	t->node_cpus = count;
	return true;
}

/* As in Slurm, this becomes a number of tasks for the whole job. */
static bool set_node_tasks(struct translation *t, const char *option, const char *value)
{
	const char *nodes_text = slurm_option(t->options, "nodes");
	uint32_t nodes, tasks;

	if (!nodes_text || !slurm_parse_number(nodes_text, &nodes) ||
	    !slurm_parse_number(value, &tasks))
		return false;
	return set_value(t, option, slurm_decimal((uint64_t)nodes * tasks));
}

static const struct rule pbs_resources[] = {
	{"cput", set_value, "time"},         {"gpus", set_gpus, "gres"},
	{"mem", set_memory, "mem"},          {"mpiprocs", set_value, "ntasks-per-node"},
	{"naccelerators", set_gpus, "gres"}, {"ncpus", set_node_cpus, NULL},
	{"ngpus", set_gpus, "gres"},         {"nodes", set_value, "nodes"},
	{"ppn", set_node_tasks, "ntasks"},   {"select", set_value, "nodes"},
	{"walltime", set_value, "time"},     {0},
};

static bool apply_rule(struct translation *t, const struct rule *rules, const char *name,
		       const char *value)
{
	for (const struct rule *rule = rules; rule->name; rule++)
		if (strcmp(rule->name, name) == 0)
			return rule->set(t, rule->option, value);
	return false;
}

static bool set_resource(struct translation *t, const char *resource)
{
	struct bytes value;
	const struct bytes name = bytes_split(bytes_str(resource), '=', &value);

	return apply_rule(t, pbs_resources, slurm_copy(name), slurm_copy(value));
}

/* Such as `nodes=2:ppn=4`. The later parts describe each node, so they depend on the first. */
static bool set_nodes(struct translation *t, const char *resource)
{
	const struct words parts = words_split(resource, ":");

	if (strchr(resource, '+') || !set_resource(t, parts.items[0]))
		return false;
	for (uint32_t i = 1; i < parts.count; i++)
		if (!set_resource(t, parts.items[i]))
			words_add(&t->ignored, slurm_printf("#PBS -l %s", parts.items[i]));
	return true;
}

static bool set_resources(struct translation *t, const char *option, const char *value)
{
	const struct words items = words_split(value, ",");

	(void)option;
	for (uint32_t i = 0; i < items.count; i++) {
		const char *item = items.items[i];
		const bool is_set = matches("@(nodes|select)=*", item) ? set_nodes(t, item)
								       : set_resource(t, item);

		if (!is_set)
			words_add(&t->ignored, slurm_printf("#PBS -l %s", item));
	}
	return items.count > 0;
}

static bool set_mail_events(struct translation *t, const char *option, const char *value)
{
	struct words types = {0};

	if (strcmp(value, "n") == 0)
		return set_value(t, option, "NONE");
	if (!matches("+([abe])", value))
		return false;
	if (strchr(value, 'b'))
		words_add(&types, "BEGIN");
	if (strchr(value, 'e'))
		words_add(&types, "END");
	if (strchr(value, 'a'))
		words_add(&types, "FAIL");
	return set_value(t, option, words_join(&types, ","));
}

static bool set_variables(struct translation *t, const char *option, const char *value)
{
	const char *earlier = slurm_option(t->options, option);

	if (!value[0] || (earlier && strlen(earlier) > EXPORT_MAX))
		return false;
	return set_value(t, option, slurm_printf("%s,%s", earlier ? earlier : "ALL", value));
}

static bool set_dependency(struct translation *t, const char *option, const char *value)
{
	return matches("depend=after?(any|ok|notok)+(:+([0-9]))", value) &&
	       set_value(t, option, value + strlen("depend="));
}

static const struct rule pbs_options[] = {
	{"a", set_value, "begin"},
	{"A", set_value, "account"},
	{"e", set_file, "error"},
	{"j", set_nothing, "oe"},
	{"J", set_value, "array"},
	{"l", set_resources, NULL},
	{"m", set_mail_events, "mail-type"},
	{"M", set_value, "mail-user"},
	{"N", set_value, "job-name"},
	{"o", set_file, "output"},
	{"q", set_queue, "partition"},
	{"t", set_value, "array"},
	{"v", set_variables, "export"},
	{"V", set_nothing, ""},
	{"W", set_dependency, "dependency"},
	{0},
};

/* sbatch asks for CPUs by task, so this waits until the tasks are known. */
static void divide_node_cpus(struct translation *t)
{
	struct slurm_request request;
	struct slurm_shape shape;

	if (slurm_request_read(t->options, &request) || slurm_request_shape(&request, &shape))
		return;
	if (t->node_cpus <= shape.node_cpus)
		return;
	const uint32_t node_tasks = howmany(shape.tasks, shape.nodes);

	slurm_option_set(t->options, "cpus-per-task",
			 slurm_decimal(howmany(t->node_cpus, node_tasks)));
}

/* --- LSF --- */

/* Brackets in a name make an array, which Slurm does not translate. */
static bool set_plain_name(struct translation *t, const char *option, const char *value)
{
	return !strchr(value, '[') && set_value(t, option, value);
}

/* LSF also takes the name of a group of hosts. */
static bool set_hosts(struct translation *t, const char *option, const char *value)
{
	const struct words names = words_split(value, " ");

	for (uint32_t i = 0; i < names.count; i++)
		if (!t->known->is_node(names.items[i]))
			return false;
	return set_value(t, option, words_join(&names, ","));
}

/* Of MIN,MAX, Slurm takes the larger. */
static bool set_task_range(struct translation *t, const char *option, const char *value)
{
	const char *comma = strchr(value, ',');

	return set_value(t, option, comma ? comma + 1 : value);
}

/* 1:30 is 90 minutes. Slurm would end the job after 90 seconds. */
static bool set_run_limit(struct translation *t, const char *option, const char *value)
{
	return set_value(t, option, strchr(value, ':') ? slurm_printf("%s:00", value) : value);
}

static const struct rule bsub_options[] = {
	{"cwd", set_value, "chdir"},       {"e", set_file, "error"},
	{"J", set_plain_name, "job-name"}, {"m", set_hosts, "nodelist"},
	{"n", set_task_range, "ntasks"},   {"o", set_file, "output"},
	{"q", set_queue, "partition"},     {"W", set_run_limit, "time"},
	{"x", set_flag, "exclusive"},      {0},
};

/* --- Lines --- */

struct dialect {
	const char *prefix;
	const struct rule *options;
	bool has_long_names; /* then only a number can be attached to an option */
};

static const struct dialect dialects[] = {{"#PBS", pbs_options, false},
					  {"#BSUB", bsub_options, true}};

static size_t name_length(const struct dialect *dialect, const char *text)
{
	size_t len = 0;

	while (isalpha((unsigned char)text[len]))
		len++;
	return dialect->has_long_names ? len : MIN(len, 1);
}

static void apply_words(struct translation *t, const struct dialect *dialect,
			const struct words *words)
{
	for (uint32_t i = 0; i < words->count; i++) {
		const char *written = words->items[i];
		const char *name = written + (written[0] == '-');
		const size_t len = written[0] == '-' ? name_length(dialect, name) : 0;
		const char *value = name + len;

		if (!value[0] && i + 1 < words->count && words->items[i + 1][0] != '-') {
			value = words->items[++i];
			written = slurm_printf("%s %s", written, value);
		}
		if (!apply_rule(t, dialect->options, slurm_copy(bytes_of(name, len)), value))
			words_add(&t->ignored, slurm_printf("%s %s", dialect->prefix, written));
	}
}

/* A line after the first command may be in a here-document, and belong to another script. */
static void apply_dialect(struct translation *t, const struct dialect *dialect, struct bytes script)
{
	bool has_command = false;

	while (script.len > 0) {
		struct bytes line = bytes_split(script, '\n', &script);
		struct words words = {0};

		has_command = has_command || slurm_script_is_command(line);
		if (!bytes_strip_prefix(&line, bytes_str(dialect->prefix)) || line.len == 0 ||
		    !isblank(line.data[0]))
			continue;
		const char *text = slurm_copy(line);

		t->has_directives = t->has_directives || !has_command;
		if (has_command || slurm_script_split_directive(text, &words))
			words_add(&t->ignored, slurm_printf("%s%s", dialect->prefix, text));
		else
			apply_words(t, dialect, &words);
	}
}

/* --- Variables --- */

static const char *const index_variables[] = {"PBS_ARRAYID", "PBS_ARRAY_INDEX", "LSB_JOBINDEX",
					      NULL};
static const char *const other_variables[] = {
	"PBS_O_WORKDIR", "PBS_NODEFILE", "PBS_NP", "PBS_JOBID", "LSB_HOSTS", "LSB_JOBID", NULL};

static bool mentions(struct bytes script, const char *text)
{
	return memmem(script.data, script.len, text, strlen(text)) != NULL;
}

/* A script that also has `counterpart` is written for both schedulers. */
static const char *find_variable(struct bytes script, const char *const *names,
				 const char *counterpart)
{
	if (mentions(script, counterpart))
		return NULL;
	while (*names && !mentions(script, *names))
		names++;
	return *names;
}

struct slurm_untranslated slurm_foreign_directives_apply(struct bytes script,
							 struct slurm_options *options,
							 const struct slurm_known_names *known)
{
	struct translation t = {.options = options, .known = known};

	for (size_t i = 0; i < sizeof(dialects) / sizeof(*dialects); i++)
		apply_dialect(&t, &dialects[i], script);
	divide_node_cpus(&t);
	struct slurm_untranslated result = {.lines = t.ignored};

	if (!t.has_directives)
		return result;
	result.variable = find_variable(script, index_variables, "SLURM_ARRAY_TASK_ID");
	result.is_index = result.variable != NULL;
	if (!result.variable)
		result.variable = find_variable(script, other_variables, "SLURM_");
	return result;
}
