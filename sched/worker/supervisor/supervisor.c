/* The order of an attempt's steps: prepare, run, save, clean up. */
#include "sched/worker/supervisor/supervisor.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/proto/rpc.h"
#include "sched/worker/image/id_range.h"
#include "sched/worker/image/upload_overlay.h"
#include "sched/worker/os/supervisor_status.h"
#include "sched/worker/report/report.h"
#include "sched/worker/supervisor/descendants.h"
#include "sched/worker/supervisor/kept_directory.h"

/* For the removal of the container's root, which holds up the job's end and its parallel steps. */
#define CLEANUP_LIMIT         ((struct timeval){.tv_sec = 2})
#define STOPPED_CLEANUP_LIMIT ((struct timeval){.tv_usec = 200000})
#define STATUS_FAILED         W_EXITCODE(EXIT_RUN_FAILED, 0)
#define STATUS_TERMINATED     W_EXITCODE(128 + SIGTERM, 0)

static volatile sig_atomic_t final_status;

/* End as a process with this wait status did. */
[[noreturn]] static void exit_like(int status)
{
	sigset_t others;

	if (WIFEXITED(status))
		_exit(WEXITSTATUS(status));
	sigfillset(&others);
	sigdelset(&others, WTERMSIG(status));
	prctl(PR_SET_DUMPABLE, 0);
	signal(WTERMSIG(status), SIG_DFL);
	sigprocmask(SIG_SETMASK, &others, NULL);
	raise(WTERMSIG(status));
	_exit(128 + WTERMSIG(status));
}

static void handle_cleanup_timeout(int number)
{
	(void)number;
	exit_like(final_status);
}

/* SIGKILL would replace the command's status. The keeper or the launcher removes what is left. */
static void limit_cleanup(int status, struct timeval limit)
{
	sigset_t timer;

	final_status = status;
	sigaction(SIGALRM, &(struct sigaction){.sa_handler = handle_cleanup_timeout}, NULL);
	sigemptyset(&timer);
	sigaddset(&timer, SIGALRM);
	sigprocmask(SIG_UNBLOCK, &timer, NULL);
	setitimer(ITIMER_REAL, &(struct itimerval){.it_value = limit}, NULL);
}

static bool was_ended_by_warning(struct command_end end)
{
	return end.cause == STOP_WARNED && WIFSIGNALED(end.status);
}

/* It may have left half a checkpoint. */
static bool was_killed(struct command_end end)
{
	return WIFSIGNALED(end.status) && WTERMSIG(end.status) == SIGKILL;
}

/* Tells the keeper what the archive lacks, and whether the files have to stay. Returns whether every
 * file could be saved. With `may_keep`, the directory stays as cache if a required path was missed. */
static bool save_results(const struct file_steps *files, bool is_final, bool are_files_whole,
			 bool may_keep)
{
	struct output_gaps gaps = {.is_incomplete = !are_files_whole};

	supervisor_status_set_packing(PACKING_DUE);
	const enum save_outcome outcome = files->save_results(is_final, &gaps);

	gaps.is_incomplete |= outcome != SAVED_ALL;
	supervisor_status_set_gaps(gaps);
	if (outcome != SAVED_NOTHING)
		supervisor_status_set_packing(PACKING_DONE);
	else if (is_final)
		supervisor_status_set_packing(PACKING_FAILED);
	if (may_keep && outcome != SAVED_NOTHING && output_gaps_have_path(gaps))
		supervisor_status_set_cached_bytes(kept_directory_measure());
	return outcome == SAVED_ALL;
}

/* A process that writes the checkpoint or the results may outlast the command, such as a shell. */
static void await_descendants(const struct job_plan *plan, const struct file_steps *files,
			      struct command_end end)
{
	if (!descendants_remain())
		return;
	/* A command without a handler has not passed its warning on. */
	if (was_ended_by_warning(end))
		descendants_signal(plan->warn_signal);
	if (files && plan->files.download.len > 0) /* in case one of them stays until SIGKILL */
		(void)save_results(files, false, false, false);
	while (wait(NULL) > 0)
		continue;
}

/* It saves no checkpoint, which may be half written. */
[[noreturn]] static void pack_after_kill(const struct job_plan *plan,
					 const struct file_steps *files)
{
	prctl(PR_SET_NAME, "witan-job");
	id_range_enter();
	report("warning: the job was killed, so its result files may be unfinished");
	if (plan->image.reference)
		attempt_image_remove_abandoned(&plan->image);
	if (plan->image.overlays_upload)
		upload_overlay_enter_changes();
	files->allow_deletion(NULL);
	if (!files->resume(plan) ||
	    !save_results(files, true, false, plan->files.may_keep_directory))
		_exit(EXIT_RUN_FAILED);
	_exit(EXIT_OK);
}

/* The whole of a packing job. Its own workdir is empty, so it asks neither for a packer nor that the
 * workdir stay. The director fails it for any gaps. */
[[noreturn]] static void pack_kept_directory(const struct job_plan *plan,
					     const struct file_steps *files)
{
	struct output_gaps gaps = {0};
	struct kept_directory directory;

	prctl(PR_SET_NAME, "witan-job");
	id_range_enter();
	if (!kept_directory_enter(plan->files.source, &directory) || !files->resume(plan))
		_exit(EXIT_ERROR);
	const enum save_outcome outcome = files->save_results(true, &gaps);

	if (outcome == SAVED_NOTHING || !kept_directory_remains(&directory)) {
		(void)!ftruncate(FILES_RESULTS_FD, 0);
		_exit(EXIT_ERROR);
	}
	gaps.is_incomplete |= outcome != SAVED_ALL;
	supervisor_status_set_gaps(gaps);
	_exit(EXIT_OK);
}

/* Returns the wait status to end with. */
static int finish(const struct job_plan *plan, const struct file_steps *files,
		  struct attempt_image *image, struct command_end end)
{
	const bool saves_checkpoint = plan->files.checkpoint && end.cause != STOP_EXITED;
	bool are_files_whole = true;

	if (end.cause == STOP_WARNED)
		command_expect_checkpoint(plan);
	if (was_ended_by_warning(end))
		report("the warning before the timeout has ended the command");
	if (saves_checkpoint || end.cause == STOP_TERMINATED || was_ended_by_warning(end))
		await_descendants(plan, files, end);
	if (end.cause == STOP_EXITED && files && plan->files.download.len > 0)
		are_files_whole = writers_await(plan->files.download, files->list_results,
						plan->files.kill_after_ms);
	/* The keeper would kill them next, but they must not see their root disappear or their input end. */
	if (plan->image.reference || plan->image.overlays_upload || end.holds_input)
		descendants_kill();
	if (!files)
		return end.status;
	files->allow_deletion(image);
	if (saves_checkpoint && was_killed(end))
		report("no checkpoint was saved, because the command was killed");
	else if (saves_checkpoint)
		files->save_checkpoint();
	const bool has_all_results =
		plan->files.download.len == 0 ||
		save_results(files, true, are_files_whole,
			     plan->files.may_keep_directory && !saves_checkpoint);

	if (WIFSIGNALED(end.status) && WTERMSIG(end.status) == FILES_DAMAGE_SIGNAL)
		return W_EXITCODE(128 + FILES_DAMAGE_SIGNAL, 0);
	if (end.status == 0 && end.cause == STOP_WARNED)
		return STATUS_TERMINATED;
	if (end.status != 0 || has_all_results)
		return end.status;
	supervisor_status_set_data_loss(DATA_LOSS_RESULTS);
	return STATUS_FAILED;
}

void supervise(const struct job_plan *plan, const struct file_steps *files)
{
	struct command_end end = {.status = STATUS_FAILED, .cause = STOP_EXITED};
	struct attempt_image *image = NULL;
	/* If it is killed, an earlier attempt's archive stands in, which no half-written file may replace. */
	const bool is_resumed =
		files && plan->files.checkpoint && fcntl(FILES_RESTORE_FD, F_GETFD) >= 0;

	supervisor_status_attach();
	if (files && plan->files.source)
		pack_kept_directory(plan, files);
	if (files && plan->files.only_packs)
		pack_after_kill(plan, files);
	report_hints_init();
	if (plan->image.reference)
		id_range_enter(); /* an earlier step may have left files of other users */
	if (files && !files->prepare(plan)) {
		const bool is_damaged = report_has_seen_damage();
		const bool lacks_room = report_has_seen_full_disk();

		if (is_damaged || lacks_room)
			supervisor_status_set_fault(lacks_room ? START_FAULT_NO_ROOM
							       : START_FAULT_DAMAGED_FILES);
		exit_like(is_damaged || lacks_room ? W_EXITCODE(0, FILES_DAMAGE_SIGNAL)
						   : STATUS_FAILED);
	}
	if (!plan_has_later_steps(plan) && !plan->warn_signal && !plan->input_session &&
	    !plan->check)
		command_exec(plan, NULL);
	if (plan->image.reference) {
		/* This name tells `job signal` that the children are the tools of a pull. */
		prctl(PR_SET_NAME, plan->image.overlays_upload ? IMAGE_PULL_NAME : IMAGE_HELPER);
		image = attempt_image_prepare(&plan->image);
	}
	prctl(PR_SET_NAME, "witan-job");
	if (files && plan->files.download.len > 0 && !is_resumed)
		supervisor_status_set_packing(PACKING_DUE);
	if (image || !plan->image.reference)
		end = command_run(plan, image,
				  files && plan->files.has_stdin ? files->read_stdin : NULL);
	if (end.cause == STOP_EXITED)
		supervisor_status_set_progress(COMMAND_ENDED);
	if (end.cause == STOP_WARNED && plan->files.checkpoint)
		supervisor_status_set_progress(COMMAND_TIMED_OUT);
	if (end.cause == STOP_INPUT_FAILED) { /* what it has made of half its input is no result */
		supervisor_status_set_packing(PACKING_DONE);
		supervisor_status_set_data_loss(DATA_LOSS_INPUT);
	}
	if (image)
		attempt_image_refuse_joins(image);
	else
		id_range_enter(); /* for the results of a container below a terminal's helper */
	const int status =
		end.cause == STOP_INPUT_FAILED ? STATUS_FAILED : finish(plan, files, image, end);

	if (status != 0)
		report_hints_print();
	if (plan->image.is_swept)
		limit_cleanup(status,
			      end.cause == STOP_EXITED ? CLEANUP_LIMIT : STOPPED_CLEANUP_LIMIT);
	if (image)
		attempt_image_remove(image);
	upload_overlay_release();
	exit_like(status);
}
