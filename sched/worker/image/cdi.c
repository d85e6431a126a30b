/* Applies the `mounts` and `env` of CDI files. They are YAML or JSON, and libyaml reads both. */
#include "sched/worker/image/cdi.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <yaml.h>

#include "core/base/gpu_list.h"
#include "core/base/must.h"
#include "core/base/text_value.h"
#include "sched/worker/os/supervisor_status.h"
#include "sched/worker/report/report.h"

#define CDI_FILES         "{/var/run/cdi,/etc/cdi}/*.{json,yaml}"
#define LIBRARY_DIRECTORY "/run/witan-gpu"

/* --- Reading the document. Missing nodes and wrong types read as empty. --- */

static const char *text_of(const yaml_node_t *node)
{
	return node && node->type == YAML_SCALAR_NODE ? (const char *)node->data.scalar.value : "";
}

static const yaml_node_t *member(yaml_document_t *document, const yaml_node_t *map, const char *key)
{
	if (!map || map->type != YAML_MAPPING_NODE)
		return NULL;
	for (const yaml_node_pair_t *pair = map->data.mapping.pairs.start;
	     pair < map->data.mapping.pairs.top; pair++)
		if (strcmp(text_of(yaml_document_get_node(document, pair->key)), key) == 0)
			return yaml_document_get_node(document, pair->value);
	return NULL;
}

static const yaml_node_t *item(yaml_document_t *document, const yaml_node_t *list, long index)
{
	if (!list || list->type != YAML_SEQUENCE_NODE ||
	    index >= list->data.sequence.items.top - list->data.sequence.items.start)
		return NULL;
	return yaml_document_get_node(document, list->data.sequence.items.start[index]);
}

/* --- Applying it --- */

/* Mount the library under each name that leads to it on the worker, such as libcuda.so.1. */
static void add_library(struct binds *binds, const char *host, const char *path)
{
	const char *suffix = strstr(basename(host), ".so");
	char pattern[PATH_MAX], other[PATH_MAX];
	struct stat library, found;
	glob_t names;

	if (!suffix || stat(host, &library) != 0)
		return;
	snprintf(pattern, sizeof(pattern), "%.*s.so*", (int)(suffix - host), host);
	if (glob(pattern, 0, NULL, &names) != 0)
		return;
	for (size_t i = 0; i < names.gl_pathc; i++) {
		const char *name = basename(names.gl_pathv[i]);

		if (stat(names.gl_pathv[i], &found) != 0 || found.st_dev != library.st_dev ||
		    found.st_ino != library.st_ino)
			continue;
		snprintf(other, sizeof(other), "%.*s%s", (int)(basename(path) - path), path, name);
		if (strcmp(other, path) != 0)
			binds_add(binds, bytes_str(host), bytes_str(other), true);
		snprintf(other, sizeof(other), LIBRARY_DIRECTORY "/%s", name);
		if (!strstr(host, "/i386-") && !strstr(host, "/lib32/"))
			binds_add(binds, bytes_str(host), bytes_str(other), true);
	}
	globfree(&names);
}

static bool apply_edits(yaml_document_t *document, const yaml_node_t *owner, const char *file,
			struct binds *binds)
{
	const yaml_node_t *edits = member(document, owner, "containerEdits"), *node;

	for (long i = 0; (node = item(document, member(document, edits, "mounts"), i)); i++) {
		const char *host = text_of(member(document, node, "hostPath"));
		const char *path = text_of(member(document, node, "containerPath"));
		struct stat info;

		if (host[0] != '/' || path[0] != '/')
			return report("%s: a mount needs an absolute hostPath and containerPath",
				      file);
		if (stat(host, &info) != 0)
			return report(
				"%s names %s: %s; generate the file again after a driver update",
				file, host, strerror(errno));
		binds_add(binds, bytes_str(host), bytes_str(path), true);
		add_library(binds, host, path);
	}
	for (long i = 0; (node = item(document, member(document, edits, "env"), i)); i++) {
		const char *entry = text_of(node), *equals = strchr(entry, '=');
		char *name = must_strndup(entry, strcspn(entry, "="));

		if (equals)
			(void)setenv(name, equals + 1, false);
		free(name);
	}
	return true;
}

static bool is_listed(const char *variable, const char *name)
{
	const char *list = getenv(variable);
	struct bytes rest = bytes_str(list ? list : ""), entry;

	while (text_list_next(&rest, LIST_COMMAS_OR_BLANKS, &entry))
		if (bytes_equal(entry, bytes_str(name)))
			return true;
	return false;
}

/* A device is named by its number or its UUID. Sets `found` if the file has one of the job's. */
static bool apply_document(yaml_document_t *document, const char *file, struct binds *binds,
			   bool *found)
{
	const yaml_node_t *root = yaml_document_get_root_node(document), *device;
	const char *kind = strchr(text_of(member(document, root, "kind")), '/');
	const char *uuids = getenv(GPU_IDS_VARIABLE) ? GPU_IDS_VARIABLE : "CUDA_VISIBLE_DEVICES";

	if (!kind || strcmp(kind, "/gpu") != 0)
		return true;
	for (long i = 0; (device = item(document, member(document, root, "devices"), i)); i++) {
		const char *name = text_of(member(document, device, "name"));
		const bool is_uuid = strncmp(name, "GPU-", 4) == 0;

		if (!is_listed(is_uuid ? uuids : "WITAN_DEVICES_GPU", name))
			continue;
		*found = true;
		if (!apply_edits(document, device, file, binds))
			return false;
	}
	return !*found || apply_edits(document, root, file, binds);
}

bool cdi_apply_file(const char *file, bool skip_invalid, struct binds *binds, bool *found)
{
	FILE *input = fopen(file, "re");
	yaml_document_t document;
	yaml_parser_t parser;

	if (!input)
		return skip_invalid || report("cannot read %s: %s", file, strerror(errno));
	const int initialized = yaml_parser_initialize(&parser);

	must(initialized);
	yaml_parser_set_input_file(&parser, input);
	bool ok = skip_invalid;

	if (yaml_parser_load(&parser, &document)) {
		ok = apply_document(&document, file, binds, found);
		yaml_document_delete(&document);
	} else if (!skip_invalid) {
		report("%s, line %zu: %s", file, parser.problem_mark.line + 1, parser.problem);
	}
	yaml_parser_delete(&parser);
	fclose(input);
	return ok;
}

static void extend_library_path(void)
{
	const char *old = getenv("LD_LIBRARY_PATH");
	char *path;
	const int len =
		asprintf(&path, "%s%s" LIBRARY_DIRECTORY, old ? old : "", old && old[0] ? ":" : "");

	must(len > 0);
	setenv("LD_LIBRARY_PATH", path, true);
	free(path);
}

/* ROCm's images have their libraries. `void` is how NVIDIA's own runtime is told to add none. */
static bool needs_driver_libraries(void)
{
	const char *wanted = getenv("NVIDIA_VISIBLE_DEVICES");

	if (getenv("ROCR_VISIBLE_DEVICES") || (wanted && strcmp(wanted, "void") == 0))
		return false;
	return access("/dev/nvidiactl", F_OK) == 0;
}

bool cdi_add_gpus(struct binds *binds)
{
	const bool needs_file = needs_driver_libraries();
	bool ok = true, found = false;
	glob_t files;

	if (!getenv("WITAN_DEVICES_GPU"))
		return true;
	if (glob(CDI_FILES, GLOB_BRACE, NULL, &files) == 0) {
		for (size_t i = 0; ok && !found && i < files.gl_pathc; i++)
			ok = cdi_apply_file(files.gl_pathv[i], true, binds, &found);
		/* A file that was skipped may be the one for these GPUs. */
		for (size_t i = 0; ok && !found && needs_file && i < files.gl_pathc; i++)
			ok = cdi_apply_file(files.gl_pathv[i], false, binds, &found);
		globfree(&files);
	}
	if (ok && !found && needs_file)
		ok = report("no CDI file on this worker lists the job's GPUs, so the image would "
			    "get no driver libraries; run `nvidia-ctk cdi generate "
			    "--output=/etc/cdi/nvidia.yaml` there. If the job brings its own, add "
			    "--env NVIDIA_VISIBLE_DEVICES=void");
	if (!ok)
		supervisor_status_set_fault(START_FAULT_SETUP);
	if (found)
		extend_library_path();
	return ok;
}
