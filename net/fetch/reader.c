#include "net/fetch/reader.h"

#include <string.h>
#include <strings.h>

#include "core/base/must.h"
#include "net/fetch/extract.h"

static bool is_space(uint8_t c)
{
	return c == ' ' || c == '\t' || c == '\r';
}

static struct bytes trimmed(struct bytes text)
{
	while (text.len > 0 && is_space(text.at[0]))
		text = bytes_of(text.at + 1, text.len - 1);
	while (text.len > 0 && is_space(text.at[text.len - 1]))
		text.len--;
	return text;
}

/* A line "Name: value", for each path "@name". */
static void gather_header(struct gather *g, const struct fetch *question, struct bytes line)
{
	const uint8_t *colon = line.len > 0 ? memchr(line.at, ':', line.len) : NULL;
	size_t len = colon ? (size_t)(colon - line.at) : 0;

	if (colon == NULL)
		return;
	for (uint32_t i = 0; i < question->wants; i++) {
		const char *name = question->want[i];

		if (name[0] == '@' && strlen(name + 1) == len &&
		    strncasecmp(name + 1, (const char *)line.at, len) == 0)
			gather_put(g, i, trimmed(bytes_of(colon + 1, line.len - len - 1)));
	}
}

static void gather_headers(struct gather *g, const struct fetch *question, struct bytes headers)
{
	while (headers.len > 0) {
		const uint8_t *end = memchr(headers.at, '\n', headers.len);
		size_t len = end ? (size_t)(end - headers.at) : headers.len;

		gather_header(g, question, bytes_of(headers.at, len));
		len += end != NULL;
		headers = bytes_of(headers.at + len, headers.len - len);
	}
}

static void put(const struct fetched *f, uint32_t count, struct bytes values, struct buffer *out)
{
	buffer_clear(out);
	must(fetched_put(f, count, values, out) == OK); /* FETCH_ANSWER_MAX leaves room */
}

void reader_fail(enum err err, const char *why, struct buffer *out)
{
	must(err != OK);
	must(strlen(why) < FETCH_WHY_MAX);
	put(&(struct fetched){.err = err, .why = bytes_str(why)}, 0, BYTES(""), out);
}

void reader_answer(const struct fetch *question, uint32_t status, struct bytes headers,
		   struct bytes document, struct buffer *out)
{
	static void (*const walk[])(struct gather *, struct bytes) = {
		[FETCH_TEXT] = gather_text,
		[FETCH_JSON] = gather_json,
		[FETCH_XML] = gather_xml,
	};
	struct fetched f = {.status = status};
	struct gather g;

	gather_init(&g, question);
	gather_headers(&g, question, headers);
	if (g.err == OK) {
		const uint32_t count = g.count;
		const size_t len = g.values.len;

		if (document.len == 0 && question->form != FETCH_TEXT)
			gather_refuse(&g, ERR_SHORT, "the answer is empty");
		else
			walk[question->form](&g, document);
		if (g.err != OK && status >= 400) {
			g.err = OK;
			g.count = count;
			g.values.len = len;
		}
	}
	f.err = g.err;
	if (g.err == OK) {
		put(&f, g.count, buffer_bytes(&g.values), out);
	} else {
		f.why = bytes_str(g.why);
		put(&f, 0, BYTES(""), out);
	}
	gather_fini(&g);
}
