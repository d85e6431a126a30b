/* A PMIx server for Open MPI, through libpmix if that is installed. A process has at most one.
 *
 * It listens on loopback. A client needs the job's uid (local_peer.c) and the step's random name. */
#pragma once

#include "cli/slurm/runtime/protocol.h"

struct pmix_event {
	enum slurm_mpi_event type;
	uint32_t rank;
	int exit_code; /* of an abort */
	struct bytes
		data; /* of a barrier, which all local tasks have reached; valid until its end */
};

/* The library's thread writes events to `event_fd`. Returns NULL or an error message. */
const char *pmix_host_start(const struct slurm_step *step, int event_fd);
void pmix_host_stop(void);
/* A task's variables, ending with NULL. Returns NULL after an error. */
char **pmix_host_add_task(uint32_t rank);
/* Takes over the buffer, which has the data of all nodes. */
void pmix_host_end_barrier_take(struct buffer *gathered);
