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
#include "sched/proto/files/disk_reserve.h"
#include "sched/store/store.h"

/* A twentieth of a large disk would still be plenty. */
#define LOW_DIVISOR    20u
#define LOW_BYTES_MAX  (UINT64_C(1) << 30)
#define LOW_INODES_MAX 10000u
#define FULL_INODES    16u /* a job's directory and files */

static bool lacks_bytes(const struct host_disk *disk)
{
	return disk->free_bytes < disk_full_bytes(disk->total_bytes);
}

static bool lacks_inodes(const struct host_disk *disk)
{
	return disk->total_inodes > 0 && disk->free_inodes < FULL_INODES;
}

bool host_disk_is_full(const struct node *n)
{
	return n->host && (lacks_bytes(&n->host->disk) || lacks_inodes(&n->host->disk));
}

static void list_disk(const struct node *n, struct problem_list *list)
{
	const struct host_disk *disk = &n->host->disk;
	const char *path = n->host->data_dir;

	if (disk->failure)
		problem_add(list, PROBLEM_DATA_DIR_FAILED, "", "the file system of %s %s", path,
			    disk->failure);
	if (lacks_bytes(disk))
		problem_add(list, PROBLEM_DISK_FULL, "", "the disk of %s is full", path);
	else if (disk->free_bytes < min_u64(disk->total_bytes / LOW_DIVISOR, LOW_BYTES_MAX))
		problem_add(list, PROBLEM_DISK_LOW, "", "the disk of %s has %" PRIu64 " MiB left",
			    path, disk->free_bytes >> 20);
	if (lacks_inodes(disk))
		problem_add(list, PROBLEM_INODES_FULL, "", "the disk of %s has no free inodes",
			    path);
	else if (disk->free_inodes < min_u64(disk->total_inodes / LOW_DIVISOR, LOW_INODES_MAX))
		problem_add(list, PROBLEM_INODES_LOW, "",
			    "the disk of %s has %" PRIu64 " inodes left", path, disk->free_inodes);
}

/* The log's current segment is allocated in advance, so a replica outlives a full disk for a while. */
static void list_store_reserve(const struct node *n, struct problem_list *list)
{
	const struct host_disk *disk = &n->host->disk;
	const enum store_state state = store_status(n->store).state;
	const bool fits_segment = disk->total_bytes == 0 || disk->free_bytes >= WAL_FILE_MAX;

	if (n->embedded && state != STORE_EMPTY && state != STORE_FAULT &&
	    (!fits_segment || lacks_inodes(disk)))
		problem_add(list, PROBLEM_STORE_RESERVE, "",
			    "the disk has no room for another log segment, so its replica stops "
			    "once the reserved space is used up");
}

static void list_host(const struct node *n, struct problem_list *list)
{
	const struct host_status *host = n->host;

	list_disk(n, list);
	list_store_reserve(n, list);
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

void host_list_problems(struct node *n, struct problem_list *list)
{
	const struct addr clone = swim_conflict_addr(n->views[VIEW_ALL]);
	const char *mechanism;
	const char *failure = discovery_failure(n->discovery, &mechanism);

	if (failure)
		problem_add(list, PROBLEM_DISCOVERY_FAILED, "", "%s: %s", mechanism, failure);
	if (n->host)
		list_host(n, list);
	if (n->https)
		list_https(n, list);
	if (!addr_is_none(clone))
		problem_add(list, PROBLEM_CLONED, "", "the node at %s has the same identity",
			    addr_text(clone).s);
}
