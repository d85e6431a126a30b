/* witan-image: the supervisor of a job without files, and the other commands for images. witan-files
 * has its own main(), in sched/files/archive.
 *
 *     witan-image run REFERENCE [OPTION]... -- [COMMAND]...    REFERENCE may be empty
 *     witan-image join REFERENCE [OPTION]... -- COMMAND...     in the attempt's container
 *     witan-image resolve REFERENCE [OPTION]...     print the digest
 *     witan-image sweep DIRECTORY [low]             remove leftovers from its caches, and trim them
 *     witan-image sandbox DATA_DIR [PATH]...        hold the namespaces of one owner's jobs
 *     witan-image exec COMMAND...                   the first program of such a job
 *     witan-image reap KEEPER_PID                   kill the jobs of that child if it dies
 *     witan-image check                             test the kernel */
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "core/proto/rpc.h"
#include "sched/worker/image/cache.h"
#include "sched/worker/image/self_check.h"
#include "sched/worker/image/upload_overlay.h"
#include "sched/worker/os/reaper_protocol.h"
#include "sched/worker/os/sandbox_protocol.h"
#include "sched/worker/report/report.h"
#include "sched/worker/supervisor/program.h"
#include "sched/worker/supervisor/reaper.h"
#include "sched/worker/supervisor/sandbox_init.h"
#include "sched/worker/supervisor/supervisor.h"

static int join(const struct job_plan *plan)
{
	const bool has_image = plan->image.reference != NULL;

	if (!plan->command[0])
		report("missing command");
	else if (has_image ? attempt_image_join(&plan->image) : upload_overlay_join(&plan->image))
		program_exec(plan->command, has_image);
	return EXIT_RUN_FAILED;
}

int main(int argc, char **argv)
{
	static struct job_plan plan;
	const char *mode = argc > 1 ? argv[1] : "";

	close(IMAGE_HELPER_FD);
	if (strcmp(mode, SANDBOX_EXEC_MODE) == 0 && argc >= 3)
		program_exec(argv + 2, false);
	if (strcmp(mode, REAPER_MODE) == 0 && argc == 3)
		return reaper_main(argv[2]);
	prctl(PR_SET_NAME, IMAGE_HELPER);
	if (strcmp(mode, "check") == 0)
		self_check_exit();
	if (strcmp(mode, SANDBOX_MODE) == 0 && argc >= 3)
		sandbox_init_main(argv[2], argv + 3);
	if (strcmp(mode, "sweep") == 0 && (argc == 3 || (argc == 4 && strcmp(argv[3], "low") == 0)))
		return cache_sweep_accounts(argv[2], argc == 4) ? EXIT_OK : EXIT_ERROR;
	if (argc >= 3 && !plan_read_arguments(&plan, argv + 2))
		return EXIT_RUN_FAILED;
	if (strcmp(mode, "run") == 0 && plan.command)
		supervise(&plan, NULL);
	if (strcmp(mode, "join") == 0 && (plan.image.reference || plan.image.overlays_upload))
		return join(&plan);
	if (strcmp(mode, "resolve") == 0 && plan.image.reference)
		return attempt_image_print_digest(&plan.image) ? EXIT_OK : EXIT_RUN_FAILED;
	report(IMAGE_HELPER " is started by witan; see " IMAGE_HELPER "(1)");
	return EXIT_USAGE;
}
