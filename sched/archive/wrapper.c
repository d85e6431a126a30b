/* The first process of a job that has files. */
#include "sched/archive/wrapper.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/proto/rpc.h"
#include "sched/archive/checkpoint.h"
#include "sched/archive/create.h"
#include "sched/archive/expected.h"
#include "sched/archive/extract.h"
#include "sched/archive/inputs.h"
#include "sched/archive/report.h"
#include "sched/keeper/os/interpreter.h"
#include "sched/proto/job_files.h"
#include "sched/proto/job_inputs.h"

#define FEED_BYTES (1u << 20)

/* Parallel steps take turns to unpack and to pack. Returns the descriptor that holds the lock. */
static int lock_workdir(void)
{
	const int fd = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd >= 0)
		(void)flock(fd, LOCK_EX);
	return fd;
}

static bool job_has_upload(void)
{
	return fcntl(FILES_UPLOAD_FD, F_GETFD) >= 0;
}

static bool unpack_files(void)
{
	const char *inputs = getenv(INPUTS_VARIABLE);

	return (!job_has_upload() || extract_upload(FILES_UPLOAD_FD)) &&
	       (!inputs || !inputs[0] || inputs_unpack(FILES_BUNDLE_FD, inputs));
}

static bool unpack_with_marker(void)
{
	const int fd = open(UNPACK_MARKER, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0)
		return report("cannot create " UNPACK_MARKER ": %s", strerror(errno));
	const bool ok =
		unpack_files() && (ftruncate(fd, 1) == 0 ||
				   report("cannot write " UNPACK_MARKER ": %s", strerror(errno)));
	close(fd);
	return ok;
}

static bool unpack(enum unpack_mode mode)
{
	struct stat marker;

	if (mode == UNPACK_NOTHING || mode == UNPACK_PRIVATE)
		return mode == UNPACK_NOTHING || unpack_files();
	const int lock = lock_workdir();
	const bool due =
		lstat(UNPACK_MARKER, &marker) == 0 ? marker.st_size == 0 : mode == UNPACK_SHARED;
	const bool ok = !due || unpack_with_marker();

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
static bool feed_input(int pipe_fd, pid_t command)
{
	struct signalfd_siginfo info;
	sigset_t exited;
	ssize_t n = 1;

	sigemptyset(&exited);
	sigaddset(&exited, SIGCHLD);
	struct pollfd fds[] = {{.fd = pipe_fd, .events = POLLOUT},
			       {.fd = signalfd(-1, &exited, SFD_CLOEXEC), .events = POLLIN}};

	(void)fcntl(pipe_fd, F_SETFL, O_NONBLOCK);
	while (n != 0) {
		if (poll(fds, 2, -1) > 0 && fds[1].revents &&
		    read(fds[1].fd, &info, sizeof(info)) > 0 &&
		    command_has_exited(command, WNOHANG))
			break;
		n = sendfile(pipe_fd, FILES_INPUT_FD, NULL, FEED_BYTES);
		if (n < 0 && errno != EAGAIN)
			return errno == EPIPE ||
			       report("cannot read the job's input: %s", strerror(errno));
	}
	return true;
}

/* Stores the wait status. */
static bool run_command(char **argv, bool has_input, int *status)
{
	int input[2] = {-1, -1};
	sigset_t all;

	/* The keeper signals every process of a job. This one has to outlast the command. */
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	sigaction(SIGCHLD, &(struct sigaction){.sa_flags = SA_NOCLDSTOP}, NULL);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	const pid_t child =
		has_input && pipe2(input, O_CLOEXEC) != 0 ? -1 : start_command(argv, input[0]);
	bool ok = child > 0 || report("cannot start %s: %s", argv[0], strerror(errno));

	if (input[0] >= 0) {
		close(input[0]);
		ok = ok && feed_input(input[1], child);
		close(input[1]);
	}
	return child > 0 && command_has_exited(child, 0) && waitpid(child, status, 0) == child &&
	       ok;
}

static bool save_results(struct bytes patterns, bool has_upload, bool *complete)
{
	struct uploaded_files uploaded;
	uint64_t changed_size = 0;

	uploaded_files_init(&uploaded);
	(void)lseek(FILES_RESULTS_FD, RESULTS_HEADER_SIZE, SEEK_SET);
	const bool ok =
		(!has_upload || uploaded_files_compare(&uploaded, FILES_UPLOAD_FD, patterns)) &&
		create_results(FILES_RESULTS_FD, patterns, &uploaded, &changed_size, complete);

	uploaded_files_fini(&uploaded);
	return ok && (create_results_header(FILES_RESULTS_FD, changed_size) ||
		      report("cannot save the result files: %s", strerror(errno)));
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

int wrapper_run(const char *plan, char **argv)
{
	const char *checkpoint =
		fcntl(FILES_SAVE_FD, F_GETFD) >= 0 ? getenv(CHECKPOINT_VARIABLE) : NULL;

	if (strlen(plan) < 2 || !expected_files_verify() || !unpack((enum unpack_mode)plan[0]) ||
	    (checkpoint && !checkpoint_restore(FILES_RESTORE_FD, checkpoint)))
		return EXIT_RUN_FAILED;
	const bool has_input = plan[1] == 'i';
	const char *patterns = plan + 2;
	bool complete = true;
	int status = 0;

	if (!has_input && !patterns[0] && !checkpoint)
		exec_command(argv);
	bool ok = run_command(argv, has_input, &status);
	const bool is_stopping = was_terminated();

	if (patterns[0] && is_stopping && has_children()) {
		/* Save now too, in case one of them stays until SIGKILL. */
		const int lock = lock_workdir();

		(void)save_results(bytes_str(patterns), job_has_upload(), &(bool){true});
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
		if (!save_results(bytes_str(patterns), job_has_upload(), &complete)) {
			(void)!ftruncate(FILES_RESULTS_FD, 0);
			ok = false;
		}
	}
	if (WIFSIGNALED(status)) {
		die_by(WTERMSIG(status));
		return 128 + WTERMSIG(status);
	}
	return (ok && complete) || status != 0 ? WEXITSTATUS(status) : EXIT_RUN_FAILED;
}
