/* Sends RPC_HTTPS_STATUS to the live schedulers, and publishes those that listen. */
#include "net/node/https_directory.h"

#include <sodium.h>

#include "core/base/backoff.h"
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/machine/respond.h"
#include "core/proto/https_relay.h"
#include "gossip/swim.h"
#include "net/node/internal.h"

/* A relay scans all members, so it does not do that for each change. */
#define SCAN_INTERVAL_US UINT64_C(100000)
#define RETRY_MIN_MS     100u
/* A scheduler can stop serving without a restart, and the news of its certificate can be lost. */
#define REFRESH_MS 30000u

static bool is_in_use(const struct node *n)
{
	if (!n->https_directory.published || n->lifecycle.state >= LIFECYCLE_LEAVING)
		return false;
	return n->https->is_relay ||
	       (n->https->state != HTTPS_DISABLED && node_is_in_scheduler_view(n));
}

static struct swim *scanned_view(const struct node *n)
{
	return n->views[n->https->is_relay ? VIEW_ALL : VIEW_SCHEDULERS];
}

static struct https_directory_entry *find_entry(struct https_directory *d, struct id node)
{
	for (uint32_t i = 0; i < d->count; i++)
		if (id_equal(d->entries[i].node, node))
			return &d->entries[i];
	return NULL;
}

/* --- members --- */

static bool is_live_scheduler(const struct member *member)
{
	return member && member_is_live(member) && (member->info->roles & ROLE_SCHEDULER);
}

static void remove_departed(struct https_directory *d, const struct swim *view)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < d->count; i++)
		if (is_live_scheduler(swim_find(view, d->entries[i].node)))
			d->entries[kept++] = d->entries[i];
	d->count = kept;
}

static struct https_directory_entry *insert_entry(struct https_directory *d, struct id node)
{
	uint32_t at = d->count++;

	for (; at > 0 && id_cmp(d->entries[at - 1].node, node) > 0; at--)
		d->entries[at] = d->entries[at - 1];
	d->entries[at] = (struct https_directory_entry){.node = node};
	return &d->entries[at];
}

/* A scheduler that has restarted stays listed until it answers. */
static void visit_member(void *context, const struct member *member)
{
	struct https_directory *d = context;

	if (!is_live_scheduler(member))
		return;
	struct https_directory_entry *entry = find_entry(d, member->info->id);

	if (!entry && d->count < HTTPS_SCHEDULERS_MAX)
		entry = insert_entry(d, member->info->id);
	if (!entry || entry->boot == member->boot)
		return;
	entry->boot = member->boot;
	entry->ask_us = 0;
	entry->retry_ms = RETRY_MIN_MS;
}

static bool needs_scan(const struct node *n)
{
	return n->https_directory.next_scan_us == 0 ||
	       n->https_directory.scanned_revision != swim_revision(scanned_view(n));
}

static void scan(struct node *n)
{
	struct https_directory *d = &n->https_directory;

	d->scanned_revision = swim_revision(scanned_view(n));
	d->next_scan_us = n->now_us + SCAN_INTERVAL_US;
	remove_departed(d, scanned_view(n));
	swim_for_each(scanned_view(n), visit_member, d);
}

/* --- their status --- */

/* Returns no address unless it serves HTTPS, and accepts this node if that is a relay. */
static struct https_scheduler read_status(const struct node *n, const struct https_status *status)
{
	struct https_scheduler https = {0};
	struct bytes url = bytes_str(status->url);

	if (status->state != HTTPS_LISTENING ||
	    (n->https->is_relay && status->relay_key_id != n->https->relay_key_id))
		return https;
	if (!bytes_strip_prefix(&url, BYTES("https://")) ||
	    addr_parse((const char *)url.data, 0, &https.addr) != OK || https.addr.port == 0)
		return (struct https_scheduler){0};
	strcpy(https.certified_name, status->certified_name);
	return https;
}

static void record_status(struct node *n, struct https_directory_entry *entry,
			  const struct https_status *status)
{
	entry->https = read_status(n, status);
	if (addr_is_none(entry->https.addr))
		return;
	entry->ask_us = n->now_us + REFRESH_MS * UINT64_C(1000);
	entry->retry_ms = RETRY_MIN_MS;
}

/* This lets the node relay if it ever runs as a worker. */
static void write_relay_file(struct node *n, uint16_t port)
{
	struct https_directory *d = &n->https_directory;
	struct https_relay_record record = {.port = port};

	if (d->recorded_key_id == n->https->relay_key_id && d->recorded_port == port)
		return;
	d->recorded_key_id = n->https->relay_key_id;
	d->recorded_port = port;
	https_relay_key_derive(credentials_stable_secret(n->credentials), record.key);
	outbox_put(n->effects, HTTPS_RELAY_FILE,
		   OUTBOX_ENCODE(n->effects, https_relay_record_encode, &record), 0);
	sodium_memzero(&record, sizeof(record));
}

static void ask(struct node *n, struct https_directory_entry *entry, bool has_changed)
{
	const struct node_info *info = swim_node_info(scanned_view(n), entry->node);

	entry->ask_us = n->now_us + entry->retry_ms * UINT64_C(1000);
	entry->retry_ms = backoff_next(entry->retry_ms, RETRY_MIN_MS, REFRESH_MS);
	if (id_equal(entry->node, n->identity->id)) {
		record_status(n, entry, n->https);
		if (!addr_is_none(entry->https.addr))
			write_relay_file(n, entry->https.addr.port);
	} else if (info) {
		const struct https_status_request arguments = {.sender_has_changed = has_changed};
		const struct rpc_request request = {
			.method = RPC_HTTPS_STATUS,
			.hops = 1,
			.arguments =
				OUTBOX_ENCODE(n->effects, https_status_request_encode, &arguments)};

		outbox_send_request(n->effects, &(struct peer){.id = info->id, .addr = info->addr},
				    PURPOSE_RPC, HTTPS_STATUS_REQUEST_ID, &request);
	}
}

/* Clients verify a scheduler by the name that the others give for it, so they are told at once. */
static bool has_new_certified_name(struct node *n)
{
	const struct https_directory_entry *own = find_entry(&n->https_directory, n->identity->id);

	return own && !addr_is_none(own->https.addr) &&
	       strcmp(own->https.certified_name, n->https->certified_name) != 0;
}

void https_directory_note_request(struct node *n, const struct event *event, struct bytes arguments)
{
	struct https_directory_entry *entry = find_entry(&n->https_directory, event->frame.peer.id);
	struct https_status_request request;

	if (entry && https_status_request_decode(arguments, &request) == OK &&
	    request.sender_has_changed)
		entry->ask_us = 0;
}

bool https_directory_take_response(struct node *n, const struct event *event)
{
	struct rpc_response response;
	struct https_status status;

	if (event->frame.request_id != HTTPS_STATUS_REQUEST_ID)
		return false;
	struct https_directory_entry *entry = find_entry(&n->https_directory, event->frame.peer.id);

	if (entry && !event->frame.worker_only &&
	    rpc_response_decode(event->frame.body, &response) == OK && response.code == EXIT_OK &&
	    https_status_decode(response.body, &status) == OK)
		record_status(n, entry, &status);
	return true;
}

/* --- the result --- */

/* Returns whether that position had another scheduler. */
static bool publish_at(struct https_schedulers *list, uint32_t position,
		       const struct https_scheduler *https)
{
	struct https_scheduler *item = &list->items[position];

	if (addr_equal(item->addr, https->addr) &&
	    strcmp(item->certified_name, https->certified_name) == 0)
		return false;
	*item = *https;
	return true;
}

/* A relay uses the first, and prefers the director: only that has the metrics of the queue. */
static void publish(struct node *n)
{
	struct https_directory *d = &n->https_directory;
	const struct https_directory_entry *first =
		n->https->is_relay ? find_entry(d, n->lifecycle.last_director) : NULL;
	uint32_t count = 0;
	bool has_changed = false;

	if (first && !addr_is_none(first->https.addr))
		has_changed = publish_at(d->published, count++, &first->https);
	for (uint32_t i = 0; i < d->count; i++)
		if (&d->entries[i] != first && !addr_is_none(d->entries[i].https.addr))
			has_changed |= publish_at(d->published, count++, &d->entries[i].https);
	if (has_changed || count != d->published->count)
		d->published->revision++;
	d->published->count = count;
}

void https_directory_turn(struct node *n)
{
	struct https_directory *d = &n->https_directory;

	if (!is_in_use(n))
		return;
	if (needs_scan(n) && n->now_us >= d->next_scan_us)
		scan(n);
	const bool has_changed = has_new_certified_name(n);

	for (uint32_t i = 0; i < d->count; i++)
		if (has_changed || n->now_us >= d->entries[i].ask_us)
			ask(n, &d->entries[i], has_changed);
	publish(n);
}

uint64_t https_directory_deadline_us(const struct node *n)
{
	const struct https_directory *d = &n->https_directory;

	if (!is_in_use(n))
		return UINT64_MAX;
	uint64_t earliest_us = needs_scan(n) ? d->next_scan_us : UINT64_MAX;

	for (uint32_t i = 0; i < d->count; i++)
		earliest_us = min_u64(earliest_us, d->entries[i].ask_us);
	return earliest_us;
}
