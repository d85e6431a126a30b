/* The size and the nodes of a step. */
#include "cli/slurm/layout.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/slurm/process.h"
#include "core/os/fd.h"

#define WAIT_MS 20
/* The bytes to lock for counting the steps, and for waiting for CPUs. */
#define COUNTER_OFFSET 0
#define SEARCH_OFFSET  1

struct search {
	int fd; /* stays open, for the locks */
	struct slurm_layout *layout;
	struct words required, excluded;
	bool ignores_size, shares_cpus;
};

static bool lock(int fd, int command, short type, off_t start, off_t len)
{
	return fcntl(fd, command,
		     &(struct flock){.l_type = type, .l_start = start, .l_len = len}) == 0;
}

static off_t cpu_offset(uint32_t node, uint32_t cpu)
{
	return SEARCH_OFFSET + 1 + (off_t)node * SLURM_CPUS_MAX + cpu;
}

static bool take_cpus(const struct search *s, uint32_t node, uint64_t wanted)
{
	const uint32_t total = s->layout->allocation.nodes[node].cpus;

	if (s->shares_cpus)
		return s->ignores_size || wanted <= total;
	/* A node's GPUs are divided from the first, so such a step must have it to itself. */
	if (s->layout->gpus_per_task > 0)
		wanted = total;
	for (uint32_t cpu = 0; wanted > 0 && cpu < total; cpu++)
		wanted -= lock(s->fd, F_OFD_SETLK, F_WRLCK, cpu_offset(node, cpu), 1);
	if (wanted > 0)
		(void)lock(s->fd, F_OFD_SETLK, F_UNLCK, cpu_offset(node, 0), SLURM_CPUS_MAX);
	return wanted == 0;
}

static bool choose_nodes(const struct search *s)
{
	struct slurm_layout *layout = s->layout;
	uint32_t count = 0;

	for (uint32_t node = 0; node < layout->allocation.node_count && count < layout->node_count;
	     node++) {
		const char *name = layout->allocation.nodes[node].name;
		const uint64_t tasks =
			slurm_tasks_on_node(layout->task_count, layout->node_count, count);

		if (!words_contain(&s->excluded, name) &&
		    (s->required.count == 0 || words_contain(&s->required, name)) &&
		    take_cpus(s, node, tasks * layout->cpus_per_task))
			layout->nodes[count++] = node;
	}
	if (count < layout->node_count)
		(void)lock(s->fd, F_OFD_SETLK, F_UNLCK, cpu_offset(0, 0), 0);
	return count == layout->node_count;
}

/* What the command line leaves open comes from the job's variables. */
static const char *choose_size(const struct slurm_request *request, uint32_t usable_nodes,
			       struct slurm_layout *out)
{
	const uint32_t job_tasks = slurm_variable_number("SLURM_NTASKS");
	const uint32_t job_per_node = slurm_variable_number("SLURM_NTASKS_PER_NODE");
	const uint32_t per_node = request->tasks_per_node ? request->tasks_per_node : job_per_node;
	const uint32_t nodes = request->nodes ? request->nodes : usable_nodes;

	if (request->tasks)
		out->task_count = request->tasks;
	else if (request->tasks_per_node || (per_node && nodes < out->allocation.node_count))
		out->task_count = nodes * MIN(per_node, SLURM_CPUS_MAX);
	else
		out->task_count = job_tasks ? job_tasks : nodes;
	out->node_count = MIN(nodes, out->task_count);
	if (request->tasks_per_node && !request->nodes)
		out->node_count = howmany(out->task_count, request->tasks_per_node);
	out->cpus_per_task = request->cpus_per_task
				     ? request->cpus_per_task
				     : MAX(slurm_variable_number("SLURM_CPUS_PER_TASK"), 1);
	out->gpus_per_task = request->gpus_per_task ? request->gpus_per_task
						    : slurm_variable_number("SLURM_GPUS_PER_TASK");
	if (out->node_count == 0 || out->node_count > usable_nodes)
		return slurm_printf("the step needs more nodes than the %u that it can use",
				    usable_nodes);
	const uint64_t node_tasks = howmany(out->task_count, out->node_count);
	const uint32_t node_gpus =
		MAX(request->gpus_per_node, howmany(request->gpus, out->node_count));

	if (out->task_count > SLURM_TASKS_MAX ||
	    node_tasks > (request->tasks_per_node ? per_node : SLURM_CPUS_MAX))
		return "the step has too many tasks for its nodes";
	if (node_tasks * out->gpus_per_task > out->allocation.node_gpus ||
	    (node_gpus && node_gpus != out->allocation.node_gpus))
		return "a step cannot ask for other GPUs than its job; use --gpus-per-task to "
		       "divide them";
	return NULL;
}

int slurm_allocation_open(const char *path, struct slurm_allocation *out)
{
	const int fd = open(path, O_RDWR | O_CLOEXEC);
	struct buffer text;

	if (fd < 0) {
		slurm_fail("cannot open the job's allocation %s: %s", path, strerror(errno));
		return -1;
	}
	buffer_init(&text, FRAME_MAX);
	const bool ok = fd_read_all(fd, &text) && text.len > 4 &&
			slurm_allocation_decode(bytes_of(text.data + 4, text.len - 4), out);

	buffer_fini(&text);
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

static bool wait_for_cpus(const struct search *s)
{
	if (!lock(s->fd, F_OFD_SETLKW, F_WRLCK, SEARCH_OFFSET, 1))
		return false;
	while (!choose_nodes(s))
		poll(NULL, 0, WAIT_MS);
	return lock(s->fd, F_OFD_SETLK, F_UNLCK, SEARCH_OFFSET, 1);
}

int slurm_layout_take(const struct slurm_options *options, const struct slurm_request *request,
		      struct slurm_layout *out)
{
	struct search s = {.layout = out,
			   .ignores_size = slurm_option(options, "overcommit"),
			   .shares_cpus = true};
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
		    (s.required.count == 0 || words_contain(&s.required, name)))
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
	s.shares_cpus =
		s.ignores_size || slurm_option(options, "overlap") || getenv("SLURM_STEP_ID");
	if ((!s.shares_cpus && !wait_for_cpus(&s)) || !take_step_number(s.fd, &out->step))
		return slurm_fail("cannot update the job's allocation: %s", strerror(errno));
	return 0;
}
