/* The codec of FRAME_MOVE_REQUEST and FRAME_MOVE_STATES. */
#include "sched/shared/proto/results/result_moves.h"

#include "core/base/codec.h"
#include "sched/shared/proto/protocol_fields.h"

CODEC_TABLE(result_move, result_move,
	    FIELDS_ATTEMPT(attempt),
	    FIELD_U32(keep_s),
	    FIELD_ENUM(state, MOVE_STATE_COUNT),
	    FIELDS_IF_SET(FIELD_U64(bytes)),
	    FIELDS_IF_SET(FIELD_BOOL(is_output_needed)));

CODEC(result_moves,
      FIELDS_FENCE(fence),
      FIELD_BOOL(is_leaving),
      FIELD_LIST(items, count, result_move),
      FIELDS_IF_SET(FIELD_U64(round)));

const char *move_state_reason(uint32_t state)
{
	static const char *const reasons[MOVE_STATE_COUNT] = {
		[MOVE_PENDING] = "the copy to the schedulers has not finished",
		[MOVE_DONE] = "the schedulers have a copy",
		[MOVE_NOT_ENDED] = "the job has not ended",
		[MOVE_NO_QUOTA] = "no room in files_max or the owner's limit",
		[MOVE_DISK_FAILED] = "the director's disk or disk quota is full",
		[MOVE_NO_SCHEDULER] = "no other scheduler is running or has room",
		[MOVE_UNREADABLE] = ("the files are damaged or missing, unless `witan job show` "
				     "says that they stay unpacked"),
		[MOVE_OLD_SCHEMA] = "the cluster is not fully upgraded",
		[MOVE_NOT_BEGUN] = "no running scheduler has a copy",
		[MOVE_UNREACHABLE] = "no scheduler can read them from the worker",
		[MOVE_SOLE_INPUT] = "no other scheduler has the upload or checkpoint",
		[MOVE_UNPACKED] = ("they are not packed, and stay after a fetch until `witan job "
				   "delete-results`"),
	};

	state &= ~MOVE_OF_OUTPUT;
	return state < MOVE_STATE_COUNT ? reasons[state] : "not moved";
}
