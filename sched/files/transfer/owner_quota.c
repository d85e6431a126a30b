/* An owner's limit on stored files. It counts what unfinished work needs, each blob once. The rest is
 * only a cache, which anyone's upload evicts. */
#include "sched/files/transfer/owner_quota.h"

#include <stdio.h>

#include "core/base/text.h"
#include "sched/files/transfer/internal.h"

static void add_unless_needed(struct blob *blob, void *bytes)
{
	if (blob->need != NEED_ACTIVE)
		*(uint64_t *)bytes += blob->id.size;
}

/* What this node lacks counts in full, because the scan fetches it from another scheduler. */
static uint64_t added_bytes(struct transfer *t, const struct blob_id *id)
{
	const struct blob *blob = blob_table_find(&t->table, id);
	uint64_t bytes = 0;

	if (blob && blob->need == NEED_ACTIVE)
		return 0;
	if (!parts_find_whole(t, id))
		return id->size + id->parts_size;
	parts_for_each(t, id, add_unless_needed, &bytes);
	return bytes;
}

static bool has_uploader(const struct job_files *files, uint32_t uid)
{
	return (files->upload.size > 0 && files->upload.uid == uid) ||
	       (files->input.size > 0 && files->input.uid == uid);
}

/* A blob counts for the uid that uploaded it. That may be a former uid of the owner, or the author of
 * a service, and leaving it out would let the owner add such files without end. */
static uint64_t needed_bytes(const struct transfer *t, uint32_t uid, const struct job_files *files)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < t->table.count; i++) {
		const struct blob *blob = &t->table.blobs[i];

		if (blob->need == NEED_ACTIVE &&
		    (blob->id.uid == uid || has_uploader(files, blob->id.uid)))
			bytes += blob->id.size;
	}
	return bytes;
}

/* Whether a scan has seen the jobs that ended before this owner first exceeded the limit. */
static bool usage_is_current(struct transfer *t, uint32_t uid)
{
	uint64_t *since_us = &t->over_limit_since_us[uid % OVER_LIMIT_OWNERS_MAX];

	if (*since_us == 0)
		*since_us = t->now_us;
	if (!scan_has_seen(t, *since_us))
		return false;
	*since_us = 0;
	return true;
}

uint8_t owner_quota_admit(struct transfer *t, uint32_t uid, uint64_t limit,
			  const struct job_files *files, uint64_t now_us, char error[RPC_ERROR_MAX])
{
	const struct blob_id *const ids[] = {&files->upload, &files->input,
					     &files->checkpoint.blob};
	const size_t count = sizeof(ids) / sizeof(*ids);
	uint64_t added = 0;

	t->now_us = now_us;
	for (size_t i = 0; i < count; i++)
		added += added_bytes(t, ids[i]);
	const uint64_t used = needed_bytes(t, uid, files);

	if (added == 0 || used + added <= limit) {
		t->over_limit_since_us[uid % OVER_LIMIT_OWNERS_MAX] = 0;
		for (size_t i = 0; i < count; i++)
			parts_for_each(t, ids[i], scan_mark_admitted, t);
		return EXIT_OK;
	}
	snprintf(error, RPC_ERROR_MAX,
		 "the upload adds %s to the %s that your unfinished jobs and services store, which "
		 "exceeds your limit of %s; see `witan limit show`",
		 text_size(added).s, text_size(used).s, text_size(limit).s);
	return added > limit || usage_is_current(t, uid) ? EXIT_DENIED : EXIT_NO_DIRECTOR;
}

bool owner_quota_refuse(struct transfer *t, const struct caller *caller,
			const struct rpc_request *request, const struct job_files *files)
{
	const struct job_files uploaded = {.upload = files->upload, .input = files->input};
	char error[RPC_ERROR_MAX];

	if (!t->config.stored_files_limit || (files->upload.size == 0 && files->input.size == 0))
		return false;
	const uint64_t limit = t->config.stored_files_limit(t->config.context, request);

	if (limit == UINT64_MAX)
		return false;
	const uint8_t code = owner_quota_admit(t, request->uid, limit, &uploaded, t->now_us, error);

	if (code != EXIT_OK)
		caller_refuse(caller, code, error, t->outbox);
	return code != EXIT_OK;
}
