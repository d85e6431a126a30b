/* The seed file's row in `witan discovery`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/proto/node_columns.h"
#include "core/proto/rpc.h"
#include "core/proto/table.h"
#include "discovery/file.h"

static void hung_read_has_no_next_attempt(void **state)
{
	const struct discovery_config config = {.file = "/hung/nodes"};
	struct outbox *outbox = outbox_open();
	struct listing_builder listing;
	struct seed_file file;
	struct buffer encoded;
	struct table table;

	(void)state;
	seed_file_init(&file, &config, 1);
	seed_file_set_path(&file, config.file, 0);
	seed_file_wake(&file, 0, outbox);
	const uint64_t timeout_us = file.due_us;

	seed_file_wake(&file, timeout_us, outbox);
	listing_init_view(&listing, &discovery_view, &(struct rpc_request){.typed_cells = true},
			  FRAME_MAX);
	seed_file_list_status(&file, timeout_us, &listing);
	buffer_init(&encoded, FRAME_MAX);
	assert_int_equal(listing_encode(&listing, &encoded), OK);
	assert_int_equal(table_decode(buffer_bytes(&encoded), &table), OK);
	assert_int_equal(table.row_count, 1);
	assert_int_equal(table_get(&table, 0, "next_attempt_ms").kind, CELL_NIL);
	assert_int_equal(table_get(&table, 0, "next").kind, CELL_NIL);
	table_fini(&table);
	buffer_fini(&encoded);
	listing_fini(&listing);
	seed_file_fini(&file);
	outbox_close(outbox);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(hung_read_has_no_next_attempt),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
