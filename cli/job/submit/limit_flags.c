/* Values of the resource limit and secret options. */
#include "cli/job/submit/limit_flags.h"

#include <errno.h>
#include <fcntl.h>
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
	const struct bytes name = bytes_before(bytes_str(value), '=');
	struct buffer *contents;
	const enum err err = secret_list_append(secrets, name, JOB_TEXT_MAX, &contents);

	if (err == ERR_USAGE || value[name.len] != '=')
		return fail(EXIT_USAGE, "--secret takes NAME=FILE, or NAME=- for standard input; "
					"NAME may contain letters, digits and _");
	if (err == ERR_EXISTS)
		return fail(EXIT_USAGE, "secret `%.*s` is given twice", BYTES_ARG(name));
	if (err != OK)
		return fail(EXIT_USAGE, "a job has at most %u secrets", SECRETS_MAX);
	return read_secret(value + name.len + 1, contents);
}
