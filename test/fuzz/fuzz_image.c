/* Image references, mounts and configurations. Whatever is accepted must reach the supervisor's plan. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/proto/exec/exec_strings.h"
#include "sched/worker/image/config.h"
#include "sched/worker/supervisor/plan.h"
#include "test/fuzz/accepted.h"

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

static void check_plan(const struct exec_options *options)
{
	const char **argv = exec_command_decode(IMAGE_COMMAND, options, 0);
	struct job_plan plan = {0};
	const bool is_read = plan_read_arguments(&plan, (char **)argv + 2);

	must(is_read && !plan.command[0]);
	must(strcmp(plan.image.reference, options->image.reference) == 0);
	must(strcmp(plan.image.entrypoint, options->image.entrypoint) == 0);
	must(bytes_equal(bytes_str(plan.stdout_path ? plan.stdout_path : ""),
			 options->supervision.stdout_path));
	must(plan.warn_after_ms == options->supervision.warn_after_ms);
	must(bytes_equal(bytes_str(plan.check ? plan.check : ""), options->supervision.check));
	free(argv);
}

/* The words are separated by spaces. */
static void read_any_plan(struct bytes input)
{
	char *text = strndup((const char *)input.data, input.len), *rest = text;
	char *words[4 * IMAGE_MOUNTS_MAX] = {0};

	for (size_t i = 0; i + 1 < sizeof(words) / sizeof(*words); i++)
		words[i] = strsep(&rest, " ");
	SOMETIMES(plan_read_arguments(&(struct job_plan){0}, words));
	free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct job_image image = {0};
	struct supervision supervision = {0};
	struct image_config config;
	struct unpack u;

	snprintf(image.reference, sizeof(image.reference), "%.*s", (int)size, (const char *)data);
	check_pinning(&image);
	SOMETIMES(image_mount_parse(bytes_of(data, size), &(struct image_mount){0}) == NULL);
	unpack_init(&u, bytes_of(data, size));
	job_image_decode(&u, &image);
	if (unpack_err(&u) == OK && u.remaining.len > 0)
		supervision_decode(&u, &supervision);
	if (unpack_err(&u) == OK && image.reference[0])
		check_plan(&(struct exec_options){.image = image, .supervision = supervision});
	read_any_plan(bytes_of(data, size));
	if (image_config_parse(bytes_of(data, size), &config)) {
		free(image_config_argv(&config, "", (char *[]){NULL}));
		image_config_fini(&config);
	}
	return 0;
}
