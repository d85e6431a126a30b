/* Creates the files of an embedded store from a restored map. They describe the generation after
 * the backup's, with one node as its only voter, so the usual rules supersede older replicas. */
#pragma once

#include "core/machine/effect.h"
#include "sched/shared/state/backup_file.h"
#include "sched/store/raft/generation.h"

struct embedded_import {
	const struct kv *map;
	struct backup_origin origin;
	const struct generation *parent; /* if set, takes the place of `origin` */
	bool is_lossless;                /* a migration: the map has every acknowledged change */
	const uint8_t *store_key;
	struct id node;
	struct id voter;         /* random */
	struct id generation_id; /* random */
	uint32_t uid;            /* the operator */
	uint64_t wall_us;

	/* Carry out an APPEND, SYNC or REMOVE of a file under "store/", which starts empty. */
	enum err (*write)(void *context, const struct effect *effect);
	void *context;
};

/* Returns the first error of `write`, or ERR_FULL if no generation number is left. */
MUST_USE enum err embedded_import(const struct embedded_import *import);
