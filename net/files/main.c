/* witan-files: everything that needs libarchive. The keeper starts it as a wrapper (wrapper.h), and
 * the CLI as:
 *
 *     witan-files pack DIRECTORY PATH...       write an archive to stdout
 *     witan-files unpack DIRECTORY PATTERNS [START END]
 *                                              read one from stdin
 *
 * START and END are the offsets of the entries that the job left as they were uploaded. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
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

/* Under sudo, files are created as the owner of the destination. */
static bool act_as_owner(void)
{
	struct stat st;

	if (geteuid() != 0 || stat(".", &st) != 0 || st.st_uid == 0)
		return true;
	return (setegid(st.st_gid) == 0 && seteuid(st.st_uid) == 0) ||
	       report("cannot act as the owner of the destination: %s", strerror(errno));
}

static int unpack(int argc, char **argv)
{
	struct stream_range unchanged = {0};

	if (argc == 6)
		unchanged = (struct stream_range){strtoull(argv[4], NULL, 10),
						  strtoull(argv[5], NULL, 10)};
	/* When the CLI ends, this process finds the pipe closed and removes its temporary file. */
	signal(SIGTERM, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);
	return enter(argv[2]) && act_as_owner() &&
			       extract_results(STDIN_FILENO, bytes_str(argv[3]), unchanged)
		       ? EXIT_OK
		       : EXIT_ERROR;
}

int main(int argc, char **argv)
{
	const char *plan = getenv(FILES_VARIABLE);

	if (plan && argc > 0)
		return wrapper_run(plan, argv);
	if (argc >= 4 && strcmp(argv[1], "pack") == 0)
		return enter(argv[2]) && create_upload(STDOUT_FILENO, argv + 3) ? EXIT_OK
										: EXIT_ERROR;
	if ((argc == 4 || argc == 6) && strcmp(argv[1], "unpack") == 0)
		return unpack(argc, argv);
	report(FILES_HELPER " is started by witan; see `witan help run`");
	return EXIT_USAGE;
}
