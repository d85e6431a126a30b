/* A worker's part in `witan node reboot`, which its record stores.
 *
 *                its turn             idle                  a new boot id, and healthy
 *     QUEUED ------------> DRAINING ------> RESTARTING ------------------------------> DONE
 *      |  ^                   |                 |                                       ^
 *      v  | --resume          v                 +-- refused, or too late --> FAILED ----+
 *     STOPPED <-- another worker has failed
 *
 * sched/director/model/reboot_plan.h has the rules. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

#define REBOOT_REASON_MAX  120u
#define REBOOT_FAILURE_MAX 127u

/* The values of both enums are wire format. */
enum reboot_state {
	REBOOT_NONE,
	REBOOT_QUEUED,     /* in service until its turn */
	REBOOT_DRAINING,   /* gets no new jobs */
	REBOOT_RESTARTING, /* its ticket may have been sent */
	REBOOT_DONE,
	REBOOT_FAILED,
	REBOOT_STOPPED, /* in service; waits for an admin */
	REBOOT_CANCELLED,
	REBOOT_STATE_COUNT,
};

/* What becomes of an admin's drain from before the request, once the worker is back. */
enum reboot_then {
	REBOOT_THEN_KEEP,
	REBOOT_THEN_ENABLE,
	REBOOT_THEN_DISABLE,
	REBOOT_THEN_COUNT,
};

/* NULL-terminated. */
extern const char *const reboot_state_names[], *const reboot_then_names[];

struct reboot_options {
	uint32_t parallel;  /* its turn comes while fewer workers than this are out of service */
	uint32_t timeout_s; /* for REBOOT_RESTARTING */
	bool when_idle;     /* it is never drained */
	enum reboot_then then;
	char reason[REBOOT_REASON_MAX + 1];
};

struct worker_reboot {
	enum reboot_state state;
	struct id request;
	struct reboot_options options;
	uint8_t machine_boot[16]; /* the kernel's boot id at the time of the request */
	uint64_t since_us;        /* the timestamp of the last change of `state` */
	char failure[REBOOT_FAILURE_MAX + 1];
	/* When it was asked for, and by whom, as in struct worker_admin_author. */
	uint64_t requested_us;
	uint32_t author_uid;
	char author_name[NAME_MAX_LEN + 1];
};

void reboot_options_pack(struct pack *p, const struct reboot_options *options);
void reboot_options_unpack(struct unpack *u, struct reboot_options *out);
void worker_reboot_pack(struct pack *p, const struct worker_reboot *reboot);
void worker_reboot_unpack(struct unpack *u, struct worker_reboot *out);

bool reboot_state_allows(enum reboot_state from, enum reboot_state to);
/* The change must be allowed. */
void worker_reboot_move(struct worker_reboot *reboot, enum reboot_state next, uint64_t stamp_us);

/* Whether it goes on by itself. */
static inline bool reboot_state_is_active(enum reboot_state state)
{
	return state == REBOOT_QUEUED || state == REBOOT_DRAINING || state == REBOOT_RESTARTING;
}

static inline bool reboot_state_is_unfinished(enum reboot_state state)
{
	return reboot_state_is_active(state) || state == REBOOT_FAILED || state == REBOOT_STOPPED;
}

/* After a failure too, because the command may still take effect. */
static inline bool reboot_state_takes_no_jobs(enum reboot_state state)
{
	return state == REBOOT_DRAINING || state == REBOOT_RESTARTING || state == REBOOT_FAILED;
}
