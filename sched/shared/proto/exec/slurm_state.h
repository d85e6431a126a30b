/* The states of a job, as the Slurm commands show them. */
#pragma once

enum slurm_state {
	SLURM_PENDING,
	SLURM_RUNNING,
	SLURM_SUSPENDED,
	SLURM_COMPLETING,
	SLURM_COMPLETED, /* this and the following have ended */
	SLURM_CANCELLED,
	SLURM_FAILED,
	SLURM_TIMEOUT,
	SLURM_NODE_FAIL,
	SLURM_OUT_OF_MEMORY,
	SLURM_STATE_COUNT
};
