/* libpmix believes the uid that a TCP client claims, and parses its data first. This accept() takes
 * the place of the C library's, and hides the connections of other users. pmi_port.c relies
 * on it too; other code calls accept4(). */
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "core/os/fd.h"

/* Asks the kernel who owns the other end. */
static bool is_own_user(int connection)
{
	struct sockaddr_in own = {0}, peer = {0};

	(void)getsockname(connection, (struct sockaddr *)&own, &(socklen_t){sizeof(own)});
	(void)getpeername(connection, (struct sockaddr *)&peer, &(socklen_t){sizeof(peer)});
	const struct {
		struct nlmsghdr header;
		struct inet_diag_req_v2 body;
	} request = {{sizeof(request), SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
		     {AF_INET, IPPROTO_TCP,
		      .id = {.idiag_sport = peer.sin_port,
			     .idiag_dport = own.sin_port,
			     .idiag_src = {peer.sin_addr.s_addr},
			     .idiag_dst = {own.sin_addr.s_addr},
			     .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};
	struct {
		struct nlmsghdr header;
		struct inet_diag_msg body;
	} answer = {0};
	AUTO_FD fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);

	if (fd >= 0 && send(fd, &request, sizeof(request), 0) > 0)
		(void)recv(fd, &answer, sizeof(answer), 0);
	return own.sin_family == AF_INET && answer.header.nlmsg_type == SOCK_DIAG_BY_FAMILY &&
	       answer.body.idiag_state == TCP_ESTABLISHED && answer.body.idiag_uid == geteuid();
}

int accept_own_user(int listener, struct sockaddr *address, socklen_t *len) __asm__("accept");

int accept_own_user(int listener, struct sockaddr *address, socklen_t *len)
{
	const int connection = accept4(listener, address, len, SOCK_CLOEXEC);

	if (connection < 0 || is_own_user(connection))
		return connection;
	close(connection);
	errno = EAGAIN;
	return -1;
}
