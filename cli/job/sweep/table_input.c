/* Has witan-fetch parse a table file, and combines it with lists. */
#include "cli/job/sweep/table_input.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "sched/job/arrays/input_table.h"

/* Without SIGPIPE, in case the helper ends early. */
static bool send_all(int socket, struct bytes data)
{
	while (data.len > 0) {
		const ssize_t sent = send(socket, data.data, data.len, MSG_NOSIGNAL);

		if (sent < 0 && errno != EINTR)
			return false;
		if (sent > 0)
			data = bytes_of(data.data + sent, data.len - (size_t)sent);
	}
	return shutdown(socket, SHUT_WR) == 0;
}

static int run_helper(struct bytes content, struct buffer *response)
{
	char program[PATH_MAX], argument[] = TABLE_READER_ARGUMENT;
	char *const argv[] = {program, argument, NULL};
	pid_t pid;

	helper_find("witan-fetch", program);
	const int socket = process_spawn_connected((struct process_options){.argv = argv}, &pid);

	if (socket < 0)
		return fail(EXIT_ERROR, "cannot start %s: %s; --each-row needs it next to witan",
			    program, strerror(-socket));
	const bool has_answered = send_all(socket, content) && fd_read_all(socket, response);

	close(socket);
	if (process_wait(pid) != 0 || !has_answered || response->len == 0)
		return fail(
			EXIT_ERROR,
			"%s did not read the table; check that it has the same version as witan",
			program);
	return EXIT_OK;
}

/* `name` may be NULL. */
static void print_warnings(struct input_table *table, const char *name)
{
	for (struct bytes rest = buffer_bytes(&table->warnings); rest.len > 0;) {
		const struct bytes warning = bytes_split(rest, '\n', &rest);

		fprintf(stderr, "witan: warning: %s%s%.*s\n", name ? name : "", name ? ": " : "",
			BYTES_ARG(warning));
	}
	buffer_clear(&table->warnings);
}

static int read_file(const char *path, struct input_table *table)
{
	const bool is_stdin = !strcmp(path, "-");
	const char *name = is_stdin ? "standard input" : path;
	AUTO_BUFFER content = BUFFER_INIT(LINES_SIZE_MAX);
	AUTO_BUFFER response = BUFFER_INIT(TABLE_RESPONSE_MAX);
	const enum err err = file_read(is_stdin ? "/dev/stdin" : path, &content);

	if (err == ERR_TOO_BIG)
		return fail(EXIT_USAGE,
			    "%s is larger than the limit of %u MiB for a table; split it", name,
			    LINES_SIZE_MAX >> 20);
	if (err != OK)
		return fail(EXIT_USAGE, "cannot read the table `%s`: %s%s", name, err_text(err),
			    err == ERR_NOT_FOUND ? "; " FIX_LOCAL_PATH : "");
	const int code = run_helper(buffer_bytes(&content), &response);

	if (code != EXIT_OK)
		return code;
	if (!input_table_decode(buffer_bytes(&response), table))
		return fail(EXIT_USAGE, "%s: %s", name, table->error);
	print_warnings(table, name);
	return EXIT_OK;
}

static int build(struct input_table *table, const char *path, struct bytes lists,
		 struct job_spec *spec)
{
	const int code = path ? read_file(path, table) : EXIT_OK;

	if (code != EXIT_OK)
		return code;
	while (lists.len > 0)
		if (!input_table_combine_list(table, bytes_split(lists, '\0', &lists)))
			return fail(EXIT_USAGE, "each: %s", table->error);
	if (!input_table_attach(table, spec))
		return fail(EXIT_USAGE, "%s", table->error);
	print_warnings(table, NULL);
	return EXIT_OK;
}

int table_input_read(struct line_file *out, const char *path, struct bytes lists,
		     struct job_spec *spec)
{
	struct input_table table;

	input_table_init(&table);
	const int code = build(&table, path, lists, spec);

	*out = (struct line_file){.text = table.rows, .columns = table.names, .lines = table.lines};
	buffer_fini(&table.warnings);
	return code;
}
