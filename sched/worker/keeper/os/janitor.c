/* Finds trash in the spool and removes it. */
#include "sched/worker/keeper/os/janitor.h"

#include <dirent.h>
#include <fnmatch.h>
#include <limits.h>
#include <linux/capability.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/os/clock.h"
#include "core/os/directory.h"
#include "core/os/process.h"
#include "core/os/tree_removal.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "sched/worker/spawn/image_helper.h"
#include "sched/worker/spawn/job_dirs.h"
#include "sched/worker/spawn/owner_table.h"

/* After a job's end or a rename in the spool, so that one child serves many jobs. */
#define DELAY_US UINT64_C(1000000)
/* In case the spool cannot be watched, or a removal has failed. */
#define IDLE_INTERVAL_US    UINT64_C(60000000)
#define ATTEMPT_PATTERN     "*.*.*"
#define CACHE_PATTERN       "cache-*"
#define AGENT_TRASH_PATTERN ".[!s]*.old" /* not the pool's .stock.N.old */

static const char *const environment[] = {"PATH=/usr/bin:/bin", NULL};

/* The next entry that matches, or NULL. */
static const char *next_match(DIR *directory, const char *pattern)
{
	const struct dirent *entry;

	while ((entry = readdir(directory)) != NULL)
		if (fnmatch(pattern, entry->d_name, FNM_PERIOD) == 0)
			return entry->d_name;
	return NULL;
}

/* After a restart of the keeper, renews the watches that job_dirs_prepare() had set. */
static void watch_cache_markers(const struct janitor *janitor)
{
	DIR *spool = opendir(janitor->spool);
	char path[PATH_MAX];
	struct stat st;

	if (spool == NULL)
		return;
	for (const char *name; (name = next_match(spool, CACHE_PATTERN)) != NULL;) {
		snprintf(path, sizeof(path), "%s/%s", janitor->spool, name);
		if (lstat(path, &st) == 0 && (st.st_mode & 07777) == LAUNCHER_MARKER_MODE)
			job_dirs_watch_marker(janitor->inotify_fd, path);
	}
	closedir(spool);
}

void janitor_init(struct janitor *janitor, int namespace_fd, int inotify_fd, const char *data_dir)
{
	char path[PATH_MAX];

	*janitor = (struct janitor){.namespace_fd = namespace_fd,
				    .inotify_fd = inotify_fd,
				    .watch = -1,
				    .due_us = UINT64_MAX};
	snprintf(janitor->spool, sizeof(janitor->spool), "%s/spool", data_dir);
	snprintf(janitor->images, sizeof(janitor->images), "%s/" IMAGE_CACHE_DIRECTORY, data_dir);
	watch_cache_markers(janitor);
	if (access(janitor->images, F_OK) == 0)
		janitor_schedule_sweep(janitor, clock_now_us());
	snprintf(path, sizeof(path), "%s/" OWNER_DIRECTORY, data_dir);
	DIR *spool = namespace_fd >= 0 && access(path, F_OK) == 0 ? opendir(janitor->spool) : NULL;
	if (spool == NULL)
		return;
	for (const char *name; (name = next_match(spool, ATTEMPT_PATTERN)) != NULL;) {
		snprintf(path, sizeof(path), "%s/%s", janitor->spool, name);
		(void)job_dirs_discard_workdir(path);
		snprintf(path, sizeof(path), "%s/%s/" UNPACKED_DIRECTORY, janitor->spool, name);
		janitor_watch_unpacked(janitor, path);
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

void janitor_notify(struct janitor *janitor, int watch, uint64_t now_us)
{
	if (janitor->watch > 0 && (watch == janitor->watch || watch == -1))
		janitor_schedule(janitor, false, now_us);
}

void janitor_schedule_sweep(struct janitor *janitor, uint64_t now_us)
{
	if (janitor->sweep_due_us == 0)
		janitor->sweep_due_us = now_us + DELAY_US;
}

void janitor_trim_caches(struct janitor *janitor, uint64_t now_us)
{
	if (access(janitor->images, F_OK) != 0)
		return;
	janitor->is_disk_low = true;
	janitor->sweep_due_us = now_us;
}

void janitor_watch_unpacked(const struct janitor *janitor, const char *path)
{
	(void)inotify_add_watch(janitor->inotify_fd, path, IN_MOVE_SELF | IN_ONESHOT);
}

void janitor_watch_results(const struct janitor *janitor, struct attempt attempt)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/../%s", janitor->spool,
		 spool_path(attempt, RESULTS_FILE).s);
	(void)inotify_add_watch(janitor->inotify_fd, path,
				IN_DELETE_SELF | IN_MOVE_SELF | IN_ONESHOT);
}

uint64_t janitor_deadline_us(const struct janitor *janitor)
{
	return min_u64(janitor->due_us, janitor->sweep_due_us ? janitor->sweep_due_us : UINT64_MAX);
}

bool janitor_has_child(const struct janitor *janitor, pid_t pid)
{
	return pid == janitor->pid || pid == janitor->sweep_pid;
}

void janitor_forget_child(struct janitor *janitor, pid_t pid)
{
	if (pid == janitor->pid)
		janitor->pid = 0;
	else
		janitor->sweep_pid = 0;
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

/* Keeps the capabilities in the mask `needed` across exec. */
static bool enter_namespace(const struct janitor *janitor, uint32_t needed)
{
	const struct __user_cap_data_struct capabilities[2] = {{needed, needed, needed}};
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};

	if (setns(janitor->namespace_fd, CLONE_NEWUSER) != 0)
		return false;
	if (syscall(SYS_capset, &header, capabilities) != 0)
		return false;
	for (unsigned capability = 0; capability < 32; capability++)
		if ((needed >> capability & 1) &&
		    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, capability, 0, 0) != 0)
			return false;
	return true;
}

bool janitor_enter_namespace(const struct janitor *janitor)
{
	return enter_namespace(janitor, 1u << CAP_DAC_OVERRIDE | 1u << CAP_SYS_PTRACE);
}

static void remove_matches(DIR *directory, const char *pattern)
{
	for (const char *name; (name = next_match(directory, pattern)) != NULL;)
		tree_remove(dirfd(directory), name);
}

/* Runs in a child, which must not keep the keeper's sockets and the jobs' pipes open. */
[[noreturn]] static void remove_trash(const struct janitor *janitor)
{
	if (!enter_namespace(janitor, 1u << CAP_DAC_OVERRIDE | 1u << CAP_FOWNER))
		_exit(EXIT_FAILURE);
	process_become_helper("witan-janitor");
	DIR *spool = opendir(janitor->spool);

	if (spool == NULL)
		_exit(EXIT_FAILURE);
	for (const char *name; (name = next_match(spool, ATTEMPT_PATTERN)) != NULL;) {
		DIR *attempt = directory_list(dirfd(spool), name);

		if (attempt == NULL)
			continue;
		remove_matches(attempt, WORKDIR_TRASH "*");
		tree_remove(dirfd(attempt), "." UNPACKED_DIRECTORY ".old");
		closedir(attempt);
	}
	rewinddir(spool);
	remove_matches(spool, AGENT_TRASH_PATTERN);
	_exit(EXIT_SUCCESS);
}

static void start_sweep(struct janitor *janitor, uint64_t now_us)
{
	char program[PATH_MAX];

	janitor->sweep_due_us = now_us + DELAY_US;
	if (janitor->sweep_pid != 0)
		return;
	helper_find(IMAGE_HELPER, program);
	const pid_t pid = process_fork((struct fork_options){0});

	if (pid == 0) {
		if (geteuid() != 0 && janitor->namespace_fd >= 0)
			(void)enter_namespace(janitor, 1u << CAP_SETUID);
		execve(program,
		       (char *[]){program, "sweep", janitor->images,
				  janitor->is_disk_low ? "low" : NULL, NULL},
		       (char *const *)environment);
		_exit(127);
	}
	if (pid > 0) {
		janitor->sweep_pid = pid;
		janitor->is_disk_low = false;
		janitor->sweep_due_us = 0;
	}
}

void janitor_run(struct janitor *janitor, uint64_t now_us)
{
	if (janitor->sweep_due_us != 0 && now_us >= janitor->sweep_due_us)
		start_sweep(janitor, now_us);
	if (now_us < janitor->due_us)
		return;
	janitor->due_us = now_us + (janitor->pid != 0 ? DELAY_US : IDLE_INTERVAL_US);
	/* Before the scan, so that no rename is missed. Every job causes renames, and with one shot
	 * they wake the keeper only once per DELAY_US. */
	janitor->watch =
		inotify_add_watch(janitor->inotify_fd, janitor->spool, IN_MOVED_TO | IN_ONESHOT);
	if (janitor->pid != 0 || (!janitor->has_trash && !agent_left_trash(janitor)))
		return;
	const pid_t pid = process_fork((struct fork_options){0});
	if (pid == 0)
		remove_trash(janitor);
	janitor->pid = pid > 0 ? pid : 0;
	janitor->has_trash = pid < 0;
}
