/* Creates, finds and closes sandboxes. */
#include "sched/worker/spawn/sandbox.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "sched/shared/proto/exec/job_image.h"
#include "sched/shared/proto/messages/keeper_start.h"
#include "sched/worker/os/adopters.h"

/* The next one also gets the machine's new mounts and devices, and an empty /dev/shm. */
#define UNUSED_LIFETIME_US UINT64_C(60000000)
#define CREATE_TIMEOUT_MS  5000
#define REPORT_PREFIX      "witan: "

struct sandbox_table {
	LIST_HEAD(, sandbox) sandboxes;
	const char *data_dir;
	char *const *private_paths;
};

struct sandbox_table *sandbox_table_open(const char *data_dir, char *const *private_paths)
{
	struct sandbox_table *table = must_calloc(1, sizeof(*table));

	table->data_dir = data_dir;
	table->private_paths = private_paths;
	return table;
}

static bool start_helper(const struct sandbox_table *table, struct sandbox *sandbox, pid_t *pid,
			 struct os_error *error)
{
	char program[PATH_MAX], mode[] = SANDBOX_MODE;
	char *argv[3 + KEEPER_PRIVATE_PATHS_MAX + 1] = {program, mode, (char *)table->data_dir};
	int ends[2];

	helper_find(IMAGE_HELPER, program);
	for (uint32_t i = 0; table->private_paths[i] != NULL; i++)
		argv[3 + i] = table->private_paths[i];
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
		return os_error_set(error, "socketpair", "");
	sandbox->socket_fd = ends[0];
	const int errnum =
		process_spawn(&(struct process_options){.argv = argv,
							.environment = (char *[]){NULL},
							.fds = {{ends[1], STDIN_FILENO},
								{ends[1], STDERR_FILENO}},
							.fd_count = 2},
			      pid);

	close(ends[1]);
	errno = errnum;
	return errnum == 0 || os_error_set(error, "execute", program);
}

static bool take_helper_error(char *text, struct os_error *error)
{
	text[strcspn(text, "\n")] = '\0';
	if (text_has_prefix(text, REPORT_PREFIX))
		text += strlen(REPORT_PREFIX);
	snprintf(error->text, sizeof(error->text), "%s",
		 text[0] ? text : IMAGE_HELPER " has ended without creating a sandbox");
	errno = EPERM;
	return false;
}

static bool receive_namespaces(struct sandbox *sandbox, struct os_error *error)
{
	alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(sandbox->namespace_fds))];
	char text[OS_ERROR_MAX] = "";
	struct iovec part = {text, sizeof(text) - 1};
	struct msghdr message = {.msg_iov = &part,
				 .msg_iovlen = 1,
				 .msg_control = control,
				 .msg_controllen = sizeof(control)};
	struct pollfd answer = {.fd = sandbox->socket_fd, .events = POLLIN};

	errno = ETIMEDOUT;
	if (poll(&answer, 1, CREATE_TIMEOUT_MS) != 1 ||
	    recvmsg(sandbox->socket_fd, &message, MSG_CMSG_CLOEXEC) < 0)
		return os_error_set(error, "create a sandbox", "");
	const struct cmsghdr *header = CMSG_FIRSTHDR(&message);

	if (header != NULL)
		memcpy(sandbox->namespace_fds, CMSG_DATA(header), header->cmsg_len - CMSG_LEN(0));
	if (message.msg_flags & MSG_CTRUNC) {
		errno = EMFILE;
		return os_error_set(error, "create a sandbox", "");
	}
	if (header == NULL)
		return take_helper_error(text, error);
	memcpy(&sandbox->init, text, sizeof(sandbox->init));
	return true;
}

static bool create_namespaces(const struct sandbox_table *table, struct sandbox *sandbox,
			      struct os_error *error)
{
	pid_t helper = 0;

	if (!start_helper(table, sandbox, &helper, error))
		return false;
	const bool is_created = receive_namespaces(sandbox, error);
	const int errnum = errno;

	(void)process_kill(helper); /* the keeper then adopts the init */
	errno = errnum;
	if (!is_created || adopters_add(sandbox->init))
		return is_created;
	errno = EAGAIN;
	return os_error_set(error, "create another sandbox", "");
}

static void destroy(struct sandbox *sandbox)
{
	const int errnum = errno;

	if (sandbox->thread != NULL)
		confined_thread_close(sandbox->thread);
	for (uint32_t i = 0; i < SANDBOX_NAMESPACE_COUNT; i++)
		fd_close(sandbox->namespace_fds[i]);
	fd_close(sandbox->socket_fd);
	adopters_remove(sandbox->init);
	free(sandbox);
	errno = errnum;
}

static struct sandbox *create(const struct sandbox_table *table, struct os_error *error)
{
	struct sandbox *sandbox = must_calloc(1, sizeof(*sandbox));

	sandbox->socket_fd = -1;
	for (uint32_t i = 0; i < SANDBOX_NAMESPACE_COUNT; i++)
		sandbox->namespace_fds[i] = -1;
	sandbox->thread = confined_thread_open(error);
	if (sandbox->thread != NULL && create_namespaces(table, sandbox, error))
		return sandbox;
	destroy(sandbox);
	return NULL;
}

/* Creates it, because a directory that appeared later would not be in the sandbox. */
static ino_t directory_inode(const struct sandbox_table *table, const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s/%s", table->data_dir, name);
	if (stat(path, &st) == 0)
		return st.st_ino;
	return mkdir(path, 0700) == 0 && stat(path, &st) == 0 ? st.st_ino : 0;
}

struct sandbox *sandbox_acquire(struct sandbox_table *table, const char *owner,
				struct os_error *error)
{
	const ino_t spool_inode = directory_inode(table, "spool");
	const ino_t images_inode = directory_inode(table, IMAGE_CACHE_DIRECTORY);
	struct sandbox *sandbox;

	LIST_FOREACH (sandbox, &table->sandboxes, link) {
		sandbox->is_retired |= sandbox->spool_inode != spool_inode ||
				       sandbox->images_inode != images_inode;
		if (!sandbox->is_retired && strcmp(sandbox->owner, owner) == 0)
			break;
	}
	if (sandbox == NULL) {
		sandbox = create(table, error);
		if (sandbox == NULL)
			return NULL;
		snprintf(sandbox->owner, sizeof(sandbox->owner), "%s", owner);
		sandbox->spool_inode = spool_inode;
		sandbox->images_inode = images_inode;
		LIST_INSERT_HEAD(&table->sandboxes, sandbox, link);
	}
	sandbox->user_count++;
	return sandbox;
}

void sandbox_release(struct sandbox *sandbox)
{
	if (sandbox == NULL)
		return;
	sandbox->user_count--;
	sandbox->released_us = clock_now_us();
}

static uint64_t expiry_us(const struct sandbox *sandbox)
{
	return sandbox->user_count > 0 ? UINT64_MAX : sandbox->released_us + UNUSED_LIFETIME_US;
}

void sandbox_table_expire(struct sandbox_table *table, uint64_t now_us)
{
	for (struct sandbox *s = LIST_FIRST(&table->sandboxes), *next; s != NULL; s = next) {
		next = LIST_NEXT(s, link);
		if (s->user_count > 0 || now_us < expiry_us(s))
			continue;
		LIST_REMOVE(s, link);
		destroy(s);
	}
}

uint64_t sandbox_table_deadline_us(const struct sandbox_table *table)
{
	uint64_t deadline_us = UINT64_MAX;
	const struct sandbox *sandbox;

	LIST_FOREACH (sandbox, &table->sandboxes, link) {
		deadline_us = min_u64(deadline_us, expiry_us(sandbox));
	}
	return deadline_us;
}

void sandbox_table_handle_exit(struct sandbox_table *table, pid_t pid)
{
	struct sandbox *sandbox;

	LIST_FOREACH (sandbox, &table->sandboxes, link) {
		if (sandbox->init != pid)
			continue;
		adopters_remove(pid);
		sandbox->init = 0;
		sandbox->is_retired = true;
	}
}

void sandbox_table_close(struct sandbox_table *table)
{
	if (table == NULL)
		return;
	sandbox_table_expire(table, UINT64_MAX);
	free(table);
}
