/* Suspicion timeout: how long a member stays suspect before it is declared dead.
 *
 * The timeout starts at max_ms and shrinks towards min_ms with each independent confirmation,
 * because a single accuser may itself be faulty (Lifeguard, "LHA-Suspicion"):
 *
 *    timeout = max - (max - min) * log(C + 1) / log(K + 1)
 *
 * A suspicion needs only the confirmations that can exist, so C also counts those for which the
 * view has no members, or only suspects.
 *
 * Invariant: min_ms <= timeout <= max_ms. There are three exceptions. A local pause extends it
 * (suspicion_extend), a stalled process gets at least stalled_ms, and a closed port ends it after
 * port_closed_ms. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"

#define SUSPECT_CONFIRM_MAX 3u /* K in the paper */

struct suspicion {
	uint64_t started_us;
	uint64_t not_before_us;
	uint32_t min_ms;
	uint32_t max_ms;
	uint32_t port_closed_ms;
	uint32_t stalled_ms;
	uint8_t confirmations_needed; /* K, or fewer if the view was smaller */
	uint8_t confirmations;        /* C: excludes the first accuser */
	uint8_t accuser_count;
	bool port_closed; /* the suspect's host refused a connection */
	/* It refused this node's own. Another node's refusal counts only once it is confirmed,
	 * because a firewall may have rejected all of that node's connections. */
	bool refused_here;
	bool stalled; /* its host has acknowledged a ping over TCP, from any member */
	struct id accusers[SUSPECT_CONFIRM_MAX + 1];
};

struct suspicion_params {
	uint32_t min_ms;
	uint32_t max_ms;
	uint32_t port_closed_ms;
	uint32_t stalled_ms;
	uint8_t confirmations_needed;
};
/* min_ms is alpha * max(1, log10(member_count)) probe intervals; max_ms is beta * min_ms. */
struct suspicion_params suspicion_params_for(uint32_t member_count, uint32_t alpha, uint32_t beta,
					     uint32_t probe_interval_ms);
/* The timeout while `missing` confirmations are outstanding. */
uint32_t suspicion_timeout_ms(uint32_t min_ms, uint32_t max_ms, uint32_t missing);

/* `nack_count` is the number of the accuser's helpers that could not reach the suspect either. They
 * count as confirmations. */
struct suspicion *suspicion_open(struct suspicion_params params, struct id accuser,
				 uint32_t nack_count, uint64_t now_us);
void suspicion_close(struct suspicion *s);
/* Record another accusation. Returns true if it raised the confirmation count; a duplicate does
 * not. */
bool suspicion_confirm(struct suspicion *s, struct id accuser, uint32_t nack_count);
/* True if the suspicion has all the confirmations that it needs. */
bool suspicion_is_confirmed(const struct suspicion *s);
/* Record a refused connection, which rules out a mere pause. Returns true if this is new. */
bool suspicion_mark_port_closed(struct suspicion *s);
/* Record that the suspect's host is up, although it does not answer. Returns true if this is new. */
bool suspicion_mark_stalled(struct suspicion *s);
/* `alive_peers`: the other members that are not suspects, and so are able to confirm. */
uint64_t suspicion_deadline_us(const struct suspicion *s, uint32_t alive_peers);
/* The end of the maximum timeout. */
uint64_t suspicion_latest_us(const struct suspicion *s);
/* Move the deadline to at least min_ms from now, or `max_ms` if that is less. Call after a local
 * pause, during which a refutation may have been missed. */
void suspicion_extend(struct suspicion *s, uint32_t max_ms, uint64_t now_us);
/* The first accuser plus the confirmations. */
uint32_t suspicion_accuser_count(const struct suspicion *s);
struct id suspicion_last_accuser(const struct suspicion *s);

/* Approximate 1000 * log10(n), for n > 0. */
uint32_t log10_milli(uint32_t n);
