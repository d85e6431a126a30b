/* The buffer behind ARGUMENTS(). */
#include "cli/client/arguments.h"

#include "core/base/limits.h"
#include "core/base/must.h"

static struct buffer arguments = {.limit = FRAME_MAX};

struct buffer *arguments_begin(void)
{
	buffer_clear(&arguments);
	return &arguments;
}

struct bytes arguments_end(enum err encoded)
{
	must(encoded == OK);
	return buffer_bytes(&arguments);
}
