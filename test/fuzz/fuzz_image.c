/* Image references, mounts and configurations. Whatever is accepted must yield a command line. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/image/config.h"
#include "sched/proto/job_image.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_pinning(struct job_image *image)
{
	const struct bytes digest =
		BYTES("sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef");
	struct image_reference before, after;

	if (image_reference_parse(image->reference, &before) || !job_image_is_unpinned(image))
		return;
	const bool pinned = job_image_pin(image, digest);
	const char *error = image_reference_parse(image->reference, &after);

	must(pinned && !error && bytes_equal(after.digest, digest));
	must(before.source == after.source && bytes_equal(before.name, after.name) &&
	     bytes_equal(before.tag, after.tag));
}

static void check_wrapping(const struct job_image *image)
{
	struct buffer argv;
	struct unpack u;

	buffer_init(&argv, 1u << 20);
	job_image_wrap_command(image, IMAGE_COMMAND, false, &argv);
	unpack_init(&u, buffer_bytes(&argv));
	for (uint32_t left = unpack_array(&u, 1); left > 0; left--)
		(void)unpack_text(&u, IMAGE_MOUNTS_SIZE);
	must(unpack_done(&u));
	buffer_fini(&argv);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct job_image image = {0};
	struct image_config config;
	struct unpack u;

	snprintf(image.reference, sizeof(image.reference), "%.*s", (int)size, (const char *)data);
	check_pinning(&image);
	(void)image_mount_parse(bytes_of(data, size), &(struct image_mount){0});
	unpack_init(&u, bytes_of(data, size));
	job_image_decode(&u, &image);
	if (unpack_err(&u) == OK && image.reference[0])
		check_wrapping(&image);
	if (image_config_parse(bytes_of(data, size), &config)) {
		free(image_config_argv(&config, "", (char *[]){NULL}));
		image_config_fini(&config);
	}
	return 0;
}
