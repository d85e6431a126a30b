/* A model of one DynamoDB table, with the service's size limits. It knows only the expressions that
 * the adapter uses, and aborts on others and on reads that are not consistent. */
#include "core/base/must.h"
#include "test/database/model.h"

#define TRANSACTION_ITEMS_MAX 100u
#define TRANSACTION_MAX       (4u << 20)
#define ITEM_MAX              (400u << 10)

static struct model_reply fail(const char *type, const char *message)
{
	return (struct model_reply){400, json_pack("{ss+ ss}", "__type",
						   "com.amazonaws.dynamodb.v20120810#", type,
						   "message", message)};
}

static const char *attribute(const json_t *item, const char *name, const char *type)
{
	return model_text(json_object_get(item, name), type);
}

/* The key of a get, put or delete. */
static struct model_key key_of(const struct database_model *model, const json_t *request)
{
	const json_t *item =
		json_object_get(request, json_object_get(request, "Item") ? "Item" : "Key");

	return database_model_key(model, attribute(item, "pk", "S"), attribute(item, "sk", "S"));
}

/* An empty value is omitted. */
static json_t *encode_item(struct bytes key, struct bytes value)
{
	struct bytes sort, partition = bytes_split(key, '\n', &sort);
	json_t *item = json_pack("{s{ss%} s{ss%}}", "pk", "S", partition.data, partition.len, "sk",
				 "S", sort.data, sort.len);

	if (value.len > 0)
		json_object_set_new(item, "v", json_pack("{so}", "B", model_to_base64(value)));
	return item;
}

static struct model_reply get_item(const struct database_model *model, const json_t *body)
{
	const struct model_key key = key_of(model, body);
	struct bytes value;

	must(json_is_true(json_object_get(body, "ConsistentRead")));
	if (kv_get(model->records, bytes_str(key.s), &value) != OK)
		return (struct model_reply){200, json_object()};
	return (struct model_reply){
		200, json_pack("{so}", "Item", encode_item(bytes_str(key.s), value))};
}

static struct model_reply query(const struct database_model *model, const json_t *body)
{
	const json_t *values = json_object_get(body, "ExpressionAttributeValues");
	const char *partition = attribute(values, ":pk", "S");
	const struct model_key first =
		database_model_key(model, partition, attribute(values, ":first", "S"));
	const struct model_key last =
		database_model_key(model, partition, attribute(values, ":last", "S"));
	size_t limit = (size_t)json_integer_value(json_object_get(body, "Limit"));
	bool keys_only = strcmp(model_text(body, "ProjectionExpression"), "sk") == 0;
	struct bytes key = bytes_str(first.s), value;
	json_t *items = json_array(), *reply = json_pack("{so}", "Items", items);

	must(json_is_true(json_object_get(body, "ConsistentRead")));
	for (bool found = model_seek(model, &key, &value);
	     found && bytes_cmp(key, bytes_str(last.s)) <= 0;
	     found = kv_next(model->records, key, &key, &value) == OK) {
		json_array_append_new(items, encode_item(key, keys_only ? BYTES("") : value));
		if (json_array_size(items) == limit || json_array_size(items) == model->page_max) {
			json_object_set_new(reply, "LastEvaluatedKey", encode_item(key, BYTES("")));
			break;
		}
	}
	json_object_set_new(reply, "Count", json_integer((json_int_t)json_array_size(items)));
	return (struct model_reply){200, reply};
}

static bool meets_condition(const struct database_model *model, const json_t *request)
{
	const char *condition = model_text(request, "ConditionExpression");
	const struct model_key key = key_of(model, request);
	struct bytes value;

	if (condition[0] == '\0')
		return true;
	if (strcmp(condition, "attribute_not_exists(pk)") == 0)
		return kv_get(model->records, bytes_str(key.s), &value) != OK;
	must(strcmp(condition, "v = :v") == 0);
	return model_holds(
		model, key.s,
		attribute(json_object_get(request, "ExpressionAttributeValues"), ":v", "B"));
}

static void change(struct database_model *model, const json_t *request)
{
	const json_t *item = json_object_get(request, "Item");
	const struct model_key key = key_of(model, request);

	must(strlen(attribute(item, "v", "B")) / 4 * 3 < ITEM_MAX);
	if (item != NULL)
		model_put(model, key.s, attribute(item, "v", "B"));
	else
		kv_delete(model->records, bytes_str(key.s));
}

static const json_t *transaction_item(const json_t *items, size_t i)
{
	return json_object_iter_value(json_object_iter(json_array_get(items, i)));
}

/* One unit per KiB of the old or the new item, whichever is larger. */
static uint64_t item_units(const struct database_model *model, const json_t *request)
{
	const struct model_key key = key_of(model, request);
	size_t len = strlen(attribute(json_object_get(request, "Item"), "v", "B")) / 4 * 3;
	struct bytes old;

	if (kv_get(model->records, bytes_str(key.s), &old) == OK && old.len > len)
		len = old.len;
	return (strlen(key.s) + len + 1023) / 1024;
}

/* A transaction costs double. A failed condition saves nothing. */
static bool take_write_units(struct database_model *model, const json_t *body)
{
	const json_t *items = json_object_get(body, "TransactItems");
	uint64_t units = items == NULL ? item_units(model, body) : 0;

	for (size_t i = 0; i < json_array_size(items); i++)
		units += 2 * item_units(model, transaction_item(items, i));
	if (units > model->write_units)
		return false;
	model->write_units -= units;
	return true;
}

static struct model_reply transact(struct database_model *model, const json_t *items)
{
	json_t *reasons = json_array(), *keys = json_object();
	bool cancelled = false;

	must(json_array_size(items) <= TRANSACTION_ITEMS_MAX);
	for (size_t i = 0; i < json_array_size(items); i++) {
		bool met = meets_condition(model, transaction_item(items, i));

		json_array_append_new(reasons, json_pack("{ss}", "Code",
							 met ? "None" : "ConditionalCheckFailed"));
		json_object_set_new(keys, key_of(model, transaction_item(items, i)).s, json_true());
		cancelled = cancelled || !met;
	}
	must(json_object_size(keys) == json_array_size(items));
	json_decref(keys);
	if (cancelled) {
		struct model_reply reply =
			fail("TransactionCanceledException", "Transaction cancelled");

		json_object_set_new(reply.body, "CancellationReasons", reasons);
		return reply;
	}
	json_decref(reasons);
	for (size_t i = 0; i < json_array_size(items); i++)
		change(model, transaction_item(items, i));
	model->writes++;
	return (struct model_reply){200, json_object()};
}

struct model_reply dynamodb_model_serve(struct database_model *model,
					const struct fetch_request *request, const json_t *body)
{
	must(request->sigv4[0] != '\0');
	must(request->body.len <= TRANSACTION_MAX);
	if (model->overloaded)
		return fail("ProvisionedThroughputExceededException", "Throughput exceeded");
	if (strstr(request->headers, ".GetItem") != NULL)
		return get_item(model, body);
	if (strstr(request->headers, ".Query") != NULL)
		return query(model, body);
	if (model->read_only)
		return fail("AccessDeniedException", "Not authorized to write");
	if (!take_write_units(model, body))
		return fail("ProvisionedThroughputExceededException", "Throughput exceeded");
	if (strstr(request->headers, ".TransactWriteItems") != NULL)
		return transact(model, json_object_get(body, "TransactItems"));
	if (!meets_condition(model, body))
		return fail("ConditionalCheckFailedException", "The conditional request failed");
	change(model, body);
	model->writes++;
	return (struct model_reply){200, json_object()};
}
