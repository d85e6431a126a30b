/* What the machine itself can do, measured beside the store in every round. */
#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/must.h"
#include "test/bench/bare.h"
#include "test/bench/bench.h"

enum { TOLD = 320 };

static void note(struct load *l, uint64_t began_us)
{
	if (l->count < BENCH_SAMPLES)
		l->sample[l->count++] = (uint32_t)(bench_now_us() - began_us);
}

static void append(struct bare_log *log)
{
	if (!bare_append(log))
		bench_fail("the disk can not be synced");
}

static void open_log(struct bare_log *log, const char *directory)
{
	if (!bare_open(log, directory))
		bench_fail("%s can not be written", directory);
}

void ceiling_sync(const char *directory, struct load *l)
{
	uint64_t end = bench_now_us() + l->measure_us;
	struct bare_log log;

	open_log(&log, directory);
	for (uint64_t now = bench_now_us(); now < end; now = bench_now_us()) {
		append(&log);
		note(l, now);
	}
	bare_close(&log);
}

/* Answers what it is sent; with a directory, once that is synced there. */
static _Noreturn void answer(int fd, const char *directory)
{
	uint8_t told[TOLD];
	struct bare_log log;

	if (directory != NULL)
		open_log(&log, directory);
	while (recv(fd, told, sizeof(told), MSG_WAITALL) == TOLD) {
		if (directory != NULL)
			append(&log);
		if (write(fd, told, sizeof(told)) != TOLD)
			break;
	}
	_exit(0);
}

/* A process that answers; the stream to it. */
static int begin(const char *directory, pid_t *other)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof(at);
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), one = 1, fd;

	if (bind(listener, (struct sockaddr *)&at, len) != 0 || listen(listener, 1) != 0 ||
	    getsockname(listener, (struct sockaddr *)&at, &len) != 0)
		bench_fail("no loopback");
	*other = fork();
	if (*other == 0) {
		fd = accept(listener, NULL, NULL);
		setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
		close(listener);
		answer(fd, directory);
	}
	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
	if (*other < 0 || connect(fd, (struct sockaddr *)&at, len) != 0)
		bench_fail("no loopback");
	close(listener);
	return fd;
}

static void tell(int fd)
{
	static const uint8_t word[TOLD];

	if (write(fd, word, sizeof(word)) != TOLD)
		bench_fail("the loopback broke");
}

static void hear(int fd)
{
	uint8_t word[TOLD];

	if (recv(fd, word, sizeof(word), MSG_WAITALL) != TOLD)
		bench_fail("the loopback broke");
}

/* Shut, not only closed: the processes begun later hold the stream, too. */
static void end(int fd, pid_t other)
{
	shutdown(fd, SHUT_RDWR);
	close(fd);
	waitpid(other, NULL, 0);
}

void ceiling_rtt(struct load *l)
{
	uint64_t until = bench_now_us() + l->measure_us;
	pid_t other;
	int fd = begin(NULL, &other);

	for (uint64_t now = bench_now_us(); now < until; now = bench_now_us()) {
		tell(fd);
		hear(fd);
		note(l, now);
	}
	end(fd, other);
}

/* A commit without anything but its hops: three are told, each syncs and answers, and two answers are enough. */
void ceiling_commit(const char *directory, struct load *l)
{
	struct pollfd from[BENCH_VOTERS];
	uint32_t heard[BENCH_VOTERS] = {0};
	pid_t other[BENCH_VOTERS];
	uint64_t until;

	for (uint32_t i = 0; i < BENCH_VOTERS; i++)
		from[i] = (struct pollfd){.fd = begin(directory, &other[i]), .events = POLLIN};
	until = bench_now_us() + l->measure_us;
	for (uint32_t told = 1; bench_now_us() < until; told++) {
		uint64_t now = bench_now_us();
		uint32_t have = 0;

		for (uint32_t i = 0; i < BENCH_VOTERS; i++)
			tell(from[i].fd);
		while (have <= BENCH_VOTERS / 2) {
			poll(from, BENCH_VOTERS, -1);
			for (uint32_t i = 0; i < BENCH_VOTERS; i++) {
				if (from[i].revents == 0)
					continue;
				hear(from[i].fd);
				have += ++heard[i] == told;
			}
		}
		note(l, now);
	}
	for (uint32_t i = 0; i < BENCH_VOTERS; i++)
		end(from[i].fd, other[i]);
}
