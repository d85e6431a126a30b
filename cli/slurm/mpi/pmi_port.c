/* Each connection has a thread and a key space, and shares nothing with the others. */
#include "cli/slurm/mpi/pmi_port.h"

#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/retry.h"
#include "cli/slurm/mpi/pmi.h"
#include "core/base/bytes_ops.h"
#include "core/os/fd.h"

#define GREETING "cmd=initack\ncmd=set size=1\ncmd=set rank=0\ncmd=set debug=0"

static int listener;

static bool reply(int fd, const char *text)
{
	char line[PMI_LINE_MAX + 1];

	snprintf(line, sizeof(line), "%s\n", text);
	return fd_write_all(fd, bytes_str(line));
}

/* Returns false if the connection must end, which is how the program learns of a refusal. */
static bool handle_request(struct pmi_server *server, int fd, struct bytes line)
{
	if (bytes_has_prefix(line, BYTES("cmd=initack")))
		return reply(fd, GREETING);
	const struct pmi_result result = pmi_handle(server, line);

	if (result.event != SLURM_MPI_BARRIER)
		return result.reply[0] && reply(fd, result.reply);
	pmi_end_barrier(server, buffer_bytes(&server->puts));
	return reply(fd, PMI_BARRIER_REPLY);
}

static void *serve_program(void *connection)
{
	struct slurm_step world = {.total_tasks = 1, .node_names.count = 1};
	struct pmi_server server;
	char line[PMI_LINE_MAX];
	FILE *requests = connection;

	randombytes_buf(world.pmix_key, sizeof(world.pmix_key));
	pmi_init(&server, &world);
	while (fgets(line, sizeof(line), requests)) {
		const char *end = strchr(line, '\n');

		if (!end || !handle_request(&server, fileno(requests),
					    bytes_of(line, (size_t)(end - line))))
			break;
	}
	pmi_fini(&server);
	fclose(requests);
	return NULL;
}

static bool start_thread(void *(*function)(void *), void *argument)
{
	pthread_t thread;

	errno = pthread_create(&thread, NULL, function, argument);
	if (errno != 0)
		return false;
	pthread_detach(thread);
	return true;
}

[[noreturn]] static void *accept_programs(void *unused)
{
	(void)unused;
	for (;;) {
		const int fd = accept(listener, NULL, NULL); /* that of local_peer.c */

		if (fd < 0) {
			if (errno != EAGAIN)
				retry_pause(RETRY_REQUEST);
			continue;
		}
		FILE *requests = fdopen(fd, "r");

		if (!requests)
			fd_close(fd);
		else if (!start_thread(serve_program, requests))
			fclose(requests);
	}
}

uint16_t pmi_port_start(void)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
				      .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof(address);

	listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (listener < 0 || bind(listener, (struct sockaddr *)&address, len) != 0 ||
	    listen(listener, SOMAXCONN) != 0 ||
	    getsockname(listener, (struct sockaddr *)&address, &len) != 0 ||
	    !start_thread(accept_programs, NULL)) {
		fd_close(listener);
		return 0;
	}
	return ntohs(address.sin_port);
}
