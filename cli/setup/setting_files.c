/* A node starts without most of these files, so a restart does not reveal that one is missing.
 *
 * A hook, the log file or a scheduler's certificate must be usable. Any other file gets only a
 * warning: the node may wait for it, not need it, or get it from its unit. */
#include "cli/setup/setting_files.h"

#include <errno.h>
#include <grp.h>
#include <libgen.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "core/base/text.h"
#include "core/os/process.h"

#define LOG_FILE_PREFIX "file:"
/* With one of these in a command's first word, only the shell knows which program it is. */
#define SHELL_SYNTAX "\"'\\$`=*?[~(){}#!"

enum file_use {
	USE_READ,
	USE_RUN,       /* a command's first word */
	USE_DIRECTORY, /* which must exist */
	USE_PARENT,    /* the file is created in a directory that must exist */
	USE_APPEND,    /* the same, unless it exists */
};

struct named_file {
	enum setting_id setting;
	const char *text;
	enum file_use use;
	bool is_for_root;
};

/* The functions that return an int give 0 or an errno. */

static int check_path(const char *path, int mode, bool wants_directory)
{
	struct stat st;

	if (stat(path, &st) != 0)
		return errno;
	if (S_ISDIR(st.st_mode) != wants_directory)
		return wants_directory ? ENOTDIR : EISDIR;
	return access(path, mode) == 0 ? 0 : errno;
}

/* The shell also knows its keywords and built-in commands. It replaces this process. */
static int exec_command_search(const char *name)
{
	char script[64];

	snprintf(script, sizeof(script), "command -v -- \"$0\" >/dev/null || exit %d", ENOENT);
	execl("/bin/sh", "sh", "-c", script, name, (char *)NULL);
	return errno;
}

static int check_append(const char *path)
{
	char parent[CONFIG_PATH_MAX + 1];
	const int errnum = check_path(path, W_OK, false);

	snprintf(parent, sizeof(parent), "%s", path);
	return errnum == ENOENT ? check_path(dirname(parent), W_OK | X_OK, true) : errnum;
}

static int check_use(const char *path, enum file_use use)
{
	if (use == USE_APPEND)
		return check_append(path);
	if (use == USE_READ)
		return check_path(path, R_OK, false);
	if (use != USE_RUN)
		return check_path(path, X_OK, true);
	return strchr(path, '/') ? check_path(path, X_OK, false) : exec_command_search(path);
}

static bool become_node_user(const struct install *install)
{
	const struct passwd *user = getpwuid(install->user);

	return user != NULL && initgroups(user->pw_name, install->group) == 0 &&
	       setgid(install->group) == 0 && setuid(install->user) == 0;
}

/* A unit starts in the root directory. */
static int check_in_child(const struct install *install, const char *path, enum file_use use,
			  bool as_node_user)
{
	const pid_t pid = process_fork((struct fork_options){0});
	int status = 0;

	if (pid == 0) {
		if (install_is_used_by_units(install) && chdir("/") != 0)
			_exit(errno);
		if (as_node_user && !become_node_user(install))
			_exit(errno);
		_exit(check_use(path, use));
	}
	if (pid < 0 || waitpid(pid, &status, 0) < 0)
		return errno;
	return WIFEXITED(status) ? WEXITSTATUS(status) : EINTR;
}

/* Returns NULL if the setting names nothing that can be checked. */
static const char *path_of(const struct named_file *file, char buffer[CONFIG_PATH_MAX + 1])
{
	const char *text = file->text;

	if (file->use == USE_RUN)
		text += strspn(text, " \t");
	snprintf(buffer, CONFIG_PATH_MAX + 1, "%s", text);
	if (file->use == USE_RUN) {
		buffer[strcspn(buffer, " \t;&|<>")] = '\0';
		if (strpbrk(buffer, SHELL_SYNTAX) != NULL || strspn(buffer, "0123456789") > 0)
			return NULL;
	}
	if (buffer[0] == '\0')
		return NULL;
	return file->use == USE_PARENT ? dirname(buffer) : buffer;
}

/* Only a unit tells us the user of a node that may not be running. With further groups, the node
 * can open more than that user. */
static bool runs_as_other_user(const struct install *install, const struct config *config)
{
	const char *unit = config_setting(SETTING_role)->choices[config->role];

	return install->user != geteuid() && install_is_used_by_units(install) &&
	       install_unit_runs_as_witan(unit) &&
	       install_unit_has_property(unit, "SupplementaryGroups", "");
}

static bool is_required(const struct config *config, enum setting_id setting)
{
	if (setting == SETTING_public_cert_file || setting == SETTING_public_key_file)
		return config->role == ROLE_SCHEDULER;
	return setting == SETTING_prolog || setting == SETTING_epilog ||
	       setting == SETTING_reboot_command || setting == SETTING_log;
}

static int check_file(const struct install *install, const struct config *config,
		      const struct named_file *file)
{
	char buffer[CONFIG_PATH_MAX + 1];
	const char *path = path_of(file, buffer);

	if (path == NULL || config->origin[file->setting] != ORIGIN_FLAG)
		return EXIT_OK;
	const bool as_node_user = !file->is_for_root && runs_as_other_user(install, config);
	const int errnum = check_in_child(install, path, file->use, as_node_user);

	if (errnum == 0)
		return EXIT_OK;
	char problem[CONFIG_PATH_MAX + 256];

	snprintf(problem, sizeof(problem), "%s: %scannot %s %s: %s",
		 config_setting(file->setting)->name, as_node_user ? "the user witan " : "",
		 file->use == USE_RUN ? "run" : "open", path, strerror(errnum));
	if (!is_required(config, file->setting)) {
		print_warning("%s", problem);
		return EXIT_OK;
	}
	return fail(EXIT_CONFIG, "%s. Nothing was saved; correct that, and repeat the command",
		    problem);
}

int setting_files_check(const struct install *install, const struct config *config)
{
	const bool logs_to_file = text_has_prefix(config->log, LOG_FILE_PREFIX);
	const bool names_cgroup =
		strcmp(config->job_cgroup, "auto") != 0 && strcmp(config->job_cgroup, "none") != 0;
	/* The node creates data_dir and its sockets, or does not start. */
	const struct named_file files[] = {
		{SETTING_public_cert_file, config->public_cert_file, USE_READ, false},
		{SETTING_public_key_file, config->public_key_file, USE_READ, false},
		{SETTING_discovery_file, config->discovery_file, USE_READ, false},
		{SETTING_invite_file, config->invite_file, USE_READ, false},
		{SETTING_kubernetes_token_file, config->kubernetes_token_file, USE_READ, false},
		{SETTING_kubernetes_ca_file, config->kubernetes_ca_file, USE_READ, false},
		{SETTING_etcd_ca_file, config->etcd_ca_file, USE_READ, false},
		{SETTING_etcd_cert_file, config->etcd_cert_file, USE_READ, false},
		{SETTING_etcd_key_file, config->etcd_key_file, USE_READ, false},
		{SETTING_event_handler, config->event_handler, USE_RUN, false},
		{SETTING_discovery_exec, config->discovery_exec, USE_RUN, false},
		{SETTING_health_check, config->health_check, USE_RUN, false},
		{SETTING_prolog, config->prolog, USE_RUN, config->hook_root},
		{SETTING_epilog, config->epilog, USE_RUN, config->hook_root},
		{SETTING_reboot_command, config->reboot_command, USE_RUN, true},
		{SETTING_job_cgroup, names_cgroup ? config->job_cgroup : "", USE_DIRECTORY, false},
		{SETTING_launcher_dir, config->launcher_dir, USE_PARENT, true},
		{SETTING_log, logs_to_file ? config->log + strlen(LOG_FILE_PREFIX) : "", USE_APPEND,
		 false},
	};
	int code = EXIT_OK;

	for (size_t i = 0; i < sizeof(files) / sizeof(*files) && code == EXIT_OK; i++)
		code = check_file(install, config, &files[i]);
	return code;
}
