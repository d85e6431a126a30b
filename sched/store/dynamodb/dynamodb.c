/* DynamoDB's credentials, request signing and errors. */
#include "sched/store/dynamodb/dynamodb.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/backoff.h"
#include "core/base/must.h"
#include "core/cloud/aws_error.h"
#include "sched/store/dynamodb/request.h"
#include "sched/store/http_database/adapter.h"

/* Brief throttling and server errors are routine. Longer ones are left to the caller's backoff. */
#define RETRIES_MAX      3u
#define RETRY_INITIAL_MS 50u
/* The least time between refreshes of credentials that are still valid. */
#define REFRESH_INTERVAL_US 30000000u

enum { FIELD_CODE = PAGE_PATH_COUNT, FIELD_MESSAGE, FIELD_CANCELLATION, FIELD_DATE };

struct dynamodb {
	struct adapter adapter;
	const struct config *config;
	struct aws_environment environment;
	struct aws_identity identity;
	uint64_t next_refresh_us;
	bool was_renewed; /* a login has succeeded since the latest attempt was sent */
	struct url_builder partition_key;
};

/* ---- credentials ---- */

static void send_login(void *adapter, const struct fetch_request *request)
{
	adapter_send_login(adapter, request);
}

static void fail_login(void *context, const char *message)
{
	struct dynamodb *db = context;

	if (!aws_identity_is_usable(&db->identity, db->adapter.wall_us))
		adapter_fail_queued(&db->adapter, DATABASE_CREDENTIALS, message);
}

static void warn_of_login(void *context, const char *message)
{
	const struct dynamodb *db = context;

	outbox_log(db->adapter.outbox, LOG_LEVEL_WARN, "dynamodb: %s", message);
}

static struct aws_caller identity_caller(struct dynamodb *db)
{
	return (struct aws_caller){.context = db,
				   .send = send_login,
				   .fail = fail_login,
				   .warn = warn_of_login,
				   .permission = "to use the table",
				   .wall_us = db->adapter.wall_us};
}

/* Credentials that look expired although they are new are used anyway: our clock may be wrong, and
 * DynamoDB's answer will tell. */
static bool has_credentials(const struct dynamodb *db)
{
	return aws_identity_is_usable(&db->identity,
				      db->identity.refreshed ? 0 : db->adapter.wall_us);
}

/* Calls continue with the old credentials during a refresh. */
static bool authenticate(struct adapter *adapter)
{
	struct dynamodb *db = (struct dynamodb *)adapter;
	const struct aws_caller caller = identity_caller(db);

	if (adapter->login_token == 0 &&
	    (!has_credentials(db) || adapter->now_us >= db->next_refresh_us)) {
		db->next_refresh_us = adapter->now_us + REFRESH_INTERVAL_US;
		aws_identity_begin_round(&db->identity);
		(void)aws_identity_resolve(&db->identity, &caller);
	}
	return has_credentials(db);
}

static void handle_login(struct adapter *adapter, struct fetch_response *response)
{
	struct dynamodb *db = (struct dynamodb *)adapter;
	const struct aws_caller caller = identity_caller(db);

	if (aws_identity_handle_response(&db->identity, &caller, response) &&
	    aws_identity_resolve(&db->identity, &caller))
		db->was_renewed = true;
}

/* ---- requests ---- */

static void encode(struct adapter *adapter, const struct database_request *request,
		   struct adapter_call *call)
{
	const struct dynamodb *db = (const struct dynamodb *)adapter;
	const struct dynamodb_partition partition = {bytes_str(db->config->dynamodb_table),
						     buffer_bytes(&db->partition_key.text)};

	call->action = dynamodb_request_encode(request, &partition, &call->body);
}

static void add_paths(struct fetch_request *request, bool is_query)
{
	request->format = FETCH_JSON;
	fetch_request_add_path(request, is_query ? "Items/[]" : "Item");
	fetch_request_add_path(request, is_query ? "Items/[]/sk/S" : "Item/sk/S");
	fetch_request_add_path(request, is_query ? "Items/[]/v/B" : "Item/v/B");
	fetch_request_add_path(request, "LastEvaluatedKey/sk");
	fetch_request_add_path(request, "__type");
	fetch_request_add_path(request, "~message"); /* its case depends on the error */
	fetch_request_add_path(request, "CancellationReasons/[]/Code");
	fetch_request_add_path(request, "@Date");
}

static void set_subject(struct dynamodb *db)
{
	snprintf(db->adapter.subject, sizeof(db->adapter.subject), "DynamoDB table %.64s%s%s",
		 db->config->dynamodb_table, db->identity.region[0] ? " in " : "",
		 db->identity.region);
}

static void send_call(struct adapter *adapter, struct adapter_call *call,
		      struct fetch_request *request)
{
	struct dynamodb *db = (struct dynamodb *)adapter;
	char headers[160];

	set_subject(db);
	snprintf(headers, sizeof(headers),
		 "Content-Type: application/x-amz-json-1.0\nX-Amz-Target: DynamoDB_20120810.%s",
		 call->action);
	if (!aws_identity_sign(&db->identity, AWS_API_DYNAMODB, headers, request)) {
		adapter_fail(adapter, call, DATABASE_NETWORK, "the endpoint URL is too long");
		return;
	}
	add_paths(request, call->operation == DATABASE_LIST);
	db->was_renewed = false;
	adapter_send(adapter, call, request);
}

/* ---- responses ---- */

/* There is a reason for each item. The guard is the first, so a failed condition takes priority. */
static enum database_status classify_cancellation(const struct fetch_response *response)
{
	struct fetch_response rest = *response;
	struct fetch_value value;

	while (fetch_response_next(&rest, &value)) {
		const struct aws_error reason = {.code = value.text};

		if (value.path_index != FIELD_CANCELLATION)
			continue;
		if (aws_error_is(&reason, "ConditionalCheckFailed"))
			return DATABASE_CONFLICT;
		if (aws_error_is(
			    &reason,
			    "TransactionConflict ThrottlingError ProvisionedThroughputExceeded"))
			return DATABASE_THROTTLED;
		if (aws_error_is(&reason, "ItemCollectionSizeLimitExceeded"))
			return DATABASE_NO_SPACE;
	}
	return DATABASE_UNAVAILABLE;
}

static enum database_status classify(const struct aws_error *error, enum aws_error_kind kind,
				     const struct fetch_response *response)
{
	if (kind == AWS_ERROR_CLOCK || kind == AWS_ERROR_CREDENTIALS)
		return DATABASE_CREDENTIALS;
	if (kind == AWS_ERROR_PERMISSION)
		return DATABASE_PERMISSION;
	if (kind == AWS_ERROR_THROTTLED ||
	    aws_error_is(error, "ProvisionedThroughputExceededException LimitExceededException "
				"TransactionConflictException TransactionInProgressException"))
		return DATABASE_THROTTLED;
	if (aws_error_is(error, "ConditionalCheckFailedException ResourceInUseException"))
		return DATABASE_CONFLICT;
	if (aws_error_is(error, "ResourceNotFoundException"))
		return DATABASE_NO_TABLE;
	if (aws_error_is(error, "ItemCollectionSizeLimitExceededException"))
		return DATABASE_NO_SPACE;
	return error->status == 413 ? DATABASE_TOO_BIG : classify_cancellation(response);
}

static bool retry_with_backoff(struct adapter *adapter, struct adapter_call *call)
{
	const uint32_t max_ms = RETRY_INITIAL_MS << call->retries;

	return adapter_retry(adapter, call, RETRIES_MAX,
			     (uint32_t)backoff_jitter(&adapter->rng, max_ms));
}

static bool retry_with_new_credentials(struct dynamodb *db, struct adapter_call *call)
{
	if (db->environment.access_key_id[0])
		return false;
	if (!db->was_renewed)
		aws_identity_invalidate(&db->identity);
	return adapter_retry(&db->adapter, call, 1, 0);
}

static void handle_error(struct dynamodb *db, struct adapter_call *call,
			 const struct fetch_response *response)
{
	const struct aws_error error = {
		.status = response->status,
		.code = fetch_response_find(response, FIELD_CODE),
		.message = fetch_response_find(response, FIELD_MESSAGE),
		.date = fetch_response_find(response, FIELD_DATE),
	};
	const enum aws_error_kind kind = aws_error_classify(&error, db->adapter.wall_us);
	const enum database_status status = classify(&error, kind, response);
	char action[64],
		cause[FETCH_ERROR_MAX] = "the table does not exist; run `witan store init`";

	if ((status == DATABASE_THROTTLED || kind == AWS_ERROR_SERVER) &&
	    retry_with_backoff(&db->adapter, call))
		return;
	if (kind == AWS_ERROR_CREDENTIALS && retry_with_new_credentials(db, call))
		return;
	/* IAM authorizes the items of a transaction, not the transaction. */
	snprintf(action, sizeof(action), "dynamodb:%s",
		 status == DATABASE_PERMISSION && strcmp(call->action, DYNAMODB_TRANSACTION) == 0
			 ? "PutItem or dynamodb:DeleteItem"
			 : call->action);
	if (status != DATABASE_NO_TABLE)
		aws_error_describe(&error, &db->identity, action, db->adapter.wall_us, cause);
	adapter_fail(&db->adapter, call, status, cause);
}

static void handle_transport_error(struct dynamodb *db, struct adapter_call *call,
				   const struct fetch_response *response)
{
	char error[FETCH_ERROR_MAX], cause[2 * FETCH_ERROR_MAX];
	const enum database_status status = adapter_transport_error(response, error);

	snprintf(cause, sizeof(cause), "%s%s", aws_identity_trust_advice(&db->identity, response),
		 error);
	adapter_fail(&db->adapter, call, status, cause);
}

static void handle_response(struct adapter *adapter, struct adapter_call *call,
			    const struct fetch_response *response)
{
	if (response->err == ERR_CLOSED && retry_with_backoff(adapter, call))
		return;
	if (response->err != OK)
		handle_transport_error((struct dynamodb *)adapter, call, response);
	else if (response->status != 200)
		handle_error((struct dynamodb *)adapter, call, response);
	else
		adapter_succeed(adapter, call, response);
}

/* ---- lifecycle ---- */

static void dynamodb_close(struct adapter *adapter)
{
	struct dynamodb *db = (struct dynamodb *)adapter;

	aws_identity_fini(&db->identity);
	url_fini(&db->partition_key);
	free(db);
}

struct database *dynamodb_open(const struct config *config, const char *cluster_id,
			       const char *(*get_env)(const char *name), uint64_t seed)
{
	static const struct adapter_protocol protocol = {
		encode, authenticate, handle_login, send_call, handle_response, dynamodb_close};
	struct dynamodb *db = must_calloc(1, sizeof(*db));

	adapter_init(&db->adapter, &protocol, "dynamodb", seed);
	db->adapter.database.metered = true;
	db->adapter.format.key_prefix = BYTES("");
	db->config = config;
	db->environment = aws_environment_read(config, get_env);
	if (config->dynamodb_region[0])
		db->environment.region = config->dynamodb_region;
	aws_identity_init(&db->identity, &db->environment, false);
	set_subject(db);
	url_init(&db->partition_key);
	url_add_escaped(&db->partition_key, "", bytes_str(cluster_id)); /* it need not be UTF-8 */
	must(!db->partition_key.overflowed);
	return &db->adapter.database;
}
