/* In-memory models of etcd's JSON gateway and of DynamoDB. They answer encoded fetch requests, so
 * the production adapters run against them. Delays and lost messages are up to the caller. */
#pragma once

#include <jansson.h>

#include "core/config/config.h"
#include "core/proto/fetch.h"
#include "sched/shared/state/kv.h"

struct database_model {
	enum config_store kind;
	struct kv *records;
	bool overloaded;     /* etcd has no leader; DynamoDB throttles */
	bool read_only;      /* etcd has no space; DynamoDB denies writes */
	uint32_t page_max;   /* records per response */
	uint32_t auth_token; /* etcd's only valid token; increment it to expire that */
	uint64_t requests, writes;
	/* DynamoDB throttles a write unless so many capacity units are left. */
	uint64_t write_units;
};

struct model_key {
	char s[512];
};

void database_model_init(struct database_model *model, enum config_store kind);
void database_model_fini(struct database_model *model);
/* The settings and the environment with which a scheduler reaches the model. */
void database_model_configure(const struct database_model *model, struct config *config);
const char *database_model_getenv(const char *name);
/* Replace the contents of `response`, which must allow FETCH_RESPONSE_MAX + FRAME_MAX bytes. */
void database_model_serve(struct database_model *model, struct bytes request,
			  struct buffer *response);
uint64_t database_model_timeout_us(struct bytes request);
/* Where a cluster's key is in `records`. */
struct model_key database_model_key(const struct database_model *model, const char *cluster,
				    const char *key);

/* ---- for the two services ---- */

struct model_reply {
	uint32_t status;
	json_t *body; /* owned */
};

struct model_reply etcd_model_serve(struct database_model *model,
				    const struct fetch_request *request, const json_t *body);
struct model_reply dynamodb_model_serve(struct database_model *model,
					const struct fetch_request *request, const json_t *body);
/* A string member; "" if it is absent. */
const char *model_text(const json_t *object, const char *name);
json_t *model_to_base64(struct bytes data);
/* The caller finalizes the result. */
struct buffer model_from_base64(const char *text);
void model_put(struct database_model *model, const char *key, const char *base64);
bool model_holds(const struct database_model *model, const char *key, const char *base64);
/* Find the first record at or after `*key`. */
bool model_seek(const struct database_model *model, struct bytes *key, struct bytes *value);
