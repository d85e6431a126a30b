/* A list of targets known in advance: seeds, names of dns_names, lines of a file. Plain addresses are given as they are;
 * names are resolved, again before each try.
 *
 * One target:
 *                  its time has come (seed_try), a name
 *   SEED_WAITING ----------------------------------------> SEED_ASKING
 *        ^                                                      |
 *        +--- RESOLVED (static_resolved), or no answer in time -+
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
	16u               /* kept of one answer, from a random one on: the next one brings others */
#define SEED_GIVEN_MAX 4u /* of them, in one try: the next try goes on behind them */

_Static_assert(SEEDS_MAX *SEED_GIVEN_MAX <= CANDIDATES_MAX, "a round of seeds is within its bound");

enum seed_state { SEED_WAITING, SEED_ASKING };

struct seed {
	struct target target;
	enum seed_state state;
	bool joined;      /* a join with one of its addresses succeeded */
	bool self;        /* ... and it was with ourselves */
	uint32_t wait_ms; /* longest wait before the next try */
	uint64_t due_us;  /* WAITING: next try; ASKING: no answer is waited for after this */
	uint64_t token;   /* of the question under way */
	uint64_t answered_us;
	enum err error; /* of the last question */
	uint32_t next;  /* which of the addresses is given next */
	uint32_t count;
	struct addr addr[SEED_ADDRS_MAX];
};

struct statics {
	const struct discovery_config *config;
	const char *mechanism; /* its word in the sheet */
	struct rng rng;
	bool joined;        /* with anybody */
	uint64_t say_us;    /* when it is said that nobody was: 0 before the first wake */
	uint64_t questions; /* tokens given: no two lists share one */
	uint32_t count;
	struct seed *seed;
};

/* An empty list. `which` is this list's number, for its tokens. */
void static_init(struct statics *s, const struct discovery_config *config, const char *mechanism,
		 uint32_t which);
void static_fini(struct statics *s);
/* The list is now this one; what stood in it before keeps its state. True when it changed. False, and nothing else,
 * without memory. */
bool static_set(struct statics *s, const struct target *list, uint32_t count, uint64_t now_us);
/* The same out of a setting: targets with commas between them, checked. False without memory. */
MUST_USE bool static_read(struct statics *s, const char *text, uint64_t now_us);
void static_wake(struct statics *s, uint64_t now_us, struct outbox *outbox);
void static_resolved(struct statics *s, const struct event *event, struct outbox *outbox);
/* A join with `a` succeeded, and `id` was there. */
void static_joined(struct statics *s, struct addr a, struct id id, uint64_t now_us);
uint64_t static_deadline_us(const struct statics *s);
void static_sheet(const struct statics *s, uint64_t now_us, struct sheet *sheet);

#endif
