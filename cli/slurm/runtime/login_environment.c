/* --get-user-env: the variables that the account's profile sets on this node. */
#include <pwd.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "cli/slurm/runtime/process.h"
#include "core/os/process.h"

/* A file keeps the variables apart from what the profile prints, and a daemon that the profile starts
 * cannot delay its end. */
#define LOGIN_FILE      "slurm_environment"
#define LOGIN_TIMEOUT_S 120

/* Like `su -`, it marks the login shell by its name, because csh takes no -c after -l. */
[[noreturn]] static void become_login_shell(void)
{
	const struct passwd *user = getpwuid(getuid());
	const bool has_shell = user && strstr(basename(user->pw_shell), "sh"); /* not nologin */
	const bool has_home = user && access(user->pw_dir, W_OK) == 0;
	const char *shell = has_shell ? user->pw_shell : "/bin/sh";
	const char *name = user ? user->pw_name : getenv("USER");
	const char *variables[] = {
		"PATH=/usr/bin:/bin",
		slurm_printf("HOME=%s", has_home ? user->pw_dir : getenv("HOME")),
		slurm_printf("USER=%s", name),
		slurm_printf("LOGNAME=%s", name),
		slurm_printf("SHELL=%s", shell),
		slurm_printf("SLURM_WITAN_LOGIN=%s/" LOGIN_FILE, get_current_dir_name()),
		NULL};

	alarm(LOGIN_TIMEOUT_S);
	execle(shell, slurm_printf("-%s", basename(shell)), "-c",
	       "/usr/bin/env -0 >\"$SLURM_WITAN_LOGIN\"", NULL, variables);
	_exit(1);
}

static bool run_login_shell(void)
{
	const pid_t pid = process_fork((struct fork_options){0});
	int status;

	if (pid == 0)
		become_login_shell();
	return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

bool slurm_add_login_environment(struct words *exported)
{
	struct words merged = {0};
	AUTO_BUFFER text = BUFFER_INIT(SLURM_PAYLOAD_MAX);

	if (!words_contain(exported, "SLURM_GET_USER_ENV=1"))
		return true;
	const bool was_read = run_login_shell() && file_read(LOGIN_FILE, &text) == OK;

	(void)unlink(LOGIN_FILE);
	for (struct bytes rest = buffer_bytes(&text); was_read && rest.len > 0;) {
		const char *entry = slurm_copy(bytes_split(rest, '\0', &rest));

		if (strncmp(entry, "PATH=", 5) == 0) /* the script must still find srun */
			entry = slurm_printf("%s:%s", entry, getenv("PATH"));
		words_add(&merged, entry);
	}
	for (uint32_t i = 0; i < exported->count; i++)
		words_add(&merged, exported->items[i]);
	*exported = merged;
	return was_read;
}
