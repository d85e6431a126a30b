/* The handler for failed assertions. */
#include "core/base/must.h"

#include <stdio.h>
#include <stdlib.h>

void must_failed(const char *condition, const char *file, int line)
{
	fprintf(stderr, "witan: bug: %s:%d: must hold: %s\n", file, line, condition);
	fflush(stderr);
	abort();
}
