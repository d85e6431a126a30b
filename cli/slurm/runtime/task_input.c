/* A ring buffer. Its memory is touched only as input arrives. */
#include "cli/slurm/runtime/task_input.h"

#include <string.h>
#include <sys/param.h>

#include "cli/slurm/runtime/connection.h"

void task_input_init(struct task_input *input, const struct slurm_step *step)
{
	const bool has_one_reader = step->total_tasks == 1 || step->input_task != SLURM_ALL_TASKS;

	*input = (struct task_input){.size = SLURM_CHUNK_SIZE};
	if (!has_one_reader)
		input->size += TASK_INPUT_LAG_MAX;
	input->ring = slurm_allocate(input->size, 1);
}

bool task_input_has_room(const struct task_input *input)
{
	return input->end - input->start + SLURM_CHUNK_SIZE <= input->size;
}

bool task_input_add(struct task_input *input, struct bytes chunk)
{
	if (input->end - input->start + chunk.len > input->size)
		return false;
	input->is_complete = chunk.len == 0;
	for (size_t done = 0; done < chunk.len;) {
		const size_t offset = (size_t)(input->end % input->size);
		const size_t len = MIN(chunk.len - done, input->size - offset);

		memcpy(input->ring + offset, chunk.data + done, len);
		input->end += len;
		done += len;
	}
	return true;
}

struct bytes task_input_peek(const struct task_input *input, uint64_t position)
{
	const size_t offset = (size_t)(position % input->size);

	return bytes_of(input->ring + offset,
			(size_t)MIN(input->end - position, input->size - offset));
}
