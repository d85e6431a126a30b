#include "cli/job/limit_flags.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"

int set_memory(struct bounds *b, const char *value)
{
	if (bounds_parse_memory(value, b) == OK && b->memory >= BOUND_MEMORY_MIN)
		return EXIT_GOOD;
	return fail(EXIT_USAGE, "--memory takes a size from %s on, like 512M or 2G, not `%s`",
		    text_size(BOUND_MEMORY_MIN).s, value);
}

int set_cpu(struct bounds *b, const char *value)
{
	if (bounds_parse_cpu(value, b) == OK)
		return EXIT_GOOD;
	return fail(EXIT_USAGE, "--cpu takes a number of cores, like 2 or 0.5, not `%s`", value);
}

int set_processes(struct bounds *b, const char *value)
{
	if (text_to_u32(value, &b->processes) == OK && b->processes > 0)
		return EXIT_GOOD;
	return fail(EXIT_USAGE, "--processes takes a number from 1 on, not `%s`", value);
}

/* --- secrets --- */

static int read_all(const char *path, struct buffer *out)
{
	int fd = !strcmp(path, "-") ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
	ssize_t got = fd < 0 ? -1 : 1;

	while (got > 0) {
		uint8_t *to = buffer_room(out, 4096);

		if (!to) {
			errno = EFBIG;
			got = -1;
			break;
		}
		got = read(fd, to, 4096);
		out->len += got > 0 ? (size_t)got : 0;
	}
	int kept = errno;
	if (fd > STDIN_FILENO)
		close(fd);
	errno = kept;
	return got < 0 ? fail(EXIT_USAGE, "the secret in `%s` can not be read: %s", path,
			      strerror(errno))
		       : EXIT_GOOD;
}

int add_secret(struct secrets *s, const char *value)
{
	const char *equals = strchr(value, '=');
	struct secret *one = &s->secret[s->count];
	size_t len = equals ? (size_t)(equals - value) : 0;

	if (s->count == SECRETS_MAX)
		return fail(EXIT_USAGE, "a job has at most %u secrets", SECRETS_MAX);
	if (len < sizeof(one->name))
		snprintf(one->name, sizeof(one->name), "%.*s", (int)len, value);
	if (!equals || len >= sizeof(one->name) || !secret_is_named(one->name))
		return fail(EXIT_USAGE, "--secret takes NAME=FILE, or NAME=- for standard input; a "
					"name has letters, digits and _");
	for (uint32_t i = 0; i < s->count; i++)
		if (!strcmp(s->secret[i].name, one->name))
			return fail(EXIT_USAGE, "there are two secrets `%s`", one->name);
	buffer_init(&s->values[s->count], JOB_TEXT_MAX);
	return read_all(equals + 1, &s->values[s->count++]);
}

enum err secrets_put(const struct secrets *s, struct buffer *out)
{
	struct pack p;

	if (s->count == 0)
		return OK;
	pack_init(&p, out);
	pack_array(&p, 2 * s->count);
	for (uint32_t i = 0; i < s->count; i++) {
		pack_str(&p, s->secret[i].name);
		pack_bin(&p, buffer_bytes(&s->values[i]));
	}
	return pack_end(&p);
}

void secrets_wipe(struct secrets *s)
{
	for (uint32_t i = 0; i < s->count; i++) {
		if (s->values[i].at)
			sodium_memzero(s->values[i].at, s->values[i].room);
		buffer_fini(&s->values[i]);
	}
	s->count = 0;
}
