/* Requests to the cluster that `witan` would use. They wait out a change of director; after any
 * other failure, or if that takes too long, the program exits with a message. */
#pragma once

#include "cli/client/pages.h"
#include "cli/client/pipeline.h"
#include "core/proto/column.h"
#include "sched/shared/api/access.h"

/* Below the 10 s after which Parsl kills a command. */
#define SLURM_RETRY_MS 8000

struct client *slurm_client(void);
/* Returns the last response, whatever its code. The body and the message are in the pool. */
struct rpc_response slurm_try(enum rpc_method method, struct bytes arguments, int timeout_ms);
/* Like slurm_try() with SLURM_RETRY_MS for each item, but in one request (cli/client/item_list.h). */
void slurm_try_each(const struct pipeline *requests);
[[noreturn]] void slurm_exit_after(const struct rpc_response *response);
/* Returns false if the object does not exist. The caller frees the table otherwise. */
bool slurm_read_table(enum rpc_method method, struct bytes arguments, struct table *out);
bool slurm_response_table(struct rpc_response response, struct table *out);
void slurm_read_pages(const struct pages *request, struct table *out);
/* The next page, which borrows from the client until the next request. Returns false if the client's
 * `error_kind` is RPC_ERROR_NOT_FOUND or RPC_ERROR_UNSUPPORTED. */
bool slurm_read_page(struct pages *pages, struct table *out);

/* Cells that are nil give "" or 0. */
const char *slurm_cell_text(const struct table *table, uint32_t row, const struct column *column);
uint64_t slurm_cell_number(const struct table *table, uint32_t row, const struct column *column);
uint32_t slurm_cell_gpus(const struct table *table, uint32_t row, const struct column *column);
uint32_t slurm_gpus_of(struct listing_cell resources);

void slurm_read_caller(struct principal *out);
/* slurm_select_user() ends the program if the name does not fit. */
bool slurm_user_name_fits(const char *name);
/* Select the jobs of a user; NULL is the caller. Returns the caller if it is the one selected, or NULL. */
const struct principal *slurm_select_user(const char *name, struct listing_query *query);
const char *slurm_user_name(uint32_t uid);
