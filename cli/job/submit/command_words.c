/* Ties a job with `--here` or `--env PATH` to the submitter's programs. */
#include "cli/job/submit/command_words.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/job/submit/inheritance.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/shared/job/spec/spec.h"
#include "sched/shared/job/spec/variables.h"
#include "sched/shared/proto/exec/exec_strings.h"
#include "sched/worker/os/interpreter.h"

#define REQUIRE_PYTHON                                                                             \
	"test -x \"$0\" && exec \"$@\""                                                            \
	"; echo \"witan: this worker lacks $0, the Python in your "                                \
	"PATH; install it there, or choose the directories with --env "                            \
	"PATH=DIRECTORIES\" >&2; "                                                                 \
	"exit 127"
/* /bin/sh -c SCRIPT PYTHON */
#define GUARD_WORDS 4u

enum job_path {
	PATH_UNRELATED,
	PATH_COPIED,    /* by --env PATH */
	PATH_INHERITED, /* by --here, without the directories in an outer job's cache */
};

static enum job_path path_of_job(const struct command_line *line)
{
	enum job_path path = option_is_set(line, "--here") ? PATH_INHERITED : PATH_UNRELATED;

	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];

		if (!strcmp(use->option->name, "--image"))
			return PATH_UNRELATED;
		if (strcmp(use->option->name, "--env") != 0)
			continue;
		if (!strcmp(use->value, "PATH"))
			path = PATH_COPIED;
		else if (text_has_prefix(use->value, "PATH="))
			path = PATH_UNRELATED;
	}
	return path;
}

static void warn_of_cache_in_path(void)
{
	const char *path = getenv("PATH");

	for (struct bytes rest = bytes_str(path ? path : ""); rest.len > 0;) {
		const struct bytes directory = bytes_split(rest, ':', &rest);

		if (inheritance_is_in_cache(directory))
			print_warning("--here leaves %.*s out of PATH, because it is in this "
				      "worker's cache",
				      BYTES_ARG(directory));
	}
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
static bool find_own_program(const char *name, bool skips_cache, char out[PATH_MAX])
{
	const char *rest = getenv("PATH");
	char buffer[PATH_MAX];

	if (!rest || strchr(name, '/'))
		return false;
	for (const char *path; (path = search_path_next(&rest, name, buffer));) {
		if (!file_is_regular(path) || access(path, X_OK) != 0)
			continue;
		if (skips_cache && inheritance_is_in_cache(bytes_str(path)))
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

static int encode_words(const char *const *argv, uint32_t count, enum job_path path,
			struct buffer *out)
{
	const bool has_own_path = count > 0 && path != PATH_UNRELATED;
	const bool lacks_cache = path == PATH_INHERITED;
	char program[PATH_MAX], python[PATH_MAX];
	const bool has_own_program = has_own_path && find_own_program(argv[0], false, program);

	if (has_own_program && lacks_cache && inheritance_is_in_cache(bytes_str(program)))
		return fail(EXIT_USAGE,
			    "--here: your PATH leads to %s, which is in this worker's cache; start "
			    "the command through the script that builds that environment",
			    program);
	const char **storage = must_calloc(GUARD_WORDS + count, sizeof(*storage));
	const char **words = storage + GUARD_WORDS;
	uint32_t guard_count = 0;

	for (uint32_t i = 0; i < count; i++)
		words[i] = argv[i];
	if (has_own_program)
		words[0] = program;
	if (has_own_path &&
	    (find_own_program("python3", lacks_cache, python) ||
	     find_own_program("python", lacks_cache, python)) &&
	    !have_same_directory(python, words[0])) {
		memcpy(storage, (const char *[]){"/bin/sh", "-c", REQUIRE_PYTHON, python},
		       GUARD_WORDS * sizeof(*storage));
		guard_count = GUARD_WORDS;
	}
	const char *error = job_command_encode(words - guard_count, count + guard_count, out);

	free(storage);
	return error ? fail(EXIT_USAGE, "%s", error) : EXIT_OK;
}

int command_words_encode(const struct command_line *line, struct buffer *out)
{
	const enum job_path path = path_of_job(line);

	if (path == PATH_INHERITED)
		warn_of_cache_in_path();
	return encode_words((const char *const *)line->job_argv, line->job_argc, path, out);
}

static int tie_command(struct bytes *command, struct buffer *storage)
{
	const char **argv = exec_strings_decode(*command, 0);
	uint32_t count = 0;

	while (argv[count])
		count++;
	const int code = encode_words(argv, count, PATH_INHERITED, storage);

	free(argv);
	*command = buffer_bytes(storage);
	return code;
}

int command_words_tie_steps(struct job_spec *spec, struct buffer *storage)
{
	if (job_variables_have(spec->env, BYTES("PATH")))
		return EXIT_OK;
	warn_of_cache_in_path();
	if (spec->steps.len == 0)
		return tie_command(&spec->command, storage);
	const uint32_t count = job_spec_is_gang(spec) ? 1 : job_spec_step_count(spec);
	struct job_step *steps = must_calloc(count, sizeof(*steps));
	struct buffer *commands = must_calloc(count, sizeof(*commands));
	int code = EXIT_OK;

	for (uint32_t i = 0; code == EXIT_OK && i < count; i++) {
		steps[i] = job_spec_step(spec, i);
		buffer_init(&commands[i], JOB_SIZE_MAX);
		code = tie_command(&steps[i].command, &commands[i]);
	}
	if (code == EXIT_OK && job_steps_encode(steps, count, storage) != OK)
		code = fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	if (code == EXIT_OK)
		spec->steps = buffer_bytes(storage);
	for (uint32_t i = 0; i < count; i++)
		buffer_fini(&commands[i]);
	free(commands);
	free(steps);
	return code;
}
