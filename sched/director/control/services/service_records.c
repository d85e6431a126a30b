/* Reading services: named job files in the replicated state. */
#include "sched/director/control/services/service_records.h"

#include <stdio.h>
#include <string.h>

#include "sched/director/control/context.h"
#include "sched/shared/job/records/state_key.h"

bool service_records_read(const struct director *d, const char *name, struct service_record *out)
{
	struct bytes record;

	return state_find(d->map, state_key_named(STATE_SERVICE, name), &record) &&
	       service_record_decode(record, out) == OK;
}

uint32_t service_records_count(const struct director *d)
{
	struct bytes key = state_key_prefix(STATE_SERVICE), value, name;
	uint32_t n = 0;

	while (kv_next(d->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_SERVICE)
		n++;
	return n;
}

enum err service_records_build_job(const struct director *d, const char *name,
				   struct job_file_options *options, struct job_file *out,
				   uint32_t *uid, char reason[JOB_FILE_ERROR_MAX])
{
	struct service_record service;
	struct job_spec *spec;

	if (!service_records_read(d, name, &service)) {
		snprintf(reason, JOB_FILE_ERROR_MAX, "no service %s: see `witan service list`",
			 name);
		return ERR_NOT_FOUND;
	}
	options->path = name;
	if (job_file_parse(service.text, options, out, reason) != OK)
		return ERR_USAGE;
	*uid = service.uid;
	spec = &out->submit.spec;
	memcpy(spec->service, name, strlen(name) + 1);
	if (!spec->name[0])
		memcpy(spec->name, name, strlen(name) + 1);
	return OK;
}
