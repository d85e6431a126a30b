/* Doctor's checks of what the machine does to running jobs: its resource limits, and logind. */
#include <glob.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/doctor/internal.h"
#include "cli/doctor/logind.h"
#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "core/config/job_rlimits.h"
#include "core/os/fd.h"
#include "sched/shared/proto/messages/keeper_start.h"
#include "sched/worker/os/procfs.h"

#define SYSTEM_UID_MAX 999u /* logind leaves these alone */

static const struct {
	const char *row; /* in /proc/PID/limits */
	const char *directive;
} limit_names[JOB_RLIMIT_COUNT] = {
	[JOB_RLIMIT_NOFILE] = {"Max open files", "LimitNOFILE"},
	[JOB_RLIMIT_MEMLOCK] = {"Max locked memory", "LimitMEMLOCK"},
	[JOB_RLIMIT_STACK] = {"Max stack size", "LimitSTACK"},
};

struct keeper_limits {
	uint64_t soft[JOB_RLIMIT_COUNT], hard[JOB_RLIMIT_COUNT];
};

/* 0 if no keeper is visible. */
static int32_t find_keeper(const struct doctor *d)
{
	char path[PATH_MAX + 32], text[32];

	snprintf(path, sizeof(path), "%s/" KEEPER_SOCKET ".pid", d->install.data_dir);
	(void)read_file_string(path, text, sizeof(text));
	const int32_t pid = (int32_t)strtol(text, NULL, 10);

	procfs_read_text(pid, "comm", text, sizeof(text));
	return strcmp(text, "witan-keeper\n") == 0 ? pid : 0;
}

static uint64_t parse_limit(const char *text)
{
	uint64_t value;

	return text_to_u64(text, &value) == OK ? value : JOB_RLIMIT_UNLIMITED;
}

static bool read_limits(int32_t pid, struct keeper_limits *out)
{
	char text[4096], soft[24], hard[24];

	procfs_read_text(pid, "limits", text, sizeof(text));
	for (enum job_rlimit limit = 0; limit < JOB_RLIMIT_COUNT; limit++) {
		const char *row = strstr(text, limit_names[limit].row);

		if (!row ||
		    sscanf(row + strlen(limit_names[limit].row), "%23s %23s", soft, hard) != 2)
			return false;
		out->soft[limit] = parse_limit(soft);
		out->hard[limit] = parse_limit(hard);
	}
	return true;
}

static struct text_short limit_text(enum job_rlimit limit, uint64_t value)
{
	struct text_short text = {"unlimited"};

	if (limit == JOB_RLIMIT_NOFILE)
		snprintf(text.s, sizeof(text.s), "%u", (unsigned)value);
	else if (value != JOB_RLIMIT_UNLIMITED)
		text = text_size(value);
	return text;
}

static void check_limit(struct doctor *d, enum job_rlimit limit, uint64_t wanted, uint64_t hard,
			bool has_old_keeper)
{
	const char *name = job_rlimit_setting(limit)->name;
	char fix[FINDING_MAX];

	if (has_old_keeper) {
		finding_failed(&d->findings, "process limits", DOCTOR_REPLACE_KEEPER,
			       "the jobs that the old keeper starts do not get %s", name);
	} else if (hard < wanted) {
		snprintf(fix, sizeof(fix),
			 "lower the setting, or raise the hard limit (%s= of "
			 "witan-keeper@%s.service, or the container's) and " DOCTOR_REPLACE_KEEPER,
			 limit_names[limit].directive, d->unit);
		finding_failed(&d->findings, "process limits", fix,
			       "%s is %s, but the keeper's hard limit is %s", name,
			       limit_text(limit, wanted).s, limit_text(limit, hard).s);
	} else {
		finding_ok(&d->findings, "process limits", "%s is %s", name,
			   limit_text(limit, wanted).s);
	}
}

static bool has_rdma_device(void)
{
	glob_t devices;
	const bool found = glob("/sys/class/infiniband/*", 0, NULL, &devices) == 0;

	globfree(&devices);
	return found;
}

/* The node reads the settings when it starts. Returns false, having reported them, if any differ. */
static bool check_limits_applied(struct doctor *d, const struct job_rlimits *wanted,
				 const char *running)
{
	struct bytes rest = bytes_str(running);
	char fix[FINDING_MAX], value[24];
	bool are_applied = true;

	snprintf(fix, sizeof(fix), "restart the node (%s); running jobs continue",
		 doctor_restart_command(d).s);
	for (enum job_rlimit limit = 0; limit < JOB_RLIMIT_COUNT; limit++) {
		bytes_to_string(bytes_split(rest, ' ', &rest), value, sizeof(value));
		if (parse_limit(value) == wanted->values[limit])
			continue;
		finding_failed(
			&d->findings, "process limits", fix,
			"the node was started with another value of %s, which jobs still get",
			job_rlimit_setting(limit)->name);
		are_applied = false;
	}
	return are_applied;
}

static void check_limits(struct doctor *d, const char *running, bool has_old_keeper)
{
	static const char *const setting_commands[] = {[STARTER_UNIT] = "sudo witan config set",
						       [STARTER_AGENT] = "witan agent",
						       [STARTER_DEV] = "witan dev"};
	const struct job_rlimits wanted = job_rlimits_of(d->config);
	struct keeper_limits keeper;

	if (running[0] && !check_limits_applied(d, &wanted, running))
		return;
	if (!read_limits(find_keeper(d), &keeper)) {
		if (memcmp(&wanted, &(struct job_rlimits){0}, sizeof(wanted)) != 0)
			finding_skipped(&d->findings, "process limits",
					"cannot read the keeper's limits");
		return;
	}
	for (enum job_rlimit limit = 0; limit < JOB_RLIMIT_COUNT; limit++)
		if (wanted.values[limit] != 0)
			check_limit(d, limit, wanted.values[limit], keeper.hard[limit],
				    has_old_keeper);
	if (wanted.values[JOB_RLIMIT_MEMLOCK] == 0 &&
	    keeper.soft[JOB_RLIMIT_MEMLOCK] != JOB_RLIMIT_UNLIMITED && has_rdma_device())
		finding_warning(
			&d->findings, "process limits",
			"this machine has an RDMA device, but jobs can lock little memory for "
			"it; run `%s --job_locked_memory=unlimited`",
			setting_commands[d->starter]);
}

/* The user of jobs that are not isolated: job_user, or else the node's own. */
static uid_t shared_uid(const struct doctor *d)
{
	const struct passwd *user = d->config->job_user[0] ? getpwnam(d->config->job_user) : NULL;
	struct stat st;

	if (user)
		return user->pw_uid;
	return stat(d->install.data_dir, &st) == 0 ? st.st_uid : 0;
}

/* Nobody logs in with an isolated uid. */
static void check_shared_memory(struct doctor *d, bool is_isolated)
{
	if (d->config->job_account != JOB_ACCOUNT_SUBMITTER &&
	    (is_isolated || shared_uid(d) <= SYSTEM_UID_MAX))
		return;
	const char *warning = logind_ipc_warning();

	if (warning)
		finding_warning(&d->findings, "shared memory", "%s", warning);
	else
		finding_ok(&d->findings, "shared memory", "a logout does not remove it");
}

void doctor_check_host(struct doctor *d, const char *job_rlimits, bool has_old_keeper,
		       bool is_isolated)
{
	check_limits(d, job_rlimits, has_old_keeper);
	check_shared_memory(d, is_isolated);
}
