/* For `--overlay`: the job's directory as a private layer over its upload, which is unpacked once, into
 * the owner's cache. Failures are reported. */
#pragma once

#include "sched/shared/proto/files/job_files.h"
#include "sched/worker/image/attempt_image.h"

struct overlay_upload {
	const struct blob_id *id;
	uint64_t size;             /* when unpacked */
	bool (*unpack)(void);      /* into the current directory */
	bool (*has_content)(void); /* optional: reads a cached copy there */
};

/* Fill the current directory, which is empty. Without overlays the job gets a copy. This process must
 * outlast the command, to hold the cache's locks. */
bool upload_overlay_create(const struct image_plan *plan, const struct overlay_upload *upload);
void upload_overlay_release(void);
/* For `job exec`: wait until the attempt has its directory, and enter it. */
bool upload_overlay_join(const struct image_plan *plan);
/* After the overlay's processes have died: enter the directory that has the job's changes. */
void upload_overlay_enter_changes(void);
