/* Starts one job as its account. */
#include "sched/worker/launcher/os/job_start.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "core/os/gpu_detect.h"
#include "core/os/process.h"
#include "sched/shared/proto/exec/exec_strings.h"
#include "sched/shared/proto/exec/reserved_variables.h"
#include "sched/shared/proto/exec/session_argv.h"
#include "sched/worker/job_environment.h"
#include "sched/worker/launcher/host/root_command.h"
#include "sched/worker/launcher/os/descriptors.h"
#include "sched/worker/launcher/os/image_range.h"
#include "sched/worker/os/launcher_socket.h"

/* In memory, like the boot id that each ticket names. */
#define USED_TICKETS_FILE "/run/witan-launcher.used"
#define ACCOUNT_CACHE_US  UINT64_C(1000000)
#define LOOKUP_TIMEOUT_S  5u
#define ACCOUNT_VARIABLES 2u

#define USER_PATH         "/usr/local/bin:/usr/bin:/bin"

static __attribute__((format(printf, 3, 4))) bool set_reply(struct launcher_reply *out,
							    enum launcher_reply_type type,
							    const char *format, ...)
{
	va_list args;

	out->type = type;
	va_start(args, format);
	vsnprintf(out->reason, sizeof(out->reason), format, args);
	va_end(args);
	text_sanitize(out->reason, false);
	return false;
}

/* Returns whether `reason` is NULL. */
static bool passes(const char *reason, enum launcher_reply_type type, struct launcher_reply *out)
{
	return reason == NULL || set_reply(out, type, "%s", reason);
}

void job_starter_init(struct job_starter *s, const char *config_path, const struct ucred *keeper)
{
	*s = (struct job_starter){
		.plan = launch_plan_open(), .workdirs.main_pid = getppid(), .packable.mark_fd = -1};
	buffer_init(&s->packable.order, KEEPER_FRAME_MAX);
	launcher_settings_init(&s->settings, config_path);
	s->settings.policy.node_uid = keeper->uid;
	s->keeper_pid = keeper->pid;
	s->plan->keeper_pid = getpid();
	s->plan->null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	s->plan->user_namespace_fd = s->plan->mount_namespace_fd = -1;
	s->plan->switches_user = true;
	rlimits_init();
}

/* The space is reserved first, since a write to a mapping cannot report a full file system. */
static bool map_used_tickets(struct job_starter *s, struct os_error *error)
{
	void *table = MAP_FAILED;

	s->used_fd = open(USED_TICKETS_FILE, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (s->used_fd >= 0 && (errno = posix_fallocate(s->used_fd, 0, sizeof(*s->used))) == 0)
		table = mmap(NULL, sizeof(*s->used), PROT_READ | PROT_WRITE, MAP_SHARED, s->used_fd,
			     0);
	if (table != MAP_FAILED) {
		s->used = table;
		return true;
	}
	os_error_set(error, "open", USED_TICKETS_FILE);
	if (s->used_fd >= 0)
		close(s->used_fd);
	return false;
}

bool job_starter_prepare(struct job_starter *s, struct launcher_reply *refusal)
{
	struct os_error error;

	if (!launcher_settings_refresh(&s->settings))
		return set_reply(refusal, LAUNCHER_REFUSED, "%s", s->settings.error);
	return ((s->used != NULL || map_used_tickets(s, &error)) &&
		(s->leader != 0 || workdirs_open(&s->workdirs, s->settings.directory, &error))) ||
	       set_reply(refusal, LAUNCHER_REFUSED, "%s", error.text);
}

const char *job_starter_use_ticket(const struct job_starter *s, const struct launch_ticket *ticket)
{
	if (flock(s->used_fd, LOCK_EX) != 0)
		return "cannot lock " USED_TICKETS_FILE;
	const char *reason = used_tickets_add(s->used, ticket);

	(void)flock(s->used_fd, LOCK_UN);
	return reason;
}

/* Sets plan->user. If a directory server hangs, SIGALRM ends this process, so no job may be running. */
static bool resolve_account(struct job_starter *s, const struct launch_ticket *ticket,
			    struct launcher_reply *out)
{
	const uint64_t now_us = clock_now_us();
	const char *problem = NULL;

	if (now_us >= s->cached_until_us || strcmp(s->cached_account, ticket->account) != 0) {
		alarm(LOOKUP_TIMEOUT_S);
		problem = job_user_resolve(ticket->account, &s->plan->user);
		alarm(0);
		memcpy(s->cached_account, ticket->account, sizeof(s->cached_account));
		s->cached_until_us = problem == NULL ? now_us + ACCOUNT_CACHE_US : 0;
	}
	return problem == NULL ||
	       set_reply(out, problem == job_user_unavailable ? LAUNCHER_REFUSED : LAUNCHER_FAILED,
			 "cannot run as %s: %s", ticket->account, problem);
}

static const char *check_session(const struct job_starter *s, const struct checked_launch *launch,
				 bool joins)
{
	if (joins != session_joins_attempt(&launch->assignment.options.session))
		return "the launch ticket is for another kind of process";
	if (joins && (s->leader == 0 || !attempt_equal(launch->assignment.attempt, s->attempt) ||
		      strcmp(launch->ticket.account, s->cached_account) != 0))
		return "the job is not running as that account";
	return NULL;
}

static bool prepare_directory(struct job_starter *s, const struct assignment *assignment,
			      struct launcher_reply *out)
{
	struct launch_plan *plan = s->plan;

	if (!workdirs_set_account(&s->workdirs, &plan->user, &plan->error) ||
	    (exec_options_use_image_cache(&assignment->options) &&
	     !workdirs_create_image_cache(&s->workdirs, &plan->user, &plan->error)))
		return set_reply(out, LAUNCHER_REFUSED, "%s", plan->error.text);
	snprintf(plan->image_cache, sizeof(plan->image_cache),
		 IMAGE_CACHE_VARIABLE "=%s/" IMAGE_CACHE_NAME, s->workdirs.account_path);
	snprintf(plan->directory, sizeof(plan->directory), "%s", assignment->directory);
	if (assignment->directory[0] != '\0' ||
	    workdirs_prepare(&s->workdirs, assignment, &plan->user, plan->directory, &plan->error))
		return true;
	out->workdir_missing = errno == ENOENT && assignment->run != 0;
	return set_reply(out, LAUNCHER_REFUSED, "%s", plan->error.text);
}

static bool prepare_tmpdir(struct job_starter *s, const struct checked_launch *launch,
			   struct launcher_reply *out)
{
	if (!launch->order.wants_tmpdir || launch->assignment.options.image.reference[0])
		return true;
	return workdirs_create_tmpdir(&s->workdirs, &s->plan->user, &s->plan->error) ||
	       set_reply(out, LAUNCHER_REFUSED, "%s", s->plan->error.text);
}

static void add_default(const char **env, const char *entry)
{
	const size_t name_len = strcspn(entry, "=") + 1;

	for (; *env != NULL; env++)
		if (strncmp(*env, entry, name_len) == 0)
			return;
	env[0] = entry;
	env[1] = NULL;
}

struct account_variables {
	char logname[NAME_MAX_LEN + 16];
	char shell[KEEPER_TEXT_MAX + 16];
};

/* The result borrows from `added`, and the caller frees it. */
static const char **build_environment(const struct job_starter *s,
				      const struct checked_launch *launch,
				      struct account_variables *added)
{
	const struct job_user *user = &s->plan->user;
	struct gpu_list *gpus = resource_set_find(&launch->assignment.resources, RESOURCE_GPU)
					? gpu_detect()
					: NULL;
	const bool has_tmpdir = launch->assignment.options.image.reference[0]
					? launch->order.wants_tmpdir
					: s->workdirs.tmpdir_name[0] != '\0';
	char tmpdir[sizeof(s->workdirs.account_path) + sizeof(s->workdirs.tmpdir_name)];
	char cache[KEEPER_TEXT_MAX];
	const bool has_cache =
		workdirs_prepare_cache(&s->workdirs, &launch->order.cache, user, cache);

	snprintf(tmpdir, sizeof(tmpdir), "%s/work/%s/" TMPDIR_INNER_NAME, s->workdirs.root,
		 s->workdirs.tmpdir_name);
	const struct job_host host = {.node = launch->ticket.node,
				      .tmpdir = has_tmpdir ? tmpdir : NULL,
				      .cache = has_cache ? cache : NULL,
				      .gpus = gpus,
				      .name = launch->order.node_name,
				      .path = user->uid == 0 ? ROOT_PATH : USER_PATH,
				      .home = user->home,
				      .lang = "C.UTF-8",
				      .image_cache_max = launch->order.image_cache_max,
				      .kill_after_ms = launch->order.kill_after_ms,
				      .has_gpus = launch->order.has_gpus};
	AUTO_BUFFER packed = BUFFER_INIT(KEEPER_FRAME_MAX);

	job_environment_build(&host, &launch->assignment, launch->order.epoch, s->plan->directory,
			      &packed);
	const char **env = exec_strings_decode(buffer_bytes(&packed), ACCOUNT_VARIABLES);

	free(gpus);
	snprintf(added->logname, sizeof(added->logname), "LOGNAME=%s", user->name);
	snprintf(added->shell, sizeof(added->shell), "SHELL=%s",
		 user->shell[0] != '\0' ? user->shell : "/bin/sh");
	if (!launch->assignment.options.image.reference[0]) { /* the image has its own user */
		add_default(env, added->logname);
		add_default(env, added->shell);
	}
	return env;
}

static void describe_result(const struct launch_result *result, struct launcher_reply *out)
{
	const char *cause = result->error.text[0] ? result->error.text : strerror(result->errnum);

	out->not_found = result->err == ERR_NOT_FOUND;
	out->setup_failed = result->err == ERR_IO;
	out->is_not_here = result->is_not_here;
	if (result->err == OK)
		*out = (struct launcher_reply){.type = LAUNCHER_STARTED,
					       .pid = result->pid,
					       .supervisor = getpid(),
					       .reports_oom = result->reports_oom};
	else if (result->is_not_here)
		set_reply(out, LAUNCHER_REFUSED, "%s", result->reason);
	else if (result->reason[0] != '\0')
		set_reply(out, LAUNCHER_FAILED, "%s", result->reason);
	else if (result->err != ERR_IO)
		set_reply(out, LAUNCHER_FAILED, "could not be executed: %s",
			  strerror(result->errnum));
	else if (os_error_is_transient(result->errnum))
		set_reply(out, LAUNCHER_REFUSED, "%s", cause);
	else
		set_reply(out, LAUNCHER_FAILED, "job setup failed: %s", cause);
}

static void choose_rlimits(struct job_starter *s)
{
	const uint32_t logged_mask = s->plan->rlimits.capped_mask;

	s->plan->rlimits = rlimits_choose(&s->settings.rlimits);
	if (s->plan->rlimits.capped_mask != logged_mask)
		rlimits_log_capped(&s->plan->rlimits, "");
}

static void execute(struct job_starter *s, const struct checked_launch *launch,
		    const struct launcher_request *request, struct launcher_reply *out)
{
	struct account_variables added = {0};
	const char **argv = exec_command_decode(launch->assignment.command,
						&launch->assignment.options, clock_now_us());
	const char **env = build_environment(s, launch, &added);
	const struct exec_options *options = &launch->assignment.options;
	const struct session_spec *session = &options->session;
	const char **helper_argv =
		session_wraps_command(session) ? session_argv(session, s->leader, argv) : NULL;
	const struct spawn_request spawn = {.argv = helper_argv ? helper_argv : argv,
					    .env = env,
					    .job = launch->assignment.attempt.job,
					    .attempt = launch->assignment.attempt.number,
					    .directory = s->plan->directory,
					    .joins_attempt = session_joins_attempt(session),
					    .only_signals = session->kind == SESSION_SIGNAL,
					    .withholds_input = options->withholds_input,
					    .here = options->here,
					    .has_image = options->image.reference[0],
					    .uses_image_cache =
						    exec_options_use_image_cache(options),
					    .cgroup = "the job's cgroup",
					    .start_deadline_us = request->deadline_us,
					    .only_packs = request->type == LAUNCHER_PACK,
					    .yields_memory = request->yields_memory,
					    .secrets = launch->assignment.options.secrets};
	static const struct cgroup_controllers controllers;

	s->plan->spawn = &spawn;
	s->plan->controllers = &controllers;
	s->plan->allows_setuid = s->settings.allows_setuid || s->plan->user.uid == 0;
	choose_rlimits(s);
	const struct launch_result result = launch_run_prepared(s->plan);

	s->plan->spawn = NULL;
	describe_result(&result, out);
	out->uid = result.uid;
	if (launch->ticket.admin && result.err == OK && !spawn.only_packs)
		fprintf(stderr, "started a job for an admin: account=%s job=%s attempt=%u pid=%d\n",
			launch->ticket.account, id_text(launch->assignment.attempt.job).s,
			launch->assignment.attempt.number, (int)result.pid);
	free(helper_argv);
	free(argv);
	free(env);
}

/* Check the order, give the plan its user and descriptors, and use the ticket. A session keeps the
 * user and the directory that the plan has from the running job. */
static bool admit(struct job_starter *s, struct bytes order, const int fds[LAUNCHER_FD_COUNT],
		  struct checked_launch *launch, struct launcher_reply *out)
{
	const struct launch_policy *policy = &s->settings.policy;
	const struct launch_ticket *ticket = &launch->ticket;
	const bool joins = fds[LAUNCHER_FD_REPLY] >= 0;

	launch_plan_reset(s->plan);
	if (!job_starter_prepare(s, out))
		return false;
	if (!passes(launch_check_order(policy, order, clock_wall_us() / 1000000, launch),
		    LAUNCHER_REFUSED, out))
		return false;
	if (!passes(launch_check_account(policy, ticket), LAUNCHER_FAILED, out))
		return false;
	if (!passes(check_session(s, launch, joins), LAUNCHER_REFUSED, out))
		return false;
	if (!joins && !resolve_account(s, ticket, out))
		return false;
	const char *problem = launch_check_uid(policy, ticket, s->plan->user.uid);

	if (problem != NULL)
		return set_reply(out, LAUNCHER_FAILED, "%s %s", ticket->account, problem);
	if (!descriptors_adopt(s->plan, fds, policy->node_uid, &launch->assignment.options, false))
		return set_reply(out, LAUNCHER_REFUSED, "%s", s->plan->error.text);
	return passes(job_starter_use_ticket(s, ticket), LAUNCHER_REFUSED, out);
}

static void log_refusal(const struct launcher_reply *reply)
{
	if (reply->type == LAUNCHER_REFUSED)
		fprintf(stderr, "refused a launch: why=\"%s\"\n", reply->reason);
}

/* Returns whether the job gets a range. The files in a directory that it has named must stay the account's. */
static bool prepare_image_range(const struct job_starter *s, const struct assignment *assignment)
{
	if (!assignment->options.image.reference[0] || assignment->directory[0])
		return false;
	const struct image_range range =
		image_range_open(&s->plan->user, s->settings.subordinate_ids, s->keeper_pid);

	s->plan->image_range_fd = fd_move_up(range.fd, HIGH_FD);
	return range.is_namespace;
}

static void unwatch_status(struct packable_job *job)
{
	status_reader_close(&job->status);
	fd_close(job->mark_fd);
	job->mark_fd = -1;
	job->is_running = false;
}

static void forget_packable(struct packable_job *job)
{
	if (job->order.len > 0)
		sodium_memzero(job->order.data, job->order.len);
	buffer_clear(&job->order);
	unwatch_status(job);
}

static void watch_status(struct job_starter *s, bool is_packer)
{
	const int status_fd = s->plan->helper_fds[HELPER_STATUS];

	if (status_fd >= 0 && !status_reader_open(&s->packable.status, status_fd, -1))
		fprintf(stderr, "cannot read a supervisor's status: why=\"%s\"\n", strerror(errno));
	s->packable.is_running = true;
	s->packable.mark_fd = fcntl(s->plan->write_fds[STREAM_OUT], F_DUPFD_CLOEXEC, HIGH_FD);
	s->packable.is_packer = is_packer;
}

static void remember_packable(struct job_starter *s, struct bytes order, uint64_t admitted_s)
{
	buffer_must_append(&s->packable.order, order);
	s->packable.admitted_s = admitted_s;
	memcpy(s->packable.directory, s->plan->directory, sizeof(s->packable.directory));
	watch_status(s, false);
}

void job_give_up_packer(struct job_starter *s)
{
	if (s->packable.order.len > 0)
		workdirs_end_job(&s->workdirs);
	forget_packable(&s->packable);
}

/* The ticket is used before the workdir is touched: a replay must not disturb the running job. */
struct launcher_reply job_start(struct job_starter *s, const struct launcher_request *request,
				const int fds[LAUNCHER_FD_COUNT])
{
	struct launcher_reply reply = {0};
	struct checked_launch launch;
	const uint64_t now_s = clock_wall_us() / 1000000;
	bool has_range = false;

	job_give_up_packer(s);
	if (admit(s, request->order, fds, &launch, &reply) &&
	    prepare_directory(s, &launch.assignment, &reply) &&
	    prepare_tmpdir(s, &launch, &reply)) {
		has_range = prepare_image_range(s, &launch.assignment);
		execute(s, &launch, request, &reply);
	}
	if (reply.type == LAUNCHER_STARTED && request->may_pack &&
	    launch.assignment.options.files.download.len > 0) {
		remember_packable(s, request->order, now_s);
		s->packable.shares_workdir = launch.assignment.run != 0;
	}
	/* Sessions need only the container, whose other users can lock the account out of its workdir. */
	if (has_range)
		strcpy(s->plan->directory, "/");
	launch_plan_close_fds(s->plan);
	if (reply.type == LAUNCHER_STARTED) {
		s->leader = reply.pid;
		s->attempt = launch.assignment.attempt;
	}
	log_refusal(&reply);
	return reply;
}

void job_keep_unsaved_files(struct job_starter *s, struct launcher_reply *exit)
{
	struct packable_job *job = &s->packable;

	if (!job->is_running)
		return;
	const struct supervisor_status status = status_reader_read(&job->status, job->mark_fd);
	const enum packing_state packing = packing_outcome(status.packing, job->is_packer);
	const bool is_unsaved = packing != PACKING_DONE;
	const bool is_cache = !is_unsaved && status.cached_bytes > 0;

	exit->awaits_packer = packing == PACKING_DUE;
	unwatch_status(job);
	bool stays = is_unsaved && job->shares_workdir;

	if (!job->shares_workdir && (is_unsaved || is_cache))
		stays = workdirs_keep_private(&s->workdirs, s->attempt, is_cache, job->directory);
	if (stays)
		snprintf(exit->directory, sizeof(exit->directory), "%s", job->directory);
	else if (job->is_packer)
		workdirs_discard_kept(&s->workdirs, s->attempt);
	if (!exit->awaits_packer)
		forget_packable(job);
}

static void execute_packer(struct job_starter *s, struct checked_launch *launch,
			   const struct launcher_request *request, struct launcher_reply *out)
{
	launch->assignment.options.secrets = (struct bytes){0};
	memcpy(s->plan->directory, s->packable.directory, sizeof(s->packable.directory));
	(void)prepare_image_range(s, &launch->assignment);
	execute(s, launch, request, out);
	if (out->type == LAUNCHER_STARTED)
		watch_status(s, true);
}

/* The keeper supplies only descriptors, so it can have nothing run but the packer of the job that has
 * just ended on this connection, and that only once. */
struct launcher_reply job_start_packer(struct job_starter *s, const int fds[LAUNCHER_FD_COUNT])
{
	const struct launcher_request request = {.type = LAUNCHER_PACK, .deadline_us = UINT64_MAX};
	const struct launch_policy *policy = &s->settings.policy;
	struct packable_job *job = &s->packable;
	struct launcher_reply reply = {0};
	struct checked_launch launch;

	launch_plan_reset(s->plan);
	if (job->order.len == 0)
		set_reply(&reply, LAUNCHER_REFUSED, "no job awaits a packer");
	else if (!passes(launch_check_order(policy, buffer_bytes(&job->order), job->admitted_s,
					    &launch),
			 LAUNCHER_REFUSED, &reply))
		log_refusal(&reply);
	else if (!descriptors_adopt(s->plan, fds, policy->node_uid, &launch.assignment.options,
				    true))
		set_reply(&reply, LAUNCHER_REFUSED, "%s", s->plan->error.text);
	else
		execute_packer(s, &launch, &request, &reply);
	launch_plan_close_fds(s->plan);
	if (reply.type != LAUNCHER_STARTED)
		forget_packable(job);
	return reply;
}

static void answer_join(int fd, const struct launcher_reply *reply)
{
	log_refusal(reply);
	(void)fcntl(fd, F_SETFL, O_NONBLOCK);
	(void)launcher_send_reply(fd, reply);
}

/* A start can wait for a file server, or crash. It runs in a child, so the job keeps its supervisor
 * either way. Returns false if there is no child. */
static bool join_in_child(struct job_starter *s, const struct checked_launch *launch,
			  const struct launcher_request *request, int reply_fd)
{
	struct launcher_reply reply = {0};
	const pid_t child = process_fork((struct fork_options){.death_signal = SIGKILL});

	if (child != 0)
		return child > 0;
	launch_plan_detach(s->plan);
	execute(s, launch, request, &reply);
	answer_join(reply_fd, &reply);
	/* Our exit would kill the helper's first process, which only forks. */
	if (reply.type == LAUNCHER_STARTED)
		(void)waitpid(reply.pid, NULL, 0);
	_exit(0);
}

void job_join(struct job_starter *s, const struct launcher_request *request,
	      const int fds[LAUNCHER_FD_COUNT])
{
	const int reply_fd = fds[LAUNCHER_FD_REPLY];
	struct launcher_reply refusal = {0};
	struct checked_launch launch;

	if (!descriptor_leads_to_keeper(reply_fd, s->settings.policy.node_uid))
		return;
	if (!admit(s, request->order, fds, &launch, &refusal)) {
		answer_join(reply_fd, &refusal);
	} else if (!join_in_child(s, &launch, request, reply_fd)) {
		set_reply(&refusal, LAUNCHER_REFUSED, "cannot start a process on the worker: %s",
			  strerror(errno));
		answer_join(reply_fd, &refusal);
	}
	launch_plan_close_fds(s->plan);
}
