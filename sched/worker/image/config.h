/* The configuration of an image: its platform, and how Docker would start it. Without I/O. */
#pragma once

#include <jansson.h>

#include "core/base/bytes.h"

#define IMAGE_CONFIG_MAX (4u << 20)

/* The members borrow from `document`. An absent text is "", and an absent list NULL. */
struct image_config {
	json_t *document;
	const char *os, *architecture, *user, *directory;
	const json_t *layers; /* their uncompressed digests, the lowest first */
	const json_t *env, *entrypoint, *command;
};

/* Returns false unless `text` is an OCI image configuration. */
bool image_config_parse(struct bytes text, struct image_config *out);
void image_config_fini(struct image_config *config);
/* Combine the image's entry point and command with the job's, which is NULL-terminated and may be
 * empty. `entrypoint` is as in struct job_image. The caller frees the list, but not its strings. */
const char **image_config_argv(const struct image_config *config, const char *entrypoint,
			       char *const *command);
