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

struct buffer arguments_set_aside(void)
{
	const struct buffer earlier = arguments;

	buffer_init(&arguments, FRAME_MAX);
	return earlier;
}

void arguments_put_back(struct buffer earlier)
{
	buffer_fini(&arguments);
	arguments = earlier;
}
