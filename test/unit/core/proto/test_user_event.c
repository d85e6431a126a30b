#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/config/selector.h"
#include "core/proto/user_event.h"

static char long_text[USER_EVENT_SIZE_MAX + 1];

static struct user_event an_event(const char *name)
{
	return (struct user_event){.origin = {{1}}, .name = bytes_str(name)};
}

static void names_are_plain_words(void **state)
{
	static const char *const wrong[] = {"", "-f", "1.4", "a b", "a\nMESSAGE=b", "a=b", "größe"};
	static const char *const right[] = {"a", "deploy", "deploy-1.4_b", "Z9"};
	(void)state;

	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++)
		assert_non_null(
			user_event_validate(&(struct user_event){.name = bytes_str(wrong[i])}));
	for (size_t i = 0; i < sizeof(right) / sizeof(*right); i++)
		assert_null(user_event_validate(&(struct user_event){.name = bytes_str(right[i])}));
}

static void all_texts_together_are_bounded(void **state)
{
	struct user_event n = an_event("deploy");
	(void)state;

	memset(long_text, 'x', USER_EVENT_SIZE_MAX);
	n.payload = bytes_of(long_text, USER_EVENT_SIZE_MAX - 6);
	assert_null(user_event_validate(&n));
	n.selector = BYTES("a=b");
	assert_non_null(user_event_validate(&n));
}

static void the_largest_fits_the_smallest_datagram(void **state)
{
	struct user_event n = an_event("deploy"), back;
	struct buffer b;
	struct pack p;
	struct unpack u;
	(void)state;

	n.boot = UINT64_MAX;
	n.lamport_time = USER_EVENT_TIME_MAX;
	n.uid = n.age_ms = UINT32_MAX;
	n.wait_ms = QUERY_WAIT_MAX_MS;
	n.selector = BYTES("disk=ssd");
	n.payload = bytes_of(long_text, USER_EVENT_SIZE_MAX - 6 - 8);
	buffer_init(&b, 576 - SEAL_OVERHEAD - 1); /* packet_max at its lowest; the message's type */
	pack_init(&p, &b);
	user_event_encode(&p, &n);
	assert_int_equal(pack_end(&p), OK);
	unpack_init(&u, buffer_bytes(&b));
	user_event_decode(&u, &back);
	assert_true(unpack_done(&u));
	assert_true(bytes_equal(back.payload, n.payload));
	assert_int_equal(back.lamport_time, n.lamport_time);
	assert_int_equal(back.uid, n.uid);
	buffer_fini(&b);
}

/* As a hostile member could write it: our own writer refuses to. */
static void what_nobody_may_type_is_not_heard(void **state)
{
	struct buffer b;
	struct pack p;
	struct unpack u;
	struct user_event back;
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
	user_event_decode(&u, &back);
	assert_int_equal(unpack_err(&u), ERR_MALFORMED);
	buffer_fini(&b);
}

static void a_list_holds_when_each_of_it_does(void **state)
{
	const struct selector_node b = {
		.id = {{7}}, .name = "h1", .zone = "a", .labels = "disk=ssd,gpu=a100"};
	(void)state;

	assert_true(selector_matches_all(&b, BYTES("")));
	assert_true(selector_matches_all(&b, BYTES("disk=ssd,node=h1,role=worker")));
	assert_true(selector_matches_all(&b, BYTES("disk!=hdd,cpu!=arm")));
	assert_true(selector_matches_all(&b, BYTES("node=07000000-0000-0000-0000-000000000000")));
	assert_false(selector_matches_all(&b, BYTES("disk=ssd,zone!=a")));
	assert_false(selector_matches_all(&b, BYTES("cpu=arm")));
	assert_false(selector_matches_all(&b, BYTES("role=scheduler")));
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
