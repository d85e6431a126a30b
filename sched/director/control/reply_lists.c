/* The lists whose items are being handled. */
#include "sched/director/control/reply_lists.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/request_table.h"
#include "core/machine/respond.h"
#include "sched/director/control/context.h"
#include "sched/shared/api/request_list.h"

#define LISTS_MAX WAITERS_MAX
/* Of the answers in all lists. Above it, no list begins, and each keeps only one answer. */
#define HELD_BYTES_MAX (64u * FRAME_MAX)
/* How long an answer waits for those to the other long polls of its list. The client then sends these
 * again, so the pause grows with their number. */
#define LINGER_US          100000u
#define LINGER_PER_ITEM_US 1000u
/* The items of a list have a link of their own, above those of connections. */
#define FIRST_LINK (UINT64_C(1) << 63)

struct reply_list {
	struct reply_target reply;
	uint64_t link;
	uint32_t slot;
	uint32_t item_count, unanswered_count, answer_count;
	uint64_t linger_us;
	struct buffer answers;
	bool is_full;
	bool has_all_items;
	/* The response if there is no answer, or if this is an unknown outcome. */
	struct {
		char *reason; /* NULL until an item has got a retryable error */
		enum rpc_error_kind kind;
	} retry;
};

struct reply_lists {
	struct director *d;
	struct request_table table; /* by link */
	uint64_t begun_count;
	size_t held_bytes;
};

static void reply_lists_open(struct director *d)
{
	d->reply_lists->d = d;
	request_table_init(&d->reply_lists->table, LISTS_MAX);
}

static void remove_list(struct reply_lists *lists, struct reply_list *list)
{
	lists->held_bytes -= list->answers.len;
	request_table_remove(&lists->table, list->slot);
	buffer_fini(&list->answers);
	free(list->retry.reason);
	free(list);
}

static void reply_lists_close(struct director *d)
{
	struct request_table *table = &d->reply_lists->table;

	for (uint32_t slot = 0; slot < table->slot_count; slot++)
		if (request_table_at(table, slot))
			remove_list(d->reply_lists, request_table_at(table, slot));
	request_table_fini(table);
}

static struct reply_list *find_list(const struct reply_target *item)
{
	struct reply_list *list =
		request_table_find(&item->lists->table, request_table_key(item->peer.link));

	must(list);
	return list;
}

bool reply_lists_begin(struct director *d, const struct reply_target *reply, uint32_t size,
		       struct reply_target *out)
{
	struct reply_lists *lists = d->reply_lists;

	if (lists->table.count == LISTS_MAX || lists->held_bytes > HELD_BYTES_MAX)
		return false;
	struct reply_list *list = must_malloc(sizeof(*list));

	*list = (struct reply_list){.reply = *reply,
				    .link = FIRST_LINK + lists->begun_count++,
				    .linger_us = LINGER_US + (uint64_t)size * LINGER_PER_ITEM_US,
				    .answers = BUFFER_INIT(REQUEST_LIST_ANSWERS_MAX)};
	list->slot = request_table_add(&lists->table, list, request_table_key(list->link), 0);
	*out = *reply;
	out->lists = lists;
	out->peer.link = list->link;
	return true;
}

struct reply_target reply_lists_add_item(const struct reply_target *target)
{
	struct reply_list *list = find_list(target);
	struct reply_target item = *target;

	item.request_id = list->item_count++;
	list->unanswered_count++;
	return item;
}

bool reply_lists_is_full(const struct reply_target *target)
{
	return find_list(target)->is_full;
}

/* The result borrows from `list` or `body`. */
static struct rpc_response make_response(const struct reply_list *list, struct buffer *body)
{
	if (list->retry.reason &&
	    (list->answer_count == 0 || list->retry.kind == RPC_ERROR_OUTCOME_UNKNOWN))
		return (struct rpc_response){.code = EXIT_NO_DIRECTOR,
					     .kind = list->retry.kind,
					     .error = bytes_str(list->retry.reason)};
	if (list->answer_count == 0) /* a client then asks for each item alone */
		return (struct rpc_response){
			.code = EXIT_USAGE, .error = BYTES("the response is too large for a list")};
	must_ok(request_list_response_encode(buffer_bytes(&list->answers), list->answer_count,
					     body));
	return (struct rpc_response){.body = buffer_bytes(body)};
}

static void respond_if_complete(struct reply_lists *lists, struct reply_list *list)
{
	const struct reply_target *to = &list->reply;
	/* Not a scratch buffer, which the caller may be using. */
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	if (!list->has_all_items || list->unanswered_count > 0)
		return;
	outbox_respond(lists->d->outbox, &to->peer, to->purpose, to->request_id,
		       make_response(list, &body));
	remove_list(lists, list);
}

void reply_lists_end(struct director *d, const struct reply_target *target)
{
	struct reply_list *list = find_list(target);

	list->has_all_items = true;
	respond_if_complete(d->reply_lists, list);
}

static void note_retry(struct reply_list *list, const struct rpc_response *response)
{
	if (list->retry.reason && response->kind != RPC_ERROR_OUTCOME_UNKNOWN)
		return;
	free(list->retry.reason);
	list->retry.reason = must_calloc(response->error.len + 1, 1);
	memcpy(list->retry.reason, response->error.data, response->error.len);
	list->retry.kind = response->kind;
}

static void add_answer(struct reply_lists *lists, struct reply_list *list, uint32_t position,
		       const struct rpc_response *response)
{
	const size_t old_len = list->answers.len;
	const bool has_memory = list->answer_count == 0 || lists->held_bytes <= HELD_BYTES_MAX;

	if (!has_memory || request_list_add_answer(&list->answers, position, response) != OK) {
		list->is_full = true;
		return;
	}
	lists->held_bytes += list->answers.len - old_len;
	if (list->answer_count++ == 0)
		request_table_set_deadline(&lists->table, list->slot,
					   lists->d->now_us + list->linger_us);
}

static void answer_item(const struct reply_target *item, const struct rpc_response *response)
{
	struct reply_list *list = find_list(item);

	if (response->code == EXIT_NO_DIRECTOR)
		note_retry(list, response);
	else
		add_answer(item->lists, list, (uint32_t)item->request_id, response);
	list->unanswered_count--;
	respond_if_complete(item->lists, list);
}

void reply_lists_respond(const struct reply_target *reply, struct rpc_response response,
			 struct outbox *outbox)
{
	if (reply->lists)
		answer_item(reply, &response);
	else
		outbox_respond(outbox, &reply->peer, reply->purpose, reply->request_id, response);
}

uint64_t reply_lists_take_due(struct director *d)
{
	struct request_table *table = &d->reply_lists->table;
	const struct reply_list *list = request_table_find_due(table, d->now_us);

	if (!list)
		return 0;
	request_table_set_deadline(table, list->slot, UINT64_MAX);
	return list->link;
}

uint64_t reply_lists_deadline_us(const struct director *d)
{
	return request_table_deadline_us(&d->reply_lists->table);
}

const struct director_module reply_lists_module = {
	.state = MODULE_STATE(reply_lists),
	.open = reply_lists_open,
	.close = reply_lists_close,
};
