/* The client side of a step. It opens all files, so that each has one writer. */
#include "cli/slurm/runtime/step.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/job/submit/inheritance.h"
#include "cli/session/terminal.h"
#include "cli/slurm/mpi/step_mpi.h"
#include "cli/slurm/runtime/connection.h"
#include "cli/slurm/runtime/job_log.h"
#include "cli/slurm/runtime/layout.h"
#include "cli/slurm/runtime/process.h"
#include "cli/slurm/runtime/rlimits.h"
#include "core/base/bytes_ops.h"
#include "core/os/fd.h"
#include "core/os/process.h"

#define LINE_SIZE_MAX 65536u /* a longer line is written in pieces */
#define LABEL_SIZE    16u

struct output {
	int fd;
	const struct stream *unfinished; /* the one whose line the file ends in, or NULL */
};

struct stream {
	struct output *output;
	struct buffer line; /* not yet written */
	bool is_mid_line;   /* only with labels */
};

struct step_node {
	const struct slurm_node *node;
	struct slurm_connection connection;
	uint32_t first_task, task_count, ended_count;
	bool holds_input;
};

struct step {
	const struct slurm_options *options;
	struct slurm_layout layout;
	struct slurm_rlimits rlimits;
	struct step_node nodes[STEPS_MAX];
	struct step_mpi mpi;
	bool has_mpi_failed, has_warned_of_mpi, has_terminal, has_left_raw_mode, is_cyclic;
	struct stream *streams; /* two for each task */
	struct words paths;     /* of the output files */
	struct output *files, standard[2];
	int input_fd; /* -1 after its end */
	uint32_t input_task, ended_count;
	int label_width; /* 0 without labels */
	bool buffers_lines, is_stopping, has_lost_output, has_lost_input;
	int64_t deadline_ms;   /* for SIGTERM, or for SIGKILL once it is stopping; 0 for none */
	int64_t wait_ms;       /* of --wait, or 0 */
	int64_t kill_ms;       /* after SIGTERM to srun; otherwise 0 */
	bool waits_for_others; /* the deadline is that of --wait */
	int code;
};

static bool runs_task(const struct step *s, const struct step_node *node, uint32_t task)
{
	if (s->is_cyclic)
		return task < s->layout.task_count &&
		       task % s->layout.node_count == node->first_task;
	return task - node->first_task < node->task_count;
}

/* --- Files --- */

/* Returns NULL after printing an error. */
static struct output *open_stream(struct step *s, const char *pattern, uint32_t node, uint32_t task)
{
	const struct slurm_file_owner owner = {slurm_decimal(s->layout.step),
					       s->nodes[node].node->name, node, task};
	const char *path = slurm_file_name(pattern, &owner),
		   *mode = slurm_option(s->options, "open-mode");

	if (!mode)
		mode = getenv("SLURM_RESTART_COUNT") && !getenv("SLURM_OPEN_MODE")
			       ? "append"
			       : getenv("SLURM_OPEN_MODE");
	for (uint32_t i = s->paths.count; i > 0; i--)
		if (strcmp(s->paths.items[i - 1], path) == 0)
			return &s->files[i - 1];
	struct output *file = &s->files[s->paths.count];

	words_add(&s->paths, path);
	file->fd = slurm_open_output(path, mode && mode[0] == 'a');
	return file->fd >= 0 ? file : NULL;
}

static bool is_stderr_stdout(void)
{
	struct stat out, error;

	return fstat(STDOUT_FILENO, &out) == 0 && fstat(STDERR_FILENO, &error) == 0 &&
	       out.st_dev == error.st_dev && out.st_ino == error.st_ino;
}

static bool selects_task(const struct step *s, const char *pattern, uint32_t *task)
{
	return pattern && slurm_parse_number(pattern, task) && *task < s->layout.task_count;
}

/* The number of a task selects that task's stream, and drops those of the others. */
static const char *pattern_for_task(const struct step *s, const char *pattern, uint32_t task)
{
	uint32_t selected;

	if (s->has_terminal && task > 0)
		return "none";
	if (!selects_task(s, pattern, &selected))
		return pattern;
	return selected == task ? "all" : "none";
}

static bool open_outputs(struct step *s)
{
	const char *output = slurm_option(s->options, "output"),
		   *error = slurm_option(s->options, "error");
	const char *const patterns[] = {output, error ? error : output};
	/* Labelled lines must not mix in a file that both streams go to. */
	struct output *const standard[] = {
		&s->standard[0], &s->standard[s->label_width && is_stderr_stdout() ? 0 : 1]};

	s->streams = slurm_allocate(2 * (size_t)s->layout.task_count, sizeof(*s->streams));
	s->files = slurm_allocate(2 * (size_t)s->layout.task_count, sizeof(*s->files));
	s->standard[0].fd = STDOUT_FILENO;
	s->standard[1].fd = STDERR_FILENO;
	for (uint32_t node = 0, task = 0; task < s->layout.task_count; task++) {
		if (!runs_task(s, &s->nodes[node], task))
			node = (node + 1) % s->layout.node_count;
		for (uint32_t i = 0; i < 2; i++) {
			struct stream *stream = &s->streams[2 * task + i];
			const char *pattern = pattern_for_task(s, patterns[i], task);
			const bool is_file = pattern && strcmp(pattern, "all") != 0;

			buffer_init(&stream->line, LINE_SIZE_MAX + SLURM_CHUNK_SIZE);
			stream->output =
				is_file ? open_stream(s, pattern, node, task) : standard[i];
			if (!stream->output)
				return false;
		}
	}
	return true;
}

static int open_input(struct step *s)
{
	const char *input = slurm_option(s->options, "input");

	s->input_task = s->has_terminal ? 0 : SLURM_ALL_TASKS;
	if (!input || strcmp(input, "all") == 0)
		return 0;
	if (slurm_parse_number(input, &s->input_task))
		return s->input_task < s->layout.task_count
			       ? 0
			       : slurm_fail("--input names task %s, which the step does not have",
					    input);
	if (strstr(input, "%t") || strstr(input, "%n") || strstr(input, "%N"))
		return slurm_fail("--input cannot name a file for each task or node");
	input = slurm_file_name(
		input, &(struct slurm_file_owner){slurm_decimal(s->layout.step), "", 0, 0});
	s->input_fd = open(strcmp(input, "none") == 0 ? "/dev/null" : input, O_RDONLY | O_CLOEXEC);
	return s->input_fd >= 0 ? 0 : slurm_fail("cannot open %s: %s", input, strerror(errno));
}

static void send_to_all(struct step *s, enum slurm_message_type type, uint32_t number,
			struct bytes body)
{
	for (uint32_t i = 0; i < s->layout.node_count; i++) {
		struct slurm_connection *connection = &s->nodes[i].connection;

		if (connection->fd >= 0 && s->nodes[i].ended_count < s->nodes[i].task_count &&
		    slurm_send(connection, type, number, body) && type == SLURM_INPUT)
			s->nodes[i].holds_input = true;
	}
}

static void stop_tasks(struct step *s)
{
	send_to_all(s, SLURM_SIGNAL, s->is_stopping ? SIGKILL : SIGTERM, BYTES(""));
	s->deadline_ms = s->is_stopping ? 0 : monotonic_ms() + SLURM_GRACE_MS;
	s->is_stopping = true;
}

/* Every labelled line has one task's text, so a line that another interrupts goes on in a new one. */
static void append_labelled(const struct step *s, uint32_t index, struct bytes piece,
			    struct buffer *out)
{
	struct stream *stream = &s->streams[index];
	struct output *output = stream->output;
	const bool was_interrupted = stream->is_mid_line && output->unfinished != stream;

	stream->is_mid_line = piece.data[piece.len - 1] != '\n';
	if (was_interrupted && bytes_equal(piece, BYTES("\n")))
		return;
	if (output->unfinished != stream) {
		char label[LABEL_SIZE];

		snprintf(label, sizeof(label), "%s%*u: ", output->unfinished ? "\n" : "",
			 s->label_width, index / 2);
		buffer_must_append(out, bytes_str(label));
	}
	buffer_must_append(out, piece);
	output->unfinished = stream->is_mid_line ? stream : NULL;
}

/* The task's terminal has put a CR before each LF, as this one does again outside raw mode. */
static void remove_carriage_returns(struct buffer *text)
{
	size_t len = 0;

	for (size_t i = 0; i < text->len; i++)
		if (text->data[i] != '\r' || i + 1 == text->len || text->data[i + 1] != '\n')
			text->data[len++] = text->data[i];
	text->len = len;
}

static void write_piece(struct step *s, uint32_t index, struct bytes piece)
{
	const int fd = s->streams[index].output->fd;
	AUTO_BUFFER out = BUFFER_INIT(LABEL_SIZE + piece.len);

	if (s->label_width)
		append_labelled(s, index, piece, &out);
	else
		buffer_must_append(&out, piece);
	if (s->has_left_raw_mode && isatty(fd))
		remove_carriage_returns(&out);
	if (!fd_write_all(fd, buffer_bytes(&out)) && !s->has_lost_output) {
		s->has_lost_output = true;
		if (errno != EPIPE)
			slurm_fail("cannot write the output of task %u: %s", index / 2,
				   strerror(errno));
		s->code = MAX(s->code, 1);
		stop_tasks(s);
	}
}

/* Write the complete lines, or with `all` everything. */
static void flush_stream(struct step *s, uint32_t index, bool all)
{
	struct buffer *line = &s->streams[index].line;
	size_t done = 0;

	while (done < line->len) {
		const uint8_t *start = line->data + done;
		const size_t left = line->len - done;
		/* Other steps may share the output, and only a short write to a pipe is atomic. */
		const uint8_t *newline =
			s->label_width ? NULL : memrchr(start, '\n', MIN(left, PIPE_BUF));

		if (!newline)
			newline = memchr(start, '\n', left);
		/* A progress bar has no line end. */
		if (!newline && !all && left < LINE_SIZE_MAX && !memchr(start, '\r', left - 1))
			break;
		const size_t len = newline ? (size_t)(newline - start) + 1 : left;

		write_piece(s, index, bytes_of(start, len));
		done += len;
	}
	buffer_consume(line, done);
}

static void finish_stream(struct step *s, uint32_t index)
{
	flush_stream(s, index, true);
	if (s->streams[index].is_mid_line)
		write_piece(s, index, BYTES("\n"));
}

/* --- Following the tasks --- */

static void handle_exit(struct step *s, struct step_node *node, uint32_t task, int status)
{
	const char *kill_others = slurm_option(s->options, "kill-on-bad-exit");
	const int code = process_exit_code(status);

	node->ended_count++;
	if (task == 0) {
		terminal_restore();
		s->has_left_raw_mode = s->has_terminal;
	}
	if (s->wait_ms > 0 && (!s->deadline_ms || monotonic_ms() + s->wait_ms < s->deadline_ms) &&
	    !s->is_stopping) {
		s->deadline_ms = monotonic_ms() + s->wait_ms;
		s->waits_for_others = true;
	}
	if (++s->ended_count == s->layout.task_count)
		s->deadline_ms = 0;
	if (code != 0) { /* otherwise a filter may still complete the line */
		finish_stream(s, 2 * task);
		finish_stream(s, 2 * task + 1);
	}
	if (s->has_lost_input && code == 128 + SIGKILL) /* by send_input() */
		return;
	if (s->has_mpi_failed) /* the step keeps the code of the cause */
		return;
	s->code = MAX(s->code, code);
	/* After a failed write, that is the one error, and not the end of each task that it stopped. */
	if (code == 0 || (s->has_lost_output && (code == 128 + SIGTERM || code == 128 + SIGKILL)))
		return;
	slurm_fail("%s: task %u: %s", node->node->name, task,
		   WIFEXITED(status) ? slurm_printf("Exited with exit code %d", code)
				     : strsignal(WTERMSIG(status)));
	if (kill_others && kill_others[0] != '0' && !s->is_stopping)
		stop_tasks(s);
}

static void follow_mpi(struct step *s, uint32_t node, const struct slurm_message *message)
{
	const char *error = step_mpi_receive(&s->mpi, node, message);

	/* A single task, or the last one, keeps nobody waiting. */
	if (!error || s->layout.task_count == 1 || s->ended_count == s->layout.task_count)
		return;
	/* The terminal may run a shell, which must outlast its user's mistake. */
	if (s->has_terminal && s->mpi.has_absent_rank) {
		if (!s->has_warned_of_mpi)
			fprintf(stderr,
				"srun: warning: %s; to run a program alone, use --mpi=none\r\n",
				error);
		s->has_warned_of_mpi = true;
		return;
	}
	s->has_mpi_failed = true;
	s->code = MAX(s->code, MAX(s->mpi.exit_code, 1));
	if (s->is_stopping)
		return;
	slurm_fail("%s", error);
	stop_tasks(s);
}

static bool hides_node_warnings(const struct step *s)
{
	return slurm_option(s->options, "quiet") && !slurm_option(s->options, "verbose");
}

static void receive_from(struct step *s, struct step_node *node)
{
	struct slurm_message message;

	if (!slurm_receive(&node->connection, &message))
		return;
	if (message.type == SLURM_INPUT_TAKEN)
		node->holds_input = false;
	/* The user of a terminal would have to leave the job's shell to see the log. */
	if (message.type == SLURM_LOG_IS_SHOWN && !isatty(STDERR_FILENO))
		slurm_job_log_stop_holding();
	if (message.type == SLURM_WARNINGS && !hides_node_warnings(s))
		slurm_job_log_hold(message.body);
	if (!runs_task(s, node, message.number))
		return;
	if (message.type == SLURM_EXIT && message.body.len == 4)
		handle_exit(s, node, message.number, (int)get_u32(message.body.data));
	if ((message.type == SLURM_STDOUT || message.type == SLURM_STDERR) &&
	    message.body.len <= SLURM_CHUNK_SIZE) {
		const uint32_t index = 2 * message.number + (message.type == SLURM_STDERR);

		buffer_must_append(&s->streams[index].line, message.body);
		flush_stream(s, index, !s->buffers_lines);
		if (message.body.len == 0)
			finish_stream(s, index);
	}
	if (!s->has_mpi_failed)
		follow_mpi(s, (uint32_t)(node - s->nodes), &message);
}

static void send_input(struct step *s)
{
	uint8_t data[SLURM_CHUNK_SIZE];
	const ssize_t len = read(s->input_fd, data, sizeof(data));
	const int error = errno;

	if (len < 0 && (error == EAGAIN || error == EINTR))
		return;
	/* nohup leaves a descriptor that is open only for writing. */
	if (len < 0 && error != EBADF) {
		slurm_fail("cannot read the input: %s", strerror(error));
		s->code = MAX(s->code, 1);
		s->has_lost_input = true;
		s->input_fd = -1;
		/* The tasks would take an end of file for the end of complete input. */
		send_to_all(s, SLURM_SIGNAL, SIGKILL, BYTES(""));
		return;
	}
	send_to_all(s, SLURM_INPUT, 0, bytes_of(data, (size_t)MAX(len, 0)));
	if (len <= 0)
		s->input_fd = -1;
}

/* Fills an entry for each node, and then one for the input. Returns false if no node is left. */
static bool prepare_poll(struct step *s, struct pollfd *fds)
{
	/* Reading a terminal from the background would stop this process. */
	const pid_t foreground = tcgetpgrp(s->input_fd);
	bool is_running = false, wants_input = foreground < 0 || foreground == getpgrp();

	for (uint32_t i = 0; i < s->layout.node_count; i++) {
		struct step_node *node = &s->nodes[i];

		fds[i] = (struct pollfd){.fd = node->connection.fd, .events = POLLIN};
		is_running = is_running || fds[i].fd >= 0;
		wants_input = wants_input && (fds[i].fd < 0 || !node->holds_input);
		if (fds[i].fd >= 0 || node->ended_count >= node->task_count)
			continue;
		node->ended_count = node->task_count;
		s->code = MAX(s->code, 1);
		slurm_fail("lost the connection to %s", node->node->name);
		if (!s->is_stopping)
			stop_tasks(s);
	}
	fds[s->layout.node_count] =
		(struct pollfd){.fd = wants_input ? s->input_fd : -1, .events = POLLIN};
	return is_running;
}

static void relay_signals(struct step *s, int signal_fd)
{
	for (int number; (number = slurm_next_signal(signal_fd));) {
		if (number == SIGWINCH)
			send_to_all(s, SLURM_RESIZE, terminal_size(), BYTES(""));
		else if (number != SIGCHLD)
			send_to_all(s, SLURM_SIGNAL, (uint32_t)number, BYTES(""));
		if (number == SIGTERM && !s->kill_ms)
			s->kill_ms = monotonic_ms() + SLURM_GRACE_MS;
	}
}

/* If the whole job has got SIGTERM, the keeper ends the grace period, which may then be longer. */
static void kill_unless_job_ends(struct step *s)
{
	const char *marker =
		slurm_printf("%s" SLURM_RUNNING_SUFFIX, getenv(SLURM_ALLOCATION_VARIABLE));

	s->kill_ms = 0;
	if (access(marker, F_OK) != 0 || s->ended_count == s->layout.task_count)
		return;
	slurm_fail("killing the tasks, %u s after SIGTERM; to give them longer, use "
		   "scancel --signal=TERM",
		   SLURM_GRACE_MS / 1000);
	send_to_all(s, SLURM_SIGNAL, SIGKILL, BYTES(""));
}

static void follow(struct step *s, int signal_fd)
{
	const uint32_t count = s->layout.node_count;
	struct pollfd fds[STEPS_MAX + 2];

	while (prepare_poll(s, fds)) {
		/* No signal tells that this process has come to the foreground. */
		int timeout_ms = s->input_fd >= 0 && fds[count].fd < 0 ? 200 : INT_MAX;

		if (s->deadline_ms)
			timeout_ms = MIN(timeout_ms, timeout_until(s->deadline_ms));
		if (s->kill_ms)
			timeout_ms = MIN(timeout_ms, timeout_until(s->kill_ms));
		fds[count + 1] = (struct pollfd){.fd = signal_fd, .events = POLLIN};
		poll(fds, count + 2, timeout_ms);
		for (uint32_t i = 0; i < count; i++)
			if (fds[i].revents && s->nodes[i].connection.fd >= 0)
				receive_from(s, &s->nodes[i]);
		if (fds[count].revents)
			send_input(s);
		if (fds[count + 1].revents)
			relay_signals(s, signal_fd);
		if (s->kill_ms && monotonic_ms() >= s->kill_ms)
			kill_unless_job_ends(s);
		if (!s->deadline_ms || monotonic_ms() < s->deadline_ms)
			continue;
		if (!s->is_stopping)
			slurm_fail("%s", s->waits_for_others
						 ? "the other tasks have not ended within --wait"
						 : "the step has reached its time limit");
		s->is_stopping |= s->waits_for_others; /* they get no grace period */
		s->code = MAX(s->code, 1);
		stop_tasks(s);
	}
	for (uint32_t i = 0; i < 2 * s->layout.task_count; i++) {
		finish_stream(s, i);
		buffer_fini(&s->streams[i].line);
	}
}

/* --- Starting --- */

static void set_step_variables(const struct step *s)
{
	uint32_t counts[STEPS_MAX];
	struct words names = {0};

	for (uint32_t i = 0; i < s->layout.node_count; i++) {
		words_add(&names, s->nodes[i].node->name);
		counts[i] = s->nodes[i].task_count;
	}
	slurm_set_number("SLURM_STEP_ID", s->layout.step);
	slurm_set_number("SLURM_STEPID", s->layout.step);
	slurm_set_number("SLURM_NTASKS", s->layout.task_count);
	slurm_set_number("SLURM_NPROCS", s->layout.task_count);
	slurm_set_number("SLURM_STEP_NUM_TASKS", s->layout.task_count);
	slurm_set_number("SLURM_NNODES", names.count);
	slurm_set_number("SLURM_STEP_NUM_NODES", names.count);
	slurm_set_variable("SLURM_STEP_NODELIST", words_join(&names, ","));
	slurm_set_variable("SLURM_TASKS_PER_NODE", slurm_counts_text(counts, names.count));
	slurm_set_variable("SLURM_STEP_TASKS_PER_NODE", getenv("SLURM_TASKS_PER_NODE"));
	slurm_set_variable("SLURM_LAUNCH_NODE_IPADDR",
			   addr_ip_text(s->layout.allocation.nodes[0].address).s);
	slurm_set_variable("SLURM_DISTRIBUTION", slurm_option(s->options, "distribution"));
	slurm_set_variable("SLURM_GPU_BIND", slurm_option(s->options, "gpu-bind"));
	if (slurm_option(s->options, "cpus-per-task"))
		slurm_set_number("SLURM_CPUS_PER_TASK", s->layout.cpus_per_task);
}

/* Scripts name the protocol of their last site's library. Under the other one alone, each rank would
 * be a world of its own and exit with 0. A single task gets no PMI-1 socket; see pmi_port.h. */
static uint32_t choose_mpi_servers(const struct step *s)
{
	const char *type = slurm_option(s->options, "mpi");
	uint32_t servers = SLURM_MPI_PMIX;

	if (type && strcmp(type, "none") == 0)
		return 0;
	if (s->layout.task_count > 1)
		servers |= SLURM_MPI_PMI;
	if (type && strstr(type, "pmix"))
		servers |= SLURM_MPI_NEEDS_PMIX;
	return servers;
}

static int start_tasks(struct step *s)
{
	const char *directory = slurm_option(s->options, "chdir");
	char current[PATH_MAX];

	if (!getcwd(current, sizeof(current)))
		return slurm_fail("cannot find the current directory: %s", strerror(errno));
	set_step_variables(s);
	struct slurm_step start = {
		.input_task = s->input_task,
		.gpus_per_task = s->layout.gpus_per_task,
		.umask = inheritance_umask(),
		.rlimits = s->rlimits,
		.is_unbuffered = !s->buffers_lines,
		.terminal_size = s->has_terminal ? terminal_size() : 0,
		.is_cyclic = s->is_cyclic,
		.mpi = choose_mpi_servers(s),
		.total_tasks = s->layout.task_count,
		.node_names = words_split(getenv("SLURM_STEP_NODELIST"), ","),
		.directory = directory && directory[0] == '/'
				     ? directory
				     : slurm_printf("%s/%s", current, directory ? directory : ""),
		.command = s->options->arguments};

	slurm_job_log_begin_capture();
	start.environment = slurm_exported_environment(s->options);
	slurm_job_log_end_capture();
	start.warnings = bytes_str(slurm_job_log_held());
	randombytes_buf(start.pmix_key, sizeof(start.pmix_key));
	step_mpi_init(&s->mpi, s->layout.task_count, s->layout.node_count);
	for (; start.node < s->layout.node_count; start.node++) {
		struct step_node *node = &s->nodes[start.node];

		s->mpi.nodes[start.node].connection = &node->connection;
		start.first_task = node->first_task;
		start.task_count = node->task_count;
		if (slurm_option(s->options, "cpus-per-task") ||
		    slurm_option(s->options, "exact") || slurm_option(s->options, "exclusive"))
			start.cpus =
				MIN(node->task_count * s->layout.cpus_per_task, node->node->cpus);
		start.hidden_gpus = s->layout.hidden_gpus[start.node];
		if (!slurm_connect(&node->connection, node->node->address,
				   s->layout.allocation.key) ||
		    !slurm_send(&node->connection, SLURM_START, 0, slurm_step_encode(&start)))
			return slurm_fail("cannot start tasks on %s at %s: %s", node->node->name,
					  addr_text(node->node->address).s, strerror(errno));
		start.warnings = BYTES(""); /* one node logs them */
	}
	return 0;
}

/* UPGRADE_FROM(0.6.0): its supervisor warns of unused nodes unless it finds this file. Delete the
 * function and SLURM_SPREAD_SUFFIX. */
static void note_other_nodes(const struct step *s)
{
	const char *marker =
		slurm_printf("%s" SLURM_SPREAD_SUFFIX, getenv(SLURM_ALLOCATION_VARIABLE));

	if (s->layout.node_count > 1 || s->layout.nodes[0] > 0)
		fd_close(open(marker, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
}

static bool asks_for_cyclic(const struct slurm_options *options)
{
	const char *text = slurm_option(options, "distribution");

	return text && bytes_has_prefix(bytes_str(text), BYTES("cyclic"));
}

int slurm_step_run(const struct slurm_options *options, const struct slurm_request *request)
{
	static struct step s;
	const char *error = slurm_rlimits_read(slurm_option(options, "propagate"), &s.rlimits);

	if (error)
		return slurm_fail("%s", error);
	s.options = options;
	if (slurm_layout_take(options, request, &s.layout) != 0)
		return 1;
	s.is_cyclic = asks_for_cyclic(options);
	for (uint32_t i = 0, task = 0; i < s.layout.node_count; task += s.nodes[i++].task_count)
		s.nodes[i] =
			(struct step_node){.node = &s.layout.allocation.nodes[s.layout.nodes[i]],
					   .first_task = s.is_cyclic ? i : task,
					   .task_count = slurm_tasks_on_node(
						   s.layout.task_count, s.layout.node_count, i)};
	if (slurm_option(options, "label"))
		s.label_width = (int)strlen(slurm_decimal(s.layout.task_count - 1));
	s.has_terminal = slurm_option(options, "pty");
	s.buffers_lines = !slurm_option(options, "unbuffered") && !s.has_terminal;
	s.wait_ms = (int64_t)request->wait_s * 1000;
	if (request->minutes)
		s.deadline_ms = monotonic_ms() + (int64_t)request->minutes * 60000;
	slurm_raise_file_limit();
	const int signal_fd = slurm_catch_signals();

	note_other_nodes(&s);
	if (open_input(&s) != 0 || !open_outputs(&s) || start_tasks(&s) != 0)
		return 1;
	if (isatty(STDERR_FILENO)) /* its own warnings are printed already */
		slurm_job_log_start_holding();
	if (s.has_terminal)
		(void)terminal_enter_raw_mode();
	follow(&s, signal_fd);
	terminal_restore();
	return s.code;
}
