/* The rows `role`, `held`, `grace` and `audit/`: refused, or read and written again to the same meaning. */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/model/audit.h"
#include "sched/director/model/role_codec.h"
#include "sched/shared/job/records/grace_record.h"
#include "sched/shared/job/records/running_time_record.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void role(struct bytes packed)
{
	struct role_record row, again;
	struct buffer b;

	if (role_record_decode(packed, &row) != OK)
		return;
	buffer_init(&b, 4096);
	must(role_record_encode(&row, &b) == OK);
	must(role_record_decode(buffer_bytes(&b), &again) == OK);
	must(id_equal(row.node, again.node) && row.outage_ms == again.outage_ms);
	must(strcmp(row.previous_name, again.previous_name) == 0);
	buffer_fini(&b);
}

static void held(struct bytes packed)
{
	struct held_record row, again;
	struct buffer b;

	if (held_record_decode(packed, &row) != OK)
		return;
	buffer_init(&b, 4096);
	must(held_record_encode(&row, &b) == OK);
	must(held_record_decode(buffer_bytes(&b), &again) == OK);
	must(id_equal(row.node, again.node) && row.expires_us == again.expires_us);
	buffer_fini(&b);
}

static void grace(struct bytes packed)
{
	struct grace_record row, again;
	struct buffer b;

	if (grace_record_decode(packed, &row) != OK)
		return;
	buffer_init(&b, 4096);
	must(grace_record_encode(&row, &b) == OK);
	must(grace_record_decode(buffer_bytes(&b), &again) == OK);
	must(row.terms.horizon_us == again.terms.horizon_us);
	must(row.terms.max_ms == again.terms.max_ms);
	buffer_fini(&b);
}

static void served(struct bytes packed)
{
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	struct served_record record, again;

	if (served_record_decode(packed, &record) != OK)
		return;
	must(served_record_encode(&record, &encoded) == OK);
	must(served_record_decode(buffer_bytes(&encoded), &again) == OK);
	must(record.wall_us == again.wall_us && record.unserved_count == again.unserved_count);
}

static void running_time(struct bytes packed)
{
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	struct running_time_record record, again;

	if (running_time_record_decode(packed, &record) != OK)
		return;
	must(running_time_record_encode(&record, &encoded) == OK);
	must(running_time_record_decode(buffer_bytes(&encoded), &again) == OK);
	must(record.time_us == again.time_us);
}

static void audit(struct bytes packed)
{
	struct audit_record row, again;
	struct buffer b;

	if (audit_record_decode(packed, &row) != OK)
		return;
	buffer_init(&b, 4096);
	must(audit_record_encode(&row, &b) == OK);
	must(audit_record_decode(buffer_bytes(&b), &again) == OK);
	must(row.uid == again.uid && strcmp(row.text, again.text) == 0);
	buffer_fini(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	role(bytes_of(data, size));
	held(bytes_of(data, size));
	grace(bytes_of(data, size));
	served(bytes_of(data, size));
	running_time(bytes_of(data, size));
	audit(bytes_of(data, size));
	return 0;
}
