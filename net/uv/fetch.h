/* The fetch driver, which passes requests (core/proto/fetch.h) to a witan-fetch child process and
 * emits its responses as EVENT_FETCHED.
 *
 *   STOPPED --request-------> RUNNING
 *   STOPPED --spawn fails---> STOPPED   pending requests fail with a message
 *   RUNNING --idle timeout--> STOPPED
 *   RUNNING --helper dies---> STOPPED   pending requests fail with a message
 *
 * The helper therefore uses memory only while it is needed. However the agent exits, the helper
 * sees its socket close and exits too. Database requests go to a second helper with its own limit
 * of pending requests, so that other requests cannot delay them. That helper is killed if it
 * stays silent well beyond a request's timeout. */
#pragma once

#include <uv.h>

#include "core/machine/effect.h"
#include "net/uv/sink.h"

/* Longer than the two seconds between the requests of one discovery round, but shorter than the
 * time between rounds. */
#define FETCHER_IDLE_MS 10000u

struct fetcher; /* opaque */

/* `program` is an absolute path, or NULL for the witan-fetch next to this executable. */
struct fetcher *fetcher_open(uv_loop_t *loop, const char *program, uint32_t idle_ms,
			     struct event_sink sink);
void fetcher_submit(struct fetcher *f, const struct effect *effect);
/* The fetcher is freed asynchronously, when the loop next runs. */
void fetcher_close(struct fetcher *f);
