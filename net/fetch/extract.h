/* Gathers the values of the wanted paths while somebody walks through a document, in its order.
 *
 * At each depth stand the rests of all paths that lead this far: entering a name keeps those that begin with it, and a
 * path whose rest is empty ends here. The first thing wrong sticks, with a sentence that never quotes the document: it
 * may be a secret. */
#ifndef NET_FETCH_EXTRACT_H
#define NET_FETCH_EXTRACT_H

#include "core/proto/fetch.h"

struct extractor {
	uint32_t path_count, depth;
	/* NULL: the path does not lead here. */
	const char *suffixes[FETCH_DEPTH_MAX + 1][FETCH_PATHS_MAX];
	struct buffer values; /* packed, `count` of them */
	uint32_t count;
	enum err err;
	char error[FETCH_ERROR_MAX];
};

void extract_init(struct extractor *extractor, const struct fetch_request *request);
void extract_fini(struct extractor *extractor);
/* Keeps the first error. */
void extract_fail(struct extractor *extractor, enum err err, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* False, and refused: a document that is nested so deep is not read on. (jansson has a bound of its own.) */
bool extract_check_depth(struct extractor *extractor, uint32_t depth);

/* One step down to a name, or to an element of a list (ELEMENT), and back. False, and nowhere entered: nothing that is
 * wanted is there. */
#define EXTRACT_ARRAY_ELEMENT ((struct bytes){NULL, 0})
bool extract_enter(struct extractor *extractor, struct bytes name);
void extract_leave(struct extractor *extractor);
/* What stands here, for every path that ends here. */
void extract_value(struct extractor *extractor, struct bytes text);
/* The same for one path by its number. */
void extract_emit(struct extractor *extractor, uint32_t path_index, struct bytes text);

/* The walks, one for each form. */
void extract_text(struct extractor *extractor, struct bytes document);
void extract_json(struct extractor *extractor, struct bytes document);
void extract_xml(struct extractor *extractor, struct bytes document);

#endif
