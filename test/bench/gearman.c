#include "test/bench/gearman.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/setup/ports.h"
#include "test/bench/agent.h"

#define SERVER "/usr/sbin/gearmand"
#define TOOL   "/usr/bin/gearman"

/* `in` becomes its standard input; -1: nothing. What it prints is nobody's. */
static pid_t begin(const char *const *argv, int in)
{
	pid_t pid = fork();

	if (pid != 0)
		return pid;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	int nothing = open("/dev/null", O_RDWR);
	dup2(in < 0 ? nothing : in, 0);
	dup2(nothing, 1);
	dup2(nothing, 2);
	execv(argv[0], (char *const *)argv);
	_exit(127);
}

static void end(pid_t pid)
{
	if (pid > 0 && kill(pid, SIGKILL) == 0)
		waitpid(pid, NULL, 0);
}

static void await_server(const struct gearman *g)
{
	const struct sockaddr_in to = {.sin_family = AF_INET,
				       .sin_port = htons((uint16_t)atoi(g->port)),
				       .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	const double until = now_s() + 10;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	while (connect(fd, (const struct sockaddr *)&to, sizeof(to)) != 0) {
		if (now_s() > until)
			give_up("gearmand does not answer");
		usleep(1000);
	}
	close(fd);
}

bool gearman_start(struct gearman *g)
{
	const char *const server[] = {SERVER,  "--listen=127.0.0.1", "--port",
				      g->port, "--log-file=stderr",  NULL};
	const char *const worker[] = {TOOL, "-h", "127.0.0.1", "-p",        g->port,
				      "-w", "-f", "true",      "/bin/true", NULL};

	*g = (struct gearman){.server = 0};
	if (access(SERVER, X_OK) != 0 || access(TOOL, X_OK) != 0)
		return false;
	snprintf(g->port, sizeof(g->port), "%u", ports_find_free(24730));
	g->server = begin(server, -1);
	await_server(g); /* a worker that finds none ends */
	for (int i = 0; i < 4; i++)
		g->worker[i] = begin(worker, -1);
	return true;
}

void gearman_stop(struct gearman *g)
{
	for (int i = 0; i < 4; i++)
		end(g->worker[i]);
	end(g->server);
}

/* A client of one job after the other, one for each line that it reads. */
static pid_t client(const struct gearman *g, uint32_t jobs)
{
	const char *const argv[] = {TOOL, "-h", "127.0.0.1", "-p", g->port,
				    "-n", "-f", "true",      NULL};
	char name[] = "/tmp/witan-bench-XXXXXX";
	int fd = mkstemp(name);

	if (fd < 0)
		give_up("no place for a list of jobs");
	unlink(name);
	while (jobs-- > 0)
		if (write(fd, "\n", 1) != 1)
			give_up("no room for a list of jobs");
	lseek(fd, 0, SEEK_SET);
	pid_t pid = begin(argv, fd);
	close(fd);
	return pid;
}

double gearman_run(const struct gearman *g, uint32_t jobs)
{
	pid_t pid[GEARMAN_CLIENTS];
	double began = now_s();
	int status;

	for (uint32_t i = 0; i < GEARMAN_CLIENTS; i++)
		pid[i] = client(g, jobs / GEARMAN_CLIENTS);
	for (uint32_t i = 0; i < GEARMAN_CLIENTS; i++)
		if (waitpid(pid[i], &status, 0) != pid[i] || status != 0)
			give_up("gearman did not do its jobs");
	return jobs / (now_s() - began);
}
