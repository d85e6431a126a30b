#include "sched/keeper/os/output_pump.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "core/base/must.h"

#define PIECE      (1u << 20)  /* moved at one time, at most */
#define STACK      (64u << 10) /* of a thread that calls nobody */
#define ROOM_MS    100         /* between two looks whether a full disk has room again */
#define ROOM_LOOKS 600u        /* so many, then what is written is lost */

enum moved { MOVED_SOME, MOVED_ALL, MOVED_LAST, MOVED_FULL };

static void close_all(int fds[STREAMS])
{
	int kept = errno;

	for (uint32_t i = 0; i < STREAMS; i++) {
		if (fds[i] >= 0)
			close(fds[i]);
		fds[i] = -1;
	}
	errno = kept;
}

bool pump_open(struct pump *p, const char *const path[STREAMS], uid_t uid, int write[STREAMS])
{
	*p = (struct pump){
		.path = {path[0], path[1]}, .from = {-1, -1}, .to = {-1, -1}, .stop = -1};
	write[STREAM_OUT] = write[STREAM_ERR] = -1;
	for (uint32_t i = 0; i < STREAMS; i++) {
		int ends[2];

		if (pipe2(ends, O_CLOEXEC) != 0)
			goto fail;
		p->from[i] = ends[0];
		write[i] = ends[1];
		if (uid != geteuid() && fchown(ends[1], uid, (gid_t)-1) != 0)
			goto fail;
	}
	return true;
fail:
	close_all(write);
	close_all(p->from);
	return false;
}

static bool open_file(struct pump *p, uint32_t i)
{
	if (p->to[i] >= 0)
		return true;
	p->to[i] = open(p->path[i], O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);
	if (p->to[i] >= 0)
		(void)lseek(p->to[i], 0, SEEK_END);
	return p->to[i] >= 0;
}

/* The rest goes nowhere: the child must not wait for ever. Where somebody removed its directory that is as he wished. */
static enum moved give_up(struct pump *p, uint32_t i)
{
	const bool removed = errno == ENOENT;
	int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);

	if (nowhere < 0)
		return MOVED_FULL;
	if (p->to[i] >= 0)
		close(p->to[i]);
	p->to[i] = nowhere;
	p->lost = p->lost || !removed;
	return MOVED_SOME;
}

/* Where the file system can not splice. */
static ssize_t copy(int from, int to, size_t most)
{
	struct pollfd some = {.fd = from, .events = POLLIN};
	uint8_t bytes[4096];

	if (poll(&some, 1, 0) == 0) {
		errno = EAGAIN;
		return -1;
	}
	ssize_t len = read(from, bytes, most < sizeof(bytes) ? most : sizeof(bytes));
	if (len > 0 && write(to, bytes, (size_t)len) != len) {
		errno = EIO;
		return -1;
	}
	return len;
}

/* At most `most`, which is less by that afterwards. */
static enum moved move(struct pump *p, uint32_t i, size_t *most)
{
	ssize_t len = -1;

	if (open_file(p, i))
		len = splice(p->from[i], NULL, p->to[i], NULL, *most, SPLICE_F_NONBLOCK);
	if (len < 0 && errno == EINVAL)
		len = copy(p->from[i], p->to[i], *most);
	*most -= len > 0 ? (size_t)len : 0;
	if (len >= 0)
		return len > 0 ? MOVED_SOME : MOVED_LAST;
	if (errno == EAGAIN || errno == EINTR)
		return MOVED_ALL;
	return errno == ENOSPC || errno == EDQUOT ? MOVED_FULL : give_up(p, i);
}

static void *carry(void *self)
{
	struct pump *p = self;
	struct pollfd fds[STREAMS + 1] = {{.fd = p->from[STREAM_OUT], .events = POLLIN},
					  {.fd = p->from[STREAM_ERR], .events = POLLIN},
					  {.fd = p->stop, .events = POLLIN}};

	uint32_t waits = 0;

	while (fds[STREAMS].revents == 0) {
		bool full = false;

		for (uint32_t i = 0; i < STREAMS; i++) {
			size_t most = PIECE;
			enum moved moved = fds[i].revents ? move(p, i, &most) : MOVED_ALL;

			if (moved == MOVED_FULL && waits >= ROOM_LOOKS)
				moved = give_up(p, i);
			full = full || moved == MOVED_FULL;
			if (moved == MOVED_LAST)
				fds[i].fd = -1; /* nobody can write there any more */
		}
		waits = full ? waits + 1 : 0;
		if (full)
			(void)poll(&fds[STREAMS], 1, ROOM_MS);
		else
			(void)poll(fds, STREAMS + 1, -1);
	}
	return NULL;
}

bool pump_run(struct pump *p)
{
	pthread_attr_t small;

	if (p->runs)
		return true;
	for (uint32_t i = 0; i < STREAMS; i++)
		(void)open_file(p, i); /* so that they can be watched; else when something comes */
	p->stop = eventfd(0, EFD_CLOEXEC);
	if (p->stop < 0)
		return false;
	pthread_attr_init(&small);
	(void)pthread_attr_setstacksize(&small, STACK);
	p->runs = pthread_create(&p->thread, &small, carry, p) == 0;
	pthread_attr_destroy(&small);
	if (!p->runs)
		close(p->stop);
	return p->runs;
}

bool pump_is_silent(const struct pump *p)
{
	struct pollfd fds[STREAMS] = {{.fd = p->from[STREAM_OUT], .events = POLLIN},
				      {.fd = p->from[STREAM_ERR], .events = POLLIN}};

	return poll(fds, STREAMS, 0) == 0 || !((fds[0].revents | fds[1].revents) & POLLIN);
}

/* What stands in the pipe now, and no more: somebody whom the child left behind may write on for ever. */
static void take_rest(struct pump *p, uint32_t i)
{
	enum moved moved = MOVED_SOME;
	int waiting = 0;
	int err = ioctl(p->from[i], FIONREAD, &waiting);

	must(err == 0);
	for (size_t left = (size_t)waiting; left > 0 && moved == MOVED_SOME;)
		moved = move(p, i, &left);
	p->lost = p->lost || moved == MOVED_FULL;
}

bool pump_close(struct pump *p)
{
	if (p->runs) {
		int err = eventfd_write(p->stop, 1);
		must(err == 0);
		err = pthread_join(p->thread, NULL);
		must(err == 0);
		close(p->stop);
		p->runs = false;
	}
	for (uint32_t i = 0; i < STREAMS && p->from[i] >= 0; i++)
		take_rest(p, i);
	const bool files = p->to[STREAM_OUT] >= 0 || p->to[STREAM_ERR] >= 0;
	close_all(p->from);
	close_all(p->to);
	return files;
}
