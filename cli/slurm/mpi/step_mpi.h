/* srun's part in starting MPI programs: it gives each node the data of all nodes at a barrier, and
 * notices when ranks would wait for ever. A task may run several MPI programs in turn. */
#pragma once

#include "cli/slurm/runtime/connection.h"

struct step_mpi {
	struct {
		struct slurm_connection *connection; /* set by the caller */
		struct buffer data;                  /* for the next barrier */
		size_t sent;                         /* of `gathered` */
	} nodes[STEPS_MAX];
	uint32_t node_count, arrived_count;
	struct buffer gathered;
	uint32_t *finalized;  /* by task: how many programs it has completed */
	uint32_t started;     /* the most programs that any task has begun */
	uint32_t first_ended; /* of the ended tasks, the one with the fewest; or UINT32_MAX */
	int exit_code;        /* of an abort */
	bool *has_started;    /* by task: it has begun a program */
	bool has_absent_rank; /* a program waits for a task that has ended without beginning one */
};

void step_mpi_init(struct step_mpi *mpi, uint32_t task_count, uint32_t node_count);
/* Pass every message whose rank is on that node, until the step must end. Returns NULL or the reason. */
const char *step_mpi_receive(struct step_mpi *mpi, uint32_t node,
			     const struct slurm_message *message);
