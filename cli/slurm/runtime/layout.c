/* The size and the nodes of a step. */
#include "cli/slurm/runtime/layout.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/retry.h"
#include "cli/slurm/runtime/process.h"
#include "core/os/fd.h"
#include "core/proto/resource_set.h"

/* The bytes to lock: for counting the steps, for searching, for each CPU, GPU and part of the
 * memory of each node, and for queueing behind the waiting steps of the same size. */
#define COUNTER_OFFSET      0
#define SEARCH_OFFSET       1
#define CPU_OFFSET(node)    (2 + (off_t)SLURM_CPUS_MAX * (node))
#define GPU_OFFSET(node)    CPU_OFFSET(STEPS_MAX + (node))
#define MEMORY_OFFSET(node) GPU_OFFSET(STEPS_MAX + (node))
#define QUEUES_OFFSET       MEMORY_OFFSET(STEPS_MAX)
#define MEMORY_PARTS        720u /* of a node; it has many divisors */

struct search {
	int fd; /* stays open, for the locks */
	const struct slurm_request *request;
	struct slurm_layout *layout;
	struct words required, excluded;
	bool ignores_size, overlaps;
};

static bool lock(int fd, int command, short type, off_t start, off_t len)
{
	return fcntl(fd, command,
		     &(struct flock){.l_type = type, .l_start = start, .l_len = len}) == 0;
}

static bool take_byte(const struct search *s, off_t offset)
{
	return s->overlaps || lock(s->fd, F_OFD_SETLK, F_WRLCK, offset, 1);
}

/* What the step asks for on its node at `position`. */
static uint64_t count_gpus(const struct slurm_request *request, const struct slurm_layout *layout,
			   uint32_t position)
{
	const uint64_t tasks =
		slurm_tasks_on_node(layout->task_count, layout->node_count, position);
	const uint32_t share = slurm_tasks_on_node(request->gpus, layout->node_count, position);

	return MAX(MAX(request->gpus_per_node, share), tasks * layout->gpus_per_task);
}

/* Rounded down, so that steps which fit never wait. 0 unless both the step and the job have a size. */
static uint64_t count_memory_parts(const struct search *s, uint32_t node, uint64_t cpus,
				   uint64_t gpus)
{
	const struct slurm_allocation *job = &s->layout->allocation;
	const uint64_t job_mib =
		slurm_variable_number("SLURM_MEM_PER_NODE") +
		(uint64_t)slurm_variable_number("SLURM_MEM_PER_CPU") * job->nodes[node].cpus +
		(uint64_t)slurm_variable_number("SLURM_MEM_PER_GPU") * job->node_gpus;
	const uint64_t bytes = s->request->memory + s->request->memory_per_cpu * cpus +
			       s->request->memory_per_gpu * gpus;

	return job_mib ? MIN(bytes >> 20, job_mib) * MEMORY_PARTS / job_mib : 0;
}

static bool take_node(const struct search *s, uint32_t node, uint32_t position)
{
	struct slurm_layout *layout = s->layout;
	const uint32_t node_gpus = MIN(layout->allocation.node_gpus, RESOURCE_DEVICES_MAX);
	const uint64_t tasks =
		slurm_tasks_on_node(layout->task_count, layout->node_count, position);
	uint64_t cpus = s->ignores_size ? 0 : tasks * layout->cpus_per_task;
	uint64_t gpus = count_gpus(s->request, layout, position);
	uint64_t memory = count_memory_parts(s, node, cpus, gpus);

	layout->hidden_gpus[position] =
		count_gpus(s->request, layout, 0) > 0 || s->request->declines_gpus ? UINT64_MAX : 0;
	if (node_gpus < RESOURCE_DEVICES_MAX) /* an exclusive job has more than it asked for */
		layout->hidden_gpus[position] |= UINT64_MAX << node_gpus;
	for (uint32_t cpu = 0; cpus > 0 && cpu < layout->allocation.nodes[node].cpus; cpu++)
		cpus -= take_byte(s, CPU_OFFSET(node) + cpu);
	for (uint32_t i = 0; gpus > 0 && i < node_gpus; i++) {
		const uint32_t gpu =
			(slurm_variable_number(SLURM_FIRST_GPU_VARIABLE) + i) % node_gpus;

		if (!take_byte(s, GPU_OFFSET(node) + gpu))
			continue;
		layout->hidden_gpus[position] &= ~(UINT64_C(1) << gpu);
		gpus--;
	}
	for (uint32_t part = 0; cpus + gpus == 0 && memory > 0 && part < MEMORY_PARTS; part++)
		memory -= take_byte(s, MEMORY_OFFSET(node) + part);
	if (cpus + gpus + memory > 0) {
		(void)lock(s->fd, F_OFD_SETLK, F_UNLCK, MEMORY_OFFSET(node), MEMORY_PARTS);
		(void)lock(s->fd, F_OFD_SETLK, F_UNLCK, CPU_OFFSET(node), SLURM_CPUS_MAX);
		(void)lock(s->fd, F_OFD_SETLK, F_UNLCK, GPU_OFFSET(node), RESOURCE_DEVICES_MAX);
	}
	return cpus + gpus + memory == 0;
}

static bool choose_nodes(const struct search *s)
{
	struct slurm_layout *layout = s->layout;
	uint32_t others_left = layout->node_count - MIN(s->required.count, layout->node_count);
	uint32_t count = 0;

	for (uint32_t node = 0; node < layout->allocation.node_count && count < layout->node_count;
	     node++) {
		const char *name = layout->allocation.nodes[node].name;
		const bool is_other = !words_contain(&s->required, name);

		if (words_contain(&s->excluded, name) || (is_other && others_left == 0))
			continue;
		if (take_node(s, node, count)) {
			layout->nodes[count++] = node;
			others_left -= is_other;
		}
	}
	if (count < layout->node_count)
		(void)lock(s->fd, F_OFD_SETLK, F_UNLCK, CPU_OFFSET(0),
			   QUEUES_OFFSET - CPU_OFFSET(0));
	return count == layout->node_count;
}

static uint32_t job_gpus_per_task(void)
{
	const struct words parts = words_split(getenv("SLURM_GPUS_PER_TASK"), ":"); /* [TYPE:]N */
	uint32_t count;

	return parts.count > 0 && slurm_parse_number(parts.items[parts.count - 1], &count) ? count
											   : 0;
}

/* As in Slurm, -c without a number of tasks asks for as many as fit on the job's nodes. */
static uint32_t count_fitting_tasks(const struct slurm_allocation *job, uint32_t cpus_per_task)
{
	uint32_t fewest_cpus = SLURM_CPUS_MAX;

	for (uint32_t i = 0; i < job->node_count; i++)
		fewest_cpus = MIN(fewest_cpus, job->nodes[i].cpus);
	return job->node_count * MAX(fewest_cpus / cpus_per_task, 1);
}

/* What the command line leaves open comes from the job's variables. */
static const char *choose_size(const struct slurm_request *request, uint32_t usable_nodes,
			       struct slurm_layout *out)
{
	const uint32_t job_tasks = slurm_variable_number("SLURM_NTASKS");
	const uint32_t job_per_node = slurm_variable_number("SLURM_NTASKS_PER_NODE");
	const uint32_t per_node = request->tasks_per_node ? request->tasks_per_node : job_per_node;
	const uint32_t nodes = request->nodes ? request->nodes : usable_nodes;

	if (request->tasks) {
		out->task_count = request->tasks;
	} else if (request->tasks_per_node || (per_node && nodes < out->allocation.node_count)) {
		out->task_count = nodes * MIN(per_node, SLURM_CPUS_MAX);
	} else if (job_tasks) {
		out->task_count = job_tasks;
	} else if (request->cpus_per_task && nodes == out->allocation.node_count) {
		out->task_count = count_fitting_tasks(&out->allocation, request->cpus_per_task);
	} else {
		out->task_count = nodes;
	}
	out->node_count = MIN(nodes, out->task_count);
	if (request->tasks_per_node && !request->nodes)
		out->node_count = howmany(out->task_count, request->tasks_per_node);
	out->cpus_per_task = request->cpus_per_task
				     ? request->cpus_per_task
				     : MAX(slurm_variable_number("SLURM_CPUS_PER_TASK"), 1);
	out->gpus_per_task = request->gpus_per_task || request->declines_gpus
				     ? request->gpus_per_task
				     : job_gpus_per_task();
	if (out->node_count == 0 || out->node_count > usable_nodes)
		return slurm_printf("the step needs more nodes than the %u that it can use",
				    usable_nodes);
	const uint64_t node_tasks = howmany(out->task_count, out->node_count);

	if (out->task_count > SLURM_TASKS_MAX ||
	    node_tasks > (request->tasks_per_node ? per_node : SLURM_CPUS_MAX))
		return "the step has too many tasks for its nodes";
	if (count_gpus(request, out, 0) > node_tasks * out->gpus_per_task)
		out->gpus_per_task = request->gpus_per_task;
	if (count_gpus(request, out, 0) > out->allocation.node_gpus)
		return slurm_printf("the job has only %u GPUs on each node",
				    out->allocation.node_gpus);
	return NULL;
}

int slurm_allocation_open(const char *path, struct slurm_allocation *out)
{
	const int fd = open(path, O_RDWR | O_CLOEXEC);
	AUTO_BUFFER text = BUFFER_INIT(FRAME_MAX);

	if (fd < 0) {
		slurm_fail("cannot open the job's allocation %s: %s", path, strerror(errno));
		return -1;
	}
	const bool ok = fd_read_all(fd, &text) && text.len > 4 &&
			slurm_allocation_decode(bytes_of(text.data + 4, text.len - 4), out);

	if (ok)
		return fd;
	close(fd);
	slurm_fail("%s is damaged", path);
	return -1;
}

static bool take_step_number(int fd, uint32_t *out)
{
	uint8_t counter[4];

	if (!lock(fd, F_OFD_SETLKW, F_WRLCK, COUNTER_OFFSET, 1) || pread(fd, counter, 4, 0) != 4)
		return false;
	*out = get_u32(counter);
	put_u32(counter, *out + 1);
	return pwrite(fd, counter, 4, 0) == 4 && lock(fd, F_OFD_SETLK, F_UNLCK, COUNTER_OFFSET, 1);
}

/* Only one step of each size polls, so that thousands can wait. A smaller one may pass it. */
static bool wait_for_nodes(const struct search *s)
{
	const off_t cpus =
		s->ignores_size ? 0 : (off_t)s->layout->task_count * s->layout->cpus_per_task;
	const uint64_t gpus = count_gpus(s->request, s->layout, 0);
	const off_t memory = (off_t)count_memory_parts(s, 0, s->layout->cpus_per_task, gpus);
	const off_t queue = QUEUES_OFFSET +
			    (cpus * (RESOURCE_DEVICES_MAX + 1) + (off_t)gpus) * (MEMORY_PARTS + 1) +
			    memory;
	struct retry retry = retry_forever(RETRY_LOCAL);

	if (!lock(s->fd, F_OFD_SETLKW, F_WRLCK, queue, 1))
		return false;
	while (lock(s->fd, F_OFD_SETLKW, F_WRLCK, SEARCH_OFFSET, 1)) {
		const bool is_placed = choose_nodes(s);

		(void)lock(s->fd, F_OFD_SETLK, F_UNLCK, SEARCH_OFFSET, 1);
		if (is_placed)
			return lock(s->fd, F_OFD_SETLK, F_UNLCK, queue, 1);
		(void)retry_wait(&retry);
	}
	return false;
}

int slurm_layout_take(const struct slurm_options *options, const struct slurm_request *request,
		      struct slurm_layout *out)
{
	struct search s = {.request = request,
			   .layout = out,
			   .ignores_size = slurm_option(options, "overcommit"),
			   .overlaps = true};
	struct words usable = {0};

	if (!slurm_parse_hosts(slurm_option(options, "nodelist"), &s.required) ||
	    !slurm_parse_hosts(slurm_option(options, "exclude"), &s.excluded))
		return slurm_fail("--nodelist or --exclude is not a list of nodes");
	s.fd = slurm_allocation_open(getenv(SLURM_ALLOCATION_VARIABLE), &out->allocation);
	if (s.fd < 0)
		return 1;
	for (uint32_t i = 0; i < out->allocation.node_count; i++) {
		const char *name = out->allocation.nodes[i].name;

		if (!words_contain(&s.excluded, name) &&
		    (s.required.count < MAX(request->nodes, 1) || words_contain(&s.required, name)))
			words_add(&usable, name);
	}
	for (uint32_t i = 0; i < s.required.count; i++)
		if (!words_contain(&usable, s.required.items[i]))
			return slurm_fail("node %s is excluded or not part of the job",
					  s.required.items[i]);
	const char *error = choose_size(request, usable.count, out);

	if (error)
		return slurm_fail("%s", error);
	if (!choose_nodes(&s))
		return slurm_fail(
			"%u tasks of %u CPUs on %u nodes are more than the job has reserved",
			out->task_count, out->cpus_per_task, out->node_count);
	/* A task that calls srun holds CPUs already. */
	s.overlaps = slurm_option(options, "overlap") || getenv("SLURM_STEP_ID");
	if ((!s.overlaps && !wait_for_nodes(&s)) || !take_step_number(s.fd, &out->step))
		return slurm_fail("cannot update the job's allocation: %s", strerror(errno));
	return 0;
}
