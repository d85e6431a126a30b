/* Plain text extraction: each non-empty line is a value of the first path. */
#include "net/fetch/extract.h"

void extract_text(struct extractor *extractor, struct bytes document)
{
	while (document.len > 0 && extractor->path_count > 0) {
		const uint8_t *end = memchr(document.data, '\n', document.len);
		size_t consumed = end ? (size_t)(end - document.data) + 1 : document.len;
		size_t len = end ? consumed - 1 : consumed;

		if (len > 0 && document.data[len - 1] == '\r')
			len--;
		if (len > 0)
			extract_emit(extractor, 0, bytes_of(document.data, len));
		document = bytes_of(document.data + consumed, document.len - consumed);
	}
}
