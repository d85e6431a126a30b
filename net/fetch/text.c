/* Plain text extraction: each non-empty line is a value of the first path. */
#include "net/fetch/extract.h"

void extract_text(struct extractor *extractor, struct bytes document)
{
	while (document.len > 0 && extractor->path_count > 0) {
		struct bytes line = bytes_split(document, '\n', &document);

		if (line.len > 0 && line.data[line.len - 1] == '\r')
			line.len--;
		if (line.len > 0)
			extract_emit(extractor, 0, line);
	}
}
