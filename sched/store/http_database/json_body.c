/* JSON escaping and base64 for request bodies. */
#include "sched/store/http_database/json_body.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#include "core/base/json_escape.h"

void json_body_string(struct url_builder *body, const char *prefix, struct bytes text)
{
	url_add(body, prefix);
	if (json_append_string(&body->text, text) != OK)
		body->overflowed = true;
}

void json_body_base64(struct url_builder *body, const char *prefix, struct bytes data)
{
	const size_t size = sodium_base64_encoded_len(data.len, sodium_base64_VARIANT_ORIGINAL);

	url_add(body, prefix);
	url_add(body, "\"");
	char *space = (char *)buffer_reserve(&body->text, size);
	if (space == NULL) {
		body->overflowed = true;
		return;
	}
	sodium_bin2base64(space, size, data.data, data.len, sodium_base64_VARIANT_ORIGINAL);
	body->text.len += size - 1;
	url_add(body, "\"");
}

void json_body_number(struct url_builder *body, const char *prefix, uint64_t number)
{
	char text[24];

	snprintf(text, sizeof(text), "%" PRIu64, number);
	url_add(body, prefix);
	url_add(body, text);
}
