/* Loads the launcher's settings. */
#include "sched/worker/launcher/os/settings.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/worker/launcher/host/protected_path.h"

#define FILE_MAX (1u << 20)

enum { CONFIG_FILE, TRUST_FILE, FILE_COUNT };

/* The settings that decide how jobs run. A mistake in another does not stop them; one in
 * reboot_command leaves that unset, so reboots are refused. */
static const enum setting_id needed_settings[] = {
	SETTING_job_account,
	SETTING_job_root,
	SETTING_job_min_uid,
	SETTING_job_setuid,
	SETTING_job_open_files,
	SETTING_job_locked_memory,
	SETTING_job_subordinate_ids,
	SETTING_job_stack_size,
	SETTING_launcher_dir,
	SETTING_prolog,
	SETTING_epilog,
	SETTING_hook_root,
	SETTING_hook_timeout_s,
	SETTING_COUNT,
};

bool program_was_replaced(pid_t pid)
{
	static const char suffix[] = " (deleted)";
	char link[32], path[PATH_MAX] = "";

	snprintf(link, sizeof(link), "/proc/%d/exe", (int)pid);
	const ssize_t len = readlink(link, path, sizeof(path) - 1);

	return len >= (ssize_t)strlen(suffix) && strcmp(path + len - strlen(suffix), suffix) == 0;
}

static bool fail(struct launcher_settings *s, const char *path, const char *problem)
{
	snprintf(s->error, sizeof(s->error), "%.48s: %.76s", path, problem);
	return false;
}

static bool read_protected(struct launcher_settings *s, const char *path, struct buffer *out)
{
	if (access(path, F_OK) != 0)
		return fail(s, path, strerror(errno));
	if (!path_is_protected(path))
		return fail(s, path, "it and its directories must be writable only by root");
	buffer_clear(out);
	return file_read_at(AT_FDCWD, path, out) || fail(s, path, strerror(errno));
}

static bool parse_config(struct launcher_settings *s, struct bytes text)
{
	const char *path = s->paths[CONFIG_FILE];
	struct config *config = must_malloc(sizeof(*config));
	char error[CONFIG_ERROR_MAX];

	config_init(config);
	/* The supervisor of a long job must still open sessions once the file has later settings. */
	const struct config_needs needs = {.settings = needed_settings,
					   .is_later_file = program_was_replaced(getpid())};
	const bool valid = config_parse_needed(config, path, text, needs, error) == OK;

	s->policy.allows_accounts = config->job_account == JOB_ACCOUNT_SUBMITTER;
	s->policy.allows_root = config->job_root;
	s->policy.allows_reboot = config->reboot_command[0] != '\0';
	memcpy(s->reboot_command, config->reboot_command, sizeof(s->reboot_command));
	s->policy.min_uid = config->job_min_uid;
	s->allows_setuid = config->job_setuid;
	(void)reserved_ids_parse(config->job_subordinate_ids, &s->subordinate_ids);
	s->allows_hooks = config->hook_root;
	s->hook_timeout_s = config->hook_timeout_s;
	memcpy(s->prolog, config->prolog, sizeof(s->prolog));
	memcpy(s->epilog, config->epilog, sizeof(s->epilog));
	s->rlimits = job_rlimits_of(config);
	memcpy(s->directory, config->launcher_dir, sizeof(s->directory));
	sodium_memzero(config, sizeof(*config));
	free(config);
	return valid || fail(s, path, "it is invalid; see `witan config check`");
}

static bool read_boot_id(struct launcher_settings *s)
{
	static const char path[] = "/proc/sys/kernel/random/boot_id";
	char text[ID_TEXT_LEN + 1];
	struct statfs fs;
	struct stat st;
	struct id boot;

	if (!read_file_string(path, text, sizeof(text)) || id_parse(text, &boot) != OK)
		return fail(s, path, "cannot read it");
	memcpy(s->policy.machine_boot, boot.b, sizeof(boot.b));
	if (statfs(path, &fs) == 0 && fs.f_type != PROC_SUPER_MAGIC && stat(path, &st) == 0)
		s->policy.container_started_s = (uint64_t)st.st_mtime;
	return true;
}

static bool load(struct launcher_settings *s)
{
	AUTO_BUFFER text = BUFFER_INIT(FILE_MAX);

	s->error[0] = '\0';
	return read_boot_id(s) && read_protected(s, s->paths[CONFIG_FILE], &text) &&
	       parse_config(s, buffer_bytes(&text)) &&
	       read_protected(s, s->paths[TRUST_FILE], &text) &&
	       (launcher_trust_parse(buffer_bytes(&text), &s->policy.trust) == OK ||
		fail(s, s->paths[TRUST_FILE], "it is damaged"));
}

void launcher_settings_init(struct launcher_settings *s, const char *config_path)
{
	*s = (struct launcher_settings){.error = "not loaded"};
	snprintf(s->paths[CONFIG_FILE], PATH_MAX, "%s", config_path);
	snprintf(s->paths[TRUST_FILE], PATH_MAX, "%.*s/" LAUNCHER_TRUST_FILE,
		 (int)(strrchr(config_path, '/') - config_path), config_path);
}

bool launcher_settings_refresh(struct launcher_settings *s)
{
	bool changed = s->error[0] != '\0';

	for (uint32_t i = 0; i < FILE_COUNT; i++) {
		const struct stat before = s->loaded[i];

		changed |=
			stat(s->paths[i], &s->loaded[i]) != 0 ||
			before.st_ino != s->loaded[i].st_ino ||
			memcmp(&before.st_ctim, &s->loaded[i].st_ctim, sizeof(before.st_ctim)) != 0;
	}
	return !changed || load(s);
}
