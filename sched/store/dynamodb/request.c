/* Encodes database operations as consistent reads, conditional writes and transactions. */
#include "sched/store/dynamodb/request.h"

#include "core/base/json_output.h"

static_assert(DATABASE_VALUE_MAX + 1024 <= 400000, "DynamoDB's item size limit");
static_assert(DATABASE_CHANGES_MAX + 1 <= 100, "DynamoDB's limit of items per transaction");
static_assert(DATABASE_WRITE_MAX + 100 * 1024 <= 4000000, "DynamoDB's transaction size limit");

static json_t *string_attribute(struct bytes text)
{
	return json_pack("{s:o}", "S", json_from_bytes(text));
}

static json_t *binary_attribute(struct bytes data)
{
	return json_pack("{s:o}", "B", json_encode_base64(data));
}

/* An object that names the table and an item or, if `value` is empty, only its key. */
static json_t *make_item(const struct dynamodb_partition *partition, struct bytes key,
			 struct bytes value)
{
	json_t *attributes = json_pack("{s:o, s:o}", "pk", string_attribute(partition->key), "sk",
				       string_attribute(key));

	if (value.len > 0)
		json_add_member(attributes, "v", binary_attribute(value));
	return json_pack("{s:o, s:o}", "TableName", json_from_bytes(partition->table),
			 value.len > 0 ? "Item" : "Key", attributes);
}

static json_t *make_get(const struct dynamodb_partition *partition, struct bytes key)
{
	json_t *get = make_item(partition, key, BYTES(""));

	json_add_member(get, "ConsistentRead", json_true());
	return get;
}

static json_t *make_guard(const struct dynamodb_partition *partition,
			  const struct database_request *request)
{
	json_t *guard = make_item(partition, request->key, request->value);

	if (request->expected.len == 0) {
		json_add_member(guard, "ConditionExpression",
				json_string("attribute_not_exists(pk)"));
		return guard;
	}
	json_add_member(guard, "ConditionExpression", json_string("v = :v"));
	json_add_member(guard, "ExpressionAttributeValues",
			json_pack("{s:o}", ":v", binary_attribute(request->expected)));
	return guard;
}

static void add_write(json_t *writes, struct bytes value, json_t *item)
{
	json_add_item(writes, json_pack("{s:o}", value.len > 0 ? "Put" : "Delete", item));
}

/* No ClientRequestToken is needed: a repeated transaction fails its condition. */
static json_t *make_transaction(const struct dynamodb_partition *partition,
				const struct database_request *request)
{
	json_t *writes = json_array();

	add_write(writes, request->value, make_guard(partition, request));
	for (uint32_t i = 0; i < request->change_count; i++) {
		const struct database_record *change = &request->changes[i];

		add_write(writes, change->value, make_item(partition, change->key, change->value));
	}
	return json_pack("{s:o}", "TransactItems", writes);
}

static json_t *make_query(const struct dynamodb_partition *partition,
			  const struct database_request *request)
{
	/* DynamoDB rejects an empty key. A space is the lowest printable one. */
	const struct bytes first = request->key.len > 0 ? request->key : BYTES(" ");
	json_t *values = json_object();
	json_t *query = json_object();

	json_add_member(values, ":pk", string_attribute(partition->key));
	json_add_member(values, ":first", string_attribute(first));
	json_add_member(values, ":last", string_attribute(request->last_key));
	json_add_member(query, "TableName", json_from_bytes(partition->table));
	json_add_member(query, "ConsistentRead", json_true());
	json_add_member(query, "Limit", json_from_u64(request->limit));
	json_add_member(query, "KeyConditionExpression",
			json_string("pk = :pk AND sk BETWEEN :first AND :last"));
	json_add_member(query, "ExpressionAttributeValues", values);
	return query;
}

const char *dynamodb_request_encode(const struct database_request *request,
				    const struct dynamodb_partition *partition,
				    struct url_builder *body)
{
	switch (request->operation) {
	case DATABASE_GET:
		url_add_json(body, make_get(partition, request->key));
		return "GetItem";
	case DATABASE_LIST:
		url_add_json(body, make_query(partition, request));
		return "Query";
	case DATABASE_SWAP:
		if (request->change_count > 0) {
			url_add_json(body, make_transaction(partition, request));
			return DYNAMODB_TRANSACTION;
		}
		/* Half the price of a transaction. */
		url_add_json(body, make_guard(partition, request));
		if (request->value.len == 0)
			return "DeleteItem";
		break;
	}
	return "PutItem";
}
