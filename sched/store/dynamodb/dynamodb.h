/* The database adapter for Amazon DynamoDB. Each record is an item with the attributes `pk` (the
 * cluster id, partition key), `sk` (the record's key, sort key) and `v` (its value). */
#pragma once

#include "core/config/config.h"
#include "sched/store/external/database.h"

/* Borrows the environment and `config`, which must have passed config_check_database(). */
struct database *dynamodb_open(const struct config *config, const char *cluster_id,
			       const char *(*get_env)(const char *name), uint64_t seed);
