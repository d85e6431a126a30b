/* A model of etcd's v3 JSON gateway, with authentication and the default request limits. Like the
 * real one, it omits false and empty fields and writes 64-bit integers as strings. */
#include "core/base/must.h"
#include "test/database/model.h"

#define TXN_OPS_MAX 128u
#define REQUEST_MAX (2u << 20) /* 1.5 MiB in base64 */

static struct model_reply fail(uint32_t status, int code, const char *message)
{
	return (struct model_reply){status, json_pack("{ss ss si}", "error", message, "message",
						      message, "code", code)};
}

static struct model_reply succeed(const struct database_model *model, json_t *body)
{
	json_object_set_new(body, "header",
			    json_pack("{so}", "revision",
				      json_sprintf("%llu", (unsigned long long)model->writes + 1)));
	return (struct model_reply){200, body};
}

static struct model_key key_of(const json_t *object)
{
	struct buffer decoded = model_from_base64(model_text(object, "key"));
	struct model_key key;

	snprintf(key.s, sizeof(key.s), "%.*s", (int)decoded.len, (const char *)decoded.data);
	buffer_fini(&decoded);
	return key;
}

static size_t page_size(const struct database_model *model, const json_t *body)
{
	const json_t *field = json_object_get(body, "limit");
	size_t limit = json_is_integer(field) ? (size_t)json_integer_value(field)
					      : strtoul(model_text(body, "limit"), NULL, 10);

	return limit == 0 || limit > model->page_max ? model->page_max : limit;
}

static struct model_reply range(const struct database_model *model, const json_t *body)
{
	const struct model_key first = key_of(body);
	struct buffer end = model_from_base64(model_text(body, "range_end"));
	struct bytes key = bytes_str(first.s), value;
	json_t *reply = json_object(), *records = json_array();

	must(!json_is_true(json_object_get(body, "serializable")));
	for (bool found = model_seek(model, &key, &value); found;
	     found = kv_next(model->records, key, &key, &value) == OK) {
		if (end.len > 0 ? bytes_cmp(key, buffer_bytes(&end)) >= 0
				: !bytes_equal(key, bytes_str(first.s)))
			break;
		if (json_array_size(records) == page_size(model, body)) {
			json_object_set_new(reply, "more", json_true());
			break;
		}
		json_array_append_new(records,
				      json_pack("{so so*}", "key", model_to_base64(key), "value",
						json_is_true(json_object_get(body, "keys_only"))
							? NULL
							: model_to_base64(value)));
	}
	if (json_array_size(records) > 0)
		json_object_set(reply, "kvs", records);
	json_decref(records);
	buffer_fini(&end);
	return succeed(model, reply);
}

static bool compare(const struct database_model *model, const json_t *condition)
{
	const struct model_key key = key_of(condition);
	struct bytes value;

	if (strcmp(model_text(condition, "target"), "VALUE") == 0)
		return model_holds(model, key.s, model_text(condition, "value"));
	must(strcmp(model_text(condition, "target"), "CREATE") == 0);
	return kv_get(model->records, bytes_str(key.s), &value) != OK;
}

/* A request without a value is a delete. */
static void change(struct database_model *model, const json_t *request)
{
	const struct model_key key = key_of(request);

	must(key.s[0] != '\0');
	if (json_object_get(request, "value") != NULL)
		model_put(model, key.s, model_text(request, "value"));
	else
		kv_delete(model->records, bytes_str(key.s));
}

static struct model_reply transact(struct database_model *model, const json_t *body)
{
	const json_t *conditions = json_object_get(body, "compare");
	const json_t *changes = json_object_get(body, "success");

	if (json_array_size(changes) > TXN_OPS_MAX)
		return fail(400, 3, "etcdserver: too many operations in txn request");
	for (size_t i = 0; i < json_array_size(conditions); i++)
		if (!compare(model, json_array_get(conditions, i)))
			return succeed(model, json_object());
	for (size_t i = 0; i < json_array_size(changes); i++)
		change(model, json_object_iter_value(json_object_iter(json_array_get(changes, i))));
	model->writes++;
	return succeed(model, json_pack("{sb}", "succeeded", true));
}

struct model_reply etcd_model_serve(struct database_model *model,
				    const struct fetch_request *request, const json_t *body)
{
	const char *path = strstr(request->url, "/v3/");
	char token[32];

	must(path != NULL);
	snprintf(token, sizeof(token), "token.%08x", model->auth_token);
	if (model->overloaded)
		return fail(503, 14, "etcdserver: no leader");
	if (strcmp(path, "/v3/auth/authenticate") == 0)
		return succeed(model, json_pack("{ss}", "token", token));
	if (strstr(request->headers, token) == NULL)
		return fail(401, 16, "etcdserver: invalid auth token");
	if (request->body.len > REQUEST_MAX)
		return fail(400, 3, "etcdserver: request is too large");
	if (strcmp(path, "/v3/kv/range") == 0)
		return range(model, body);
	if (model->read_only && strcmp(path, "/v3/kv/deleterange") != 0)
		return fail(429, 8, "etcdserver: mvcc: database space exceeded");
	if (strcmp(path, "/v3/kv/txn") == 0)
		return transact(model, body);
	change(model, body);
	model->writes++;
	return succeed(model, json_object());
}
