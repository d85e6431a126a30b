/* Reads and updates the encoded step results of a job. */
#include "sched/shared/job/records/step_results.h"

#include <sys/param.h>

#include "core/base/bytes_ops.h"
#include "core/base/codec.h"
#include "core/base/must.h"

const char *step_state_name(enum step_state state)
{
	static const char *const names[STEP_STATE_COUNT] = {"pending", "good", "failed", "skipped"};

	must(state < STEP_STATE_COUNT);
	return names[state];
}

CODEC_TABLE(step_result, step_result,
	    FIELD_ENUM(state, STEP_STATE_COUNT),
	    FIELD_ID(worker),
	    FIELD_U32(attempt),
	    FIELD_I32(exit_code),
	    FIELD_U64(started_us),
	    FIELD_U64(ended_us),
	    FIELD_U64(out_size),
	    FIELD_U64(err_size),
	    FIELDS_IF_SET(FIELD_U32(last_attempt)),
	    FIELDS_IF_SET(FIELD_BOOL(saved_nothing)),
	    FIELDS_IF_SET(FIELDS_OUTPUT_GAPS(gaps)),
	    FIELDS_IF_SET(FIELD_BOOL(has_missed_path)),
	    FIELDS_IF_SET(FIELD_BOOL(archive_is_cache)));

/* A pending step is an empty array. */
static struct step_result decode_result(struct unpack *u)
{
	struct step_result result = {0};
	struct unpack after_header = *u;

	if (unpack_array(&after_header, 0) == 0) {
		*u = after_header;
		return result;
	}
	codec_unpack(u, step_result_table(), &result);
	if (result.state == STEP_PENDING)
		unpack_fail(u, ERR_MALFORMED);
	return unpack_err(u) == OK ? result : (struct step_result){0};
}

static void encode_result(struct pack *p, const struct step_result *result)
{
	if (result->state == STEP_PENDING)
		pack_array(p, 0);
	else
		codec_pack(p, step_result_table(), result);
}

struct bytes step_results_decode(struct unpack *u)
{
	struct bytes start = u->remaining;
	uint32_t n = unpack_array_in(u, 0, STEPS_MAX);

	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i++)
		(void)decode_result(u);
	return n > 0 ? unpack_since(u, start) : (struct bytes){0};
}

uint32_t step_results_list(struct bytes encoded, struct step_result out[STEPS_MAX])
{
	struct unpack u;
	const uint32_t n = unpack_init_array(&u, encoded);

	must(n <= STEPS_MAX);
	for (uint32_t i = 0; i < n; i++)
		out[i] = decode_result(&u);
	must(unpack_err(&u) == OK); /* validated by step_results_decode */
	return n;
}

struct step_result step_results_at(struct bytes encoded, uint32_t step)
{
	struct unpack u;

	if (step >= unpack_init_array(&u, encoded))
		return (struct step_result){0};
	unpack_skip(&u, step);
	return decode_result(&u);
}

struct bytes step_results_encode(const struct step_result *results, uint32_t n, struct buffer *out)
{
	AUTO_BUFFER encoded = BUFFER_INIT(STEP_RESULTS_SIZE_MAX);
	struct pack p = pack_message(&encoded, n);

	for (uint32_t i = 0; i < n; i++)
		encode_result(&p, &results[i]);
	must(pack_err(&p) == OK);
	buffer_clear(out);
	buffer_must_append(out, buffer_bytes(&encoded));
	return buffer_bytes(out);
}

struct bytes step_results_set(struct bytes encoded, uint32_t step, const struct step_result *result,
			      struct buffer *out)
{
	AUTO_BUFFER changed = BUFFER_INIT(STEP_RESULTS_SIZE_MAX);
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, encoded);
	struct bytes earlier = u.remaining;
	struct pack p = pack_message(&changed, MAX(count, step + 1));

	must(step < STEPS_MAX);
	must(result->state != STEP_PENDING);
	if (step < count) {
		unpack_skip(&u, step);
		earlier = unpack_since(&u, earlier);
	}
	if (earlier.len > 0)
		pack_raw(&p, earlier);
	for (uint32_t i = count; i < step; i++)
		encode_result(&p, &(struct step_result){.state = STEP_PENDING});
	encode_result(&p, result);
	if (step + 1 < count) {
		unpack_skip(&u, 1);
		pack_raw(&p, u.remaining);
	}
	must(unpack_err(&u) == OK && pack_err(&p) == OK);
	buffer_clear(out);
	buffer_must_append(out, buffer_bytes(&changed));
	return buffer_bytes(out);
}

struct bytes step_results_reset(struct bytes encoded, struct buffer *out)
{
	struct step_result results[STEPS_MAX];
	uint32_t n = step_results_list(encoded, results), kept = 0;

	for (uint32_t i = 0; i < n; i++) {
		if (results[i].state == STEP_SKIPPED)
			kept = i + 1;
		else
			results[i] = (struct step_result){0};
	}
	return kept ? step_results_encode(results, kept, out) : (struct bytes){0};
}
