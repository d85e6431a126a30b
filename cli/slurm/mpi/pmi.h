/* The server side of PMI-1, the text protocol by which MPICH's ranks find each other. No I/O. */
#pragma once

#include "cli/slurm/runtime/protocol.h"

#define PMI_LINE_MAX      2048u
#define PMI_NAME_SIZE     33u
#define PMI_BARRIER_REPLY "cmd=barrier_out"

struct pmi_server {
	uint32_t task_count;      /* of the whole step */
	void *values;             /* a tsearch() tree of `KEY VALUE` strings */
	struct buffer puts;       /* such lines, since the last barrier */
	char name[PMI_NAME_SIZE]; /* of the key space */
};

struct pmi_result {
	enum slurm_mpi_event event;
	int exit_code;            /* of an abort */
	char reply[PMI_LINE_MAX]; /* without the line end; empty if there is none yet */
};

void pmi_init(struct pmi_server *server, const struct slurm_step *step);
void pmi_fini(struct pmi_server *server);
struct pmi_result pmi_handle(struct pmi_server *server, struct bytes line);
/* Store the `puts` of all nodes, and clear this node's. */
void pmi_end_barrier(struct pmi_server *server, struct bytes lines);
