/* The encoding and the arithmetic of a job's layouts. */
#include "sched/shared/job/spec/layouts.h"

#include <stdio.h>
#include <sys/param.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/shared/job/job.h"
#include "sched/shared/proto/exec/slurm_job.h"

#define FIELD_COUNT 4u

void job_layouts_encode(struct pack *p, const struct job_layouts *layouts)
{
	pack_array(p, FIELD_COUNT);
	pack_u64(p, layouts->processes);
	pack_u64(p, layouts->min_nodes);
	pack_u64(p, layouts->max_nodes);
	pack_bool(p, layouts->scales_memory);
}

struct job_layouts job_layouts_decode(struct unpack *u)
{
	struct job_layouts layouts = {0};

	(void)unpack_array_in(u, FIELD_COUNT, FIELD_COUNT);
	layouts.processes = unpack_u32(u);
	layouts.min_nodes = unpack_u16(u);
	layouts.max_nodes = unpack_u16(u);
	layouts.scales_memory = unpack_bool(u);
	if (layouts.min_nodes == 0 || layouts.min_nodes >= layouts.max_nodes ||
	    layouts.max_nodes > MIN(layouts.processes, STEPS_MAX))
		unpack_fail(u, ERR_MALFORMED);
	return unpack_err(u) == OK ? layouts : (struct job_layouts){0};
}

int job_layouts_compare(const struct job_layouts *a, const struct job_layouts *b)
{
	if (a->processes != b->processes)
		return a->processes < b->processes ? -1 : 1;
	if (a->min_nodes != b->min_nodes)
		return a->min_nodes - b->min_nodes;
	if (a->max_nodes != b->max_nodes)
		return a->max_nodes - b->max_nodes;
	return a->scales_memory - b->scales_memory;
}

static uint64_t share_of(const struct job_layouts *layouts, uint32_t nodes)
{
	return howmany((uint64_t)layouts->processes, MAX(nodes, 1));
}

uint32_t job_layouts_next(const struct job_layouts *layouts, uint32_t nodes)
{
	const uint64_t share = share_of(layouts, nodes);

	if (share <= 1)
		return 0;
	const uint64_t next = howmany(layouts->processes, share - 1);

	return next <= layouts->max_nodes ? (uint32_t)next : 0;
}

uint64_t job_layouts_scale(const struct job_layouts *layouts, uint64_t amount, uint32_t from,
			   uint32_t to)
{
	must(layouts->processes > 0);
	return amount / share_of(layouts, from) * share_of(layouts, to);
}

static struct resource_set named_resources(const struct job_spec *spec)
{
	struct resource_set named = {0};

	if (spec->resources[0] && resource_set_parse_request(spec->resources, &named))
		named.count = 0;
	return named;
}

static bool has_whole_shares(const struct job_spec *spec)
{
	const uint64_t share = share_of(&spec->layouts, spec->nodes);
	const uint64_t memory = spec->exec_options.limits.memory;
	const struct resource_set named = named_resources(spec);

	for (uint32_t i = 0; i < named.count; i++)
		if (named.items[i].count % share != 0)
			return false;
	if (spec->layouts.scales_memory && (memory % share != 0 || memory / share < JOB_MEMORY_MIN))
		return false;
	return spec->reserved_cpu_percent > 0 && spec->reserved_cpu_percent % share == 0;
}

const char *job_layouts_validate(const struct job_spec *spec)
{
	if (spec->layouts.processes == 0)
		return NULL;
	if (spec->steps.len > 0 || spec->tasks_per_node || spec->exclusive || spec->checkpoint[0] ||
	    spec->terminal[0] || spec->exec_options.limits.cpu_percent)
		return "a job with a range of nodes has no steps, tasks_per_node, exclusive, "
		       "checkpoint, terminal or cpu";
	if (MAX(spec->nodes, 1) != spec->layouts.min_nodes || !has_whole_shares(spec))
		return "a job with a range of nodes must reserve the same for each process on the "
		       "fewest nodes";
	return NULL;
}

/* Every version of the supervisor and of the listing commands reads the layout from this option. */
static struct bytes set_slurm_nodes(struct bytes command, uint32_t nodes_index, uint32_t nodes,
				    struct buffer *storage)
{
	char option[sizeof(SLURM_NODES_OPTION) + 10];
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, command);

	snprintf(option, sizeof(option), SLURM_NODES_OPTION "%u", nodes);
	buffer_clear(storage);
	struct pack p = pack_message(storage, count);

	for (uint32_t i = 0; i < count; i++) {
		const struct bytes word = unpack_text(&u, SIZE_MAX);

		pack_text(&p, i == nodes_index ? bytes_str(option) : word);
	}
	must_ok(pack_end(&p));
	return buffer_bytes(storage);
}

void job_layouts_apply(struct job *job, uint32_t nodes, struct buffer *storage)
{
	struct job_spec *spec = &job->spec;
	const struct job_layouts *layouts = &spec->layouts;

	if (layouts->processes == 0)
		return;
	const struct resource_set named = named_resources(spec);
	uint64_t *memory = &spec->exec_options.limits.memory;

	spec->reserved_cpu_percent = (uint32_t)job_layouts_scale(
		layouts, spec->reserved_cpu_percent, spec->nodes, nodes);
	if (layouts->scales_memory)
		*memory = job_layouts_scale(layouts, *memory, spec->nodes, nodes);
	spec->resources[0] = '\0';
	for (const struct resource *item = named.items; item < named.items + named.count; item++) {
		const uint64_t count = job_layouts_scale(layouts, item->count, spec->nodes, nodes);

		/* No layout needs more than the first, which was valid. */
		(void)resource_request_add(spec->resources, item->name, (uint32_t)count);
	}
	spec->nodes = nodes > 1 ? nodes : 0;
	job->step_results = (struct bytes){0}; /* of an earlier attempt's tasks */
	const struct slurm_invocation slurm = slurm_invocation_parse(spec->command);

	if (slurm.nodes_index > 0)
		spec->command = set_slurm_nodes(spec->command, slurm.nodes_index, nodes, storage);
}
