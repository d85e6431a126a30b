/* `witan rtt`: estimate a round-trip time from the Vivaldi coordinates of two nodes. No packet is
 * sent between them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/format/listing_reader.h"
#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/base/suggest.h"
#include "core/machine/notification.h"
#include "gossip/vivaldi.h"

#define REQUEST_TIMEOUT_MS 10000
/* An estimate is rejected if its error exceeds both this and the estimate itself. */
#define ERROR_MAX_US 10000u

struct endpoint {
	char name[NAME_MAX_LEN + 1];
	struct id id;
	struct vivaldi_coordinate coordinate;
};

static int fail_unknown_node(const struct table *members, const char *name)
{
	const char **names = calloc(members->row_count + 1, sizeof(*names));
	char *text = calloc(members->row_count, NAME_MAX_LEN + 1);

	must(names && text);
	for (uint32_t i = 0; i < members->row_count; i++)
		names[i] = table_text(members, i, "name", text + i * (NAME_MAX_LEN + 1),
				      NAME_MAX_LEN + 1);
	const char *suggestion = suggest_closest(name, names);
	int code = suggestion ? fail(EXIT_USAGE, "there is no node `%s`: did you mean `%s`?", name,
				     suggestion)
			      : fail(EXIT_USAGE,
				     "there is no node `%s`: `witan members` lists them", name);
	free(names);
	free(text);
	return code;
}

static bool member_matches(const struct table *members, uint32_t row, const char *name)
{
	char text[NAME_MAX_LEN + 1];

	return !strcmp(table_text(members, row, "name", text, sizeof(text)), name) ||
	       !strcmp(table_text(members, row, "id", text, sizeof(text)), name);
}

/* Find a member by name or id. A live member takes precedence over dead ones of the same name. */
static int find_member(const struct table *members, const char *name, struct endpoint *out)
{
	char state[16] = "", id[ID_TEXT_LEN + 1];
	uint32_t live_count = 0, row = members->row_count;

	for (uint32_t i = 0; i < members->row_count; i++) {
		if (!member_matches(members, i, name))
			continue;
		table_text(members, i, "state", state, sizeof(state));
		bool is_live = !strcmp(state, "alive") || !strcmp(state, "suspect");
		live_count += is_live;
		row = is_live || row == members->row_count ? i : row;
	}
	if (row == members->row_count)
		return fail_unknown_node(members, name);
	if (live_count == 0)
		return fail(EXIT_UNAVAILABLE, "%s is not here: it is %s", name,
			    table_text(members, row, "state", state, sizeof(state)));
	if (live_count > 1)
		return fail(EXIT_USAGE, "%u nodes are called %s: name one by its id", live_count,
			    name);
	table_text(members, row, "name", out->name, sizeof(out->name));
	return id_parse(table_text(members, row, "id", id, sizeof(id)), &out->id) == OK
		       ? EXIT_OK
		       : fail_bad_response();
}

static int fetch_coordinate(struct client *c, struct endpoint *endpoint)
{
	struct bytes body;
	struct unpack u;
	int code = client_call(c, RPC_COORDINATE, endpoint->id, (struct bytes){0},
			       REQUEST_TIMEOUT_MS, &body);

	if (code == EXIT_USAGE)
		return fail(code, "%s does not know where it stands: it is of an older version",
			    endpoint->name);
	if (code != EXIT_OK)
		return fail(code, "%s was asked in vain: %s", endpoint->name, c->error);
	unpack_init(&u, body);
	vivaldi_coordinate_decode(&u, &endpoint->coordinate);
	return unpack_err(&u) == OK ? EXIT_OK : fail_bad_response();
}

static int print_estimate(const struct endpoint endpoints[2], enum output_format format)
{
	static const char *const names[] = {"from",    "to",         "rtt", "within",
					    "+rtt_us", "+within_us", NULL};
	uint32_t rtt_us = vivaldi_rtt_us(&endpoints[0].coordinate, &endpoints[1].coordinate);
	uint32_t error_us = vivaldi_error_us(&endpoints[0].coordinate, &endpoints[1].coordinate);
	struct buffer encoded;
	struct listing_builder listing;

	if (error_us > rtt_us && error_us > ERROR_MAX_US)
		return fail(EXIT_ERROR,
			    "not known yet: %s and %s have to meet more of the others first; ask "
			    "again in half a minute",
			    endpoints[0].name, endpoints[1].name);
	listing_init(&listing, names, FRAME_MAX);
	listing_text(&listing, endpoints[0].name);
	listing_text(&listing, endpoints[1].name);
	listing_format(&listing, "%.1f ms", rtt_us / 1000.0);
	listing_format(&listing, "%.1f ms", error_us / 1000.0);
	listing_u64(&listing, rtt_us);
	listing_u64(&listing, error_us);
	buffer_init(&encoded, FRAME_MAX);
	enum err err = listing_encode(&listing, &encoded);
	must(err == OK);
	int code = render_listing(buffer_bytes(&encoded), format, false);
	buffer_fini(&encoded);
	listing_fini(&listing);
	return code;
}

/* The node that is asked is one of the two, unless both are named. */
static int find_endpoints(struct client *c, int count, char **rest, struct endpoint endpoints[2])
{
	static const uint8_t view[] = {0x91, VIEW_ALL};
	char local_id[ID_TEXT_LEN + 1];
	struct table members;
	struct bytes body;
	int code =
		client_call(c, RPC_STATUS, id_none, (struct bytes){0}, REQUEST_TIMEOUT_MS, &body);

	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	(void)row_text(body, 0, "id", local_id, sizeof(local_id));
	code = client_call(c, RPC_MEMBERS, id_none, bytes_of(view, sizeof(view)),
			   REQUEST_TIMEOUT_MS, &body);
	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	if (table_decode(body, &members) != OK)
		return fail_bad_response();
	code = find_member(&members, count == 2 ? rest[0] : local_id, &endpoints[0]);
	if (code == EXIT_OK)
		code = find_member(&members, rest[count - 1], &endpoints[1]);
	table_fini(&members);
	if (code == EXIT_OK && id_equal(endpoints[0].id, endpoints[1].id))
		return fail(EXIT_USAGE, "%s is one node: name two", endpoints[0].name);
	return code;
}

static int act(struct client *c, int count, char **rest, enum output_format format)
{
	struct endpoint endpoints[2] = {0};

	if (count < 1 || count > 2)
		return fail(EXIT_USAGE, "say which: witan rtt A [B]; `witan members` lists them");
	int code = find_endpoints(c, count, rest, endpoints);
	for (int i = 0; code == EXIT_OK && i < 2; i++)
		code = fetch_coordinate(c, &endpoints[i]);
	return code == EXIT_OK ? print_estimate(endpoints, format) : code;
}

int rtt_command(int argc, char **argv)
{
	return client_act(argc, argv, act);
}
