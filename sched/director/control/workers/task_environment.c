/* Formats the variables of a task, under the names that PyTorch and torchrun read. */
#include "sched/director/control/workers/task_environment.h"

#include <stdio.h>
#include <sys/param.h>

#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/proto/exec/node_name.h"

/* Below Linux's ephemeral ports. Each job has two, and its number keeps them apart from others'. */
#define FIRST_PORT  20000u
#define PORT_PAIRS  5000u
#define PAIR_STRIDE 1237u /* far from the ports of the following jobs */

static void append(struct node_list *list, const char *item)
{
	list->len += (size_t)snprintf(list->s + list->len, sizeof(list->s) - list->len, "%s%s",
				      list->len ? "," : "", item);
}

/* The name reaches the job's other nodes, under the director's signature. */
static const char *safe_name(const struct worker_entry *worker, char out[NAME_MAX_LEN + 1])
{
	worker_entry_name(worker, out);
	node_name_sanitize(out);
	return out;
}

static bool has_tasks(const struct job *job)
{
	return job->spec.nodes || job->spec.tasks_per_node;
}

/* A shift moves down and an attempt up, so a retry does not get the ports that a shift gave. */
static uint32_t port_pair(uint32_t port_seed, uint32_t port_shift)
{
	return (port_seed % PORT_PAIRS + (PORT_PAIRS - PAIR_STRIDE) * port_shift) % PORT_PAIRS;
}

void task_nodes_list(const struct worker_table *workers, const struct job *job,
		     struct task_nodes *out)
{
	if (!has_tasks(job))
		return;
	const uint32_t count = job_spec_task_count(&job->spec);
	struct parallel_step tasks[STEPS_MAX] = {{.worker = job->worker}};
	char name[NAME_MAX_LEN + 1];

	out->names.len = out->addresses.len = 0;
	if (count > 1)
		parallel_steps_list(job, tasks);
	for (uint32_t rank = 0; rank < count; rank += MAX(job->spec.tasks_per_node, 1)) {
		const struct worker_entry *worker = worker_table_find(workers, tasks[rank].worker);

		append(&out->names, worker ? safe_name(worker, name) : "-");
		append(&out->addresses, worker ? addr_ip_text(worker->addr).s : "-");
	}
}

void task_environment_add(const struct task_nodes *nodes, const struct job *job, uint32_t port_seed,
			  struct launch_variables *out)
{
	if (!has_tasks(job))
		return;
	const uint32_t count = job_spec_task_count(&job->spec);
	const uint32_t per_node = MAX(job->spec.tasks_per_node, 1);
	const uint32_t port = FIRST_PORT + 2 * port_pair(port_seed, job->port_shift);
	const int first_len = (int)strcspn(nodes->addresses.s, ",");

	launch_add(out, "WITAN_NODES=%s", nodes->names.s);
	launch_add(out, "WITAN_IPS=%s", nodes->addresses.s);
	launch_add(out, "RANK=%u", job->step);
	launch_add(out, "WORLD_SIZE=%u", count);
	launch_add(out, "LOCAL_RANK=%u", job->step % per_node);
	launch_add(out, "LOCAL_WORLD_SIZE=%u", per_node);
	launch_add(out, "NODE_RANK=%u", job->step / per_node);
	launch_add(out, "MASTER_ADDR=%.*s", first_len, nodes->addresses.s);
	launch_add(out, "MASTER_PORT=%u", port);
	/* Each task is one torchrun agent, which calls that a node. */
	launch_add(out, "PET_NNODES=%u", count);
	launch_add(out, "PET_NODE_RANK=%u", job->step);
	launch_add(out, "PET_MASTER_ADDR=%.*s", first_len, nodes->addresses.s);
	launch_add(out, "PET_MASTER_PORT=%u", port);
}

/* Each attempt has other ports, in case a program on the worker has taken the last ones. */
uint32_t task_port_seed(const struct director *d, const struct job *job, uint32_t attempt)
{
	return job_numbers_of(d, job) + PAIR_STRIDE * (attempt - 1);
}

void task_ports_skip_taken(const struct director *d, const struct worker_entry *worker,
			   struct job *job)
{
	if (!has_tasks(job))
		return;
	const uint32_t seed = task_port_seed(d, job, job->attempt + 1);
	bool is_taken[PORT_PAIRS] = {false};
	struct job_entry *entry;
	struct job other;

	LIST_FOREACH (entry, &worker->jobs, worker_link) {
		if (entry->step != 0 || txn_read_job(d, job_entry_root(entry), &other) != OK)
			continue;
		if (!has_tasks(&other))
			continue;
		/* Unlike the record, the entry shows an assignment that is not committed yet. */
		const uint32_t other_seed = task_port_seed(d, &other, entry->attempt);

		is_taken[port_pair(other_seed, entry->port_shift)] = true;
	}
	job->port_shift = 0;
	while (job->port_shift < UINT8_MAX && is_taken[port_pair(seed, job->port_shift)])
		job->port_shift++;
}
