/* The codec for worker records. */
#include "sched/job/worker_record.h"

#include "sched/proto/protocol_fields.h"

static bool is_absent(const void *record)
{
	return ((const struct worker_record *)record)->absence.since_us != 0;
}

static bool has_capacity(const void *record)
{
	return resources_any(&((const struct worker_record *)record)->capacity);
}

static enum err normalize_absence(struct worker_record *worker)
{
	worker->absence.left = worker->absence.left && is_absent(worker);
	return OK;
}

CODEC_CHECKED(worker_record, normalize_absence,
	      FIELD_STR(name),
	      FIELD_FIXED(machine_boot),
	      FIELD_U64(registered_us),
	      FIELDS_OPTIONAL(FIELD_BOOL(admin.disabled),
			      FIELD_BOOL(admin.draining),
			      FIELD_U64(admin.drain_deadline_us),
			      FIELD_U32(admin.restart_grace_ms)),
	      FIELDS_IF(is_absent, FIELD_U64(absence.since_us), FIELD_BOOL(absence.left)),
	      FIELDS_IF(has_capacity, FIELD_CUSTOM(capacity, resources)),
	      FIELDS_IF_SET(FIELD_U32(extension_ms)),
	      FIELDS_IF_SET(FIELD_STR(admin.reason), FIELD_BOOL(is_working_scheduler)));
