/* Selects one page from the rows that a gossip view lists. */
#include "net/node/member_listing.h"

#include "core/base/must.h"

/* A row holds little more than the member's node info. */
#define ALL_ROWS_MAX ((size_t)MEMBERS_MAX * 2 * NODE_INFO_MAX)

static const char *const data_columns[] = {"role_list", "label_list", NULL};

/* Compares like addr_cmp(), and then by id. */
struct member_key {
	uint8_t family, ip[16], port[2];
	struct id id;
};

static struct bytes text_in(const struct listing_cell *row, const char *column)
{
	uint32_t i = 0;

	while (strcmp(swim_columns[i], column) != 0)
		i++;
	return row[i].text;
}

static struct member_key key_of(struct swim *view, const struct listing_cell *row)
{
	const struct bytes cell = text_in(row, "id");
	char text[ID_TEXT_LEN + 1] = "";
	struct id id;

	must(cell.len == ID_TEXT_LEN);
	memcpy(text, cell.data, cell.len);
	enum err err = id_parse(text, &id);
	must(err == OK);
	const struct addr addr = swim_node_info(view, id)->addr;
	struct member_key key = {.family = addr.family,
				 .port = {(uint8_t)(addr.port >> 8), (uint8_t)addr.port},
				 .id = id};
	memcpy(key.ip, addr.ip, sizeof(key.ip));
	return key;
}

static void add_comma_list(struct listing_builder *listing, struct bytes text)
{
	uint32_t count = 0;

	for (struct bytes rest = text; rest.len > 0; count++)
		bytes_split(rest, ',', &rest);
	listing_list(listing, count);
	while (text.len > 0)
		listing_bytes(listing, bytes_split(text, ',', &text));
}

static void copy_rows(struct listing_page *page, struct swim *view, struct listing_cursor *all)
{
	struct listing_cell row[LISTING_COLUMNS_MAX] = {0};

	while (!listing_page_has_ended(page)) {
		for (uint32_t i = 0; i < all->column_count; i++)
			if (listing_cursor_next(all, &row[i]) != OK)
				return;
		const struct member_key key = key_of(view, row);
		if (!listing_query_matches_worker(&page->query, key.id,
						  swim_node_info(view, key.id)->name) ||
		    !listing_page_offer(page, bytes_of(&key, sizeof(key))))
			continue;
		for (uint32_t i = 0; i < all->column_count; i++)
			listing_copy(&page->listing, row[i]);
		add_comma_list(&page->listing, text_in(row, "roles"));
		add_comma_list(&page->listing, text_in(row, "+labels"));
	}
}

void member_listing_fill(struct listing_page *page, struct swim *view, uint64_t now_us)
{
	struct listing_builder all;
	struct listing_cursor reader;
	struct buffer encoded;

	if (!page->has_query) {
		swim_list_members(view, now_us, &page->listing);
		return;
	}
	listing_init(&all, swim_columns, ALL_ROWS_MAX);
	buffer_init(&encoded, ALL_ROWS_MAX);
	swim_list_members(view, now_us, &all);
	enum err err = listing_encode(&all, &encoded);
	listing_fini(&all);
	if (err == OK)
		err = listing_cursor_init(buffer_bytes(&encoded), &reader);
	must(err == OK);
	listing_add_data_columns(&page->listing, data_columns);
	copy_rows(page, view, &reader);
	buffer_fini(&encoded);
}
