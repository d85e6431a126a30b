/* String building and percent-encoding for API requests. */
#include "core/cloud/url.h"

#include "core/base/json_output.h"
#include "core/base/limits.h"

static void append(struct url_builder *url, struct bytes text)
{
	url->overflowed = url->overflowed || buffer_append(&url->text, text) != OK;
}

void url_init(struct url_builder *url)
{
	buffer_init(&url->text, FETCH_REQUEST_MAX);
	url->overflowed = false;
}

void url_fini(struct url_builder *url)
{
	buffer_fini(&url->text);
}

void url_begin(struct url_builder *url, const char *text)
{
	buffer_clear(&url->text);
	url->overflowed = false;
	url_add(url, text);
}

void url_add(struct url_builder *url, const char *text)
{
	append(url, bytes_str(text));
}

static bool is_unreserved(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       c == '-' || c == '.' || c == '_' || c == '~';
}

void url_add_escaped(struct url_builder *url, const char *prefix, struct bytes text)
{
	static const char digits[] = "0123456789ABCDEF";

	url_add(url, prefix);
	for (size_t i = 0; i < text.len; i++) {
		uint8_t c = text.data[i];
		const char escaped[3] = {'%', digits[c >> 4], digits[c & 15]};

		append(url,
		       is_unreserved(c) ? bytes_of(&c, 1) : bytes_of(escaped, sizeof(escaped)));
	}
}

void url_add_json(struct url_builder *url, json_t *value)
{
	if (json_write(&url->text, value) != OK)
		url->overflowed = true;
}

const char *url_end(struct url_builder *url)
{
	append(url, bytes_of("", 1));
	return url->overflowed ? NULL : (const char *)url->text.data;
}
