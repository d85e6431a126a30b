/* Serves `witan label`: keeps the label overrides (core/config/label_overrides.h) in the data
 * directory.
 *
 * Changes run one at a time. Each is written and synced, then gossiped, and then answered. */
#pragma once

#include <sys/queue.h>

#include "core/machine/disk.h"
#include "core/machine/event.h"
#include "core/proto/rpc.h"

struct node;

struct live_labels {
	char *overrides; /* as on disk; never NULL */
	char *writing;   /* the result of the first change, while it is written */
	STAILQ_HEAD(, label_change) changes; /* not answered yet */
	uint32_t change_count;
};

/* Load the overrides, and put the labels in effect into the node info, which is not signed yet. */
MUST_USE enum err live_labels_init(struct node *n, const struct disk_reader *disk, char error[200]);
void live_labels_fini(struct live_labels *labels);
/* Handle RPC_LABELS or RPC_LABELS_CHANGE. */
void live_labels_handle_request(struct node *n, const struct event *event,
				const struct rpc_request *request);
/* Handle the EVENT_DISK of a change. */
void live_labels_handle_write(struct node *n, const struct event *event);
