/* witan-files: everything that needs libarchive. The keeper starts it as a wrapper (wrapper.h), and
 * the CLI as:
 *
 *     witan-files pack DIRECTORY PATH...       write an archive to stdout
 *     witan-files unpack DIRECTORY PATTERNS    read one from stdin */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/proto/rpc.h"
#include "net/files/create.h"
#include "net/files/extract.h"
#include "net/files/report.h"
#include "net/files/wrapper.h"
#include "sched/proto/job_files.h"

static bool enter(const char *directory)
{
	return chdir(directory) == 0 || report("cannot enter %s: %s", directory, strerror(errno));
}

int main(int argc, char **argv)
{
	const char *plan = getenv(FILES_VARIABLE);

	if (plan && argc > 0)
		return wrapper_run(plan, argv);
	if (argc >= 4 && strcmp(argv[1], "pack") == 0)
		return enter(argv[2]) && create_upload(STDOUT_FILENO, argv + 3) ? EXIT_OK
										: EXIT_ERROR;
	if (argc == 4 && strcmp(argv[1], "unpack") == 0)
		return enter(argv[2]) && extract_results(STDIN_FILENO, bytes_str(argv[3]))
			       ? EXIT_OK
			       : EXIT_ERROR;
	report(FILES_HELPER " is started by witan; see `witan help run`");
	return EXIT_USAGE;
}
