/* Connects the transfer core to the node and its worker. */
#pragma once

#include "net/node/internal.h"
#include "sched/transfer/transfer.h"

/* Call once the store and the director are open. */
struct transfer *node_files_open(const struct node *n, const struct node_options *options,
				 uint64_t seed);
/* For director_config.admit_files, with the node as `context`. */
uint8_t node_files_admit(void *context, uint32_t uid, uint64_t limit, const struct job_files *files,
			 char error[RPC_ERROR_MAX]);
/* Fetch the input that the worker waits for, and run the core's turn. */
void node_files_turn(struct node *n);
/* See transfer_take_download(). */
bool node_files_take_download(struct node *n, const struct event *event,
			      const struct rpc_request *request);
/* See `has_blob` in sched/director/director.h. `context` is the node. */
bool node_files_has_blob(void *context, const struct blob_id *id);
