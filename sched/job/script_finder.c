/* The options of shells and interpreters. */
#include "sched/job/script_finder.h"

#include <ctype.h>
#include <string.h>

#include "core/base/bytes_ops.h"

struct interpreter {
	const char *name;
	const char *script_options; /* the letters that give a script */
	const char *value_options;  /* the other letters that take a value */
	bool has_several_scripts;   /* as in `perl -e A -e B` */
};

static const struct interpreter interpreters[] = {
	{"sh", "c", "oO", false},     {"ash", "c", "o", false},      {"bash", "c", "oO", false},
	{"dash", "c", "o", false},    {"ksh", "c", "o", false},      {"zsh", "c", "o", false},
	{"csh", "c", "", false},      {"tcsh", "c", "", false},      {"fish", "c", "", true},
	{"python", "c", "WX", false}, {"perl", "eE", "IMm", true},   {"ruby", "e", "CIr", true},
	{"node", "ep", "r", false},   {"julia", "eE", "JLpt", true}, {"R", "e", "", true},
	{"Rscript", "e", "", true},   {"php", "r", "cd", false},     {"lua", "e", "l", true},
};

static const struct interpreter *find_interpreter(struct bytes program)
{
	while (program.len > 0 && memchr(program.data, '/', program.len))
		(void)bytes_split(program, '/', &program);
	while (program.len > 0 && strchr("0123456789.", program.data[program.len - 1]))
		program.len--; /* as in python3.12 */
	for (size_t i = 0; i < sizeof(interpreters) / sizeof(*interpreters); i++)
		if (bytes_equal(program, bytes_str(interpreters[i].name)))
			return &interpreters[i];
	return NULL;
}

/* Returns whether the option includes its script, as in --eval=SCRIPT. */
static bool read_long_option(struct script_finder *finder, struct bytes option)
{
	const struct bytes name = bytes_before(option, '=');

	if (!bytes_equal(name, BYTES("--command")) && !bytes_equal(name, BYTES("--eval")) &&
	    !bytes_equal(name, BYTES("--print")))
		return false;
	finder->expects_script = name.len == option.len;
	return !finder->expects_script;
}

/* Reads a group such as -euo. Returns whether it includes its script, as in -cSCRIPT. */
static bool read_short_options(struct script_finder *finder, struct bytes group)
{
	const struct interpreter *interpreter = finder->interpreter;

	for (size_t i = 1; i < group.len; i++) {
		const uint8_t letter = group.data[i];

		if (finder->expects_script && !isalpha(letter))
			return true;
		if (strchr(interpreter->script_options, letter)) {
			finder->expects_script = true;
		} else if (strchr(interpreter->value_options, letter)) {
			finder->expects_value = i == group.len - 1;
			if (!finder->expects_script)
				break; /* the rest is its value */
		}
	}
	return false;
}

struct script_finder script_finder_start(const char *entrypoint)
{
	return (struct script_finder){.interpreter = find_interpreter(bytes_str(entrypoint))};
}

bool script_finder_next(struct script_finder *finder, struct bytes argument)
{
	const struct interpreter *interpreter = finder->interpreter;

	if (finder->expects_value) {
		finder->expects_value = false;
		return false;
	}
	if (interpreter && argument.len > 1 && strchr("-+", argument.data[0])) {
		const bool has_script = argument.data[1] == '-'
						? read_long_option(finder, argument)
						: read_short_options(finder, argument);

		if (!has_script)
			return false;
	} else if (!finder->expects_script) {
		*finder = (struct script_finder){.interpreter = find_interpreter(argument)};
		return false;
	}
	*finder = (struct script_finder){
		.interpreter =
			interpreter && interpreter->has_several_scripts ? interpreter : NULL};
	return true;
}
