/* The MPI servers for a step's tasks on one node. They answer from local data, and involve srun
 * (step_mpi.h) only for barriers and to report the state of a rank. */
#pragma once

#include <poll.h>
#include <sys/types.h>

#include "cli/slurm/mpi/pmi.h"
#include "cli/slurm/runtime/connection.h"

/* The caller sets the first three members, and zeroes the rest. */
struct task_mpi {
	const struct slurm_step *step;
	struct slurm_connection *srun;
	struct pollfd *fds; /* each task's PMI-1 socket, and then the events of PMIx */
	struct pmi_server pmi;
	struct buffer *requests; /* each task's incomplete line */
	struct buffer gathered;
	uint32_t waiting_count; /* of tasks in a PMI-1 barrier */
	uint16_t pmi_port;      /* or 0 */
	bool runs_alone; /* the programs of task 0 are worlds of one rank, and do not involve srun */
	bool has_pmi, has_pmix, is_in_pmix_barrier;
};

/* Returns NULL, or a warning that a server is missing. */
const char *task_mpi_start(struct task_mpi *mpi);
/* Like fork(). The child gets the task's socket and variables. */
pid_t task_mpi_fork(struct task_mpi *mpi, uint32_t index);
/* Handle what the task has sent, and all events of PMIx. This does not wait. */
void task_mpi_serve(struct task_mpi *mpi, uint32_t index);
void task_mpi_report(struct task_mpi *mpi, uint32_t rank, enum slurm_mpi_event event,
		     int exit_code);
void task_mpi_receive_gathered(struct task_mpi *mpi, struct bytes chunk);
