/* Extends what the core does with a root to the parts that it lists. */
#include "sched/files/transfer/part_list.h"

/* A failure is reported only once the files that are here have been checked, so that the client
 * learns of all missing parts at once. */
static enum blob_state want_members(struct transfer *t, struct part_list *list, struct id job)
{
	enum blob_state worst = BLOB_READY;
	const bool is_directed = shared_fetches_want(t, &list->root, job);
	uint32_t checks = 0, fetches = 0, awaited = 0, staged = 0, ready = 0;

	for (uint32_t i = 0; i <= list->parts.count; i++) {
		const struct blob_id id =
			part_list_member(list, i < list->parts.count ? list->order[i] : i);
		struct blob *blob = blob_table_find(&t->table, &id);

		if (blob) {
			blob->used_us = t->now_us;
			if (blob->is_wrong && !blob->is_suspect)
				blob = NULL;
		}
		if (blob && !blob->is_suspect && blob->checked_until_us > list->pass_started_us) {
			ready += ready == i;
			continue;
		}
		if (!blob && is_directed && i < list->parts.count &&
		    blob_fetches_part_state(t, &id) == PART_WANTED) {
			awaited++;
			worst = worst > BLOB_PENDING ? worst : BLOB_PENDING;
			continue;
		}
		/* The director may have had a later part fetched first. */
		if (blob ? checks == PART_CHECKS_MAX
			 : fetches >= PART_FETCHES_MAX && !blob_fetches_include(t, &id))
			continue;
		if (!blob && staging_find(t, &id)) {
			staged++;
			continue;
		}
		const enum blob_state state = blob_fetches_want_one(t, &id, job);

		checks += blob && state == BLOB_PENDING;
		fetches += !blob;
		worst = state > worst ? state : worst;
	}
	list->progress =
		(struct part_progress){fetches + awaited > 0 ? list->parts.count : 0, ready};
	/* A cache stages only what arrived before its marker was written. An early start needs those. */
	if (staged > 0 && (fetches + awaited == 0 || t->table.is_cache))
		staging_sync(t, list->root.uid);
	return checks > 0 || (staged > 0 && worst == BLOB_READY) ? BLOB_PENDING : worst;
}

static uint64_t missing_bytes(const struct transfer *t, const struct part_list *list)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < list->parts.count; i++) {
		const struct blob_id id = part_list_member(list, i);

		if (!blob_table_find(&t->table, &id) && !staging_find(t, &id))
			bytes += id.size;
	}
	return bytes;
}

static void mark_used(struct blob *blob, void *context)
{
	const struct transfer *t = context;

	blob->used_us = t->now_us;
}

/* Half an upload would only take the space that running jobs need. */
static bool fits_disk(struct transfer *t, const struct blob_id *root, const struct part_list *list)
{
	parts_for_each(t, root, mark_used, t); /* evicting its own parts makes no room for it */
	return blob_table_fits_disk(&t->table, root->parts_size) ||
	       blob_table_fits_disk(&t->table, missing_bytes(t, list));
}

static enum blob_state want_root(struct transfer *t, const struct blob_id *root, struct id job)
{
	struct blob *blob = blob_table_find(&t->table, root);
	struct part_list *list = part_list_find(t, root);

	/* What was stored before files_max was lowered may be the only copy. */
	if (root->size + root->parts_size > t->table.quota &&
	    (!blob || (list && missing_bytes(t, list) > 0)))
		return BLOB_TOO_LARGE;
	if (!list) {
		if (blob)
			blob->is_suspect = true; /* verifying loads it */
		return blob_fetches_want_one(t, root, job);
	}
	if (list->parts.count == 0)
		return BLOB_INVALID;
	if (list->state_version == t->version)
		return list->state;
	if (list->pass_ended ? !blob || t->now_us >= blob->checked_until_us
			     : list->wanted_us == 0 || t->now_us > list->wanted_us + ABANDON_US) {
		if (!fits_disk(t, root, list))
			return BLOB_DISK_FAILED;
		if (!t->config.map && missing_bytes(t, list) >= SHARED_SIZE_MIN)
			shared_fetches_begin(t, list, job);
		list->pass_started_us = t->now_us;
		list->pass_ended = false;
	}
	list->wanted_us = t->now_us;
	list->state_version = t->version;
	list->state = want_members(t, list, job);
	if (blob && list->state == BLOB_READY && !list->pass_ended)
		blob->checked_until_us = t->now_us + BLOB_CHECK_US;
	/* After a failure the client sends the parts again, which needs new checks. */
	if (list->state == BLOB_MISSING && id_is_none(job))
		list->wanted_us = 0;
	list->pass_ended = list->state == BLOB_READY;
	return list->state;
}

enum blob_state blob_fetches_want(struct transfer *t, const struct blob_id *id, struct id job)
{
	return id->parts_size > 0 ? want_root(t, id, job) : blob_fetches_want_one(t, id, job);
}

struct part_progress parts_progress(const struct transfer *t, const struct blob_id *id)
{
	const struct part_list *list = id->parts_size > 0 ? part_list_find(t, id) : NULL;

	if (!list || list->state_version != t->version || list->state != BLOB_PENDING ||
	    !blob_table_find(&t->table, id))
		return (struct part_progress){0};
	return list->progress;
}

struct blob *parts_find_whole(const struct transfer *t, const struct blob_id *id)
{
	const struct part_list *list = id->parts_size > 0 ? part_list_find(t, id) : NULL;

	if (id->parts_size > 0 && (!list || list->parts.count == 0))
		return NULL;
	for (uint32_t i = 0; list && i < list->parts.count; i++) {
		const struct blob_id part = part_list_member(list, i);

		if (!blob_is_usable(blob_table_find(&t->table, &part)))
			return NULL;
	}
	return blob_table_find(&t->table, id);
}

void parts_for_each(struct transfer *t, const struct blob_id *id,
		    void (*visit)(struct blob *blob, void *context), void *context)
{
	const struct part_list *list = id->parts_size > 0 ? part_list_find(t, id) : NULL;

	for (uint32_t i = 0; i <= (list ? list->parts.count : 0); i++) {
		const struct blob_id member = list ? part_list_member(list, i) : *id;
		struct blob *blob = blob_table_find(&t->table, &member);

		if (blob)
			visit(blob, context);
	}
}

bool parts_visit(struct transfer *t, const struct blob_id *root, enum blob_need need)
{
	struct part_list *list = part_list_find(t, root);
	enum blob_state state = BLOB_READY;

	if (!list && verify_start(t, root) == BLOB_PENDING)
		return false;
	if (!list) { /* an unreadable root must not stop the scan */
		t->scan.stale = true;
		return true;
	}
	if (list->scan_started_us == t->scan.started_us && list->scanned_need >= need)
		return true;
	for (uint32_t i = 0; i < list->parts.count; i++) {
		const struct blob_id id = part_list_member(list, i);
		struct blob *blob = blob_table_find(&t->table, &id);

		if (blob)
			blob_mark_needed(blob, need);
		if (!blob_is_usable(blob) && need == NEED_ACTIVE && state == BLOB_READY)
			state = blob_fetches_want_one(t, &id, id_none);
	}
	if (state == BLOB_PENDING)
		return false;
	if (state != BLOB_READY)
		t->scan.stale = true; /* try again in the next scan */
	list->scan_started_us = t->scan.started_us;
	list->scanned_need = need;
	return true;
}

void parts_answer_query(struct transfer *t, const struct caller *caller,
			const struct rpc_request *request)
{
	uint8_t stored[BLOB_PARTS_MAX];
	struct upload_query query;
	struct blob_parts parts;

	if (!t->config.map) {
		caller_refuse(caller, EXIT_DENIED, "only schedulers store uploads", t->outbox);
		return;
	}
	if (upload_query_decode(request->arguments, &query) != OK ||
	    blob_parts_decode(query.parts, &parts) != OK) {
		caller_refuse(caller, EXIT_USAGE, "cannot decode the list of parts", t->outbox);
		return;
	}
	for (uint32_t i = 0; i < parts.count; i++) {
		const struct blob_id id = blob_parts_at(&parts, i, request->uid);
		struct blob *blob = blob_table_find(&t->table, &id);

		stored[i] = blob_is_usable(blob) || staging_find(t, &id);
		if (blob)
			blob->used_us = t->now_us;
	}
	caller_respond(caller, (struct rpc_response){.body = bytes_of(stored, parts.count)},
		       t->outbox);
}
