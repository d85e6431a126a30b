/* A job's record, and what clients say about jobs: refused whole, or packed again to the same bytes. */
#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/job/records/worker_record.h"
#include "sched/shared/job/spec/idempotency.h"
#include "sched/shared/proto/exec/here.h"
#include "sched/worker/workdir_table.h"
#include "test/fuzz/accepted.h"
#include "test/fuzz/round_trip.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_home(struct bytes body)
{
	char name[FILE_NAME_MAX] = "";
	struct id job;
	uint32_t run;

	if (body.len < sizeof(name))
		memcpy(name, body.data, body.len);
	if (workdir_parse_name(name, &job, &run) == OK)
		must(strcmp(workdir_path(job, run).s, "spool/") > 0 && run > 0);
}

/* A job is valid in each of its layouts, and returns to the amounts that it asked for. */
static void fuzz_layouts(const struct job_spec *spec)
{
	if (spec->layouts.processes == 0 || job_layouts_validate(spec))
		return;
	for (uint32_t nodes = spec->layouts.min_nodes; nodes > 0;
	     nodes = job_layouts_next(&spec->layouts, nodes)) {
		AUTO_BUFFER wider = BUFFER_INIT(JOB_RECORD_MAX);
		AUTO_BUFFER fewest = BUFFER_INIT(JOB_RECORD_MAX);
		struct job job = {.spec = *spec};

		job_layouts_apply(&job, nodes, &wider);
		must(job_spec_validate(&job.spec) == NULL);
		job_layouts_apply(&job, spec->layouts.min_nodes, &fewest);
		must(job.spec.reserved_cpu_percent == spec->reserved_cpu_percent);
		must(job.spec.exec_options.limits.memory == spec->exec_options.limits.memory);
	}
}

/* Both decoders read an accepted record alike. */
static void fuzz_trusted(struct bytes record)
{
	AUTO_BUFFER checked = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER trusted = BUFFER_INIT(FRAME_MAX);
	struct job job;

	if (job_decode(record, &job) != OK)
		return;
	const bool restart_pending = job.restart_pending;

	must_ok(job_encode(&job, &checked));
	must_ok(job_decode_trusted(record, &job));
	must_ok(job_encode(&job, &trusted));
	must(bytes_equal(buffer_bytes(&checked), buffer_bytes(&trusted)));
	must(job.restart_pending == restart_pending);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes body = bytes_of(data, size), name;
	struct submit_request submit;
	char prefix[JOB_REF_LEN + 1];

	if (size > FRAME_MAX / 4)
		return 0;
	ROUND_TRIP(job, body);
	fuzz_trusted(body);
	ROUND_TRIP(submit_request, body);
	ROUND_TRIP(here_proof, body);
	ROUND_TRIP(submit_response, body);
	ROUND_TRIP(job_list_request, body);
	ROUND_TRIP(job_wait_request, body);
	ROUND_TRIP(job_set_request, body);
	ROUND_TRIP(job_set_response, body);
	ROUND_TRIP(job_action_request, body);
	ROUND_TRIP(job_status, body);
	ROUND_TRIP(idempotency_record, body);
	ROUND_TRIP(worker_record, body);
	ROUND_TRIP(drain_record, body);
	if (submit_request_decode(body, &submit) == OK) {
		uint64_t made_us;

		if (!job_spec_validate(&submit.spec))
			fuzz_layouts(&submit.spec);
		SOMETIMES(idempotency_key_time(submit.key, &made_us));
	}
	if (job_request_decode(body, prefix) == OK)
		must(prefix[JOB_REF_LEN] == '\0' || prefix[0]);
	SOMETIMES(state_key_kind(body, &name) != STATE_OTHER);
	fuzz_home(body);
	return 0;
}
