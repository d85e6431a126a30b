/* Codecs for the messages between the node and witan-fetch. */
#include "core/proto/fetch.h"

#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/codec.h"
#include "core/base/must.h"

/* The later fields are optional: during an upgrade, the old agent starts the new helper. */
#define REQUEST_FIELDS_MIN      15u
#define REQUEST_FIELDS_DATABASE 18u
#define REQUEST_FIELDS          19u

struct fetch_request fetch_request_make(const char *method, const char *url, uint32_t timeout_ms)
{
	return (struct fetch_request){.method = method,
				      .url = url,
				      .headers = "",
				      .file = "",
				      .ca_file = "",
				      .cert_file = "",
				      .key_file = "",
				      .user = "",
				      .sigv4 = "",
				      .access_key = "",
				      .secret_key = "",
				      .timeout_ms = timeout_ms};
}

void fetch_request_add_path(struct fetch_request *request, const char *path)
{
	must(request->path_count < FETCH_PATHS_MAX);
	request->paths[request->path_count++] = path;
}

enum err fetch_request_encode(const struct fetch_request *request, struct buffer *out)
{
	must(request->path_count <= FETCH_PATHS_MAX);
	must(request->file_use == FETCH_FILE_UNUSED || request->file[0] != '\0');
	must(request->timeout_ms > 0);

	struct pack p = pack_message(out, REQUEST_FIELDS);
	pack_str(&p, request->method);
	pack_str(&p, request->url);
	pack_str(&p, request->headers);
	pack_bin(&p, request->body);
	pack_str(&p, request->file);
	pack_u64(&p, request->file_use);
	pack_str(&p, request->ca_file);
	pack_str(&p, request->sigv4);
	pack_str(&p, request->access_key);
	pack_str(&p, request->secret_key);
	pack_bool(&p, request->no_proxy);
	pack_bool(&p, request->first_line_only);
	pack_u64(&p, request->format);
	pack_u64(&p, request->timeout_ms);
	pack_array(&p, request->path_count);
	for (uint32_t i = 0; i < request->path_count; i++)
		pack_str(&p, request->paths[i]);
	pack_bool(&p, request->database);
	pack_str(&p, request->cert_file);
	pack_str(&p, request->key_file);
	pack_str(&p, request->user);
	return pack_end(&p);
}

/* Copy a string into `strings` and terminate it. Each encoded string has a header of at least one
 * byte, so space for the whole message also covers the terminators. */
static const char *decode_string(struct unpack *u, struct buffer *strings)
{
	struct bytes text = unpack_text(u, FETCH_REQUEST_MAX);
	char *copy = (char *)strings->data + strings->len;

	must(strings->len + text.len < strings->capacity);
	memcpy(copy, text.data, text.len);
	copy[text.len] = '\0';
	strings->len += text.len + 1;
	return copy;
}

static bool is_valid(const struct fetch_request *request)
{
	return request->file_use <= FETCH_FILE_IN_BODY && request->format <= FETCH_XML &&
	       request->timeout_ms > 0 && request->url[0] != '\0' &&
	       (request->file_use == FETCH_FILE_UNUSED || request->file[0] != '\0');
}

enum err fetch_request_decode(struct bytes body, struct buffer *strings, struct fetch_request *out)
{
	struct fetch_request request = fetch_request_make("", "", 0);
	struct unpack u;

	buffer_clear(strings);
	if (buffer_reserve(strings, body.len + REQUEST_FIELDS + FETCH_PATHS_MAX) == NULL)
		return ERR_TOO_BIG;
	uint32_t n = unpack_begin(&u, body, REQUEST_FIELDS_MIN);
	request.method = decode_string(&u, strings);
	request.url = decode_string(&u, strings);
	request.headers = decode_string(&u, strings);
	request.body = unpack_bin(&u, FETCH_MESSAGE_MAX);
	request.file = decode_string(&u, strings);
	request.file_use = unpack_u8(&u);
	request.ca_file = decode_string(&u, strings);
	request.sigv4 = decode_string(&u, strings);
	request.access_key = decode_string(&u, strings);
	request.secret_key = decode_string(&u, strings);
	request.no_proxy = unpack_bool(&u);
	request.first_line_only = unpack_bool(&u);
	request.format = unpack_u8(&u);
	request.timeout_ms = unpack_u32(&u);
	request.path_count = unpack_array_in(&u, 0, FETCH_PATHS_MAX);
	for (uint32_t i = 0; i < request.path_count; i++)
		request.paths[i] = decode_string(&u, strings);
	uint32_t known = REQUEST_FIELDS_MIN;

	if (n >= REQUEST_FIELDS_DATABASE) {
		known = REQUEST_FIELDS_DATABASE;
		request.database = unpack_bool(&u);
		request.cert_file = decode_string(&u, strings);
		request.key_file = decode_string(&u, strings);
	}
	if (n >= REQUEST_FIELDS) {
		known = REQUEST_FIELDS;
		request.user = decode_string(&u, strings);
	}
	if (unpack_end(&u, n - known) != OK)
		return unpack_err(&u);
	if (!is_valid(&request))
		return ERR_MALFORMED;
	*out = request;
	return OK;
}

bool fetch_request_is_database(struct bytes body)
{
	struct unpack u;

	(void)unpack_begin(&u, body, REQUEST_FIELDS_DATABASE);
	unpack_skip(&u, REQUEST_FIELDS_MIN);
	return unpack_bool(&u);
}

bool fetch_request_is_hook(struct bytes body)
{
	struct unpack u;

	(void)unpack_begin(&u, body, REQUEST_FIELDS_MIN);
	return bytes_equal(unpack_text(&u, FETCH_REQUEST_MAX), BYTES("HOOK"));
}

void fetch_value_encode(struct pack *p, uint32_t path_index, struct bytes text)
{
	must(path_index < FETCH_PATHS_MAX);
	pack_u64(p, path_index);
	pack_text(p, text);
}

CODEC_TABLE(response, fetch_response,
	    FIELD_ENUM(err, ERR_COUNT),
	    FIELD_U32(status),
	    FIELD_TEXT(error, FETCH_ERROR_MAX),
	    FIELD_U32(value_count),
	    FIELD_BIN(cursor.remaining, FETCH_RESPONSE_MAX),
	    FIELDS_OPTIONAL(FIELD_BOOL(tls_failed)));

enum err fetch_response_encode(const struct fetch_response *response, uint32_t count,
			       struct bytes values, struct buffer *out)
{
	struct fetch_response message = *response;

	must(count == 0 || values.len > 0);
	message.value_count = count;
	unpack_init(&message.cursor, values);
	return codec_encode(response_table(), &message, out);
}

static struct fetch_value decode_value(struct unpack *u)
{
	struct fetch_value v = {.path_index = unpack_u32(u)};

	v.text = unpack_text(u, FETCH_VALUE_MAX);
	return v;
}

enum err fetch_response_decode(struct bytes body, struct fetch_response *out)
{
	struct fetch_response response = {0};
	const enum err err = codec_decode(response_table(), body, &response);
	struct unpack values = response.cursor;

	if (err != OK)
		return err;
	for (uint32_t i = 0; i < response.value_count && unpack_err(&values) == OK; i++)
		if (decode_value(&values).path_index >= FETCH_PATHS_MAX)
			unpack_fail(&values, ERR_MALFORMED);
	if (!unpack_done(&values))
		return ERR_MALFORMED;
	*out = response;
	return OK;
}

bool fetch_response_next(struct fetch_response *response, struct fetch_value *out)
{
	if (response->value_count == 0)
		return false;
	response->value_count--;
	*out = decode_value(&response->cursor);
	must(unpack_err(&response->cursor) == OK);
	return true;
}

struct bytes fetch_response_find(const struct fetch_response *response, uint32_t path_index)
{
	struct fetch_response rest = *response;
	struct fetch_value value;

	while (fetch_response_next(&rest, &value))
		if (value.path_index == path_index)
			return value.text;
	return BYTES("");
}
