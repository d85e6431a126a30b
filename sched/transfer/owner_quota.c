/* An owner's limit on stored files. It counts what unfinished work needs, each blob once. The rest is
 * only a cache, which anyone's upload evicts. */
#include <stdio.h>

#include "core/base/text.h"
#include "sched/transfer/internal.h"

static void add_unless_needed(struct blob *blob, void *bytes)
{
	if (blob->need != NEED_ACTIVE)
		*(uint64_t *)bytes += blob->id.size;
}

/* The next submission may come before the next scan. */
static void mark_admitted(struct blob *blob, void *transfer)
{
	struct transfer *t = transfer;

	blob->need = NEED_ACTIVE;
	if (t->scan.running)
		blob->next_need = NEED_ACTIVE;
	t->scan.stale = true;
}

static uint64_t needed_bytes(const struct transfer *t, uint32_t uid)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < t->table.count; i++)
		if (t->table.blobs[i].id.uid == uid && t->table.blobs[i].need == NEED_ACTIVE)
			bytes += t->table.blobs[i].id.size;
	return bytes;
}

/* Whether a scan has seen the jobs that ended before this owner first exceeded the limit. */
static bool usage_is_current(struct transfer *t, uint32_t uid)
{
	uint64_t *since_us = &t->over_limit_since_us[uid % OVER_LIMIT_OWNERS_MAX];

	if (*since_us == 0)
		*since_us = t->now_us;
	if ((t->scan.stale || t->scan.running) && t->scan.complete_us <= *since_us)
		return false;
	*since_us = 0;
	return true;
}

bool owner_quota_refuse(struct transfer *t, const struct caller *caller,
			const struct rpc_request *request, const struct job_files *files,
			struct outbox *outbox)
{
	const bool has_input = files->upload.size > 0 || files->input.size > 0;
	const uint64_t limit = has_input && t->config.stored_files_limit
				       ? t->config.stored_files_limit(t->config.context, request)
				       : UINT64_MAX;
	char error[RPC_ERROR_MAX];
	uint64_t added = 0;

	if (limit == UINT64_MAX)
		return false;
	parts_for_each(t, &files->upload, add_unless_needed, &added);
	parts_for_each(t, &files->input, add_unless_needed, &added);
	const uint64_t used = needed_bytes(t, request->uid);

	if (added == 0 || used + added <= limit) {
		t->over_limit_since_us[request->uid % OVER_LIMIT_OWNERS_MAX] = 0;
		parts_for_each(t, &files->upload, mark_admitted, t);
		parts_for_each(t, &files->input, mark_admitted, t);
		return false;
	}
	snprintf(error, sizeof(error),
		 "the upload adds %s to the %s that your unfinished jobs and services store, which "
		 "exceeds your limit of %s; see `witan limit show`",
		 text_size(added).s, text_size(used).s, text_size(limit).s);
	caller_refuse(caller,
		      added > limit || usage_is_current(t, request->uid) ? EXIT_DENIED
									 : EXIT_NO_DIRECTOR,
		      error, outbox);
	return true;
}
