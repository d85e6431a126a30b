/* Turns what the drivers, discovery and gossip know of this machine into problems. */
#include "net/node/host_problems.h"

#include <inttypes.h>
#include <stdio.h>

#include "core/base/minmax.h"
#include "core/base/text.h"
#include "core/proto/https_status.h"
#include "discovery/discovery.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "sched/store/store.h"

uint64_t host_spare_bytes(const struct node *n)
{
	return n->host ? host_disk_spare_bytes(&n->host->disk) : UINT64_MAX;
}

bool host_disk_is_full(const struct node *n)
{
	return n->host && host_disk_lacks_room(&n->host->disk);
}

/* The log's current segment is allocated in advance, so a replica outlives a full disk for a while. */
static void list_store_reserve(const struct node *n, struct problem_list *list)
{
	const struct host_disk *disk = &n->host->disk;
	const enum store_state state = store_status(n->store).state;
	const bool fits_segment = disk->total_bytes == 0 || disk->free_bytes >= WAL_FILE_MAX;
	const bool is_quota = fits_segment ? disk->has_inode_quota : disk->has_byte_quota;

	if (n->embedded && state != STORE_EMPTY && state != STORE_FAULT &&
	    (!fits_segment || host_disk_lacks_inodes(disk)))
		problem_add(list, PROBLEM_STORE_RESERVE, "",
			    "the %s has no room for another log segment, so its replica stops "
			    "once the reserved space is used up",
			    is_quota ? "disk quota" : "disk");
}

static void list_host(const struct node *n, struct problem_list *list)
{
	const struct host_status *host = n->host;

	host_disk_list_problems(&host->disk, host->data_dir, list);
	list_store_reserve(n, list);
	if (host->dropped_dir[0] != '\0')
		problem_add(list, PROBLEM_STATE_DROPPED, "", "%s; they are in %s/%s",
			    problem_describe(PROBLEM_STATE_DROPPED)->problem, host->data_dir,
			    host->dropped_dir);
	if (host->config_error[0] != '\0')
		problem_add(list, PROBLEM_CONFIG_INVALID, "",
			    "it can neither reload nor restart: %s", host->config_error);
	if (host->lacks_address)
		problem_add_plain(list, PROBLEM_ADDRESS_LOST, "");
	if (host->lacks_descriptors)
		problem_add_plain(list, PROBLEM_NO_DESCRIPTORS, "");
	if (host->drops_log_entries)
		problem_add_plain(list, PROBLEM_LOG_FAILING, "");
}

static void list_https(const struct node *n, struct problem_list *list)
{
	const struct https_status *https = n->https;
	struct problem *problem;

	if (https->state == HTTPS_FAILED && !https->failure_is_warning)
		problem_add(list, PROBLEM_HTTPS_FAILED, "", "%s", https->error);
	if (https->state != HTTPS_LISTENING)
		return;
	if (https->error[0] != '\0') {
		problem = problem_add(list, PROBLEM_HTTPS_FAILED, "", "%s", https->error);
		snprintf(problem->remedy, sizeof(problem->remedy),
			 "correct this, then reload the scheduler");
	}
	if (https_status_expires_soon(https, n->wall_us)) {
		problem = problem_add(list, PROBLEM_CERTIFICATE_EXPIRING, "",
				      "the certificate is valid only until %s",
				      text_time(https->expires_us).s);
		problem->deadline_us = https->expires_us;
	}
}

/* A node that has met nobody lacks a store or a director for that reason. Their usual remedies would
 * send the user to a cluster that may be well. */
static void blame_seeds(const struct node *n, struct problem_list *list)
{
	char seeds[DISCOVERY_ERROR_MAX];

	if (!discovery_describe_failed_seeds(n->discovery, seeds))
		return;
	for (uint32_t i = 0; i < list->count; i++) {
		struct problem *problem = &list->items[i];

		if (problem->kind != PROBLEM_NO_STORE && problem->kind != PROBLEM_NO_DIRECTOR &&
		    problem->kind != PROBLEM_ISOLATED)
			continue;
		text_append(problem->detail, sizeof(problem->detail),
			    "; it can join none of its seeds: %s", seeds);
		snprintf(problem->remedy, sizeof(problem->remedy),
			 "if those machines have been replaced, set `seeds` to the addresses of "
			 "current members; otherwise start them, or run `witan doctor`");
	}
}

void host_list_problems(struct node *n, struct problem_list *list)
{
	const struct addr clone = swim_conflict_addr(n->views[VIEW_ALL]);
	const char *mechanism;
	const char *failure = discovery_failure(n->discovery, &mechanism);

	if (failure)
		problem_add(list, PROBLEM_DISCOVERY_FAILED, "", "%s: %s", mechanism, failure);
	blame_seeds(n, list);
	if (n->host)
		list_host(n, list);
	if (n->https)
		list_https(n, list);
	if (!addr_is_none(clone))
		problem_add(list, PROBLEM_CLONED, "", "the node at %s has the same identity",
			    addr_text(clone).s);
}
