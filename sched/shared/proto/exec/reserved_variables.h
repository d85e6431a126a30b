/* The environment variables that a job cannot set, because witan's helpers take orders from them.
 * Workers and launchers of all versions drop the same ones. */
#pragma once

#include "core/base/bytes.h"

/* For FILES_HELPER, which removes them. */

/* For a fresh packer, which runs no command: the value of FILES_VARIABLE. That is empty then, so
 * nothing can run the command again. */
#define PACK_VARIABLE "WITAN_FILES_PACK"
/* From the worker, for a job with results: nothing else uses its directory afterwards. */
#define PRIVATE_VARIABLE "WITAN_FILES_PRIVATE"
/* From the worker, for a job with results: its user has chosen its directory, which outlasts it. */
#define LASTING_VARIABLE "WITAN_FILES_LASTING"
/* From the worker: how many of the download patterns are optional, unless that is 0. */
#define OPTIONAL_VARIABLE "WITAN_FILES_OPTIONAL"
/* From the worker, for a job with results: its kill_after. */
#define KILL_AFTER_VARIABLE "WITAN_FILES_KILL_AFTER_MS"
/* For a job without that variable. */
#define DEFAULT_KILL_AFTER_MS 10000u
/* From the director: names the skipped steps of the job's inputs. */
#define SKIPPED_STEPS_VARIABLE "WITAN_INPUTS_SKIPPED"
/* From the director: if the job misses a required path, its private workdir is to stay as cache. */
#define KEEP_VARIABLE "WITAN_FILES_KEEP"
/* From the director, for a job with `always`. */
#define FENCE_VARIABLE "WITAN_FENCE"
/* From the director, for a packing job: the directory that it packs in place of running a command. That
 * is JOB.RUN if steps have shared it. Otherwise it is JOB.STEP.NUMBER, and SOURCE_OVERLAY_SUFFIX for an
 * overlay. A sandbox gets that directory, so the worker drops it from any other job. */
#define SOURCE_VARIABLE       "WITAN_FILES_SOURCE"
#define SOURCE_OVERLAY_SUFFIX " overlay"
/* From the CLI: the content of a cached overlay has to be compared with the upload. */
#define REREAD_VARIABLE "WITAN_FILES_REREAD"
/* From the CLI, for `run --to`: create the parents of the download paths. Other commands may do that themselves. */
#define PARENTS_VARIABLE "WITAN_FILES_PARENTS"

/* `entry` is NAME=value. */
bool variable_is_reserved(struct bytes entry);
