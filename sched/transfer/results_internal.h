/* The interfaces between the files that move result archives. */
#ifndef SCHED_TRANSFER_RESULTS_INTERNAL_H
#define SCHED_TRANSFER_RESULTS_INTERNAL_H

#include "sched/transfer/internal.h"
#include "sched/transfer/results.h"

/* --- result_call.c: requests for chunks --- */
/* Ask a worker for a chunk, without marking the results as fetched. */
void result_call_worker(const struct peer *worker, struct attempt attempt, uint64_t offset,
			uint64_t request_id, struct outbox *outbox);
/* Whether `event` is the response of `peer` to that request. */
bool result_call_matches(const struct event *event, const struct peer *peer, uint64_t request_id,
			 struct rpc_response *out);
/* The content of a worker's response, borrowed from it. Returns COPY_PENDING if there is some,
 * otherwise COPY_LOST or COPY_UNREACHABLE. */
enum copy_state result_call_content(const struct rpc_response *response, struct bytes *out);

/* --- result_pull.c: from a worker to the director --- */
void result_pulls_step(struct transfer *t, const struct event *event, struct outbox *outbox);
void result_pulls_turn(struct transfer *t, struct outbox *outbox);
uint64_t result_pulls_deadline_us(const struct transfer *t);
void result_pulls_fini(struct transfer *t);

/* --- result_read.c: from a scheduler to clients and workers --- */
/* RPC_INPUT_LIST and RPC_INPUT_READ. */
void result_reads_serve_input(struct transfer *t, const struct event *event,
			      const struct rpc_request *request, struct outbox *outbox);
void result_reads_step(struct transfer *t, const struct event *event, struct outbox *outbox);
void result_reads_turn(struct transfer *t, struct outbox *outbox);
uint64_t result_reads_deadline_us(const struct transfer *t);

/* --- input_bundle.c: the inputs of a job, on its worker --- */
void input_bundles_step(struct transfer *t, const struct event *event, struct outbox *outbox);
void input_bundles_turn(struct transfer *t, struct outbox *outbox);
uint64_t input_bundles_deadline_us(const struct transfer *t);
void input_bundles_fini(struct transfer *t);

#endif
