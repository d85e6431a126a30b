/* The command line of `witan doctor`. */
#include <stdlib.h>

#include "cli/base/command.h"
#include "cli/doctor/doctor.h"
#include "core/proto/rpc.h"

static int reject_arguments(int count, char **rest)
{
	char error[CONFIG_ERROR_MAX];

	if (count == 0)
		return EXIT_OK;
	if (rest[0][0] != '-')
		return fail(EXIT_USAGE, "`witan doctor` takes the flags of a node and -o, not `%s`",
			    rest[0]);
	config_error_unknown_flag(rest[0], error);
	return fail(EXIT_USAGE, "%s", error);
}

int doctor_command(int argc, char **argv)
{
	static struct config c; /* too large for the stack */
	char error[CONFIG_ERROR_MAX];
	enum output_format output_format;
	char **rest = NULL;
	int count = 0;
	int code = show_flag(&argc, argv, &output_format);

	if (code != EXIT_OK)
		return code;
	code = settings_load_quiet(&c, argc, argv, &rest, &count, error);
	int usage = code == EXIT_OK ? reject_arguments(count, rest) : EXIT_OK;
	free(rest);
	if (usage != EXIT_OK)
		return usage;
	return doctor_run(&c, code, error, output_format);
}
