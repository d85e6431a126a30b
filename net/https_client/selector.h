/* Chooses the scheduler for a session, and decides when to give it up. */
#pragma once

#include "net/https_client/probe.h"

#define SELECTOR_PROBES_MAX (REMOTE_ADDRESSES_MAX + LEARNED_ADDRESSES_MAX)

struct selector {
	struct probe probes[SELECTOR_PROBES_MAX];
	uint32_t count;
	uint32_t started;          /* addresses tried so far */
	struct probe *chosen;      /* NULL until there is one; it then never changes */
	uint64_t next_us;          /* when to try the next address, or to check the chosen one */
	uint32_t not_ready_checks; /* in a row */
	bool suspect;              /* a request has found no director since the last check */
};

void selector_init(struct selector *s, CURLM *multi, const struct remote_config *config);
void selector_fini(struct selector *s);
/* Call after https_calls_run(). `waiting` tells whether requests are outstanding. Returns EXIT_OK, or
 * the exit code with which the session must end. */
int selector_update(struct selector *s, bool waiting, char error[RPC_ERROR_MAX]);
/* Report a response of the chosen scheduler. */
void selector_note_response(struct selector *s, int code);
