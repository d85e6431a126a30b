/* The codec for worker records. */
#include "sched/job/worker_record.h"

#include <string.h>

#include "core/base/pack.h"

enum {
	WORKER_FIELDS = 3, /* the oldest records have no admin state */
	WORKER_ADMIN_FIELDS = WORKER_FIELDS + 4,
	WORKER_ABSENCE_FIELDS = WORKER_ADMIN_FIELDS + 2,
};

enum err worker_record_encode(const struct worker_record *worker, struct buffer *out)
{
	const bool with_capacity = resources_any(&worker->capacity);
	const bool with_absence = with_capacity || worker->absence.since_us != 0;
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, with_absence ? WORKER_ABSENCE_FIELDS + with_capacity : WORKER_ADMIN_FIELDS);
	pack_str(&p, worker->name);
	pack_bin(&p, bytes_of(worker->machine_boot, sizeof(worker->machine_boot)));
	pack_u64(&p, worker->registered_us);
	pack_bool(&p, worker->admin.disabled);
	pack_bool(&p, worker->admin.draining);
	pack_u64(&p, worker->admin.drain_deadline_us);
	pack_u64(&p, worker->admin.restart_grace_ms);
	if (with_absence) {
		pack_u64(&p, worker->absence.since_us);
		pack_bool(&p, worker->absence.left);
	}
	if (with_capacity)
		resources_encode(&p, &worker->capacity);
	return pack_err(&p);
}

enum err worker_record_decode(struct bytes record, struct worker_record *out)
{
	struct unpack u;
	struct worker_record worker = {.admin = {0}};
	struct bytes boot;
	uint32_t n, known = WORKER_FIELDS;

	unpack_init(&u, record);
	n = unpack_array(&u, WORKER_FIELDS);
	unpack_str(&u, worker.name, sizeof(worker.name));
	boot = unpack_bin(&u, sizeof(worker.machine_boot));
	worker.registered_us = unpack_u64(&u);
	if (boot.len != sizeof(worker.machine_boot))
		unpack_fail(&u, ERR_MALFORMED);
	if (n >= WORKER_ADMIN_FIELDS) {
		worker.admin.disabled = unpack_bool(&u);
		worker.admin.draining = unpack_bool(&u);
		worker.admin.drain_deadline_us = unpack_u64(&u);
		worker.admin.restart_grace_ms = unpack_u32(&u);
		known = WORKER_ADMIN_FIELDS;
	}
	if (n >= WORKER_ABSENCE_FIELDS) {
		worker.absence.since_us = unpack_u64(&u);
		worker.absence.left = unpack_bool(&u) && worker.absence.since_us != 0;
		known = WORKER_ABSENCE_FIELDS;
	}
	if (n > WORKER_ABSENCE_FIELDS) {
		resources_decode(&u, &worker.capacity);
		known++;
	}
	if (unpack_end(&u, n - known) != OK)
		return unpack_err(&u);
	memcpy(worker.machine_boot, boot.data, boot.len);
	*out = worker;
	return OK;
}
