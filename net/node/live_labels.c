/* Lists and changes the labels of a running node. */
#include "net/node/live_labels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/config/label_overrides.h"
#include "gossip/swim.h"
#include "net/node/dispatch.h"
#include "net/node/internal.h"
#include "net/node/reload.h"

#define OVERRIDES_FILE "node/labels"
#define CHANGES_MAX    256u

enum { TOKEN_WRITE = 1 };

struct label_change {
	STAILQ_ENTRY(label_change) link;
	struct event caller; /* without its body */
	struct label_request request;
};

enum err live_labels_init(struct node *n, const struct disk_reader *disk, char error[200])
{
	char overrides[LABEL_OVERRIDES_MAX_LEN + 1] = "";
	AUTO_BUFFER file = BUFFER_INIT(sizeof(overrides));

	STAILQ_INIT(&n->labels.changes);
	enum err err = disk->read(disk->self, OVERRIDES_FILE, &file);
	if (err == OK)
		err = label_overrides_parse(buffer_bytes(&file), overrides);
	if (err != OK && err != ERR_NOT_FOUND) {
		snprintf(error, 200,
			 "cannot read " OVERRIDES_FILE " in the data directory: %s; correct it, or "
			 "move it away to use only the configured labels",
			 err_text(err));
		return err;
	}
	n->labels.overrides = must_strdup(overrides);
	err = label_overrides_merge(overrides, n->config->labels, n->info.labels);
	if (err != OK)
		snprintf(error, 200,
			 "the configured labels and those from `witan label` together exceed %u "
			 "bytes; shorten the setting `labels`",
			 LABELS_MAX_LEN);
	return err;
}

static void remove_first_change(struct live_labels *labels)
{
	struct label_change *change = STAILQ_FIRST(&labels->changes);

	STAILQ_REMOVE_HEAD(&labels->changes, link);
	labels->change_count--;
	free(change);
}

void live_labels_fini(struct live_labels *labels)
{
	while (!STAILQ_EMPTY(&labels->changes))
		remove_first_change(labels);
	free(labels->overrides);
	free(labels->writing);
}

/* --- listing --- */

/* Either item may be empty. */
struct label_row {
	struct bytes configured, override;
};

static struct listing_cell value_cell(struct buffer *scratch, struct bytes item)
{
	struct bytes value = BYTES("");
	const struct bytes name = bytes_split(item, '=', &value);

	return name.len < item.len ? cell_bytes(scratch, value) : cell_nil();
}

static struct listing_cell label_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct label_row *row = data;
	const struct bytes item = row->override.len > 0 ? row->override : row->configured;
	const struct bytes name = bytes_before(item, '=');

	switch ((enum label_column)column) {
	case LABEL_NAME:
		return cell_bytes(scratch, name);
	case LABEL_VALUE:
		return value_cell(scratch, item);
	case LABEL_SOURCE:
		if (row->override.len == 0)
			return cell_text(scratch, "config");
		return cell_text(scratch, name.len < item.len ? "set" : "unset");
	case LABEL_CONFIGURED:
		return value_cell(scratch, row->configured);
	}
	return cell_nil();
}

static void respond_with_labels(const struct node *n, const struct event *caller)
{
	struct listing_builder listing;
	struct bytes item;

	listing_init_view(&listing, &label_view, NULL, FRAME_MAX);
	for (const char *cursor = n->config->labels; config_next_item(&cursor, &item);)
		listing_add_row(&listing, label_cell,
				&(struct label_row){item, label_find(n->labels.overrides, item)});
	for (const char *cursor = n->labels.overrides; config_next_item(&cursor, &item);)
		if (label_find(n->config->labels, item).len == 0)
			listing_add_row(&listing, label_cell, &(struct label_row){BYTES(""), item});
	router_respond(caller, EXIT_OK, OUTBOX_ENCODE(n->effects, listing_encode, &listing), NULL,
		       n->effects);
	listing_fini(&listing);
}

/* --- changes --- */

/* Why the node cannot have these overrides, or NULL if it can. */
static const char *size_problem(struct node *n, const char *overrides)
{
	char labels[LABELS_MAX_LEN + 1];

	if (label_overrides_merge(overrides, n->config->labels, labels) != OK)
		return "a node's labels cannot exceed 4 KiB together; unset some first";
	return NULL;
}

/* Start the write, or else respond. */
static void start_change(struct node *n, const struct label_change *change)
{
	char overrides[LABEL_OVERRIDES_MAX_LEN + 2];

	snprintf(overrides, sizeof(overrides), "%s", n->labels.overrides);
	const char *problem =
		label_overrides_apply(overrides, n->config->labels, &change->request) == OK
			? size_problem(n, overrides)
			: "too many labels are set or unset; use `witan label reset` on some first";
	if (problem) {
		router_respond_error(&change->caller, EXIT_ERROR, problem, n->effects);
	} else if (strcmp(overrides, n->labels.overrides) == 0) {
		(void)reload_update_node_info(n); /* a reload may still be waiting */
		respond_with_labels(n, &change->caller);
	} else {
		const size_t len = strlen(overrides);

		n->labels.writing = must_strdup(overrides);
		overrides[len] = '\n';
		outbox_put(n->effects, OVERRIDES_FILE, bytes_of(overrides, len + 1), TOKEN_WRITE);
	}
}

static void start_next_change(struct node *n)
{
	while (!n->labels.writing && !STAILQ_EMPTY(&n->labels.changes)) {
		start_change(n, STAILQ_FIRST(&n->labels.changes));
		if (!n->labels.writing)
			remove_first_change(&n->labels);
	}
	node_dispatch_effects(n, COMPONENT_LABELS);
}

static void commit_change(struct node *n, const struct label_change *change)
{
	static const char *const action_names[LABEL_ACTION_COUNT] = {"set", "unset", "reset"};

	free(n->labels.overrides);
	n->labels.overrides = n->labels.writing;
	outbox_log(n->effects, LOG_LEVEL_INFO, "labels changed: uid=%u action=%s labels=\"%s\"",
		   change->caller.frame.uid, action_names[change->request.action],
		   change->request.items);
	if (reload_update_node_info(n) == OK)
		respond_with_labels(n, &change->caller);
	else
		router_respond_error(&change->caller, EXIT_ERROR,
				     "the change is saved but not in effect, because a reload has "
				     "made the labels too long; unset some",
				     n->effects);
}

void live_labels_handle_write(struct node *n, const struct event *event)
{
	const struct label_change *change = STAILQ_FIRST(&n->labels.changes);
	char error[RPC_ERROR_MAX];

	must(n->labels.writing && event->disk.token == TOKEN_WRITE);
	if (event->disk.err == OK) {
		commit_change(n, change);
	} else {
		snprintf(error, sizeof(error),
			 "cannot write " OVERRIDES_FILE " in the data directory of %s: %s; the "
			 "labels are unchanged",
			 n->info.name, err_text(event->disk.err));
		router_respond_error(&change->caller, EXIT_ERROR, error, n->effects);
		free(n->labels.writing);
	}
	n->labels.writing = NULL;
	remove_first_change(&n->labels);
	start_next_change(n);
}

static const char *request_problem(const struct label_request *request)
{
	const char *problem = NULL;

	for (struct bytes rest = bytes_str(request->items); !problem && rest.len > 0;)
		problem = label_problem(request->action, bytes_split(rest, ',', &rest));
	return problem;
}

static void queue_change(struct node *n, const struct event *event, struct bytes arguments)
{
	struct label_change *change = must_malloc(sizeof(*change));

	if (label_request_decode(arguments, &change->request) != OK) {
		router_respond_unreadable(event, n->effects);
		free(change);
		return;
	}
	const char *problem = request_problem(&change->request);

	if (problem) {
		router_respond_error(event, EXIT_USAGE, problem, n->effects);
		free(change);
		return;
	}
	change->caller = *event;
	change->caller.frame.body = BYTES("");
	STAILQ_INSERT_TAIL(&n->labels.changes, change, link);
	n->labels.change_count++;
	start_next_change(n);
}

void live_labels_handle_request(struct node *n, const struct event *event,
				const struct rpc_request *request)
{
	if (request->method == RPC_LABELS)
		respond_with_labels(n, event);
	else if (event->frame.purpose != PURPOSE_LOCAL)
		router_respond_error(event, EXIT_DENIED, LOCAL_ONLY_ERROR, n->effects);
	else if (request->uid != 0 && request->uid != n->uid)
		router_respond_error(
			event, EXIT_DENIED,
			"only root or the node's own user may change its labels; use sudo",
			n->effects);
	else if (n->labels.change_count == CHANGES_MAX)
		router_respond_error(event, EXIT_NO_DIRECTOR,
				     "too many label changes are waiting for the disk; try again",
				     n->effects);
	else
		queue_change(n, event, request->arguments);
}
