/* The environment of a job. The worker builds it, or else the launcher, which must not trust the
 * worker's. */
#pragma once

#include "core/base/gpu_list.h"
#include "sched/shared/proto/messages/worker_protocol.h"

/* The node that a job runs on. The strings are borrowed. */
struct job_host {
	struct id node;
	const char *name;
	const char *path, *home, *lang; /* defaults; without a home, the job's directory */
	const char *socket; /* for the job's own witan commands; NULL or "" if they find it */
	uint64_t image_cache_max;
	uint32_t kill_after_ms; /* that applies to the job here; a launcher's assignment lacks it */
	bool has_gpus;
	bool drops_packing_source; /* SOURCE_VARIABLE is the submitter's, and not the director's */
	const char *tmpdir;        /* the attempt's own, or NULL */
	const char *cache;         /* its owner's, or NULL */
	const struct gpu_list *gpus; /* NULL unless they were detected */
};

/* Append it as a msgpack array, made from the job's identity, the defaults and the assignment's
 * variables. The agent's environment is not inherited. */
void job_environment_build(const struct job_host *host, const struct assignment *assignment,
			   struct epoch epoch, const char *directory, struct buffer *out);
