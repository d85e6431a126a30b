#include "net/uv/external_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"

struct reading {
	struct errand errand;
	const struct sink *sink;
	uint64_t token, at;
	enum err err;
	uint32_t room, len;
	uint8_t *bytes;
	char path[];
};

static enum err read_err(int errnum)
{
	if (errnum == ENOENT || errnum == ENOTDIR)
		return ERR_NOT_FOUND;
	return errnum == EACCES || errnum == EPERM ? ERR_DENIED : ERR_IO;
}

static void read_file(struct errand *e)
{
	struct reading *r = (struct reading *)e;
	int fd = open(r->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* a pipe must not hold us */
	struct stat is;
	ssize_t n = 1;

	if (fd < 0) {
		r->err = read_err(errno);
		return;
	}
	if (fstat(fd, &is) < 0 || !S_ISREG(is.st_mode))
		r->err = ERR_REFUSED;
	while (r->err == OK && r->len < r->room && n != 0) {
		n = pread(fd, r->bytes + r->len, r->room - r->len, (off_t)(r->at + r->len));
		if (n > 0)
			r->len += (uint32_t)n;
		else if (n < 0 && errno != EINTR)
			r->err = read_err(errno);
	}
	close(fd);
}

static void read_done(struct errand *errand, bool late)
{
	struct reading *r = (struct reading *)errand;
	struct event e = {.kind = EVENT_READ};

	if (!late) {
		e.read.token = r->token;
		e.read.err = r->err;
		if (r->err == OK)
			e.read.body = bytes_of(r->bytes, r->len);
		sink_tell(r->sink, &e);
	}
	free(r->bytes);
	free(r);
}

void outside_read(struct errands *errands, const struct sink *sink, const struct effect *e)
{
	size_t len = strlen(e->disk.file) + 1;
	struct reading *r = calloc(1, sizeof *r + len);

	must(e->kind == EFFECT_READ);
	must(e->disk.file[0] == '/');
	must(r != NULL);
	r->errand = (struct errand){.run = read_file, .done = read_done};
	r->sink = sink;
	r->token = e->disk.token;
	r->at = e->disk.at;
	r->room = e->disk.len;
	r->bytes = malloc(r->room);
	must(r->bytes != NULL);
	memcpy(r->path, e->disk.file, len);
	errands_begin(errands, &r->errand);
}
