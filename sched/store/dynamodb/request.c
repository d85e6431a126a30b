/* Encodes database operations as consistent reads, conditional writes and transactions. */
#include "sched/store/dynamodb/request.h"

#include "sched/store/http_database/json_body.h"

static_assert(DATABASE_VALUE_MAX + 1024 <= 400000, "DynamoDB's item size limit");
static_assert(DATABASE_CHANGES_MAX + 1 <= 100, "DynamoDB's limit of items per transaction");
static_assert(DATABASE_WRITE_MAX + 100 * 1024 <= 4000000, "DynamoDB's transaction size limit");

/* Start an object that names the table and an item or, if `value` is empty, only its key. */
static void begin_item(struct url_builder *body, const struct dynamodb_partition *partition,
		       struct bytes key, struct bytes value)
{
	json_body_string(body, "{\"TableName\":", partition->table);
	url_add(body, value.len > 0 ? ",\"Item\":" : ",\"Key\":");
	json_body_string(body, "{\"pk\":{\"S\":", partition->key);
	json_body_string(body, "},\"sk\":{\"S\":", key);
	if (value.len > 0)
		json_body_base64(body, "},\"v\":{\"B\":", value);
	url_add(body, "}}");
}

static void add_guard(struct url_builder *body, const struct dynamodb_partition *partition,
		      const struct database_request *request)
{
	begin_item(body, partition, request->key, request->value);
	if (request->expected.len == 0) {
		url_add(body, ",\"ConditionExpression\":\"attribute_not_exists(pk)\"}");
		return;
	}
	url_add(body, ",\"ConditionExpression\":\"v = :v\"");
	json_body_base64(body, ",\"ExpressionAttributeValues\":{\":v\":{\"B\":", request->expected);
	url_add(body, "}}}");
}

/* No ClientRequestToken is needed: a repeated transaction fails its condition. */
static void add_transaction(struct url_builder *body, const struct dynamodb_partition *partition,
			    const struct database_request *request)
{
	url_add(body, "{\"TransactItems\":[");
	url_add(body, request->value.len > 0 ? "{\"Put\":" : "{\"Delete\":");
	add_guard(body, partition, request);
	for (uint32_t i = 0; i < request->change_count; i++) {
		const struct database_record *change = &request->changes[i];

		url_add(body, change->value.len > 0 ? "},{\"Put\":" : "},{\"Delete\":");
		begin_item(body, partition, change->key, change->value);
		url_add(body, "}");
	}
	url_add(body, "}]}");
}

static void add_query(struct url_builder *body, const struct dynamodb_partition *partition,
		      const struct database_request *request)
{
	/* DynamoDB rejects an empty key. A space is the lowest printable one. */
	const struct bytes first = request->key.len > 0 ? request->key : BYTES(" ");

	json_body_string(body, "{\"TableName\":", partition->table);
	json_body_number(body, ",\"ConsistentRead\":true,\"Limit\":", request->limit);
	url_add(body, ",\"KeyConditionExpression\":\"pk = :pk AND sk BETWEEN :first AND :last\"");
	json_body_string(body, ",\"ExpressionAttributeValues\":{\":pk\":{\"S\":", partition->key);
	json_body_string(body, "},\":first\":{\"S\":", first);
	json_body_string(body, "},\":last\":{\"S\":", request->last_key);
	url_add(body, "}}}");
}

const char *dynamodb_request_encode(const struct database_request *request,
				    const struct dynamodb_partition *partition,
				    struct url_builder *body)
{
	switch (request->operation) {
	case DATABASE_GET:
		begin_item(body, partition, request->key, BYTES(""));
		url_add(body, ",\"ConsistentRead\":true}");
		return "GetItem";
	case DATABASE_LIST:
		add_query(body, partition, request);
		return "Query";
	case DATABASE_SWAP:
		if (request->change_count > 0) {
			add_transaction(body, partition, request);
			return DYNAMODB_TRANSACTION;
		}
		add_guard(body, partition, request); /* half the price of a transaction */
		if (request->value.len == 0)
			return "DeleteItem";
		break;
	}
	return "PutItem";
}
