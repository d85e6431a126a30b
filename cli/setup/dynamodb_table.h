/* Creates and validates the DynamoDB table. */
#pragma once

#include "cli/client/database_client.h"

struct dynamodb_table {
	struct database_result result; /* if it failed, the rest is unset */
	bool ready;
	const char *problem; /* why witan cannot use the table, or NULL */
};

struct dynamodb_table dynamodb_table_describe(struct database_client *client,
					      const struct config *config);
/* Create the table unless it exists, and wait until it is ready. Prints what it did and any error,
 * and returns the exit code. */
int dynamodb_table_ensure(struct database_client *client, const struct config *config);
