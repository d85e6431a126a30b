/* The codec of listing queries, and the filters that several listings share. */
#include "core/proto/listing_query.h"

#include "core/base/text.h"
#include "core/proto/rpc.h"

/* The first field. It tells a query from the method's own last argument. */
#define QUERY_TAG    "query"
#define QUERY_FIELDS 13u
/* A shorter prefix of an id could be another worker's name. */
#define ID_PREFIX_MIN 8u

enum err listing_query_encode(uint8_t method, struct bytes arguments,
			      const struct listing_query *query, struct buffer *out)
{
	struct unpack u;
	struct pack p;

	if (method == RPC_PLAN && !query->cursor[0])
		return buffer_append(out, arguments);
	unpack_init(&u, arguments.len ? arguments : RPC_NO_ARGUMENTS);
	uint32_t count = unpack_array(&u, 0);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	pack_init(&p, out);
	pack_array(&p, count + 1);
	if (count > 0)
		pack_raw(&p, u.remaining);
	pack_array(&p, QUERY_FIELDS + (query->kind[0] != '\0'));
	pack_str(&p, QUERY_TAG);
	pack_str(&p, query->cursor);
	pack_u64(&p, query->limit);
	pack_u64(&p, query->states);
	pack_str(&p, query->name);
	pack_str(&p, query->search);
	pack_str(&p, query->worker);
	pack_str(&p, query->array);
	pack_str(&p, query->user);
	pack_bool(&p, query->has_uid);
	pack_u64(&p, query->uid);
	pack_u64(&p, query->since_us);
	pack_u64(&p, query->until_us);
	if (query->kind[0]) /* older nodes refuse a query with this field */
		pack_str(&p, query->kind);
	return pack_end(&p);
}

/* The encoded query at the end of `arguments`; empty if there is none. */
static struct bytes find_query(struct bytes arguments)
{
	struct unpack u;

	unpack_init(&u, arguments);
	uint32_t count = unpack_array(&u, 1);
	unpack_skip(&u, count ? count - 1 : 0);
	const struct bytes last = u.remaining;
	unpack_array(&u, 1);
	return bytes_equal(unpack_text(&u, NAME_MAX_LEN), BYTES(QUERY_TAG)) ? last : BYTES("");
}

enum err listing_query_decode(struct bytes arguments, struct listing_query *out)
{
	const struct bytes encoded = find_query(arguments);
	struct listing_query query = {0};
	struct unpack u;

	if (encoded.len == 0)
		return ERR_NOT_FOUND;
	unpack_init(&u, encoded);
	const uint32_t field_count = unpack_array(&u, QUERY_FIELDS);
	if (field_count > QUERY_FIELDS + 1)
		return ERR_VERSION;
	unpack_skip(&u, 1);
	unpack_str(&u, query.cursor, sizeof(query.cursor));
	query.limit = unpack_u32(&u);
	query.states = unpack_u32(&u);
	unpack_str(&u, query.name, sizeof(query.name));
	unpack_str(&u, query.search, sizeof(query.search));
	unpack_str(&u, query.worker, sizeof(query.worker));
	unpack_str(&u, query.array, sizeof(query.array));
	unpack_str(&u, query.user, sizeof(query.user));
	query.has_uid = unpack_bool(&u);
	query.uid = unpack_u32(&u);
	query.since_us = unpack_u64(&u);
	query.until_us = unpack_u64(&u);
	if (field_count > QUERY_FIELDS)
		unpack_str(&u, query.kind, sizeof(query.kind));
	if (unpack_end(&u, 0) != OK)
		return unpack_err(&u);
	*out = query;
	return OK;
}

enum err listing_query_strip(struct bytes arguments, struct buffer *out)
{
	const size_t query_len = find_query(arguments).len;
	struct unpack u;
	struct pack p;

	if (query_len == 0)
		return buffer_append(out, arguments);
	unpack_init(&u, arguments);
	pack_init(&p, out);
	pack_array(&p, unpack_array(&u, 1) - 1);
	if (u.remaining.len > query_len)
		pack_raw(&p, bytes_of(u.remaining.data, u.remaining.len - query_len));
	return pack_end(&p);
}

bool listing_query_has_filter(const struct listing_query *query)
{
	return query->states || query->name[0] || query->search[0] || query->worker[0] ||
	       query->array[0] || query->kind[0] || query->user[0] || query->since_us ||
	       query->until_us;
}

bool listing_query_matches_user(const struct listing_query *query, const char *principal,
				uint32_t uid)
{
	uint32_t wanted = query->uid;

	if (!query->user[0])
		return true;
	if (principal[0])
		return strcmp(principal, query->user) == 0;
	return (query->has_uid || text_to_u32(query->user, &wanted) == OK) && uid == wanted;
}

bool listing_query_matches_time(const struct listing_query *query, uint64_t wall_us)
{
	return wall_us >= query->since_us && (query->until_us == 0 || wall_us < query->until_us);
}

bool listing_query_matches_worker(const struct listing_query *query, struct id id, const char *name)
{
	const size_t len = strlen(query->worker);

	return len == 0 || strcmp(query->worker, name) == 0 ||
	       (len >= ID_PREFIX_MIN && strncmp(id_text(id).s, query->worker, len) == 0);
}
