/* Sheets from outside: refused when they are opened, or read to their end without a fault and with all their cells. */
#include "core/base/must.h"
#include "core/proto/listing.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct listing_cursor r;
	struct listing_cell cell;
	uint64_t cells = 0;

	if (listing_cursor_init(bytes_of(data, size), &r) != OK)
		return 0;
	for (uint32_t i = 0; i < r.column_count; i++)
		unpack_text(&r.names, size);
	must(unpack_err(&r.names) == OK);
	for (; listing_cursor_next(&r, &cell) == OK; cells++) {
		must(cell.kind == CELL_TEXT || cell.text.len == 0);
		must(cell.kind != CELL_BOOL || cell.number <= 1);
		must(cell.text.len < size);
	}
	must(cells == (uint64_t)r.column_count * r.row_count);
	must(listing_cursor_next(&r, &cell) == ERR_NOT_FOUND);
	return 0;
}
