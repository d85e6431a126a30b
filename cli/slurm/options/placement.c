/* Fits a request to the workers of a partition, and chooses among partitions. */
#include "cli/slurm/options/placement.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/slurm/cluster.h"
#include "core/config/selector.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/api/worker_columns.h"
#include "sched/shared/job/spec/submit_request.h"

#define UNAVAILABLE "Requested node configuration is not available: "

struct worker_size {
	uint32_t cpus, gpus;
	uint64_t memory;
};

/* The workers that meet a job's requirements. */
struct survey {
	struct words names;
	struct worker_size *sizes; /* in the same order */
	uint64_t most_memory;
	uint32_t fewest_cpus, most_cpus, most_gpus;
	bool has_room; /* now */
};

/* A job in one partition. */
struct placement {
	struct slurm_options options;
	struct slurm_request request;
	struct job_spec spec;
	struct survey workers;
	struct words required; /* by --nodelist */
	struct words warnings;
};

void slurm_warn(const struct slurm_options *options, const char *text)
{
	if (!slurm_option(options, "quiet"))
		print_warning("%s", text);
}

/* Returns false if the partition does not exist. */
static bool survey(struct rpc_response response, struct survey *out)
{
	AUTO_TABLE workers = {0};

	if (!slurm_response_table(response, &workers))
		return false;
	out->sizes = slurm_allocate(workers.row_count, sizeof(*out->sizes));
	for (uint32_t row = 0; row < workers.row_count; row++) {
		const uint64_t percent =
			slurm_cell_number(&workers, row, &worker_columns[WORKER_CPU_TOTAL]);
		const uint64_t memory =
			slurm_cell_number(&workers, row, &worker_columns[WORKER_MEMORY_TOTAL]);
		const uint32_t cpus = (uint32_t)MIN(percent / 100, SLURM_CPUS_MAX);
		const uint32_t gpus =
			slurm_cell_gpus(&workers, row, &worker_columns[WORKER_RESOURCES_TOTAL]);
		const char *verdict =
			slurm_cell_text(&workers, row, &worker_columns[CANDIDATE_VERDICT]);

		if (!slurm_cell_number(&workers, row, &worker_columns[CANDIDATE_FITS]))
			continue;
		out->sizes[out->names.count] = (struct worker_size){cpus, gpus, memory};
		words_add(&out->names,
			  slurm_cell_text(&workers, row, &worker_columns[CANDIDATE_NAME]));
		if (cpus > 0 && (out->fewest_cpus == 0 || cpus < out->fewest_cpus))
			out->fewest_cpus = cpus;
		out->most_cpus = MAX(out->most_cpus, cpus);
		out->most_memory = MAX(out->most_memory, memory);
		out->most_gpus = MAX(out->most_gpus, gpus);
		out->has_room |= strcmp(verdict, "next") == 0;
	}
	return true;
}

static struct rpc_response request_plan(const struct job_spec *spec)
{
	struct submit_request request = {.spec = *spec};

	request.spec.layouts = (struct job_layouts){0};
	request.spec.command = BYTES("\x91\xa4true"); /* any encoded argv */
	return slurm_try(RPC_PLAN, ARGUMENTS(submit_request_encode, &request), SLURM_RETRY_MS);
}

static bool asks_for_gpus(const struct slurm_request *request)
{
	return request->gpus || request->gpus_per_node || request->gpus_per_task ||
	       request->tasks_per_gpu;
}

/* Most jobs need nothing from the listing, which is long in a large cluster. */
static bool needs_survey(const struct placement *p)
{
	const struct slurm_request *request = &p->request;

	return request->tasks > 1 || request->max_nodes > 1 || asks_for_gpus(request) ||
	       request->memory || request->memory_per_cpu || request->memory_per_gpu ||
	       slurm_option(&p->options, "exclusive") || slurm_option(&p->options, "nodelist");
}

/* Each of the following set_ functions returns NULL or an error message. */
static const char *set_partition(struct placement *p)
{
	const char *name = slurm_option(&p->options, "partition");
	struct group_request group = {0};

	snprintf(group.name, sizeof(group.name), "%s", name);
	if (strcmp(name, SLURM_DEFAULT_PARTITION) != 0)
		memcpy(p->spec.group, group.name, sizeof(group.name));
	else if (!needs_survey(p))
		return NULL;
	if (strlen(name) >= sizeof(group.name) ||
	    !survey(slurm_try(RPC_GROUP, ARGUMENTS(group_request_encode, &group), SLURM_RETRY_MS),
		    &p->workers))
		return slurm_printf("Invalid partition name specified: there is no worker group "
				    "`%s`; see sinfo",
				    name);
	return NULL;
}

static const char *any_of(const struct words *alternatives)
{
	return slurm_printf("%s%s", alternatives->count > 1 ? SELECTOR_ANY "=" : "",
			    words_join(alternatives, "|"));
}

/* Slurm evaluates & and | from left to right, so only the first alternatives need no parentheses. */
static bool add_features(const char *text, struct words *constraints)
{
	const struct words terms = words_split(text, "&,");

	for (uint32_t i = 0; i < terms.count; i++) {
		const char *term = slurm_without_brackets(terms.items[i], "()");
		const struct words features = words_split(term, "|");

		if (i > 0 && features.count > 1 && term == terms.items[i])
			return false;
		if (strpbrk(term, "[]*()") || words_have_empty(term, "|"))
			return false;
		for (uint32_t k = 0; k < features.count; k++)
			if (!strchr(features.items[k], '='))
				features.items[k] = slurm_printf("%s=yes", features.items[k]);
		words_add(constraints, any_of(&features));
	}
	return true;
}

/* With a mistyped name, the job may run on the very node that it should avoid. */
static void warn_of_unknown_nodes(struct placement *p, const struct words *excluded)
{
	struct words names = {0};
	AUTO_TABLE workers = {0};

	if (excluded->count == 0)
		return;
	slurm_read_pages(&(struct pages){.method = RPC_WORKERS}, &workers);
	for (uint32_t row = 0; row < workers.row_count; row++)
		words_add(&names, slurm_cell_text(&workers, row, &worker_columns[WORKER_NAME]));
	for (uint32_t i = 0; i < excluded->count; i++)
		if (!words_contain(&names, excluded->items[i])) {
			words_add(&p->warnings, slurm_printf("--exclude: there is no worker `%s`",
							     excluded->items[i]));
			return;
		}
}

static const char *add_nodes(struct placement *p, struct words *constraints)
{
	struct words required = {0}, excluded = {0};

	if (!slurm_parse_hosts(slurm_option(&p->options, "nodelist"), &required) ||
	    !slurm_parse_hosts(slurm_option(&p->options, "exclude"), &excluded))
		return "--nodelist or --exclude is not a list of nodes";
	for (uint32_t i = 0; i < required.count; i++) {
		const char *selector = slurm_printf("node=%s", required.items[i]);

		if (!words_contain(&p->workers.names, required.items[i]))
			return slurm_printf(
				"Invalid node name specified: the partition has no worker `%s`",
				required.items[i]);
		if (!words_contain(&p->required, selector))
			words_add(&p->required, selector);
	}
	if (p->required.count > 0)
		words_add(constraints, any_of(&p->required));
	const bool may_take_all = !p->request.nodes || p->required.count <= p->request.max_nodes;

	if (p->required.count > MAX(p->request.nodes, 1) && may_take_all) {
		p->request.nodes = p->required.count;
		slurm_option_set(&p->options, "nodes", slurm_decimal(p->required.count));
	}
	warn_of_unknown_nodes(p, &excluded);
	for (uint32_t i = 0; i < excluded.count; i++)
		words_add(constraints, slurm_printf("node!=%s", excluded.items[i]));
	return NULL;
}

static const char *set_constraints(struct placement *p)
{
	struct words constraints = {0};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_TEXT_MAX);

	if (!add_features(slurm_option(&p->options, "constraint"), &constraints))
		return slurm_printf(
			"%s takes labels as in a&b, a|b, [a|b] or a&(b|c), without counts",
			slurm_option_source(&p->options, "constraint"));
	if (p->request.gpu_type)
		words_add(&constraints, slurm_printf(SELECTOR_GPU_TYPE "=%s", p->request.gpu_type));
	const char *error = add_nodes(p, &constraints);

	if (error || constraints.count == 0)
		return error;
	const enum err err = string_array_encode(constraints.items, constraints.count, &encoded);

	p->spec.constraints = bytes_of(slurm_copy(buffer_bytes(&encoded)), encoded.len);
	if (err != OK)
		return "--exclude and --constraint are too long";
	struct survey matching = {0};

	(void)survey(request_plan(&p->spec), &matching);
	if (matching.names.count > 0)
		p->workers = matching;
	else if (p->request.gpu_type && p->workers.names.count > 0)
		return slurm_printf(
			UNAVAILABLE
			"no suitable worker has `%s` in its label gpu_model or gpu_aliases",
			p->request.gpu_type);
	else
		words_add(&p->warnings,
			  "no worker meets the constraints, so the job waits for one that does");
	return NULL;
}

/* --mem=0 asks for all of a node's memory. */
static bool is_exclusive(const struct placement *p)
{
	return slurm_option(&p->options, "exclusive") ||
	       (slurm_option(&p->options, "mem") && !p->request.memory);
}

/* A worker that reports no CPUs or memory has no such limit. */
static uint32_t count_large_enough(const struct survey *workers, const struct slurm_shape *shape)
{
	uint32_t count = 0;

	for (const struct worker_size *worker = workers->sizes;
	     worker < workers->sizes + workers->names.count; worker++)
		count += worker->gpus >= shape->node_gpus &&
			 (worker->memory == 0 || worker->memory >= shape->node_memory) &&
			 (worker->cpus == 0 || worker->cpus >= shape->node_cpus);
	return count;
}

/* Leave the number of nodes to the director, from the fewest on which the job fits now. Returns false
 * if the options fix it, or if more nodes would take more GPUs or whole workers. */
static bool open_layout(struct placement *p)
{
	struct slurm_request wider = p->request;
	const uint32_t most = MIN(wider.tasks, wider.nodes ? wider.max_nodes : STEPS_MAX);
	struct slurm_shape shape;

	if (wider.tasks_per_node || wider.gpus || wider.gpus_per_node || wider.tasks_per_gpu ||
	    p->required.count > 0 || is_exclusive(p))
		return false;
	for (wider.nodes = MAX(wider.nodes, 1); wider.nodes <= most; wider.nodes++) {
		if (slurm_request_shape(&wider, &shape) ||
		    count_large_enough(&p->workers, &shape) < shape.nodes)
			continue;
		p->request = wider;
		if (most > 1)
			slurm_option_set(&p->options, "nodes", slurm_decimal(wider.nodes));
		if (wider.nodes < most)
			p->spec.layouts = (struct job_layouts){
				.processes = wider.tasks,
				.min_nodes = (uint16_t)wider.nodes,
				.max_nodes = (uint16_t)most,
				.scales_memory = wider.memory_per_cpu || wider.memory_per_gpu};
		return true;
	}
	return false;
}

/* A job that does not fit on the largest workers of the partition takes more nodes, if that helps
 * and its range allows it. */
static void spread_tasks(struct placement *p)
{
	const uint32_t per_node = p->workers.most_cpus / MAX(p->request.cpus_per_task, 1);
	const uint32_t for_tasks = per_node ? howmany(p->request.tasks, per_node) : 1;
	struct slurm_request wider = p->request;
	struct slurm_shape shape;
	const bool has_range = wider.max_nodes > wider.nodes && p->required.count == 0;

	if (!has_range && (wider.nodes || wider.tasks_per_node))
		return;
	const uint32_t most =
		wider.nodes ? wider.max_nodes : MAX(p->workers.names.count, for_tasks);

	for (wider.nodes = MAX(wider.nodes, 1); wider.nodes <= most; wider.nodes++) {
		if (slurm_request_shape(&wider, &shape) || shape.node_cpus > p->workers.most_cpus)
			continue;
		if (shape.node_memory > p->workers.most_memory && p->workers.most_memory > 0)
			continue;
		if (shape.node_gpus > MAX(p->workers.most_gpus, wider.gpus_per_node) &&
		    p->workers.most_gpus > 0)
			continue;
		p->request = wider;
		if (wider.nodes > 1)
			slurm_option_set(&p->options, "nodes", slurm_decimal(wider.nodes));
		return;
	}
}

/* The most that an exclusive job can reserve without ruling out a worker that has `needed`. */
static uint32_t exclusive_gpus(const struct placement *p, uint32_t needed)
{
	uint32_t fewest = UINT32_MAX;

	if (!slurm_option(&p->options, "exclusive") || p->request.declines_gpus)
		return needed;
	for (uint32_t i = 0; i < p->workers.names.count; i++)
		if (p->workers.sizes[i].gpus >= needed)
			fewest = MIN(fewest, MIN(p->workers.sizes[i].gpus, RESOURCE_DEVICES_MAX));
	return fewest == UINT32_MAX ? needed : MAX(fewest, needed);
}

static const char *set_resources(struct placement *p)
{
	struct job_spec *spec = &p->spec;
	struct slurm_shape shape;

	if (!asks_for_gpus(&p->request) && exclusive_gpus(p, 0) > 0) {
		p->request.gpus_per_node = exclusive_gpus(p, 0);
		slurm_option_set(&p->options, "gres",
				 slurm_printf("gpu:%u", p->request.gpus_per_node));
	}
	if (!open_layout(p))
		spread_tasks(p);
	const char *error = slurm_request_shape(&p->request, &shape);

	if (error)
		return error;
	if (p->workers.most_memory > 0 && shape.node_memory > p->workers.most_memory)
		return slurm_printf(UNAVAILABLE "no worker has "
						"more than %" PRIu64 " MiB",
				    p->workers.most_memory >> 20);
	if (p->required.count > 0 && p->required.count != shape.nodes)
		return slurm_printf("--nodelist must name exactly the job's %u nodes; use "
				    "--exclude or a partition",
				    shape.nodes);
	spec->nodes = shape.nodes > 1 ? shape.nodes : 0;
	spec->reserved_cpu_percent = 100 * shape.node_cpus;
	spec->exec_options.limits.memory = shape.node_memory;
	spec->exclusive = is_exclusive(p);
	return shape.node_gpus ? resource_request_add(spec->resources, RESOURCE_GPU,
						      exclusive_gpus(p, shape.node_gpus))
			       : NULL;
}

enum suitability { IMPOSSIBLE, TOO_SMALL, BUSY, FREE };

static enum suitability rate(const struct placement *p)
{
	const struct rpc_response plan = request_plan(&p->spec);
	struct survey fitting = {0};

	/* The owner's limits may rule out only this partition's workers. */
	if (plan.code != EXIT_DENIED)
		(void)survey(plan, &fitting);
	if (fitting.names.count < MAX(p->spec.nodes, 1) ||
	    100 * fitting.most_cpus < p->spec.reserved_cpu_percent)
		return TOO_SMALL;
	return fitting.has_room ? FREE : BUSY;
}

const char *slurm_place(struct slurm_options *options, const struct slurm_request *request,
			struct slurm_payload *payload, struct job_spec *spec)
{
	struct words names = words_split(slurm_option(options, "partition"), ",");
	const char *constraint = slurm_option(options, "constraint");
	const char *inner = slurm_without_brackets(constraint, "[]");
	/* With [a|b], all nodes have the same one. */
	const struct words features = words_split(inner != constraint ? inner : NULL, "|");
	const struct placement initial = {.options = *options,
					  .request = *request,
					  .spec.timeout_ms = (uint64_t)request->minutes * 60000};
	enum suitability best = IMPOSSIBLE;
	struct words warnings = {0};
	const char *error = NULL;

	if (names.count == 0)
		words_add(&names, SLURM_DEFAULT_PARTITION);
	const uint32_t choices = names.count * MAX(features.count, 1);

	for (uint32_t i = 0; i < choices; i++) {
		struct placement p = initial;

		slurm_option_set(&p.options, "partition", names.items[i % names.count]);
		if (features.count > 0)
			slurm_option_set(&p.options, "constraint", features.items[i / names.count]);
		error = set_partition(&p);
		if (error)
			return error;
		error = set_constraints(&p);
		if (!error)
			error = set_resources(&p);
		if (error)
			continue;
		const enum suitability suitability = choices > 1 ? rate(&p) : FREE;

		if (suitability <= best)
			continue;
		best = suitability;
		warnings = p.warnings;
		*options = p.options;
		*spec = p.spec;
		payload->fewest_cpus = p.workers.fewest_cpus;
		payload->most_cpus = p.workers.most_cpus;
	}
	if (best == IMPOSSIBLE)
		return error;
	for (uint32_t i = 0; i < warnings.count; i++)
		slurm_warn(options, warnings.items[i]);
	if (best != FREE)
		slurm_warn(options,
			   slurm_printf("no alternative has room now; the job waits only in `%s`",
					slurm_option(options,
						     features.count ? "constraint" : "partition")));
	return NULL;
}
