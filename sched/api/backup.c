/* The codecs for RPC_BACKUP. */
#include "sched/api/backup.h"

#include "core/base/codec.h"
#include "core/base/limits.h"

CODEC(backup_request,
      FIELD_U64(session),
      FIELD_U64(offset),
      FIELDS_IF_SET(FIELD_BOOL(with_files)));

CODEC(backup_response,
      FIELD_U64(session),
      FIELD_BOOL(is_last),
      FIELD_BIN(data, FRAME_MAX),
      FIELDS_IF_SET(FIELD_BOOL(needs_files)),
      FIELDS_IF_SET(FIELD_BIN(files, FRAME_MAX), FIELD_BIN(file_key, FRAME_MAX)));
