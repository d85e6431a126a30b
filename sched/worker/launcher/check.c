/* Checks of a launch order. */
#include "sched/worker/launcher/check.h"

#include "sched/shared/proto/exec/node_name.h"
#include "sched/shared/proto/messages/reboot_protocol.h"

#define NOBODY_UID 65534u
#define NO_UID_16  65535u

static bool is_from_this_boot(const struct launch_policy *policy,
			      const struct launch_ticket *ticket)
{
	return memcmp(ticket->machine_boot, policy->machine_boot, sizeof(ticket->machine_boot)) ==
		       0 ||
	       (policy->container_started_s != 0 && ticket->issued_s > policy->container_started_s);
}

/* Whether a scheduler permitted something on this node and now. */
static const char *check_ticket(const struct launch_policy *policy, struct bytes encoded,
				uint64_t now_s, struct launch_ticket *ticket)
{
	if (launch_ticket_open(encoded, policy->trust.ca_key, ticket) != OK)
		return "the launch ticket is not signed by the cluster in " LAUNCHER_TRUST_FILE;
	if (!id_equal(ticket->node, policy->trust.node))
		return "the launch ticket is for another node than the one in " LAUNCHER_TRUST_FILE;
	if (!is_from_this_boot(policy, ticket))
		return "the launch ticket is from before this machine's reboot";
	if (now_s >= ticket->expires_s)
		return "the launch ticket has expired; compare this node's clock with the "
		       "director's";
	if (ticket->issued_s > now_s + LAUNCH_TICKET_LIFETIME_S)
		return "the launch ticket is not valid yet; compare this node's clock with the "
		       "director's";
	return NULL;
}

const char *launch_check_order(const struct launch_policy *policy, struct bytes order,
			       uint64_t now_s, struct checked_launch *out)
{
	const struct launch_ticket *ticket = &out->ticket;
	uint8_t digest[LAUNCH_DIGEST_SIZE];

	if (launch_order_decode(order, &out->order) != OK)
		return "the launch order is malformed";
	const char *reason = check_ticket(policy, out->order.ticket, now_s, &out->ticket);

	if (reason != NULL)
		return reason;
	launch_digest(out->order.description, digest);
	if (memcmp(digest, ticket->digest, sizeof(digest)) != 0)
		return "the job differs from the one in its launch ticket";
	if (launch_description_decode(out->order.description, &out->assignment) != OK)
		return "this version of " LAUNCHER_PROGRAM " cannot read the job";
	if (out->order.node_name[0] == '\0') /* it would change the meaning of a path */
		strcpy(out->order.node_name, "_");
	node_name_sanitize(out->order.node_name);
	return NULL;
}

const char *launch_check_reboot(const struct launch_policy *policy, struct bytes order,
				uint64_t now_s, struct launch_ticket *out)
{
	struct reboot_message message;
	uint8_t digest[LAUNCH_DIGEST_SIZE];

	if (reboot_message_decode(order, &message) != OK)
		return "the order to reboot is malformed";
	const char *reason = check_ticket(policy, message.ticket, now_s, out);

	if (reason != NULL)
		return reason;
	/* The director would never see the new boot, and would order one reboot after another. */
	if (memcmp(out->machine_boot, policy->machine_boot, sizeof(out->machine_boot)) != 0)
		return "the agent cannot see this container's boot id, so no reboot could be "
		       "confirmed";
	reboot_digest(message.serial, digest);
	if (memcmp(digest, out->digest, sizeof(digest)) != 0)
		return "the launch ticket is not for this reboot";
	return policy->allows_reboot ? NULL : "this worker has no reboot_command";
}

static bool is_for_root(const struct launch_ticket *ticket)
{
	return strcmp(ticket->account, ROOT_ACCOUNT) == 0;
}

const char *launch_check_account(const struct launch_policy *policy,
				 const struct launch_ticket *ticket)
{
	if (is_for_root(ticket) && !ticket->admin)
		return "only an admin may run a job as root";
	if (is_for_root(ticket))
		return policy->allows_root ? NULL
					   : "this worker runs no jobs as root (see job_root)";
	if (!policy->allows_accounts)
		return "this worker runs no jobs as their submitters (see job_account)";
	if (ticket->account[0] == '\0')
		return "the submitter has no Unix account; an admin can link one with `witan user "
		       "link`";
	return NULL;
}

const char *launch_check_uid(const struct launch_policy *policy, const struct launch_ticket *ticket,
			     uint32_t uid)
{
	if (is_for_root(ticket))
		return uid == 0 ? NULL : "does not have uid 0 on this worker";
	if (uid == 0 || uid < policy->min_uid || uid == policy->node_uid || uid == NOBODY_UID ||
	    uid == NO_UID_16 || uid == UINT32_MAX)
		return "is a system account on this worker (see job_min_uid)";
	return NULL;
}

const char *launch_check_hook(const struct launch_policy *policy, const struct hook_order *order,
			      uint64_t now_s, struct launch_ticket *out)
{
	uint8_t digest[LAUNCH_DIGEST_SIZE];
	struct hook_job job;

	if (order->ticket.len == 0)
		return "the director signed no ticket for the hook";
	const char *reason = check_ticket(policy, order->ticket, now_s, out);

	if (reason != NULL)
		return reason;
	launch_digest(order->job, digest);
	if (memcmp(digest, out->digest, sizeof(digest)) != 0)
		return "the job differs from the one in its launch ticket";
	return hook_job_decode(order->job, &job) == OK ? NULL
						       : "the launch ticket is not for a hook";
}
