/* The cluster's policy: the settings that have one value for all nodes.
 *
 * The store holds it (sched/director/control/role/stored_policy.h), and net/node/node_policy.h says when
 * a node's own settings change it. Messages and records carry it as text: `lease_s=60 witnesses=any`. */
#pragma once

#include "core/config/config.h"

/* Any subset of those settings. Each member has the name and the type of its setting. */
struct policy {
	uint32_t given; /* one bit for each setting; see policy_has() */
	uint32_t public_port;
	char witnesses[sizeof(((struct config *)0)->witnesses)];
	uint32_t lease_s, kill_after_s, restart_grace_s, outage_grace_s, planned_outage_grace_s;
	uint32_t long_running_after_s, max_lost_attempts, worker_expiry_s;
	uint32_t history_jobs, history_failed_jobs, history_keep_s;
	bool share_uploads, distributed_execution;
};

struct policy_text {
	char s[POLICY_TEXT_MAX];
};

bool policy_includes(enum setting_id id);
bool policy_has(const struct policy *policy, enum setting_id id);
static inline bool policy_is_empty(const struct policy *policy)
{
	return policy->given == 0;
}

/* All values of `config`. Only those from a source of at least `lowest` count as given. */
struct policy policy_of_config(const struct config *config, enum config_origin lowest);
/* What a store without a policy takes from its director, whose own settings are `own`. That is every
 * value, except a default that turns HTTPS off: any scheduler may still ask for it. */
struct policy policy_to_found(const struct policy *own);
/* `base`, with the settings that `changes` has. */
struct policy policy_merge(const struct policy *base, const struct policy *changes);
/* The settings of `policy` that `other` lacks, or has with another value. */
struct policy policy_subtract(const struct policy *policy, const struct policy *other);
void policy_add(struct policy *policy, enum setting_id id);
/* Copy one setting into `config`, with the origin ORIGIN_CLUSTER. */
void policy_copy_to_config(const struct policy *policy, enum setting_id id, struct config *config);

/* The rules that a single setting's type does not express. `policy` must hold every value. */
MUST_USE enum err policy_check(const struct policy *policy, char error[CONFIG_ERROR_MAX]);

struct policy_text policy_format(const struct policy *policy);
/* Fails with ERR_MALFORMED, and then leaves `out` empty. */
MUST_USE enum err policy_parse(struct bytes text, struct policy *out);
