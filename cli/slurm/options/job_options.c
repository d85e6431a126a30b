/* What only the submitting command does with a job's options. A supervisor must accept every command
 * that was ever queued, so new checks belong here and not in slurm_request_read(). */
#include "cli/slurm/options/job_options.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/slurm/options/placement.h"
#include "core/base/bytes_ops.h"
#include "core/os/fd.h"
#include "sched/worker/os/interpreter.h"

/* Each of these returns NULL or an error message. */

static const char *read_node_file(struct slurm_options *options, const char *name, const char *path)
{
	AUTO_BUFFER text = BUFFER_INIT(SLURM_PAYLOAD_MAX);
	AUTO_FD fd = open(path, O_RDONLY | O_CLOEXEC);
	struct words names = {0};

	if (fd < 0 || !fd_read_all(fd, &text))
		return slurm_printf("--%s: cannot read %s: %s", name, path, strerror(errno));
	for (struct bytes rest = buffer_bytes(&text); rest.len > 0;) {
		const struct bytes line = bytes_before(bytes_split(rest, '\n', &rest), '#');

		if (!slurm_parse_hosts(slurm_copy(bytes_trim(line, " \t\r")), &names))
			return slurm_printf("--%s: %s is not a list of nodes", name, path);
	}
	if (names.count == 0 && strcmp(name, "nodelist") == 0)
		return slurm_printf("--nodelist: %s names no node", path);
	slurm_option_set(options, name, words_join(&names, ","));
	return NULL;
}

static const char *read_node_files(struct slurm_options *options)
{
	const char *file = slurm_option(options, "nodefile");
	const char *required = slurm_option(options, "nodelist");
	const char *excluded = slurm_option(options, "exclude");

	if (file && required)
		return "--nodefile and --nodelist cannot be combined";
	if (required && strchr(required, '/'))
		file = required;
	slurm_option_set(options, "nodefile", NULL);
	const char *error = file ? read_node_file(options, "nodelist", file) : NULL;

	if (!error && excluded && strchr(excluded, '/'))
		error = read_node_file(options, "exclude", excluded);
	return error;
}

/* The director compares this value. */
static const char *rewrite_kill_choice(struct slurm_options *options)
{
	const char *text = slurm_option(options, "kill-on-invalid-dep");

	if (!text)
		return NULL;
	if (strcasecmp(text, "yes") != 0 && strcasecmp(text, "no") != 0)
		return slurm_printf("--kill-on-invalid-dep takes yes or no, not `%.100s`", text);
	slurm_option_set(options, "kill-on-invalid-dep", tolower(text[0]) == 'y' ? "yes" : "no");
	return NULL;
}

/* There are no reservations, so the flag R means nothing. */
static void rewrite_signal(struct slurm_options *options)
{
	const char *text = slurm_option(options, "signal");
	const size_t len = text ? strspn(text, "BRbr") : 0;

	if (len > 0 && text[len] == ':')
		slurm_option_set(options, "signal",
				 slurm_printf("%s%s", strcspn(text, "Bb") < len ? "B:" : "",
					      text + len + 1));
}

/* squeue prints a job's gres in these forms. */
static void rewrite_gres(struct slurm_options *options)
{
	const char *text = slurm_option(options, "gres");

	if (text && fnmatch("gres[:/]*", text, 0) == 0)
		slurm_option_set(options, "gres", text + strlen("gres:"));
}

/* Brackets may enclose whole items of the list, and a step or the limit may follow them: `[0-2]%2`,
 * `[0-8]:2` or `1,[3-4]`. Text with any other bracket is returned as it is, and so is refused. */
static const char *remove_array_brackets(const char *text)
{
	char *result = slurm_allocate(strlen(text) + 1, 1);
	bool is_open = false;
	size_t len = 0;

	for (size_t i = 0; text[i]; i++) {
		const bool begins_item = i == 0 || text[i - 1] == ',';
		const bool ends_range = text[i + 1] == '\0' || strchr(",:%", text[i + 1]);

		if (text[i] == '[' && !is_open && begins_item && text[i + 1] != ']')
			is_open = true;
		else if (text[i] == ']' && is_open && ends_range)
			is_open = false;
		else if (text[i] == '[' || text[i] == ']')
			return text;
		else
			result[len++] = text[i];
	}
	return is_open ? text : result;
}

static void rewrite_array(struct slurm_options *options)
{
	const char *text = slurm_option(options, "array");

	if (!text)
		return;
	text = remove_array_brackets(text);
	/* A limit of 0 on the running elements is no limit. */
	if (fnmatch("*%+(0)", text, FNM_EXTMATCH) == 0)
		text = slurm_copy(bytes_before(bytes_str(text), '%'));
	slurm_option_set(options, "array", text);
}

static void rewrite_open_mode(struct slurm_options *options)
{
	const char *text = slurm_option(options, "open-mode");

	if (text && text[0] && strncasecmp(text, "append", strlen(text)) == 0)
		slurm_option_set(options, "open-mode", "append");
	else if (text && text[0] && strncasecmp(text, "truncate", strlen(text)) == 0)
		slurm_option_set(options, "open-mode", "truncate");
}

static void warn_of_ignored_options(const struct slurm_options *options)
{
	const struct words files = words_split("output error input open-mode", " ");
	const bool is_salloc = strcmp(options->command, "salloc") == 0;

	for (const struct slurm_option *option = options->table; option->name; option++) {
		const char *value = slurm_option(options, option->name);

		if (!value)
			continue;
		if (option->warns_if && fnmatch(option->warns_if, value, FNM_EXTMATCH) == 0)
			slurm_warn(options,
				   slurm_printf("ignoring --%s, which witan does not support",
						option->name));
		if (is_salloc && words_contain(&files, option->name))
			slurm_warn(options,
				   slurm_printf("ignoring --%s; redirect the command instead",
						option->name));
	}
}

static bool is_program(const char *name)
{
	const char *rest = getenv("PATH") ? getenv("PATH") : "/bin:/usr/bin";
	char buffer[PATH_MAX];
	struct stat info;

	for (const char *path; (path = search_path_next(&rest, name, buffer));)
		if (stat(path, &info) == 0 && S_ISREG(info.st_mode) && access(path, X_OK) == 0)
			return true;
	return false;
}

/* Whether these words are options of srun and a program. */
static bool is_component(const char *const *words, uint32_t count)
{
	struct slurm_options parsed = {
		.table = slurm_job_options, .command = "srun", .stops_at_argument = true};

	return !slurm_options_parse(&parsed, words, count) && parsed.arguments.count > 0 &&
	       is_program(parsed.arguments.items[0]);
}

/* Slurm starts another component of the job at a colon, except among the arguments of a script.
 * It does so in `srun cut -d : -f 1` too, where the colon can only be meant for the program. */
static const char *check_colons(const struct slurm_options *options)
{
	const struct words *arguments = &options->arguments;
	const bool is_srun = strcmp(options->command, "srun") == 0;

	for (uint32_t i = 0; i < arguments->count; i++) {
		if (strcmp(arguments->items[i], ":") != 0)
			continue;
		if (i == 0 ||
		    (is_srun && is_component(arguments->items + i + 1, arguments->count - i - 1)))
			return "heterogeneous jobs, with `:` between their parts, are not "
			       "supported; "
			       "to pass a colon to a program, start it with sh -c";
	}
	if (is_srun && words_contain(arguments, ":"))
		slurm_warn(options,
			   slurm_printf("passing `:` and what follows to %s; heterogeneous "
					"jobs are not supported",
					arguments->items[0]));
	return NULL;
}

int slurm_prepare_options(struct slurm_options *options, struct slurm_request *out)
{
	const char *error = read_node_files(options);

	*out = (struct slurm_request){0};
	rewrite_signal(options);
	rewrite_array(options);
	rewrite_gres(options);
	rewrite_open_mode(options);
	if (!error)
		error = rewrite_kill_choice(options);
	if (!error)
		error = check_colons(options);
	if (!error)
		error = slurm_request_read(options, out);
	if (error) {
		slurm_fail("%s", error);
		return out->has_bad_count ? 1 : SLURM_EXIT_BAD_OPTION;
	}
	warn_of_ignored_options(options);
	if (out->has_two_gpu_counts)
		slurm_warn(options, "--gres and --gpus-per-node differ; the larger applies");
	return 0;
}
