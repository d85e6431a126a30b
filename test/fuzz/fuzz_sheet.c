/* Sheets from outside: refused when they are opened, or read to their end without a fault and with all their cells. */
#include "core/base/must.h"
#include "core/proto/listing_page.h"
#include "core/proto/node_columns.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_query(struct bytes arguments)
{
	const struct rpc_request request = {.method = RPC_JOBS, .arguments = arguments};
	struct listing_page page;
	struct buffer stripped;

	if (!listing_page_init(&page, &request, &member_view)) {
		must(listing_page_key(&page).len <= LISTING_KEY_MAX);
		listing_fini(&page.listing);
	}
	buffer_init(&stripped, arguments.len);
	must(listing_query_strip(arguments, &stripped) == OK);
	buffer_fini(&stripped);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct listing_cursor r;
	struct listing_cell cell;
	uint64_t cells = 0;

	check_query(bytes_of(data, size));
	if (listing_cursor_init(bytes_of(data, size), &r) != OK)
		return 0;
	for (uint32_t i = 0; i < r.column_count; i++)
		must(listing_column_name(&r, i).len < size);
	for (; listing_cursor_next(&r, &cell) == OK; cells++) {
		must(cell.kind == CELL_TEXT || cell.kind == CELL_LIST || cell.text.len == 0);
		must(cell.kind != CELL_BOOL || cell.number <= 1);
		must(cell.text.len < size);
		for (struct listing_cell item; listing_list_next(&cell, &item);)
			must(item.kind != CELL_LIST);
		must(cell.kind != CELL_LIST || cell.text.len == 0);
	}
	must(cells == (uint64_t)r.column_count * r.row_count);
	must(listing_cursor_next(&r, &cell) == ERR_NOT_FOUND);
	return 0;
}
