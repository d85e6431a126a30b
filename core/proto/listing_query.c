/* The codec of listing queries, and the filters that several listings share. */
#include "core/proto/listing_query.h"

#include "core/base/codec.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"

/* The first field. It tells a query from the method's own last argument. */
#define QUERY_TAG        "query"
#define QUERY_FIELDS_MAX 15u
/* A shorter prefix of an id could be another worker's name. */
#define ID_PREFIX_MIN 8u

/* find_query() has checked the tag. */
CODEC_ADAPTERS(tag, struct listing_query, ((void)value, pack_str(p, QUERY_TAG)),
	       ((void)value, unpack_skip(u, 1)));

CODEC_TABLE(query, listing_query,
	    FIELD_OF_MESSAGE(tag),
	    FIELD_STR(cursor),
	    FIELD_U32(limit),
	    FIELD_U32(states),
	    FIELD_STR(name),
	    FIELD_STR(search),
	    FIELD_STR(worker),
	    FIELD_STR(array),
	    FIELD_STR(user),
	    FIELD_BOOL(has_uid),
	    FIELD_U32(uid),
	    FIELD_U64(since_us),
	    FIELD_U64(until_us),
	    FIELDS_IF_SET(FIELD_STR(kind)),
	    FIELDS_IF_SET(FIELD_BOOL(uses_result_quota)));

enum err listing_query_encode(uint8_t method, struct bytes arguments,
			      const struct listing_query *query, struct buffer *out)
{
	struct unpack u;

	if (method == RPC_PLAN && !query->cursor[0])
		return buffer_append(out, arguments);
	uint32_t count = unpack_begin(&u, arguments.len ? arguments : RPC_NO_ARGUMENTS, 0);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	struct pack p = pack_message(out, count + 1);
	if (count > 0)
		pack_raw(&p, u.remaining);
	codec_pack(&p, query_table(), query);
	return pack_end(&p);
}

/* The encoded query at the end of `arguments`; empty if there is none. */
static struct bytes find_query(struct bytes arguments)
{
	struct unpack u;

	uint32_t count = unpack_begin(&u, arguments, 1);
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
	if (unpack_init_array(&u, encoded) > QUERY_FIELDS_MAX)
		return ERR_VERSION;
	const enum err err = codec_decode(query_table(), encoded, &query);

	if (err == OK)
		*out = query;
	return err;
}

enum err listing_query_strip(struct bytes arguments, struct buffer *out)
{
	const size_t query_len = find_query(arguments).len;
	struct unpack u = unpack_of(arguments);

	if (query_len == 0)
		return buffer_append(out, arguments);
	struct pack p = pack_message(out, unpack_array(&u, 1) - 1);
	if (u.remaining.len > query_len)
		pack_raw(&p, bytes_of(u.remaining.data, u.remaining.len - query_len));
	return pack_end(&p);
}

bool listing_query_has_filter(const struct listing_query *query)
{
	return query->states || query->name[0] || query->search[0] || query->worker[0] ||
	       query->array[0] || query->kind[0] || query->user[0] || query->since_us ||
	       query->until_us || query->uses_result_quota;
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
