/* Turns detected GPUs into settings. */
#include "cli/setup/gpu_settings.h"

#include <ctype.h>
#include <fcntl.h>
#include <inttypes.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/config/label_overrides.h"
#include "core/os/fd.h"
#include "core/os/gpu_detect.h"

#define SMI_OUTPUT_MAX 65536u

/* Lines of `UUID, MiB`. Empty if the program is missing or fails. */
static void ask_nvidia_smi(struct buffer *out)
{
	static char *const argv[] = {"timeout",
				     "-s",
				     "KILL",
				     "20",
				     "nvidia-smi",
				     "--query-gpu=uuid,memory.total",
				     "--format=csv,noheader,nounits",
				     NULL};
	posix_spawn_file_actions_t actions;
	int ends[2];
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC) != 0)
		return;
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
	posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
	const bool started = posix_spawnp(&pid, argv[0], &actions, NULL, argv, environ) == 0;

	posix_spawn_file_actions_destroy(&actions);
	close(ends[1]);
	if (!fd_read_all(ends[0], out) || buffer_append(out, bytes_of("", 1)) != OK)
		buffer_clear(out);
	close(ends[0]);
	if (started)
		waitpid(pid, NULL, 0);
}

struct gpu_list *gpu_settings_detect(const struct config *config)
{
	struct gpu_list *gpus = resource_offer_is_auto(config->resources) ? gpu_detect() : NULL;
	struct buffer output = BUFFER_INIT(SMI_OUTPUT_MAX);

	if (!gpus || gpus->vendor != GPU_NVIDIA)
		return gpus;
	ask_nvidia_smi(&output);
	free(gpus);
	gpus = gpu_detect(); /* nvidia-smi has initialized them, so now they have UUIDs */
	for (uint32_t i = 0; gpus && output.len > 0 && i < gpus->count; i++) {
		struct gpu *gpu = &gpus->items[i];
		const char *line = gpu->uuid[0] ? strstr((char *)output.data, gpu->uuid) : NULL;

		if (line && line[strlen(gpu->uuid)] == ',')
			gpu->memory = strtoull(line + strlen(gpu->uuid) + 1, NULL, 10) << 20;
	}
	buffer_fini(&output);
	return gpus;
}

static bool append_item(char *list, size_t size, const char *item)
{
	const size_t len = strlen(list);

	if (len + 1 + strlen(item) >= size)
		return false;
	snprintf(list + len, size - len, "%s%s", len ? "," : "", item);
	return true;
}

static bool add_label(struct config *config, const char *name, const char *value)
{
	char item[2 * NAME_MAX_LEN + 2];

	snprintf(item, sizeof(item), "%s=%s", name, value);
	for (char *c = item + strlen(name) + 1; *c; c++)
		if (!isalnum((unsigned char)*c) && *c != '.')
			*c = '-';
	return value[0] == '\0' || label_find(config->labels, bytes_str(item)).len > 0 ||
	       append_item(config->labels, sizeof(config->labels), item);
}

/* A job may get any of the GPUs, so the labels hold for all of them. */
static bool add_labels(const struct gpu_list *gpus, struct config *config)
{
	const char *model = gpus->items[0].model;
	uint64_t memory = UINT64_MAX;
	char text[NAME_MAX_LEN + 1] = "";

	for (uint32_t i = 0; i < gpus->count; i++) {
		memory = MIN(memory, gpus->items[i].memory);
		if (strcmp(gpus->items[i].model, model) != 0)
			model = "mixed";
	}
	if (memory > 0)
		snprintf(text, sizeof(text), "%" PRIu64 "G", ((memory >> 29) + 1) / 2);
	bool ok = add_label(config, "gpu_vendor", gpus->vendor == GPU_AMD ? "amd" : "nvidia") &&
		  add_label(config, "gpu_model", model) && add_label(config, "gpu_memory", text);

	for (uint32_t i = 0; ok && i < gpus->count; i++) {
		snprintf(text, sizeof(text), "gpu%u_uuid", i);
		ok = add_label(config, text, gpus->items[i].uuid);
	}
	return ok;
}

bool gpu_settings_apply(const struct gpu_list *gpus, struct config *config)
{
	struct resource_set offered;
	char item[16];

	if (!gpus || !resource_offer_is_auto(config->resources) ||
	    resource_set_parse_offer(config->resources, &offered))
		return true;
	snprintf(item, sizeof(item), RESOURCE_GPU "=%u", gpus->count);
	return (resource_set_find(&offered, RESOURCE_GPU) ||
		(offered.count < WORKER_RESOURCES_MAX &&
		 append_item(config->resources, sizeof(config->resources), item))) &&
	       add_labels(gpus, config);
}
