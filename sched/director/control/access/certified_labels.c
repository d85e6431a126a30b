/* Granting certified labels. */
#include "sched/director/control/access/certified_labels.h"

#include <stdio.h>

#include "core/proto/credentials.h"
#include "sched/director/control/access/access_records.h"
#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/shared/auth/certified_record.h"

static_assert(CERTIFIED_NODES_MAX > WORKER_TABLE_MAX, "some record can always be replaced");

const char *certified_labels_check_available(const struct director *d, uint8_t *code)
{
	*code = EXIT_USAGE;
	if (!d->config.credentials || !trust_is_secure(&d->config.credentials->trust))
		return "certified labels need secure mode, because with a shared key any node can "
		       "act as an admin; `witan secure` converts the cluster";
	return NULL;
}

static void make_room(struct director *d)
{
	struct state_key key = {0};
	struct bytes name, value;
	uint64_t oldest_us = UINT64_MAX;
	struct id oldest = id_none;
	uint32_t count = 0;

	while (records_next(access_records_view(d), STATE_CERTIFIED, &key, &name, &value)) {
		struct certified_record record;
		struct id node;

		count++;
		if (certified_record_decode(value, &record) != OK ||
		    record.certified_us >= oldest_us)
			continue;
		memcpy(node.b, name.data, sizeof(node.b));
		const struct worker_entry *worker = worker_table_find(&d->workers, node);

		if (!worker || !(worker->registered || worker_entry_is_attached(worker) ||
				 worker_entry_is_live(worker))) {
			oldest_us = record.certified_us;
			oldest = node;
		}
	}
	if (count < CERTIFIED_NODES_MAX)
		return;
	outbox_log(d->outbox, LOG_LEVEL_WARN,
		   "too many nodes have certified labels, dropping those of an absent one: id=%s",
		   id_text(oldest).s);
	access_records_delete(d, state_key_certified(oldest));
}

bool certified_labels_grant(struct director *d, struct id node, const char *labels,
			    const struct reply_target *reply)
{
	struct certified_record record = {0};

	if (!labels[0])
		return true;
	const bool exists = certified_record_read(access_records_view(d), node, &record);

	if (exists && strcmp(record.labels, labels) != 0) {
		reply_refuse(d, reply, EXIT_DENIED,
			     "the node already has other certified labels; use an invite without "
			     "labels, or enrol the machine as a new node");
		return false;
	}
	if (!access_records_has_space(d)) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, ERROR_STATE_FULL);
		return false;
	}
	if (!exists) {
		make_room(d);
		record.certified_us = txn_time(d);
		snprintf(record.labels, sizeof(record.labels), "%s", labels);
	}
	/* A retry writes the record again, because the first write may still fail. */
	access_records_put(d, state_key_certified(node),
			   ENCODE_RECORD(d, certified_record_encode, &record));
	return true;
}
