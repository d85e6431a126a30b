/* The codec of the message. */
#include "sched/shared/proto/messages/keeper_status.h"

#include <string.h>

#include "core/base/codec.h"

static enum err check_type(const struct keeper_status *message)
{
	return message->type == KEEPER_STATUS ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(keeper_status, check_type,
	      FIELD_U32(type),
	      FIELD_U64(measurement),
	      FIELD_U64(free_bytes),
	      FIELD_U64(job_bytes),
	      FIELD_ID(filler.job),
	      FIELD_U64(filler.bytes),
	      FIELD_U64(filler.inodes),
	      FIELD_STR(launcher_disk.path),
	      FIELD_U64(launcher_disk.total_bytes),
	      FIELD_U64(launcher_disk.free_bytes),
	      FIELD_U64(launcher_disk.total_inodes),
	      FIELD_U64(launcher_disk.free_inodes),
	      FIELD_BOOL(launcher_disk.is_read_only),
	      FIELD_ID(launcher_disk.filler.job),
	      FIELD_U64(launcher_disk.filler.bytes),
	      FIELD_U64(launcher_disk.filler.inodes),
	      FIELD_STR(exposed_file),
	      FIELD_ID(stuck_job),
	      FIELDS_IF_SET(FIELD_BOOL(is_short_of_memory), FIELD_BOOL(launcher_disk.has_byte_quota),
			    FIELD_BOOL(launcher_disk.has_inode_quota)),
	      FIELDS_IF_SET(FIELD_ID(blocked_job)));

static bool fillers_equal(const struct disk_filler *a, const struct disk_filler *b)
{
	return id_equal(a->job, b->job) && a->bytes == b->bytes && a->inodes == b->inodes;
}

/* The other members change only with `measurement`. */
bool keeper_status_equal(const struct keeper_status *a, const struct keeper_status *b)
{
	return a->type == b->type && id_equal(a->stuck_job, b->stuck_job) &&
	       id_equal(a->blocked_job, b->blocked_job) &&
	       a->is_short_of_memory == b->is_short_of_memory && a->measurement == b->measurement &&
	       a->launcher_disk.free_bytes == b->launcher_disk.free_bytes &&
	       a->launcher_disk.total_bytes == b->launcher_disk.total_bytes &&
	       a->launcher_disk.free_inodes == b->launcher_disk.free_inodes &&
	       a->launcher_disk.is_read_only == b->launcher_disk.is_read_only &&
	       a->launcher_disk.has_byte_quota == b->launcher_disk.has_byte_quota &&
	       a->launcher_disk.has_inode_quota == b->launcher_disk.has_inode_quota &&
	       fillers_equal(&a->launcher_disk.filler, &b->launcher_disk.filler) &&
	       strcmp(a->launcher_disk.path, b->launcher_disk.path) == 0 &&
	       strcmp(a->exposed_file, b->exposed_file) == 0;
}
