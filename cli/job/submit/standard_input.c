/* Saves standard input, or finds out whether a job could miss it. */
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
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/job/files/upload.h"
#include "core/proto/rpc.h"
#include "sched/shared/api/jobs.h"

/* Smaller input is not worth a request for the limit. */
#define UNCHECKED_BYTES_MAX (1u << 20)
#define CHECK_TIMEOUT_MS    15000

enum { NULL_MAJOR = 1, NULL_MINOR = 3 }; /* /dev/null on Linux */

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

static const char *copy_directory(void)
{
	const char *directory = getenv("TMPDIR");

	if (directory && directory[0])
		return directory;
	return access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp"; /* /tmp is often in memory */
}

int standard_input_create_copy(void)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/witan-XXXXXX", copy_directory());
	const int fd = mkostemp(path, O_CLOEXEC);

	if (fd >= 0)
		unlink(path);
	return fd;
}

int standard_input_save(const struct command_line *line, struct client *c, int *fd,
			struct blob_id *id)
{
	const char *directory = copy_directory(), *other = other_reader(line);

	if (other)
		return fail(EXIT_USAGE, "--stdin and %s cannot both read standard input", other);
	*fd = standard_input_create_copy();
	if (*fd < 0)
		return fail(EXIT_ERROR, "cannot create a file in %s: %s; set TMPDIR", directory,
			    strerror(errno));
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

static bool is_null_device(const struct stat *st)
{
	return S_ISCHR(st->st_mode) && st->st_rdev == makedev(NULL_MAJOR, NULL_MINOR);
}

/* An open pipe counts although it is empty, because its writer may be slow. */
static bool may_have_data(void)
{
	struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
	struct stat st;
	char byte;

	/* main() puts a descriptor for writing in the place of a closed one. */
	if (fstat(STDIN_FILENO, &st) != 0 ||
	    (fcntl(STDIN_FILENO, F_GETFL) & O_ACCMODE) == O_WRONLY || is_null_device(&st) ||
	    isatty(STDIN_FILENO))
		return false;
	if (S_ISREG(st.st_mode)) /* the files in /proc have no size */
		return pread(STDIN_FILENO, &byte, 1, lseek(STDIN_FILENO, 0, SEEK_CUR)) != 0;
	if (S_ISSOCK(st.st_mode))
		return recv(STDIN_FILENO, &byte, 1, MSG_PEEK | MSG_DONTWAIT) != 0;
	return poll(&input, 1, 0) == 0 || input.revents != POLLHUP;
}

bool standard_input_is_pending(const struct command_line *line)
{
	return !option_is_set(line, "--stdin") && !other_reader(line) && may_have_data();
}

void standard_input_advise(void)
{
	if (has_data())
		fprintf(stderr,
			"witan: the job did not get standard input; " ADVICE_WITHHELD_INPUT "\n");
}

/* It also warns about an empty pipe, whose writer may be slow. */
int standard_input_check_level(struct client *c, client_caller *call, bool is_service,
			       struct job_stdin *input)
{
	const struct submission_query query = {.checks_input = true};

	if (!job_stdin_is_set(input))
		return EXIT_OK;
	const int code = call(c, RPC_SUBMISSION, id_none,
			      ARGUMENTS(submission_query_encode, &query), CHECK_TIMEOUT_MS, NULL);

	if (code != EXIT_USAGE)
		return code;
	*input = (struct job_stdin){0};
	fprintf(stderr,
		"witan: warning: standard input is not sent to the job until the cluster's "
		"upgrade is finished; add %s</dev/null to silence this\n",
		is_service ? "" : "--stdin, or ");
	return EXIT_OK;
}
