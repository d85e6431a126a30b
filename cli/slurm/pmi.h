/* The server side of PMI-1, the text protocol by which MPICH's ranks find each other. No I/O. */
#pragma once

#include "cli/slurm/protocol.h"

#define PMI_LINE_MAX 2048u

struct pmi_server {
	uint32_t task_count; /* of the whole step */
	void *values;        /* a tsearch() tree of `KEY VALUE` strings */
	struct buffer puts;  /* such lines, since the last barrier */
};

struct pmi_result {
	enum slurm_mpi_event event;
	int exit_code;            /* of an abort */
	char reply[PMI_LINE_MAX]; /* without the line end; empty if there is none yet */
};

void pmi_init(struct pmi_server *server, uint32_t task_count, uint32_t node_count, bool is_cyclic);
struct pmi_result pmi_handle(struct pmi_server *server, struct bytes line);
/* Add the `puts` of all nodes. */
void pmi_store(struct pmi_server *server, struct bytes lines);
