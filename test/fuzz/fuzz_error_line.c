/* Whatever a job writes to stderr, its error line cannot control a terminal. */
#include <stdint.h>
#include <string.h>

#include "cli/job/follow/error_line.h"
#include "core/base/must.h"
#include "core/base/text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct error_line line = error_line_find(bytes_of(data, size), size % 2 == 0);
	struct error_line clean = line;

	text_sanitize(clean.s, false);
	must(strcmp(line.s, clean.s) == 0);
	return 0;
}
