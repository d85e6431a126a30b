/* Finds trash in the spool and removes it. */
#include "sched/keeper/os/janitor.h"

#include <dirent.h>
#include <fnmatch.h>
#include <limits.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "sched/keeper/os/job_dirs.h"
#include "sched/keeper/os/owner_table.h"

/* After a job's end. The agent has usually released a shared workdir by then. */
#define DELAY_US            UINT64_C(1000000)
#define IDLE_INTERVAL_US    UINT64_C(60000000)
#define ATTEMPT_PATTERN     "*.*.*"
#define AGENT_TRASH_PATTERN ".[!s]*.old" /* not the pool's .stock.N.old */

/* The next entry that matches, or NULL. */
static const char *next_match(DIR *directory, const char *pattern)
{
	const struct dirent *entry;

	while ((entry = readdir(directory)) != NULL)
		if (fnmatch(pattern, entry->d_name, FNM_PERIOD) == 0)
			return entry->d_name;
	return NULL;
}

void janitor_init(struct janitor *janitor, int namespace_fd, const char *data_dir)
{
	char path[PATH_MAX];

	*janitor = (struct janitor){.namespace_fd = namespace_fd, .due_us = UINT64_MAX};
	snprintf(janitor->spool, sizeof(janitor->spool), "%s/spool", data_dir);
	snprintf(path, sizeof(path), "%s/" OWNER_DIRECTORY, data_dir);
	DIR *spool = namespace_fd >= 0 && access(path, F_OK) == 0 ? opendir(janitor->spool) : NULL;
	if (spool == NULL)
		return;
	for (const char *name; (name = next_match(spool, ATTEMPT_PATTERN)) != NULL;) {
		snprintf(path, sizeof(path), "%s/%s", janitor->spool, name);
		(void)job_dirs_discard_workdir(path);
	}
	closedir(spool);
	janitor_schedule(janitor, true, 0);
}

void janitor_schedule(struct janitor *janitor, bool discarded, uint64_t now_us)
{
	janitor->has_trash |= discarded;
	if (janitor->namespace_fd >= 0 && now_us + DELAY_US < janitor->due_us)
		janitor->due_us = now_us + DELAY_US;
}

static bool agent_left_trash(const struct janitor *janitor)
{
	DIR *spool = opendir(janitor->spool);

	if (spool == NULL)
		return false;
	bool found = next_match(spool, AGENT_TRASH_PATTERN) != NULL;
	closedir(spool);
	return found;
}

/* rm copes with any depth, and with a job that changes the tree meanwhile. */
static _Noreturn void exec_rm(const struct janitor *janitor)
{
	static const char *const env[] = {"PATH=/usr/bin:/bin", NULL};
	const uint32_t needed = 1u << CAP_DAC_OVERRIDE | 1u << CAP_FOWNER;
	const struct __user_cap_data_struct capabilities[2] = {{needed, needed, needed}};
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};

	if (chdir(janitor->spool) == 0 && setns(janitor->namespace_fd, CLONE_NEWUSER) == 0 &&
	    syscall(SYS_capset, &header, capabilities) == 0 &&
	    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_DAC_OVERRIDE, 0, 0) == 0 &&
	    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_FOWNER, 0, 0) == 0)
		execle("/bin/sh", "sh", "-c",
		       "exec rm -rf -- " ATTEMPT_PATTERN "/" WORKDIR_TRASH " " AGENT_TRASH_PATTERN,
		       (char *)NULL, env);
	_exit(127);
}

void janitor_run(struct janitor *janitor, uint64_t now_us)
{
	if (now_us < janitor->due_us)
		return;
	janitor->due_us = now_us + (janitor->pid != 0 ? DELAY_US : IDLE_INTERVAL_US);
	if (janitor->pid != 0 || (!janitor->has_trash && !agent_left_trash(janitor)))
		return;
	const pid_t pid = fork();
	if (pid == 0)
		exec_rm(janitor);
	janitor->pid = pid > 0 ? pid : 0;
	janitor->has_trash = pid < 0;
}
