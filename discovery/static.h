/* A list of targets known in advance: seeds, names of dns_names, lines of a file. Plain addresses are given as they are;
 * names are resolved, again before each try.
 *
 * One target:
 *                  its time has come (try_seed), a name
 *   SEED_WAITING ----------------------------------------> SEED_RESOLVING
 *        ^                                                      |
 *        +--- RESOLVED (seed_list_handle_resolved), or no answer in time -+
 *
 * Every answer gives its addresses, a failed one those of the last good answer. The wait doubles up to its bound, with
 * jitter; a join with one of its addresses sets it to the slow pace, which never ends. */
#ifndef DISCOVERY_STATIC_H
#define DISCOVERY_STATIC_H

#include "core/base/limits.h"
#include "core/base/rng.h"
#include "core/config/host_spec.h"
#include "discovery/discovery.h"

#define SEED_ADDRS_MAX                                                                             \
	16u              /* kept of one answer, from a random one on: the next one brings others */
#define SEED_EMIT_MAX 4u /* of them, in one try: the next try goes on behind them */

_Static_assert(SEEDS_MAX *SEED_EMIT_MAX <= CANDIDATES_MAX, "a round of seeds is within its bound");

enum seed_state { SEED_WAITING, SEED_RESOLVING };

struct seed {
	struct host_spec host;
	enum seed_state state;
	bool joined;         /* a join with one of its addresses succeeded */
	bool is_self;        /* ... and it was with ourselves */
	uint32_t backoff_ms; /* longest wait before the next try */
	uint64_t due_us;     /* WAITING: next try; ASKING: no answer is waited for after this */
	uint64_t token;      /* of the question under way */
	uint64_t last_response_us;
	enum err error;  /* of the last question */
	uint32_t cursor; /* which of the addresses is given next */
	uint32_t addr_count;
	struct addr addrs[SEED_ADDRS_MAX];
};

struct seed_list {
	const struct discovery_config *config;
	const char *mechanism; /* its word in the sheet */
	struct rng rng;
	bool joined;              /* with anybody */
	uint64_t next_warning_us; /* when it is said that nobody was: 0 before the first wake */
	uint64_t last_token;      /* tokens given: no two lists share one */
	uint32_t count;
	struct seed *seeds;
};

/* An empty list. `which` is this list's number, for its tokens. */
void seed_list_init(struct seed_list *s, const struct discovery_config *config,
		    const char *mechanism, uint32_t list_id);
void seed_list_fini(struct seed_list *s);
/* The list is now this one; what stood in it before keeps its state. True when it changed. False, and nothing else,
 * without memory. */
bool seed_list_set(struct seed_list *s, const struct host_spec *hosts, uint32_t count,
		   uint64_t now_us);
/* The same out of a setting: targets with commas between them, checked. False without memory. */
MUST_USE bool seed_list_parse(struct seed_list *s, const char *text, uint64_t now_us);
void seed_list_wake(struct seed_list *s, uint64_t now_us, struct outbox *outbox);
void seed_list_handle_resolved(struct seed_list *s, const struct event *event,
			       struct outbox *outbox);
/* A join with `a` succeeded, and `id` was there. */
void seed_list_joined(struct seed_list *s, struct addr addr, struct id id, uint64_t now_us);
uint64_t seed_list_deadline_us(const struct seed_list *s);
void seed_list_status(const struct seed_list *s, uint64_t now_us, struct listing_builder *listing);

#endif
