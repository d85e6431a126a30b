/* Translates a workload into the director's API. */
#include "test/sim/schedule/requests.h"

#include <stdio.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/limits.h"
#include "sched/shared/api/windows.h"

#define COMMAND BYTES("\x91\xa4true")

static void name_group(uint32_t group, char name[NAME_MAX_LEN + 1])
{
	if (group)
		snprintf(name, NAME_MAX_LEN + 1, "g%u", group);
	else
		snprintf(name, NAME_MAX_LEN + 1, GROUP_ALL);
}

static struct bytes encode_constraints(uint32_t excluded, struct buffer *out)
{
	char texts[WORKER_KINDS_MAX][sizeof("node!=w00")];
	const char *constraints[WORKER_KINDS_MAX];
	uint32_t count = 0;

	for (uint32_t i = 0; i < WORKER_KINDS_MAX; i++) {
		snprintf(texts[i], sizeof(texts[i]), "node!=w%u", i);
		if (excluded & 1u << i)
			constraints[count++] = texts[i];
	}
	must_ok(string_array_encode(constraints, count, out));
	return buffer_bytes(out);
}

static struct bytes encode_rack(uint32_t rack, struct buffer *out)
{
	char text[sizeof("rack=4294967295")];
	const char *const constraints[] = {text};

	snprintf(text, sizeof(text), "rack=%u", rack);
	must_ok(string_array_encode(constraints, 1, out));
	return buffer_bytes(out);
}

static struct bytes encode_steps(const struct workload_job *job, struct buffer *out)
{
	struct job_step steps[STEPS_MAX];

	for (uint32_t i = 0; i < job->steps; i++) {
		steps[i] = (struct job_step){.command = COMMAND,
					     .timeout_ms = job->limit_us / job->steps / 1000};
		snprintf(steps[i].name, sizeof(steps[i].name), "s%u", i);
	}
	must_ok(job_steps_encode(steps, job->steps, out));
	return buffer_bytes(out);
}

/* As every release of the client sends it. */
static void make_exec(const struct workload_job *job, struct job_spec *spec, struct buffer *out)
{
	char text[sizeof("node=") + ID_TEXT_LEN];
	const char *const constraints[] = {text};

	snprintf(text, sizeof(text), "node=%s",
		 id_text(node_id((uint32_t)__builtin_ctz(~job->excluded))).s);
	must_ok(string_array_encode(constraints, 1, out));
	spec->constraints = buffer_bytes(out);
	spec->on_lost = ON_LOST_FAIL;
	spec->kill_after_ms = 0;
	spec->priority = JOB_PRIORITY_MAX;
}

void request_submit(const struct workload *workload, uint32_t first, struct buffer *out)
{
	const struct workload_job *job = &workload->jobs[first];
	AUTO_BUFFER constraints = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER steps = BUFFER_INIT(FRAME_MAX);
	struct submit_request request = {
		.spec = {.priority = job->priority,
			 .kill_after_ms = KILL_AFTER_US / 1000,
			 .nodes = job->nodes > 1 ? job->nodes : 0,
			 .tasks_per_node = job->tasks_per_node,
			 .reserved_cpu_percent = 100 * job->cores,
			 .exec_options.limits.memory = (uint64_t)job->memory_gib << 30,
			 .preemptible = job->preemptible,
			 .exclusive = job->exclusive}};
	struct job_spec *spec = &request.spec;

	if (job->steps) {
		spec->steps = encode_steps(job, &steps);
	} else {
		spec->command = COMMAND;
		spec->timeout_ms = (job->limit_us + 999) / 1000;
	}
	if (job->gpus)
		snprintf(spec->resources, sizeof(spec->resources), RESOURCE_GPU "=%u", job->gpus);
	if (job->group)
		name_group(job->group, spec->group);
	if (job->is_exec)
		make_exec(job, spec, &constraints);
	else if (job->missing_rack)
		spec->constraints = encode_rack(job->missing_rack, &constraints);
	else if (job->excluded)
		spec->constraints = encode_constraints(job->excluded, &constraints);
	if (job->array)
		spec->array = (struct job_array){.last = workload_array_size(workload, first) - 1,
						 .step = 1,
						 .max_parallel = job->max_parallel};
	must_ok(submit_request_encode(&request, out));
}

void request_group(const struct workload *workload, uint32_t index, struct buffer *out)
{
	const struct workload_group *group = &workload->groups[index];
	struct group_record record = {.policy = group->policy, .max_active = group->max_active};
	struct group_set_request request = {.fields = index ? GROUP_FIELDS_ALL
							    : GROUP_FIELD_MAX_ACTIVE};
	AUTO_BUFFER members = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	char names[WORKER_KINDS_MAX * sizeof("w00")] = "";

	for (uint32_t i = 0; i < WORKER_KINDS_MAX; i++)
		if (group->members & 1u << i)
			text_append(names, sizeof(names), "%sw%u", names[0] ? "," : "", i);
	if (group->members)
		must_ok(group_members_encode(names, group->policy, &members));
	record.members = buffer_bytes(&members);
	must_ok(group_record_encode(&record, &encoded));
	request.record = buffer_bytes(&encoded);
	name_group(index, request.name);
	must_ok(group_set_request_encode(&request, out));
}

void request_limits(const struct workload *workload, uint32_t owner, struct buffer *out)
{
	const uint32_t *limit = workload->limits[owner].of;
	struct limit_set_request request = {.change = owner_limits_empty()};

	snprintf(request.owner, sizeof(request.owner), "%u", FIRST_UID + owner);
	if (limit[SLOTS])
		request.change.values[LIMIT_RUNNING] = limit[SLOTS];
	if (limit[CORES])
		request.change.values[LIMIT_CPU] = UINT64_C(100) * limit[CORES];
	if (limit[MEMORY_GIB])
		request.change.values[LIMIT_MEMORY] = (uint64_t)limit[MEMORY_GIB] << 30;
	if (limit[GPUS]) {
		const char *error =
			owner_limits_set_resource(&request.change, RESOURCE_GPU, limit[GPUS]);

		must(!error);
	}
	must_ok(limit_set_request_encode(&request, out));
}

void request_fair_share(struct buffer *out)
{
	struct limit_set_request request = {.owner = LIMITS_DEFAULT_OWNER,
					    .change = owner_limits_empty()};

	request.change.values[LIMIT_FAIR_SHARE] = 1;
	must_ok(limit_set_request_encode(&request, out));
}

void request_unused_limit(uint32_t value, struct buffer *out)
{
	struct limit_set_request request = {.change = owner_limits_empty()};

	snprintf(request.owner, sizeof(request.owner), "%u", FIRST_UID - 1);
	request.change.values[LIMIT_RUNNING] = value;
	must_ok(limit_set_request_encode(&request, out));
}

void request_window(const struct workload *workload, uint32_t window, uint64_t wall_base_us,
		    struct buffer *out)
{
	const struct workload_window *wanted = &workload->windows[window];
	struct window_request request = {.fields = WINDOW_FIELD_START | WINDOW_FIELD_END |
						   WINDOW_FIELD_WORKERS,
					 .start_us = wall_base_us + wanted->start_us,
					 .end_us = wall_base_us + wanted->end_us};
	AUTO_BUFFER names = BUFFER_INIT(FRAME_MAX);
	struct pack p = pack_message(&names, (uint32_t)__builtin_popcount(wanted->workers));
	char name[16];

	for (uint32_t i = 0; i < WORKER_KINDS_MAX; i++) {
		snprintf(name, sizeof(name), "w%u", i);
		if (wanted->workers >> i & 1)
			pack_str(&p, name);
	}
	must_ok(pack_end(&p));
	snprintf(request.name, sizeof(request.name), "m%u", window);
	request.workers = buffer_bytes(&names);
	must_ok(window_request_encode(&request, out));
}
