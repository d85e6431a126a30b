/* Searching, copying and splitting the pages of the replicated map. */
#include "sched/shared/state/kv_page.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

enum { ROW_HEADER_LEN = 8 };

static struct kv_page *page_alloc(size_t len)
{
	struct kv_page *page = must_malloc(sizeof(*page) + len);

	must(len <= UINT32_MAX);
	page->refs = 1;
	page->len = (uint32_t)len;
	return page;
}

static void write_row(uint8_t *to, struct bytes key, struct bytes value)
{
	put_u32(to, (uint32_t)key.len);
	put_u32(to + 4, (uint32_t)value.len);
	memcpy(to + ROW_HEADER_LEN, key.data, key.len);
	if (value.len > 0)
		memcpy(to + ROW_HEADER_LEN + key.len, value.data, value.len);
}

struct kv_page *kv_page_create(struct bytes key, struct bytes value)
{
	struct kv_page *page = page_alloc(ROW_HEADER_LEN + key.len + value.len);

	write_row(page->bytes, key, value);
	return page;
}

void kv_page_unref(struct kv_page *page)
{
	must(page->refs > 0);
	if (--page->refs == 0)
		free(page);
}

struct bytes kv_page_first_key(const struct kv_page *page)
{
	return (struct bytes){page->bytes + ROW_HEADER_LEN, get_u32(page->bytes)};
}

struct kv_row kv_page_row_at(const struct kv_page *page, uint32_t offset)
{
	const uint8_t *from = page->bytes + offset;
	uint32_t key_len = get_u32(from), value_len = get_u32(from + 4);

	must(offset < page->len);
	return (struct kv_row){
		.key = {from + ROW_HEADER_LEN, key_len},
		.value = {from + ROW_HEADER_LEN + key_len, value_len},
		.offset = offset,
		.len = ROW_HEADER_LEN + key_len + value_len,
	};
}

bool kv_page_lower_bound(const struct kv_page *page, struct bytes key, struct kv_row *row)
{
	struct kv_prefix prefix = kv_prefix_of(key);
	uint32_t len;

	/* Each row's offset depends on the previous row, so prefetch the page to overlap cache
	 * misses. */
	for (uint32_t offset = 0; offset < KV_PAGE_MAX; offset += 64)
		__builtin_prefetch(page->bytes + offset);
	for (uint32_t offset = 0; offset < page->len;
	     offset += ROW_HEADER_LEN + len + get_u32(page->bytes + offset + 4)) {
		struct bytes current = {page->bytes + offset + ROW_HEADER_LEN,
					len = get_u32(page->bytes + offset)};
		int order = kv_prefix_cmp(kv_prefix_of(current), prefix);

		if (order > 0 || (order == 0 && bytes_cmp(current, key) >= 0)) {
			*row = kv_page_row_at(page, offset);
			return true;
		}
	}
	*row = (struct kv_row){.offset = page->len};
	return false;
}

struct kv_page *kv_page_copy_with(const struct kv_page *page, uint32_t offset, uint32_t old_len,
				  struct bytes key, struct bytes value)
{
	uint32_t new_len = (uint32_t)(ROW_HEADER_LEN + key.len + value.len);
	struct kv_page *copy = page_alloc((size_t)page->len - old_len + new_len);

	must(offset + old_len <= page->len);
	memcpy(copy->bytes, page->bytes, offset);
	write_row(copy->bytes + offset, key, value);
	memcpy(copy->bytes + offset + new_len, page->bytes + offset + old_len,
	       page->len - offset - old_len);
	return copy;
}

struct kv_page *kv_page_copy_without(const struct kv_page *page, uint32_t offset, uint32_t old_len)
{
	struct kv_page *copy = page_alloc((size_t)page->len - old_len);

	must(copy->len > 0);
	memcpy(copy->bytes, page->bytes, offset);
	memcpy(copy->bytes + offset, page->bytes + offset + old_len, page->len - offset - old_len);
	return copy;
}

struct kv_page *kv_page_split(struct kv_page **page)
{
	struct kv_page *left, *right;
	uint32_t offset = kv_page_row_at(*page, 0).len;

	must((*page)->refs == 1);
	if ((*page)->len <= KV_PAGE_MAX || offset == (*page)->len)
		return NULL;
	/* Split at the middle, or before the row that spans it. */
	for (uint32_t len = 0;
	     offset + (len = kv_page_row_at(*page, offset).len) <= (*page)->len / 2;)
		offset += len;
	left = page_alloc(offset);
	right = page_alloc((*page)->len - offset);
	memcpy(left->bytes, (*page)->bytes, offset);
	memcpy(right->bytes, (*page)->bytes + offset, right->len);
	free(*page);
	*page = left;
	return right;
}
