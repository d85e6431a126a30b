/* Values of the resource limit and secret options. */
#include "cli/job/limit_flags.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "core/os/fd.h"
#include "core/proto/rpc.h"

int limit_flag_parse(const struct job_attribute *attribute, const char *value, uint64_t *out)
{
	struct attribute_text expected;

	if (job_attribute_parse(attribute, value, out, &expected))
		return EXIT_OK;
	return fail(EXIT_USAGE, "%s takes %s, not `%s`", job_attribute_flag(attribute).s,
		    expected.s, value);
}

int limit_flag_timeout(uint64_t *timeout_ms, const char *value)
{
	return limit_flag_parse(job_attribute_named("timeout"), value, timeout_ms);
}

/* --- secrets --- */

static int read_secret(const char *path, struct buffer *out)
{
	int fd = !strcmp(path, "-") ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
	const bool is_read = fd >= 0 && fd_read_all(fd, out);

	if (fd > STDIN_FILENO)
		fd_close(fd);
	if (!is_read)
		return fail(EXIT_USAGE, "cannot read the secret in `%s`: %s", path,
			    strerror(errno));
	return EXIT_OK;
}

int secret_list_add(struct secret_list *secrets, const char *value)
{
	const char *equals = strchr(value, '=');
	struct secret *secret = &secrets->items[secrets->count];
	size_t len = equals ? (size_t)(equals - value) : 0;

	if (secrets->count == SECRETS_MAX)
		return fail(EXIT_USAGE, "a job has at most %u secrets", SECRETS_MAX);
	if (len < sizeof(secret->name))
		snprintf(secret->name, sizeof(secret->name), "%.*s", (int)len, value);
	if (!equals || len >= sizeof(secret->name) || !secret_name_is_valid(secret->name))
		return fail(EXIT_USAGE, "--secret takes NAME=FILE, or NAME=- for standard input; "
					"NAME may contain letters, digits and _");
	for (uint32_t i = 0; i < secrets->count; i++)
		if (!strcmp(secrets->items[i].name, secret->name))
			return fail(EXIT_USAGE, "secret `%s` is given twice", secret->name);
	buffer_init(&secrets->values[secrets->count], JOB_TEXT_MAX);
	return read_secret(equals + 1, &secrets->values[secrets->count++]);
}

enum err secret_list_encode(const struct secret_list *secrets, struct buffer *out)
{
	if (secrets->count == 0)
		return OK;
	struct pack p = pack_message(out, 2 * secrets->count);
	for (uint32_t i = 0; i < secrets->count; i++) {
		pack_str(&p, secrets->items[i].name);
		pack_bin(&p, buffer_bytes(&secrets->values[i]));
	}
	return pack_end(&p);
}

void secret_list_wipe(struct secret_list *secrets)
{
	for (uint32_t i = 0; i < secrets->count; i++) {
		if (secrets->values[i].data)
			sodium_memzero(secrets->values[i].data, secrets->values[i].capacity);
		buffer_fini(&secrets->values[i]);
	}
	secrets->count = 0;
}
