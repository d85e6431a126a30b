/* The door to APIs: carries questions (core/proto/fetch.h) to witan-fetch, a child, and its answers back.
 *
 *   ABSENT --a question: it is started--> UP --nothing was asked for a while--> ABSENT
 *   ABSENT --it can not be started-----> ABSENT    each question fails, with a sentence
 *   UP -----it dies--------------------> ABSENT    the same; the next question starts it anew
 *
 * So its memory is there only while it is used. When the agent ends, however it does, the child finds its socket closed
 * and ends, too. */
#ifndef NET_UV_FETCH_H
#define NET_UV_FETCH_H

#include <uv.h>

#include "core/machine/effect.h"
#include "net/uv/sink.h"

#define FETCHER_IDLE_MS 10000u /* questions of one round are two seconds apart; rounds are longer */

struct fetcher; /* opaque */

/* `program` is absolute; NULL: witan-fetch, beside this program. */
struct fetcher *fetcher_open(uv_loop_t *loop, const char *program, uint32_t idle_ms,
			     struct event_sink sink);
void fetcher_submit(struct fetcher *f, const struct effect *effect);
/* Frees itself once the loop has run. */
void fetcher_close(struct fetcher *f);

#endif
