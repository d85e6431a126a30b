/* Gives jobs of the random load uploads, results, inputs and checkpoints, and does what their users
 * must do for them. A client is the index of a user of the load. Only --mix and --agents open this
 * module; until then, its hooks for the load do nothing. */
#pragma once

#include "core/proto/rpc.h"
#include "test/sim/sim.h"

void file_clients_open(struct sim *s);
void file_clients_close(struct sim *s);

/* Add the seed's features to the newest client's job. */
void file_clients_draw(struct sim *s, struct job_spec *spec, struct buffer *steps);
/* Give the job of the latest load_one() uploads. Every job of the run must get them. */
void file_clients_add_uploads(struct sim *s, struct job_spec *spec);
/* Fill in the next request of an upload. Returns false if the client has nothing to upload. */
bool file_clients_next_request(struct sim *s, uint32_t client, struct rpc_request *request,
			       struct buffer *arguments);
/* Pass each response until the job is submitted. Returns true if it concerned the job's files, and
 * the client has to send another request. May change `spec`. */
bool file_clients_take_response(struct sim *s, uint32_t client, const struct rpc_response *response,
				struct job_spec *spec);
/* Cancel or resume the jobs that, by the manual, wait for a decision about their files. */
void file_clients_resolve_waits(struct sim *s);
