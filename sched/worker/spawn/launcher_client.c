/* Starts, signals and awaits jobs through the launcher. */
#include "sched/worker/spawn/launcher_client.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "sched/worker/os/launcher_socket.h"
#include "sched/worker/spawn/launch_plan.h"

#define FIRST_PROBE_WAIT_MS 3000
#define PROBE_INTERVAL_US   UINT64_C(30000000) /* also closes the idle connections */
#define PROBE_RETRY_US      UINT64_C(2000000)
/* The launcher gives a start up after five seconds, and says so. */
#define SOCKET_TIMEOUT_S 7
/* Above the descriptors that a new child of the keeper copies (exec_child.c). */
#define CONNECTION_FD_MIN 256

static_assert(LAUNCHER_FD_CGROUP + (int)CONTROLLER_COUNT < LAUNCHER_FD_HELPER &&
		      LAUNCHER_FD_HELPER + (int)HELPER_FD_COUNT <= LAUNCHER_FD_COUNT,
	      "every descriptor of a launch needs a number");

struct launcher_client {
	struct id node;
	char spool[KEEPER_TEXT_MAX + 8];
	int epoll_fd;
	int job_fds[KEEPER_ATTEMPTS_MAX]; /* by the slot's token; 0: none */
	int *idle_fds;
	uint32_t idle_count, idle_capacity;
	int probe_fd; /* -1: no probe is waiting for its answer */
	uint64_t probe_sent_us;
	uint64_t next_probe_us; /* UINT64_MAX: the launcher is not installed */
	struct launcher_status status;
	bool status_changed;
	bool was_used;
	int reboot_fd; /* -1: no reboot is waiting for its answer */
	struct reboot_message reboot_answer;
};

/* A connection that no scan is using, or -1. */
static atomic_int idle_scan_fd = -1;

static int set_events(const struct launcher_client *c, int operation, int fd, uint32_t events)
{
	return epoll_ctl(c->epoll_fd, operation, fd,
			 &(struct epoll_event){.events = events | EPOLLONESHOT, .data.fd = fd});
}

static void watch(const struct launcher_client *c, int fd)
{
	set_events(c, EPOLL_CTL_MOD, fd, EPOLLIN);
}

/* A child that is being spawned may hold a copy of the descriptor for a moment. */
static void disconnect(const struct launcher_client *c, int fd)
{
	const int errnum = errno;

	set_events(c, EPOLL_CTL_DEL, fd, 0);
	close(fd);
	errno = errnum;
}

int launcher_client_dial(void)
{
	const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = LAUNCHER_SOCKET};
	const int low_fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int fd = -1;

	if (low_fd < 0)
		return -1;
	if (connect(low_fd, (const struct sockaddr *)&address, sizeof(address)) == 0)
		fd = fcntl(low_fd, F_DUPFD_CLOEXEC, CONNECTION_FD_MIN);
	fd_close(low_fd);
	if (fd >= 0)
		(void)fcntl(fd, F_SETFL, 0);
	return fd;
}

/* Each connection has its own process in the launcher, so a scan that blocks delays no other. */
bool launcher_client_scan_memory(struct launcher_request *request, struct launcher_reply *reply)
{
	int fd = atomic_exchange(&idle_scan_fd, -1);

	if (fd < 0)
		fd = launcher_client_dial();
	if (!launcher_send_request(fd, request, NULL) || !launcher_receive_reply(fd, reply)) {
		fd_close(fd);
		return false;
	}
	fd_close(atomic_exchange(&idle_scan_fd, fd));
	return reply->type == LAUNCHER_READY;
}

static int open_connection(struct launcher_client *c)
{
	const struct timeval timeout = {.tv_sec = SOCKET_TIMEOUT_S};
	const int fd = launcher_client_dial();

	if (fd < 0)
		return -1;
	c->was_used = true;
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
	if (set_events(c, EPOLL_CTL_ADD, fd, 0) == 0)
		return fd;
	fd_close(fd);
	return -1;
}

static void close_idle_connections(struct launcher_client *c)
{
	while (c->idle_count > 0)
		disconnect(c, c->idle_fds[--c->idle_count]);
	fd_close(atomic_exchange(&idle_scan_fd, -1));
}

/* --- Probes --- */

/* `error` is NULL if the launcher works. */
static void set_status(struct launcher_client *c, uint32_t capabilities, const char *error)
{
	struct self_test test = {.result = error ? SELF_TEST_FAILED : SELF_TEST_PASSED};

	snprintf(test.detail, sizeof(test.detail), "%s", error ? error : "");
	c->status_changed |= capabilities != c->status.capabilities ||
			     strcmp(test.detail, c->status.test.detail) != 0;
	c->status.capabilities = capabilities;
	c->status.test = test;
	if (c->probe_fd >= 0)
		disconnect(c, c->probe_fd);
	c->probe_fd = -1;
	if (error != NULL && c->was_used)
		launcher_client_schedule_probe(c, clock_now_us() + PROBE_RETRY_US);
}

static void send_probe(struct launcher_client *c, uint64_t now_us)
{
	struct launcher_request request = {.type = LAUNCHER_PROBE, .node = c->node};
	int fds[LAUNCHER_FD_COUNT];
	struct os_error error;

	c->probe_fd = open_connection(c);
	c->probe_sent_us = now_us;
	c->next_probe_us = c->was_used ? now_us + PROBE_INTERVAL_US : UINT64_MAX;
	if (c->probe_fd < 0) {
		os_error_set(&error, "connect", LAUNCHER_SOCKET);
		set_status(c, 0,
			   errno == ENOENT ? "the launcher is not set up; on an installed node, "
					     "run `sudo witan config set` "
					     "with --job_account=submitter or --job_root=yes"
					   : error.text);
		return;
	}
	memset(fds, -1, sizeof(fds));
	fds[LAUNCHER_FD_SPOOL] = open(c->spool, O_PATH | O_DIRECTORY | O_CLOEXEC);
	(void)launcher_send_request(c->probe_fd, &request, fds); /* the answer fails too */
	fd_close(fds[LAUNCHER_FD_SPOOL]);
	watch(c, c->probe_fd);
}

static void receive_probe_answer(struct launcher_client *c)
{
	struct launcher_reply reply;

	if (!launcher_receive_reply(c->probe_fd, &reply)) {
		set_status(c, 0, "the launcher failed: see journalctl -u " LAUNCHER_PROGRAM);
		return;
	}
	snprintf(c->status.directory, sizeof(c->status.directory), "%.*s", (int)CONFIG_PATH_MAX,
		 reply.directory);
	if (reply.type != LAUNCHER_READY) {
		set_status(c, 0, reply.reason);
		return;
	}
	memcpy(c->status.exposed_file, reply.reason, sizeof(c->status.exposed_file));
	set_status(c, reply.capabilities, NULL);
}

const struct launcher_status *launcher_client_status(const struct launcher_client *c)
{
	return &c->status;
}

void launcher_client_schedule_probe(struct launcher_client *c, uint64_t due_us)
{
	c->next_probe_us = min_u64(c->next_probe_us, due_us);
}

uint64_t launcher_client_deadline_us(const struct launcher_client *c)
{
	return c->probe_fd >= 0 ? c->probe_sent_us + PROBE_INTERVAL_US : c->next_probe_us;
}

void launcher_client_turn(struct launcher_client *c, uint64_t now_us)
{
	if (now_us < launcher_client_deadline_us(c))
		return;
	if (c->probe_fd >= 0)
		set_status(c, 0, "the launcher does not answer");
	if (now_us >= c->probe_sent_us + PROBE_INTERVAL_US)
		close_idle_connections(c);
	send_probe(c, now_us);
}

bool launcher_client_take_status(struct launcher_client *c, struct launcher_status *out)
{
	const bool changed = c->status_changed;

	if (changed)
		*out = c->status;
	c->status_changed = false;
	return changed;
}

struct launcher_client *launcher_client_open(const char *node, const char *data_dir)
{
	struct launcher_client *c = must_calloc(1, sizeof(*c));

	if (id_parse(node, &c->node) != OK)
		c->node = id_none;
	snprintf(c->spool, sizeof(c->spool), "%s/spool", data_dir);
	c->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	must(c->epoll_fd >= 0);
	c->reboot_fd = -1;
	send_probe(c, clock_now_us());
	if (c->probe_fd >= 0 &&
	    poll(&(struct pollfd){.fd = c->probe_fd, .events = POLLIN}, 1, FIRST_PROBE_WAIT_MS) > 0)
		receive_probe_answer(c);
	return c;
}

void launcher_client_close(struct launcher_client *c)
{
	if (c == NULL)
		return;
	close_idle_connections(c);
	fd_close(c->probe_fd);
	fd_close(c->reboot_fd);
	close(c->epoll_fd);
	free(c->idle_fds);
	free(c);
}

int launcher_client_fd(const struct launcher_client *c)
{
	return c->was_used ? c->epoll_fd : -1;
}

/* --- Reboots --- */

bool launcher_client_reboot(struct launcher_client *c, struct bytes message)
{
	struct launcher_request request = {.type = LAUNCHER_REBOOT, .order = message};
	struct reboot_message order;

	if (reboot_message_decode(message, &order) != OK)
		return false;
	if (c->reboot_fd >= 0)
		disconnect(c, c->reboot_fd);
	c->reboot_answer =
		(struct reboot_message){.type = KEEPER_REBOOT_FAILED, .serial = order.serial};
	c->reboot_fd = open_connection(c);
	if (c->reboot_fd < 0) {
		strcpy(c->reboot_answer.failure, "cannot connect to " LAUNCHER_SOCKET);
		return true;
	}
	(void)launcher_send_request(c->reboot_fd, &request, NULL);
	watch(c, c->reboot_fd);
	return true;
}

/* A launcher that ends without an answer may have been stopped by the shutdown. */
static void receive_reboot_answer(struct launcher_client *c)
{
	struct launcher_reply reply;

	if (launcher_receive_reply(c->reboot_fd, &reply) && reply.type != LAUNCHER_READY)
		memcpy(c->reboot_answer.failure, reply.reason, sizeof(c->reboot_answer.failure));
	disconnect(c, c->reboot_fd);
	c->reboot_fd = -1;
}

bool launcher_client_take_reboot_failure(struct launcher_client *c, struct reboot_message *out)
{
	if (c->reboot_answer.failure[0] == '\0')
		return false;
	*out = c->reboot_answer;
	c->reboot_answer.failure[0] = '\0';
	return true;
}

/* --- Jobs --- */

static bool send_start(int fd, const struct launch_plan *plan, int reply_fd)
{
	struct launcher_request request = {.type = plan->spawn->only_packs ? LAUNCHER_PACK
									   : LAUNCHER_START,
					   .order = plan->spawn->launch_order,
					   .may_pack = plan->spawn->saves_results,
					   .yields_memory = plan->spawn->yields_memory,
					   .deadline_us = plan->spawn->start_deadline_us};
	int fds[LAUNCHER_FD_COUNT];

	memset(fds, -1, sizeof(fds));
	fds[LAUNCHER_FD_REPLY] = reply_fd;
	fds[LAUNCHER_FD_STDOUT] = plan->write_fds[STREAM_OUT];
	fds[LAUNCHER_FD_STDERR] = plan->write_fds[STREAM_ERR];
	memcpy(&fds[LAUNCHER_FD_CGROUP], plan->join_fds, sizeof(plan->join_fds));
	memcpy(&fds[LAUNCHER_FD_HELPER], plan->helper_fds, sizeof(plan->helper_fds));
	return launcher_send_request(fd, &request, fds);
}

/* Only this thread writes to the connection of a running job. Returns the socket for the reply. */
static int send_join(const struct launcher_client *c, const struct launch_plan *plan)
{
	const int job_fd = c->job_fds[plan->spawn->token];
	const struct timeval timeout = {.tv_sec = SOCKET_TIMEOUT_S};
	int ends[2];

	if (job_fd == 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
		return -1;
	(void)setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	(void)send_start(job_fd, plan, ends[1]); /* then no reply comes */
	close(ends[1]);
	return ends[0];
}

int launcher_client_connect(struct launcher_client *c, const struct launch_plan *plan)
{
	char byte;

	if (plan->spawn->joins_attempt)
		return send_join(c, plan);
	if (plan->spawn->only_packs) {
		const int job_fd = c->job_fds[plan->spawn->token];

		c->job_fds[plan->spawn->token] = 0;
		return job_fd == 0 ? -1 : job_fd;
	}
	while (c->idle_count > 0) {
		const int fd = c->idle_fds[--c->idle_count];

		if (recv(fd, &byte, 1, MSG_DONTWAIT) < 0 && errno == EAGAIN)
			return fd;
		disconnect(c, fd); /* the launcher has closed it */
	}
	const int fd = open_connection(c);

	if (fd < 0)
		launcher_client_schedule_probe(c, 0);
	return fd;
}

static struct launch_result result_of(const struct launcher_reply *reply)
{
	struct launch_result result = {.err = ERR_AUTH,
				       .workdir_missing = reply->workdir_missing,
				       .is_not_here = reply->is_not_here};

	if (reply->type == LAUNCHER_STARTED && reply->pid > 1)
		return (struct launch_result){.pid = reply->pid,
					      .supervisor = reply->supervisor,
					      .uid = reply->uid,
					      .reports_oom = reply->reports_oom};
	if (reply->type == LAUNCHER_FAILED && reply->setup_failed)
		result.err = ERR_IO;
	else if (reply->type == LAUNCHER_FAILED)
		result.err = reply->not_found ? ERR_NOT_FOUND : ERR_DENIED;
	snprintf(result.reason, sizeof(result.reason), "%s", reply->reason);
	return result;
}

struct launch_result launcher_client_start(const struct launcher_client *c, int fd,
					   const struct launch_plan *plan)
{
	struct launcher_reply reply;

	if (fd < 0)
		return (struct launch_result){.err = ERR_AUTH,
					      .reason = "cannot connect to " LAUNCHER_SOCKET};
	if ((!plan->spawn->joins_attempt && !send_start(fd, plan, -1)) ||
	    !launcher_receive_reply(fd, &reply)) {
		reply = (struct launcher_reply){.type = LAUNCHER_REFUSED};
		snprintf(reply.reason, sizeof(reply.reason), "the launcher failed%s",
			 plan->spawn->joins_attempt ? " to start the session"
						    : ", or the account's lookup timed out");
	}
	struct launch_result result = result_of(&reply);

	result.launcher_fd = fd;
	if (result.err == OK && !plan->spawn->joins_attempt)
		watch(c, fd); /* so that a short job's exit wakes the keeper */
	else
		disconnect(c, fd);
	return result;
}

void launcher_client_add_job(struct launcher_client *c, uint64_t token, int fd)
{
	must(token < KEEPER_ATTEMPTS_MAX);
	c->job_fds[token] = fd;
	watch(c, fd);
}

void launcher_client_signal(int fd, bool force)
{
	/* If this fails, the launcher is gone, which launcher_client_finish() reports. */
	(void)launcher_send_request(
		fd, &(struct launcher_request){.type = LAUNCHER_SIGNAL, .force = force}, NULL);
}

void launcher_client_warn_of_oom(int fd)
{
	(void)launcher_send_request(
		fd, &(struct launcher_request){.type = LAUNCHER_SIGNAL, .warns_of_oom = true},
		NULL);
}

int launcher_client_next_exit(struct launcher_client *c)
{
	struct epoll_event event;

	while (c->was_used && epoll_wait(c->epoll_fd, &event, 1, 0) == 1) {
		if (event.data.fd == c->probe_fd)
			receive_probe_answer(c);
		else if (event.data.fd == c->reboot_fd)
			receive_reboot_answer(c);
		else
			return event.data.fd;
	}
	return -1;
}

bool launcher_client_finish(struct launcher_client *c, uint64_t token, struct launcher_reply *out)
{
	const int fd = c->job_fds[token];

	if (!launcher_receive_reply(fd, out) || out->type != LAUNCHER_EXITED) {
		c->job_fds[token] = 0;
		disconnect(c, fd);
		launcher_client_schedule_probe(c, 0);
		return false;
	}
	if (out->awaits_packer)
		return true;
	c->job_fds[token] = 0;
	GROW(c->idle_fds, c->idle_capacity, c->idle_count + 1, 16);
	c->idle_fds[c->idle_count++] = fd;
	return true;
}

/* The supervisor cleans up after the job once its connection closes. */
void launcher_client_give_up_packer(struct launcher_client *c, uint64_t token)
{
	if (c->job_fds[token] != 0)
		disconnect(c, c->job_fds[token]);
	c->job_fds[token] = 0;
}
