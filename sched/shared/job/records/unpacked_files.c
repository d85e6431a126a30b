/* The set of a job's steps with unpacked result files. */
#include "sched/shared/job/records/unpacked_files.h"

static uint8_t bit_of(uint32_t step)
{
	return (uint8_t)(1u << step % 8);
}

void unpacked_files_add(struct unpacked_files *files, uint32_t step, struct bytes directory)
{
	if (step >= STEPS_MAX)
		return;
	files->steps[step / 8] |= bit_of(step);
	files->directory = directory;
	files->step = step;
}

void unpacked_files_remove(struct unpacked_files *files, uint32_t step)
{
	if (step >= STEPS_MAX)
		return;
	files->steps[step / 8] &= (uint8_t)~bit_of(step);
	files->evicted[step / 8] &= (uint8_t)~bit_of(step);
	if (files->step == step) {
		files->directory = (struct bytes){0};
		files->step = 0;
	}
}

bool unpacked_files_were_evicted(const struct unpacked_files *files)
{
	for (size_t i = 0; i < sizeof(files->evicted); i++)
		if (files->evicted[i] != 0)
			return true;
	return false;
}

bool unpacked_files_include(const struct unpacked_files *files, uint32_t step)
{
	return step < STEPS_MAX && (files->steps[step / 8] & bit_of(step));
}

uint32_t unpacked_files_count(const struct unpacked_files *files)
{
	uint32_t count = 0;

	for (size_t i = 0; i < sizeof(files->steps); i++)
		if (files->steps[i] != 0)
			count += (uint32_t)__builtin_popcount(files->steps[i]);
	return count;
}
