/* What the two database models share. */
#include "test/database/model.h"

#include <sodium.h>

#include "core/base/must.h"
#include "net/fetch/reader.h"

void database_model_init(struct database_model *model, enum config_store kind)
{
	*model = (struct database_model){.kind = kind,
					 .records = kv_open(STATE_MAX),
					 .page_max = UINT32_MAX,
					 .write_units = UINT64_MAX};
}

void database_model_fini(struct database_model *model)
{
	kv_close(model->records);
}

static void set(struct config *config, const char *name, const char *value)
{
	char error[CONFIG_ERROR_MAX];
	enum err err = config_set(config, name, value, ORIGIN_FLAG, error);

	must(err == OK);
}

void database_model_configure(const struct database_model *model, struct config *config)
{
	if (model->kind == CONFIG_STORE_ETCD) {
		set(config, "store", "etcd");
		set(config, "etcd_hosts", "etcd1.test:2379 etcd2.test:2379");
		set(config, "etcd_user", "witan");
		set(config, "etcd_password", "simulated");
	} else {
		set(config, "store", "dynamodb");
		set(config, "dynamodb_region", "eu-west-1");
		set(config, "dynamodb_endpoint", "https://dynamodb.test");
	}
}

const char *database_model_getenv(const char *name)
{
	return strcmp(name, "AWS_ACCESS_KEY_ID") == 0 || strcmp(name, "AWS_SECRET_ACCESS_KEY") == 0
		       ? "SIMULATED"
		       : NULL;
}

struct model_key database_model_key(const struct database_model *model, const char *cluster,
				    const char *key)
{
	struct model_key out;

	snprintf(out.s, sizeof(out.s), model->kind == CONFIG_STORE_ETCD ? "/witan/%s/%s" : "%s\n%s",
		 cluster, key);
	return out;
}

static struct fetch_request decode(struct bytes encoded, struct buffer *strings)
{
	struct fetch_request request;

	buffer_init(strings, FETCH_MESSAGE_MAX);
	enum err err = fetch_request_decode(encoded, strings, &request);
	must(err == OK);
	return request;
}

uint64_t database_model_timeout_us(struct bytes request)
{
	struct buffer strings;
	uint64_t timeout_ms = decode(request, &strings).timeout_ms;

	buffer_fini(&strings);
	return timeout_ms * 1000;
}

void database_model_serve(struct database_model *model, struct bytes request,
			  struct buffer *response)
{
	struct buffer strings;
	const struct fetch_request decoded = decode(request, &strings);
	json_t *body = json_loadb((const char *)decoded.body.data, decoded.body.len,
				  JSON_REJECT_DUPLICATES, NULL);

	must(body != NULL);
	model->requests++;
	struct model_reply reply = model->kind == CONFIG_STORE_ETCD
					   ? etcd_model_serve(model, &decoded, body)
					   : dynamodb_model_serve(model, &decoded, body);
	char *document = json_dumps(reply.body, JSON_COMPACT);
	must(document != NULL);
	reader_build_response(&decoded, reply.status, BYTES(""), bytes_str(document), response);
	free(document);
	json_decref(reply.body);
	json_decref(body);
	buffer_fini(&strings);
}

const char *model_text(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text != NULL ? text : "";
}

json_t *model_to_base64(struct bytes data)
{
	size_t size = sodium_base64_encoded_len(data.len, sodium_base64_VARIANT_ORIGINAL);
	char *text = malloc(size);

	must(text != NULL);
	json_t *string = json_string_nocheck(
		sodium_bin2base64(text, size, data.data, data.len, sodium_base64_VARIANT_ORIGINAL));
	free(text);
	return string;
}

struct buffer model_from_base64(const char *text)
{
	size_t len = strlen(text);
	struct buffer out;

	buffer_init(&out, len + 1);
	uint8_t *data = buffer_reserve(&out, len + 1);
	must(data != NULL);
	int failed = sodium_base642bin(data, len, text, len, NULL, &out.len, NULL,
				       sodium_base64_VARIANT_ORIGINAL);
	must(!failed);
	return out;
}

void model_put(struct database_model *model, const char *key, const char *base64)
{
	struct buffer value = model_from_base64(base64);
	enum err err = kv_put(model->records, bytes_str(key), buffer_bytes(&value));

	must(err == OK);
	buffer_fini(&value);
}

bool model_holds(const struct database_model *model, const char *key, const char *base64)
{
	struct buffer expected = model_from_base64(base64);
	struct bytes value;
	bool holds = kv_get(model->records, bytes_str(key), &value) == OK &&
		     bytes_equal(value, buffer_bytes(&expected));

	buffer_fini(&expected);
	return holds;
}

bool model_seek(const struct database_model *model, struct bytes *key, struct bytes *value)
{
	return kv_get(model->records, *key, value) == OK ||
	       kv_next(model->records, *key, key, value) == OK;
}
