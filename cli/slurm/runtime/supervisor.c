/* The command of a Slurm job on each of its nodes.
 *
 * The others join the supervisor on the first node (join.h), which runs the script and says when that
 * has ended. Meanwhile each of them forks a child (tasks.h) for every connection that proves the step
 * key. The director takes no part in this. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/files.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/options/request.h"
#include "cli/slurm/runtime/job_log.h"
#include "cli/slurm/runtime/join.h"
#include "cli/slurm/runtime/memory.h"
#include "cli/slurm/runtime/process.h"
#include "cli/slurm/runtime/tasks.h"
#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "core/os/deadline_notice.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "sched/shared/job/arrays/array.h"
#include "sched/shared/proto/exec/exec_options.h"
#include "sched/shared/proto/exec/job_token.h"
#include "sched/worker/os/isolated_view.h"
#include "sched/worker/os/supervisor_status.h"

/* Without the first supervisor, the director ends the job long before this. */
#define ORPHAN_TIMEOUT_MS  120000
#define VERDICT_TIMEOUT_MS 300000
/* Tasks need time to install their handlers before a warning that is due at once. */
#define EARLIEST_WARNING_S 30
/* The keeper starts its timer before this process does, and another node's keeper earlier still. */
#define START_SKEW_MS     5000
#define STEPS_AT_ONCE_MAX SLURM_CPUS_MAX

struct supervisor {
	struct slurm_options options;
	struct slurm_request request;
	struct slurm_shape shape;
	struct slurm_payload payload;
	struct slurm_allocation allocation;
	const char *directory; /* the job's own */
	uint32_t rank;
	struct addr first_address;
	struct slurm_listener listener;
	int signal_fd;
	struct slurm_connection peers[STEPS_MAX]; /* by rank */
	pid_t script, steps[STEPS_AT_ONCE_MAX];
	uint32_t step_count;
	/* These times are on the keeper's clock; see keeper_clock_ms(). */
	int64_t started_ms;
	int64_t first_deadline_ms; /* 0: no time limit */
	uint64_t warned_ms;        /* when --signal was last sent; 0: never */
	const struct deadline_notice *notice;
	struct slurm_join join;
	bool is_terminating, is_out_of_memory;
};

static int64_t keeper_clock_ms(void)
{
	return (int64_t)(clock_now_us() / 1000);
}

/* --- Setting up --- */

bool slurm_payload_read(struct slurm_payload *out)
{
	const char *path = getenv("WITAN_SECRET_" SLURM_SECRET), *text;
	AUTO_BUFFER encoded = BUFFER_INIT(SLURM_PAYLOAD_MAX + SLURM_PART_SIZE);
	size_t len = 0;

	bool ok = path && file_read(path, &encoded) == OK;

	close(SECRET_FIRST_FD);
	for (uint32_t part = 1; ok && (text = getenv(slurm_printf(SLURM_PART_VARIABLE, part)));
	     part++) {
		uint8_t *end = buffer_reserve(&encoded, SLURM_PART_SIZE);

		ok = end && sodium_base642bin(end, SLURM_PART_SIZE, text, strlen(text), NULL, &len,
					      NULL, sodium_base64_VARIANT_ORIGINAL) == 0;
		encoded.len += ok ? len : 0;
	}
	return ok &&
	       slurm_payload_decode(bytes_of(slurm_copy(buffer_bytes(&encoded)), encoded.len), out);
}

static uint32_t count_cpus(const struct supervisor *s)
{
	cpu_set_t set[8]; /* Linux supports 8,192 CPUs */

	if (!slurm_option(&s->options, "exclusive") || sched_getaffinity(0, sizeof(set), set) != 0)
		return s->shape.node_cpus;
	uint32_t cpus = (uint32_t)CPU_COUNT_S(sizeof(set), set);

	if (s->payload.most_cpus > 0) /* a job is not told its worker's `cpus` setting */
		cpus = MAX(MIN(cpus, s->payload.most_cpus), s->payload.fewest_cpus);
	return MAX(s->shape.node_cpus, cpus);
}

/* A job with one node cannot be reached from the network. */
static int listen_on_node(struct supervisor *s)
{
	const struct words addresses = words_split(getenv("WITAN_IPS"), ",");
	const uint16_t port = (uint16_t)(slurm_variable_number("MASTER_PORT") + 1);
	const char *name = getenv("WITAN_NODE_NAME");
	struct addr address = addr_v4(127, 0, 0, 1, 0);

	s->rank = slurm_variable_number("NODE_RANK");
	if (!getenv("WITAN_JOB") || !name || s->rank >= s->shape.nodes)
		return slurm_fail("the worker has not described the job");
	if (s->shape.nodes > 1) {
		if (addresses.count != s->shape.nodes ||
		    addr_parse(addresses.items[0], port, &s->first_address) != OK ||
		    addr_parse(addresses.items[s->rank], port, &address) != OK)
			return slurm_fail("WITAN_IPS does not list the job's nodes");
		address.port = s->rank == 0 ? port : 0;
	}
	for (uint32_t choice = 1; !slurm_listener_open(&s->listener, &address); choice++) {
		if (errno != EADDRINUSE || address.port == 0 || choice == SLURM_PORT_CHOICES)
			return slurm_fail("cannot listen on %s: %s", addr_text(address).s,
					  strerror(errno));
		address = slurm_join_address(s->first_address, choice);
	}
	s->allocation.node_gpus = s->shape.node_gpus;
	s->allocation.node_count = 1;
	s->allocation.nodes[0] =
		(struct slurm_node){name, address, count_cpus(s), SLURM_NODE_VERSION};
	slurm_set_variable("SLURMD_NODENAME", name);
	slurm_set_number("SLURM_CPUS_ON_NODE", s->allocation.nodes[0].cpus);
	if (s->shape.node_gpus > 0) {
		const struct words devices = words_split(getenv("WITAN_DEVICES_GPU"), ",");

		slurm_set_number("SLURM_GPUS_ON_NODE", MAX(s->shape.node_gpus, devices.count));
		slurm_set_variable("SLURM_JOB_GPUS", getenv("WITAN_DEVICES_GPU"));
	}
	return 0;
}

static int join_nodes(struct supervisor *s)
{
	const char *directory = slurm_option(&s->options, "chdir");

	s->join = (struct slurm_join){.payload = &s->payload,
				      .rank = s->rank,
				      .node_count = s->shape.nodes,
				      .first_address = s->first_address,
				      .directory = directory ? directory : s->directory,
				      .listener = &s->listener,
				      .peers = s->peers,
				      .allocation = &s->allocation};
	const int code = slurm_join(&s->join);

	if (s->join.exposure)
		slurm_job_log_warn(
			"a compromised agent on a node of this job could run commands as "
			"you, because %s; see SLURM_WITAN_KEY_FILE in witan-slurm(1)",
			s->join.exposure);
	return code;
}

/* Returns the path, or NULL after printing the error. */
static const char *write_job_file(const struct supervisor *s, const char *name, struct bytes head,
				  struct bytes rest)
{
	const char *path = slurm_printf("%s/%s", s->directory, name);

	(void)unlink(path); /* from an earlier attempt */
	const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0700);

	if (fd >= 0 && fd_write_all(fd, head) && fd_write_all(fd, rest) && close(fd) == 0)
		return path;
	slurm_fail("cannot write %s: %s", path, strerror(errno));
	return NULL;
}

/* Not as a variable, because scripts print those, and sbatch passes them on. */
static bool store_login(const struct supervisor *s)
{
	const char *login = getenv(JOB_LOGIN_VARIABLE);
	const char *path =
		login ? write_job_file(s, "slurm_login", bytes_str(login), BYTES("")) : NULL;

	slurm_set_variable(JOB_LOGIN_VARIABLE, NULL);
	slurm_set_variable(SLURM_LOGIN_FILE_VARIABLE, path);
	return !login || path;
}

/* --- The script --- */

static void set_array_variables(const char *indexes)
{
	const uint32_t index = slurm_variable_number("WITAN_INDEX");
	struct job_array array = {0};
	AUTO_BUFFER storage = {0};

	if (indexes && !job_array_parse_list(bytes_str(indexes), &storage, &array) &&
	    job_array_contains(&array, index)) {
		slurm_set_number("SLURM_ARRAY_JOB_ID", slurm_variable_number("WITAN_NUMBER") - 1 -
							       job_array_position(&array, index));
		slurm_set_number("SLURM_ARRAY_TASK_ID", index);
		slurm_set_number("SLURM_ARRAY_TASK_COUNT", job_array_count(&array));
		slurm_set_number("SLURM_ARRAY_TASK_MIN", array.first);
		slurm_set_number("SLURM_ARRAY_TASK_MAX", array.last);
		slurm_set_number("SLURM_ARRAY_TASK_STEP", array.step);
	}
}

static bool has_task_count(const struct supervisor *s)
{
	return s->request.tasks || s->request.tasks_per_node || s->shape.tasks != s->shape.nodes;
}

static void set_option_variables(const struct supervisor *s)
{
	static const char *const copied[][2] = {{"SLURM_JOB_NAME", "job-name"},
						{"SLURM_JOB_PARTITION", "partition"},
						{"SLURM_JOB_ACCOUNT", "account"},
						{"SLURM_JOB_QOS", "qos"},
						{"SLURM_CPUS_PER_TASK", "cpus-per-task"},
						{"SLURM_NTASKS_PER_NODE", "ntasks-per-node"},
						{"SLURM_NTASKS_PER_CORE", "ntasks-per-core"},
						{"SLURM_NTASKS_PER_GPU", "ntasks-per-gpu"},
						{"SLURM_GPUS", "gpus"},
						{"SLURM_GPUS_PER_NODE", "gpus-per-node"},
						{"SLURM_GPUS_PER_TASK", "gpus-per-task"},
						{"SLURM_CPUS_PER_GPU", "cpus-per-gpu"},
						{"SLURM_OPEN_MODE", "open-mode"}};
	const struct slurm_request *request = &s->request;

	for (size_t i = 0; i < sizeof(copied) / sizeof(*copied); i++)
		slurm_set_variable(copied[i][0], slurm_option(&s->options, copied[i][1]));
	if (request->tasks_per_gpu && !getenv("SLURM_GPU_BIND"))
		slurm_set_variable("SLURM_GPU_BIND",
				   slurm_printf("single:%u", request->tasks_per_gpu));
	if (has_task_count(s)) {
		slurm_set_number("SLURM_NTASKS", s->shape.tasks);
		slurm_set_number("SLURM_NPROCS", s->shape.tasks);
	}
	if (request->memory)
		slurm_set_number("SLURM_MEM_PER_NODE", request->memory >> 20);
	if (request->memory_per_cpu)
		slurm_set_number("SLURM_MEM_PER_CPU", request->memory_per_cpu >> 20);
	if (request->memory_per_gpu)
		slurm_set_number("SLURM_MEM_PER_GPU", request->memory_per_gpu >> 20);
	set_array_variables(slurm_option(&s->options, "array"));
}

/* A relative TMPDIR is in the script's directory, which this process has not entered yet. */
static bool has_writable_tmpdir(const struct supervisor *s)
{
	const char *directory = slurm_option(&s->options, "chdir");
	const char *path = getenv("TMPDIR");

	if (!path || path[0] == '\0')
		return false;
	if (path[0] != '/' && directory)
		path = slurm_printf("%s/%s", directory, path);
	return access(path, W_OK) == 0;
}

static void set_job_variables(const struct supervisor *s)
{
	const uint32_t restarts = MAX(slurm_variable_number("WITAN_ATTEMPT"), 1) - 1;
	const struct passwd *user = getpwuid(getuid());
	uint32_t cpus[STEPS_MAX], tasks[STEPS_MAX];
	struct words names = {0};

	for (uint32_t i = 0; i < s->shape.nodes; i++) {
		words_add(&names, s->allocation.nodes[i].name);
		cpus[i] = s->allocation.nodes[i].cpus;
		tasks[i] = slurm_tasks_on_node(s->shape.tasks, s->shape.nodes, i);
		if (slurm_option(&s->options, "exclusive") && !has_task_count(s))
			tasks[i] = cpus[i] / MAX(s->request.cpus_per_task, 1);
	}
	const char *const variables[][2] = {
		{"SLURM_JOB_ID", getenv("WITAN_NUMBER")},
		{"SLURM_JOBID", getenv("WITAN_NUMBER")},
		{"SLURM_JOB_USER", user ? user->pw_name : getenv("USER")},
		{"SLURM_JOB_UID", slurm_decimal(getuid())},
		{"SLURM_JOB_GID", slurm_decimal(getgid())},
		{"SLURM_CLUSTER_NAME", SLURM_CLUSTER_NAME},
		{"SLURM_JOB_NODELIST", words_join(&names, ",")},
		{"SLURM_NODELIST", words_join(&names, ",")},
		{"SLURM_JOB_NUM_NODES", slurm_decimal(names.count)},
		{"SLURM_NNODES", slurm_decimal(names.count)},
		{"SLURM_JOB_CPUS_PER_NODE", slurm_counts_text(cpus, names.count)},
		{"SLURM_TASKS_PER_NODE", slurm_counts_text(tasks, names.count)},
		{"SLURM_RESTART_COUNT", restarts ? slurm_decimal(restarts) : NULL},
		{"SLURM_PROCID", "0"},
		{"SLURM_LOCALID", "0"},
		{"SLURM_NODEID", slurm_decimal(s->rank)},
		{"SLURM_GTIDS", "0"},
		{"ENVIRONMENT", s->payload.script.len ? "BATCH" : getenv("ENVIRONMENT")},
		{"HOSTNAME", getenv("SLURMD_NODENAME")}};

	for (size_t i = 0; i < sizeof(variables) / sizeof(*variables); i++)
		slurm_set_variable(variables[i][0], variables[i][1]);
	if (!has_writable_tmpdir(s))
		slurm_set_variable("TMPDIR", "/tmp");
	set_option_variables(s);
}

static bool redirect(int fd, int to)
{
	return fd >= 0 && dup2(fd, to) == to && close(fd) == 0;
}

static int redirect_input(const char *path)
{
	if (redirect(open(path, O_RDONLY | O_CLOEXEC), STDIN_FILENO))
		return 0;
	return slurm_fail("cannot open the input file %s: %s", path, strerror(errno));
}

/* A job that starts again keeps its earlier output, unless it asks for truncation. */
static int open_script_files(const struct supervisor *s)
{
	const struct slurm_file_owner owner = {.node_name = s->allocation.nodes[0].name};
	const char *mode = slurm_option(&s->options, "open-mode"),
		   *input = slurm_option(&s->options, "input");
	const char *error_pattern = slurm_option(&s->options, "error");
	const bool append =
		mode ? strcmp(mode, "append") == 0 : getenv("SLURM_RESTART_COUNT") != NULL;
	const char *output = slurm_file_name(slurm_output_pattern(&s->options), &owner);
	const char *error = error_pattern ? slurm_file_name(error_pattern, &owner) : output;

	if (!redirect(slurm_open_output(output, append), STDOUT_FILENO) ||
	    !redirect(strcmp(error, output) == 0 ? dup(STDOUT_FILENO)
						 : slurm_open_output(error, append),
		      STDERR_FILENO))
		return 1;
	return input && strcmp(input, "none") != 0 ? redirect_input(slurm_file_name(input, &owner))
						   : 0;
}

/* For `witan job exec`. The file is renamed, so that a session never reads a part of it. */
static int write_session_file(const struct supervisor *s)
{
	const char *directory = slurm_option(&s->options, "chdir");
	const struct words variables = slurm_environment();
	AUTO_BUFFER text = BUFFER_INIT(SLURM_SESSION_FILE_MAX);

	if (!directory)
		return 0;
	for (uint32_t i = 0; i < variables.count; i++)
		buffer_must_append(&text,
				   bytes_of(variables.items[i], strlen(variables.items[i]) + 1));
	const char *path =
		write_job_file(s, SLURM_SESSION_FILE ".new",
			       bytes_of(directory, strlen(directory) + 1), buffer_bytes(&text));

	if (!path)
		return 1;
	if (rename(path, slurm_printf("%s/" SLURM_SESSION_FILE, s->directory)) != 0)
		return slurm_fail("cannot rename %s: %s", path, strerror(errno));
	return 0;
}

/* Returns 1. */
static int report_bad_directory(const struct supervisor *s, const char *directory, int error)
{
	const struct passwd *user = getpwuid(getuid());
	const char *advice = "";

	if (error != EACCES)
		supervisor_status_set_fault(START_FAULT_SETUP);
	if (error == ENOENT && isolated_view_is_sandbox())
		advice = "; " SANDBOX_VIEW_TEXT
			 ". Use -D /tmp -o /dev/stdout, and read `witan logs`";
	else if (error == ENOENT)
		advice = "; the workers need a shared directory";
	else if (error == EACCES)
		advice = slurm_printf("; the job runs as %s. If that is not your account, ask an "
				      "admin to set job_account = submitter on the worker",
				      user ? user->pw_name : slurm_decimal(getuid()));
	return slurm_fail("cannot change to %s on %s: %s%s", directory, s->allocation.nodes[0].name,
			  strerror(error), advice);
}

static int start_script(struct supervisor *s)
{
	const char *directory = slurm_option(&s->options, "chdir");
	const bool is_batch = s->payload.script.len > 0;
	const char *path = write_job_file(s, is_batch ? "slurm_script" : "slurm_input",
					  s->payload.script, s->payload.input);
	const struct words *arguments = is_batch ? &s->options.arguments : &s->payload.srun;
	struct words command = {0};

	if (!path)
		return 1;
	if (!directory)
		return slurm_fail("the job names no directory");
	if (chdir(directory) != 0)
		return report_bad_directory(s, directory, errno);
	if (strcmp(directory, "/") != 0 && isolated_view_is_in_stand_in())
		return report_bad_directory(s, directory,
					    isolated_view_is_sandbox() ? ENOENT : EACCES);
	slurm_set_variable("PWD", directory);
	if ((is_batch ? open_script_files(s) : redirect_input(path)) != 0)
		return 1;
	words_add(&command, is_batch ? path : "/proc/self/exe");
	for (uint32_t i = is_batch; i < arguments->count; i++)
		words_add(&command, arguments->items[i]);
	s->script = process_fork((struct fork_options){0});
	if (s->script == 0) {
		slurm_memory_prefer_as_victim(s->shape.node_memory);
		slurm_set_number("SLURM_TASK_PID", (uint64_t)getpid());
		slurm_exec(&command, &s->payload.rlimits);
	}
	return s->script > 0 ? 0 : slurm_fail("cannot start the script: %s", strerror(errno));
}

/* A refusal is in the job's log already, but users look in the script's error file. Returns 1. */
static int report_failed_start(struct supervisor *s)
{
	const char *directory = slurm_option(&s->options, "chdir");

	if (!s->join.refusal || s->rank > 0 || s->payload.script.len == 0)
		return 1;
	if (!directory || chdir(directory) != 0)
		return 1;
	umask(s->payload.umask);
	set_job_variables(s);
	(void)open_script_files(s);
	return slurm_fail("%s", s->join.refusal);
}

/* --- Running --- */

/* srun and salloc print the log of a job that they have submitted. */
static bool is_log_shown(const struct supervisor *s)
{
	return s->payload.srun.count > 0;
}

static void accept_steps(struct supervisor *s, const struct pollfd *listener_fds)
{
	struct slurm_connection srun;

	slurm_listener_handle(&s->listener, listener_fds, s->allocation.key);
	while (slurm_listener_take(&s->listener, &srun)) {
		const pid_t pid = s->step_count < STEPS_AT_ONCE_MAX
					  ? process_fork((struct fork_options){0})
					  : -1;

		if (pid == 0) {
			slurm_listener_close(&s->listener);
			for (uint32_t rank = 0; rank < s->shape.nodes; rank++)
				slurm_close(&s->peers[rank]);
			slurm_memory_prefer_as_victim(s->shape.node_memory);
			slurm_tasks_serve(&srun, s->signal_fd, s->script, is_log_shown(s));
			_exit(0);
		}
		if (pid > 0)
			s->steps[s->step_count++] = pid;
		slurm_close(&srun);
	}
}

static void deliver(const struct supervisor *s, struct slurm_signal signal)
{
	if (signal.is_for_script && s->script > 0)
		kill(s->script, signal.number);
	for (uint32_t i = 0; !signal.is_for_script && i < s->step_count; i++)
		kill(s->steps[i], slurm_signal_encode(signal));
}

/* Returns true, with its wait status, if the script has ended. */
static bool reap_children(struct supervisor *s, int *status)
{
	for (pid_t pid; (pid = waitpid(-1, status, WNOHANG)) > 0;) {
		if (pid == s->script)
			return true;
		for (uint32_t i = 0; i < s->step_count; i++)
			if (s->steps[i] == pid)
				s->steps[i] = s->steps[--s->step_count];
	}
	return false;
}

/* Returns 0 if the job has no time limit. */
static int64_t current_deadline_ms(const struct supervisor *s)
{
	const uint64_t changed_ms = s->notice->deadline_ms;

	return changed_ms > 0 ? (int64_t)changed_ms : s->first_deadline_ms;
}

/* Sends --signal if it is due. Returns the timeout for poll(). */
static int warn_job(struct supervisor *s)
{
	const int64_t deadline_ms = current_deadline_ms(s);

	if (!s->request.warning.number)
		return INT_MAX;
	if (deadline_ms == 0)
		return DEADLINE_POLL_MS;
	const uint64_t now_ms = (uint64_t)keeper_clock_ms();
	const uint64_t due_ms = (uint64_t)MAX(deadline_ms - INT64_C(1000) * s->request.warning_s,
					      s->started_ms + INT64_C(1000) * EARLIEST_WARNING_S);

	if (deadline_warning_take(due_ms, now_ms, &s->warned_ms))
		deliver(s, s->request.warning);
	return deadline_warning_wait_ms(due_ms, now_ms);
}

static bool has_reached_deadline(const struct supervisor *s)
{
	const bool is_exact = s->notice->deadline_ms > 0 && s->shape.nodes == 1;
	const int64_t deadline_ms = current_deadline_ms(s);

	return deadline_ms > 0 && keeper_clock_ms() >= deadline_ms - (is_exact ? 0 : START_SKEW_MS);
}

/* The keeper has sent SIGTERM to every process of the job. */
static void note_termination(struct supervisor *s)
{
	const bool is_late = has_reached_deadline(s);

	(void)unlink(slurm_printf("%s/" SLURM_ALLOCATION_FILE SLURM_RUNNING_SUFFIX, s->directory));
	if (s->script > 0 && !s->is_terminating)
		slurm_fail("job %s was %s at %s", getenv("SLURM_JOB_ID"),
			   is_late ? "stopped by its time limit" : "cancelled or requeued",
			   slurm_date_text(clock_wall_us()));
	s->is_terminating = true;
}

/* Only the first node has the script's error file open. Returns the wait status to end with. */
static int report_out_of_memory(const struct supervisor *s)
{
	const struct slurm_file_owner owner = {.node_name = s->allocation.nodes[0].name};
	const char *directory = slurm_option(&s->options, "chdir");
	const char *pattern = slurm_option(&s->options, "error");

	if (!pattern)
		pattern = slurm_output_pattern(&s->options);
	if (s->rank > 0 && s->payload.script.len > 0 && directory && chdir(directory) == 0)
		(void)redirect(slurm_open_output(slurm_file_name(pattern, &owner), true),
			       STDERR_FILENO);
	slurm_fail("job %s ran out of memory on %s and was killed: its limit is %s; see --mem",
		   getenv("SLURM_JOB_ID"), getenv("SLURMD_NODENAME"),
		   s->shape.node_memory ? text_size(s->shape.node_memory).s
					: "the default, or else the node's free memory");
	return SIGKILL;
}

static bool handle_signals(struct supervisor *s, int *status)
{
	struct slurm_signal decoded;

	for (int number; (number = slurm_next_signal(s->signal_fd));) {
		if (number == SIGCHLD && reap_children(s, status))
			return true;
		if (number == SLURM_OUT_OF_MEMORY_SIGNAL) {
			s->is_out_of_memory = true;
			return true;
		}
		if (number == SIGTERM)
			note_termination(s);
		else if (slurm_signal_decode(number, &decoded))
			deliver(s, decoded);
		else if (number != SIGCHLD)
			deliver(s, (struct slurm_signal){number, true});
	}
	return false;
}

/* The peer may run a step here to check this node. Returns 0 if the script may start. */
static int await_verdict(struct supervisor *s, uint32_t rank)
{
	const int64_t deadline_ms = monotonic_ms() + VERDICT_TIMEOUT_MS;
	int status;

	while (s->join.owes_verdict[rank]) {
		struct pollfd fds[2 + SLURM_LISTENER_FDS] = {{s->signal_fd, POLLIN, 0},
							     {s->peers[rank].fd, POLLIN, 0}};
		int timeout_ms = timeout_until(deadline_ms);

		if (timeout_ms <= 0)
			return slurm_fail("%s does not answer", s->allocation.nodes[rank].name);
		const nfds_t count = slurm_listener_prepare(&s->listener, fds + 2, &timeout_ms);

		poll(fds, 2 + count, timeout_ms);
		(void)handle_signals(s, &status);
		if (s->is_terminating)
			return 1;
		accept_steps(s, fds + 2);
		if (fds[1].revents)
			return slurm_join_receive_verdict(&s->join, rank);
	}
	return 0;
}

/* Returns the wait status to end with. */
static int serve(struct supervisor *s)
{
	int64_t orphaned_ms = 0;
	struct slurm_message message;
	int status = 0;

	for (;;) {
		struct pollfd fds[2 + SLURM_LISTENER_FDS] = {{s->signal_fd, POLLIN, 0},
							     {s->peers[0].fd, POLLIN, 0}};
		int timeout_ms =
			orphaned_ms ? timeout_until(orphaned_ms + ORPHAN_TIMEOUT_MS) : warn_job(s);
		const nfds_t count = slurm_listener_prepare(&s->listener, fds + 2, &timeout_ms);

		poll(fds, 2 + count, timeout_ms);
		if (handle_signals(s, &status))
			return status;
		if (s->is_terminating && s->rank > 0)
			return SIGTERM;
		accept_steps(s, fds + 2);
		if (fds[1].revents && !slurm_receive(&s->peers[0], &message))
			orphaned_ms = monotonic_ms();
		else if (fds[1].revents && message.type == SLURM_SCRIPT_ENDED)
			return 0;
		if (orphaned_ms && monotonic_ms() >= orphaned_ms + ORPHAN_TIMEOUT_MS)
			return W_EXITCODE(slurm_fail("lost the job's first node"), 0);
	}
}

static int end_with(int status)
{
	sigset_t set;

	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	(void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
	signal(WTERMSIG(status), SIG_DFL);
	sigemptyset(&set);
	sigaddset(&set, WTERMSIG(status));
	sigprocmask(SIG_UNBLOCK, &set, NULL);
	raise(WTERMSIG(status));
	return 128 + WTERMSIG(status);
}

static int prepare(struct supervisor *s, const struct words *command)
{
	char directory[PATH_MAX];

	if (!slurm_command_decode(command, &s->options) ||
	    slurm_request_read(&s->options, &s->request) ||
	    slurm_request_shape(&s->request, &s->shape) || !slurm_payload_read(&s->payload))
		return slurm_fail("cannot decode the job; sbatch may be newer than this "
				  "worker's " SLURM_PROGRAM);
	const int64_t limit_s = slurm_variable_number(SLURM_TIMEOUT_VARIABLE);

	s->first_deadline_ms = limit_s > 0 ? s->started_ms + limit_s * 1000 : 0;
	if (!getcwd(directory, sizeof(directory)))
		return slurm_fail("cannot find the job's directory: %s", strerror(errno));
	s->directory = slurm_printf("%s", directory);
	for (uint32_t rank = 0; rank < STEPS_MAX; rank++)
		s->peers[rank].fd = -1;
	if (!store_login(s) || listen_on_node(s) != 0 || join_nodes(s) != 0)
		return 1;
	const char *path = write_job_file(s, SLURM_ALLOCATION_FILE, BYTES("\0\0\0\0"),
					  slurm_allocation_encode(&s->allocation));

	slurm_set_variable(SLURM_ALLOCATION_VARIABLE, path);
	if (s->rank == 0 && !slurm_add_login_environment(&s->payload.environment))
		slurm_job_log_warn("your login shell failed or took 2 minutes, so the job lacks "
				   "its variables");
	slurm_replace_environment(&s->payload.environment);
	umask(s->payload.umask);
	if (!path ||
	    !write_job_file(s, SLURM_ALLOCATION_FILE SLURM_RUNNING_SUFFIX, BYTES(""), BYTES("")))
		return 1;
	set_job_variables(s);
	return write_session_file(s);
}

int supervisor_run(const struct words *command)
{
	static struct supervisor s;

	s.started_ms = keeper_clock_ms();
	s.notice = deadline_notice_take(DEADLINE_NOTICE_FD);
	supervisor_status_attach();
	slurm_job_log_open();
	slurm_job_log_start_holding();
	if (prepare(&s, command) != 0)
		return report_failed_start(&s);
	s.signal_fd = slurm_catch_signals();
	for (uint32_t rank = 1; rank < s.shape.nodes; rank++)
		if (await_verdict(&s, rank) != 0)
			return report_failed_start(&s);
	const int status = s.rank == 0 && start_script(&s) != 0 ? W_EXITCODE(1, 0) : serve(&s);

	if (s.script > 0 && s.payload.script.len > 0 && status != 0)
		slurm_job_log_print_held();
	/* The script may end before the keeper has noticed a kill. */
	if (s.is_out_of_memory || slurm_memory_was_exceeded(s.shape.node_memory))
		return end_with(report_out_of_memory(&s));
	for (uint32_t rank = 1; s.rank == 0 && !s.is_terminating && rank < s.shape.nodes; rank++)
		(void)slurm_send(&s.peers[rank], SLURM_SCRIPT_ENDED, 0, BYTES(""));
	return end_with(status);
}
