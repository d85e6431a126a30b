/* Encoders and decoders. Each record is an array that a later version may extend. */
#include "cli/slurm/protocol.h"

#include <string.h>

#include "cli/slurm/request.h"
#include "core/base/must.h"
#include "core/base/pack.h"

#define STEP_FIELDS 18u

static void begin(struct pack *p, struct buffer *buffer, uint32_t field_count)
{
	buffer_init(buffer, SIZE_MAX / 2); /* whoever sends the result checks its size */
	pack_init(p, buffer);
	pack_array(p, field_count);
}

static struct bytes finish(struct pack *p)
{
	must(pack_err(p) == OK);
	const struct bytes encoded = bytes_of(slurm_copy(buffer_bytes(p->out)), p->out->len);

	buffer_fini(p->out);
	return encoded;
}

static void pack_words(struct pack *p, const struct words *words)
{
	pack_array(p, words->count);
	for (uint32_t i = 0; i < words->count; i++)
		pack_str(p, words->items[i]);
}

static struct words unpack_words(struct unpack *u, uint32_t min_count)
{
	struct words words = {0};

	for (uint32_t left = unpack_array(u, min_count); left > 0; left--)
		words_add(&words, slurm_copy(unpack_text(u, SIZE_MAX)));
	return words;
}

static void unpack_key(struct unpack *u, uint8_t key[SLURM_KEY_SIZE])
{
	const struct bytes value = unpack_bin(u, SLURM_KEY_SIZE);

	if (value.len == SLURM_KEY_SIZE)
		memcpy(key, value.data, value.len);
	else
		unpack_fail(u, ERR_MALFORMED);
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
	if (unpack_err(u) == OK)
		unpack_skip(u, field_count - 2 - SLURM_RLIMIT_COUNT);
}

struct bytes slurm_payload_encode(const struct slurm_payload *payload)
{
	struct buffer buffer;
	struct pack p;

	begin(&p, &buffer, 14);
	pack_bin(&p, bytes_of(payload->key, sizeof(payload->key)));
	pack_u64(&p, payload->umask);
	pack_words(&p, &payload->environment);
	pack_bin(&p, payload->script);
	pack_words(&p, &payload->srun);
	pack_bin(&p, payload->input);
	pack_u64(&p, payload->fewest_cpus);
	pack_u64(&p, payload->most_cpus);
	pack_u64(&p, payload->key_file.use);
	pack_str(&p, payload->key_file.path);
	pack_str(&p, payload->key_file.host);
	pack_bin(&p, bytes_of(payload->key_file.fingerprint, SLURM_KEY_SIZE));
	pack_str(&p, payload->key_file.problem);
	pack_rlimits(&p, &payload->rlimits);
	return finish(&p);
}

bool slurm_payload_decode(struct bytes encoded, struct slurm_payload *out)
{
	struct unpack u;

	unpack_init(&u, encoded);
	const uint32_t count = unpack_array(&u, 8);

	unpack_key(&u, out->key);
	out->umask = unpack_u32(&u);
	out->environment = unpack_words(&u, 0);
	out->script = unpack_bin(&u, JOB_SIZE_MAX);
	out->srun = unpack_words(&u, 0);
	out->input = unpack_bin(&u, JOB_SIZE_MAX);
	out->fewest_cpus = unpack_u32(&u);
	out->most_cpus = unpack_u32(&u);
	out->key_file = (struct slurm_key_file){.path = "", .host = "", .problem = ""};
	out->rlimits = (struct slurm_rlimits){0};
	if (count < 13)
		return unpack_end(&u, count - 8) == OK;
	out->key_file.use = unpack_u32(&u);
	out->key_file.path = slurm_copy(unpack_text(&u, SIZE_MAX));
	out->key_file.host = slurm_copy(unpack_text(&u, SIZE_MAX));
	unpack_key(&u, out->key_file.fingerprint);
	out->key_file.problem = slurm_copy(unpack_text(&u, SIZE_MAX));
	if (count > 13)
		unpack_rlimits(&u, &out->rlimits);
	return unpack_end(&u, count > 13 ? count - 14 : 0) == OK &&
	       out->key_file.use <= SLURM_KEY_DECLINED;
}

struct bytes slurm_allocation_encode(const struct slurm_allocation *allocation)
{
	struct buffer buffer;
	struct pack p;

	begin(&p, &buffer, 4);
	pack_bin(&p, bytes_of(allocation->key, sizeof(allocation->key)));
	pack_u64(&p, allocation->node_gpus);
	pack_array(&p, allocation->node_count);
	for (uint32_t i = 0; i < allocation->node_count; i++) {
		pack_array(&p, 4);
		pack_str(&p, allocation->nodes[i].name);
		pack_addr(&p, allocation->nodes[i].address);
		pack_u64(&p, allocation->nodes[i].cpus);
		pack_u64(&p, allocation->nodes[i].version);
	}
	pack_bin(&p, bytes_of(allocation->proof, sizeof(allocation->proof)));
	return finish(&p);
}

bool slurm_allocation_decode(struct bytes encoded, struct slurm_allocation *out)
{
	struct unpack u;

	unpack_init(&u, encoded);
	const uint32_t count = unpack_array(&u, 3);

	unpack_key(&u, out->key);
	out->node_gpus = unpack_u32(&u);
	out->node_count = unpack_array(&u, 1);
	if (out->node_count > STEPS_MAX)
		return false;
	for (uint32_t i = 0; i < out->node_count && unpack_err(&u) == OK; i++) {
		struct slurm_node *node = &out->nodes[i];
		const uint32_t field_count = unpack_array(&u, 3);

		node->name = slurm_copy(unpack_text(&u, NAME_MAX_LEN));
		node->address = unpack_addr(&u);
		node->cpus = unpack_u32(&u);
		node->version = field_count > 3 ? unpack_u32(&u) : 0;
		if (unpack_err(&u) != OK || node->cpus > SLURM_CPUS_MAX)
			return false;
		unpack_skip(&u, field_count > 3 ? field_count - 4 : 0);
	}
	memset(out->proof, 0, sizeof(out->proof));
	if (count < 4)
		return unpack_end(&u, 0) == OK;
	unpack_key(&u, out->proof);
	return unpack_end(&u, count - 4) == OK;
}

struct bytes slurm_step_encode(const struct slurm_step *step)
{
	struct buffer buffer;
	struct pack p;

	begin(&p, &buffer, STEP_FIELDS);
	pack_u64(&p, step->node);
	pack_u64(&p, step->first_task);
	pack_u64(&p, step->task_count);
	pack_u64(&p, step->input_task);
	pack_u64(&p, step->gpus_per_task);
	pack_u64(&p, step->umask);
	pack_str(&p, step->directory);
	pack_words(&p, &step->command);
	pack_words(&p, &step->environment);
	pack_rlimits(&p, &step->rlimits);
	pack_u64(&p, step->hidden_gpus);
	pack_bool(&p, step->is_unbuffered);
	pack_u64(&p, step->terminal_size);
	pack_u64(&p, step->cpus);
	pack_u64(&p, step->mpi);
	pack_u64(&p, step->total_tasks);
	pack_words(&p, &step->node_names);
	pack_bin(&p, bytes_of(step->pmix_key, SLURM_KEY_SIZE));
	return finish(&p);
}

bool slurm_step_decode(struct bytes encoded, struct slurm_step *out)
{
	struct unpack u;

	unpack_init(&u, encoded);
	const uint32_t count = unpack_array(&u, 9);

	*out = (struct slurm_step){.node = unpack_u32(&u)};
	out->first_task = unpack_u32(&u);
	out->task_count = unpack_u32(&u);
	out->input_task = unpack_u32(&u);
	out->gpus_per_task = unpack_u32(&u);
	out->umask = unpack_u32(&u);
	out->directory = slurm_copy(unpack_text(&u, SIZE_MAX));
	out->command = unpack_words(&u, 1);
	out->environment = unpack_words(&u, 0);
	if (count > 9)
		unpack_rlimits(&u, &out->rlimits);
	if (count > 10) {
		out->hidden_gpus = unpack_u64(&u);
		out->is_unbuffered = unpack_bool(&u);
		out->terminal_size = unpack_u32(&u);
		out->cpus = unpack_u32(&u);
		out->mpi = unpack_u32(&u);
		out->total_tasks = unpack_u32(&u);
		out->node_names = unpack_words(&u, 0);
		unpack_key(&u, out->pmix_key);
	}
	if (out->mpi && (out->node >= out->node_names.count || out->total_tasks > SLURM_TASKS_MAX))
		return false;
	return unpack_end(&u, count > STEP_FIELDS ? count - STEP_FIELDS : 0) == OK &&
	       out->task_count > 0 && out->task_count <= SLURM_CPUS_MAX &&
	       out->first_task < SLURM_TASKS_MAX && out->gpus_per_task <= SLURM_CPUS_MAX;
}
