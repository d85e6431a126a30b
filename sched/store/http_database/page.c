/* Decodes the records of a response, and checks their number, range, order and size. */
#include "sched/store/http_database/page.h"

#include <sodium.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"

static_assert((DATABASE_VALUE_MAX + 2) / 3 * 4 <= FETCH_VALUE_MAX, "a record must fit a value");
static_assert((FETCH_VALUE_MAX + 1024) * DATABASE_PAGE_MAX <= FETCH_RESPONSE_MAX,
	      "a page must fit a response");

static void copy_key(char to[DATABASE_KEY_MAX + 1], struct bytes key)
{
	must(key.len <= DATABASE_KEY_MAX);
	bytes_to_string(key, to, DATABASE_KEY_MAX + 1);
}

struct page_query page_query_make(const struct database_request *request)
{
	const bool is_list = request->operation == DATABASE_LIST;
	struct page_query query = {.limit = is_list ? request->limit : 1};

	must(query.limit >= 1 && query.limit <= DATABASE_PAGE_MAX);
	copy_key(query.first_key, request->key);
	copy_key(query.last_key, is_list ? request->last_key : request->key);
	return query;
}

static bool decode_base64(struct buffer *space, struct bytes text, struct bytes *out)
{
	uint8_t *start = space->data + space->len;
	size_t len;

	if (sodium_base642bin(start, space->capacity - space->len, (const char *)text.data,
			      text.len, NULL, &len, NULL, sodium_base64_VARIANT_ORIGINAL) != 0)
		return false;
	space->len += len;
	*out = bytes_of(start, len);
	return true;
}

static bool decode_key(struct page *page, const struct page_format *format, struct bytes key,
		       struct bytes *out)
{
	if (format->base64_keys && !decode_base64(&page->decoded, key, &key))
		return false;
	*out = key;
	return bytes_strip_prefix(out, format->key_prefix);
}

static bool add_value(struct page *page, const struct page_query *query,
		      const struct page_format *format, struct fetch_value value)
{
	struct database_record *record = page->count > 0 ? &page->records[page->count - 1] : NULL;

	switch (value.path_index) {
	case PAGE_RECORD:
		if (page->count == query->limit)
			return false;
		page->records[page->count++] = (struct database_record){BYTES(""), BYTES("")};
		return true;
	case PAGE_KEY:
		return record && decode_key(page, format, value.text, &record->key);
	case PAGE_VALUE:
		return record && decode_base64(&page->decoded, value.text, &record->value);
	case PAGE_MORE:
		page->more = !bytes_equal(value.text, BYTES("false"));
		return true;
	default:
		return true;
	}
}

static bool matches_query(const struct database_record *record, const struct page_query *query)
{
	return record->key.len > 0 && record->key.len <= DATABASE_KEY_MAX &&
	       bytes_cmp(record->key, bytes_str(query->first_key)) >= 0 &&
	       bytes_cmp(record->key, bytes_str(query->last_key)) <= 0 && record->value.len > 0 &&
	       record->value.len <= DATABASE_VALUE_MAX;
}

bool page_decode(struct page *page, const struct page_query *query,
		 const struct page_format *format, const struct fetch_response *response)
{
	struct fetch_response rest = *response;
	struct fetch_value value;

	*page = (struct page){0};
	/* Reserve once, so that the records do not move. Decoding only shrinks the data. */
	buffer_init(&page->decoded, FETCH_MESSAGE_MAX);
	if (buffer_reserve(&page->decoded, rest.cursor.remaining.len + 1) == NULL)
		return false;
	while (fetch_response_next(&rest, &value))
		if (!add_value(page, query, format, value))
			return false;
	for (uint32_t i = 0; i < page->count; i++)
		if (!matches_query(&page->records[i], query) ||
		    (i > 0 && bytes_cmp(page->records[i - 1].key, page->records[i].key) >= 0))
			return false;
	return page->count > 0 || !page->more;
}

void page_fini(struct page *page)
{
	buffer_fini(&page->decoded);
}
