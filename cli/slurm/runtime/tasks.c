/* Starts tasks and relays their input, output, signals and exit statuses. */
#include "cli/slurm/runtime/tasks.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utmp.h>

#include "cli/base/clock.h"
#include "cli/slurm/mpi/pmix_host.h"
#include "cli/slurm/mpi/task_mpi.h"
#include "cli/slurm/options/values.h"
#include "cli/slurm/runtime/job_log.h"
#include "cli/slurm/runtime/process.h"
#include "cli/slurm/runtime/script_signal.h"
#include "cli/slurm/runtime/task_input.h"
#include "core/os/fd.h"
#include "core/proto/resource_set.h"

/* A filter, as in `exec > >(tee log)`, ends after its task. A daemon never does. */
#define OUTPUT_WAIT_MS 5000
#define LATE_BYTES_MAX (16u << 20) /* for which a slow reader extends that time */
#define TERMINAL_BYTES (256 << 10) /* more than a terminal buffers; FIONREAD reports only a part */
/* The signals, srun, three streams for each task, and those of task_mpi. */
#define POLLED_COUNT(tasks) (3 + 4 * (nfds_t)(tasks))

struct task {
	pid_t pid;          /* also its process group; 0 if it could not start */
	struct pollfd *fds; /* of its three standard streams; -1 once closed */
	uint64_t input_written;
	bool has_ended;
};

struct tasks {
	struct slurm_connection *srun;
	struct slurm_step step;
	struct task_mpi mpi;
	struct task *items;
	uint32_t running;
	int64_t output_deadline_ms; /* once no task runs */
	struct task_input input;
	size_t late_bytes; /* of output, since the last task ended */
	bool is_terminating, was_signalled;
	bool owes_input_taken; /* srun sends the next chunk only after SLURM_INPUT_TAKEN */
};

static void close_stream(struct pollfd *stream)
{
	fd_close(stream->fd);
	stream->fd = -1;
}

/* HIP applies CUDA's variable to the GPUs that ROCm's leaves. */
static void select_gpus(const struct slurm_step *step, uint32_t index)
{
	const char *variable =
		getenv("ROCR_VISIBLE_DEVICES") ? "ROCR_VISIBLE_DEVICES" : "CUDA_VISIBLE_DEVICES";
	const struct words all = words_split(getenv(variable), ",");
	const struct words numbers = words_split(getenv("SLURM_JOB_GPUS"), ",");
	const char *binding = getenv("SLURM_GPU_BIND");
	struct words chosen = {0}, positions = {0}, step_numbers = {0};
	uint32_t in_job[RESOURCE_DEVICES_MAX], visible = 0;
	uint64_t mask = UINT64_MAX;

	if (all.count == 0)
		return;
	for (uint32_t i = 0; i < MIN(all.count, RESOURCE_DEVICES_MAX); i++)
		if (!(step->hidden_gpus >> i & 1))
			in_job[visible++] = i;
	if (!binding && step->gpus_per_task > 0)
		binding = slurm_printf("per_task:%u", step->gpus_per_task);
	(void)slurm_bind_gpus(binding, index, MAX(visible, 1), &mask);
	for (uint32_t i = 0; i < visible; i++) {
		if (in_job[i] < numbers.count)
			words_add(&step_numbers, numbers.items[in_job[i]]);
		if (!(mask >> i & 1))
			continue;
		if (chosen.count == 0)
			slurm_set_number(SLURM_FIRST_GPU_VARIABLE, in_job[i]);
		words_add(&positions, slurm_decimal(chosen.count));
		words_add(&chosen, all.items[in_job[i]]);
	}
	slurm_set_variable("SLURM_STEP_GPUS", visible ? words_join(&step_numbers, ",") : NULL);
	slurm_set_variable("CUDA_VISIBLE_DEVICES", words_join(&positions, ","));
	if (slurm_has_own_hip_variable())
		slurm_set_variable("HIP_VISIBLE_DEVICES", words_join(&positions, ","));
	slurm_set_variable(variable, words_join(&chosen, ","));
	slurm_set_number("SLURM_GPUS_ON_NODE", visible);
}

/* Programs write each line at once to a terminal. If none is left, `ends` stays as it is. */
static void open_terminal(int ends[2], bool is_raw)
{
	struct termios raw = {0};

	cfmakeraw(&raw);
	if (openpty(&ends[0], &ends[1], NULL, is_raw ? &raw : NULL, NULL) != 0)
		return;
	for (int i = 0; i < 2; i++)
		(void)fcntl(ends[i], F_SETFD, FD_CLOEXEC);
}

static void resize(int fd, uint32_t size)
{
	(void)ioctl(fd, TIOCSWINSZ,
		    &(struct winsize){.ws_row = (uint16_t)(size >> 16), .ws_col = (uint16_t)size});
}

static bool is_interactive(const struct slurm_step *step, uint32_t index)
{
	return step->terminal_size > 0 && slurm_step_rank(step, index) == 0;
}

[[noreturn]] static void become_task(const struct slurm_step *step, uint32_t index, int pipes[3][2])
{
	for (int fd = 0; fd < 3; fd++)
		dup2(pipes[fd][fd > 0], fd);
	if (!is_interactive(step, index))
		setpgid(0, 0);
	else if (login_tty(pipes[STDOUT_FILENO][1]) != 0)
		_exit(slurm_fail("cannot open a terminal on %s", getenv("SLURMD_NODENAME")));
	slurm_set_number("SLURM_PROCID", slurm_step_rank(step, index));
	slurm_set_number("SLURM_LOCALID", index);
	slurm_set_number("SLURM_TASK_PID", (uint64_t)getpid());
	select_gpus(step, index);
	if (chdir(step->directory) != 0)
		_exit(slurm_fail("cannot change to %s on %s: %s", step->directory,
				 getenv("SLURMD_NODENAME"), strerror(errno)));
	slurm_exec(&step->command, &step->rlimits);
}

static void report(struct tasks *t, uint32_t index, const char *line)
{
	(void)slurm_send(t->srun, SLURM_STDERR, slurm_step_rank(&t->step, index), bytes_str(line));
}

static void report_exit(struct tasks *t, uint32_t index, int status)
{
	uint8_t body[4];

	put_u32(body, (uint32_t)status);
	t->items[index].has_ended = true;
	t->running--;
	close_stream(&t->items[index].fds[STDIN_FILENO]);
	(void)slurm_send(t->srun, SLURM_EXIT, slurm_step_rank(&t->step, index),
			 bytes_of(body, sizeof(body)));
	t->output_deadline_ms = monotonic_ms() + OUTPUT_WAIT_MS;
}

static void start_task(struct tasks *t, uint32_t index)
{
	const uint32_t rank = slurm_step_rank(&t->step, index);
	int pipes[3][2] = {{-1, -1}, {-1, -1}, {-1, -1}};
	struct task *task = &t->items[index];
	bool ok = true;

	if (t->step.is_unbuffered)
		open_terminal(pipes[STDOUT_FILENO], !is_interactive(&t->step, index));
	if (is_interactive(&t->step, index)) {
		resize(pipes[STDOUT_FILENO][0], t->step.terminal_size);
		for (int end = 0; end < 2; end++)
			pipes[STDIN_FILENO][end] =
				fcntl(pipes[STDOUT_FILENO][1 - end], F_DUPFD_CLOEXEC, 0);
	}
	for (int fd = 0; ok && fd < 3; fd++)
		ok = pipes[fd][0] >= 0 || pipe2(pipes[fd], O_CLOEXEC) == 0;
	const pid_t pid = ok ? task_mpi_fork(&t->mpi, index) : -1;
	const int error = errno;

	if (pid == 0)
		become_task(&t->step, index, pipes);
	for (int fd = 0; fd < 3; fd++) {
		task->fds[fd] =
			(struct pollfd){.fd = pipes[fd][fd == 0], .events = fd > 0 ? POLLIN : 0};
		if (task->fds[fd].fd < 0)
			continue;
		close(pipes[fd][fd > 0]);
		(void)fcntl(task->fds[fd].fd, F_SETFL, O_NONBLOCK);
	}
	if (t->step.input_task != SLURM_ALL_TASKS && t->step.input_task != rank)
		close_stream(&task->fds[STDIN_FILENO]);
	t->running++;
	if (pid > 0) {
		task->pid = pid;
		if (!is_interactive(&t->step, index)) /* a group leader cannot start a session */
			setpgid(pid, pid);
		return;
	}
	report(t, index, slurm_printf("srun: error: cannot start the task: %s\n", strerror(error)));
	report_exit(t, index, W_EXITCODE(1, 0));
}

static void signal_tasks(struct tasks *t, int number)
{
	t->was_signalled = true;
	for (uint32_t i = 0; i < t->step.task_count; i++)
		if (t->items[i].pid > 0)
			kill(-t->items[i].pid, number);
}

/* Returns the number of bytes relayed. */
static size_t relay_output(struct tasks *t, uint32_t index, int fd)
{
	struct pollfd *stream = &t->items[index].fds[fd];
	uint8_t data[SLURM_CHUNK_SIZE];
	const ssize_t result = read(stream->fd, data, sizeof(data));
	const size_t len = (size_t)MAX(result, 0);

	if (result < 0 && errno != EIO) /* that is the end of a terminal */
		return 0;
	if (len == 0)
		close_stream(stream);
	const int64_t start_ms = monotonic_ms();

	(void)slurm_send(t->srun, fd == STDOUT_FILENO ? SLURM_STDOUT : SLURM_STDERR,
			 slurm_step_rank(&t->step, index), bytes_of(data, len));
	t->late_bytes += t->running == 0 ? len : 0;
	if (t->late_bytes < LATE_BYTES_MAX)
		t->output_deadline_ms += monotonic_ms() - start_ms;
	return len;
}

/* Only what is in the pipes now: a background process may write for ever. */
static void drain_output(struct tasks *t, uint32_t index)
{
	for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++) {
		int left = TERMINAL_BYTES;

		if (!isatty(t->items[index].fds[fd].fd))
			(void)ioctl(t->items[index].fds[fd].fd, FIONREAD, &left);
		for (size_t len = 1; left > 0 && len > 0; left -= (int)len)
			len = relay_output(t, index, fd);
	}
}

/* Ended tasks are not reaped, so that the ids of their process groups cannot be reused. */
static void report_ended_tasks(struct tasks *t)
{
	for (uint32_t i = 0; i < t->step.task_count; i++) {
		siginfo_t info = {0};

		if (t->items[i].has_ended ||
		    waitid(P_PID, (id_t)t->items[i].pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
		    info.si_pid == 0)
			continue;
		drain_output(t, i);
		task_mpi_serve(&t->mpi, i);
		/* A rank that leaves on request must not cut short another that saves its work. */
		if (t->is_terminating || (t->was_signalled && info.si_status == 0))
			task_mpi_report(&t->mpi, slurm_step_rank(&t->step, i), SLURM_MPI_FINALIZE,
					0);
		report_exit(t, i,
			    info.si_code == CLD_EXITED ? W_EXITCODE(info.si_status, 0)
						       : info.si_status);
	}
}

static void write_task_input(const struct task_input *input, struct task *task)
{
	struct pollfd *stream = &task->fds[STDIN_FILENO];
	const struct bytes data = task_input_peek(input, task->input_written);

	if (data.len > 0) {
		const ssize_t len = write(stream->fd, data.data, data.len);

		task->input_written += (uint64_t)MAX(len, 0);
	}
	const bool is_behind = task->input_written < input->end;

	stream->events = is_behind ? POLLOUT : 0;
	if ((stream->revents & (POLLERR | POLLHUP)) || (input->is_complete && !is_behind))
		close_stream(stream);
}

static void write_input(struct tasks *t)
{
	uint64_t slowest = t->input.end;

	for (uint32_t i = 0; i < t->step.task_count; i++) {
		struct task *task = &t->items[i];

		if (task->fds[STDIN_FILENO].fd >= 0)
			write_task_input(&t->input, task);
		if (task->fds[STDIN_FILENO].fd >= 0)
			slowest = MIN(slowest, task->input_written);
	}
	t->input.start = slowest;
	if (t->owes_input_taken && task_input_has_room(&t->input)) {
		t->owes_input_taken = false;
		(void)slurm_send(t->srun, SLURM_INPUT_TAKEN, 0, BYTES(""));
	}
}

static void handle_message(struct tasks *t, const struct slurm_message *message)
{
	/* When the job is terminated, the tasks get their SIGTERM from the keeper. */
	if (message->type == SLURM_SIGNAL && !(t->is_terminating && message->number == SIGTERM))
		signal_tasks(t, (int)message->number);
	if (message->type == SLURM_RESIZE)
		resize(t->items[0].fds[STDOUT_FILENO].fd, message->number);
	if (message->type == SLURM_GATHERED)
		task_mpi_receive_gathered(&t->mpi, message->body);
	if (message->type != SLURM_INPUT)
		return;
	if (!task_input_add(&t->input, message->body))
		slurm_close(t->srun);
	t->owes_input_taken = !t->input.is_complete;
}

/* From scancel, instead of a step. */
static void relay_signal(const struct slurm_message *message, pid_t script)
{
	struct slurm_signal decoded;

	if (script > 0 && bytes_equal(message->body, BYTES(SLURM_SIGNAL_FULL)) &&
	    slurm_signal_decode((int)message->number, &decoded) && decoded.is_for_script)
		slurm_signal_script_group(script, decoded.number);
	else
		kill(getppid(), (int)message->number);
}

static void handle_signals(struct tasks *t, int signal_fd)
{
	struct slurm_signal decoded;

	for (int number; (number = slurm_next_signal(signal_fd));)
		if (number == SIGCHLD)
			report_ended_tasks(t);
		else if (number == SIGTERM)
			t->is_terminating = true;
		else if (slurm_signal_decode(number, &decoded))
			signal_tasks(t, decoded.number);
}

static void set_node_variables(const struct slurm_step *step)
{
	struct words ranks = {0};

	slurm_replace_environment(&step->environment);
	for (uint32_t i = 0; i < step->task_count; i++)
		words_add(&ranks, slurm_decimal(slurm_step_rank(step, i)));
	slurm_set_variable("SLURM_GTIDS", words_join(&ranks, ","));
	slurm_set_number("SLURM_NODEID", step->node);
	if (step->cpus > 0)
		slurm_set_number("SLURM_CPUS_ON_NODE", step->cpus);
	umask(step->umask);
}

static bool has_open_output(const struct tasks *t)
{
	for (uint32_t i = 0; i < t->step.task_count; i++)
		for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++)
			if (t->items[i].fds[fd].fd >= 0)
				return true;
	return false;
}

static void relay_until_ended(struct tasks *t, struct pollfd *fds, int signal_fd)
{
	struct slurm_message message;

	while (t->srun->fd >= 0 && (t->running > 0 || has_open_output(t))) {
		const int timeout_ms = t->running > 0 || t->is_terminating
					       ? -1
					       : timeout_until(t->output_deadline_ms);

		if (timeout_ms == 0) {
			slurm_job_log_warn("killing background processes that still have the "
					   "step's output open");
			return;
		}
		fds[0] = (struct pollfd){.fd = signal_fd, .events = POLLIN};
		fds[1] = (struct pollfd){.fd = t->srun->fd, .events = POLLIN};
		if (poll(fds, POLLED_COUNT(t->step.task_count), timeout_ms) < 0 && errno != EINTR)
			return;
		for (uint32_t i = 0; i < t->step.task_count; i++)
			for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++)
				if (t->items[i].fds[fd].revents)
					relay_output(t, i, fd);
		for (uint32_t i = 0; i <= t->step.task_count; i++)
			if (t->mpi.fds[i].revents)
				task_mpi_serve(&t->mpi, i);
		if (fds[0].revents)
			handle_signals(t, signal_fd);
		if (fds[1].revents && slurm_receive(t->srun, &message))
			handle_message(t, &message);
		write_input(t);
	}
}

/* Exiting would end their input as if it were complete. A pipe reports POLLERR without a reader. */
static void outlive_readers(struct tasks *t)
{
	for (uint32_t i = 0; i < t->step.task_count; i++) {
		close_stream(&t->items[i].fds[STDOUT_FILENO]);
		close_stream(&t->items[i].fds[STDERR_FILENO]);
	}
	for (uint32_t i = 0; i < t->step.task_count; i++) {
		struct pollfd input = {.fd = t->items[i].fds[STDIN_FILENO].fd};

		while (input.fd >= 0 && poll(&input, 1, -1) < 0)
			continue;
	}
}

void slurm_tasks_serve(struct slurm_connection *srun, int signal_fd, pid_t script,
		       bool is_log_shown)
{
	struct tasks t = {.srun = srun};
	struct slurm_message message;

	if (!slurm_receive(srun, &message))
		return;
	if (message.type == SLURM_SIGNAL)
		relay_signal(&message, script);
	if (message.type != SLURM_START || !slurm_step_decode(message.body, &t.step))
		return;
	struct pollfd *fds = slurm_allocate(POLLED_COUNT(t.step.task_count), sizeof(*fds));

	slurm_raise_file_limit();
	slurm_job_log_write(t.step.warnings);
	slurm_job_log_start_holding();
	if (is_log_shown)
		(void)slurm_send(srun, SLURM_LOG_IS_SHOWN, SLURM_ALL_TASKS, BYTES(""));
	set_node_variables(&t.step);
	task_input_init(&t.input, &t.step);
	t.mpi = (struct task_mpi){&t.step, srun, .fds = fds + 2 + 3 * (size_t)t.step.task_count};
	const char *warning = task_mpi_start(&t.mpi);

	if (warning)
		slurm_job_log_warn("%s", warning);
	t.items = slurm_allocate(t.step.task_count, sizeof(*t.items));
	for (uint32_t i = 0; i < t.step.task_count; i++) {
		t.items[i].fds = fds + 2 + 3 * (size_t)i;
		start_task(&t, i);
	}
	relay_until_ended(&t, fds, signal_fd);
	if (t.is_terminating && srun->fd < 0) { /* leave them their grace period */
		outlive_readers(&t);
		return;
	}
	signal_tasks(&t, SIGKILL);
	for (uint32_t i = 0; i < t.step.task_count; i++)
		drain_output(&t, i);
	if (t.mpi.has_pmix)
		pmix_host_stop();
	const char *warnings = slurm_job_log_held();

	if (warnings[0])
		(void)slurm_send(srun, SLURM_WARNINGS, SLURM_ALL_TASKS, bytes_str(warnings));
	/* Closing a socket that has unread data would discard what is not yet sent. */
	shutdown(srun->fd, SHUT_WR);
	while (slurm_receive(srun, &message))
		continue;
}
