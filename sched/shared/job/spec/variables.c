/* Lists what the director and the worker do to a job's variables. */
#include "sched/shared/job/spec/variables.h"

#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "sched/shared/job/arrays/columns.h"
#include "sched/shared/proto/exec/reserved_variables.h"

#define NAMES_LISTED_MAX 32u
#define NAME_LISTED_LEN  64u
#define TEXT_MAX         8192u

/* Lists of names, separated by spaces. */
#define ARRAY_NAMES "WITAN_ARRAY WITAN_INDEX"
#define TASK_NAMES                                                                                 \
	"WITAN_NODES WITAN_IPS RANK WORLD_SIZE LOCAL_RANK LOCAL_WORLD_SIZE NODE_RANK MASTER_ADDR " \
	"MASTER_PORT PET_NNODES PET_NODE_RANK PET_MASTER_ADDR PET_MASTER_PORT"
#define GPU_NAMES "CUDA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES"

enum fate { PASSED, RESERVED, REPLACED };

static bool is_listed(struct bytes name, const char *names)
{
	for (struct bytes rest = bytes_str(names); rest.len > 0;)
		if (bytes_equal(name, bytes_split(rest, ' ', &rest)))
			return true;
	return false;
}

bool job_variables_have(struct bytes env, struct bytes name)
{
	struct unpack u;

	for (uint32_t left = unpack_init_array(&u, env); left > 0; left--)
		if (bytes_equal(bytes_before(unpack_text(&u, JOB_TEXT_MAX), '='), name))
			return true;
	return false;
}

bool job_variable_is_of_task(struct bytes name)
{
	return is_listed(name, TASK_NAMES);
}

static bool has_gpus(const struct job_spec *spec)
{
	struct resource_set set;

	if (resource_set_parse_request(spec->resources, &set) != NULL)
		return false; /* job_spec_validate() reports it */
	return resource_set_find(&set, RESOURCE_GPU) != NULL;
}

static bool is_replaced(const struct job_spec *spec, struct bytes name)
{
	if (is_listed(name, ARRAY_NAMES))
		return spec->array.step > 0;
	if (is_listed(name, "WITAN_LINE"))
		return spec->lines.count > 0 && spec->columns.len == 0;
	if (bytes_has_prefix(name, BYTES(COLUMN_VARIABLE_PREFIX))) {
		struct columns columns;

		columns_read(spec->columns, &columns);
		return columns_have_variable(&columns, name);
	}
	if (job_variable_is_of_task(name))
		return spec->nodes > 0 || spec->tasks_per_node > 0;
	if (is_listed(name, GPU_NAMES))
		return has_gpus(spec);
	return is_listed(name, "WITAN_NUMBER WITAN_CPUS");
}

static enum fate fate_of(const struct job_spec *spec, struct bytes entry)
{
	if (variable_is_reserved(entry))
		return RESERVED;
	if (is_replaced(spec, bytes_before(entry, '=')))
		return REPLACED;
	return PASSED;
}

/* Returns whether any variable has that fate. */
static bool describe(const struct job_spec *spec, enum fate fate, const char *reason,
		     struct buffer *text)
{
	char more[32];
	uint32_t count = 0;
	struct unpack u;

	for (uint32_t left = unpack_init_array(&u, spec->env); left > 0; left--) {
		const struct bytes entry = unpack_text(&u, JOB_TEXT_MAX),
				   name = bytes_before(entry, '=');

		if (fate_of(spec, entry) != fate)
			continue;
		count++;
		if (count > NAMES_LISTED_MAX)
			continue;
		buffer_must_append(text, count == 1 ? BYTES("cannot pass ") : BYTES(", "));
		buffer_must_append(text, bytes_of(name.data, min_u64(name.len, NAME_LISTED_LEN)));
	}
	if (count > NAMES_LISTED_MAX) {
		snprintf(more, sizeof(more), " and %u more", count - NAMES_LISTED_MAX);
		buffer_must_append(text, bytes_str(more));
	}
	if (count > 0)
		buffer_must_append(text, bytes_str(reason));
	return count > 0;
}

/* A script that passes on its whole environment, or its job's, cannot help including ours. */
static bool is_copied_environment(struct bytes env)
{
	return job_variables_have(env, BYTES("PATH")) ||
	       job_variables_have(env, BYTES("WITAN_JOB"));
}

bool job_variables_check(const struct job_spec *spec, struct buffer *text)
{
	buffer_init(text, TEXT_MAX);
	if (spec->env.len == 0)
		return true;
	const bool has_reserved =
		describe(spec, RESERVED,
			 " to the job: names that start with WITAN_ are reserved; "
			 "start the command with `env NAME=VALUE`, or use a secret\n",
			 text);

	if (has_reserved && !is_copied_environment(spec->env)) {
		text->len--; /* the newline */
		return false;
	}
	describe(spec, REPLACED, " to the job, which gets its own values from witan\n", text);
	return true;
}
