/* Checks signatures in the thread pool, many with one piece of work: one takes 100 us, far too long for the loop. */
#ifndef NET_UV_VERIFY_H
#define NET_UV_VERIFY_H

#include <uv.h>

#include "core/machine/effect.h"
#include "net/uv/sink.h"

struct verifier; /* opaque */

struct verifier *verifier_open(uv_loop_t *loop, struct event_sink sink);
/* An EFFECT_VERIFY; what it borrows is copied. Answered by EVENT_VERIFIED. */
void verifier_submit(struct verifier *v, const struct effect *effect);
/* Begins what was asked for: once at the end of each turn. */
void verifier_flush(struct verifier *v);
bool verifier_is_busy(const struct verifier *v);
/* Only when not busy. */
void verifier_close(struct verifier *v);

#endif
