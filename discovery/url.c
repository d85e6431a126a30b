#include "discovery/url.h"

#include "core/base/limits.h"

static void put(struct url *u, struct bytes text)
{
	u->cut = u->cut || buffer_add(&u->text, text) != OK;
}

void url_init(struct url *u)
{
	buffer_init(&u->text, FETCH_ASK_MAX);
	u->cut = false;
}

void url_fini(struct url *u)
{
	buffer_fini(&u->text);
}

void url_begin(struct url *u, const char *text)
{
	buffer_clear(&u->text);
	u->cut = false;
	url_add(u, text);
}

void url_add(struct url *u, const char *text)
{
	put(u, bytes_str(text));
}

static bool is_plain(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       c == '-' || c == '.' || c == '_' || c == '~';
}

void url_quote(struct url *u, struct bytes text)
{
	static const char digits[] = "0123456789ABCDEF";

	for (size_t i = 0; i < text.len; i++) {
		uint8_t c = text.at[i];
		const char coded[3] = {'%', digits[c >> 4], digits[c & 15]};

		put(u, is_plain(c) ? bytes_of(&c, 1) : bytes_of(coded, sizeof(coded)));
	}
}

const char *url_end(struct url *u)
{
	put(u, bytes_of("", 1));
	return u->cut ? NULL : (const char *)u->text.at;
}
