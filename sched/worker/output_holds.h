/* The attempts whose output a reader holds on this worker (sched/shared/proto/exec/output_hold.h).
 *
 * A reader that has been sent more than a pipe surely takes may stall, and then cannot repeat its hold
 * after a restart of the agent. So those holds are saved in OUTPUT_HOLDS_FILE, without a sync. Each
 * record has the job's id, the reader and the duration, the last two in little-endian order. */
#pragma once

#include "core/base/bytes.h"
#include "sched/shared/proto/exec/output_hold.h"
#include "sched/shared/proto/messages/worker_protocol.h"

#define OUTPUT_HOLDS_FILE       "spool/holds"
#define OUTPUT_HOLD_RECORD_SIZE (sizeof(struct id) + 8u + 4u)
#define OUTPUT_HOLDS_MAX        OUTPUT_READERS_MAX /* further readers hold nothing */

struct job_hold {
	struct attempt attempt; /* that was read last. After a restart, only its job is known. */
	struct output_hold hold;
	uint64_t until_us; /* 0 from its loading until the next output_holds_expire() */
	bool is_saved;
};

/* Starts as zero. */
struct output_holds {
	struct job_hold *items; /* sorted by job and reader */
	uint32_t count, capacity;
	uint64_t next_expiry_us; /* no hold lapses earlier */
	bool file_is_outdated;
};

void output_holds_fini(struct output_holds *holds);
/* Add, renew or end the reader's hold on the attempt's job. */
void output_holds_set(struct output_holds *holds, struct attempt attempt,
		      const struct output_hold *hold, bool needs_saving, uint64_t now_us);
/* The first of the job's holds, or with `previous`, the next one. NULL after the last. */
const struct job_hold *output_holds_next(const struct output_holds *holds, struct id job,
					 const struct job_hold *previous);
/* The hold that this reader has on the job, or NULL. */
const struct job_hold *output_holds_find(const struct output_holds *holds, struct id job,
					 uint64_t reader);
/* Whether the reader of the attempt `read` has yet to come to `other`. */
bool output_hold_reaches(enum hold_reach reach, struct attempt read, struct attempt other);
/* Whether any hold covers the attempt. One that was loaded covers its whole job until it is renewed. */
bool output_holds_cover(const struct output_holds *holds, struct attempt attempt);
/* Remove the holds that have lapsed. */
void output_holds_expire(struct output_holds *holds, uint64_t now_us);
uint64_t output_holds_deadline_us(const struct output_holds *holds);

/* `out` needs room for OUTPUT_HOLDS_MAX records. */
void output_holds_encode(const struct output_holds *holds, struct buffer *out);
/* Add the file's whole records. Damage can at worst hold some output for OUTPUT_HOLD_MAX_S. */
void output_holds_load(struct output_holds *holds, struct bytes file);
