/* The steps of an attempt that has an image. A process has one attempt. Failures are reported. */
#pragma once

#include "sched/shared/proto/exec/job_image.h"

/* As in struct job_image. */
struct image_plan {
	const char *reference; /* NULL: the job has no image */
	const char *entrypoint, *workdir, *owner, *user;
	bool uses_job_directory, allows_stale, is_stale, resolver_pulls;
	bool overlays_upload; /* see upload_overlay.h; also without an image */
	bool is_swept;        /* the keeper or the launcher removes abandoned roots */
	struct image_mount mounts[IMAGE_MOUNTS_MAX];
	uint32_t mount_count;
};

struct attempt_image;

/* Pull the image if necessary, and lock it and a directory for the container's root. Borrows `plan`.
 * Returns NULL on failure. */
struct attempt_image *attempt_image_prepare(const struct image_plan *plan);
/* Before the command's process is created: see id_filter_watch_switches(). */
int attempt_image_watch_switches(const struct attempt_image *job);
/* In the command's process: create the container and enter it. Returns the arguments to execute,
 * with the image's entry point, or NULL. */
char **attempt_image_enter(struct attempt_image *job, char **command);
/* Call when that process has executed its program. Its exit would otherwise wait until the kernel has
 * unmounted the root, which is slow with many files. */
void attempt_image_keep_mounted(struct attempt_image *job, int pid);
/* In a later child of the supervisor: enter that container as `command` did. */
bool attempt_image_enter_beside(struct attempt_image *job, char *const *command);
/* Call when the command's process has ended. */
void attempt_image_refuse_joins(const struct attempt_image *job);
/* Free the root's space early, for results that do not fit beside it. */
void attempt_image_empty_root(struct attempt_image *job);
/* Remove the container's root, and release the image. */
void attempt_image_remove(struct attempt_image *job);

/* For `job exec`: wait until the attempt has a container, and enter it. */
bool attempt_image_join(const struct image_plan *plan);
bool attempt_image_print_digest(const struct image_plan *plan);
/* Remove the roots that the owner's killed containers have left. */
void attempt_image_remove_abandoned(const struct image_plan *plan);
