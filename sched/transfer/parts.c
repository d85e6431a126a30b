/* Extends what the core does with a root to the parts that it lists. The most recently used lists
 * are kept in memory. */
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/proto/blob_parts.h"
#include "sched/state/schema_version.h"
#include "sched/transfer/internal.h"

struct part_list {
	struct blob_id root;
	struct buffer content;
	struct blob_parts parts; /* its count is 0 if the root is invalid */
	uint64_t used_us;

	/* A pass checks each file once, so it ends however slow the disk is. */
	uint64_t pass_started_us, wanted_us;
	bool pass_ended;

	/* Many jobs can have the same root. These save repeating the work for each. */
	uint64_t state_version;
	enum blob_state state;
	uint64_t scan_started_us;
	enum blob_need scanned_need;
};

static struct part_list *find_list(const struct transfer *t, const struct blob_id *root)
{
	for (uint32_t i = 0; i < t->list_count; i++) {
		if (blob_id_equal(&t->lists[i].root, root)) {
			t->lists[i].used_us = t->now_us;
			return &t->lists[i];
		}
	}
	return NULL;
}

static struct part_list *make_room(struct transfer *t)
{
	if (t->list_count < PART_LISTS_MAX) {
		GROW(t->lists, t->list_capacity, t->list_count + 1, 4);
		return &t->lists[t->list_count++];
	}
	struct part_list *oldest = t->lists;

	for (uint32_t i = 1; i < t->list_count; i++)
		if (t->lists[i].used_us < oldest->used_us)
			oldest = &t->lists[i];
	buffer_fini(&oldest->content);
	return oldest;
}

void parts_load(struct transfer *t, const struct blob_id *root, struct bytes content)
{
	struct blob_parts parts;

	if (find_list(t, root))
		return;
	struct part_list *list = make_room(t);

	*list = (struct part_list){.root = *root, .used_us = t->now_us};
	buffer_init(&list->content, content.len);
	if (blob_parts_decode(content, &parts) != OK || parts.size != root->parts_size)
		return;
	content.len -= parts.trailer.len;
	const bool copied = buffer_append(&list->content, content) == OK &&
			    blob_parts_decode(buffer_bytes(&list->content), &list->parts) == OK;

	must(copied);
}

/* The parts, and then the root. */
static struct blob_id member_at(const struct part_list *list, uint32_t index)
{
	return index < list->parts.count ? blob_parts_at(&list->parts, index, list->root.uid)
					 : list->root;
}

/* A failure is reported only once the files that are here have been checked, so that the client
 * learns of all missing parts at once. */
static enum blob_state want_members(struct transfer *t, const struct part_list *list, struct id job,
				    struct outbox *outbox)
{
	enum blob_state worst = BLOB_READY;
	uint32_t checks = 0, fetches = 0;

	for (uint32_t i = 0; i <= list->parts.count; i++) {
		const struct blob_id id = member_at(list, i);
		struct blob *blob = blob_table_find(&t->table, &id);

		if (blob) {
			blob->used_us = t->now_us;
			/* witan-files would notice damage too, but the attempt would fail. */
			if (!id_is_none(job) && blob->verified_until_us <= list->pass_started_us)
				blob->is_suspect = true;
			if (!blob->is_suspect && blob->checked_until_us > list->pass_started_us)
				continue;
		}
		if (blob ? checks == PART_CHECKS_MAX : fetches == PART_FETCHES_MAX)
			continue;
		const enum blob_state state = blob_fetches_want_one(t, &id, job, outbox);

		checks += blob && state == BLOB_PENDING;
		fetches += !blob;
		worst = state > worst ? state : worst;
	}
	return checks > 0 ? BLOB_PENDING : worst;
}

enum blob_state parts_want(struct transfer *t, const struct blob_id *root, struct id job,
			   struct outbox *outbox)
{
	struct blob *blob = blob_table_find(&t->table, root);
	struct part_list *list = find_list(t, root);

	if (root->size + root->parts_size > t->table.quota)
		return BLOB_TOO_LARGE;
	if (!list) {
		if (blob)
			blob->is_suspect = true; /* verifying loads it */
		return blob_fetches_want_one(t, root, job, outbox);
	}
	if (list->parts.count == 0)
		return BLOB_INVALID;
	if (list->state_version == t->version)
		return list->state;
	if (list->pass_ended ? !blob || t->now_us >= blob->checked_until_us
			     : list->wanted_us == 0 || t->now_us > list->wanted_us + ABANDON_US) {
		list->pass_started_us = t->now_us;
		list->pass_ended = false;
	}
	list->wanted_us = t->now_us;
	list->state_version = t->version;
	list->state = want_members(t, list, job, outbox);
	if (blob && list->state == BLOB_READY && !list->pass_ended)
		blob->checked_until_us = t->now_us + BLOB_CHECK_US;
	/* After a failure the client sends the parts again, which needs new checks. */
	if (list->state == BLOB_MISSING)
		list->wanted_us = 0;
	list->pass_ended = list->state == BLOB_READY;
	return list->state;
}

struct blob *parts_find_whole(const struct transfer *t, const struct blob_id *id)
{
	const struct part_list *list = id->parts_size > 0 ? find_list(t, id) : NULL;

	if (id->parts_size > 0 && (!list || list->parts.count == 0))
		return NULL;
	for (uint32_t i = 0; list && i < list->parts.count; i++) {
		const struct blob_id part = member_at(list, i);

		if (!blob_table_find(&t->table, &part))
			return NULL;
	}
	return blob_table_find(&t->table, id);
}

void parts_for_each(struct transfer *t, const struct blob_id *id,
		    void (*visit)(struct blob *blob, void *context), void *context)
{
	const struct part_list *list = id->parts_size > 0 ? find_list(t, id) : NULL;

	for (uint32_t i = 0; i <= (list ? list->parts.count : 0); i++) {
		const struct blob_id member = list ? member_at(list, i) : *id;
		struct blob *blob = blob_table_find(&t->table, &member);

		if (blob)
			visit(blob, context);
	}
}

enum blob_state parts_contain(struct transfer *t, const struct blob_id *root,
			      const struct blob_id *id, struct outbox *outbox)
{
	const struct part_list *list = find_list(t, root);

	if (!list)
		return blob_table_find(&t->table, root) ? verify_start(t, root, outbox)
							: BLOB_MISSING;
	const struct blob_id found = member_at(
		list, blob_parts_find(&list->parts, bytes_of(id->hash, sizeof(id->hash))));

	return blob_id_equal(&found, id) ? BLOB_READY : BLOB_INVALID;
}

bool parts_visit(struct transfer *t, const struct blob_id *root, enum blob_need need,
		 struct outbox *outbox)
{
	struct part_list *list = find_list(t, root);
	enum blob_state state = BLOB_READY;

	if (!list) {
		(void)verify_start(t, root, outbox);
		return false;
	}
	if (list->scan_started_us == t->scan.started_us && list->scanned_need >= need)
		return true;
	for (uint32_t i = 0; i < list->parts.count; i++) {
		const struct blob_id id = member_at(list, i);
		struct blob *blob = blob_table_find(&t->table, &id);

		if (blob)
			blob_mark_needed(blob, need);
		else if (need == NEED_ACTIVE && state == BLOB_READY)
			state = blob_fetches_want_one(t, &id, id_none, outbox);
	}
	if (state == BLOB_PENDING)
		return false;
	if (state != BLOB_READY)
		t->scan.stale = true; /* try again in the next scan */
	list->scan_started_us = t->scan.started_us;
	list->scanned_need = need;
	return true;
}

bool parts_are_allowed(const struct transfer *t)
{
	return t->config.map && schema_version_read(t->config.map) >= SCHEMA_UPLOAD_PARTS;
}

void parts_answer_query(struct transfer *t, const struct caller *caller,
			const struct rpc_request *request, struct outbox *outbox)
{
	uint8_t stored[BLOB_PARTS_MAX];
	struct upload_query query;
	struct blob_parts parts;

	if (upload_query_decode(request->arguments, &query) != OK ||
	    blob_parts_decode(query.parts, &parts) != OK) {
		caller_refuse(caller, EXIT_USAGE, "cannot decode the list of parts", outbox);
		return;
	}
	if (!parts_are_allowed(t) ||
	    (t->config.workers_take_parts && !t->config.workers_take_parts(t->config.context))) {
		caller_refuse(caller, EXIT_USAGE, "some nodes take only archives", outbox);
		return;
	}
	for (uint32_t i = 0; i < parts.count; i++) {
		const struct blob_id id = blob_parts_at(&parts, i, request->uid);
		struct blob *blob = blob_table_find(&t->table, &id);

		stored[i] = blob != NULL;
		if (blob)
			blob->used_us = t->now_us;
	}
	caller_respond(caller, (struct rpc_response){.body = bytes_of(stored, parts.count)},
		       outbox);
}

void parts_fini(struct transfer *t)
{
	for (uint32_t i = 0; i < t->list_count; i++)
		buffer_fini(&t->lists[i].content);
	free(t->lists);
}
