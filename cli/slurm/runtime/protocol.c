/* Encoders and decoders. Each record is an array that a later version may extend. */
#include "cli/slurm/runtime/protocol.h"

#include "cli/slurm/options/request.h"
#include "core/base/codec.h"
#include "core/base/must.h"

/* The lengths of a step in node versions 0 and 1. */
enum { STEP_FIELDS_V0 = 10, STEP_FIELDS_V1 = 19 };

static struct bytes encode(const struct codec_field *table, const void *message)
{
	AUTO_BUFFER buffer = BUFFER_INIT(SIZE_MAX / 2); /* the sender checks the size */

	must_ok(codec_encode(table, message, &buffer));
	return bytes_of(slurm_copy(buffer_bytes(&buffer)), buffer.len);
}

static void pack_words(struct pack *p, const struct words *words)
{
	pack_array(p, words->count);
	for (uint32_t i = 0; i < words->count; i++)
		pack_str(p, words->items[i]);
}

static struct words unpack_words(struct unpack *u)
{
	struct words words = {0};

	for (uint32_t left = unpack_array(u, 0); left > 0; left--)
		words_add(&words, slurm_copy(unpack_text(u, SIZE_MAX)));
	return words;
}

static void pack_rlimits(struct pack *p, const struct slurm_rlimits *limits)
{
	pack_array(p, 2 + SLURM_RLIMIT_COUNT);
	pack_u64(p, limits->mask);
	pack_bool(p, limits->is_requested);
	for (uint32_t i = 0; i < SLURM_RLIMIT_COUNT; i++)
		pack_u64(p, limits->soft[i]);
}

static void unpack_rlimits(struct unpack *u, struct slurm_rlimits *out)
{
	const uint32_t field_count = unpack_array(u, 2 + SLURM_RLIMIT_COUNT);

	out->mask = unpack_u32(u);
	out->is_requested = unpack_bool(u);
	for (uint32_t i = 0; i < SLURM_RLIMIT_COUNT; i++)
		out->soft[i] = unpack_u64(u);
	unpack_skip(u, field_count - 2 - SLURM_RLIMIT_COUNT);
}

CODEC_TYPE(rlimits, struct slurm_rlimits, pack_rlimits, unpack_rlimits);
CODEC_ADAPTERS(words, struct words, pack_words(p, value), *value = unpack_words(u));
CODEC_ADAPTERS(string, const char *, pack_str(p, *value),
	       *value = slurm_copy(unpack_text(u, SIZE_MAX)));
CODEC_ADAPTERS(node_name, const char *, pack_str(p, *value),
	       *value = slurm_copy(unpack_text(u, NAME_MAX_LEN)));

CODEC_TABLE(payload, slurm_payload,
	    FIELD_FIXED(key),
	    FIELD_U32(umask),
	    FIELD_CUSTOM(environment, words),
	    FIELD_BIN(script, JOB_SIZE_MAX),
	    FIELD_CUSTOM(srun, words),
	    FIELD_BIN(input, JOB_SIZE_MAX),
	    FIELD_U32(fewest_cpus),
	    FIELD_U32(most_cpus),
	    FIELDS_OPTIONAL(FIELD_U32_IN(key_file.use, 0, SLURM_KEY_DECLINED),
			    FIELD_CUSTOM(key_file.path, string),
			    FIELD_CUSTOM(key_file.host, string),
			    FIELD_FIXED(key_file.fingerprint),
			    FIELD_CUSTOM(key_file.problem, string)),
	    FIELDS_OPTIONAL(FIELD_CUSTOM(rlimits, rlimits)),
	    FIELDS_OPTIONAL(FIELD_U32(unused)),
	    FIELDS_OPTIONAL(FIELD_BOOL(needs_key_file)));

struct bytes slurm_payload_encode(const struct slurm_payload *payload)
{
	return encode(payload_table(), payload);
}

bool slurm_payload_decode(struct bytes encoded, struct slurm_payload *out)
{
	if (codec_decode(payload_table(), encoded, out) != OK)
		return false;
	if (!out->key_file.path) /* absent in older records */
		out->key_file = (struct slurm_key_file){.path = "", .host = "", .problem = ""};
	return true;
}

CODEC_TABLE(slurm_node, slurm_node,
	    FIELD_CUSTOM(name, node_name),
	    FIELD_ADDR(address),
	    FIELD_U32_IN(cpus, 0, SLURM_CPUS_MAX),
	    FIELDS_OPTIONAL(FIELD_U32(version)));

CODEC_TABLE(allocation, slurm_allocation,
	    FIELD_FIXED(key),
	    FIELD_U32(node_gpus),
	    FIELD_LIST(nodes, node_count, slurm_node),
	    FIELDS_OPTIONAL(FIELD_FIXED(proof)));

struct bytes slurm_allocation_encode(const struct slurm_allocation *allocation)
{
	return encode(allocation_table(), allocation);
}

bool slurm_allocation_decode(struct bytes encoded, struct slurm_allocation *out)
{
	return codec_decode(allocation_table(), encoded, out) == OK && out->node_count > 0;
}

CODEC_TABLE(step, slurm_step,
	    FIELD_U32(node),
	    FIELD_U32_IN(first_task, 0, SLURM_TASKS_MAX - 1),
	    FIELD_U32_IN(task_count, 1, SLURM_CPUS_MAX),
	    FIELD_U32(input_task),
	    FIELD_U32_IN(gpus_per_task, 0, SLURM_CPUS_MAX),
	    FIELD_U32(umask),
	    FIELD_CUSTOM(directory, string),
	    FIELD_CUSTOM(command, words),
	    FIELD_CUSTOM(environment, words),
	    FIELDS_OPTIONAL(FIELD_CUSTOM(rlimits, rlimits)),
	    FIELDS_OPTIONAL(FIELD_U64(hidden_gpus),
			    FIELD_BOOL(is_unbuffered),
			    FIELD_U32(terminal_size),
			    FIELD_U32(cpus),
			    FIELD_U32(mpi),
			    FIELD_U32(total_tasks),
			    FIELD_CUSTOM(node_names, words),
			    FIELD_FIXED(pmix_key),
			    FIELD_BOOL(is_cyclic)),
	    FIELDS_IF_SET(FIELD_BIN(warnings, JOB_SIZE_MAX)));

uint32_t slurm_step_rank(const struct slurm_step *step, uint32_t index_on_node)
{
	return step->first_task + index_on_node * (step->is_cyclic ? step->node_names.count : 1);
}

struct bytes slurm_step_encode(const struct slurm_step *step)
{
	return encode(step_table(), step);
}

bool slurm_step_decode(struct bytes encoded, struct slurm_step *out)
{
	struct unpack u;
	const uint32_t field_count = unpack_init_array(&u, encoded);

	if (field_count > STEP_FIELDS_V0 && field_count < STEP_FIELDS_V1)
		return false;
	if (codec_decode(step_table(), encoded, out) != OK)
		return false;
	if (out->mpi && (out->node >= out->node_names.count || out->total_tasks > SLURM_TASKS_MAX))
		return false;
	return out->command.count > 0;
}
