/* Cursor paging of the director's listings. */
#include "core/base/minmax.h"
#include "core/proto/listing_query.h"
#include "sched/director/model/job_index.h"
#include "test/unit/sched/director_talk.h"

#define ALL_JOBS BYTES("\223\303\000\302")

static const struct heard_answer *send_query(struct world *w, uint8_t method,
					     struct bytes arguments,
					     const struct listing_query *query)
{
	struct buffer encoded;

	buffer_init(&encoded, FRAME_MAX);
	enum err err = listing_query_encode(method, arguments, query, &encoded);
	return answer_of(w, ask(w, method, 0, err, &encoded));
}

/* Advances the query's cursor. */
static struct listing_cursor next_page(struct world *w, uint8_t method, struct bytes arguments,
				       struct listing_query *query)
{
	const struct heard_answer *answer = send_query(w, method, arguments, query);
	struct listing_cursor page;

	assert_true(answer->came);
	assert_int_equal(answer->code, EXIT_OK);
	assert_int_equal(listing_cursor_init(answer->len ? bytes_of(answer->body, answer->len)
							 : buffer_bytes(&w->large),
					     &page),
			 OK);
	assert_true(page.paged);
	snprintf(query->cursor, sizeof(query->cursor), "%.*s", (int)page.next.len,
		 (const char *)page.next.data);
	return page;
}

static void expect_job(struct listing_cursor *page, struct id id)
{
	struct listing_cell cell;

	for (uint32_t i = 0; i < page->column_count; i++) {
		assert_int_equal(listing_cursor_next(page, &cell), OK);
		assert_true(i > 0 || bytes_equal(cell.text, bytes_str(id_text(id).s)));
	}
}

static void cursor_survives_submits_deletions_and_failovers(void **state)
{
	enum { PAGE = 40, COUNT = 5 * PAGE };
	struct world *w = world_open(1000);
	struct listing_query query = {.limit = PAGE};
	struct id ids[COUNT];

	(void)state;
	for (uint32_t i = 0; i < COUNT; i++)
		ids[i] = submit_good(w, ON_LOST_RESTART);
	for (uint32_t left = COUNT; left > 0;) {
		struct listing_cursor page = next_page(w, RPC_JOBS, ALL_JOBS, &query);

		assert_int_equal(page.row_count, PAGE);
		for (uint32_t i = 0; i < PAGE; i++)
			expect_job(&page, ids[--left]);
		assert_int_equal(query.cursor[0] != '\0', left > 0);
		/* The job at the cursor ends first, so the history drops it. */
		for (uint32_t i = 0; i < PAGE; i++)
			cancel(w, ids[left + i]);
		submit_good(w, ON_LOST_RESTART);
		world_pass(w, 61 * SECOND);
		assert_int_equal(answer_of(w, by_prefix(w, RPC_JOB, id_text(ids[left]).s))->code,
				 EXIT_ERROR);
		const uint8_t killed = (uint8_t)w->leader;
		world_fail_over(w);
		w->director[killed] = world_director(w, killed, 1000);
	}
	world_close(w);
}

static void selective_filter_ends_the_page_early(void **state)
{
	struct world *w = world_open(4000);
	struct listing_query query = {.search = "EEDL"};
	const struct id wanted = submitted_id(w, submit(w, (struct wanted){.program = "needle"}));

	(void)state;
	for (uint32_t i = 0; i < 3000; i++)
		submit_good(w, ON_LOST_RESTART);
	assert_int_equal(next_page(w, RPC_JOBS, ALL_JOBS, &query).row_count, 0);
	struct listing_cursor page = next_page(w, RPC_JOBS, ALL_JOBS, &query);
	assert_int_equal(page.row_count, 1);
	expect_job(&page, wanted);
	assert_string_equal(query.cursor, "");
	world_close(w);
}

static void bad_cursor_is_refused(void **state)
{
	static const struct listing_query queries[] = {{.cursor = "x"},
						       {.cursor = "17"},
						       {.cursor = "17000"},
						       {.cursor = "1700"},
						       {.cursor = "1500"}};
	struct world *w = world_open(10);

	(void)state;
	for (size_t i = 0; i < sizeof(queries) / sizeof(*queries); i++)
		assert_int_equal(send_query(w, RPC_JOBS, ALL_JOBS, &queries[i])->code, EXIT_USAGE);
	world_close(w);
}

static uint32_t count_rows(struct world *w, uint8_t method, struct bytes arguments)
{
	struct listing_query query = {0};
	uint32_t rows = next_page(w, method, arguments, &query).row_count;

	assert_in_range(rows, 1, JOB_LISTING_ROWS_MAX);
	while (query.cursor[0])
		rows += next_page(w, method, arguments, &query).row_count;
	return rows;
}

static void workers_and_plans_continue_past_a_full_page(void **state)
{
	enum { COUNT = JOB_LISTING_ROWS_MAX + 50 };
	const struct submit_request plan = {.spec.command = BYTES("\221\244true")};
	struct world *w = world_open(10);
	struct buffer arguments;

	(void)state;
	for (uint32_t i = 0; i < COUNT; i++) {
		w->worker[0] = (struct fake){.id = {{0x77}}, .boot = 1, .slots = 2, .whole = true};
		put_u32(w->worker[0].id.b + 1, i);
		world_connect(w, 0);
	}
	buffer_init(&arguments, JOB_TEXT_MAX);
	assert_int_equal(submit_request_encode(&plan, &arguments), OK);
	assert_int_equal(count_rows(w, RPC_WORKERS, RPC_NO_ARGUMENTS), COUNT);
	assert_int_equal(count_rows(w, RPC_PLAN, buffer_bytes(&arguments)), COUNT);
	assert_int_equal(count_rows(w, RPC_GROUP, BYTES("\221\243all")), COUNT);
	buffer_fini(&arguments);
	world_close(w);
}

static void order_handles_equal_and_late_stamps(void **state)
{
	struct job_entry entries[64] = {0};
	struct job_order order = {0};
	bool present[64] = {0};
	uint32_t random = 1;

	(void)state;
	for (uint32_t round = 0; round < 2000; round++) {
		random = random * 1103515245 + 12345;
		const uint8_t i = random >> 16 & 63;
		const struct job_entry *previous = NULL;

		entries[i] = (struct job_entry){.id = {{i}}, .submitted_us = i / 4};
		(present[i] ? job_order_remove : job_order_add)(&order, &entries[i]);
		present[i] = !present[i];
		assert_true(order.count <= 2 * 64 + 1);
		for (uint32_t k = 0; k < order.count; k++) {
			if (!order.slots[k].entry)
				continue;
			assert_true(!previous || previous < order.slots[k].entry);
			previous = order.slots[k].entry;
		}
	}
	job_order_fini(&order);
}

static void expect_block_times(struct job_order *order, uint32_t block)
{
	uint64_t expected_us = 1;
	size_t cost = 0;

	for (uint32_t i = 0; i < JOB_ORDER_BLOCK; i++) {
		const struct job_entry *entry = order->slots[block * JOB_ORDER_BLOCK + i].entry;

		if (entry && entry->attempt > 0)
			expected_us =
				max_u64(expected_us, entry->ended ? entry->ended_us : UINT64_MAX);
	}
	assert_int_equal(job_order_block_active_us(order, block, &cost), expected_us);
	cost = 0;
	assert_int_equal(job_order_block_active_us(order, block, &cost), expected_us);
	assert_int_equal(cost, 1);
}

static void block_times_follow_every_change(void **state)
{
	static struct job_entry entries[512];
	bool present[512] = {0};
	struct job_order order = {0};
	unsigned seed = 1;

	(void)state;
	for (uint32_t round = 0; round < 20000; round++) {
		const uint32_t i = (uint32_t)rand_r(&seed) % 512;
		const int choice = rand_r(&seed);
		/* Phases without additions make the order compact itself. */
		const bool is_shrinking = round / 1000 % 2;

		entries[i] = (struct job_entry){.submitted_us = i,
						.attempt = choice % 7 != 0,
						.ended = choice % 101 != 0,
						.ended_us = (uint64_t)rand_r(&seed)};
		if (present[i] && choice % 3 == 0) {
			job_order_note_change(&order, &entries[i]);
		} else if (present[i] || !is_shrinking) {
			(present[i] ? job_order_remove : job_order_add)(&order, &entries[i]);
			present[i] = !present[i];
		}
		if (order.count >= JOB_ORDER_BLOCK)
			expect_block_times(&order, round % (order.count / JOB_ORDER_BLOCK));
	}
	job_order_fini(&order);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cursor_survives_submits_deletions_and_failovers),
		cmocka_unit_test(selective_filter_ends_the_page_early),
		cmocka_unit_test(bad_cursor_is_refused),
		cmocka_unit_test(workers_and_plans_continue_past_a_full_page),
		cmocka_unit_test(order_handles_equal_and_late_stamps),
		cmocka_unit_test(block_times_follow_every_change),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
