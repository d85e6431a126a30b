/* Builds the command line of a session's helper. */
#include "sched/keeper/session_argv.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"

enum { PROGRAM, SUBCOMMAND, KIND, PORT, LEADER, ID, SEPARATOR, PREFIX_COUNT };

#define WORD_SIZE (ID_TEXT_LEN + 1u)

const char **session_argv(const struct session_spec *spec, int32_t leader,
			  const char *const *command)
{
	size_t count = 1;

	while (command[count - 1] != NULL)
		count++;
	const char **argv = malloc((PREFIX_COUNT + count) * sizeof(*argv) +
				   sizeof(char[PREFIX_COUNT][WORD_SIZE]));

	must(argv != NULL);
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
