/* Applies changed settings and credentials to a running node. */
#pragma once

#include "net/node/internal.h"
#include "sched/worker/health_check.h"

struct config;

/* Pass the reloadable settings to the components. */
void reload_apply(struct node *n);
/* Sign and gossip changed zone and labels once the rate limit allows. */
void reload_turn(struct node *n);
/* The same without the rate limit. A failure is logged, and keeps the previous values. */
enum err reload_update_node_info(struct node *n);
/* Apply new credentials to the links and views, and clear `trust_changed`. Must not be called from
 * inside links_step(). */
void reload_trust(struct node *n);

/* The number of job slots: the `slots` setting, or else the CPU count. */
uint32_t node_slots(const struct node *n);
/* The time after which an external store forgets an absent scheduler. */
uint64_t node_forget_scheduler_after_ms(const struct config *config);
/* The result borrows from `config`. */
struct health_check_config node_health_check(const struct config *config);
/* Detect the capacity again once the keeper runs, because its unit has no cgroup before that. */
void reload_detect_keeper_limits(struct node *n);
