/* The address of a question, put together piece by piece. What came from elsewhere, a name or the token of a page, is
 * percent-encoded, so that it can not become another question. */
#ifndef DISCOVERY_URL_H
#define DISCOVERY_URL_H

#include <stdbool.h>

#include "core/base/bytes.h"

struct url_builder {
	struct buffer text;
	bool overflowed; /* something did not fit */
};

void url_init(struct url_builder *url);
void url_fini(struct url_builder *url);
/* Forgets what stood there. */
void url_begin(struct url_builder *url, const char *text);
/* As it stands. */
void url_add(struct url_builder *url, const char *text);
void url_add_escaped(struct url_builder *url, struct bytes text);
/* Terminated, until the next url_begin; NULL when it grew too long. */
const char *url_end(struct url_builder *url);

#endif
