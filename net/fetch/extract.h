/* Extracts the values at the requested paths while a parser walks a document in order.
 *
 * For each depth, the extractor keeps the unmatched suffix of every path. Entering a name advances
 * the paths that start with it, and an empty suffix is a match. The first error is sticky. Its
 * message never quotes the document, which may contain secrets. */
#pragma once

#include "core/proto/fetch.h"

struct extractor {
	uint32_t path_count, depth;
	/* Indexed by [depth][path]. NULL if the path does not match down to that depth. */
	const char *suffixes[FETCH_DEPTH_MAX + 1][FETCH_PATHS_MAX];
	struct buffer values; /* `count` encoded values */
	uint32_t count;
	enum err err;
	char error[FETCH_ERROR_MAX];
};

void extract_init(struct extractor *extractor, const struct fetch_request *request);
void extract_fini(struct extractor *extractor);
/* Record an error, unless there already is one. */
void extract_fail(struct extractor *extractor, enum err err, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* extract_enter descends into a named child or, given EXTRACT_ARRAY_ELEMENT, an array element. It
 * returns false without descending if no path leads there; otherwise pair it with extract_leave. */
#define EXTRACT_ARRAY_ELEMENT ((struct bytes){NULL, 0})
bool extract_enter(struct extractor *extractor, struct bytes name);
void extract_leave(struct extractor *extractor);
/* Emit `text` for every path that ends at the current position. */
void extract_value(struct extractor *extractor, struct bytes text);
/* Emit `text` for one path. */
void extract_emit(struct extractor *extractor, uint32_t path_index, struct bytes text);

/* Parse and walk a whole document. Errors are recorded in the extractor. */
void extract_text(struct extractor *extractor, struct bytes document);
void extract_json(struct extractor *extractor, struct bytes document);
void extract_xml(struct extractor *extractor, struct bytes document);
