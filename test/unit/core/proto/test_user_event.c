#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/config/selector.h"
#include "core/proto/user_event.h"

static char long_text[NOTICE_MAX + 1];

static struct notice an_event(const char *name)
{
	return (struct notice){.origin = {{1}}, .name = bytes_str(name)};
}

static void names_are_plain_words(void **state)
{
	static const char *const wrong[] = {"", "-f", "1.4", "a b", "a\nMESSAGE=b", "a=b", "größe"};
	static const char *const right[] = {"a", "deploy", "deploy-1.4_b", "Z9"};
	(void)state;

	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++)
		assert_non_null(notice_wrong(&(struct notice){.name = bytes_str(wrong[i])}));
	for (size_t i = 0; i < sizeof(right) / sizeof(*right); i++)
		assert_null(notice_wrong(&(struct notice){.name = bytes_str(right[i])}));
}

static void all_texts_together_are_bounded(void **state)
{
	struct notice n = an_event("deploy");
	(void)state;

	memset(long_text, 'x', NOTICE_MAX);
	n.text = bytes_of(long_text, NOTICE_MAX - 6);
	assert_null(notice_wrong(&n));
	n.on = BYTES("a=b");
	assert_non_null(notice_wrong(&n));
}

static void the_largest_fits_the_smallest_datagram(void **state)
{
	struct notice n = an_event("deploy"), back;
	struct buffer b;
	struct pack p;
	struct unpack u;
	(void)state;

	n.boot = UINT64_MAX;
	n.time = NOTICE_TIME_MAX;
	n.uid = n.age_ms = UINT32_MAX;
	n.wait_ms = NOTICE_WAIT_MAX_MS;
	n.on = BYTES("disk=ssd");
	n.text = bytes_of(long_text, NOTICE_MAX - 6 - 8);
	buffer_init(&b, 576 - SEAL_OVERHEAD - 1); /* packet_max at its lowest; the message's type */
	pack_init(&p, &b);
	notice_put(&p, &n);
	assert_int_equal(pack_end(&p), OK);
	unpack_init(&u, buffer_bytes(&b));
	notice_get(&u, &back);
	assert_true(unpack_done(&u));
	assert_true(bytes_same(back.text, n.text));
	assert_int_equal(back.time, n.time);
	assert_int_equal(back.uid, n.uid);
	buffer_fini(&b);
}

/* As a hostile member could write it: our own writer refuses to. */
static void what_nobody_may_type_is_not_heard(void **state)
{
	struct buffer b;
	struct pack p;
	struct unpack u;
	struct notice back;
	(void)state;

	buffer_init(&b, 1024);
	pack_init(&p, &b);
	pack_array(&p, 9);
	pack_id(&p, (struct id){{1}});
	for (uint32_t i = 0; i < 5; i++)
		pack_u64(&p, 1);
	pack_str(&p, "a\nWITAN_EVENT=b");
	pack_str(&p, "");
	pack_str(&p, "");
	assert_int_equal(pack_end(&p), OK);
	unpack_init(&u, buffer_bytes(&b));
	notice_get(&u, &back);
	assert_int_equal(unpack_err(&u), ERR_MALFORMED);
	buffer_fini(&b);
}

static void a_list_holds_when_each_of_it_does(void **state)
{
	const struct bearer b = {
		.id = {{7}}, .name = "h1", .zone = "a", .labels = "disk=ssd,gpu=a100"};
	(void)state;

	assert_true(bearer_holds_all(&b, BYTES("")));
	assert_true(bearer_holds_all(&b, BYTES("disk=ssd,node=h1,role=worker")));
	assert_true(bearer_holds_all(&b, BYTES("disk!=hdd,cpu!=arm")));
	assert_true(bearer_holds_all(&b, BYTES("node=07000000-0000-0000-0000-000000000000")));
	assert_false(bearer_holds_all(&b, BYTES("disk=ssd,zone!=a")));
	assert_false(bearer_holds_all(&b, BYTES("cpu=arm")));
	assert_false(bearer_holds_all(&b, BYTES("role=scheduler")));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_are_plain_words),
		cmocka_unit_test(all_texts_together_are_bounded),
		cmocka_unit_test(the_largest_fits_the_smallest_datagram),
		cmocka_unit_test(what_nobody_may_type_is_not_heard),
		cmocka_unit_test(a_list_holds_when_each_of_it_does),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
