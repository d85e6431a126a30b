/* witan-files: reads and writes the files of jobs. The keeper starts it as the supervisor of a job
 * with files (sched/worker/supervisor), and the CLI as:
 *
 *     witan-files prepare DIRECTORY SIZE TRY FORMAT PATH...
 *                                              store an upload of up to SIZE bytes (prepare.h)
 *     witan-files reread DIRECTORY SIZE TRY FORMAT PATH...
 *                                              the same, but read the unchanged files too
 *     witan-files digest DIRECTORY TABLE PATH...
 *                                              hash their content (row_digests.h)
 *     witan-files redigest DIRECTORY TABLE PATH...
 *                                              the same, but read the unchanged files too
 *     witan-files fingerprint DIRECTORY TABLE PATH...
 *                                              hash their sizes and times (fingerprint.h)
 *     witan-files pack DIRECTORY PATH...       write an archive to stdout
 *     witan-files pack-upload ...              the same; releases that pack credentials lack this name
 *     witan-files unpack DIRECTORY PATTERNS [START END SUBMITTED]
 *                                              read one from stdin
 *     witan-files unpack-series .              unpack many, each into its own directory
 *     witan-files check                        test whether it can create containers
 *
 * START and END are the offsets of the entries that the job left as they were uploaded. SUBMITTED
 * is the job's submission time, in microseconds. */
#include <errno.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/proto/rpc.h"
#include "sched/files/archive/attempt_files.h"
#include "sched/files/archive/create.h"
#include "sched/files/archive/extract.h"
#include "sched/files/archive/fingerprint.h"
#include "sched/files/archive/prepare.h"
#include "sched/files/archive/row_digests.h"
#include "sched/files/archive/series.h"
#include "sched/shared/proto/files/job_files.h"
#include "sched/shared/proto/files/unpack_series.h"
#include "sched/worker/image/self_check.h"
#include "sched/worker/report/report.h"

static bool enter(const char *directory)
{
	return chdir(directory) == 0 || report("cannot enter %s: %s", directory, strerror(errno));
}

static bool digest(char **argv)
{
	const bool rereads = strcmp(argv[1], DIGEST_REREAD_VERB) == 0;

	return enter(argv[2]) && row_digests_answer(argv + 4, argv[3], rereads);
}

static bool prepare(char **argv)
{
	const struct prepare_options options = {.size_max = strtoull(argv[3], NULL, 10),
						.is_retry = strcmp(argv[4], "0") != 0,
						.rereads = strcmp(argv[1], "reread") == 0};

	if (strcmp(argv[5], PREPARE_ROWS_FORMAT) == 0)
		return enter(argv[2]) && prepare_rows(argv + 6, &options);
	if (strcmp(argv[5], PREPARE_PLAIN_FORMAT) != 0)
		return report("witan-files is of another version");
	return enter(argv[2]) && prepare_upload(argv + 6, &options);
}

/* When the CLI ends, an unpacker finds the pipe closed and removes its temporary file. */
static void ignore_signals(void)
{
	signal(SIGTERM, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);
}

static bool unpack(int argc, char **argv)
{
	struct stream_range unchanged = {0};
	struct destination destination;

	if (argc == 7)
		unchanged = (struct stream_range){strtoull(argv[4], NULL, 10),
						  strtoull(argv[5], NULL, 10)};
	ignore_signals();
	if (!destination_open(&destination, argv[2], argc == 7 ? strtoull(argv[6], NULL, 10) : 0))
		return false;
	const bool ok = extract_results(STDIN_FILENO, &destination, bytes_str(argv[3]), unchanged);
	const bool is_recorded = destination_replace_kept_apart(&destination);
	const bool is_synced = destination_sync(&destination);

	destination_close(&destination);
	return ok && is_recorded && is_synced;
}

/* Where the arguments would start witan-image as a second supervisor, this one takes over its plan. */
static int supervise_job(char **argv)
{
	static struct job_plan plan;

	plan.command = argv;
	if (strcmp(argv[0], IMAGE_HELPER_PATH) == 0 && argv[1] && strcmp(argv[1], "run") == 0) {
		close(IMAGE_HELPER_FD);
		if (!plan_read_arguments(&plan, argv + 2))
			return EXIT_RUN_FAILED;
	}
	if (!plan_take_variables(&plan.files))
		return EXIT_RUN_FAILED;
	supervise(&plan, &attempt_file_steps);
}

int main(int argc, char **argv)
{
	(void)!sodium_init(); /* selects the fastest BLAKE2b */
	if (getenv(FILES_VARIABLE) && argc > 0)
		return supervise_job(argv);
	if (argc == 2 && strcmp(argv[1], "check") == 0)
		self_check_exit();
	if (argc >= 6 && (strcmp(argv[1], "prepare") == 0 || strcmp(argv[1], "reread") == 0))
		return prepare(argv) ? EXIT_OK : EXIT_ERROR;
	if (argc >= 4 &&
	    (strcmp(argv[1], DIGEST_VERB) == 0 || strcmp(argv[1], DIGEST_REREAD_VERB) == 0))
		return digest(argv) ? EXIT_OK : EXIT_ERROR;
	if (argc >= 4 && strcmp(argv[1], FINGERPRINT_VERB) == 0)
		return enter(argv[2]) && fingerprint_rows(argv + 4, argv[3]) ? EXIT_OK : EXIT_ERROR;
	if (argc >= 4 && (strcmp(argv[1], "pack") == 0 || strcmp(argv[1], "pack-upload") == 0))
		return enter(argv[2]) && create_upload(STDOUT_FILENO, argv + 3) ? EXIT_OK
										: EXIT_ERROR;
	if ((argc == 4 || argc == 7) && strcmp(argv[1], "unpack") == 0)
		return unpack(argc, argv) ? EXIT_OK : EXIT_ERROR;
	if (argc == 3 && strcmp(argv[1], UNPACK_SERIES_VERB) == 0) {
		ignore_signals();
		return series_unpack() ? EXIT_OK : EXIT_ERROR;
	}
	report(FILES_HELPER " is started by witan; see `witan help run`");
	return EXIT_USAGE;
}
