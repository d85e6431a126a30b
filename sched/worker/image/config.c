/* Reads the JSON of an image configuration. */
#include "sched/worker/image/config.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/proto/exec/job_image.h"

static bool read_text(const json_t *object, const char *key, const char **out)
{
	const json_t *value = json_object_get(object, key);

	*out = json_is_string(value) ? json_string_value(value) : "";
	return !value || json_is_null(value) || json_is_string(value);
}

static bool read_list(const json_t *object, const char *key, const json_t **out)
{
	*out = json_object_get(object, key);
	for (size_t i = 0; i < json_array_size(*out); i++)
		if (!json_is_string(json_array_get(*out, i)))
			return false;
	return !*out || json_is_null(*out) || json_is_array(*out);
}

bool image_config_parse(struct bytes text, struct image_config *out)
{
	json_t *document = json_loadb((const char *)text.data, text.len, 0, NULL);
	const json_t *config = json_object_get(document, "config");

	*out = (struct image_config){.document = document};
	if (json_is_object(document) && read_text(document, "os", &out->os) &&
	    read_text(document, "architecture", &out->architecture) &&
	    read_text(config, "User", &out->user) &&
	    read_text(config, "WorkingDir", &out->directory) &&
	    read_list(json_object_get(document, "rootfs"), "diff_ids", &out->layers) &&
	    read_list(config, "Env", &out->env) &&
	    read_list(config, "Entrypoint", &out->entrypoint) &&
	    read_list(config, "Cmd", &out->command))
		return true;
	image_config_fini(out);
	return false;
}

void image_config_fini(struct image_config *config)
{
	json_decref(config->document);
	*config = (struct image_config){0};
}

static size_t append_list(const char **argv, size_t count, const json_t *list)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		argv[count++] = json_string_value(json_array_get(list, i));
	return count == 1 && !argv[0][0] ? 0 : count; /* `ENTRYPOINT [""]` removes an earlier one */
}

const char **image_config_argv(const struct image_config *config, const char *entrypoint,
			       char *const *command)
{
	size_t given = 0, count = 0;

	while (command[given])
		given++;
	const char **argv = must_calloc(json_array_size(config->entrypoint) +
						json_array_size(config->command) + given + 2,
					sizeof(*argv));

	if (!entrypoint[0])
		count = append_list(argv, count, config->entrypoint);
	else if (strcmp(entrypoint, NO_ENTRYPOINT) != 0)
		argv[count++] = entrypoint;
	/* The image's command is meant for its own entry point. */
	if (given == 0 && (count == 0 || !entrypoint[0]))
		count = append_list(argv, count, config->command);
	for (size_t i = 0; i < given; i++)
		argv[count++] = command[i];
	argv[count] = NULL;
	return argv;
}
