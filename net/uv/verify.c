/* Batched signature verification on libuv's thread pool. */
#include "net/uv/verify.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/proto/identity.h"

struct verify_request {
	struct verify_request *next;
	uint64_t token;
	bool valid;
	uint8_t key[32];
	uint8_t signature[64];
	size_t len;
	uint8_t body[];
};

struct verify_batch {
	struct verifier *verifier;
	struct verify_request *first;
	uv_work_t work;
};

struct verifier {
	uv_loop_t *loop;
	struct event_sink sink;
	struct verify_request *first;
	struct verify_request **last;
	uint32_t queue_len;
	struct verify_batch batches[VERIFY_IN_FLIGHT_MAX];
};

struct verifier *verifier_open(uv_loop_t *loop, struct event_sink sink)
{
	struct verifier *v = calloc(1, sizeof *v);

	must(v != NULL);
	v->loop = loop;
	v->sink = sink;
	v->last = &v->first;
	for (uint32_t i = 0; i < VERIFY_IN_FLIGHT_MAX; i++) {
		v->batches[i].verifier = v;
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
	struct verify_request *request = calloc(1, sizeof *request + effect->verify.body.len);
	must(request != NULL);
	request->token = effect->verify.token;
	memcpy(request->key, effect->verify.key, sizeof request->key);
	memcpy(request->signature, effect->verify.signature, sizeof request->signature);
	request->len = effect->verify.body.len;
	if (request->len > 0)
		memcpy(request->body, effect->verify.body.data, request->len);
	*v->last = request;
	v->last = &request->next;
	v->queue_len++;
}

static void batch_run(uv_work_t *work)
{
	struct verify_batch *batch = work->data;

	for (struct verify_request *request = batch->first; request != NULL;
	     request = request->next)
		request->valid = identity_verify(
			request->key, bytes_of(request->body, request->len), request->signature);
}

static void batch_done(uv_work_t *work, int status)
{
	struct verify_batch *batch = work->data;
	struct verify_request *request = batch->first;
	struct verifier *v = batch->verifier;

	must(status == 0);
	batch->first = NULL;
	verifier_flush(v);
	while (request != NULL) {
		struct verify_request *next = request->next;
		struct event event = {.kind = EVENT_VERIFIED};

		event.verified.token = request->token;
		event.verified.valid = request->valid;
		free(request);
		sink_emit(&v->sink, &event);
		request = next;
	}
}

static void batch_start(struct verify_batch *batch)
{
	struct verifier *v = batch->verifier;
	struct verify_request *end = NULL;
	struct verify_request *request = v->first;

	batch->first = request;
	for (uint32_t i = 0; request != NULL && i < VERIFY_BATCH_MAX;
	     i++, request = request->next) {
		v->queue_len--;
		end = request;
	}
	end->next = NULL;
	v->first = request;
	if (request == NULL)
		v->last = &v->first;
	int rc = uv_queue_work(v->loop, &batch->work, batch_run, batch_done);
	must(rc == 0);
}

void verifier_flush(struct verifier *v)
{
	for (uint32_t i = 0; i < VERIFY_IN_FLIGHT_MAX; i++)
		if (v->batches[i].first == NULL && v->first != NULL)
			batch_start(&v->batches[i]);
}

bool verifier_is_busy(const struct verifier *v)
{
	for (uint32_t i = 0; i < VERIFY_IN_FLIGHT_MAX; i++)
		if (v->batches[i].first != NULL)
			return true;
	return false;
}

void verifier_close(struct verifier *v)
{
	must(!verifier_is_busy(v));
	must(v->first == NULL);
	free(v);
}
