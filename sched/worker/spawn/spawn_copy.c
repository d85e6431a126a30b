/* The request is followed by the argv and env arrays, and then by the strings and secrets. */
#include "sched/worker/spawn/spawn_copy.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

static size_t strings_size(const char *const *list, size_t *count)
{
	size_t size = 0;

	for (*count = 0; list[*count] != NULL; ++*count)
		size += strlen(list[*count]) + 1;
	return size;
}

static struct bytes copy_bytes(struct bytes from, char **cursor)
{
	if (from.len == 0)
		return from;
	const struct bytes to = bytes_of(memcpy(*cursor, from.data, from.len), from.len);
	*cursor += from.len;
	return to;
}

static const char *copy_string(const char *text, char **cursor)
{
	return (const char *)copy_bytes(bytes_of(text, strlen(text) + 1), cursor).data;
}

static const char *const *copy_strings(const char *const *list, size_t count, const char **to,
				       char **cursor)
{
	for (size_t i = 0; i < count; i++)
		to[i] = copy_string(list[i], cursor);
	to[count] = NULL;
	return to;
}

struct spawn_request *spawn_request_copy(const struct spawn_request *spawn)
{
	size_t argc, env_count;
	size_t size = strings_size(spawn->argv, &argc) + strings_size(spawn->env, &env_count) +
		      strlen(spawn->directory) + strlen(spawn->user) + strlen(spawn->cgroup) + 3 +
		      spawn->secrets.len + spawn->files.len + spawn->launch_order.len +
		      spawn->here.len;
	size_t pointers_size = (argc + env_count + 2) * sizeof(char *);
	struct spawn_request *copy = must_malloc(sizeof(*copy) + pointers_size + size);

	const char **list = (const char **)(void *)(copy + 1);
	char *cursor = (char *)list + pointers_size;
	*copy = *spawn;
	copy->argv = copy_strings(spawn->argv, argc, list, &cursor);
	copy->env = copy_strings(spawn->env, env_count, list + argc + 1, &cursor);
	copy->directory = copy_string(spawn->directory, &cursor);
	copy->user = copy_string(spawn->user, &cursor);
	copy->cgroup = copy_string(spawn->cgroup, &cursor);
	copy->secrets = copy_bytes(spawn->secrets, &cursor);
	copy->files = copy_bytes(spawn->files, &cursor);
	copy->launch_order = copy_bytes(spawn->launch_order, &cursor);
	copy->here = copy_bytes(spawn->here, &cursor);
	return copy;
}
