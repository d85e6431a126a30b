/* JSON extraction with jansson, which parses the whole document into a tree first. */
#include <jansson.h>
#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "net/fetch/extract.h"

static void emit_scalar(struct extractor *extractor, const json_t *value)
{
	char text[32];

	if (json_is_string(value)) {
		extract_value(extractor,
			      bytes_of(json_string_value(value), json_string_length(value)));
		return;
	}
	if (json_is_integer(value))
		snprintf(text, sizeof(text), "%" JSON_INTEGER_FORMAT, json_integer_value(value));
	else if (json_is_real(value))
		snprintf(text, sizeof(text), "%.15g", json_real_value(value));
	else
		snprintf(text, sizeof(text), "%s", json_is_true(value) ? "true" : "false");
	extract_value(extractor, bytes_str(text));
}

/* The recursion goes no deeper than the requested paths. */
static void walk(struct extractor *extractor, json_t *value)
{
	if (json_is_null(value))
		return;
	if (!json_is_object(value) && !json_is_array(value)) {
		emit_scalar(extractor, value);
		return;
	}
	extract_value(extractor, BYTES(""));
	for (void *iter = json_object_iter(value); iter != NULL;
	     iter = json_object_iter_next(value, iter)) {
		if (!extract_enter(extractor, bytes_str(json_object_iter_key(iter))))
			continue;
		walk(extractor, json_object_iter_value(iter));
		extract_leave(extractor);
	}
	for (size_t i = 0;
	     i < json_array_size(value) && extract_enter(extractor, EXTRACT_ARRAY_ELEMENT); i++) {
		walk(extractor, json_array_get(value, i));
		extract_leave(extractor);
	}
}

void extract_json(struct extractor *extractor, struct bytes document)
{
	json_error_t error;

	/* Some servers send a byte order mark. */
	bytes_strip_prefix(&document, BYTES("\xef\xbb\xbf"));
	if (document.len > FETCH_JSON_MAX) {
		extract_fail(extractor, ERR_TOO_BIG, "the response is larger than %u MiB",
			     FETCH_JSON_MAX >> 20);
		return;
	}
	json_t *root = json_loadb((const char *)document.data, document.len,
				  JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &error);
	if (root == NULL) {
		extract_fail(extractor, ERR_MALFORMED,
			     "the response is not valid JSON: line %d, column %d", error.line,
			     error.column);
		return;
	}
	walk(extractor, root);
	json_decref(root);
}
