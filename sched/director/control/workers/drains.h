/* Keeps an admin's drain with a machine's name. Here a drain includes a disable.
 *
 * A node that registers or is renamed gets the latest drain of its name; only `node enable` ends that.
 * While a drained worker is registered, its record holds the drain. Its removal leaves the drain
 * under the key `drain/` + name.
 *
 * A name that several machines share identifies none of them, so nothing is inherited or left behind
 * while another node of that name is in service. Nor is a drain that a worker has asked for itself:
 * a node chooses its own name, and must not be able to drain another machine. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/pending_batch.h"
#include "sched/director/model/worker_table.h"

/* Of removed workers. A new record replaces the oldest, with a warning. */
#define DRAIN_RECORDS_MAX 10000u

struct director;

extern const struct director_module drains_module;

/* Returns NULL, or why it is not known yet whether this unregistered node is drained. */
const char *drains_check_registration(const struct director *d, const struct worker_entry *worker);
/* Set the admin state of a node whose registration is about to be staged. */
void drains_inherit(struct director *d, struct worker_entry *worker, bool joins_drained);
/* Call when a registered worker may have another name than its record. Otherwise it could end a drain
 * by putting the name into service. */
void drains_check_rename(struct director *d, struct worker_entry *worker);
/* Call in the batch that deletes the worker's record. */
void drains_stage_removal(struct director *d, const struct worker_entry *worker,
			  struct pending_batch *batch);

/* Read or replace the drain that a removed worker has left. An enabled state deletes it. */
bool drains_read(const struct director *d, const char *name, struct worker_admin_state *out);
void drains_stage(struct director *d, const char *name, const struct worker_admin_state *admin,
		  struct pending_batch *batch);
/* Advance `key`, which starts empty, to the next of them. Returns false after the last. */
bool drains_next(const struct director *d, struct bytes *key, char name[NAME_MAX_LEN + 1],
		 struct worker_admin_state *out);

/* Whether an earlier machine with this worker's name is still drained. */
bool drains_have_predecessor(const struct director *d, const struct worker_entry *worker);
/* Enable all those. */
void drains_enable_predecessors(struct director *d, const struct worker_entry *worker,
				struct pending_batch *batch);
