/* In a job's record: the steps whose result files could not be packed, and stay on their workers. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/limits.h"

struct unpacked_files {
	uint8_t steps[STEPS_MAX / 8]; /* a bit for each */
	/* WORKER:PATH of the latest of them, and its step. Empty once those files are given up. */
	struct bytes directory;
	uint32_t step;
	/* Set only in older records: the steps whose files were deleted for a later job. */
	uint8_t evicted[STEPS_MAX / 8];
};

/* `directory` is borrowed. */
void unpacked_files_add(struct unpacked_files *files, uint32_t step, struct bytes directory);
/* For a step that runs again. */
void unpacked_files_remove(struct unpacked_files *files, uint32_t step);
bool unpacked_files_were_evicted(const struct unpacked_files *files);
bool unpacked_files_include(const struct unpacked_files *files, uint32_t step);
uint32_t unpacked_files_count(const struct unpacked_files *files);
