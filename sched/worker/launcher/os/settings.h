/* The launcher's settings, read only from files that nobody but root can change. */
#pragma once

#include <limits.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "core/config/job_rlimits.h"
#include "core/config/reserved_ids.h"
#include "sched/worker/launcher/check.h"

struct launcher_settings {
	struct launch_policy policy;
	bool allows_setuid;
	bool allows_hooks; /* hook_root */
	char prolog[CONFIG_PATH_MAX + 1], epilog[CONFIG_PATH_MAX + 1];
	uint32_t hook_timeout_s;
	struct reserved_ids subordinate_ids;
	struct job_rlimits rlimits;
	char directory[CONFIG_PATH_MAX + 1];
	char reboot_command[CONFIG_PATH_MAX + 1];
	char error[128]; /* "" if the rest is valid */

	char paths[2][PATH_MAX]; /* the configuration file and the trust file */
	struct stat loaded[2];
};

/* `config_path` is absolute. */
void launcher_settings_init(struct launcher_settings *s, const char *config_path);
/* Read the files again if they have changed. False if s->error is set. */
bool launcher_settings_refresh(struct launcher_settings *s);

/* Whether the program that a process runs has been replaced since it started, as by an upgrade. */
bool program_was_replaced(pid_t pid);
