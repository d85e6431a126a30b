/* The encoding of a job's output files, warning and check. */
#include "sched/shared/proto/exec/supervision.h"

#include "core/base/codec.h"
#include "core/base/signal_name.h"

CODEC_TABLE(supervision, supervision,
	    FIELD_TEXT(stdout_path, OUTPUT_PATH_MAX),
	    FIELD_TEXT(stderr_path, OUTPUT_PATH_MAX),
	    FIELD_U64(warn_after_ms),
	    FIELD_U32_IN(warn_signal, 0, SIGNAL_NAME_COUNT - 1),
	    FIELDS_IF_SET(FIELD_BOOL(overlays_upload), FIELD_STR(owner)),
	    FIELDS_IF_SET(FIELD_TEXT(check, JOB_CHECK_MAX)));

bool supervision_any(const struct supervision *supervision)
{
	return supervision->stdout_path.len > 0 || supervision->stderr_path.len > 0 ||
	       supervision->warn_after_ms > 0 || supervision->overlays_upload ||
	       supervision->check.len > 0;
}

void supervision_encode(struct pack *p, const struct supervision *supervision)
{
	codec_pack(p, supervision_table(), supervision);
}

void supervision_decode(struct unpack *u, struct supervision *out)
{
	codec_unpack(u, supervision_table(), out);
}
