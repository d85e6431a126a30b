/* How long a silent member is doubted before it is called dead.
 *
 * A suspicion starts at max_ms and shrinks towards min_ms with every member that confirms it on its own: a lone
 * accuser may be the sick one, four rarely are (Lifeguard, "LHA-Suspicion"):
 *
 *     timeout = max - (max - min) * log(confirmed + 1) / log(wanted + 1)
 *
 * Invariant: min_ms <= deadline - began_us <= max_ms, never growing. There are two exceptions: our own pause, after which
 * everybody gets at least min_ms more (suspicion_extend), and a closed port: confirmed by as many as are wanted
 * it leaves closed_ms. */
#ifndef GOSSIP_SUSPECT_H
#define GOSSIP_SUSPECT_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/id.h"

#define SUSPECT_CONFIRM_MAX 3u /* K of the paper */

struct suspicion {
	uint64_t started_us;
	uint64_t not_before_us;
	uint32_t min_ms;
	uint32_t max_ms;
	uint32_t port_closed_ms;
	uint8_t confirmations_needed; /* K: confirmations that bring the timeout down to min_ms */
	uint8_t confirmations; /* C: how many beside the first accuser have no answer of it */
	uint8_t accuser_count;
	bool port_closed; /* its own machine says that nobody listens there */
	struct id accusers[SUSPECT_CONFIRM_MAX + 1];
};

/* How long a view of `members` doubts: alpha * log10(members) probe periods at least, never below alpha of them. */
struct suspicion_params {
	uint32_t min_ms;
	uint32_t max_ms;
	uint32_t port_closed_ms; /* when its machine says that its port is closed */
	uint8_t confirmations_needed;
};
struct suspicion_params suspicion_params_for(uint32_t member_count, uint32_t alpha, uint32_t beta,
					     uint32_t probe_interval_ms);

/* `witnesses`: how many others the accuser had ask, of whom each said that it has no answer either. */
struct suspicion *suspicion_open(struct suspicion_params params, struct id accuser,
				 uint32_t nack_count, uint64_t now_us);
void suspicion_close(struct suspicion *s);
/* True when this says more than was known, and so the deadline came nearer. An echo of a known accuser does not. */
bool suspicion_confirm(struct suspicion *s, struct id accuser, uint32_t nack_count);
bool suspicion_is_confirmed(const struct suspicion *s); /* by as many as are wanted */
/* The machine answers, and says that the port is closed: no pause looks like that. True when it was not known. */
bool suspicion_mark_port_closed(struct suspicion *s);
uint64_t suspicion_deadline_us(const struct suspicion *s);
/* We were away ourselves: what we did not hear meanwhile is no proof. */
void suspicion_extend(struct suspicion *s, uint64_t now_us);
uint32_t suspicion_accuser_count(const struct suspicion *s);
struct id suspicion_last_accuser(const struct suspicion *s);

/* 1000 * log10(n), n > 0, without a float. */
uint32_t log10_milli(uint32_t n);

#endif
