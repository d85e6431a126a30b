/* Turns detected GPUs into settings. */
#include "cli/setup/gpu_settings.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/text.h"
#include "core/config/label_overrides.h"
#include "core/os/fd.h"
#include "core/os/gpu_detect.h"
#include "core/os/process.h"
#include "sched/worker/os/program_search.h"

#define SMI_OUTPUT_MAX 65536u

/* Lines of `UUID, MiB`. Empty if the program is missing or fails. */
static void ask_nvidia_smi(struct buffer *out)
{
	struct program_search timeout = {.name = "timeout"}, smi = {.name = "nvidia-smi"};
	char *argv[] = {timeout.path,
			(char *)"-s",
			(char *)"KILL",
			(char *)"20",
			smi.path,
			(char *)"--query-gpu=uuid,memory.total",
			(char *)"--format=csv,noheader,nounits",
			NULL};
	AUTO_FD null_fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
	int ends[2];
	pid_t pid;

	if (!program_search_first(&timeout) || !program_search_first(&smi) ||
	    pipe2(ends, O_CLOEXEC) != 0)
		return;
	const struct process_options options = {
		.argv = argv,
		.fds = {{ends[1], STDOUT_FILENO}, {null_fd, STDERR_FILENO}},
		.fd_count = 2};
	const bool has_started = process_spawn(&options, &pid) == 0;

	close(ends[1]);
	if (!fd_read_all(ends[0], out) || buffer_append(out, bytes_of("", 1)) != OK)
		buffer_clear(out);
	close(ends[0]);
	if (has_started)
		(void)process_wait(pid);
}

struct gpu_list *gpu_settings_detect(const struct config *config)
{
	struct gpu_list *gpus =
		resource_offer_detects_gpus(config->resources) ? gpu_detect() : NULL;
	AUTO_BUFFER output = BUFFER_INIT(SMI_OUTPUT_MAX);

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
	return gpus;
}

static bool append_item(char *list, size_t size, const char *item)
{
	if (strlen(list) + 1 + strlen(item) >= size)
		return false;
	text_append_item(list, size, ",", item);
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

/* A job may get any of the GPUs in the mask `described`, so the labels hold for all of them. */
static bool add_labels(const struct gpu_list *gpus, uint64_t described, struct config *config)
{
	const char *model = NULL;
	uint64_t memory = UINT64_MAX;
	char text[NAME_MAX_LEN + 1] = "";

	for (uint32_t i = 0; i < gpus->count; i++) {
		const struct gpu *gpu = &gpus->items[i];

		if (!(described >> i & 1))
			continue;
		memory = MIN(memory, gpu->memory);
		model = !model || strcmp(gpu->model, model) == 0 ? gpu->model : "mixed";
	}
	if (!model)
		return true;
	if (memory > 0)
		snprintf(text, sizeof(text), "%" PRIu64 "G", ((memory >> 29) + 1) / 2);
	bool ok = add_label(config, "gpu_vendor", gpus->vendor == GPU_AMD ? "amd" : "nvidia") &&
		  add_label(config, "gpu_model", model) && add_label(config, "gpu_memory", text);

	for (uint32_t i = 0; ok && i < gpus->count; i++) {
		snprintf(text, sizeof(text), "gpu%u_uuid", i);
		if (described >> i & 1)
			ok = add_label(config, text, gpus->items[i].uuid);
	}
	return ok;
}

static uint64_t mask_of_all(const struct gpu_list *gpus)
{
	return gpus->count < GPUS_MAX ? (UINT64_C(1) << gpus->count) - 1 : UINT64_MAX;
}

/* An ACL shows in the group's bits. */
static bool is_only_for_root(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && st.st_uid == 0 && !(st.st_mode & (S_IRWXG | S_IRWXO));
}

/* Jobs may have other accounts and groups than the agent. The keeper tests those that it provides
 * (sched/worker/keeper/os/self_test_run.h). A submitter may be in any group. */
static bool is_denied(const char *path, const struct config *config)
{
	const int errnum = gpu_device_access(path);

	if (errnum == EPERM)
		return true;
	if (config->job_account == JOB_ACCOUNT_SUBMITTER)
		return is_only_for_root(path);
	return errnum == EACCES && !config->keeper_socket[0];
}

/* Whether /dev is the kernel's, and not a container's selection of devices. */
static bool has_machines_dev(void)
{
	FILE *mounts = setmntent("/proc/self/mounts", "re");
	bool is_devtmpfs = false;

	if (!mounts)
		return false;
	for (const struct mntent *mount; (mount = getmntent(mounts));)
		if (strcmp(mount->mnt_dir, "/dev") == 0) /* the last one covers the others */
			is_devtmpfs = strcmp(mount->mnt_type, "devtmpfs") == 0;
	endmntent(mounts);
	return is_devtmpfs;
}

static bool can_open(enum gpu_vendor vendor, const struct gpu *gpu, const struct config *config)
{
	const struct gpu_path path = gpu_device_path(vendor, gpu);
	const bool has_node = gpu_device_access(path.s) != ENOENT;

	if (is_denied(path.s, config))
		return false;
	for (const char *const *control = gpu_control_paths(vendor); *control; control++) {
		if (is_denied(*control, config))
			return false;
		/* The kernel creates AMD's nodes, so a container has left this one out. */
		if (vendor == GPU_AMD && has_node && gpu_device_access(*control) == ENOENT)
			return false;
	}
	/* gpu_detect() has left out AMD's that lack a node. NVIDIA's nodes are created on first use,
	 * which can be long after boot, so a missing one counts only in a container, and only if
	 * nvidia-smi does not report the GPU either. */
	return vendor == GPU_AMD || has_node || gpu->memory > 0 || has_machines_dev();
}

static uint64_t find_openable(const struct gpu_list *gpus, const struct config *config)
{
	uint64_t openable = 0;

	for (uint32_t i = 0; i < gpus->count; i++)
		if (can_open(gpus->vendor, &gpus->items[i], config))
			openable |= UINT64_C(1) << i;
	return openable;
}

/* The mask of the GPUs that the setting names, which are the admin's own choice; or 0. */
static uint64_t find_listed(const struct config *config)
{
	struct resource_set offered;

	if (resource_set_parse_offer(config->resources, &offered))
		return 0;
	const struct resource *listed = resource_set_find(&offered, RESOURCE_GPU);

	return listed ? listed->devices : 0;
}

uint64_t gpu_settings_offered(const struct gpu_list *gpus, const struct config *config)
{
	const uint64_t listed = find_listed(config);

	return listed ? listed : find_openable(gpus, config) & ~gpu_list_display_adapters(gpus);
}

/* Append the GPUs in the mask `offered` to the setting `resources`. */
static bool add_resource(const struct gpu_list *gpus, uint64_t offered, struct config *config)
{
	char items[GPUS_MAX * sizeof(RESOURCE_GPU ":63")] = "", item[16];
	const bool has_all = offered == mask_of_all(gpus);

	if (has_all)
		snprintf(items, sizeof(items), RESOURCE_GPU "=%u", gpus->count);
	for (uint32_t i = 0; !has_all && i < gpus->count; i++) {
		snprintf(item, sizeof(item), RESOURCE_GPU ":%u", i);
		if (offered >> i & 1)
			text_append_item(items, sizeof(items), ",", item);
	}
	return append_item(config->resources, sizeof(config->resources), items);
}

bool gpu_settings_apply(struct gpu_list *gpus, struct config *config)
{
	struct resource_set configured;

	if (!gpus || !resource_offer_detects_gpus(config->resources) ||
	    resource_set_parse_offer(config->resources, &configured))
		return true;
	const uint64_t offered = gpu_settings_offered(gpus, config);

	if (offered == 0 || resource_set_find(&configured, RESOURCE_GPU))
		return add_labels(gpus, offered, config);
	gpus->auto_offered = offered;
	return configured.count < WORKER_RESOURCES_MAX && add_resource(gpus, offered, config) &&
	       add_labels(gpus, offered, config);
}

static struct gpu_note note_listed(const struct gpu_list *gpus, uint64_t listed, uint64_t openable)
{
	const uint64_t absent = listed & ~mask_of_all(gpus);
	struct gpu_note note = {.is_warning = true};

	if (absent != 0)
		snprintf(note.text, sizeof(note.text),
			 "`resources` offers GPU %s, but only %u are found, numbered from 0; its "
			 "jobs get no GPU",
			 device_list_text(absent).s, gpus->count);
	else if (listed & ~openable)
		snprintf(note.text, sizeof(note.text),
			 "`resources` offers GPU %s, which cannot be opened here; remove it from "
			 "the list",
			 device_list_text(listed & ~openable).s);
	return note;
}

static struct gpu_note note_detected(const struct gpu_list *gpus, uint64_t openable)
{
	const uint64_t closed = mask_of_all(gpus) & ~openable;
	const uint64_t adapters = gpu_list_display_adapters(gpus) & openable;
	const bool lacks_memory = gpus->vendor == GPU_NVIDIA &&
				  __builtin_popcountll(openable) > 1 &&
				  gpus->items[__builtin_ctzll(openable)].memory == 0;
	struct gpu_note note = {.is_warning = lacks_memory || (openable & ~adapters) == 0};

	if (closed != 0) {
		text_append(note.text, sizeof(note.text),
			    "GPU %s cannot be opened here, so jobs do not get it; see %s",
			    device_list_text(closed).s,
			    gpu_device_path(gpus->vendor, &gpus->items[__builtin_ctzll(closed)]).s);
		for (const char *const *path = gpu_control_paths(gpus->vendor); *path; path++)
			text_append(note.text, sizeof(note.text), ", %s", *path);
	}
	const char *separator = closed != 0 ? ". " : "";

	if (lacks_memory)
		text_append(
			note.text, sizeof(note.text),
			"%snvidia-smi does not report the GPUs' memory, so a display adapter is "
			"not recognized",
			separator);
	else if (adapters != 0)
		text_append(note.text, sizeof(note.text),
			    "%sGPU %s (%s) looks like a display adapter, so jobs do not get it",
			    separator, device_list_text(adapters).s,
			    gpus->items[__builtin_ctzll(adapters)].model);
	return note;
}

struct gpu_note gpu_settings_note(const struct gpu_list *gpus, const struct config *config)
{
	if (!gpus || !resource_offer_detects_gpus(config->resources))
		return (struct gpu_note){0};
	const uint64_t listed = find_listed(config), openable = find_openable(gpus, config);

	return listed ? note_listed(gpus, listed, openable) : note_detected(gpus, openable);
}
