/* Keeps the record `policy`, and the members of `d->config` that follow from it.
 *
 * The first director that finds no record at level SCHEMA_POLICY stores its own settings. Until then,
 * each director uses its own, but a standby that only holds the role stores none and deletes no history.
 * Workers get the policy when they attach, and attach again when it changes.
 *
 * Invariants:
 *  1. A value takes effect only once its record is applied, so every later director knows it.
 *  2. The record's lease, or else its `former_lease_s`, covers every lease that has not expired.
 *  3. Without a record, a director cannot know its predecessor's lease. So a worker gets new jobs only
 *     if its own lease_s is the director's, and never a longer lease than its own. */
#pragma once

#include "core/config/policy.h"
#include "sched/director/control/module.h"
#include "sched/director/model/pending_batch.h"

extern const struct director_module stored_policy_module;

/* Call when the record or this node's own settings have changed. */
void stored_policy_refresh(struct director *d);
/* The stored settings as text, borrowed from the map. Empty if there are none. */
struct bytes stored_policy_text(const struct director *d);
/* The policy after `changes`, with every value. */
struct policy stored_policy_with(const struct director *d, const struct policy *changes);
bool stored_policy_has(const struct director *d, const struct policy *changes);

/* Whether a record is being committed. No other may be staged meanwhile. */
bool stored_policy_is_changing(const struct director *d);
struct pending_batch *stored_policy_stage(struct director *d, const struct policy *policy);
