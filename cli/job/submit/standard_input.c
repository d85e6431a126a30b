/* Saves standard input, or warns that it is ignored. */
#include "cli/job/submit/standard_input.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/job/files/upload.h"
#include "core/proto/rpc.h"

/* Smaller input is not worth a request for the limit. */
#define UNCHECKED_BYTES_MAX (1u << 20)

static bool names_stdin(const char *path)
{
	return path && (!strcmp(path, "-") || !strcmp(path, "/dev/stdin"));
}

/* What else on the command line reads it, or NULL. */
static const char *other_reader(const struct command_line *line)
{
	for (uint32_t i = 0; i < line->option_count; i++) {
		const char *name = line->options[i].option->name, *value = line->options[i].value;
		const char *equals = strchr(value, '=');

		if (!strcmp(name, "--secret")
			    ? equals && names_stdin(equals + 1)
			    : (!strcmp(name, "--file") || !strcmp(name, "--each-line") ||
			       !strcmp(name, "--each-row")) &&
				      names_stdin(value))
			return name;
	}
	return names_stdin(line->arguments[0]) ? "the job file" : NULL;
}

/* 0 unless standard input is a regular file. */
static uint64_t remaining_file_size(void)
{
	const off_t position = lseek(STDIN_FILENO, 0, SEEK_CUR);
	struct stat st;

	return fstat(STDIN_FILENO, &st) == 0 && S_ISREG(st.st_mode) && position < st.st_size
		       ? (uint64_t)(st.st_size - position)
		       : 0;
}

static int copy_input(struct client *c, int to, const char *directory, struct blob_id *id)
{
	static uint8_t data[1 << 16];
	const uint64_t file_size = remaining_file_size();
	crypto_generichash_state hash;
	uint64_t limit = 0;

	*id = (struct blob_id){0};
	crypto_generichash_init(&hash, NULL, 0, sizeof(id->hash));
	for (;;) {
		const uint64_t size = id->size > file_size ? id->size : file_size;

		if (limit == 0 && size > UNCHECKED_BYTES_MAX)
			limit = upload_size_max(c);
		if (limit > 0 && size > limit)
			return upload_refuse_input(limit);
		const ssize_t n = read(STDIN_FILENO, data, sizeof(data));

		if (n == 0)
			break;
		if (n < 0 && errno == EAGAIN) {
			poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, -1);
			continue;
		}
		if (n < 0)
			return fail(EXIT_ERROR, "cannot read standard input: %s", strerror(errno));
		errno = ENOSPC; /* for a short write */
		if (write(to, data, (size_t)n) != n)
			return fail(EXIT_ERROR, "cannot save standard input in %s: %s; set TMPDIR",
				    directory, strerror(errno));
		crypto_generichash_update(&hash, data, (size_t)n);
		id->size += (uint64_t)n;
	}
	crypto_generichash_final(&hash, id->hash, sizeof(id->hash));
	return EXIT_OK;
}

int standard_input_save(const struct command_line *line, struct client *c, int *fd,
			struct blob_id *id)
{
	const char *directory = getenv("TMPDIR"), *other = other_reader(line);
	char path[PATH_MAX];

	if (other)
		return fail(EXIT_USAGE, "--stdin and %s cannot both read standard input", other);
	if (!directory || !directory[0]) /* /tmp is often in memory */
		directory = access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
	snprintf(path, sizeof(path), "%s/witan-XXXXXX", directory);
	*fd = mkostemp(path, O_CLOEXEC);
	if (*fd < 0)
		return fail(EXIT_ERROR, "cannot create a file in %s: %s; set TMPDIR", directory,
			    strerror(errno));
	unlink(path);
	if (isatty(STDIN_FILENO))
		fprintf(stderr, "witan: type the job's input, and end it with Ctrl-D\n");
	const int code = copy_input(c, *fd, directory, id);

	if (code != EXIT_OK)
		close(*fd);
	return code;
}

static bool has_data(void)
{
	struct stat st;
	int waiting = 0;

	if (fstat(STDIN_FILENO, &st) != 0)
		return false;
	if (S_ISREG(st.st_mode))
		return remaining_file_size() > 0;
	return !S_ISCHR(st.st_mode) && ioctl(STDIN_FILENO, FIONREAD, &waiting) == 0 && waiting > 0;
}

void standard_input_warn_if_unread(const struct command_line *line)
{
	static bool warned;

	if (warned || option_is_set(line, "--stdin") || other_reader(line) || !has_data())
		return;
	warned = true;
	fprintf(stderr, "witan: warning: standard input is not sent to the job; add --stdin, or "
			"</dev/null to silence this\n");
	if (line->job_argc > 0 && option_is_known(line, "--each-line"))
		fprintf(stderr,
			"witan: to run once for each line, write `--each-line - -- sh -c 'COMMAND "
			"\"$WITAN_LINE\"'`\n");
}
