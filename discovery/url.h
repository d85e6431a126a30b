/* The address of a question, put together piece by piece. What came from elsewhere, a name or the token of a page, is
 * percent-encoded, so that it can not become another question. */
#ifndef DISCOVERY_URL_H
#define DISCOVERY_URL_H

#include <stdbool.h>

#include "core/base/bytes.h"

struct url {
	struct buffer text;
	bool cut; /* something did not fit */
};

void url_init(struct url *u);
void url_fini(struct url *u);
/* Forgets what stood there. */
void url_begin(struct url *u, const char *text);
/* As it stands. */
void url_add(struct url *u, const char *text);
void url_quote(struct url *u, struct bytes text);
/* Terminated, until the next url_begin; NULL when it grew too long. */
const char *url_end(struct url *u);

#endif
