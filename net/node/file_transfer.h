/* Connects the transfer core to the node and its worker. */
#pragma once

#include "net/node/internal.h"
#include "sched/files/transfer/transfer.h"
#include "sched/store/store.h"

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
/* See sched/director/director.h for these four. `context` is the node. */
bool node_files_has_blob(void *context, const struct blob_id *id);
bool node_files_find_sole(void *context, const struct sole_file_search *search);
bool node_files_is_unavailable(void *context, const struct blob_id *id);
uint64_t node_files_spare_room(void *context);
/* Lower the tolerance of the voters to that of the pinned files. */
void node_files_limit_tolerance(const struct node *n, struct store_description *store);
