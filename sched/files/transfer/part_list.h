/* The lists of the most recently used roots, in memory. */
#pragma once

#include "sched/files/transfer/internal.h"
#include "sched/shared/proto/files/part_order.h"

struct part_list {
	struct blob_id root;
	struct buffer content;
	struct blob_parts parts; /* its count is 0 if the root is invalid */
	uint16_t *order;         /* see part_order() */
	uint64_t used_us;

	/* A pass checks each file once, so it ends however slow the disk is. */
	uint64_t pass_started_us, wanted_us;
	bool pass_ended;

	/* Many jobs can have the same root. These save repeating the work for each. */
	uint64_t state_version;
	enum blob_state state;
	struct part_progress progress;
	uint64_t scan_started_us;
	enum blob_need scanned_need;
};

/* NULL unless it is loaded. The result is valid until the next load. */
struct part_list *part_list_find(const struct transfer *t, const struct blob_id *root);
/* Remember the list in a root's verified content. */
void part_list_load(struct transfer *t, const struct blob_id *root, struct bytes content);
/* The parts, and then the root. */
struct blob_id part_list_member(const struct part_list *list, uint32_t index);
void part_lists_fini(struct transfer *t);
