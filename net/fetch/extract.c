/* Path matching and value collection, shared by all document formats. */
#include "net/fetch/extract.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "core/base/must.h"

void extract_init(struct extractor *extractor, const struct fetch_request *request)
{
	must(request->path_count <= FETCH_PATHS_MAX);

	extractor->path_count = request->path_count;
	extractor->depth = extractor->count = 0;
	extractor->err = OK;
	extractor->error[0] = '\0';
	buffer_init(&extractor->values, FETCH_RESPONSE_MAX);
	for (uint32_t i = 0; i < extractor->path_count; i++)
		extractor->suffixes[0][i] = request->paths[i][0] == '@' ? NULL : request->paths[i];
}

void extract_fini(struct extractor *extractor)
{
	buffer_fini(&extractor->values);
}

void extract_fail(struct extractor *extractor, enum err err, const char *format, ...)
{
	va_list args;

	if (extractor->err != OK)
		return;
	extractor->err = err;
	va_start(args, format);
	vsnprintf(extractor->error, sizeof(extractor->error), format, args);
	va_end(args);
}

/* If the first segment of `path` matches `name`, return the rest of the path; otherwise NULL. */
static const char *match_segment(const char *path, struct bytes name)
{
	struct bytes segment = bytes_of(path, strcspn(path, "/"));
	bool matches = bytes_equal(segment, name);

	if (path[0] == '~') {
		segment = bytes_str(path);
		matches = name.len > 0 && name.len == segment.len - 1 &&
			  strncasecmp(path + 1, (const char *)name.data, name.len) == 0;
	}
	if (bytes_equal(segment, BYTES("[]")))
		matches = name.data == NULL;
	else if (bytes_equal(segment, BYTES("{}")))
		matches = name.data != NULL;
	if (segment.len == 0 || !matches)
		return NULL;
	return path + segment.len + (path[segment.len] == '/');
}

bool extract_enter(struct extractor *extractor, struct bytes name)
{
	const char **from = extractor->suffixes[extractor->depth],
		   **to = extractor->suffixes[extractor->depth + 1];
	bool any_match = false;

	must(extractor->depth < FETCH_DEPTH_MAX);
	for (uint32_t i = 0; i < extractor->path_count; i++) {
		to[i] = from[i] ? match_segment(from[i], name) : NULL;
		any_match = any_match || to[i];
	}
	extractor->depth += any_match;
	return any_match;
}

void extract_leave(struct extractor *extractor)
{
	must(extractor->depth > 0);
	extractor->depth--;
}

void extract_emit(struct extractor *extractor, uint32_t path_index, struct bytes text)
{
	if (extractor->err != OK)
		return;
	if (text.len > FETCH_VALUE_MAX) {
		extract_fail(extractor, ERR_TOO_BIG, "a value is longer than %u bytes",
			     FETCH_VALUE_MAX);
		return;
	}
	if (text.len > 0 && memchr(text.data, '\0', text.len) != NULL) {
		extract_fail(extractor, ERR_MALFORMED, "a value contains a NUL byte");
		return;
	}
	struct pack p = pack_to(&extractor->values);
	fetch_value_encode(&p, path_index, text);
	if (pack_end(&p) == OK)
		extractor->count++;
	else
		extract_fail(extractor, ERR_TOO_BIG, "the extracted values exceed %u bytes",
			     FETCH_RESPONSE_MAX);
}

void extract_value(struct extractor *extractor, struct bytes text)
{
	for (uint32_t i = 0; i < extractor->path_count; i++) {
		const char *path = extractor->suffixes[extractor->depth][i];

		if (path != NULL && *path == '\0')
			extract_emit(extractor, i, text);
	}
}
