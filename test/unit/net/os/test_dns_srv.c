#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/os/dns_srv.h"

/* The question `_w.x` SRV, then its answers: 10 0 8081 b.x, and 5 0 7000 c.x; the names of the records point back. */
static const uint8_t answer[] = {
	0,    1,   0x81, 0x80, 0,   1,   0,    3,  0, 0, 0, 0, /* head */
	2,    '_', 'w',  1,    'x', 0,   0,    33, 0, 1,       /* question */
	0xc0, 12,  0,    33,   0,   1,   0,    0,  0, 9, 0, 10, 0,    10,
	0,    0,   0x1f, 0x91, 1,   'b', 0xc0, 15,                        /* b.x */
	0xc0, 12,  0,    5,    0,   1,   0,    0,  0, 9, 0, 2,  0xc0, 15, /* a CNAME */
	0xc0, 12,  0,    33,   0,   1,   0,    0,  0, 9, 0, 10, 0,    5,
	0,    0,   0x1b, 0x58, 1,   'c', 0xc0, 15, /* c.x */
};

static struct dns_srv list[DNS_SRV_MAX];

static void an_answer_cut_anywhere_is_refused_whole(void **state)
{
	uint32_t count = 77;

	(void)state;
	for (size_t len = 0; len < sizeof(answer); len++) {
		uint8_t *exact = test_malloc(len + 1); /* so that a byte too far is found */

		memcpy(exact, answer, len);
		assert_int_not_equal(dns_srv_decode(bytes_of(exact, len), list, &count), OK);
		test_free(exact);
	}
	assert_int_equal(count, 77);
}

static void a_name_that_points_to_itself_is_refused(void **state)
{
	uint8_t loop[sizeof(answer)];
	uint32_t count;

	(void)state;
	memcpy(loop, answer, sizeof(answer));
	loop[sizeof(answer) - 1] = sizeof(answer) - 2;
	assert_int_equal(dns_srv_decode(bytes_of(loop, sizeof(loop)), list, &count), ERR_MALFORMED);
}

static void records_bring_host_port_and_priority(void **state)
{
	uint32_t count;

	(void)state;
	assert_int_equal(dns_srv_decode(bytes_of(answer, sizeof(answer)), list, &count), OK);
	assert_int_equal(count, 2);
	assert_string_equal(list[0].host, "b.x");
	assert_int_equal(list[0].port, 8081);
	assert_int_equal(list[0].priority, 10);
	assert_string_equal(list[1].host, "c.x");
	assert_int_equal(list[1].port, 7000);
}

static void a_smaller_priority_comes_first_and_equals_by_lot(void **state)
{
	uint32_t random[4], first[4] = {0};

	(void)state;
	for (uint32_t draw = 0; draw < 24; draw++) {
		for (uint16_t i = 0; i < 4; i++) {
			list[i] = (struct dns_srv){.priority = i == 3 ? 1 : 2, .port = i};
			random[i] = draw / (i + 1);
		}
		dns_srv_sort(list, 4, random);
		assert_int_equal(list[0].port, 3);
		first[list[1].port]++;
	}
	for (int i = 0; i < 3; i++)
		assert_true(first[i] > 3);
}

static void oversized_answer_keeps_the_lowest_priorities(void **state)
{
	enum { RECORDS = 100, START = 22, RECORD_LEN = 22, PRIORITY = 13 };
	uint8_t large[START + RECORDS * RECORD_LEN];
	uint32_t count;

	(void)state;
	memcpy(large, answer, START);
	large[7] = RECORDS;
	for (size_t i = 0; i < RECORDS; i++) {
		uint8_t *record = large + START + i * RECORD_LEN;

		memcpy(record, answer + START, RECORD_LEN);
		record[PRIORITY] = (uint8_t)(i * 37 % RECORDS);
	}
	assert_int_equal(dns_srv_decode(bytes_of(large, sizeof(large)), list, &count), OK);
	assert_int_equal(count, DNS_SRV_MAX);
	for (uint32_t i = 0; i < count; i++)
		assert_true(list[i].priority < DNS_SRV_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_answer_cut_anywhere_is_refused_whole),
		cmocka_unit_test(a_name_that_points_to_itself_is_refused),
		cmocka_unit_test(records_bring_host_port_and_priority),
		cmocka_unit_test(a_smaller_priority_comes_first_and_equals_by_lot),
		cmocka_unit_test(oversized_answer_keeps_the_lowest_priorities),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
