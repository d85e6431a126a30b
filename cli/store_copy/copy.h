/* One copy of the cluster state, in any back end, as a migration or a restore sees it while no
 * scheduler uses it. README.md describes the protocol.
 *
 * Functions that return int print any error and return the exit code. */
#pragma once

#include "sched/shared/state/kv.h"
#include "sched/store/external/layout.h"

enum copy_state {
	COPY_EMPTY,
	COPY_STAGED, /* being written; schedulers refuse it */
	COPY_ACTIVE,
	COPY_SEALED, /* migrated away; schedulers refuse it */
};

/* What a copy consists of besides its rows. */
struct copy_identity {
	struct id store;
	struct epoch epoch;
	struct head_import import;
};

struct store_copy;

struct store_copy_ops {
	void (*close)(struct store_copy *copy);
	/* Check that no scheduler uses this active copy, and that it is complete. */
	int (*check_source)(struct store_copy *copy);
	/* Check that staging `incoming` would work, and destroy nothing unless `overwrite` is set. */
	int (*check_target)(struct store_copy *copy, const struct copy_identity *incoming,
			    bool overwrite);
	/* Load the rows from storage. On success, the caller closes `*map`. */
	int (*read)(struct store_copy *copy, struct kv **map);
	int (*stage)(struct store_copy *copy, const struct copy_identity *identity,
		     const struct kv *map);
	/* Make the seal of any migration in progress fail. Fails if this is not the active copy. */
	int (*prevent_seal)(struct store_copy *copy);
	/* These three fail if anything else has changed the copy since it was opened. */
	int (*seal)(struct store_copy *copy, struct id migration, const char *target_name);
	int (*activate)(struct store_copy *copy);
	int (*discard_staged)(struct store_copy *copy);
};

/* The first member of a back end's state. */
struct store_copy {
	const struct store_copy_ops *ops;
	const char *name; /* for messages */
	enum copy_state state;
	struct copy_identity identity;
};

void store_copy_close(struct store_copy *copy); /* accepts NULL */
/* Stage `map`, read it back and compare the checksums. */
int store_copy_stage_verified(struct store_copy *copy, const struct copy_identity *identity,
			      const struct kv *map);
struct id store_copy_random_id(void);
/* Print a line of progress at once. */
void store_copy_report(const char *format, ...) __attribute__((format(printf, 1, 2)));
