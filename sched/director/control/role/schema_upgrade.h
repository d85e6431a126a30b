/* The schema version of the replicated state, and its upgrade once all nodes support a newer
 * one. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/shared/state/schema_version.h"

/* Ends a refusal that blames nodes of an older version. */
#define HELD_LEVEL_HINT " (an absent voter or a scheduler's max_state_level has the same effect)"

struct director;
struct pending_batch;

extern const struct director_module schema_upgrade_module;

/* Whether features of `version` may be written to the state. */
bool schema_upgrade_reached(const struct director *d, uint32_t version);

/* Record the version that the applied state has. */
void schema_upgrade_set_committed(struct director *d, uint32_t version);

/* Record the highest version that all voters and schedulers support; 0 if not all have reported. */
void schema_upgrade_set_announced(struct director *d, uint32_t version);

/* Whether the version is about to rise: no node is known to be too old for the next one, but the
 * upgrade is not committed yet, or a new director still waits for some nodes to report. This lasts
 * for seconds at most, even if the upgrade cannot be committed. */
bool schema_upgrade_is_under_way(const struct director *d);

enum level_verdict {
	LEVEL_SERVE,
	LEVEL_WAIT,         /* for the versions of the live voters */
	LEVEL_HELD_TOO_LOW, /* a live node supports or allows only a version below SCHEMA_OLDEST */
};

/* Whether a leader may serve. On state below SCHEMA_OLDEST its first batch raises the version, which
 * would stop a live node that cannot follow. A new cluster has no state to protect. */
enum level_verdict schema_upgrade_verdict(const struct director *d);

struct staged_upgrade {
	struct pending_batch *batch; /* NULL if there is none */
	uint32_t version;
	bool is_founding; /* part of a new cluster's start, and so no upgrade */
};

/* Stage the rise to SCHEMA_OLDEST, if the state is older. Call before anything else is staged. */
struct staged_upgrade schema_upgrade_to_oldest(struct director *d);
/* Stage an upgrade if the schedulers and workers allow one. */
struct staged_upgrade schema_upgrade_turn(struct director *d);

uint32_t schema_upgrade_committed(const struct director *d);
/* The highest version that this node accepts. */
uint32_t schema_upgrade_supported(const struct director *d);

/* Turn this on while a request is handled during an upgrade. */
void schema_upgrade_note_misses(struct director *d, bool is_on);
/* Whether schema_upgrade_reached() has returned false since then. */
bool schema_upgrade_has_missed_level(const struct director *d);
