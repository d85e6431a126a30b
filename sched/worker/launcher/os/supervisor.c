/* The request loop of a connection, and the supervision of its job. */
#include "sched/worker/launcher/os/supervisor.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "sched/shared/proto/exec/slurm_job.h"
#include "sched/worker/launcher/os/exposed_files.h"
#include "sched/worker/launcher/os/job_start.h"
#include "sched/worker/launcher/os/reboot.h"
#include "sched/worker/launcher/os/root_hooks.h"
#include "sched/worker/os/launcher_socket.h"
#include "sched/worker/os/memory_scan.h"
#include "sched/worker/os/process_tree.h"
#include "sched/worker/os/procfs.h"

/* A killed process that waits for a file server may not exit. The job ends after this long anyway. */
#define KILL_WAIT_US    UINT64_C(2000000)
#define KILL_RETRY_MS   10
#define FRAME_TIMEOUT_S 10 /* for the rest of a frame that has begun */

struct supervisor {
	int fd, signal_fd;
	bool closing; /* the keeper is gone, or this process must stop */
	bool was_probed;
	bool has_trimmed_caches;
	struct buffer request_body;
	struct job_starter starter;
};

struct job {
	pid_t leader;
	bool leader_reaped;
	bool terminating; /* after SIGTERM, every process gets the grace period */
	bool killed;
	struct launcher_reply exit;
};

static void release_request(struct supervisor *s, const int fds[LAUNCHER_FD_COUNT])
{
	for (uint32_t i = 0; i < LAUNCHER_FD_COUNT; i++)
		fd_close(fds[i]);
	sodium_memzero(s->request_body.data, s->request_body.len); /* it may hold secrets */
}

/* Returns whether the keeper has sent something. */
static bool wait_for_event(struct supervisor *s, bool watch_keeper, int timeout_ms)
{
	struct pollfd fds[] = {{.fd = s->signal_fd, .events = POLLIN},
			       {.fd = watch_keeper ? s->fd : -1, .events = POLLIN}};
	struct signalfd_siginfo info[2];

	if (poll(fds, 2, timeout_ms) <= 0)
		return false;
	const ssize_t len = fds[0].revents ? read(s->signal_fd, info, sizeof(info)) : 0;

	for (ssize_t i = 0; i < len / (ssize_t)sizeof(info[0]); i++)
		s->closing |= info[i].ssi_signo == SIGTERM;
	return fds[1].revents != 0;
}

static void send_reply(struct supervisor *s, const struct launcher_reply *reply)
{
	s->closing |= !launcher_send_reply(s->fd, reply);
}

/* --- The job --- */

/* Returns whether any process is left. */
static bool reap(struct job *job)
{
	struct rusage usage;
	int status;
	pid_t pid;

	while ((pid = wait4(-1, &status, WNOHANG | __WALL, &usage)) > 0) {
		job->exit.cpu_us += timeval_us(usage.ru_utime) + timeval_us(usage.ru_stime);
		job->exit.max_rss = max_u64(job->exit.max_rss, (uint64_t)usage.ru_maxrss * 1024);
		if (pid == job->leader && !job->leader_reaped) {
			job->leader_reaped = true;
			job->exit.status = status;
		}
	}
	return pid == 0;
}

/* Once the leader is reaped, only a member proves that the group's id is still the job's. */
static bool group_has_member(const struct job *job, const struct procfs_snapshot *processes)
{
	for (uint32_t i = 0; i < processes->count; i++)
		if (processes->items[i].mark == job &&
		    getpgid(processes->items[i].pid) == job->leader)
			return true;
	return false;
}

static void signal_other_groups(struct job *job, int signal)
{
	struct procfs_snapshot processes;

	/* A script would otherwise see its child end, and run its next command. */
	if (signal == SIGKILL && !job->leader_reaped)
		kill(-job->leader, SIGSTOP);
	procfs_snapshot_init(&processes);
	for (uint32_t i = 0; i < processes.count; i++)
		if (processes.items[i].parent == getpid())
			processes.items[i].mark = job;
	procfs_spread_marks(&processes);
	if (signal == SIGKILL && job->leader_reaped && group_has_member(job, &processes))
		kill(-job->leader, SIGSTOP);
	for (uint32_t i = 0; i < processes.count; i++)
		if (processes.items[i].mark == job)
			process_signal_outside_group(processes.items[i].pid, job->leader, signal);
	procfs_snapshot_fini(&processes);
}

static void terminate(struct job *job)
{
	job->terminating = true;
	kill(-job->leader, SIGTERM);
	signal_other_groups(job, SIGTERM);
}

static void warn_of_oom(const struct job *job)
{
	if (!job->leader_reaped)
		kill(job->leader, SLURM_OUT_OF_MEMORY_SIGNAL);
}

static bool is_join(const struct launcher_request *request, const int fds[LAUNCHER_FD_COUNT])
{
	return request->type == LAUNCHER_START && fds[LAUNCHER_FD_REPLY] >= 0;
}

static void handle_job_request(struct supervisor *s, struct job *job)
{
	struct launcher_request request;
	int fds[LAUNCHER_FD_COUNT];

	if (!launcher_receive_request(s->fd, &s->request_body, &request, fds)) {
		s->closing |= errno != EMFILE; /* that only loses a session */
		return;
	}
	if (is_join(&request, fds))
		job_join(&s->starter, &request, fds);
	else if (request.type != LAUNCHER_SIGNAL)
		s->closing = true;
	else if (request.warns_of_oom)
		warn_of_oom(job);
	else if (request.force)
		job->killed = true;
	else if (!job->terminating)
		terminate(job);
	release_request(s, fds);
}

static void supervise(struct supervisor *s, pid_t leader)
{
	struct job job = {.leader = leader, .exit = {.type = LAUNCHER_EXITED, .status = SIGKILL}};
	bool has_processes = true;

	while (has_processes && !s->closing && !job.killed &&
	       (!job.leader_reaped || job.terminating)) {
		const bool has_request = wait_for_event(s, true, -1);

		has_processes = reap(&job);
		if (job.leader_reaped)
			s->starter.leader = 0;
		if (has_request && (!job.leader_reaped || job.terminating))
			handle_job_request(s, &job);
	}
	s->starter.leader = 0;
	const bool interrupted = s->closing && !job.leader_reaped;
	const uint64_t until_us = clock_now_us() + KILL_WAIT_US;

	if (has_processes)
		signal_other_groups(&job, SIGKILL);
	while (has_processes && (!job.leader_reaped || clock_now_us() < until_us)) {
		process_kill_children();
		(void)wait_for_event(s, false, KILL_RETRY_MS);
		has_processes = reap(&job);
	}
	/* Without a reply the keeper takes the job for lost. */
	if (!interrupted) {
		job_keep_unsaved_files(&s->starter, &job.exit);
		send_reply(s, &job.exit);
	}
	/* The packer makes room by emptying TMPDIR. From the trash, that room could come too late. */
	if (!job.exit.awaits_packer)
		workdirs_end_job(&s->starter.workdirs);
	if (has_processes) {
		shutdown(s->fd, SHUT_RDWR);
		s->closing = true;
	}
}

/* --- Requests --- */

static struct launcher_reply answer_probe(struct supervisor *s, struct id node, int spool_fd)
{
	const struct launch_policy *policy = &s->starter.settings.policy;
	struct launcher_reply reply = {.type = LAUNCHER_READY};

	if (!job_starter_prepare(&s->starter, &reply))
		return reply;
	if (!id_equal(node, policy->trust.node))
		return (struct launcher_reply){
			.type = LAUNCHER_REFUSED,
			.reason = LAUNCHER_TRUST_FILE
			" is for another node: run `sudo witan join` again, with an invite"};
	s->was_probed = true;
	workdirs_discard_unused(&s->starter.workdirs, spool_fd);
	reply.capabilities = (policy->allows_accounts ? EXEC_CAP_ACCOUNTS : 0u) |
			     (policy->allows_root ? EXEC_CAP_ROOT : 0u) |
			     (policy->allows_reboot ? EXEC_CAP_REBOOT : 0u);
	if (policy->allows_accounts || policy->allows_root)
		snprintf(reply.directory, sizeof(reply.directory), "%s",
			 s->starter.settings.directory);
	exposed_files_describe(&s->starter.settings, reply.reason, sizeof(reply.reason));
	return reply;
}

static struct launcher_reply measure_job(struct supervisor *s,
					 const struct launcher_request *request)
{
	struct launcher_reply reply = {.type = LAUNCHER_READY};
	struct tree_usage usage = {.old_before_us = request->started_wall_us};

	if (!job_starter_prepare(&s->starter, &reply))
		return reply;
	if (request->force && !s->has_trimmed_caches)
		workdirs_trim_image_caches(&s->starter.workdirs);
	s->has_trimmed_caches |= request->force;
	if (request->uid == LAUNCHER_ANY_UID)
		workdirs_measure_any_cache(&s->starter.workdirs, &request->cache, &usage);
	else if (request->cache.s[0] != '\0')
		workdirs_measure_cache(&s->starter.workdirs, &request->cache, request->uid, &usage);
	else
		workdirs_measure(&s->starter.workdirs, request->attempt, request->uid,
				 request->supervisor, &usage);
	reply.used.bytes = usage.bytes;
	reply.used.inodes = usage.inodes;
	reply.used.shared_bytes = usage.shared_bytes;
	reply.used.uncertain_bytes = usage.uncertain_bytes;
	reply.used.old_bytes = usage.old_bytes;
	reply.used.old_inodes = usage.old_inodes;
	return reply;
}

static bool is_supervisor(int32_t pid)
{
	struct procfs_process process;

	return procfs_read_process(pid, &process) && process.parent == getppid() &&
	       process.parent > 1;
}

/* The keeper may not inspect another user's processes. */
static struct launcher_reply scan_memory(struct supervisor *s,
					 const struct launcher_request *request)
{
	const uint64_t cpu_before_us = clock_read_us(CLOCK_THREAD_CPUTIME_ID);
	struct launcher_reply reply = {.type = LAUNCHER_READY, .scan = request->scan};
	struct process_tree tree = {.supervisor = request->supervisor}, *trees = &tree;
	struct file_ownership ownership = {.started_wall_us = request->started_wall_us};
	struct procfs_snapshot all, processes;

	if (!is_supervisor(request->supervisor) || !launcher_settings_refresh(&s->starter.settings))
		return (struct launcher_reply){.type = LAUNCHER_REFUSED};
	workdirs_name_private(s->starter.settings.directory, request->attempt, request->uid,
			      request->supervisor, &ownership);
	process_trees_sample(&trees, 1, &all);
	memory_list_processes(&all, &tree, &processes);
	/* Only a precaution, since the keeper names the uid. The scan itself has to be safe for root. */
	const uid_t previous = (uid_t)setfsuid(request->uid);

	memory_scan(&processes, &ownership, &reply.scan);
	setfsuid(previous);
	procfs_snapshot_fini(&processes);
	procfs_snapshot_fini(&all);
	reply.cpu_us = clock_read_us(CLOCK_THREAD_CPUTIME_ID) - cpu_before_us;
	return reply;
}

static void handle_request(struct supervisor *s)
{
	struct launcher_request request;
	struct launcher_reply reply;
	int fds[LAUNCHER_FD_COUNT];

	s->closing |= !launcher_receive_request(s->fd, &s->request_body, &request, fds);
	if (s->closing)
		return;
	if (request.type == LAUNCHER_SIGNAL ||
	    is_join(&request, fds)) { /* it crossed the job's exit */
		release_request(s, fds);
		return;
	}
	if (request.type == LAUNCHER_PROLOG || request.type == LAUNCHER_EPILOG) {
		reply = root_hooks_run(&s->starter, &request, s->fd, s->signal_fd);
		send_reply(s, &reply);
		s->closing = true; /* a daemon that the hook has started must not join a job */
		return;
	}
	if (request.type == LAUNCHER_START)
		reply = job_start(&s->starter, &request, fds);
	else if (request.type == LAUNCHER_PACK)
		reply = job_start_packer(&s->starter, fds);
	else if (request.type == LAUNCHER_MEASURE)
		reply = measure_job(s, &request);
	else if (request.type == LAUNCHER_SCAN_MEMORY)
		reply = scan_memory(s, &request);
	else if (request.type == LAUNCHER_REBOOT)
		reply = reboot_run(&s->starter, request.order);
	else
		reply = answer_probe(s, request.node, fds[LAUNCHER_FD_SPOOL]);
	release_request(s, fds);
	send_reply(s, &reply);
	if (reply.type == LAUNCHER_STARTED)
		supervise(s, reply.pid);
	else
		workdirs_end_job(&s->starter.workdirs);
}

int supervisor_main(int fd, const char *config_path)
{
	const struct timeval timeout = {.tv_sec = FRAME_TIMEOUT_S};
	static struct supervisor s;
	struct ucred keeper;
	socklen_t keeper_size = sizeof(keeper);
	sigset_t signals;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &keeper, &keeper_size) != 0 ||
	    sodium_init() < 0)
		return 1;
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
	sigemptyset(&signals);
	sigaddset(&signals, SIGCHLD);
	sigaddset(&signals, SIGTERM);
	s.signal_fd = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
	must(s.signal_fd >= 0);
	sigaddset(&signals, SIGPIPE); /* a job's error is written to the keeper's pipe */
	sigprocmask(SIG_SETMASK, &signals, NULL);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	s.fd = fd;
	buffer_init(&s.request_body, KEEPER_FRAME_MAX);
	job_starter_init(&s.starter, config_path, &keeper);
	while (!s.closing)
		if (wait_for_event(&s, true, -1))
			handle_request(&s);
	job_give_up_packer(&s.starter);
	/* The main process can be of any age, and may be unable to read today's settings. */
	if (s.was_probed && program_was_replaced(getppid()))
		workdirs_become_cleaner(&s.starter.workdirs);
	workdirs_close(&s.starter.workdirs);
	return 0;
}
