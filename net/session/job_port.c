/* Finds the owners of TCP sockets, with sock_diag and /proc. */
#include "net/session/job_port.h"

#include <dirent.h>
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "net/os/sockaddr.h"

#define LISTENERS_MAX 1024u /* with SO_REUSEPORT, a server can have one for each thread */
/* A socket that one process is passing to another is briefly in neither. */
#define SEARCH_TRIES    5
#define SEARCH_PAUSE_MS 2

struct sockets {
	uint32_t inodes[LISTENERS_MAX]; /* those that no process of the job is known to have */
	uint32_t count;
	bool any, any_ipv4;
};

void job_port_init(struct job_port *p, struct channels *channels, uint16_t port, int32_t leader)
{
	char *cgroups = read_file_text("/proc/self/cgroup"), *rest;
	struct spawn_request own = {.cgroup = "", .env = (const char *const *)environ};

	for (char *line = strtok_r(cgroups, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
		if (strstr(line, "/slot-") != NULL)
			own.cgroup = strchr(line, '/');
	*p = (struct job_port){
		.port = port,
		.channels = channels,
		.diag_fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)};
	process_tree_init(&p->tree, &own);
	p->tree.leader = leader;
	free(cgroups);
}

/* --- Sockets --- */

static bool is_ipv4(const struct inet_diag_msg *socket, uint32_t *address)
{
	const uint32_t *words = socket->id.idiag_src;

	*address = ntohl(words[socket->idiag_family == AF_INET ? 0 : 3]);
	return socket->idiag_family == AF_INET ||
	       (words[0] == 0 && words[1] == 0 && words[2] == htonl(0xffff));
}

/* Returns false if there are too many. Ignores those that loopback connections cannot reach. */
static bool add_socket(struct sockets *found, const struct inet_diag_msg *socket)
{
	const uint32_t *words = socket->id.idiag_src;
	uint32_t last;
	const bool ipv4 = is_ipv4(socket, &last);

	if (ipv4 ? last != INADDR_ANY && last != INADDR_LOOPBACK
		 : (words[0] | words[1] | words[2]) != 0 || last > 1)
		return true;
	if (found->count == LISTENERS_MAX)
		return false;
	found->any = true;
	found->any_ipv4 |= ipv4;
	if (socket->idiag_inode != 0) /* else it is queued or closed */
		found->inodes[found->count++] = socket->idiag_inode;
	return true;
}

/* Add the sockets that match `query`. Returns 0 or an errno value. */
static int query_sockets(const struct job_port *p, const struct inet_diag_req_v2 *query, bool dump,
			 struct sockets *found)
{
	const struct {
		struct nlmsghdr header;
		struct inet_diag_req_v2 query;
	} request = {{.nlmsg_len = sizeof(request),
		      .nlmsg_type = SOCK_DIAG_BY_FAMILY,
		      .nlmsg_flags = NLM_F_REQUEST | (dump ? NLM_F_DUMP : NLM_F_ACK)},
		     *query};
	static struct nlmsghdr reply[2048];
	bool complete = true;

	if (send(p->diag_fd, &request, sizeof(request), 0) < 0)
		return errno;
	for (;;) {
		ssize_t len = recv(p->diag_fd, reply, sizeof(reply), 0);

		if (len < 0)
			return errno;
		for (struct nlmsghdr *m = reply; NLMSG_OK(m, len); m = NLMSG_NEXT(m, len)) {
			/* Both kinds of last message start with an error number. */
			if (m->nlmsg_type == NLMSG_DONE || m->nlmsg_type == NLMSG_ERROR)
				return complete ? -*(const int *)NLMSG_DATA(m) : ENOBUFS;
			complete &= add_socket(found, NLMSG_DATA(m));
		}
	}
}

static int find_listeners(const struct job_port *p, struct sockets *found)
{
	struct inet_diag_req_v2 query = {.sdiag_family = AF_INET,
					 .sdiag_protocol = IPPROTO_TCP,
					 .idiag_states = 1u << TCP_LISTEN,
					 .id.idiag_sport = htons(p->port)};
	const int errnum = query_sockets(p, &query, true, found);

	query.sdiag_family = AF_INET6;
	return errnum != 0 ? errnum : query_sockets(p, &query, true, found);
}

/* Add the other end of our connection. */
static int find_peer(const struct job_port *p, int fd, struct sockets *found)
{
	union sockaddr_any own = {0};
	socklen_t len = sizeof(own);

	if (getsockname(fd, &own.any, &len) != 0)
		return errno;
	const bool ipv4 = own.any.sa_family == AF_INET;
	struct inet_diag_req_v2 query = {
		.sdiag_family = (uint8_t)own.any.sa_family,
		.sdiag_protocol = IPPROTO_TCP,
		.id = {.idiag_sport = htons(p->port),
		       .idiag_dport = ipv4 ? own.v4.sin_port : own.v6.sin6_port,
		       .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}};

	query.id.idiag_src[ipv4 ? 0 : 3] = htonl(ipv4 ? INADDR_LOOPBACK : 1);
	if (ipv4)
		query.id.idiag_dst[0] = own.v4.sin_addr.s_addr;
	else
		memcpy(query.id.idiag_dst, &own.v6.sin6_addr, sizeof(own.v6.sin6_addr));
	return query_sockets(p, &query, false, found);
}

/* --- Processes --- */

/* Remove the sockets that the process has open. */
static void remove_held(struct job_port *p, const struct procfs_process *process,
			struct sockets *sockets)
{
	static const char prefix[] = "socket:[";
	const struct dirent *entry;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/fd", (int)process->pid);
	DIR *directory = opendir(path);

	while (directory != NULL && sockets->count > 0 && (entry = readdir(directory)) != NULL) {
		char target[32] = "";

		if (readlinkat(dirfd(directory), entry->d_name, target, sizeof(target) - 1) < 0 ||
		    strncmp(target, prefix, sizeof(prefix) - 1) != 0)
			continue;
		const unsigned long inode = strtoul(target + sizeof(prefix) - 1, NULL, 10);

		for (uint32_t i = sockets->count; i > 0; i--) {
			if (sockets->inodes[i - 1] != inode)
				continue;
			sockets->inodes[i - 1] = sockets->inodes[--sockets->count];
			p->holder = process->pid;
			p->holder_start_ticks = process->start_ticks;
		}
	}
	if (directory != NULL)
		closedir(directory);
}

/* As process_trees_mark() does in the keeper, whose children are the job's orphans. */
static void mark_job(struct job_port *p, struct procfs_snapshot *processes)
{
	struct process_tree *const trees[] = {&p->tree};
	const struct procfs_process *leader = procfs_find(processes, p->tree.leader);
	const pid_t parent = getppid();
	bool has_markers;

	for (uint32_t i = 0; leader != NULL && i < processes->count; i++) {
		struct procfs_process *process = &processes->items[i];

		if (process == leader)
			process->mark = &p->tree;
		else if (process->parent == leader->parent || process->parent == parent)
			process->mark = process_trees_match(trees, 1, process, &has_markers);
	}
	procfs_spread_marks(processes);
}

static bool job_holds_all(struct job_port *p, struct sockets *sockets)
{
	struct procfs_snapshot processes;
	struct procfs_process holder;

	if (procfs_read_process(p->holder, &holder) && holder.start_ticks == p->holder_start_ticks)
		remove_held(p, &holder, sockets);
	if (sockets->count == 0)
		return true;
	procfs_snapshot_init(&processes);
	mark_job(p, &processes);
	for (uint32_t i = 0; i < processes.count && sockets->count > 0; i++)
		if (processes.items[i].mark != NULL)
			remove_held(p, &processes.items[i], sockets);
	procfs_snapshot_fini(&processes);
	return sockets->count == 0;
}

/* Check the listeners, and then the other end of `fd` unless that is -1. Returns 0 or an errno
 * value, which is EPERM for another program's socket. */
static int check_owner(struct job_port *p, int fd, struct sockets *sockets)
{
	for (int i = 0; i < SEARCH_TRIES; i++) {
		*sockets = (struct sockets){0};
		int errnum = find_listeners(p, sockets);

		if (errnum == 0 && fd >= 0)
			errnum = find_peer(p, fd, sockets);
		if (errnum != 0 || !sockets->any)
			return errnum != 0 ? errnum : ECONNREFUSED;
		if (job_holds_all(p, sockets))
			return 0;
		poll(NULL, 0, SEARCH_PAUSE_MS);
	}
	return EPERM;
}

/* --- Connecting --- */

static struct record_text describe(const struct job_port *p, int errnum)
{
	struct record_text text;

	if (errnum == EPERM)
		snprintf(text.s, sizeof(text.s),
			 "port %u of the worker belongs to a program outside the job", p->port);
	else if (errnum == ECONNREFUSED)
		snprintf(text.s, sizeof(text.s),
			 "the job does not listen on port %u of the worker's loopback", p->port);
	else
		snprintf(text.s, sizeof(text.s), "cannot connect to port %u of the worker: %s",
			 p->port, strerror(errnum));
	return text;
}

static int start_connection(const struct job_port *p, bool ipv4)
{
	const struct addr loopback6 = {.family = ADDR_V6, .ip[15] = 1, .port = p->port};
	union sockaddr_any to;
	const socklen_t len =
		sockaddr_from_addr(ipv4 ? addr_v4(127, 0, 0, 1, p->port) : loopback6, &to);
	const int fd = socket(to.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	const int on = 1;

	if (fd < 0)
		return -1;
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	if (connect(fd, &to.any, len) == 0 || errno == EINPROGRESS)
		return fd;
	fd_close(fd);
	return -1;
}

void job_port_connect(struct job_port *p, uint32_t channel_id)
{
	struct sockets sockets;
	int errnum = p->channels->count == CHANNELS_MAX ? EMFILE : check_owner(p, -1, &sockets);

	if (errnum == 0) {
		int fd = sockets.any_ipv4 ? -1 : start_connection(p, false);

		if (fd < 0) /* an IPv6 wildcard works even if the loopback has no such address */
			fd = start_connection(p, true);
		if (fd >= 0 && channels_add_duplex(p->channels, channel_id, CHANNEL_CONNECTING, fd))
			return;
		errnum = errno;
	}
	channels_send(p->channels, &(struct record){.type = RECORD_RESET,
						    .channel = channel_id,
						    .data = bytes_str(describe(p, errnum).s)});
}

void job_port_connected(struct job_port *p, struct channel *channel)
{
	struct sockets sockets;
	int errnum = 0;
	socklen_t len = sizeof(errnum);

	(void)getsockopt(channel->write_fd, SOL_SOCKET, SO_ERROR, &errnum, &len);
	if (errnum == 0)
		errnum = check_owner(p, channel->write_fd, &sockets);
	if (errnum == 0)
		channel->kind = CHANNEL_SOCKET;
	else
		channels_reset(p->channels, channel,
			       describe(p, errnum == ENOENT ? ECONNRESET : errnum).s);
}
