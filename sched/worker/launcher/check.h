/* The launcher's decisions: whether an order is authentic, and which accounts it may use. */
#pragma once

#include "sched/shared/proto/messages/hook_order.h"
#include "sched/shared/proto/messages/launcher_protocol.h"
#include "sched/shared/proto/messages/worker_protocol.h"

/* From root-owned files and the kernel. */
struct launch_policy {
	struct launcher_trust trust;
	uint8_t machine_boot[16];
	/* Unix time; not 0 if a container has its own boot id, which the agent's sandbox hides. */
	uint64_t container_started_s;
	bool allows_accounts; /* job_account = submitter */
	bool allows_root;     /* job_root */
	bool allows_reboot;   /* reboot_command */
	uint32_t min_uid;     /* job_min_uid */
	uint32_t node_uid;    /* the user of the agent and the keeper */
};

/* Borrows from the encoded order. */
struct checked_launch {
	struct launch_order order;
	struct launch_ticket ticket;
	struct assignment assignment; /* only the members of launch_description_encode() */
};

/* Each returns NULL if it accepts, and otherwise the reason as a static string. */

/* Whether a scheduler permitted exactly this, on this node and now. Replays pass. */
const char *launch_check_order(const struct launch_policy *policy, struct bytes order,
			       uint64_t now_s, struct checked_launch *out);
/* The same for an encoded struct reboot_message, which the settings must allow too. */
const char *launch_check_reboot(const struct launch_policy *policy, struct bytes order,
				uint64_t now_s, struct launch_ticket *out);
/* Whether the settings allow the ticket's account, before it is looked up. */
const char *launch_check_account(const struct launch_policy *policy,
				 const struct launch_ticket *ticket);
/* Whether they allow the uid that its name has here. */
const char *launch_check_uid(const struct launch_policy *policy, const struct launch_ticket *ticket,
			     uint32_t uid);
/* Whether a scheduler described this attempt for the hooks of this node, and now. Replays pass. */
const char *launch_check_hook(const struct launch_policy *policy, const struct hook_order *order,
			      uint64_t now_s, struct launch_ticket *out);
