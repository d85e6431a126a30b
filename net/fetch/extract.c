#include "net/fetch/extract.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"

void gather_init(struct gather *g, const struct fetch *question)
{
	must(question->wants <= FETCH_WANTS_MAX);

	g->wants = question->wants;
	g->depth = g->count = 0;
	g->err = OK;
	g->why[0] = '\0';
	buffer_init(&g->values, FETCH_ANSWER_MAX);
	for (uint32_t i = 0; i < g->wants; i++)
		g->rest[0][i] = question->want[i][0] == '@' ? NULL : question->want[i];
}

void gather_fini(struct gather *g)
{
	buffer_fini(&g->values);
}

void gather_refuse(struct gather *g, enum err err, const char *format, ...)
{
	va_list list;

	if (g->err != OK)
		return;
	g->err = err;
	va_start(list, format);
	vsnprintf(g->why, sizeof(g->why), format, list);
	va_end(list);
}

bool gather_goes_on(struct gather *g, uint32_t depth)
{
	if (depth > FETCH_DEPTH_MAX)
		gather_refuse(g, ERR_TOO_BIG, "the answer is nested more than %u levels deep",
			      FETCH_DEPTH_MAX);
	return g->err == OK;
}

/* The rest of a path behind its first name, when that is this one; else NULL. */
static const char *behind(const char *path, struct bytes name)
{
	struct bytes first = bytes_of(path, strcspn(path, "/"));
	bool same = bytes_same(first, name);

	if (bytes_same(first, BYTES("[]")))
		same = name.at == NULL;
	else if (bytes_same(first, BYTES("{}")))
		same = name.at != NULL;
	if (first.len == 0 || !same)
		return NULL;
	return path + first.len + (path[first.len] == '/');
}

bool gather_enter(struct gather *g, struct bytes name)
{
	const char **from = g->rest[g->depth], **to = g->rest[g->depth + 1];
	bool leads = false;

	must(g->depth < FETCH_DEPTH_MAX);
	for (uint32_t i = 0; i < g->wants; i++) {
		to[i] = from[i] ? behind(from[i], name) : NULL;
		leads = leads || to[i];
	}
	g->depth += leads;
	return leads;
}

void gather_leave(struct gather *g)
{
	must(g->depth > 0);
	g->depth--;
}

void gather_put(struct gather *g, uint32_t want, struct bytes text)
{
	struct pack p;

	if (g->err != OK)
		return;
	if (text.len > FETCH_VALUE_MAX) {
		gather_refuse(g, ERR_TOO_BIG, "a value is longer than %u bytes", FETCH_VALUE_MAX);
		return;
	}
	if (text.len > 0 && memchr(text.at, '\0', text.len) != NULL) {
		gather_refuse(g, ERR_MALFORMED, "a value has a zero byte inside");
		return;
	}
	pack_init(&p, &g->values);
	fetched_value_put(&p, want, text);
	if (pack_end(&p) == OK)
		g->count++;
	else
		gather_refuse(g, ERR_TOO_BIG, "what is wanted is longer than %u bytes",
			      FETCH_ANSWER_MAX);
}

void gather_value(struct gather *g, struct bytes text)
{
	for (uint32_t i = 0; i < g->wants; i++) {
		const char *path = g->rest[g->depth][i];

		if (path != NULL && *path == '\0')
			gather_put(g, i, text);
	}
}
