#include "sched/worker/job_environment.h"

#include <stdarg.h>
#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/shared/proto/exec/job_tmpdir.h"
#include "sched/shared/proto/exec/owner_cache.h"
#include "sched/shared/proto/exec/reserved_variables.h"
#include "sched/shared/proto/exec/slurm_job.h"
#include "sched/shared/proto/files/job_inputs.h"
#include "sched/worker/device_env.h"

#define WORKER_ENV_MAX (25u + SECRETS_MAX) /* variables that the worker adds */

/* Reserved, but passed on for the supervisor that acts on it and removes it. */
static bool is_for_supervisor(const struct exec_options *options, struct bytes entry)
{
	if (bytes_has_prefix(entry, BYTES(SKIPPED_STEPS_VARIABLE "=")))
		return options->files.inputs.text.len > 0;
	if (bytes_has_prefix(entry, BYTES(KEEP_VARIABLE "=")) ||
	    bytes_has_prefix(entry, BYTES(PARENTS_VARIABLE "=")) ||
	    bytes_has_prefix(entry, BYTES(SOURCE_VARIABLE "=")))
		return options->files.download.len > 0;
	return bytes_has_prefix(entry, BYTES(REREAD_VARIABLE "=")) &&
	       options->supervision.overlays_upload && options->files.upload.size > 0;
}

static bool is_fence(const struct assignment *assignment, struct bytes entry)
{
	return assignment->own_lease.is_always &&
	       bytes_has_prefix(entry, BYTES(FENCE_VARIABLE "="));
}

/* Encode the assignment's variables, except those that the worker sets, and return their number.
 * With `p` NULL, only count. */
static uint32_t encode_job_env(struct pack *p, const struct assignment *assignment,
			       bool drops_packing_source)
{
	struct unpack u;
	uint32_t encoded = 0;

	uint32_t count = unpack_begin(&u, assignment->env, 0);
	for (uint32_t i = 0; i < count; i++) {
		struct bytes entry = unpack_text(&u, JOB_TEXT_MAX);

		if (variable_is_reserved(entry) &&
		    !is_for_supervisor(&assignment->options, entry) && !is_fence(assignment, entry))
			continue;
		if (drops_packing_source && bytes_has_prefix(entry, BYTES(SOURCE_VARIABLE "=")))
			continue;
		if ((bytes_has_prefix(entry, bytes_str(GPU_VARIABLE)) ||
		     bytes_has_prefix(entry, bytes_str(AMD_GPU_VARIABLE))) &&
		    resource_set_find(&assignment->resources, RESOURCE_GPU))
			continue;
		if (p != NULL)
			pack_text(p, entry);
		encoded++;
	}
	must(unpack_err(&u) == OK);
	return encoded;
}

/* The worker sets these only if the job does not. */
enum default_variable {
	DEFAULT_PATH,
	DEFAULT_HOME,
	DEFAULT_LANG,
	DEFAULT_TMPDIR,
	DEFAULT_XDG_CACHE,
	DEFAULT_UV_PYTHONS,
	DEFAULT_CONDA_PACKAGES,
	DEFAULT_CUDA_DEVICES,
	DEFAULT_CUDA_ORDER,
	DEFAULT_HIP_DEVICES,
	DEFAULT_COUNT,
};

static const char *const default_names[DEFAULT_COUNT] = {
	[DEFAULT_PATH] = "PATH=",
	[DEFAULT_HOME] = "HOME=",
	[DEFAULT_LANG] = "LANG=",
	[DEFAULT_TMPDIR] = "TMPDIR=",
	[DEFAULT_XDG_CACHE] = "XDG_CACHE_HOME=",
	[DEFAULT_UV_PYTHONS] = "UV_PYTHON_INSTALL_DIR=",
	[DEFAULT_CONDA_PACKAGES] = "CONDA_PKGS_DIRS=",
	[DEFAULT_CUDA_DEVICES] = GPU_VARIABLE,
	[DEFAULT_CUDA_ORDER] = "CUDA_DEVICE_ORDER=",
	[DEFAULT_HIP_DEVICES] = "HIP_VISIBLE_DEVICES=",
};

struct worker_env {
	bool is_set_by_job[DEFAULT_COUNT];
	char entries[WORKER_ENV_MAX][KEEPER_TEXT_MAX + 48];
	uint32_t count;
};

static __attribute__((format(printf, 2, 3))) void env_add(struct worker_env *added,
							  const char *format, ...)
{
	va_list args;

	must(added->count < WORKER_ENV_MAX);
	va_start(args, format);
	int len = vsnprintf(added->entries[added->count], sizeof(added->entries[0]), format, args);
	va_end(args);
	must(len > 0);
	must((size_t)len < sizeof(added->entries[0]));
	added->count++;
}

/* Its entries are large, so they are not zeroed. */
static void env_init(struct worker_env *added, const struct assignment *assignment)
{
	struct unpack u;
	const uint32_t count = unpack_begin(&u, assignment->env, 0);

	added->count = 0;
	memset(added->is_set_by_job, 0, sizeof(added->is_set_by_job));
	for (uint32_t i = 0; i < count; i++) {
		const struct bytes entry = unpack_text(&u, JOB_TEXT_MAX);

		for (uint32_t k = 0; k < DEFAULT_COUNT && entry.len > 0; k++)
			if (entry.data[0] == (uint8_t)default_names[k][0] &&
			    bytes_has_prefix(entry, bytes_str(default_names[k])))
				added->is_set_by_job[k] = true;
	}
}

static void env_add_default(struct worker_env *added, enum default_variable variable,
			    const char *value)
{
	if (!added->is_set_by_job[variable])
		env_add(added, "%s%s", default_names[variable], value);
}

static void add_gpu_defaults(struct worker_env *added, const struct job_host *host,
			     const struct assignment *assignment)
{
	const struct resource *reserved = resource_set_find(&assignment->resources, RESOURCE_GPU);

	if (!reserved) {
		if (host->has_gpus) /* hide other jobs' GPUs */
			env_add_default(added, DEFAULT_CUDA_DEVICES, "");
		return;
	}
	env_add_default(added, DEFAULT_CUDA_ORDER, GPU_PCI_ORDER);
	/* Ray refuses ROCm's variable without HIP's, which counts within it. */
	if (host->gpus && host->gpus->vendor == GPU_AMD)
		env_add_default(added, DEFAULT_HIP_DEVICES, device_env_positions(reserved).s);
}

/* Whether its HOME is a real one, which has its usual caches, and the credentials that tools keep there.
 * What is built in a --directory outlives the cache, and must not link into it. A Slurm job gets its variables from its supervisor. */
static bool has_real_home(const struct worker_env *added, const struct job_host *host,
			  const struct assignment *assignment)
{
	if (added->is_set_by_job[DEFAULT_HOME] || host->home[0] != '\0' ||
	    assignment->user[0] != '\0' || assignment->directory[0] != '\0')
		return true;
	return slurm_invocation_parse(assignment->command).role != SLURM_ROLE_NONE;
}

static void add_cache_variables(struct worker_env *added, const struct job_host *host,
				const struct assignment *assignment)
{
	/* uv's cached environments link to the interpreters that it downloads. */
	static const struct {
		enum default_variable variable;
		const char *subdirectory;
	} tools[] = {{DEFAULT_XDG_CACHE, ""},
		     {DEFAULT_UV_PYTHONS, "/uv-python"},
		     {DEFAULT_CONDA_PACKAGES, "/conda-pkgs"}};
	char path[KEEPER_TEXT_MAX + 16];

	env_add(added, OWNER_CACHE_VARIABLE "=%s", host->cache);
	if (has_real_home(added, host, assignment))
		return;
	for (size_t i = 0; i < sizeof(tools) / sizeof(*tools); i++) {
		snprintf(path, sizeof(path), "%s%s", host->cache, tools[i].subdirectory);
		env_add_default(added, tools[i].variable, path);
	}
}

static enum unpack_mode unpack_mode_of(const struct assignment *assignment)
{
	if (assignment->options.files.upload.size == 0 &&
	    assignment->options.files.inputs.text.len == 0)
		return UNPACK_NOTHING;
	if (assignment->run == 0)
		return UNPACK_PRIVATE;
	return assignment->creates_workdir ? UNPACK_SHARED : UNPACK_RESUME;
}

static struct blob_text blob_or_dash(const struct blob_id *blob)
{
	return blob->size > 0 ? blob_id_text(blob) : (struct blob_text){"-"};
}

static void encode_files_variable(struct pack *p, const struct assignment *assignment)
{
	const struct job_files *files = &assignment->options.files;
	char text[sizeof(FILES_VARIABLE "=--") + DOWNLOAD_TEXT_MAX];
	char inputs[INPUTS_VARIABLE_MAX];

	snprintf(text, sizeof(text), FILES_VARIABLE "=%c%c%.*s", unpack_mode_of(assignment),
		 files->input.size > 0 ? 'i' : '-', BYTES_ARG(files->download));
	pack_str(p, text);
	snprintf(text, sizeof(text), FILES_HASHES_VARIABLE "=%s %s " FILES_NO_ROOM_WORD,
		 blob_or_dash(&files->upload).s, blob_or_dash(&files->input).s);
	pack_str(p, text);
	job_inputs_variable(&files->inputs, inputs);
	pack_str(p, inputs);
	if (files->checkpoint.path.len == 0)
		return;
	snprintf(text, sizeof(text), CHECKPOINT_VARIABLE "=%s\n%.*s",
		 files->checkpoint.blob.size > 0 ? blob_id_text(&files->checkpoint.blob).s : "",
		 BYTES_ARG(files->checkpoint.path));
	pack_str(p, text);
}

void job_environment_build(const struct job_host *host, const struct assignment *assignment,
			   struct epoch epoch, const char *directory, struct buffer *out)
{
	struct secret secrets[SECRETS_MAX];
	uint32_t secret_count = secrets_list(assignment->options.secrets, secrets);
	const bool has_files = job_files_any(&assignment->options.files);
	struct worker_env added;

	env_init(&added, assignment);
	env_add(&added, "WITAN_JOB=%s", id_text(assignment->attempt.job).s);
	env_add(&added, "WITAN_STEP=%u", assignment->attempt.step);
	env_add(&added, "WITAN_ATTEMPT=%u", assignment->attempt.number);
	env_add(&added, "WITAN_EPOCH=%llu.%llu", (unsigned long long)epoch.generation,
		(unsigned long long)epoch.term);
	env_add(&added, "WITAN_NODE=%s", id_text(host->node).s);
	env_add(&added, "WITAN_NODE_NAME=%s", host->name);
	if (exec_options_use_image_cache(&assignment->options))
		env_add(&added, IMAGE_QUOTA_VARIABLE "=%llu",
			(unsigned long long)host->image_cache_max);
	if (assignment->options.files.download.len > 0)
		env_add(&added, KILL_AFTER_VARIABLE "=%u", host->kill_after_ms);
	if (assignment->options.files.download.len > 0 && assignment->run == 0 &&
	    assignment->directory[0] == '\0')
		env_add(&added, PRIVATE_VARIABLE "=1");
	if (assignment->options.files.download.len > 0 && assignment->directory[0] != '\0')
		env_add(&added, LASTING_VARIABLE "=1");
	if (assignment->options.files.download.len > 0 && assignment->optional_downloads > 0)
		env_add(&added, OPTIONAL_VARIABLE "=%u", assignment->optional_downloads);
	if (!assignment->options.image.reference[0]) { /* an image has its own defaults */
		env_add_default(&added, DEFAULT_PATH, host->path);
		if (assignment->user[0] ==
		    '\0') /* otherwise the keeper looks up that user's home */
			env_add_default(&added, DEFAULT_HOME,
					host->home[0] == '\0' ? directory : host->home);
		env_add_default(&added, DEFAULT_LANG, host->lang);
		if (host->socket && host->socket[0])
			env_add(&added, "WITAN_SOCKET=%s", host->socket);
	}
	if (host->tmpdir != NULL) {
		/* A container's /tmp is its own, and is removed with it. */
		const char *tmpdir = assignment->options.image.reference[0] ? "/tmp" : host->tmpdir;

		env_add(&added, TMPDIR_VARIABLE "=%s", tmpdir);
		env_add_default(&added, DEFAULT_TMPDIR, tmpdir);
	}
	if (host->cache != NULL)
		add_cache_variables(&added, host, assignment);
	add_gpu_defaults(&added, host, assignment);
	for (uint32_t i = 0; i < secret_count; i++)
		env_add(&added, "WITAN_SECRET_%s=/dev/fd/%u", secrets[i].name, SECRET_FIRST_FD + i);
	struct pack p = pack_message(
		out, added.count + 3 * has_files +
			     (assignment->options.files.checkpoint.path.len > 0) +
			     device_env_encode(NULL, &assignment->resources, host->gpus) +
			     encode_job_env(NULL, assignment, host->drops_packing_source));
	for (uint32_t i = 0; i < added.count; i++)
		pack_str(&p, added.entries[i]);
	if (has_files)
		encode_files_variable(&p, assignment);
	device_env_encode(&p, &assignment->resources, host->gpus);
	encode_job_env(&p, assignment, host->drops_packing_source);
	must(pack_err(&p) == OK);
}
