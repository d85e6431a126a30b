/* Ties a job with `--env PATH` to the submitter's programs. */
#include "cli/job/submit/command_words.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/job/spec/spec.h"
#include "sched/os/interpreter.h"

#define REQUIRE_PYTHON                                                                             \
	"test -x \"$0\" && exec \"$@\""                                                            \
	"; echo \"witan: this worker lacks $0, the Python in your "                                \
	"PATH; install it there, or choose the directories with --env "                            \
	"PATH=DIRECTORIES\" >&2; "                                                                 \
	"exit 127"
/* /bin/sh -c SCRIPT PYTHON */
#define GUARD_WORDS 4u

static bool copies_path(const struct command_line *line)
{
	bool is_copied = false;

	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];

		if (!strcmp(use->option->name, "--image"))
			return false;
		if (strcmp(use->option->name, "--env") != 0)
			continue;
		if (!strcmp(use->value, "PATH"))
			is_copied = true;
		else if (text_has_prefix(use->value, "PATH="))
			is_copied = false;
	}
	return is_copied;
}

/* Systems differ in which of these has a program. */
static bool is_in_system_directory(const char *path)
{
	static const char *const directories[] = {"/usr/local/bin/",  "/usr/bin/",  "/bin/",
						  "/usr/local/sbin/", "/usr/sbin/", "/sbin/"};

	for (size_t i = 0; i < sizeof(directories) / sizeof(*directories); i++)
		if (text_has_prefix(path, directories[i]))
			return true;
	return false;
}

/* Whether this user's PATH leads to a `name` that is not the system's. A relative directory means
 * another one in the job. */
static bool find_own_program(const char *name, char out[PATH_MAX])
{
	const char *rest = getenv("PATH");
	char buffer[PATH_MAX];

	if (!rest || strchr(name, '/'))
		return false;
	for (const char *path; (path = search_path_next(&rest, name, buffer));) {
		if (!file_is_regular(path) || access(path, X_OK) != 0)
			continue;
		memcpy(out, path, strlen(path) + 1);
		return path[0] == '/' && !is_in_system_directory(path);
	}
	return false;
}

static bool have_same_directory(const char *a, const char *b)
{
	const size_t len = (size_t)(strrchr(a, '/') - a) + 1;

	return strncmp(a, b, len) == 0 && !strchr(b + len, '/');
}

int command_words_encode(const struct command_line *line, struct buffer *out)
{
	const char **storage = must_calloc(GUARD_WORDS + line->job_argc, sizeof(*storage));
	const char **words = storage + GUARD_WORDS;
	char program[PATH_MAX], python[PATH_MAX];
	const bool has_own_path = line->job_argc > 0 && copies_path(line);
	uint32_t guard_count = 0;

	for (uint32_t i = 0; i < line->job_argc; i++)
		words[i] = line->job_argv[i];
	if (has_own_path && find_own_program(words[0], program))
		words[0] = program;
	if (has_own_path &&
	    (find_own_program("python3", python) || find_own_program("python", python)) &&
	    !have_same_directory(python, words[0])) {
		memcpy(storage, (const char *[]){"/bin/sh", "-c", REQUIRE_PYTHON, python},
		       GUARD_WORDS * sizeof(*storage));
		guard_count = GUARD_WORDS;
	}
	const char *error =
		job_command_encode(words - guard_count, line->job_argc + guard_count, out);

	free(storage);
	return error ? fail(EXIT_USAGE, "%s", error) : EXIT_OK;
}
