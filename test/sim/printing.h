/* Simulated processes that print, and the record of what each has printed.
 *
 * The command `print MS CODE GOOD SIZE` is `work` (keeper.c) with up to SIZE bytes on each stream. This
 * module stands in for the keeper's pump and index writer. The production code in output_limit.h decides
 * what is dropped, and when the process waits. */
#pragma once

#include "sched/shared/proto/exec/spool_path.h"
#include "sched/worker/keeper/output_limit.h"
#include "test/sim/sim.h"

struct printer {
	struct printer *next;
	struct attempt attempt;
	struct host *host;
	struct id node; /* differs from the host's once the machine has been replaced */
	uint64_t printed[STREAM_COUNT];
	bool is_running;
	bool has_exited;    /* rather than gone with its keeper or machine */
	bool has_lost_end;  /* on a full disk */
	uint64_t cut_us;    /* when it first had a gap; 0 if it has none */
	uint64_t active_us; /* its latest write, or its exit */
	struct output_limit limit;

	/* For the readers and the model */
	bool is_final;     /* its job has ended with this attempt */
	bool is_forfeited; /* by a forced removal, or a power failure before it was on the disk */
	bool is_beyond_quota; /* so it is cache, even if it is an unread element */
	uint64_t deleted_us;  /* from its worker; 0 while it is there */

	/* Private */
	uint64_t total[STREAM_COUNT], spool_max, interval_us, full_since_us;
	struct output_index_writer index;
	struct rng rng;
};

#define PRINT_WAIT_US UINT64_C(50000)

enum print_step { PRINT_WROTE, PRINT_WAITED, PRINT_FINISHED };

/* The encoded command. It exits with 1 before attempt `good_attempt`. */
void printing_encode_command(uint32_t run_ms, uint32_t good_attempt, uint64_t size,
			     struct buffer *out);
/* The first of the job's printers, or with `previous`, the next one. The latest comes first. */
struct printer *printing_next(const struct sim *s, struct id job, const struct printer *previous);
/* NULL if no process has run for the attempt. */
struct printer *printing_find(const struct sim *s, struct attempt attempt);
/* Whether the attempt prints `data` at this offset. */
bool printing_matches(struct attempt attempt, uint32_t stream, uint64_t offset, struct bytes data);
void printing_close(struct sim *s);

/* --- For keeper.c --- */

struct print_plan {
	uint64_t size; /* 0 for any other command */
	uint64_t max_output, spool_max;
};

struct print_plan printing_plan(const struct spawn_request *request);
struct printer *printer_start(struct sim *s, struct host *h, struct attempt attempt,
			      const struct print_plan *plan, uint64_t run_ms);
/* Repeat until it has finished: after `interval_us` if it wrote, and otherwise after PRINT_WAIT_US. */
enum print_step printer_step(struct sim *s, struct printer *p);
/* Completes an EVENT_EXITED, which borrows until the next call. */
void printer_exit(struct sim *s, struct printer *p, struct event *event);
