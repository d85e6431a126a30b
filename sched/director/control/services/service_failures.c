/* Writes and reads the `streak/NAME` rows. */
#include "sched/director/control/services/service_failures.h"

#include <stdio.h>

#include "core/base/codec.h"
#include "sched/director/control/context.h"
#include "sched/director/control/services/service_records.h"

/* Anyone can run a service with parameters that fail, so one failure says little about it. */
#define FAILING_STREAK 3u

struct service_streak {
	uint64_t updated_us;
	uint32_t failures;
};

CODEC_TABLE(service_streak, service_streak, FIELD_U64(updated_us), FIELD_U32(failures));

static enum err service_streak_encode(const struct service_streak *streak, struct buffer *out)
{
	return codec_encode(service_streak_table(), streak, out);
}

static uint32_t count_failures(const struct director *d, const char *name,
			       const struct service_record *service)
{
	struct service_streak streak;
	struct bytes value;

	if (!state_find(d->map, state_key_named(STATE_SERVICE_STREAK, name), &value) ||
	    codec_decode(service_streak_table(), value, &streak) != OK)
		return 0;
	return streak.updated_us == service->updated_us ? streak.failures : 0;
}

void service_failures_clear(struct director *d, struct pending_batch *batch, const char *name)
{
	const struct state_key key = state_key_named(STATE_SERVICE_STREAK, name);

	if (state_find(d->map, key, &(struct bytes){0}))
		stage_delete(d, batch, key);
}

void service_failures_record_job(struct director *d, struct pending_batch *batch,
				 const struct job *job)
{
	const char *name = job->spec.service;
	struct service_record service;

	if (name[0] == '\0')
		return;
	if (job_succeeded(job)) {
		service_failures_clear(d, batch, name);
		return;
	}
	if (!service_records_read(d, name, &service) || job->submitted_us < service.updated_us)
		return;
	const struct service_streak streak = {.updated_us = service.updated_us,
					      .failures = count_failures(d, name, &service) + 1};

	if (streak.failures <= FAILING_STREAK)
		stage_put(d, batch, state_key_named(STATE_SERVICE_STREAK, name),
			  ENCODE_RECORD(d, service_streak_encode, &streak));
}

void service_failures_list_problems(const struct director *d, struct problem_list *list)
{
	struct bytes key = state_key_prefix(STATE_SERVICE_STREAK), value, suffix;
	struct service_record service;
	char name[NAME_MAX_LEN + 1];

	while (kv_next(d->map, key, &key, &value) == OK &&
	       state_key_kind(key, &suffix) == STATE_SERVICE_STREAK) {
		snprintf(name, sizeof(name), "%.*s", BYTES_ARG(suffix));
		if (service_records_read(d, name, &service) &&
		    count_failures(d, name, &service) >= FAILING_STREAK)
			problem_add(list, PROBLEM_SERVICE_FAILING, name, "its last %u runs failed",
				    FAILING_STREAK);
	}
}
