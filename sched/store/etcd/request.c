/* Encodes database operations as etcd ranges and transactions. */
#include "sched/store/etcd/request.h"

#include "core/base/json_output.h"
#include "core/base/must.h"

/* With `successor`, encode the next possible key instead: etcd's ranges exclude their end. */
static json_t *make_key(struct bytes prefix, struct bytes key, bool successor)
{
	uint8_t full[ETCD_PREFIX_MAX + DATABASE_KEY_MAX + 1] = {0};

	must(prefix.len <= ETCD_PREFIX_MAX && key.len <= DATABASE_KEY_MAX);
	memcpy(full, prefix.data, prefix.len);
	if (key.len > 0)
		memcpy(full + prefix.len, key.data, key.len);
	return json_encode_base64(bytes_of(full, prefix.len + key.len + successor));
}

static json_t *make_record(struct bytes prefix, struct bytes key, struct bytes value)
{
	json_t *record = json_pack("{s:o}", "key", make_key(prefix, key, false));

	if (value.len > 0)
		json_add_member(record, "value", json_encode_base64(value));
	return record;
}

static json_t *make_change(struct bytes prefix, struct bytes key, struct bytes value)
{
	return json_pack("{s:o}", value.len > 0 ? "request_put" : "request_delete_range",
			 make_record(prefix, key, value));
}

/* A comparison of the value fails if the key is absent. */
static json_t *make_comparison(struct bytes prefix, const struct database_request *request)
{
	json_t *key = make_key(prefix, request->key, false);

	if (request->expected.len == 0)
		return json_pack("{s:s, s:o, s:s, s:s}", "result", "EQUAL", "key", key, "target",
				 "CREATE", "create_revision", "0");
	return json_pack("{s:s, s:o, s:s, s:o}", "result", "EQUAL", "key", key, "target", "VALUE",
			 "value", json_encode_base64(request->expected));
}

static json_t *make_transaction(struct bytes prefix, const struct database_request *request)
{
	json_t *comparison = make_comparison(prefix, request);
	json_t *changes = json_array();

	json_add_item(changes, make_change(prefix, request->key, request->value));
	for (uint32_t i = 0; i < request->change_count; i++) {
		const struct database_record *change = &request->changes[i];

		json_add_item(changes, make_change(prefix, change->key, change->value));
	}
	return json_pack("{s:[o], s:o}", "compare", comparison, "success", changes);
}

static json_t *make_range(struct bytes prefix, const struct database_request *request)
{
	return json_pack("{s:o, s:o, s:o}", "key", make_key(prefix, request->key, false),
			 "range_end", make_key(prefix, request->last_key, true), "limit",
			 json_from_u64(request->limit));
}

const char *etcd_request_encode(const struct database_request *request, struct bytes prefix,
				struct url_builder *body)
{
	switch (request->operation) {
	case DATABASE_GET:
		url_add_json(body, make_record(prefix, request->key, BYTES("")));
		break;
	case DATABASE_LIST:
		url_add_json(body, make_range(prefix, request));
		break;
	case DATABASE_SWAP:
		url_add_json(body, make_transaction(prefix, request));
		return "/v3/kv/txn";
	}
	return "/v3/kv/range";
}
