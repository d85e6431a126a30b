/* What a store back end implements. Users of the store include store.h instead.
 *
 * A back end makes `struct store` the first member of its own state and provides its own
 * constructor. Like every core it does no I/O: it reaches disks, peers and external services
 * through outbox effects, and receives the results as events. */
#pragma once

#include "sched/store/store.h"

/* All operations are required. store.h states their contracts. */
struct store_ops {
	void (*close)(struct store *store);
	void (*step)(struct store *store, const struct event *event, struct outbox *outbox);
	void (*turn)(struct store *store, uint64_t now_us, uint64_t wall_us, struct outbox *outbox);
	uint64_t (*deadline_us)(const struct store *store);
	const struct kv *(*map)(const struct store *store);
	struct store_status (*status)(const struct store *store);
	void (*describe)(const struct store *store, uint64_t now_us, struct store_description *out);
};

struct store {
	const struct store_ops *ops;
};

/* The contents of the last NOTIFY_STANDBYS, if `notified`. */
struct standby_report {
	struct standby list[STORE_REPLICAS_MAX];
	uint32_t count;
	bool has_quorum;
	bool notified;
};

/* Send NOTIFY_STANDBYS if anything in it differs from `last`, and update that. */
void store_report_standbys(struct standby_report *last, const struct standby *list, uint32_t count,
			   bool has_quorum, struct outbox *outbox);
