/* Which subordinate ranges the launcher may use. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/base/rng.h"
#include "core/base/text.h"
#include "sched/worker/launcher/name_services.h"
#include "sched/worker/launcher/subordinate_ids.h"

#define ACCOUNTS 4u
#define LINES    6u
#define FIRST_ID 100000u
#define IDS      100u

struct line {
	uint32_t account;
	struct id_span ids;
};

static struct id_span random_span(struct rng *rng)
{
	return (struct id_span){FIRST_ID + (uint32_t)rng_below(rng, IDS),
				(uint32_t)rng_below(rng, 10)};
}

static bool contains(struct id_span span, uint32_t id)
{
	return id >= span.first && id < span.first + span.count;
}

static bool is_free_for(const struct subordinate_query *query, const struct line *lines,
			uint32_t id)
{
	for (uint32_t i = 0; i < LINES; i++)
		if (lines[i].account != query->uid && contains(lines[i].ids, id))
			return false;
	if (id < query->reserved.first || id > query->reserved.last)
		return false;
	return id != query->real_ids[0] && !contains(query->isolated, id);
}

static void range_is_used_exactly_if_all_its_ids_are_free(void **state)
{
	uint32_t used = 0, refused = 0;
	struct rng rng;

	(void)state;
	rng_init(&rng, 1);
	for (uint32_t round = 0; round < 20000; round++) {
		struct line lines[LINES];
		char text[256] = "";

		for (uint32_t i = 0; i < LINES; i++) {
			lines[i] = (struct line){(uint32_t)rng_below(&rng, ACCOUNTS),
						 random_span(&rng)};
			text_append(text, sizeof(text), "%s%u:%u:%u\n",
				    rng_below(&rng, 2) ? "user" : "", lines[i].account,
				    lines[i].ids.first, lines[i].ids.count);
		}
		const uint32_t real_id = random_span(&rng).first;
		const uint32_t first = FIRST_ID + (uint32_t)rng_below(&rng, 20);
		const struct subordinate_query query = {
			.account = "user1",
			.uid = 1,
			.ranges = bytes_str(text),
			.real_ids = &real_id,
			.real_count = 1,
			.isolated = random_span(&rng),
			.reserved = {RESERVED_IDS_LISTED, first, first + 80}};
		struct subordinate_range range;
		const bool is_used = subordinate_ids_find(&query, &range) == NULL;
		bool is_free = true;

		for (uint32_t id = range.ids.first; contains(range.ids, id); id++)
			is_free = is_free && is_free_for(&query, lines, id);
		assert_int_equal(is_used, is_free);
		used += is_used && range.ids.count > 0;
		refused += !is_used;
	}
	assert_true(used > 1000 && refused > 1000);
}

static void ids_that_systemd_allocates_need_the_setting(void **state)
{
	struct subordinate_query query = {
		.account = "a", .ranges = BYTES("a:65519:9"), .reserved.kind = RESERVED_IDS_AUTO};
	struct subordinate_range range;

	(void)state;
	assert_non_null(subordinate_ids_find(&query, &range));
	query.reserved = (struct reserved_ids){RESERVED_IDS_LISTED, 60000, 70000};
	assert_null(subordinate_ids_find(&query, &range));
}

static void nsswitch_names_each_other_source(void **state)
{
	static const struct {
		const char *text, *directory, *subid;
	} cases[] = {
		{"passwd: files systemd\ngroup: compat\nhosts: dns\nshadow: sss", "", ""},
		{" # passwd: sss\n#subid: sss\nsubid: files # local", "", ""},
		{"group: files [SUCCESS=merge NOTFOUND=continue] systemd\r\n", "", ""},
		{"passwd: sss files systemd", "sss", ""},
		{"\tpasswd :files[NOTFOUND=continue]ldap", "ldap", ""},
		{"PASSWD files winbind", "winbind", ""},
		{"passwd: files # ldap", "ldap", ""},
		{"passwd: nis\npasswd: files", "nis", ""},
		{"initgroups: sss", "sss", ""},
		{"subid:\tsss", "", "sss"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const struct name_services services = name_services_parse(bytes_str(cases[i].text));

		if (!bytes_equal(services.directory, bytes_str(cases[i].directory)) ||
		    !bytes_equal(services.subid, bytes_str(cases[i].subid)))
			fail_msg("%s", cases[i].text);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(range_is_used_exactly_if_all_its_ids_are_free),
		cmocka_unit_test(ids_that_systemd_allocates_need_the_setting),
		cmocka_unit_test(nsswitch_names_each_other_source),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
