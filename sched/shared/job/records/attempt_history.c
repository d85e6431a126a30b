/* The encoding of a job's attempt history. */
#include "sched/shared/job/records/attempt_history.h"

#include "core/base/bytes_ops.h"
#include "core/base/codec.h"
#include "core/base/must.h"
#include "sched/shared/job/cause_rules.h"

const char *const attempt_cause_names[] = {
	[ATTEMPT_SUCCEEDED] = "succeeded",
	[ATTEMPT_EXIT_CODE] = "exit_code",
	[ATTEMPT_SIGNAL] = "signal",
	[ATTEMPT_TIMEOUT] = "timeout",
	[ATTEMPT_OUT_OF_MEMORY] = "out_of_memory",
	[ATTEMPT_CANCELLED] = "cancelled",
	[ATTEMPT_ABORTED] = "aborted",
	[ATTEMPT_DRAINED] = "drained",
	[ATTEMPT_LOST] = "lost",
	[ATTEMPT_PREEMPTED] = "preempted",
	[ATTEMPT_SHORTAGE] = "shortage",
	[ATTEMPT_CHECK_FAILED] = "check_failed",
	[ATTEMPT_CAUSE_COUNT] = NULL,
};

CODEC_TABLE(past_attempt, past_attempt,
	    FIELD_U32(number),
	    FIELD_U32(step),
	    FIELD_ID(worker),
	    FIELD_U64(started_us),
	    FIELD_U64(ended_us),
	    FIELD_ENUM(cause, ATTEMPT_CAUSE_COUNT),
	    FIELD_I32(exit_code));

static uint32_t unpack_attempts(struct unpack *u, struct past_attempt out[ATTEMPT_HISTORY_MAX])
{
	const uint32_t count = unpack_array_in(u, 0, ATTEMPT_HISTORY_MAX);

	for (uint32_t i = 0; i < count && unpack_err(u) == OK; i++)
		codec_unpack(u, past_attempt_table(), &out[i]);
	return unpack_err(u) == OK ? count : 0;
}

struct bytes attempt_history_decode(struct unpack *u)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	const struct bytes start = u->remaining;

	if (unpack_attempts(u, attempts) == 0)
		return (struct bytes){0};
	return unpack_since(u, start);
}

uint32_t attempt_history_list(struct bytes history, struct past_attempt out[ATTEMPT_HISTORY_MAX])
{
	struct unpack u = unpack_of(history);

	if (history.len == 0)
		return 0;
	return unpack_attempts(&u, out);
}

/* Returns the number of attempts, without decoding any. */
static uint32_t split_history(struct bytes history, struct bytes encoded[ATTEMPT_HISTORY_MAX])
{
	struct unpack u = unpack_of(history);
	const uint32_t count = history.len > 0 ? unpack_array_in(&u, 0, ATTEMPT_HISTORY_MAX) : 0;

	for (uint32_t i = 0; i < count; i++)
		encoded[i] = unpack_raw(&u, history.len);
	return unpack_err(&u) == OK ? count : 0;
}

static struct past_attempt decode_attempt(struct bytes encoded)
{
	struct unpack u = unpack_of(encoded);
	struct past_attempt attempt = {0};

	codec_unpack(&u, past_attempt_table(), &attempt);
	return attempt;
}

/* In a full history. Of attempts that ended together, the later entry counts as the last. */
static bool ended_last(const struct bytes *encoded, uint32_t index, uint64_t ended_us)
{
	for (uint32_t i = index + 1; i < ATTEMPT_HISTORY_MAX; i++)
		if (decode_attempt(encoded[i]).ended_us >= ended_us)
			return false;
	for (uint32_t i = 0; i < index; i++)
		if (decode_attempt(encoded[i]).ended_us > ended_us)
			return false;
	return true;
}

static bool is_last_of_its_step(const struct bytes *encoded, uint32_t position, uint32_t step)
{
	for (uint32_t i = position + 1; i < ATTEMPT_HISTORY_MAX; i++)
		if (decode_attempt(encoded[i]).step == step)
			return false;
	return true;
}

/* The oldest, but nothing else records that a step's last attempt was lost, and so that its files are
 * missing. Nor must the other tasks of a multi-node job push out those that were interrupted, or the one
 * that ended last. */
static uint32_t find_expendable(const struct bytes *encoded, const struct past_attempt *latest)
{
	for (uint32_t i = 0; i < ATTEMPT_HISTORY_MAX; i++) {
		const struct past_attempt attempt = decode_attempt(encoded[i]);

		if (attempt.cause == ATTEMPT_LOST && attempt.step != latest->step &&
		    is_last_of_its_step(encoded, i, attempt.step))
			continue;
		if (attempt.number != latest->number)
			return i;
		if (!attempt_was_interrupted(&attempt) && !ended_last(encoded, i, attempt.ended_us))
			return i;
	}
	return 0;
}

bool attempt_history_last(struct bytes history, struct past_attempt *out)
{
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, history);

	if (count == 0)
		return false;
	unpack_skip(&u, count - 1);
	codec_unpack(&u, past_attempt_table(), out);
	return unpack_err(&u) == OK;
}

bool attempt_history_find(struct bytes history, uint32_t number, struct past_attempt *out)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];

	for (uint32_t i = attempt_history_list(history, attempts); i-- > 0;) {
		if (attempts[i].number == number) {
			*out = attempts[i];
			return true;
		}
	}
	return false;
}

/* Copying an attempt is cheaper than encoding it, but fields of a later version could make it too long. */
static void copy_attempt(struct pack *p, struct bytes encoded)
{
	if (encoded.len <= PAST_ATTEMPT_SIZE_MAX) {
		pack_raw(p, encoded);
		return;
	}
	const struct past_attempt attempt = decode_attempt(encoded);

	codec_pack(p, past_attempt_table(), &attempt);
}

struct bytes attempt_history_append(struct bytes history, const struct past_attempt *attempt,
				    struct buffer *scratch)
{
	AUTO_BUFFER changed = BUFFER_INIT(ATTEMPT_HISTORY_SIZE_MAX);
	struct bytes encoded[ATTEMPT_HISTORY_MAX];
	const uint32_t count = split_history(history, encoded);
	const bool is_full = count == ATTEMPT_HISTORY_MAX;
	const uint32_t dropped = is_full ? find_expendable(encoded, attempt) : count;
	struct pack p = pack_message(&changed, is_full ? count : count + 1);

	for (uint32_t i = 0; i < count; i++)
		if (i != dropped)
			copy_attempt(&p, encoded[i]);
	codec_pack(&p, past_attempt_table(), attempt);
	must(pack_err(&p) == OK);
	buffer_clear(scratch);
	buffer_must_append(scratch, buffer_bytes(&changed));
	return buffer_bytes(scratch);
}
