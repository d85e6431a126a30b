/* The keeper's trial launch and its fallbacks. */
#include "sched/worker/keeper/os/self_test_run.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/os/gpu_detect.h"
#include "core/os/process.h"
#include "sched/shared/proto/exec/exec_options.h"
#include "sched/worker/keeper/keeper.h"
#include "sched/worker/spawn/image_helper.h"
#include "sched/worker/spawn/owner_table.h"

/* `true` ends within milliseconds unless the machine stalls. */
#define EXIT_TIMEOUT_MS 5000
#define TRIAL_MEMORY    (UINT64_C(1) << 30)
#define TRIAL_CPU       10u /* percent; cgroup v1 refuses more than the parent has */
#define TRIAL_PROCESSES 64u

enum outcome { TRIAL_WORKED, TRIAL_FAILED, TRIAL_INCONCLUSIVE };

struct trial {
	struct launcher *launcher;
	const char *data_dir;
	bool isolated;
	const char *const *argv; /* NULL: `true` */
	/* The results. */
	struct os_error error;
	int exit_code; /* as a shell has it, or -1 if there is none */
};

struct path {
	char s[KEEPER_TEXT_MAX + 32];
};

static struct path join_path(const char *directory, const char *name)
{
	struct path path = {""};

	if (directory[0] != '\0')
		snprintf(path.s, sizeof(path.s), "%s/%s", directory, name);
	return path;
}

static enum outcome await_exit(pid_t pid, struct trial *trial)
{
	struct os_error *error = &trial->error;

	if (!process_exits_within(pid, EXIT_TIMEOUT_MS)) {
		kill(pid, SIGKILL);
		errno = ETIMEDOUT;
		os_error_set(error, "waitpid", "");
		return TRIAL_INCONCLUSIVE;
	}
	const int status = process_wait(pid);

	trial->exit_code = process_exit_code(status);
	if (status == 0)
		return TRIAL_WORKED;
	snprintf(error->text, sizeof(error->text), "the trial process `true` ended with %s %d",
		 WIFSIGNALED(status) ? "signal" : "exit code",
		 WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
	return TRIAL_FAILED;
}

static void *return_at_once(void *argument)
{
	return argument;
}

/* Jobs start on threads, which a system call filter can forbid. Returns an errno value, or 0. */
static int try_thread(void)
{
	pthread_t thread;
	const int errnum = pthread_create(&thread, NULL, return_at_once, NULL);

	return errnum != 0 ? errnum : pthread_join(thread, NULL);
}

static enum outcome launch_and_wait(struct trial *trial, const struct spawn_request *spawn)
{
	struct os_error *error = &trial->error;
	const int errnum = try_thread();

	trial->exit_code = -1;
	if (errnum != 0) {
		errno = errnum;
		os_error_set(error, "pthread_create", "");
		return os_error_is_transient(errnum) ? TRIAL_INCONCLUSIVE : TRIAL_FAILED;
	}
	struct launch_plan *plan = launch_plan_open();
	struct launch_result result;

	if (launch_prepare(trial->launcher, spawn, plan, &result))
		result = launch_run(plan);
	launch_plan_close(plan);
	sandbox_release(result.sandbox);
	*error = result.error;
	if (result.err == ERR_NOT_FOUND || result.err == ERR_DENIED)
		trial->exit_code = result.err == ERR_DENIED ? CODE_NOT_EXECUTED : CODE_NOT_FOUND;
	if (result.err == ERR_NOT_FOUND)
		/* an image without coreutils: all steps before exec succeeded */
		return TRIAL_WORKED;
	if (result.err != OK)
		return os_error_is_transient(result.errnum) ? TRIAL_INCONCLUSIVE : TRIAL_FAILED;
	enum outcome outcome = await_exit(result.pid, trial);
	output_pump_close(&result.pump);
	return outcome;
}

static enum outcome try_once(struct trial *trial, const struct cgroup_controllers *controllers,
			     const char *cgroup)
{
	static const char *const true_argv[] = {"true", NULL};
	const char *data_dir = trial->data_dir;
	const struct path work = join_path(data_dir, "spool/.trial/work"),
			  out = join_path(data_dir, "spool/.trial/out"),
			  err = join_path(data_dir, "spool/.trial/err"),
			  slot = join_path(cgroup, "slot-trial");
	const uint32_t limits = controllers_capabilities(controllers);
	struct spawn_request spawn = {.argv = trial->argv ? trial->argv : true_argv,
				      .env = (const char *const[]){NULL},
				      .directory = work.s,
				      .user = "",
				      .stdout_path = out.s,
				      .stderr_path = err.s,
				      .cgroup = slot.s,
				      .start_deadline_us = UINT64_MAX,
				      .create_workdir = true,
				      .memory = limits & EXEC_CAP_MEMORY ? TRIAL_MEMORY : 0,
				      .cpu_percent = limits & EXEC_CAP_CPU ? TRIAL_CPU : 0,
				      .processes =
					      limits & EXEC_CAP_PROCESSES ? TRIAL_PROCESSES : 0};

	if (trial->isolated) { /* without a workdir, which would change the data directory's mode */
		memcpy(spawn.isolated_owner, OWNER_TRIAL, sizeof(OWNER_TRIAL));
		spawn.directory = "/";
		spawn.create_workdir = false;
	}
	enum outcome outcome = launch_and_wait(trial, &spawn);
	unlink(out.s);
	unlink(err.s);
	unlink(join_path(data_dir, "spool/.trial/status").s); /* a reused directory may have one */
	rmdir(work.s);
	rmdir(join_path(data_dir, "spool/.trial").s);
	rmdir(slot.s);
	return outcome;
}

static enum outcome try_without_limits(struct trial *trial)
{
	static const struct cgroup_controllers no_limits;

	return try_once(trial, &no_limits, "");
}

struct self_test self_test_isolation(struct launcher *launcher, const char *data_dir)
{
	struct trial trial = {.launcher = launcher, .data_dir = data_dir, .isolated = true};

	if (try_without_limits(&trial) == TRIAL_WORKED)
		return (struct self_test){.result = SELF_TEST_PASSED};
	return self_test_of(SELF_TEST_FAILED, SELF_TEST_NO_ISOLATION, trial.error.text);
}

static enum tool_result try_tool(void *context, const char *path)
{
	struct trial trial = *(const struct trial *)context;

	trial.argv = (const char *const[]){path, "--version", NULL};
	(void)try_without_limits(&trial);
	if (trial.exit_code == CODE_NOT_FOUND || trial.exit_code == CODE_NOT_EXECUTED)
		return TOOL_UNREACHABLE;
	/* A failed launch, or a slow one, says nothing about the tool. */
	return trial.exit_code > 0 ? TOOL_FAILS : TOOL_WORKS;
}

bool self_test_image_tools(struct launcher *launcher, const char *data_dir, bool isolated)
{
	struct trial trial = {.launcher = launcher, .data_dir = data_dir, .isolated = isolated};

	if (image_helper_tools_work(isolated, try_tool, &trial))
		return true;
	fprintf(stderr,
		"witan keeper: warn: %s cannot run skopeo or umoci, so they get no images here; "
		"install both in /usr/bin or /usr/local/bin\n",
		isolated ? "isolated jobs" : "jobs");
	return false;
}

/* A node that is missing may yet be created. */
static bool is_device_closed(struct trial trial, const char *path)
{
	const mode_t everybody = S_IRUSR | S_IWUSR | S_IRGRP | S_IWGRP | S_IROTH | S_IWOTH;
	struct stat st;

	if (stat(path, &st) != 0 || (st.st_mode & everybody) == everybody)
		return false;
	trial.argv = (const char *const[]){"test", "-r", path, "-a", "-w", path, NULL};
	(void)try_without_limits(&trial);
	return trial.exit_code == 1;
}

uint64_t self_test_gpus(struct launcher *launcher, const char *data_dir, bool isolated)
{
	const struct trial trial = {
		.launcher = launcher, .data_dir = data_dir, .isolated = isolated};
	struct gpu_list *gpus = gpu_detect();
	bool lacks_control = false;
	uint64_t closed = 0;

	if (gpus == NULL)
		return 0;
	for (const char *const *path = gpu_control_paths(gpus->vendor); *path != NULL; path++)
		lacks_control = lacks_control || is_device_closed(trial, *path);
	for (uint32_t i = 0; i < gpus->count; i++)
		if (lacks_control ||
		    is_device_closed(trial, gpu_device_path(gpus->vendor, &gpus->items[i]).s))
			closed |= UINT64_C(1) << i;
	free(gpus);
	return closed;
}

struct self_test self_test_run(struct launcher *launcher, struct cgroup_controllers *controllers,
			       char *cgroup, const char *data_dir)
{
	struct self_test test = {.result = SELF_TEST_PASSED};
	struct trial trial = {.launcher = launcher, .data_dir = data_dir};
	enum outcome outcome;

	while ((outcome = try_once(&trial, controllers, cgroup)) == TRIAL_FAILED) {
		if (controllers_capabilities(controllers) != 0) {
			controllers_fini(controllers);
			*controllers = (struct cgroup_controllers){0};
			test = self_test_of(SELF_TEST_DEGRADED, "jobs run without kernel limits",
					    trial.error.text);
		} else if (cgroup[0] != '\0') {
			cgroup[0] = '\0';
			test = self_test_of(SELF_TEST_DEGRADED, SELF_TEST_NO_CGROUPS,
					    trial.error.text);
		} else {
			return self_test_of(SELF_TEST_FAILED, "cannot start jobs",
					    trial.error.text);
		}
	}
	/* A shortage ends by itself, and until then each job is refused with its cause. */
	if (outcome == TRIAL_INCONCLUSIVE && test.result == SELF_TEST_PASSED)
		return self_test_of(SELF_TEST_NONE, "self-test skipped", trial.error.text);
	return test;
}
