/* Connects the two servers to the tasks and to srun. */
#include "cli/slurm/mpi/task_mpi.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/slurm/mpi/pmi_port.h"
#include "cli/slurm/mpi/pmix_host.h"
#include "cli/slurm/runtime/process.h"
#include "core/os/fd.h"
#include "core/os/process.h"

static bool is_interactive_shell(const struct slurm_step *step)
{
	bool is_shell = false;

	if (step->terminal_size == 0)
		return false;
	for (uint32_t i = 1; i < step->command.count; i++)
		if (step->command.items[i][0] != '-') /* a script, or the command of -c */
			return false;
	for (const char *path; !is_shell && (path = getusershell());)
		is_shell = strcmp(basename(path), basename(step->command.items[0])) == 0;
	endusershell();
	return is_shell;
}

static const char *start_pmix(struct task_mpi *mpi)
{
	struct slurm_step world = *mpi->step;
	int events[2];

	if (pipe2(events, O_CLOEXEC) != 0)
		return strerror(errno);
	(void)fcntl(events[0], F_SETFL, O_NONBLOCK);
	mpi->fds[mpi->step->task_count].fd = events[0];
	if (mpi->runs_alone) {
		world.total_tasks = world.task_count = 1;
		world.node_names.count = 1; /* task 0 is on the first node */
	}
	return pmix_host_start(&world, events[1]);
}

const char *task_mpi_start(struct task_mpi *mpi)
{
	const struct slurm_step *step = mpi->step;
	const char *node = getenv("SLURMD_NODENAME");

	for (uint32_t i = 0; i <= step->task_count; i++)
		mpi->fds[i] = (struct pollfd){.fd = -1, .events = POLLIN};
	mpi->requests = slurm_allocate(step->task_count, sizeof(*mpi->requests));
	buffer_init(&mpi->gathered, SLURM_GATHER_MAX);
	/* The other tasks of a shell have no input, and end at once. */
	mpi->runs_alone = step->total_tasks == 1 || is_interactive_shell(step);
	mpi->has_pmi = (step->mpi & SLURM_MPI_PMI) && !mpi->runs_alone;
	if (mpi->has_pmi)
		pmi_init(&mpi->pmi, step);
	if (!(step->mpi & SLURM_MPI_PMIX) || (mpi->runs_alone && step->node > 0))
		return NULL;
	const char *error = start_pmix(mpi);

	if (error)
		return step->mpi & SLURM_MPI_NEEDS_PMIX
			       ? slurm_printf("no PMIx on %s: %s", node, error)
			       : NULL;
	mpi->has_pmix = true;
	/* MPICH 5 aborts rather than choose between two servers. */
	setenv("MPIR_CVAR_PMI_VERSION", "1", false);
	if (!mpi->runs_alone)
		return NULL;
	mpi->pmi_port = pmi_port_start();
	return mpi->pmi_port ? NULL : slurm_printf("no PMI-1 on %s: %s", node, strerror(errno));
}

pid_t task_mpi_fork(struct task_mpi *mpi, uint32_t index)
{
	const uint32_t rank = slurm_step_rank(mpi->step, index);

	if (mpi->runs_alone && rank > 0)
		return process_fork((struct fork_options){0});
	char **variables = mpi->has_pmix ? pmix_host_add_task(rank) : NULL;
	int ends[2] = {-1, -1};

	if (mpi->has_pmix && !variables) {
		errno = EPROTO;
		return -1;
	}
	if (mpi->has_pmi && socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
		return -1;
	mpi->fds[index].fd = ends[0];
	buffer_init(&mpi->requests[index], 2 * (size_t)PMI_LINE_MAX);
	const pid_t pid = process_fork((struct fork_options){0});

	if (pid != 0) {
		fd_close(ends[1]);
		if (pid > 0) /* or a full pipe would stop the library's thread */
			task_mpi_serve(mpi, index);
		return pid;
	}
	while (variables && *variables)
		putenv(*variables++);
	if (mpi->pmi_port) {
		slurm_set_variable("PMI_PORT", slurm_printf("127.0.0.1:%u", mpi->pmi_port));
		slurm_set_number("PMI_ID", 0);
	}
	if (ends[1] >= 0) {
		/* Scripts use the descriptors below 10 for themselves. */
		slurm_set_number("PMI_FD", (uint64_t)fcntl(ends[1], F_DUPFD, 10));
		slurm_set_number("PMI_RANK", rank);
		slurm_set_number("PMI_SIZE", mpi->step->total_tasks);
	}
	return 0;
}

void task_mpi_report(struct task_mpi *mpi, uint32_t rank, enum slurm_mpi_event event, int exit_code)
{
	const uint8_t body[] = {(uint8_t)event, (uint8_t)exit_code};

	if (!mpi->runs_alone)
		(void)slurm_send(mpi->srun, SLURM_MPI, rank, bytes_of(body, sizeof(body)));
}

static void gather(struct task_mpi *mpi, struct bytes data)
{
	if (mpi->runs_alone) { /* only PMIx comes here, and this node's data is all there is */
		if (buffer_append(&mpi->gathered, data) != OK)
			slurm_close(mpi->srun);
		task_mpi_receive_gathered(mpi, BYTES(""));
		return;
	}
	for (size_t done = 0; done < data.len; done += SLURM_CHUNK_SIZE)
		(void)slurm_send(
			mpi->srun, SLURM_GATHER, mpi->step->first_task,
			bytes_of(data.data + done, MIN(data.len - done, SLURM_CHUNK_SIZE)));
	(void)slurm_send(mpi->srun, SLURM_GATHER, mpi->step->first_task, BYTES(""));
}

/* A task has one request at a time, so its socket has room. */
static void reply(const struct task_mpi *mpi, uint32_t index, const char *text)
{
	char line[PMI_LINE_MAX + 1];

	snprintf(line, sizeof(line), "%s\n", text);
	(void)send(mpi->fds[index].fd, line, strlen(line), MSG_DONTWAIT);
}

static void handle_request(struct task_mpi *mpi, uint32_t index, struct bytes line)
{
	const struct pmi_result result = pmi_handle(&mpi->pmi, line);

	if (result.reply[0])
		reply(mpi, index, result.reply);
	if (result.event == SLURM_MPI_BARRIER) {
		if (++mpi->waiting_count == mpi->step->task_count)
			gather(mpi, buffer_bytes(&mpi->pmi.puts));
	} else if (result.event != SLURM_MPI_NONE) {
		task_mpi_report(mpi, slurm_step_rank(mpi->step, index), result.event,
				result.exit_code);
	}
}

static void read_requests(struct task_mpi *mpi, uint32_t index)
{
	struct buffer *request = &mpi->requests[index];
	uint8_t data[PMI_LINE_MAX];
	const ssize_t len = recv(mpi->fds[index].fd, data, sizeof(data), MSG_DONTWAIT);

	if (len < 0 && errno == EAGAIN)
		return;
	if (len <= 0 || buffer_append(request, bytes_of(data, (size_t)len)) != OK) {
		fd_close(mpi->fds[index].fd);
		mpi->fds[index].fd = -1;
		return;
	}
	for (const uint8_t *end; (end = memchr(request->data, '\n', request->len));) {
		const size_t line_len = (size_t)(end - request->data);

		handle_request(mpi, index, bytes_of(request->data, line_len));
		buffer_consume(request, line_len + 1);
	}
}

void task_mpi_serve(struct task_mpi *mpi, uint32_t index)
{
	struct pmix_event event;

	if (index < mpi->step->task_count)
		read_requests(mpi, index);
	while (read(mpi->fds[mpi->step->task_count].fd, &event, sizeof(event)) == sizeof(event)) {
		mpi->is_in_pmix_barrier |= event.type == SLURM_MPI_BARRIER;
		if (event.type == SLURM_MPI_BARRIER)
			gather(mpi, event.data);
		else
			task_mpi_report(mpi, event.rank, event.type, event.exit_code);
	}
}

void task_mpi_receive_gathered(struct task_mpi *mpi, struct bytes chunk)
{
	if (buffer_append(&mpi->gathered, chunk) != OK) {
		slurm_close(mpi->srun);
	} else if (chunk.len > 0) {
		(void)slurm_send(mpi->srun, SLURM_GATHERED, mpi->step->first_task, BYTES(""));
	} else if (mpi->is_in_pmix_barrier) {
		mpi->is_in_pmix_barrier = false;
		pmix_host_end_barrier_take(&mpi->gathered);
	} else {
		pmi_end_barrier(&mpi->pmi, buffer_bytes(&mpi->gathered));
		buffer_clear(&mpi->gathered);
		mpi->waiting_count = 0;
		for (uint32_t i = 0; i < mpi->step->task_count; i++)
			reply(mpi, i, PMI_BARRIER_REPLY);
	}
}
