/* The transitions of a worker's admin state, and the codecs of the records that hold it. */
#include "sched/shared/job/records/worker_record.h"

#include "core/base/state_table.h"
#include "sched/shared/proto/protocol_fields.h"

/* An action can be repeated, so each mode may also follow itself. */
static const unsigned allowed_next[] = {
	[WORKER_ADMIN_ENABLED] = STATE(WORKER_ADMIN_DISABLED) | STATE(WORKER_ADMIN_DRAINING),
	[WORKER_ADMIN_DISABLED] =
		STATE(WORKER_ADMIN_ENABLED) | STATE(WORKER_ADMIN_DISABLED_DRAINING),
	[WORKER_ADMIN_DRAINING] =
		STATE(WORKER_ADMIN_ENABLED) | STATE(WORKER_ADMIN_DISABLED_DRAINING),
	[WORKER_ADMIN_DISABLED_DRAINING] = STATE(WORKER_ADMIN_ENABLED),
};

static void move_to(struct worker_admin_state *admin, enum worker_admin_mode next)
{
	if (next != admin->mode)
		must_allow_move(allowed_next, admin->mode, next);
	admin->mode = next;
}

void worker_admin_drain(struct worker_admin_state *admin)
{
	move_to(admin, worker_admin_is_disabled(admin) ? WORKER_ADMIN_DISABLED_DRAINING
						       : WORKER_ADMIN_DRAINING);
}

void worker_admin_disable(struct worker_admin_state *admin)
{
	move_to(admin, worker_admin_is_draining(admin) ? WORKER_ADMIN_DISABLED_DRAINING
						       : WORKER_ADMIN_DISABLED);
}

void worker_admin_enable(struct worker_admin_state *admin)
{
	move_to(admin, WORKER_ADMIN_ENABLED);
	admin->drain_deadline_us = 0;
	admin->reason[0] = '\0';
	admin->author = (struct worker_admin_author){0};
}

/* --- Codecs --- */

#define FIELDS_AUTHOR(author)                                                                      \
	FIELD_U64(author.time_us), FIELD_U32(author.uid), FIELD_STR(author.name),                  \
		FIELD_BOOL(author.is_worker)

/* A worker's record stores the mode as two booleans. */
static void pack_disabled(struct pack *p, const struct worker_admin_state *admin)
{
	pack_bool(p, worker_admin_is_disabled(admin));
}

static void unpack_disabled(struct unpack *u, struct worker_admin_state *out)
{
	if (unpack_bool(u))
		worker_admin_disable(out);
}

static void pack_draining(struct pack *p, const struct worker_admin_state *admin)
{
	pack_bool(p, worker_admin_is_draining(admin));
}

static void unpack_draining(struct unpack *u, struct worker_admin_state *out)
{
	if (unpack_bool(u))
		worker_admin_drain(out);
}

CODEC_TYPE(disabled_flag, struct worker_admin_state, pack_disabled, unpack_disabled);
CODEC_TYPE(draining_flag, struct worker_admin_state, pack_draining, unpack_draining);

static bool is_absent(const void *record)
{
	return ((const struct worker_record *)record)->absence.since_us != 0;
}

static bool has_capacity(const void *record)
{
	return resources_any(&((const struct worker_record *)record)->capacity);
}

static bool has_reboot(const void *record)
{
	return ((const struct worker_record *)record)->reboot.state != REBOOT_NONE;
}

CODEC_TYPE(reboot, struct worker_reboot, worker_reboot_pack, worker_reboot_unpack);

static enum err normalize_absence(struct worker_record *worker)
{
	worker->absence.left = worker->absence.left && is_absent(worker);
	return OK;
}

CODEC_CHECKED(worker_record, normalize_absence,
	      FIELD_STR(name),
	      FIELD_FIXED(machine_boot),
	      FIELD_U64(registered_us),
	      FIELDS_OPTIONAL(FIELD_CUSTOM(admin, disabled_flag),
			      FIELD_CUSTOM(admin, draining_flag),
			      FIELD_U64(admin.drain_deadline_us),
			      FIELD_U32(admin.restart_grace_ms)),
	      FIELDS_IF(is_absent, FIELD_U64(absence.since_us), FIELD_BOOL(absence.left)),
	      FIELDS_IF(has_capacity, FIELD_CUSTOM(capacity, resources)),
	      FIELDS_IF_SET(FIELD_U32(extension_ms)),
	      FIELDS_IF_SET(FIELD_STR(admin.reason), FIELD_BOOL(is_working_scheduler)),
	      FIELDS_IF_SET(FIELDS_AUTHOR(admin.author)),
	      FIELDS_IF(has_reboot, FIELD_CUSTOM(reboot, reboot)),
	      FIELDS_IF_SET(FIELD_BOOL(extends_own_for_outage)));

static enum err check_drain(const struct drain_record *drain)
{
	return drain->admin.mode == WORKER_ADMIN_ENABLED ? ERR_MALFORMED : OK;
}

CODEC_CHECKED(drain_record, check_drain,
	      FIELD_ENUM(admin.mode, WORKER_ADMIN_MODE_COUNT),
	      FIELD_STR(admin.reason),
	      FIELDS_AUTHOR(admin.author));
