/* --get-user-env: the variables that the account's profile sets on this node. */
#include <pwd.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "cli/slurm/process.h"

/* A file keeps the variables apart from what the profile prints, and a daemon that the profile starts
 * cannot delay its end. The shell may be csh, which takes -l only as its sole option. */
#define LOGIN_FILE "slurm_login"
#define LOGIN_SCRIPT                                                                               \
	"echo '/usr/bin/env -0 >\"$SLURM_WITAN_LOGIN\"' | timeout -s KILL 120 env -i "             \
	"HOME=\"$HOME\" USER=\"$1\" LOGNAME=\"$1\" SHELL=\"$0\" PATH=/usr/bin:/bin "               \
	"SLURM_WITAN_LOGIN=\"$PWD/" LOGIN_FILE "\" \"$0\" -l >/dev/null"

static bool run_login_shell(void)
{
	const struct passwd *user = getpwuid(getuid());
	const bool has_shell = user && strstr(basename(user->pw_shell), "sh"); /* not nologin */
	const pid_t pid = fork();
	int status;

	if (pid == 0) {
		if (user && access(user->pw_dir, W_OK) == 0) /* otherwise the job's own directory */
			slurm_set_variable("HOME", user->pw_dir);
		execl("/bin/sh", "sh", "-c", LOGIN_SCRIPT, has_shell ? user->pw_shell : "/bin/sh",
		      user ? user->pw_name : getenv("USER"), NULL);
		_exit(1);
	}
	return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

bool slurm_add_login_environment(struct words *exported)
{
	struct words merged = {0};
	struct buffer text = BUFFER_INIT(SLURM_PAYLOAD_MAX);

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
	buffer_fini(&text);
	for (uint32_t i = 0; i < exported->count; i++)
		words_add(&merged, exported->items[i]);
	*exported = merged;
	return was_read;
}
