/* JSON by way of jansson, which makes a tree of the whole document before we walk through it. */
#include <jansson.h>
#include <stdio.h>

#include "net/fetch/extract.h"

static void put_plain(struct gather *g, const json_t *v)
{
	char text[32];

	if (json_is_string(v)) {
		gather_value(g, bytes_of(json_string_value(v), json_string_length(v)));
		return;
	}
	if (json_is_integer(v))
		snprintf(text, sizeof(text), "%" JSON_INTEGER_FORMAT, json_integer_value(v));
	else if (json_is_real(v))
		snprintf(text, sizeof(text), "%.15g", json_real_value(v));
	else
		snprintf(text, sizeof(text), "%s", json_is_true(v) ? "true" : "false");
	gather_value(g, bytes_str(text));
}

/* No deeper than the wanted paths lead. */
static void walk(struct gather *g, json_t *v)
{
	if (json_is_null(v))
		return;
	if (!json_is_object(v) && !json_is_array(v)) {
		put_plain(g, v);
		return;
	}
	gather_value(g, BYTES(""));
	for (void *at = json_object_iter(v); at != NULL; at = json_object_iter_next(v, at)) {
		if (!gather_enter(g, bytes_str(json_object_iter_key(at))))
			continue;
		walk(g, json_object_iter_value(at));
		gather_leave(g);
	}
	for (size_t i = 0; i < json_array_size(v) && gather_enter(g, ELEMENT); i++) {
		walk(g, json_array_get(v, i));
		gather_leave(g);
	}
}

void gather_json(struct gather *g, struct bytes document)
{
	const struct bytes mark = BYTES("\xef\xbb\xbf"); /* some servers begin with one */
	json_error_t error;
	json_t *root;

	if (document.len >= mark.len && memcmp(document.at, mark.at, mark.len) == 0)
		document = bytes_of(document.at + mark.len, document.len - mark.len);
	if (document.len > FETCH_JSON_MAX) {
		gather_refuse(g, ERR_TOO_BIG, "the answer is larger than %u MiB",
			      FETCH_JSON_MAX >> 20);
		return;
	}
	root = json_loadb((const char *)document.at, document.len,
			  JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &error);
	if (root == NULL) {
		gather_refuse(g, ERR_MALFORMED, "the answer is no JSON: line %d, column %d",
			      error.line, error.column);
		return;
	}
	walk(g, root);
	json_decref(root);
}
