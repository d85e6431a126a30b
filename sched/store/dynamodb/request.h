/* The JSON bodies of DynamoDB's item requests. */
#pragma once

#include "core/cloud/url.h"
#include "sched/store/external/database.h"

#define DYNAMODB_TRANSACTION "TransactWriteItems"

struct dynamodb_partition {
	struct bytes table, key;
};

/* Append the body. Returns the name of the API operation. */
const char *dynamodb_request_encode(const struct database_request *request,
				    const struct dynamodb_partition *partition,
				    struct url_builder *body);
