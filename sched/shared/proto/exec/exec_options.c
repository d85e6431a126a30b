/* Parsing and encoding of resource limits and secrets. */
#include "sched/shared/proto/exec/exec_options.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/shared/proto/exec/here.h"
#include "sched/shared/proto/files/blob_parts.h"
#include "sched/shared/proto/files/job_inputs.h"

enum { TAG_COMMAND = 1 };

/* In the order of their tags. */
enum exec_option {
	EXEC_OPTION_MEMORY,
	EXEC_OPTION_CPU,
	EXEC_OPTION_PROCESSES,
	EXEC_OPTION_SECRETS,
	EXEC_OPTION_WITHHELD,
	EXEC_OPTION_FILES,
	EXEC_OPTION_SESSION,
	EXEC_OPTION_IMAGE,
	EXEC_OPTION_SUPERVISION,
	EXEC_OPTION_NO_INPUT,
	EXEC_OPTION_HERE,
	EXEC_OPTION_COUNT,
};

/* Wire format; never reuse a number. */
static const uint8_t option_tags[EXEC_OPTION_COUNT] = {
	[EXEC_OPTION_MEMORY] = 2,    [EXEC_OPTION_CPU] = 3,      [EXEC_OPTION_PROCESSES] = 4,
	[EXEC_OPTION_SECRETS] = 5,   [EXEC_OPTION_WITHHELD] = 6, [EXEC_OPTION_FILES] = 7,
	[EXEC_OPTION_SESSION] = 15,  [EXEC_OPTION_IMAGE] = 17,   [EXEC_OPTION_SUPERVISION] = 18,
	[EXEC_OPTION_NO_INPUT] = 30, [EXEC_OPTION_HERE] = 35,
};

struct resource_limits_text resource_limits_text(const struct resource_limits *limits)
{
	struct resource_limits_text out = {""};
	char memory[48] = "", cpu[24] = "", processes[32] = "";

	if (limits->memory)
		snprintf(memory, sizeof(memory), " memory=%s", text_size(limits->memory).s);
	if (limits->cpu_percent)
		snprintf(cpu, sizeof(cpu), " cpu=%u.%02u", limits->cpu_percent / 100,
			 limits->cpu_percent % 100);
	if (limits->processes)
		snprintf(processes, sizeof(processes), " processes=%u", limits->processes);
	snprintf(out.s, sizeof(out.s), "%s%s%s", memory, cpu, processes);
	if (out.s[0] != '\0')
		memmove(out.s, out.s + 1, strlen(out.s));
	return out;
}

const char *exec_capabilities_accounts(uint32_t capabilities)
{
	if (capabilities & EXEC_CAP_ACCOUNTS)
		return capabilities & EXEC_CAP_ROOT ? "submitter,root" : "submitter";
	return capabilities & EXEC_CAP_ROOT ? "root" : "";
}

/* --- Single options --- */

static bool exec_option_is_set(const struct exec_options *options, enum exec_option option)
{
	switch (option) {
	case EXEC_OPTION_MEMORY:
		return options->limits.memory != 0;
	case EXEC_OPTION_CPU:
		return options->limits.cpu_percent != 0;
	case EXEC_OPTION_PROCESSES:
		return options->limits.processes != 0;
	case EXEC_OPTION_SECRETS:
		return options->secrets.len > 0;
	case EXEC_OPTION_WITHHELD:
		return options->secrets_omitted;
	case EXEC_OPTION_FILES:
		return job_files_any(&options->files);
	case EXEC_OPTION_SESSION:
		return options->session.kind != SESSION_NONE;
	case EXEC_OPTION_IMAGE:
		return options->image.reference[0] != '\0';
	case EXEC_OPTION_SUPERVISION:
		return supervision_any(&options->supervision);
	case EXEC_OPTION_NO_INPUT:
		return options->withholds_input;
	case EXEC_OPTION_HERE:
		return options->here.len > 0;
	case EXEC_OPTION_COUNT:
		break;
	}
	return false;
}

static void exec_option_encode(struct pack *p, const struct exec_options *options,
			       enum exec_option option)
{
	must(exec_option_is_set(options, option));
	if (option == EXEC_OPTION_MEMORY)
		pack_u64(p, options->limits.memory);
	else if (option == EXEC_OPTION_CPU)
		pack_u64(p, options->limits.cpu_percent);
	else if (option == EXEC_OPTION_PROCESSES)
		pack_u64(p, options->limits.processes);
	else if (option == EXEC_OPTION_SECRETS)
		pack_raw(p, options->secrets);
	else if (option == EXEC_OPTION_FILES)
		job_files_encode(p, &options->files);
	else if (option == EXEC_OPTION_SESSION)
		session_spec_encode(p, &options->session);
	else if (option == EXEC_OPTION_IMAGE)
		job_image_encode(p, &options->image);
	else if (option == EXEC_OPTION_SUPERVISION)
		supervision_encode(p, &options->supervision);
	else if (option == EXEC_OPTION_HERE)
		pack_raw(p, options->here);
	else
		pack_bool(p, true);
}

static void exec_option_decode(struct unpack *u, enum exec_option option,
			       struct exec_options *options)
{
	must(option < EXEC_OPTION_COUNT);
	if (option == EXEC_OPTION_MEMORY)
		options->limits.memory = unpack_u64(u);
	else if (option == EXEC_OPTION_CPU)
		options->limits.cpu_percent = unpack_u32(u);
	else if (option == EXEC_OPTION_PROCESSES)
		options->limits.processes = unpack_u32(u);
	else if (option == EXEC_OPTION_SECRETS)
		options->secrets = secrets_decode(u);
	else if (option == EXEC_OPTION_FILES)
		job_files_decode(u, &options->files);
	else if (option == EXEC_OPTION_SESSION)
		session_spec_decode(u, &options->session);
	else if (option == EXEC_OPTION_IMAGE)
		job_image_decode(u, &options->image);
	else if (option == EXEC_OPTION_SUPERVISION)
		supervision_decode(u, &options->supervision);
	else if (option == EXEC_OPTION_NO_INPUT)
		options->withholds_input = unpack_bool(u);
	else if (option == EXEC_OPTION_HERE)
		options->here = here_proof_consume(u);
	else
		options->secrets_omitted = unpack_bool(u);
	if (unpack_err(u) == OK && !exec_option_is_set(options, option))
		unpack_fail(u, ERR_MALFORMED); /* an unset option must be omitted */
}

/* --- Option sets --- */

static uint32_t count_set(const struct exec_options *options)
{
	uint32_t count = 0;

	for (enum exec_option option = 0; option < EXEC_OPTION_COUNT; option++)
		count += exec_option_is_set(options, option);
	return count;
}

bool exec_options_any(const struct exec_options *options)
{
	return count_set(options) > 0;
}

bool exec_options_use_image_cache(const struct exec_options *options)
{
	return options->image.reference[0] || options->supervision.overlays_upload;
}

bool exec_options_await_here_check(const struct exec_options *options)
{
	return options->here.len > 0 && options->image.awaits_pulls;
}

uint32_t exec_options_required_capabilities(const struct exec_options *options)
{
	return (options->limits.memory ? EXEC_CAP_MEMORY : 0u) |
	       (options->limits.cpu_percent ? EXEC_CAP_CPU : 0u) |
	       (options->limits.processes ? EXEC_CAP_PROCESSES : 0u) |
	       (job_files_any(&options->files) ? EXEC_CAP_FILES : 0u) |
	       (options->files.checkpoint.path.len > 0 ? EXEC_CAP_FILES : 0u) |
	       (options->image.reference[0] ? EXEC_CAPS_IMAGE : 0u) |
	       (options->image.user[0] || options->image.pull ? EXEC_CAP_SUPERVISION : 0u) |
	       (supervision_any(&options->supervision) ? EXEC_CAP_SUPERVISION : 0u) |
	       (options->supervision.check.len > 0 ? EXEC_CAP_OWN_LEASE : 0u) |
	       (options->session.kind == SESSION_INPUT ? EXEC_CAP_SUPERVISION | EXEC_CAP_INPUT
						       : 0u) |
	       (options->here.len > 0 ? EXEC_CAP_HERE : 0u) |
	       (options->withholds_input ? EXEC_CAP_INPUT : 0u);
}

uint32_t exec_capabilities_missing(uint32_t required, uint32_t offered)
{
	const uint32_t missing = required & ~offered;

	if ((required & EXEC_CAPS_IMAGE) && (required & EXEC_CAP_FILES))
		return missing | (offered & EXEC_NO_IMAGE_WITH_FILES);
	return missing;
}

const char *exec_options_reject_reason(const struct exec_options *options, uint32_t capabilities)
{
	const uint32_t missing = exec_capabilities_missing(
		exec_options_required_capabilities(options), capabilities);

	if (missing & EXEC_CAP_FILES)
		return "cannot transfer files: witan-files is not installed on the worker";
	if (missing & EXEC_CAPS_IMAGE)
		return missing & EXEC_CAP_IMAGE_TOOLS ? "the worker " LACKS_IMAGE_TOOLS
						      : "the worker " LACKS_IMAGE_KERNEL;
	if (missing & EXEC_NO_IMAGE_WITH_FILES)
		return "the worker " LACKS_IMAGE_WITH_FILES;
	if (missing & EXEC_CAP_SUPERVISION)
		return "the worker lacks witan-image";
	if (missing & EXEC_CAP_INPUT)
		return "the worker " LACKS_INPUT;
	if (missing & EXEC_CAP_OWN_LEASE)
		return "the worker " LACKS_OWN_LEASE;
	if (missing & EXEC_CAP_HERE)
		return "the worker " LACKS_HERE;
	if (missing & EXEC_CAP_MEMORY)
		return "cannot enforce --memory on this worker";
	if (missing & EXEC_CAP_CPU)
		return "cannot enforce --cpu: the worker has no delegated cgroup (see job_cgroup)";
	if (missing & EXEC_CAP_PROCESSES)
		return "cannot enforce --processes: the worker has no delegated cgroup (see "
		       "job_cgroup)";
	return NULL;
}

void exec_options_encode(struct pack *p, const struct exec_options *options, struct bytes command)
{
	uint32_t count = count_set(options);

	pack_array(p, count ? 2 * (count + 1) : 0);
	if (count == 0)
		return;
	pack_u64(p, TAG_COMMAND);
	pack_bin(p, command);
	for (enum exec_option option = 0; option < EXEC_OPTION_COUNT; option++)
		if (exec_option_is_set(options, option)) {
			pack_u64(p, option_tags[option]);
			exec_option_encode(p, options, option);
		}
}

void exec_options_decode(struct unpack *u, struct exec_options *options, struct bytes *command)
{
	uint32_t n = unpack_array(u, 0), last_tag = 0;
	struct bytes nested_command = {0};

	*options = (struct exec_options){0};
	if (n % 2 != 0)
		unpack_fail(u, ERR_MALFORMED);
	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i += 2) {
		uint32_t tag = unpack_u32(u);
		const uint8_t *known = tag <= UINT8_MAX
					       ? memchr(option_tags, (int)tag, sizeof(option_tags))
					       : NULL;

		if (tag <= last_tag)
			unpack_fail(u, ERR_MALFORMED);
		last_tag = tag;
		if (tag == TAG_COMMAND)
			nested_command = unpack_bin(u, JOB_SIZE_MAX);
		else if (known != NULL)
			exec_option_decode(u, (enum exec_option)(known - option_tags), options);
		else
			unpack_fail(u, ERR_VERSION);
	}
	if (unpack_err(u) == OK && (nested_command.len > 0) != exec_options_any(options))
		unpack_fail(u, ERR_MALFORMED);
	if (unpack_err(u) == OK && nested_command.len > 0)
		*command = nested_command;
}

/* --- Secrets --- */

bool secret_name_is_valid(const char *name)
{
	size_t len =
		strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789");

	return len > 0 && len <= NAME_MAX_LEN && name[len] == '\0' &&
	       strchr("0123456789", name[0]) == NULL;
}

static void decode_secret(struct unpack *u, struct secret *out)
{
	unpack_str(u, out->name, sizeof(out->name));
	out->value = unpack_bin(u, JOB_TEXT_MAX);
	if (unpack_err(u) == OK && !secret_name_is_valid(out->name))
		unpack_fail(u, ERR_MALFORMED);
}

struct bytes secrets_decode(struct unpack *u)
{
	struct secret secrets[SECRETS_MAX];
	struct bytes packed = u->remaining;
	uint32_t n = unpack_array(u, 2);

	if (n > 2 * SECRETS_MAX || n % 2 != 0)
		unpack_fail(u, ERR_MALFORMED);
	for (uint32_t i = 0; i < n / 2 && unpack_err(u) == OK; i++) {
		decode_secret(u, &secrets[i]);
		for (uint32_t k = 0; k < i && unpack_err(u) == OK; k++)
			if (!strcmp(secrets[k].name, secrets[i].name))
				unpack_fail(u, ERR_MALFORMED);
	}
	return unpack_since(u, packed);
}

uint32_t secrets_list(struct bytes packed, struct secret out[SECRETS_MAX])
{
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, packed) / 2;

	must(count <= SECRETS_MAX);
	for (uint32_t i = 0; i < count; i++)
		decode_secret(&u, &out[i]);
	must(unpack_done(&u)); /* validated by secrets_decode() */
	return count;
}
