/* Gathers the values of the wanted paths while somebody walks through a document, in its order.
 *
 * At each depth stand the rests of all paths that lead this far: entering a name keeps those that begin with it, and a
 * path whose rest is empty ends here. The first thing wrong sticks, with a sentence that never quotes the document: it
 * may be a secret. */
#ifndef NET_FETCH_EXTRACT_H
#define NET_FETCH_EXTRACT_H

#include "core/proto/fetch.h"

struct gather {
	uint32_t wants, depth;
	/* NULL: the path does not lead here. */
	const char *rest[FETCH_DEPTH_MAX + 1][FETCH_WANTS_MAX];
	struct buffer values; /* packed, `count` of them */
	uint32_t count;
	enum err err;
	char why[FETCH_WHY_MAX];
};

void gather_init(struct gather *g, const struct fetch *question);
void gather_fini(struct gather *g);
/* Keeps the first error. */
void gather_refuse(struct gather *g, enum err err, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* False, and refused: a document that is nested so deep is not read on. (jansson has a bound of its own.) */
bool gather_goes_on(struct gather *g, uint32_t depth);

/* One step down to a name, or to an element of a list (ELEMENT), and back. False, and nowhere entered: nothing that is
 * wanted is there. */
#define ELEMENT ((struct bytes){NULL, 0})
bool gather_enter(struct gather *g, struct bytes name);
void gather_leave(struct gather *g);
/* What stands here, for every path that ends here. */
void gather_value(struct gather *g, struct bytes text);
/* The same for one path by its number. */
void gather_put(struct gather *g, uint32_t want, struct bytes text);

/* The walks, one for each form. */
void gather_text(struct gather *g, struct bytes document);
void gather_json(struct gather *g, struct bytes document);
void gather_xml(struct gather *g, struct bytes document);

#endif
