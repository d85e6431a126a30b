/* Lines, each a value; empty ones are none. */
#include "net/fetch/extract.h"

void gather_text(struct gather *g, struct bytes document)
{
	while (document.len > 0 && g->wants > 0) {
		const uint8_t *end = memchr(document.at, '\n', document.len);
		size_t whole = end ? (size_t)(end - document.at) + 1 : document.len;
		size_t len = end ? whole - 1 : whole;

		if (len > 0 && document.at[len - 1] == '\r')
			len--;
		if (len > 0)
			gather_put(g, 0, bytes_of(document.at, len));
		document = bytes_of(document.at + whole, document.len - whole);
	}
}
