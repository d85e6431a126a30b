/* Batched signature verification on libuv's thread pool. */
#include "net/uv/verify.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/proto/identity.h"

struct verify_request {
	STAILQ_ENTRY(verify_request) entry;
	uint64_t token;
	bool valid;
	uint8_t key[32];
	uint8_t signature[64];
	size_t len;
	uint8_t body[];
};

STAILQ_HEAD(request_queue, verify_request);

struct verify_batch {
	struct verifier *verifier;
	struct request_queue requests; /* empty if the batch is idle */
	uv_work_t work;
};

struct verifier {
	uv_loop_t *loop;
	struct event_sink sink;
	struct request_queue queue; /* waiting for a batch */
	uint32_t queue_len;
	struct verify_batch batches[VERIFY_IN_FLIGHT_MAX];
};

struct verifier *verifier_open(uv_loop_t *loop, struct event_sink sink)
{
	struct verifier *v = must_calloc(1, sizeof *v);

	v->loop = loop;
	v->sink = sink;
	STAILQ_INIT(&v->queue);
	for (uint32_t i = 0; i < VERIFY_IN_FLIGHT_MAX; i++) {
		v->batches[i].verifier = v;
		STAILQ_INIT(&v->batches[i].requests);
		v->batches[i].work.data = &v->batches[i];
	}
	return v;
}

void verifier_submit(struct verifier *v, const struct effect *effect)
{
	if (v->queue_len >= VERIFY_QUEUE_MAX) {
		struct event failure = {.kind = EVENT_VERIFIED};

		failure.verified.token = effect->verify.token;
		sink_defer(&v->sink, &failure);
		return;
	}
	struct verify_request *request = must_calloc(1, sizeof *request + effect->verify.body.len);
	request->token = effect->verify.token;
	memcpy(request->key, effect->verify.key, sizeof request->key);
	memcpy(request->signature, effect->verify.signature, sizeof request->signature);
	request->len = effect->verify.body.len;
	if (request->len > 0)
		memcpy(request->body, effect->verify.body.data, request->len);
	STAILQ_INSERT_TAIL(&v->queue, request, entry);
	v->queue_len++;
}

static void batch_run(uv_work_t *work)
{
	struct verify_batch *batch = work->data;
	struct verify_request *request;

	STAILQ_FOREACH (request, &batch->requests, entry) {
		request->valid = identity_verify(
			request->key, bytes_of(request->body, request->len), request->signature);
	}
}

static void batch_done(uv_work_t *work, int status)
{
	struct verify_batch *batch = work->data;
	struct request_queue done = STAILQ_HEAD_INITIALIZER(done);
	struct verify_request *request;
	struct verifier *v = batch->verifier;

	must(status == 0);
	STAILQ_CONCAT(&done, &batch->requests);
	verifier_flush(v);
	while ((request = STAILQ_FIRST(&done)) != NULL) {
		struct event event = {.kind = EVENT_VERIFIED};

		STAILQ_REMOVE_HEAD(&done, entry);
		event.verified.token = request->token;
		event.verified.valid = request->valid;
		free(request);
		sink_emit(&v->sink, &event);
	}
}

static void batch_start(struct verify_batch *batch)
{
	struct verifier *v = batch->verifier;

	for (uint32_t i = 0; i < VERIFY_BATCH_MAX && !STAILQ_EMPTY(&v->queue); i++) {
		struct verify_request *request = STAILQ_FIRST(&v->queue);

		STAILQ_REMOVE_HEAD(&v->queue, entry);
		STAILQ_INSERT_TAIL(&batch->requests, request, entry);
		v->queue_len--;
	}
	int rc = uv_queue_work(v->loop, &batch->work, batch_run, batch_done);
	must(rc == 0);
}

void verifier_flush(struct verifier *v)
{
	for (uint32_t i = 0; i < VERIFY_IN_FLIGHT_MAX; i++)
		if (STAILQ_EMPTY(&v->batches[i].requests) && !STAILQ_EMPTY(&v->queue))
			batch_start(&v->batches[i]);
}

void verifier_close(struct verifier *v)
{
	for (uint32_t i = 0; i < VERIFY_IN_FLIGHT_MAX; i++)
		must(STAILQ_EMPTY(&v->batches[i].requests));
	must(STAILQ_EMPTY(&v->queue));
	free(v);
}
