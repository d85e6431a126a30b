/* The codec and the keys of result copies. */
#include "sched/shared/job/records/result_copy.h"

#include "core/base/bytes_ops.h"
#include "core/base/codec.h"

CODEC_ADAPTERS(blob_id, struct blob_id, blob_id_encode(p, value), *value = blob_id_decode(u));

static enum err check_copy(const struct result_copy *copy)
{
	const bool was_read = copy->state >= COPY_REPLICATED && copy->state <= COPY_DISK_FAILED;

	return was_read && copy->blob.size <= RESULTS_HEADER_SIZE ? ERR_MALFORMED : OK;
}

CODEC_CHECKED(result_copy, check_copy,
	      FIELD_ID(attempt.job),
	      FIELD_U32(attempt.step),
	      FIELD_U32(attempt.number),
	      FIELD_ID(worker),
	      FIELD_CUSTOM(blob, blob_id),
	      FIELD_ENUM(state, COPY_STATE_COUNT),
	      FIELD_BOOL(needed),
	      FIELDS_IF_SET(FIELD_BOOL(is_spare)),
	      FIELDS_IF_SET(FIELD_U64(expires_us)));

struct state_key result_copy_key(struct attempt attempt)
{
	struct state_key key = state_key_named(STATE_RESULT_COPY, "");

	memcpy(key.data + key.len, attempt.job.b, sizeof(attempt.job.b));
	key.len += sizeof(attempt.job.b);
	put_u32(key.data + key.len, attempt.step);
	key.len += sizeof(uint32_t);
	return key;
}

bool result_copy_find(const struct kv *map, struct attempt attempt, struct result_copy *out)
{
	struct result_copy copy;
	struct bytes record;

	if (!state_find(map, result_copy_key(attempt), &record) ||
	    result_copy_decode(record, &copy) != OK || !attempt_equal(copy.attempt, attempt))
		return false;
	*out = copy;
	return true;
}

bool result_copy_has_output(const struct kv *map, struct id job, struct id worker)
{
	const struct state_key first = result_copy_key((struct attempt){.job = job});
	const struct bytes prefix = bytes_of(first.data, first.len - sizeof(uint32_t));
	struct bytes key = prefix, record;
	struct result_copy copy;

	while (kv_next(map, key, &key, &record) == OK && bytes_has_prefix(key, prefix))
		if (result_copy_decode(record, &copy) == OK && attempt_is_output(copy.attempt) &&
		    id_equal(copy.worker, worker) && copy.blob.size > 0)
			return true;
	return false;
}

bool result_copy_is_kept(const struct kv *map, struct attempt attempt)
{
	struct result_copy copy;

	return result_copy_find(map, attempt, &copy) && copy.needed &&
	       copy_state_is_stored(copy.state);
}

bool copy_state_is_outstanding(enum copy_state state)
{
	return !copy_state_is_stored(state) && state < COPY_LOST;
}

/* A scheduler that returns may have the last copy of an unreachable archive. */
bool result_copy_is_pinned(const struct result_copy *copy)
{
	return copy->needed && copy->blob.size > 0 &&
	       (copy_state_is_stored(copy->state) || copy->state == COPY_UNREACHABLE);
}

enum move_state move_state_of_copy(const struct result_copy *copy, struct id director)
{
	static const enum move_state states[COPY_STATE_COUNT] = {
		[COPY_REPLICATED] = MOVE_DONE,         [COPY_SINGLE] = MOVE_DONE,
		[COPY_NO_QUOTA] = MOVE_NO_QUOTA,       [COPY_DISK_FAILED] = MOVE_DISK_FAILED,
		[COPY_UNREACHABLE] = MOVE_UNREACHABLE, [COPY_LOST] = MOVE_UNREADABLE,
		[COPY_DAMAGED] = MOVE_UNREADABLE,
	};

	if (copy->state == COPY_SINGLE && id_equal(copy->worker, director))
		return MOVE_NO_SCHEDULER;
	return states[copy->state];
}

const char *copy_state_reason(enum copy_state state)
{
	static const char *const reasons[COPY_STATE_COUNT] = {
		[COPY_PENDING] = "the files are being copied",
		[COPY_REPLICATED] = "",
		[COPY_SINGLE] = "one scheduler has a copy; no other is running or has room",
		[COPY_NO_QUOTA] =
			"only the worker has the files: no room in files_max or the owner's limit",
		[COPY_DISK_FAILED] =
			"only the worker has the files: the director's disk or disk quota is full",
		[COPY_UNREACHABLE] = "no node that has the files can be reached",
		[COPY_LOST] = "the files are lost: never saved, expired or worker removed",
		[COPY_DAMAGED] = "the files are damaged on their worker, and have no copy",
	};

	return reasons[state];
}
