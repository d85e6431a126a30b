/* `witan store`: the status of each scheduler's replica, and split-brain resolution. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/clock.h"
#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/cmd/recovery.h"
#include "cli/format/listing_reader.h"
#include "cli/format/render.h"
#include "core/base/must.h"
#include "core/proto/listing.h"

#define STATUS_TIMEOUT_MS 6000 /* long enough to detect a dead node */
#define REPLICAS_MAX      64u

/* A scheduler and its RPC_STORE_STATUS response. `side` is empty if the request failed. */
struct replica {
	struct id id;
	char name[NAME_MAX_LEN + 1];
	char side[ID_TEXT_LEN + 1];
	uint64_t request_id; /* 0 once answered */
	struct buffer row;
	char error[200];
};

struct replica_list {
	struct replica items[REPLICAS_MAX];
	uint32_t count;
};

static void collect_schedulers(struct bytes members, struct replica_list *replicas)
{
	char roles[64], state[32], id[ID_TEXT_LEN + 1];

	for (uint32_t row = 0; replicas->count < REPLICAS_MAX; row++) {
		struct replica *replica = &replicas->items[replicas->count];
		if (!row_text(members, row, "id", id, sizeof(id)))
			return;
		if (!row_text(members, row, "roles", roles, sizeof(roles)) ||
		    !strstr(roles, "scheduler") ||
		    !row_text(members, row, "state", state, sizeof(state)) ||
		    (strcmp(state, "alive") != 0 && strcmp(state, "suspect") != 0) ||
		    id_parse(id, &replica->id) != OK)
			continue;
		(void)row_text(members, row, "name", replica->name, sizeof(replica->name));
		snprintf(replica->error, sizeof(replica->error), "it did not answer");
		buffer_init(&replica->row, FRAME_MAX);
		replicas->count++;
	}
}

static void handle_response(struct replica_list *replicas, uint64_t request_id,
			    const struct rpc_response *response)
{
	for (uint32_t i = 0; i < replicas->count; i++) {
		struct replica *replica = &replicas->items[i];
		if (replica->request_id != request_id)
			continue;
		replica->request_id = 0;
		if (response->code != EXIT_OK || buffer_append(&replica->row, response->body) != OK)
			snprintf(replica->error, sizeof(replica->error), "%.*s",
				 (int)response->error.len, (const char *)response->error.data);
		else
			(void)row_text(response->body, 0, "side", replica->side,
				       sizeof(replica->side));
	}
}

static bool has_pending(const struct replica_list *replicas)
{
	for (uint32_t i = 0; i < replicas->count; i++)
		if (replicas->items[i].request_id)
			return true;
	return false;
}

/* Query in parallel, so that an unresponsive scheduler does not delay the others. */
static void fetch_statuses(struct client *c, struct replica_list *replicas)
{
	static const uint8_t none[] = {0x90};
	int64_t deadline_ms = monotonic_ms() + STATUS_TIMEOUT_MS;
	struct rpc_response response;
	uint64_t request_id;

	for (uint32_t i = 0; i < replicas->count; i++)
		replicas->items[i].request_id =
			client_send(c, RPC_STORE_STATUS, replicas->items[i].id, bytes_of(none, 1));
	while (c->fd >= 0 && has_pending(replicas) && monotonic_ms() < deadline_ms)
		if (client_receive(c, (int)(deadline_ms - monotonic_ms()), &request_id, &response))
			handle_response(replicas, request_id, &response);
}

static int compare_by_side(const void *a, const void *b)
{
	const struct replica *x = a, *y = b;
	int order = strcmp(x->side, y->side);

	return order ? order : strcmp(x->name, y->name);
}

static int print_replicas(struct replica_list *replicas, enum output_format format)
{
	static const char *const names[] = {"side",    "node",    "director",    "since",
					    "waiting", "running", "ended",       "last_entry",
					    "changed", "+store",  "+generation", NULL};
	struct buffer encoded;
	struct listing_builder listing;

	qsort(replicas->items, replicas->count, sizeof(replicas->items[0]), compare_by_side);
	listing_init(&listing, names, FRAME_MAX);
	for (uint32_t i = 0; i < replicas->count; i++) {
		const struct replica *replica = &replicas->items[i];
		if (!replica->side[0])
			fail(EXIT_ERROR, "%s does not say what it holds: %s", replica->name,
			     replica->error);
		for (uint32_t n = 0; replica->side[0] && names[n]; n++)
			row_copy_cell(buffer_bytes(&replica->row), 0,
				      names[n] + (names[n][0] == '+'), &listing);
	}
	buffer_init(&encoded, FRAME_MAX);
	int code = listing_encode(&listing, &encoded) == OK
			   ? render_listing(buffer_bytes(&encoded), format, false)
			   : fail(EXIT_ERROR, "the list is too long");
	buffer_fini(&encoded);
	listing_fini(&listing);
	return code;
}

static int show_replicas(struct client *c, enum output_format format)
{
	static const uint8_t view[] = {0x91, VIEW_ALL};
	struct replica_list *replicas = calloc(1, sizeof(*replicas));
	struct bytes members;

	must(replicas);
	int code = client_call_or_fail(c, RPC_MEMBERS, bytes_of(view, sizeof(view)), &members);
	if (code == EXIT_OK) {
		collect_schedulers(members, replicas);
		fetch_statuses(c, replicas);
		code = print_replicas(replicas, format);
	}
	for (uint32_t i = 0; i < replicas->count; i++)
		buffer_fini(&replicas->items[i].row);
	free(replicas);
	return code;
}

static int store(struct client *c, int count, char **rest, enum output_format format)
{
	if (count > 0 && strcmp(rest[0], "retire") != 0)
		return fail(EXIT_USAGE, "`witan store` takes retire, not `%s`", rest[0]);
	int code = show_replicas(c, format);
	if (code != EXIT_OK || count == 0)
		return code;
	putchar('\n');
	return retire_store(c, count - 1, rest + 1);
}

int store_command(int argc, char **argv)
{
	return client_act(argc, argv, store);
}
