/* Walks a command's words, and resolves them as the shell would. */
#include "sched/worker/launcher/host/root_command.h"

#include <fnmatch.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "sched/worker/launcher/host/protected_path.h"
#include "sched/worker/launcher/shell_words.h"

#define NESTING_MAX 4u /* of `sh -c` */

enum word_role {
	ROLE_PROGRAM,
	ROLE_SCRIPT,    /* after an interpreter */
	ROLE_CODE,      /* after an interpreter's -c */
	ROLE_DIRECTORY, /* after cd */
	ROLE_ARGUMENT,
};

struct reader {
	char directory[PATH_MAX];
	char search_path[CONFIG_PATH_MAX + 1];
	bool has_own_search_path;
	bool has_seen_program, stops_at_program;
	struct exposed_file *out;
};

static bool matches_any(const char *text, const char *const *patterns)
{
	while (*patterns && fnmatch(*patterns, text, 0) != 0)
		patterns++;
	return *patterns != NULL;
}

static bool is_interpreter(const char *word)
{
	static const char *const names[] = {
		".",    "source", "sh",   "[bd]ash", "[kzc]sh", "tcsh",    "python", "python[0-9]*",
		"perl", "ruby",   "node", "php",     "lua",     "Rscript", "tclsh",  NULL};

	return matches_any(basename(word), names);
}

/* Whether the program is still to come after this word. */
static bool is_reserved_word(const char *word)
{
	static const char *const names[] = {"exec", "command", "{",     "!",  "if",    "then",
					    "else", "elif",    "while", "do", "until", NULL};

	return matches_any(word, names);
}

static void expand_tilde(const char *text, char path[PATH_MAX])
{
	const size_t len = strcspn(text, "/");
	char name[CONFIG_PATH_MAX + 1];

	snprintf(name, sizeof(name), "%.*s", (int)len - 1, text + 1);
	const struct passwd *user = name[0] ? getpwnam(name) : NULL;

	if (user || !name[0])
		snprintf(path, PATH_MAX, "%s%s", user ? user->pw_dir : ROOT_HOME, text + len);
	else
		snprintf(path, PATH_MAX, "/%s", text);
}

static void join_path(const struct reader *r, const char *text, char path[PATH_MAX])
{
	const char *directory = text[0] == '/' ? "" : r->directory;
	const bool needs_slash = text[0] != '/' && strcmp(directory, "/") != 0;

	snprintf(path, PATH_MAX, "%.2048s%s%.1024s", directory, needs_slash ? "/" : "", text);
}

static void resolve(const struct reader *r, const struct shell_word *word, char path[PATH_MAX])
{
	if (word->has_tilde)
		expand_tilde(word->text, path);
	else
		join_path(r, word->text, path);
}

static bool is_executable_file(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
	       (st.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH));
}

/* Returns false for a builtin, or a program that is not installed. */
static bool search_program(const struct reader *r, const char *name, char path[PATH_MAX])
{
	char candidate[2 * CONFIG_PATH_MAX + 4];

	for (struct bytes rest = bytes_str(r->search_path); rest.len > 0;) {
		const struct bytes directory = bytes_split(rest, ':', &rest);

		snprintf(candidate, sizeof(candidate), "%.*s/%s", BYTES_ARG(directory), name);
		if (candidate[0] == '~')
			expand_tilde(candidate, path);
		else
			join_path(r, candidate, path);
		if (is_executable_file(path))
			return true;
	}
	return false;
}

/* A variable in the path makes it a missing file, so the directories before that are checked. */
static void check_file(struct reader *r, const char *path, bool is_own_program)
{
	char existing[PATH_MAX];
	struct stat st;

	snprintf(existing, sizeof(existing), "%s", path);
	while (existing[0] != '\0' && lstat(existing, &st) != 0)
		*strrchr(existing, '/') = '\0';
	if (existing[0] == '\0' || path_is_protected(existing) || r->out->path[0] != '\0')
		return;
	snprintf(r->out->path, sizeof(r->out->path), "%s", path);
	r->out->is_own_program = is_own_program;
}

static void check_program(struct reader *r, const struct shell_word *word)
{
	const bool is_first = !r->has_seen_program;
	char path[PATH_MAX];

	r->has_seen_program = true;
	if (strchr(word->text, '/')) {
		resolve(r, word, path);
		check_file(r, path, is_first);
	} else if (search_program(r, word->text, path)) {
		check_file(r, path, is_first && r->has_own_search_path);
	}
}

static void read_assignment(struct reader *r, const char *text)
{
	if (!text_has_prefix(text, "PATH="))
		return;
	snprintf(r->search_path, sizeof(r->search_path), "%s", text + strlen("PATH="));
	r->has_own_search_path = true;
}

static void read_command(struct reader *r, const char *command, uint32_t nesting);

/* These return the role of the next word. */

static enum word_role read_program(struct reader *r, const struct shell_word *word)
{
	if (word->is_assignment)
		read_assignment(r, word->text);
	if (word->is_assignment || word->is_input || is_reserved_word(word->text))
		return ROLE_PROGRAM;
	check_program(r, word);
	if (strcmp(word->text, "cd") == 0)
		return ROLE_DIRECTORY;
	return is_interpreter(word->text) ? ROLE_SCRIPT : ROLE_ARGUMENT;
}

static enum word_role read_script(struct reader *r, const struct shell_word *word)
{
	char path[PATH_MAX];

	if (word->text[0] == '-')
		return fnmatch("-*c", word->text, 0) == 0 && word->text[1] != '-' ? ROLE_CODE
										  : ROLE_SCRIPT;
	resolve(r, word, path);
	check_file(r, path, false);
	return ROLE_ARGUMENT;
}

/* A program such as env or timeout may run it. Other files are taken for data. */
static enum word_role read_argument(struct reader *r, const struct shell_word *word)
{
	char path[PATH_MAX];

	resolve(r, word, path);
	if (is_executable_file(path))
		check_file(r, path, false);
	return is_interpreter(word->text) && strcmp(word->text, ".") != 0 ? ROLE_SCRIPT
									  : ROLE_ARGUMENT;
}

static enum word_role read_word(struct reader *r, const struct shell_word *word,
				enum word_role role, uint32_t nesting)
{
	char path[PATH_MAX];

	switch (role) {
	case ROLE_PROGRAM:
		return read_program(r, word);
	case ROLE_SCRIPT:
		return read_script(r, word);
	case ROLE_CODE:
		if (nesting < NESTING_MAX)
			read_command(r, word->text, nesting + 1);
		break;
	case ROLE_DIRECTORY:
		resolve(r, word, path);
		memcpy(r->directory, path, sizeof(path));
		break;
	case ROLE_ARGUMENT:
		return read_argument(r, word);
	}
	return ROLE_ARGUMENT;
}

static void read_command(struct reader *r, const char *command, uint32_t nesting)
{
	struct shell_words words = {.rest = command};
	enum word_role role = ROLE_PROGRAM;

	for (struct shell_word word; shell_words_next(&words, &word);) {
		if (word.starts_command)
			role = ROLE_PROGRAM;
		if (!word.is_output)
			role = read_word(r, &word, role, nesting);
		if (r->has_seen_program && r->stops_at_program)
			return;
	}
}

void root_command_find_exposed(const char *command, struct exposed_file *out)
{
	struct reader r = {.directory = "/", .search_path = ROOT_PATH, .out = out};

	*out = (struct exposed_file){0};
	read_command(&r, command, 0);
}

bool root_command_program_is_exposed(const char *command)
{
	struct exposed_file exposed = {0};
	struct reader r = {.directory = "/",
			   .search_path = ROOT_PATH,
			   .stops_at_program = true,
			   .out = &exposed};

	read_command(&r, command, 0);
	return exposed.is_own_program;
}
