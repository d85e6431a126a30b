/* Build tool for `make cli-docs`: prints the generated part of the man page, the completion
 * script or the reference of job attributes. It is not installed. */
#include <stdio.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/dispatch.h"
#include "cli/format/attribute_reference.h"
#include "cli/format/completion.h"
#include "cli/format/man_page.h"

int main(int argc, char **argv)
{
	if (argc == 2 && !strcmp(argv[1], "man"))
		man_page_print(command_topics, stdout);
	else if (argc == 2 && !strcmp(argv[1], "completion"))
		completion_print(command_topics, stdout);
	else if (argc == 2 && !strcmp(argv[1], "attributes"))
		attribute_reference_print(command_topics, stdout);
	else
		return fail(EXIT_USAGE, "usage: docgen man|completion|attributes");
	return fflush(stdout) == 0 && !ferror(stdout) ? EXIT_OK : EXIT_ERROR;
}
