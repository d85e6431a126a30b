/* Decodes argument and environment lists. */
#include "sched/proto/exec_strings.h"

#include <stdlib.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/pack.h"

const char **exec_strings_decode(struct bytes packed, uint32_t spare)
{
	struct unpack u;

	unpack_init(&u, packed);
	uint32_t count = unpack_array(&u, 0);
	const char **list = malloc((count + spare + 1) * sizeof(*list) + packed.len + count);
	must(list != NULL);
	char *text = (char *)(list + count + spare + 1);
	for (uint32_t i = 0; i < count; i++) {
		struct bytes item = unpack_text(&u, JOB_TEXT_MAX);

		list[i] = text;
		if (item.len > 0)
			memcpy(text, item.data, item.len);
		text[item.len] = '\0';
		text += item.len + 1;
	}
	list[count] = NULL;
	must(unpack_err(&u) == OK);
	return list;
}

const char **exec_command_decode(struct bytes command, const struct exec_options *options)
{
	struct buffer wrapped;

	if (!options->image.reference[0])
		return exec_strings_decode(command, 0);
	buffer_init(&wrapped, 2 * (size_t)KEEPER_FRAME_MAX);
	job_image_wrap_command(&options->image, command, session_joins_attempt(&options->session),
			       &wrapped);
	const char **argv = exec_strings_decode(buffer_bytes(&wrapped), 0);

	buffer_fini(&wrapped);
	return argv;
}
