/* A blocking client for an external store's database, for commands that run without a node. */
#pragma once

#include "core/config/config.h"
#include "sched/store/http_database/adapter.h"

struct database_client;

/* Borrows `config`, which must name an external store and have passed config_check_database().
 * Connects at the first call. */
struct database_client *database_client_open(const struct config *config, const char *cluster_id);
void database_client_close(struct database_client *client);
const struct database *database_client_database(const struct database_client *client);

/* Run one request; a timeout_ms of 0 selects a default. The result is valid until the next call,
 * whose request may borrow from it. After a failure a write may still apply: see database.h. */
struct database_result database_client_call(struct database_client *client,
					    const struct database_request *request);
struct database_result database_client_command(struct database_client *client,
					       const struct adapter_command *command);
/* Print the message of a failed result. Returns the exit code, which is EXIT_OK after success. */
int database_client_report(const struct database_result *result);
