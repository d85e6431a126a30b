/* Reading services: named job files in the replicated state. */
#pragma once

#include <stdint.h>

#include "sched/shared/job/file/job_file.h"
#include "sched/shared/job/file/service.h"

struct director;

/* Returns false if the record is missing or unreadable. `out` borrows from the map. */
bool service_records_read(const struct director *d, const char *name, struct service_record *out);

/* Scans all service keys. */
uint32_t service_records_count(const struct director *d);

/* Parse the service's job file with `options`, whose path is set to `name`. On success `uid` is
 * the service's owner and the caller frees `out` with job_file_fini(). Fails with ERR_NOT_FOUND
 * or ERR_USAGE and a message in `reason`. */
MUST_USE enum err service_records_build_job(const struct director *d, const char *name,
					    struct job_file_options *options, struct job_file *out,
					    uint32_t *uid, char reason[JOB_FILE_ERROR_MAX]);
