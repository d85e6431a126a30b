/* The script begins in the supervisor's process group, and each task in one of its own. */
#include "cli/slurm/runtime/script_signal.h"

#include <dirent.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/slurm/options/request.h"
#include "core/base/bytes_ops.h"

/* By name, because an upgrade replaces the file. The link then ends with ` (deleted)`. */
static bool is_own_program(const char *pid)
{
	char link[PATH_MAX], target[PATH_MAX] = "";

	snprintf(link, sizeof(link), "/proc/%s/exe", pid);
	return readlink(link, target, sizeof(target) - 1) > 0 &&
	       bytes_has_prefix(bytes_str(basename(target)), BYTES(SLURM_PROGRAM));
}

void slurm_signal_script_group(pid_t script, int number)
{
	const pid_t group = getpgid(script);
	DIR *processes = opendir("/proc");
	struct words members = {0};
	uint32_t pid;

	if (!processes) {
		kill(script, number);
		return;
	}
	for (const struct dirent *entry; (entry = readdir(processes));)
		if (group > 0 && slurm_parse_number(entry->d_name, &pid) &&
		    getpgid((pid_t)pid) == group && !is_own_program(entry->d_name))
			words_add(&members, slurm_decimal(pid));
	closedir(processes);
	/* Only now, or the signal could hit a command that the script starts in response to it. */
	for (uint32_t i = 0; i < members.count; i++)
		if (slurm_parse_number(members.items[i], &pid))
			kill((pid_t)pid, number);
}
