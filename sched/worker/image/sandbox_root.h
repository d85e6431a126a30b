/* The files that a sandbox has.
 *
 * Its jobs have the uid of the node's user, so file permissions protect nothing from them. The root
 * therefore starts empty, and gets only the system's directories, read-only. What belongs to that user
 * in them is covered.
 *
 * The spool and the image caches are at their usual paths. Each job covers them before it loses its
 * capabilities (sched/worker/spawn/job_mounts.h). */
#pragma once

/* Replace the root of this process, which must be the init of a new PID namespace and have a mount
 * namespace of its own. `private_paths` ends with NULL. Reports its failure. */
bool sandbox_root_create(const char *data_dir, char *const *private_paths);
