/* A list of seeds, from the `seeds` or `dns_names` setting or a file. IP addresses are emitted
 * directly; names are resolved before every attempt.
 *
 *                       due, and the seed is a name
 *    SEED_WAITING -----------------------------------> SEED_RESOLVING
 *          ^                                                 |
 *          +----------- EVENT_RESOLVED or timeout -----------+
 *
 * A failed lookup emits the last good addresses. Each seed has a jittered exponential backoff.
 * After a join with one of its addresses, it is retried indefinitely at the slowest rate. */
#pragma once

#include "core/base/limits.h"
#include "core/base/rng.h"
#include "core/config/host_spec.h"
#include "discovery/discovery.h"

/* Addresses kept per lookup; the next may keep others. */
#define SEED_ADDRS_MAX 16u
#define SEED_EMIT_MAX  4u /* addresses emitted per attempt */

static_assert(SEEDS_MAX * SEED_EMIT_MAX <= CANDIDATES_MAX,
	      "one pass over the seeds must fit CANDIDATES_MAX");

enum seed_state { SEED_WAITING, SEED_RESOLVING };

struct seed {
	struct host_spec host;
	enum seed_state state;
	bool joined;         /* a join with one of its addresses succeeded */
	bool is_self;        /* its address turned out to be this node */
	uint32_t backoff_ms; /* maximum delay before the next attempt */
	uint64_t due_us;     /* WAITING: next attempt; RESOLVING: lookup deadline */
	uint64_t token;      /* identifies the lookup in progress */
	uint64_t last_response_us;
	enum err error;  /* result of the last lookup */
	uint32_t cursor; /* index of the next address to emit */
	uint32_t addr_count;
	struct addr addrs[SEED_ADDRS_MAX];
};

struct seed_list {
	const struct discovery_config *config;
	const char *mechanism; /* name in logs and listings */
	struct rng rng;
	bool joined;              /* the node has joined any peer */
	uint64_t next_warning_us; /* when to warn that it has not; 0 before the first wake */
	uint64_t last_token;      /* the upper 32 bits are the list id */
	uint32_t count;
	struct seed *seeds;
};

/* Initialize an empty list. `list_id` must be unique among the node's lists. */
void seed_list_init(struct seed_list *s, const struct discovery_config *config,
		    const char *mechanism, uint32_t list_id);
void seed_list_fini(struct seed_list *s);
/* Replace the list. Seeds that remain keep their state. Returns true if it changed; if out of
 * memory, keeps the old list and returns false. */
bool seed_list_set(struct seed_list *s, const struct host_spec *hosts, uint32_t count,
		   uint64_t now_us);
/* Replace the list from a validated, comma-separated setting. */
void seed_list_parse(struct seed_list *s, const char *text, uint64_t now_us);
void seed_list_wake(struct seed_list *s, uint64_t now_us, struct outbox *outbox);
void seed_list_handle_resolved(struct seed_list *s, const struct event *event,
			       struct outbox *outbox);
/* Record that a join with `addr` reached the node `id`, which may be this node. */
void seed_list_joined(struct seed_list *s, struct addr addr, struct id id, uint64_t now_us);
uint64_t seed_list_deadline_us(const struct seed_list *s);
void seed_list_status(const struct seed_list *s, uint64_t now_us, struct listing_builder *listing);
/* See discovery_describe_failed_seeds(). */
bool seed_list_describe_failure(const struct seed_list *s, char out[DISCOVERY_ERROR_MAX]);
