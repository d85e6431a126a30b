/* What a job's supervisor does besides files and the image.
 * See sched/worker/supervisor/README.md. */
#pragma once

#include "core/base/pack.h"

/* 255 bytes, if each two of them expand to a job's id. */
#define OUTPUT_PATH_MAX (128u * ID_TEXT_LEN)
#define JOB_CHECK_MAX   255u

/* Only in assignments. */
struct supervision {
	struct bytes stdout_path, stderr_path; /* borrowed; empty: the job's log */
	uint64_t warn_after_ms;                /* from the attempt's start; 0: no warning */
	uint32_t warn_signal;                  /* a position in signal_names */
	bool overlays_upload;
	char owner[80];     /* with that: names the cache, as for an image */
	struct bytes check; /* borrowed; a shell command, or empty; see check_rule.h */
};

bool supervision_any(const struct supervision *supervision);
void supervision_encode(struct pack *p, const struct supervision *supervision);
void supervision_decode(struct unpack *u, struct supervision *out);
