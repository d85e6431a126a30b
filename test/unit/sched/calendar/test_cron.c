#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/base/rng.h"
#include "core/base/text.h"
#include "sched/shared/calendar/civil.h"
#include "sched/shared/calendar/cron.h"

#define NOW INT64_C(1797500000) /* December 2026 */

static struct time_zone zone_of(const char *name)
{
	static uint8_t text[1u << 16];
	char path[256];
	struct time_zone z;
	FILE *f;
	size_t len;

	snprintf(path, sizeof(path), "/usr/share/zoneinfo/%s", name);
	f = fopen(path, "re");
	if (!f)
		fail_msg("%s: is tzdata installed?", path);
	len = fread(text, 1, sizeof(text), f);
	(void)fclose(f);
	assert_int_equal(timezone_parse(bytes_of(text, len), NOW, &z), OK);
	return z;
}

static int64_t seconds(const char *utc)
{
	uint64_t us;

	assert_int_equal(text_to_time(utc, &us), OK);
	return (int64_t)(us / 1000000);
}

static struct cron cron_of(const char *text)
{
	char why[CRON_ERROR_MAX] = "";
	struct cron c;

	if (cron_parse(text, &c, why) != OK)
		fail_msg("%s: %s", text, why);
	return c;
}

static void what_is_no_time_is_refused_with_a_sentence(void **state)
{
	static const char fields[] = "expected five fields (minute hour day month weekday), six "
				     "with seconds first, or an alias such as @daily";
	static const struct {
		const char *text, *why;
	} wrong[] = {
		{"", fields},
		{"* * * *", fields},
		{"* * * * * * *", fields},
		{"@reboot", fields},
		{"60 * * * *",
		 "`60` is not a valid minute: expected 0 to 59, optionally with `-`, `,` or `/`"},
		{"* 5-3 * * *",
		 "`5-3` is not a valid hour: expected 0 to 23, optionally with `-`, `,` or `/`"},
		{"* * 0 * *",
		 "`0` is not a valid day: expected 1 to 31, optionally with `-`, `,` or `/`"},
		{"* * * jux *", "`jux` is not a valid month: expected 1 to 12 or a name, "
				"optionally with `-`, `,` or `/`"},
		{"* * * * mon#1", "`mon#1` is not a valid weekday: expected 0 to 7 or a name, "
				  "optionally with `-`, `,` or `/`"},
		{"*/0 * * * *",
		 "`*/0` is not a valid minute: expected 0 to 59, optionally with `-`, `,` or `/`"},
		{"1, * * * *",
		 "`1,` is not a valid minute: expected 0 to 59, optionally with `-`, `,` or `/`"},
		{"0 0 31 2 *", "the day and month never match a real date"},
	};
	char why[CRON_ERROR_MAX];
	struct cron c;

	(void)state;
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		assert_int_equal(cron_parse(wrong[i].text, &c, why), ERR_USAGE);
		assert_string_equal(why, wrong[i].why);
	}
}

static const struct {
	const char *zone, *cron, *after, *next;
} table[] = {
	/* the words */
	{"UTC", "*/5 * * * *", "2026-12-17T09:35:00Z", "2026-12-17T09:40:00Z"},
	{"UTC", "*/5 * * * *", "2026-12-31T23:56:00Z", "2027-01-01T00:00:00Z"},
	{"UTC", "*/5 * * * * *", "2026-12-17T09:35:03Z", "2026-12-17T09:35:05Z"},
	{"UTC", "@daily", "2026-02-28T00:00:00Z", "2026-03-01T00:00:00Z"},
	{"UTC", "0 0 29 feb *", "2026-01-01T00:00:00Z", "2028-02-29T00:00:00Z"},
	{"UTC", "0 12 * * mon-fri", "2026-12-18T12:00:00Z", "2026-12-21T12:00:00Z"},
	{"UTC", "0 12 * * 7", "2026-12-17T00:00:00Z", "2026-12-20T12:00:00Z"},
	{"UTC", "0 0 13 * fri", "2026-12-12T00:00:00Z", "2026-12-13T00:00:00Z"},
	{"UTC", "0 0 */2 * fri", "2026-12-17T00:00:00Z", "2026-12-25T00:00:00Z"},
	{"UTC", "7/20 3,5-6 * * *", "2026-12-17T03:47:00Z", "2026-12-17T05:07:00Z"},
	/* Berlin: 2:00 becomes 3:00 on March 28 2027 (1:00 UTC), 3:00 becomes 2:00 on October 31 (1:00 UTC) */
	{"Europe/Berlin", "30 2 * * *", "2026-12-17T12:00:00Z", "2026-12-18T01:30:00Z"},
	{"Europe/Berlin", "30 2 * * *", "2027-03-27T01:30:00Z", "2027-03-28T01:00:00Z"},
	{"Europe/Berlin", "30 2 * * *", "2027-03-28T01:00:00Z", "2027-03-29T00:30:00Z"},
	{"Europe/Berlin", "*/10 2 * * *", "2027-03-27T01:50:00Z", "2027-03-28T01:00:00Z"},
	{"Europe/Berlin", "*/10 2 * * *", "2027-03-28T01:00:00Z", "2027-03-29T00:00:00Z"},
	{"Europe/Berlin", "0 3 * * *", "2027-03-27T02:00:00Z", "2027-03-28T01:00:00Z"},
	{"Europe/Berlin", "*/20 * * * *", "2027-03-28T00:40:00Z", "2027-03-28T01:00:00Z"},
	{"Europe/Berlin", "30 2 * * *", "2027-10-30T00:30:00Z", "2027-10-31T00:30:00Z"},
	{"Europe/Berlin", "30 2 * * *", "2027-10-31T00:30:00Z", "2027-11-01T01:30:00Z"},
	{"Europe/Berlin", "0 3 * * *", "2027-10-30T01:00:00Z", "2027-10-31T02:00:00Z"},
	{"Europe/Berlin", "*/20 * * * *", "2027-10-31T00:40:00Z", "2027-10-31T01:00:00Z"},
	{"Europe/Berlin", "*/20 * * * *", "2027-10-31T01:00:00Z", "2027-10-31T01:20:00Z"},
	/* by the rule alone, behind what the file lists */
	{"Europe/Berlin", "30 2 * * *", "2060-03-27T01:30:00Z", "2060-03-28T01:00:00Z"},
	/* an hour that begins a day is left out, and half an hour that ends one comes twice */
	{"Atlantic/Azores", "0 0 * * *", "2027-03-27T01:00:00Z", "2027-03-28T01:00:00Z"},
	{"Atlantic/Azores", "30 0 * * *", "2027-03-27T01:30:00Z", "2027-03-28T01:00:00Z"},
	{"Australia/Lord_Howe", "45 1 * * *", "2027-04-02T14:45:00Z", "2027-04-03T14:45:00Z"},
	{"Australia/Lord_Howe", "45 1 * * *", "2027-04-03T14:45:00Z", "2027-04-04T15:15:00Z"},
	{"America/New_York", "30 1 * * *", "2026-10-31T05:30:00Z", "2026-11-01T05:30:00Z"},
	{"America/New_York", "30 1 * * *", "2026-11-01T05:30:00Z", "2026-11-02T06:30:00Z"},
	{"Asia/Kolkata", "0 0 * * *", "2026-12-17T12:00:00Z", "2026-12-17T18:30:00Z"},
};

static void the_next_time_is_by_the_clock_of_the_place(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(table) / sizeof(*table); i++) {
		struct time_zone z = zone_of(table[i].zone);
		struct cron c = cron_of(table[i].cron);
		int64_t next = cron_next(&c, &z, seconds(table[i].after));

		if (next != seconds(table[i].next))
			fail_msg("%s %s after %s: %s", table[i].zone, table[i].cron, table[i].after,
				 text_time((uint64_t)next * 1000000).s);
	}
}

/* Whatever is asked from, the answer is the first of those that come one after the other. */
static void no_time_depends_on_where_one_looks_from(void **state)
{
	static const char *const crons[] = {"30 2 * * *", "*/7 1-3 * * *", "0 */2 * * *",
					    "13 * * * *"};
	static const char *const zones[] = {"Europe/Berlin", "Australia/Lord_Howe",
					    "Africa/Casablanca", "America/Havana"};
	struct rng rng;

	(void)state;
	rng_init(&rng, 4);
	for (size_t k = 0; k < 4; k++)
		for (size_t i = 0; i < 4; i++) {
			struct time_zone z = zone_of(zones[k]);
			struct cron c = cron_of(crons[i]);
			int64_t at = NOW, next;

			while (at < NOW + 400 * DAY_SECONDS) {
				next = cron_next(&c, &z, at);
				assert_true(next > at);
				for (int n = 0; n < 4; n++) {
					int64_t from = at + (int64_t)rng_below(
								    &rng, (uint64_t)(next - at));
					assert_int_equal(cron_next(&c, &z, from), next);
				}
				at = next;
			}
			assert_int_equal(cron_last(&c, &z, cron_next(&c, &z, NOW), at), at);
			assert_int_equal(cron_last(&c, &z, cron_next(&c, &z, NOW), at + 59), at);
		}
}

/* The C library reads the same files. */
static void every_zone_is_as_the_c_library_has_it(void **state)
{
	FILE *list = fopen("/usr/share/zoneinfo/zone1970.tab", "re");
	char line[512], name[64];
	uint32_t zones = 0;
	struct rng rng;

	(void)state;
	assert_non_null(list);
	rng_init(&rng, 1);
	while (fgets(line, sizeof(line), list)) {
		struct time_zone z, again;
		struct buffer b;
		struct unpack u;
		struct pack p;

		if (line[0] == '#' || sscanf(line, "%*s %*s %63s", name) != 1)
			continue;
		z = zone_of(name);
		setenv("TZ", name, 1);
		tzset();
		zones++;
		buffer_init(&b, 1u << 16);
		pack_init(&p, &b);
		timezone_encode(&p, &z);
		unpack_init(&u, buffer_bytes(&b));
		timezone_decode(&u, &again);
		assert_true(unpack_done(&u));
		assert_memory_equal(&z, &again, sizeof(z));
		buffer_fini(&b);
		for (int i = 0; i < 300; i++) {
			time_t at = NOW + (time_t)rng_below(&rng, UINT64_C(50) * 365 * DAY_SECONDS);
			struct tz_span s = timezone_span(&z, at), next = timezone_span(&z, s.until);
			struct tm tm;

			assert_non_null(localtime_r(&at, &tm));
			if (tm.tm_gmtoff != s.offset)
				fail_msg("%s at %lld: %ld, not %d", name, (long long)at,
					 tm.tm_gmtoff, s.offset);
			assert_true(s.from <= at && at < s.until);
			if (s.until != INT64_MAX) {
				assert_int_equal(next.from, s.until);
				assert_int_equal(next.previous_offset, s.offset);
			}
		}
	}
	(void)fclose(list);
	assert_true(zones > 200);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_no_time_is_refused_with_a_sentence),
		cmocka_unit_test(the_next_time_is_by_the_clock_of_the_place),
		cmocka_unit_test(no_time_depends_on_where_one_looks_from),
		cmocka_unit_test(every_zone_is_as_the_c_library_has_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
