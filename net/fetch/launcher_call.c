/* Sends one request to the launcher, and waits for its reply. */
#include "net/fetch/launcher_call.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/worker/os/launcher_socket.h"

int launcher_call(const struct fetch_request *request)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	AUTO_FD fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct launcher_request message;
	struct launcher_reply reply;

	snprintf(address.sun_path, sizeof(address.sun_path), "%s", request->url);
	if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof(address)) != 0) {
		dprintf(STDOUT_FILENO, "hook_root needs the launcher: connect %s: %s\n",
			request->url, strerror(errno));
		return EXIT_FAILURE;
	}
	if (launcher_request_decode(request->body, &message) != OK ||
	    !launcher_send_request(fd, &message, NULL) || !launcher_receive_reply(fd, &reply)) {
		dprintf(STDOUT_FILENO, "the launcher failed: see journalctl -u " LAUNCHER_PROGRAM);
		return EXIT_FAILURE;
	}
	if (reply.type == LAUNCHER_READY)
		return EXIT_SUCCESS;
	dprintf(STDOUT_FILENO, "%s\n", reply.reason);
	return reply.type == LAUNCHER_REFUSED ? FETCH_HOOK_REFUSED : EXIT_FAILURE;
}
