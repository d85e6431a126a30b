/* Builds the command line of a session's helper. */
#include "sched/shared/proto/exec/session_argv.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "core/base/text.h"

enum { PROGRAM, SUBCOMMAND, KIND, PORT, LEADER, ID, SEPARATOR, PREFIX_COUNT };

#define WORD_SIZE (ID_TEXT_LEN + 1u)

const char **session_argv(const struct session_spec *spec, int32_t leader,
			  const char *const *command)
{
	size_t count = 1;

	while (command[count - 1] != NULL)
		count++;
	const char **argv = must_malloc((PREFIX_COUNT + count) * sizeof(*argv) +
					sizeof(char[PREFIX_COUNT][WORD_SIZE]));

	char(*words)[WORD_SIZE] = (char(*)[WORD_SIZE])(argv + PREFIX_COUNT + count);

	snprintf(words[PROGRAM], WORD_SIZE, "/proc/self/fd/%d", SESSION_PROGRAM_FD);
	snprintf(words[SUBCOMMAND], WORD_SIZE, "session");
	snprintf(words[KIND], WORD_SIZE, "%d", (int)spec->kind);
	snprintf(words[PORT], WORD_SIZE, "%u", spec->port);
	snprintf(words[LEADER], WORD_SIZE, "%d", (int)leader);
	id_format(spec->id, words[ID]);
	snprintf(words[SEPARATOR], WORD_SIZE, "--");
	for (size_t i = 0; i < PREFIX_COUNT + count; i++)
		argv[i] = i < PREFIX_COUNT ? words[i] : command[i - PREFIX_COUNT];
	return argv;
}

const char **session_argv_with_leader(const char *const *argv, int32_t leader)
{
	size_t count = 1;

	while (argv[count - 1] != NULL)
		count++;
	must(count > PREFIX_COUNT);
	const char **copy = must_malloc(count * sizeof(*copy) + WORD_SIZE);
	char *word = (char *)(copy + count);

	snprintf(word, WORD_SIZE, "%d", (int)leader);
	for (size_t i = 0; i < count; i++)
		copy[i] = i == LEADER ? word : argv[i];
	return copy;
}

int32_t session_argv_leader(struct bytes cmdline)
{
	struct bytes words[ID];
	char digits[WORD_SIZE];
	uint32_t leader;

	for (size_t i = 0; i < ID; i++)
		words[i] = bytes_split(cmdline, '\0', &cmdline);
	snprintf(digits, sizeof(digits), "%.*s", (int)words[LEADER].len,
		 words[LEADER].len > 0 ? (const char *)words[LEADER].data : "");
	return bytes_equal(words[SUBCOMMAND], BYTES("session")) &&
			       text_to_u32(digits, &leader) == OK && leader <= INT32_MAX
		       ? (int32_t)leader
		       : 0;
}
