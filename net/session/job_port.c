/* Finds the owners of TCP sockets, with sock_diag and /proc. */
#include "net/session/job_port.h"

#include <dirent.h>
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "net/os/sockaddr.h"
#include "sched/shared/proto/messages/launcher_protocol.h"

#define LISTENERS_MAX 1024u /* with SO_REUSEPORT, a server can have one for each thread */
/* A socket that one process is passing to another is briefly in neither. */
#define SEARCH_TRIES    5
#define SEARCH_PAUSE_MS 2
#define ROOT_CGROUP_ID  1u

/* Why a port is refused. Functions return these in place of an errno value. */
enum { PORT_FOREIGN = -1, PORT_STRAY = -2, PORT_HIDDEN = -3 };

struct tcp_socket {
	uint32_t inode, uid;
	uint64_t cgroup_id; /* of its creator, in cgroup v2; 0: unknown */
};

struct sockets {
	struct tcp_socket items[LISTENERS_MAX]; /* those whose holder is not known yet */
	uint32_t count;
	bool any, any_ipv4;
};

/* --- Sockets --- */

static uint64_t read_cgroup_id(struct nlmsghdr *message)
{
	struct rtattr *a = (struct rtattr *)((struct inet_diag_msg *)NLMSG_DATA(message) + 1);
	ssize_t len = (ssize_t)NLMSG_PAYLOAD(message, sizeof(struct inet_diag_msg));
	uint64_t id = 0;

	for (; RTA_OK(a, len); a = RTA_NEXT(a, len))
		if (a->rta_type == LINUX_INET_DIAG_CGROUP_ID)
			memcpy(&id, RTA_DATA(a), sizeof(id));
	return id;
}

/* Returns false if there are too many. Ignores those that loopback connections cannot reach. */
static bool add_socket(struct sockets *found, struct nlmsghdr *message)
{
	const struct inet_diag_msg *socket = NLMSG_DATA(message);
	const uint32_t *words = socket->id.idiag_src;
	const uint32_t last = ntohl(words[socket->idiag_family == AF_INET ? 0 : 3]);
	const bool is_mapped = words[0] == 0 && words[1] == 0 && words[2] == htonl(0xffff);
	const bool ipv4 = socket->idiag_family == AF_INET || is_mapped;

	if (ipv4 ? last != INADDR_ANY && last != INADDR_LOOPBACK
		 : (words[0] | words[1] | words[2]) != 0 || last > 1)
		return true;
	if (found->count == LISTENERS_MAX)
		return false;
	found->any = true;
	found->any_ipv4 |= ipv4;
	if (socket->idiag_inode != 0) /* else it is queued or closed */
		found->items[found->count++] = (struct tcp_socket){
			socket->idiag_inode, socket->idiag_uid, read_cgroup_id(message)};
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
			complete &= add_socket(found, m);
		}
	}
}

static int find_listeners(const struct job_port *p, uint16_t port, struct sockets *found)
{
	struct inet_diag_req_v2 query = {.sdiag_family = AF_INET,
					 .sdiag_protocol = IPPROTO_TCP,
					 .idiag_states = 1u << TCP_LISTEN,
					 .id.idiag_sport = htons(port)};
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

/* Asks about a listener of our own, because the cgroup file system need not be mounted. */
static uint64_t find_own_cgroup_id(const struct job_port *p)
{
	union sockaddr_any own;
	socklen_t len = sockaddr_from_addr(addr_v4(127, 0, 0, 1, 0), &own);
	AUTO_FD fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockets found = {0};

	if (fd < 0)
		return 0;
	if (bind(fd, &own.any, len) == 0 && listen(fd, 0) == 0 &&
	    getsockname(fd, &own.any, &len) == 0)
		(void)find_listeners(p, ntohs(own.v4.sin_port), &found);
	return found.items[0].cgroup_id;
}

/* --- Processes --- */

/* Remove the sockets that the process has open. Returns false if it hides its descriptors. */
static bool remove_held(int32_t pid, struct sockets *sockets)
{
	static const char prefix[] = "socket:[";
	const struct dirent *entry;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
	DIR *directory = opendir(path);
	bool is_readable = true;

	if (directory == NULL)
		return errno == ENOENT;
	while (is_readable && sockets->count > 0 && (entry = readdir(directory)) != NULL) {
		char target[32] = "";

		if (readlinkat(dirfd(directory), entry->d_name, target, sizeof(target) - 1) < 0)
			is_readable = errno != EACCES;
		if (strncmp(target, prefix, sizeof(prefix) - 1) != 0)
			continue;
		const unsigned long inode = strtoul(target + sizeof(prefix) - 1, NULL, 10);

		for (uint32_t i = sockets->count; i > 0; i--)
			if (sockets->items[i - 1].inode == inode)
				sockets->items[i - 1] = sockets->items[--sockets->count];
	}
	closedir(directory);
	return is_readable;
}

static bool share_stderr_pipe(const int32_t pids[2])
{
	char path[32], targets[2][32] = {""};

	for (int i = 0; i < 2; i++) {
		snprintf(path, sizeof(path), "/proc/%d/fd/2", (int)pids[i]);
		(void)!readlink(path, targets[i], sizeof(targets[i]) - 1);
	}
	return strncmp(targets[0], "pipe:", 5) == 0 && strcmp(targets[0], targets[1]) == 0;
}

/* As process_trees_mark() does in the keeper, whose children are the orphans of all jobs. The
 * launcher has one process for each job, so all children of that are the job's. */
static void mark_job(struct job_port *p, struct procfs_snapshot *processes)
{
	struct process_tree *const trees[] = {&p->tree};
	const struct procfs_process *leader = procfs_find(processes, p->tree.leader);
	const pid_t parent = getppid();
	char adopter[32];
	bool has_markers;

	procfs_read_text(parent, "cmdline", adopter, sizeof(adopter));
	for (uint32_t i = 0; leader != NULL && i < processes->count; i++) {
		struct procfs_process *process = &processes->items[i];

		if (process->parent != leader->parent && process->parent != parent)
			continue;
		if (process == leader || strcmp(adopter, LAUNCHER_PROGRAM) == 0 ||
		    share_stderr_pipe((int32_t[]){process->pid, leader->pid}))
			process->mark = &p->tree;
		else
			process->mark = process_trees_match(trees, 1, process, &has_markers);
	}
	procfs_spread_marks(processes);
}

/* Whether the process runs as `uid`, or may have done so: as root, or as the root of a container. */
static bool may_have_been(int32_t pid, uint32_t uid)
{
	char path[32], uid_map[256], mapping[32];
	struct stat st;

	snprintf(path, sizeof(path), "/proc/%d", (int)pid);
	if (uid == 0 || (stat(path, &st) == 0 && st.st_uid == uid))
		return true;
	procfs_read_text(pid, "uid_map", uid_map, sizeof(uid_map));
	snprintf(mapping, sizeof(mapping), " %10u %10u\n", uid, 1u);
	return strstr(uid_map, mapping) != NULL;
}

/* Before Linux 5.15, cgroup v1 can give every socket the root's id, which then rules nobody out. */
static bool may_share_cgroup(const struct job_port *p, int32_t pid)
{
	char own[4096], other[4096];

	procfs_read_text(getpid(), "cgroup", own, sizeof(own));
	procfs_read_text(pid, "cgroup", other, sizeof(other));
	const char *own_v2 = strstr(own, "0::/");

	return p->cgroup_id <= ROOT_CGROUP_ID || !own_v2 || !other[0] || strstr(other, own_v2);
}

/* Without a cgroup, an orphan that has lost its session and its variables could be any job's. */
static bool is_stray(const struct job_port *p, const struct procfs_process *process)
{
	bool has_markers;

	(void)process_trees_match(NULL, 0, process, &has_markers);
	return !p->tree.cgroup[0] && process->parent == getppid() && !has_markers;
}

/* For sockets that no process of the job is seen to have. The header explains the rule. */
static int check_hidden_holders(const struct job_port *p, const struct procfs_snapshot *processes,
				struct sockets *sockets)
{
	const uint32_t count = sockets->count;
	bool job_may_hold[LISTENERS_MAX] = {false};
	/* With hidepid, the list lacks the other holders. */
	bool other_may_hold = !p->has_own_cgroup && procfs_find(processes, 1) == NULL;

	for (uint32_t i = 0; i < processes->count; i++) {
		const struct procfs_process *process = &processes->items[i];
		const bool is_hidden = !process->is_zombie && !remove_held(process->pid, sockets);

		if (sockets->count < count)
			return is_stray(p, process) ? PORT_STRAY : PORT_FOREIGN;
		for (uint32_t k = 0; is_hidden && k < count; k++) {
			if (!may_have_been(process->pid, sockets->items[k].uid))
				continue;
			if (process->mark != NULL)
				job_may_hold[k] = true;
			else
				other_may_hold |= may_share_cgroup(p, process->pid);
		}
	}
	for (uint32_t k = 0; k < count; k++) {
		if (sockets->items[k].cgroup_id != p->cgroup_id)
			return PORT_FOREIGN;
		if (!job_may_hold[k])
			return sockets->items[k].uid == geteuid() ? PORT_HIDDEN : PORT_FOREIGN;
	}
	return other_may_hold ? PORT_HIDDEN : 0;
}

/* Returns 0 if the job holds all the sockets. */
static int check_holders(struct job_port *p, struct sockets *sockets)
{
	struct procfs_snapshot processes;
	struct procfs_process holder;

	if (procfs_read_process(p->holder, &holder) && holder.start_ticks == p->holder_start_ticks)
		(void)remove_held(holder.pid, sockets);
	if (sockets->count == 0)
		return 0;
	procfs_snapshot_init(&processes);
	mark_job(p, &processes);
	for (uint32_t i = 0; i < processes.count && sockets->count > 0; i++) {
		if (processes.items[i].mark == NULL)
			continue;
		p->holder = processes.items[i].pid;
		p->holder_start_ticks = processes.items[i].start_ticks;
		(void)remove_held(p->holder, sockets);
	}
	const int refusal = sockets->count > 0 ? check_hidden_holders(p, &processes, sockets) : 0;

	procfs_snapshot_fini(&processes);
	return refusal;
}

/* Check the listeners, and then the other end of `fd` unless that is -1. Returns 0, an errno
 * value or a refusal. */
static int check_owner(struct job_port *p, int fd, struct sockets *sockets)
{
	int refusal = 0;

	for (int i = 0; i < SEARCH_TRIES; i++) {
		*sockets = (struct sockets){0};
		int errnum = find_listeners(p, p->port, sockets);

		if (errnum == 0 && fd >= 0)
			errnum = find_peer(p, fd, sockets);
		if (errnum != 0 || !sockets->any)
			return errnum != 0 ? errnum : ECONNREFUSED;
		refusal = check_holders(p, sockets);
		if (refusal == 0)
			return 0;
		poll(NULL, 0, SEARCH_PAUSE_MS);
	}
	return refusal;
}

/* --- Connecting --- */

void job_port_init(struct job_port *p, struct channels *channels, uint16_t port, int32_t leader)
{
	char *cgroups = read_file_text("/proc/self/cgroup"), *rest;
	const char *v2_line = strstr(cgroups, "0::/"); /* always the last */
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
	p->cgroup_id = find_own_cgroup_id(p);
	p->has_own_cgroup = v2_line && strstr(v2_line, "/slot-") && p->cgroup_id > ROOT_CGROUP_ID;
	free(cgroups);
}

static struct record_text describe(const struct job_port *p, int errnum)
{
	static const char *const holders[] = {
		[-PORT_FOREIGN] = "a program outside the job",
		[-PORT_STRAY] = "a daemon whose job is unknown; run the server in the foreground",
		[-PORT_HIDDEN] = ("a process that is undumpable or has changed its user, and no "
				  "cgroup proves that it is the job's")};
	struct record_text text;

	if (errnum < 0)
		snprintf(text.s, sizeof(text.s), "port %u of the worker belongs to %s", p->port,
			 holders[-errnum]);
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
