/* Users who run `witan logs`. Each drives the production reader (sched/shared/api/job_output.h) through a node's
 * local socket, and compares what it delivers with what was printed (printing.h):
 *
 *  1. Every delivered byte is the one that was printed at that position.
 *  2. A reader that does not fail has delivered every byte of the attempts with which the job has ended.
 *     Of a job that still runs, it has delivered every byte that was printed when it came to the attempt.
 *  3. Once it has delivered a part of any other attempt, it delivers the rest or reports it as missing.
 *
 * Two known faults are excepted: see may_be_unrecorded_hole() and looks_unstarted(). */
#pragma once

#include "net/transport/frame.h"
#include "sched/shared/api/job_output.h"
#include "test/sim/sim.h"

#define CLIENT_ATTEMPTS_MAX 16u
#define CLIENT_REQUESTS_MAX 16u

/* What a client has got of one attempt. */
struct attempt_read {
	struct attempt attempt;
	uint64_t due[STREAM_COUNT];    /* printed when the client came to it */
	uint64_t offset[STREAM_COUNT]; /* delivered, or reported as missing */
	uint64_t first_data_us;        /* from a worker; 0 if none came */
	uint64_t large_data_us;        /* when it had got more than OUTPUT_TAIL_MAX; likewise */
	bool has_gap, has_loss;
	bool fails_client;
	bool has_failing_loss; /* that of a superseded attempt fails no client */
};

struct client_request {
	uint64_t id; /* 0 if the slot is free */
	struct job_output_request request;
};

struct output_client {
	struct output_client *next;
	struct host *host;
	struct id job;
	struct output_selection selection;
	uint64_t started_us;
	uint64_t stalled_until_us; /* set by the caller, as by Ctrl-Z or a full pipe */
	uint64_t longest_silence_us;
	bool was_cut_off; /* set by the caller: its node was unreachable for long */
	bool is_done;
	bool has_failed;
	bool lacks_job; /* the director does not know it */
	char reason[160];
	struct attempt_read reads[CLIENT_ATTEMPTS_MAX];
	uint32_t read_count;
	struct job_status status; /* once `has_status` */
	bool has_status;

	/* Private */
	struct sim *s;
	uint64_t stream, last_id, status_id, paused_until_us, last_read_us;
	struct buffer input, status_body;
	struct frame_reader frames;
	struct job_output reader;
	bool has_reader_ended;
	struct client_request requests[CLIENT_REQUESTS_MAX];
	struct job_output_request release; /* of the hold that the last attempt has left */
	bool has_release;
};

/* `hold_s` is how long it may be silent. The simulator owns the client. */
struct output_client *output_client_start(struct sim *s, struct host *h, struct id job,
					  bool follows, uint32_t hold_s);
/* It connects again in its next turn. */
void output_client_disconnect(struct output_client *c);
/* Give each client a turn. Returns the number that are not done. */
uint32_t output_clients_turn(struct sim *s);
/* Free all clients. */
void output_clients_close(struct sim *s);
/* For wire.c. Returns false unless the stream is a client's. */
bool output_clients_read(struct sim *s, uint64_t stream, struct bytes bytes);
