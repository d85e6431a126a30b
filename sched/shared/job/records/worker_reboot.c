/* The codec and the state changes of a worker's reboot. */
#include "sched/shared/job/records/worker_reboot.h"

#include "core/base/codec.h"
#include "core/base/must.h"
#include "core/base/state_table.h"

const char *const reboot_state_names[] = {
	[REBOOT_NONE] = "none",         [REBOOT_QUEUED] = "queued",
	[REBOOT_DRAINING] = "draining", [REBOOT_RESTARTING] = "restarting",
	[REBOOT_DONE] = "done",         [REBOOT_FAILED] = "failed",
	[REBOOT_STOPPED] = "stopped",   [REBOOT_CANCELLED] = "cancelled",
	[REBOOT_STATE_COUNT] = NULL,
};

const char *const reboot_then_names[] = {
	[REBOOT_THEN_KEEP] = "keep",
	[REBOOT_THEN_ENABLE] = "enable",
	[REBOOT_THEN_DISABLE] = "disable",
	[REBOOT_THEN_COUNT] = NULL,
};

/* A worker that is not restarting is DONE if its machine has booted for another reason. One that has
 * booted and is not healthy yet restarts again for a new request. */
static const unsigned allowed_next[] = {
	[REBOOT_NONE] = STATE(REBOOT_QUEUED),
	[REBOOT_QUEUED] = STATE(REBOOT_DRAINING) | STATE(REBOOT_RESTARTING) | STATE(REBOOT_DONE) |
			  STATE(REBOOT_STOPPED) | STATE(REBOOT_CANCELLED),
	[REBOOT_DRAINING] = STATE(REBOOT_QUEUED) | STATE(REBOOT_RESTARTING) | STATE(REBOOT_DONE) |
			    STATE(REBOOT_STOPPED) | STATE(REBOOT_CANCELLED),
	[REBOOT_RESTARTING] = STATE(REBOOT_RESTARTING) | STATE(REBOOT_DONE) | STATE(REBOOT_FAILED),
	[REBOOT_DONE] = STATE(REBOOT_QUEUED),
	[REBOOT_FAILED] = STATE(REBOOT_QUEUED) | STATE(REBOOT_DONE) | STATE(REBOOT_CANCELLED),
	[REBOOT_STOPPED] = STATE(REBOOT_QUEUED) | STATE(REBOOT_DONE) | STATE(REBOOT_CANCELLED),
	[REBOOT_CANCELLED] = STATE(REBOOT_QUEUED),
};

CODEC_TABLE(reboot_options, reboot_options,
	    FIELD_U32(parallel),
	    FIELD_U32(timeout_s),
	    FIELD_BOOL(when_idle),
	    FIELD_ENUM(then, REBOOT_THEN_COUNT),
	    FIELD_STR(reason));

CODEC_TABLE(worker_reboot, worker_reboot,
	    FIELD_ENUM(state, REBOOT_STATE_COUNT),
	    FIELD_ID(request),
	    FIELD_RECORD(options, reboot_options),
	    FIELD_FIXED(machine_boot),
	    FIELD_U64(since_us),
	    FIELD_STR(failure),
	    FIELD_U64(requested_us),
	    FIELD_U32(author_uid),
	    FIELD_STR(author_name));

void reboot_options_pack(struct pack *p, const struct reboot_options *options)
{
	codec_pack(p, reboot_options_table(), options);
}

void reboot_options_unpack(struct unpack *u, struct reboot_options *out)
{
	codec_unpack(u, reboot_options_table(), out);
}

void worker_reboot_pack(struct pack *p, const struct worker_reboot *reboot)
{
	codec_pack(p, worker_reboot_table(), reboot);
}

void worker_reboot_unpack(struct unpack *u, struct worker_reboot *out)
{
	codec_unpack(u, worker_reboot_table(), out);
}

bool reboot_state_allows(enum reboot_state from, enum reboot_state to)
{
	return allows_move(allowed_next, from, to);
}

void worker_reboot_move(struct worker_reboot *reboot, enum reboot_state next, uint64_t stamp_us)
{
	must(reboot_state_allows(reboot->state, next));
	reboot->state = next;
	reboot->since_us = stamp_us;
	if (next != REBOOT_FAILED)
		reboot->failure[0] = '\0';
}
