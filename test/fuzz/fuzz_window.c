/* The requests and the record of a maintenance window. An accepted request gives a record that loads. */
#include "core/base/must.h"
#include "sched/director/model/window_table.h"

#define NOW_US UINT64_C(1800000000000000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_request(const struct window_request *request)
{
	struct window_record record = {0};
	struct window_table table = {.now_ms = NOW_US / 1000};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_RECORD_MAX);

	if (request->action != WINDOW_ACTION_ADD)
		record = (struct window_record){.start_us = NOW_US, .end_us = NOW_US + SECOND_US};
	if (window_request_apply(request, NOW_US, &record))
		return;
	must_ok(window_record_encode(&record, &encoded));
	window_table_set(&table, "a", buffer_bytes(&encoded));
	must(window_table_find(&table, "a"));
	window_table_clear(&table);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);
	struct window_table table = {0};
	struct window_request request;
	struct window_name name;

	if (window_request_decode(input, &request) == OK)
		check_request(&request);
	if (window_name_decode(input, &name) == OK)
		must(strlen(name.name) <= NAME_MAX_LEN);
	window_table_set(&table, "a", input);
	if (table.count > 0)
		(void)window_lists(table.items[0], BYTES("w1"));
	window_table_clear(&table);
	return 0;
}
