/* Verifies Ed25519 signatures in batches on libuv's thread pool. At about 100 us each, they would
 * stall the loop. */
#pragma once

#include <uv.h>

#include "core/machine/effect.h"
#include "net/uv/sink.h"

struct verifier; /* opaque */

struct verifier *verifier_open(uv_loop_t *loop, struct event_sink sink);
/* Queue a copy of an EFFECT_VERIFY. The result is an EVENT_VERIFIED. If the queue is full, the
 * signature is reported as invalid. */
void verifier_submit(struct verifier *v, const struct effect *effect);
/* Start the queued checks. Call at the end of each turn. */
void verifier_flush(struct verifier *v);
/* The verifier must not be busy. */
void verifier_close(struct verifier *v);
