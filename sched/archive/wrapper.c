/* The first process of a job that has files. */
#include "sched/archive/wrapper.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/proto/rpc.h"
#include "sched/archive/checkpoint.h"
#include "sched/archive/create.h"
#include "sched/archive/descendants.h"
#include "sched/archive/extract.h"
#include "sched/archive/inputs.h"
#include "sched/archive/report.h"
#include "sched/archive/tree_extract.h"
#include "sched/archive/verified_file.h"
#include "sched/keeper/os/interpreter.h"
#include "sched/proto/job_files.h"
#include "sched/proto/job_inputs.h"

/* What the job was submitted with. */
struct submitted_files {
	struct blob_id upload_id, input_id;
	bool has_upload;
	bool is_tree;
	struct verified_file *archive; /* the upload, unless it is a tree; opened on first use */
	struct verified_file *input;
	const char *inputs; /* the value of INPUTS_VARIABLE, or NULL without any */
};

static bool parse_id(struct bytes text, struct blob_id *out)
{
	return bytes_equal(text, BYTES("-")) || blob_id_parse(text, out) == OK ||
	       report(FILES_HASHES_VARIABLE " is malformed");
}

/* Under the launcher the ids are signed, but the node's user has supplied the descriptors. */
static bool find_submitted_files(struct submitted_files *files, bool has_input)
{
	const char *hashes = getenv(FILES_HASHES_VARIABLE);
	const char *expected = hashes ? hashes : getenv(FILES_EXPECTED_VARIABLE);
	const char *inputs = getenv(INPUTS_VARIABLE);
	struct bytes rest;

	*files = (struct submitted_files){.has_upload = fcntl(FILES_UPLOAD_FD, F_GETFD) >= 0,
					  .is_tree = tree_is_offered(FILES_UPLOAD_FD),
					  .inputs = inputs && inputs[0] ? inputs : NULL};
	if (expected) {
		if (!parse_id(bytes_split(bytes_str(expected), ' ', &rest), &files->upload_id) ||
		    !parse_id(bytes_split(rest, ' ', &rest), &files->input_id))
			return false;
		files->has_upload = files->upload_id.size > 0;
		files->is_tree = files->upload_id.parts_size > 0;
		tree_expect(&files->upload_id);
	}
	if (has_input)
		files->input =
			verified_file_open(FILES_INPUT_FD, &files->input_id, "standard input");
	return !has_input || files->input;
}

static bool open_archive(struct submitted_files *files)
{
	if (!files->archive)
		files->archive = verified_file_open(FILES_UPLOAD_FD, &files->upload_id, "upload");
	return files->archive != NULL;
}

/* Parallel steps take turns to unpack and to pack. Returns the descriptor that holds the lock. */
static int lock_workdir(void)
{
	const int fd = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd >= 0)
		(void)flock(fd, LOCK_EX);
	return fd;
}

static bool unpack_upload(struct submitted_files *files)
{
	if (files->is_tree) {
		const struct tree *tree = tree_receive(FILES_UPLOAD_FD);
		const bool ok = tree && tree_extract(tree);

		tree_close_packs();
		return ok;
	}
	return open_archive(files) &&
	       extract_stream(&(struct extract_source){.read = verified_file_read_archive,
						       .context = files->archive});
}

static bool unpack_files(struct submitted_files *files)
{
	return (!files->has_upload || unpack_upload(files)) &&
	       (!files->inputs || inputs_unpack(FILES_BUNDLE_FD, files->inputs));
}

static bool unpack_with_marker(struct submitted_files *files)
{
	const int fd = open(UNPACK_MARKER, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0)
		return report("cannot create " UNPACK_MARKER ": %s", strerror(errno));
	const bool ok = unpack_files(files) &&
			(ftruncate(fd, 1) == 0 ||
			 report("cannot write " UNPACK_MARKER ": %s", strerror(errno)));
	close(fd);
	return ok;
}

static bool unpack(struct submitted_files *files, enum unpack_mode mode)
{
	struct stat marker;

	if (mode == UNPACK_NOTHING || mode == UNPACK_PRIVATE)
		return mode == UNPACK_NOTHING || unpack_files(files);
	const int lock = lock_workdir();
	const bool due =
		lstat(UNPACK_MARKER, &marker) == 0 ? marker.st_size == 0 : mode == UNPACK_SHARED;
	const bool ok = !due || unpack_with_marker(files);

	if (lock >= 0)
		close(lock);
	return ok;
}

static _Noreturn void exec_command(char **argv)
{
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	close(FILES_UPLOAD_FD);
	close(FILES_INPUT_FD);
	close(FILES_RESULTS_FD);
	close(FILES_BUNDLE_FD);
	close(FILES_RESTORE_FD);
	close(FILES_SAVE_FD);
	unsetenv(CHECKPOINT_VARIABLE);
	unsetenv(INPUTS_VARIABLE);
	unsetenv(FILES_EXPECTED_VARIABLE);
	unsetenv(FILES_HASHES_VARIABLE);
	unsetenv(FILES_VARIABLE);
	execvp(argv[0], argv);
	const int errnum = errno;
	const bool is_local = argv[0][0] != '/' && strchr(argv[0], '/');
	struct interpreter_fault fault;

	report("%s: %s%s", argv[0],
	       interpreter_find_fault(argv[0], getenv("PATH"), &fault)
		       ? interpreter_describe(&fault).s
		       : strerror(errnum),
	       is_local && access(argv[0], F_OK) != 0 ? "; to send it with the job, use --upload"
						      : "");
	_exit(errnum == ENOENT ? 127 : 126);
}

static pid_t start_command(char **argv, int input_fd)
{
	const pid_t parent = getpid(), child = fork();

	if (child != 0)
		return child;
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent ||
	    (input_fd >= 0 && dup2(input_fd, STDIN_FILENO) < 0))
		_exit(EXIT_RUN_FAILED);
	exec_command(argv);
}

/* Reap the adopted processes that have exited, but not the command. `options`: 0 or WNOHANG. */
static bool command_has_exited(pid_t command, int options)
{
	for (;;) {
		siginfo_t info = {0};

		if (waitid(P_ALL, 0, &info, WEXITED | WNOWAIT | options) != 0 ||
		    info.si_pid == command)
			return true;
		if (info.si_pid == 0)
			return false;
		waitpid(info.si_pid, NULL, 0);
	}
}

/* Whether the keeper has sent SIGTERM. Consumes the signal. */
static bool was_terminated(void)
{
	sigset_t term;
	siginfo_t info;

	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	return sigtimedwait(&term, &info, &(struct timespec){0}) == SIGTERM &&
	       info.si_pid == getppid();
}

static bool has_children(void)
{
	siginfo_t info;

	return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

/* Copy until the input ends, or the command closes it or exits. The command gets a pipe because its
 * user could not reopen the cached file as /dev/stdin. */
static bool feed_input(struct verified_file *input, int pipe_fd, pid_t command)
{
	struct signalfd_siginfo info;
	const void *data = NULL;
	sigset_t exited;
	ssize_t len = 0;

	sigemptyset(&exited);
	sigaddset(&exited, SIGCHLD);
	struct pollfd fds[] = {{.fd = pipe_fd, .events = POLLOUT},
			       {.fd = signalfd(-1, &exited, SFD_CLOEXEC), .events = POLLIN}};

	(void)fcntl(pipe_fd, F_SETFL, O_NONBLOCK);
	while (len > 0 || (len = verified_file_read(input, &data)) > 0) {
		if (poll(fds, 2, -1) > 0 && fds[1].revents &&
		    read(fds[1].fd, &info, sizeof(info)) > 0 &&
		    command_has_exited(command, WNOHANG))
			return true;
		const ssize_t written = write(pipe_fd, data, (size_t)len);

		if (written < 0 && errno != EAGAIN)
			return errno == EPIPE ||
			       report("cannot pass on the job's input: %s", strerror(errno));
		if (written > 0) {
			data = (const uint8_t *)data + written;
			len -= written;
		}
	}
	return len == 0;
}

/* No process may see the end of an input that is incomplete, so the pipe stays open until all are gone. */
static _Noreturn void abandon_command(pid_t command)
{
	descendants_kill(command);
	exit(EXIT_RUN_FAILED);
}

/* Stores the wait status. */
static bool run_command(char **argv, struct verified_file *input, int *status)
{
	int fds[2] = {-1, -1};
	sigset_t all;

	/* The keeper signals every process of a job. This one has to outlast the command. */
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	sigaction(SIGCHLD, &(struct sigaction){.sa_flags = SA_NOCLDSTOP}, NULL);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	const pid_t child = input && pipe2(fds, O_CLOEXEC) != 0 ? -1 : start_command(argv, fds[0]);

	if (child < 0)
		return report("cannot start %s: %s", argv[0], strerror(errno));
	if (input) {
		close(fds[0]);
		if (!feed_input(input, fds[1], child))
			abandon_command(child);
		close(fds[1]);
	}
	return command_has_exited(child, 0) && waitpid(child, status, 0) == child;
}

static bool compare_upload(struct submitted_files *files, struct bytes patterns,
			   struct uploaded_files *out)
{
	if (!files->is_tree)
		return open_archive(files) && uploaded_files_compare(out, files->archive, patterns);
	const struct tree *tree = tree_receive(FILES_UPLOAD_FD);

	if (tree)
		uploaded_files_compare_tree(out, tree, patterns);
	return tree != NULL;
}

static bool compare_files(struct submitted_files *files, struct bytes patterns,
			  struct uploaded_files *out)
{
	if (files->has_upload && !compare_upload(files, patterns, out))
		return false;
	if (!files->inputs || !job_inputs_may_match(patterns))
		return true;
	return inputs_compare(FILES_BUNDLE_FD, files->inputs, patterns, out);
}

static bool save_results(struct submitted_files *files, struct bytes patterns, bool *complete)
{
	struct results_writer *writer = results_writer_open(FILES_RESULTS_FD);
	struct uploaded_files uploaded;
	uint64_t changed_size = 0;

	uploaded_files_init(&uploaded);
	const bool is_compared = compare_files(files, patterns, &uploaded);
	bool ok = create_results(writer, patterns, &uploaded, &changed_size, complete);

	if (!is_compared) /* no reason to discard the job's work */
		*complete = report(
			"the results are saved, but may include files that the job did not change");
	if (ok && !results_writer_finish(writer, changed_size, patterns))
		ok = report("cannot save the result files: %s", strerror(errno));
	uploaded_files_fini(&uploaded);
	results_writer_close(writer);
	return ok;
}

static void die_by(int signal_number)
{
	sigset_t only;

	sigemptyset(&only);
	sigaddset(&only, signal_number);
	prctl(PR_SET_DUMPABLE, 0);
	signal(signal_number, SIG_DFL);
	raise(signal_number);
	sigprocmask(SIG_UNBLOCK, &only, NULL);
}

static int fail_before_command(void)
{
	if (getenv(FILES_HASHES_VARIABLE) && report_has_seen_damage())
		die_by(FILES_DAMAGE_SIGNAL);
	return EXIT_RUN_FAILED;
}

int wrapper_run(const char *plan, char **argv)
{
	const char *checkpoint =
		fcntl(FILES_SAVE_FD, F_GETFD) >= 0 ? getenv(CHECKPOINT_VARIABLE) : NULL;
	static struct submitted_files files; /* lasts until the process ends */

	if (strlen(plan) < 2)
		return EXIT_RUN_FAILED;
	if (!find_submitted_files(&files, plan[1] == 'i') ||
	    !unpack(&files, (enum unpack_mode)plan[0]) ||
	    (checkpoint && !checkpoint_restore(FILES_RESTORE_FD, checkpoint)))
		return fail_before_command();
	const char *patterns = plan + 2;
	bool complete = true;
	int status = 0;

	if (!files.input && !patterns[0] && !checkpoint)
		exec_command(argv);
	bool ok = run_command(argv, files.input, &status);
	const bool is_stopping = was_terminated();

	if (patterns[0] && is_stopping && has_children()) {
		/* Save now too, in case one of them stays until SIGKILL. */
		const int lock = lock_workdir();

		(void)save_results(&files, bytes_str(patterns), &(bool){true});
		close(lock);
		while (wait(NULL) > 0)
			;
		(void)!ftruncate(FILES_RESULTS_FD, 0);
	}
	if (checkpoint && is_stopping) {
		/* The process that writes it may outlast the command, such as a shell. */
		while (wait(NULL) > 0)
			;
		checkpoint_save(FILES_SAVE_FD, checkpoint);
	}
	if (patterns[0]) {
		/* Held until exit, so the step that ends last has the latest results. */
		(void)lock_workdir();
		if (!save_results(&files, bytes_str(patterns), &complete)) {
			(void)!ftruncate(FILES_RESULTS_FD, 0);
			ok = false;
		}
	}
	if (WIFSIGNALED(status)) {
		if (WTERMSIG(status) != FILES_DAMAGE_SIGNAL)
			die_by(WTERMSIG(status));
		return 128 + WTERMSIG(status);
	}
	return (ok && complete) || status != 0 ? WEXITSTATUS(status) : EXIT_RUN_FAILED;
}
