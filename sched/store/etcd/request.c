/* Encodes database operations as etcd ranges and transactions. */
#include "sched/store/etcd/request.h"

#include "core/base/must.h"
#include "sched/store/http_database/json_body.h"

/* With `successor`, add the next possible key instead: etcd's ranges exclude their end. */
static void add_key(struct url_builder *body, const char *field, struct bytes prefix,
		    struct bytes key, bool successor)
{
	uint8_t full[ETCD_PREFIX_MAX + DATABASE_KEY_MAX + 1] = {0};

	must(prefix.len <= ETCD_PREFIX_MAX && key.len <= DATABASE_KEY_MAX);
	memcpy(full, prefix.data, prefix.len);
	if (key.len > 0)
		memcpy(full + prefix.len, key.data, key.len);
	json_body_base64(body, field, bytes_of(full, prefix.len + key.len + successor));
}

static void add_record(struct url_builder *body, struct bytes prefix, struct bytes key,
		       struct bytes value)
{
	add_key(body, "{\"key\":", prefix, key, false);
	if (value.len > 0)
		json_body_base64(body, ",\"value\":", value);
	url_add(body, "}");
}

static void add_change(struct url_builder *body, struct bytes prefix, struct bytes key,
		       struct bytes value)
{
	url_add(body, value.len > 0 ? "{\"request_put\":" : "{\"request_delete_range\":");
	add_record(body, prefix, key, value);
	url_add(body, "}");
}

/* A comparison of the value fails if the key is absent. */
static void add_transaction(struct url_builder *body, struct bytes prefix,
			    const struct database_request *request)
{
	add_key(body, "{\"compare\":[{\"result\":\"EQUAL\",\"key\":", prefix, request->key, false);
	if (request->expected.len > 0)
		json_body_base64(body, ",\"target\":\"VALUE\",\"value\":", request->expected);
	else
		url_add(body, ",\"target\":\"CREATE\",\"create_revision\":\"0\"");
	url_add(body, "}],\"success\":[");
	add_change(body, prefix, request->key, request->value);
	for (uint32_t i = 0; i < request->change_count; i++) {
		const struct database_record *change = &request->changes[i];

		url_add(body, ",");
		add_change(body, prefix, change->key, change->value);
	}
	url_add(body, "]}");
}

const char *etcd_request_encode(const struct database_request *request, struct bytes prefix,
				struct url_builder *body)
{
	switch (request->operation) {
	case DATABASE_GET:
		add_record(body, prefix, request->key, BYTES(""));
		break;
	case DATABASE_LIST:
		add_key(body, "{\"key\":", prefix, request->key, false);
		add_key(body, ",\"range_end\":", prefix, request->last_key, true);
		json_body_number(body, ",\"limit\":", request->limit);
		url_add(body, "}");
		break;
	case DATABASE_SWAP:
		add_transaction(body, prefix, request);
		return "/v3/kv/txn";
	}
	return "/v3/kv/range";
}
