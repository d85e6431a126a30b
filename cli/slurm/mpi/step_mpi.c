/* Barriers, and the states of the ranks. */
#include "cli/slurm/mpi/step_mpi.h"

#include <sys/param.h>

#define TOO_MUCH_DATA "the MPI ranks exchange more than 256 MiB at their start"

void step_mpi_init(struct step_mpi *mpi, uint32_t task_count, uint32_t node_count)
{
	mpi->node_count = node_count;
	mpi->finalized = slurm_allocate(task_count, sizeof(*mpi->finalized));
	mpi->has_started = slurm_allocate(task_count, sizeof(*mpi->has_started));
	mpi->first_ended = UINT32_MAX;
	buffer_init(&mpi->gathered, SLURM_GATHER_MAX);
	for (uint32_t i = 0; i < node_count; i++)
		buffer_init(&mpi->nodes[i].data, SLURM_GATHER_MAX);
}

/* One at a time: a node that is blocked on writing its output does not read. */
static void send_chunk(struct step_mpi *mpi, uint32_t node)
{
	const size_t sent = mpi->nodes[node].sent;
	const size_t len = MIN(mpi->gathered.len - sent, SLURM_CHUNK_SIZE);

	mpi->nodes[node].sent += len;
	(void)slurm_send(mpi->nodes[node].connection, SLURM_GATHERED, 0,
			 len ? bytes_of(mpi->gathered.data + sent, len) : BYTES(""));
}

static const char *gather(struct step_mpi *mpi, uint32_t node, struct bytes chunk)
{
	if (buffer_append(&mpi->nodes[node].data, chunk) != OK)
		return TOO_MUCH_DATA;
	if (chunk.len > 0 || ++mpi->arrived_count < mpi->node_count)
		return NULL;
	mpi->arrived_count = 0;
	buffer_clear(&mpi->gathered);
	for (uint32_t i = 0; i < mpi->node_count; i++) {
		if (buffer_append(&mpi->gathered, buffer_bytes(&mpi->nodes[i].data)) != OK)
			return TOO_MUCH_DATA;
		buffer_clear(&mpi->nodes[i].data);
	}
	for (uint32_t i = 0; i < mpi->node_count; i++) {
		mpi->nodes[i].sent = 0;
		send_chunk(mpi, i);
	}
	return NULL;
}

const char *step_mpi_receive(struct step_mpi *mpi, uint32_t node,
			     const struct slurm_message *message)
{
	const uint32_t task = message->number;
	const uint8_t event = message->type == SLURM_MPI && message->body.len == 2
				      ? message->body.data[0]
				      : SLURM_MPI_NONE;

	if (message->type == SLURM_GATHER)
		return gather(mpi, node, message->body);
	if (message->type == SLURM_GATHERED)
		send_chunk(mpi, node);
	if (event == SLURM_MPI_UNSUPPORTED)
		return slurm_printf("task %u needs an MPI service that srun lacks, such as PMI-2 "
				    "or spawning; use mpirun",
				    task);
	if (event == SLURM_MPI_ABORT) {
		mpi->exit_code = message->body.data[1];
		return slurm_printf("task %u has called MPI_Abort with code %d", task,
				    mpi->exit_code);
	}
	if (event == SLURM_MPI_INIT) {
		mpi->has_started[task] = true;
		mpi->started = MAX(mpi->started, mpi->finalized[task] + 1);
	}
	if (event == SLURM_MPI_FINALIZE)
		mpi->finalized[task]++;
	if (message->type == SLURM_EXIT &&
	    (mpi->first_ended == UINT32_MAX ||
	     mpi->finalized[task] < mpi->finalized[mpi->first_ended]))
		mpi->first_ended = task;
	if (mpi->first_ended == UINT32_MAX || mpi->finalized[mpi->first_ended] >= mpi->started)
		return NULL;
	mpi->has_absent_rank = !mpi->has_started[mpi->first_ended];
	return slurm_printf("task %u has ended without %s", mpi->first_ended,
			    mpi->has_absent_rank ? "MPI_Init" : "MPI_Finalize");
}
