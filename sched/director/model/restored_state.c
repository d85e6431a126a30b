/* Adjustments to the map from a backup. */
#include "sched/director/model/restored_state.h"

#include "sched/shared/auth/records.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/state/schema_version.h"

/* If the agent that was assigned an attempt does not have it, a director concludes that the
 * assignment never arrived, and repeats it. After a restore, the attempt may instead have ended
 * long ago. Without the agent's boot number it counts as lost, and on_lost decides. */
static enum err clear_worker_boots(struct bytes record, struct buffer *out)
{
	struct parallel_step steps[STEPS_MAX];
	AUTO_BUFFER block = BUFFER_INIT(PARALLEL_STEPS_SIZE_MAX);
	struct job job;
	enum err err = job_decode(record, &job);

	if (err != OK)
		return err;
	job.worker_boot = 0;
	if (job.parallel_steps.len > 0) {
		uint32_t count = parallel_steps_list(&job, steps);

		for (uint32_t i = 0; i < count; i++)
			steps[i].worker_boot = 0;
		job.parallel_steps =
			parallel_steps_encode(job.restart_pending, steps, count, &block);
	}
	return job_encode(&job, out);
}

static enum err prepare_jobs(struct kv *map)
{
	struct state_key key = {0};
	struct bytes value, name;
	AUTO_BUFFER record = BUFFER_INIT(JOB_RECORD_MAX);
	enum err err = OK;

	while (err == OK && records_next(map, STATE_JOB, &key, &name, &value)) {
		buffer_clear(&record);
		/* One unreadable job must not prevent a restore; it is kept as it is. */
		if (clear_worker_boots(value, &record) == OK)
			err = kv_put(map, state_key_bytes(&key), buffer_bytes(&record));
	}
	return err;
}

enum err restored_state_prepare(struct kv *map)
{
	struct state_key role = state_key_role(), held = state_key_held();
	struct bytes unknown;

	if (schema_version_read(map) > SCHEMA_LATEST || state_key_find_unknown(map, &unknown))
		return ERR_VERSION;
	kv_delete(map, state_key_bytes(&role));
	kv_delete(map, state_key_bytes(&held));
	return prepare_jobs(map);
}
