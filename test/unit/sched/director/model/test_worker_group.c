#include "test/unit/sched/crew_world.h"

#include "core/base/pack.h"

static enum err row(const char *members, enum group_policy policy, struct buffer *out)
{
	buffer_init(out, JOB_TEXT_MAX);
	return group_members_encode(members, policy, out);
}

/* `name:priority` again and again. */
static const char *members(const char *text, enum group_policy policy)
{
	static char out[256];
	struct buffer b;
	struct unpack u;
	size_t at = 0;

	assert_int_equal(row(text, policy, &b), OK);
	unpack_init(&u, buffer_bytes(&b));
	out[0] = '\0';
	for (uint32_t n = unpack_array(&u, 0); n > 0; n -= 2) {
		struct bytes name = unpack_text(&u, NAME_MAX_LEN);

		at += (size_t)snprintf(out + at, sizeof(out) - at, "%.*s:%u ", (int)name.len,
				       (const char *)name.data, unpack_u32(&u));
	}
	buffer_fini(&b);
	return out;
}

static void what_names_no_member_is_refused(void **state)
{
	static const char *const wrong[] = {":5", "a:", "a:x", "a:-1", "a:99999999999", "a:1:2"};
	char many[2 * GROUP_MEMBERS_MAX + 3];
	struct buffer b;

	(void)state;
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		assert_int_equal(row(wrong[i], POLICY_ROUND_ROBIN, &b), ERR_MALFORMED);
		buffer_fini(&b);
	}
	for (size_t i = 0; i < sizeof(many) - 1; i += 2)
		memcpy(many + i, "a,", 2);
	many[sizeof(many) - 1] = '\0';
	assert_int_equal(row(many, POLICY_ROUND_ROBIN, &b), ERR_TOO_BIG);
	buffer_fini(&b);
}

static void priorities_fall_along_the_list_only_where_they_are_fixed(void **state)
{
	(void)state;
	assert_string_equal(members("a,b:10,c:5", POLICY_ROUND_ROBIN), "a:0 b:10 c:5 ");
	assert_string_equal(members("a,b,c", POLICY_FIXED_PRIORITY), "a:3 b:2 c:1 ");
	assert_string_equal(members("a:10,b,c:10,d", POLICY_FIXED_PRIORITY), "a:10 b:9 c:10 d:9 ");
	assert_string_equal(members("a:1,b,c", POLICY_FIXED_PRIORITY), "a:1 b:0 c:0 ");
	assert_string_equal(members("", POLICY_FIXED_PRIORITY), "");
}

static void names_and_rows_without_sense_are_refused_in_words(void **state)
{
	struct group_record some = {.members = BYTES("\x92\xa1x\x00")}, both = some, any = {0};
	char longer[NAME_MAX_LEN + 2];

	(void)state;
	both.constraints = on("a=b");
	memset(longer, 'x', sizeof(longer) - 1);
	longer[sizeof(longer) - 1] = '\0';
	assert_non_null(group_record_validate("", &any));
	assert_non_null(group_record_validate("a b", &any));
	assert_non_null(group_record_validate("a/b", &any));
	assert_non_null(group_record_validate(longer, &any));
	assert_non_null(group_record_validate("all", &some));
	assert_non_null(group_record_validate("g", &both));
	assert_null(group_record_validate("all", &any));
	assert_null(group_record_validate("nightly-2.x_y", &some));
}

static void a_row_that_can_not_be_read_sets_nothing(void **state)
{
	static const struct {
		const char *at;
		size_t len;
	} wrong[] = {
		{"\x93\x00\x00\x90", 4},                 /* a field short */
		{"\x94\x7f\x00\x90\x90", 5},             /* no such policy */
		{"\x94\x00\x00\x90\x91\xa1x", 7},        /* no priority */
		{"\x94\x00\x00\x90\x92\xa0\x00", 7},     /* a member without a name */
		{"\x94\x00\x00\x90\x92\xa1x\x00\x00", 9} /* something behind it */
	};
	struct worker_table crew;

	(void)state;
	worker_table_init(&crew);
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		worker_group_set(&crew, "g", bytes_of(wrong[i].at, wrong[i].len));
		assert_null(worker_group_find(&crew, "g"));
	}
	worker_group_set(&crew, "g",
			 BYTES("\x95\x02\x03\x90\x92\xa1x\x00\xc0")); /* and one that is newer */
	assert_int_equal(worker_group_find(&crew, "g")->record.policy, POLICY_LEAST_LOADED);
	assert_int_equal(worker_group_find(&crew, "g")->record.max_active, 3);
	worker_table_fini(&crew);
}

static void a_group_lives_while_it_is_set_or_named(void **state)
{
	struct worker_table crew;
	struct worker_group *g;

	(void)state;
	worker_table_init(&crew);
	hand(&crew, 1, 1, "", "");
	assert_ptr_equal(worker_group_find(&crew, ""), worker_group_find(&crew, "all"));
	g = worker_group_ref(&crew, "g");
	assert_false(g->has_record);
	worker_group_refresh(&crew, g);
	assert_int_equal(g->member_count, 0); /* nobody is in a group that there is not */
	assert_ptr_equal(group(&crew, "g", POLICY_ROUND_ROBIN, "", "", 0), g);
	worker_group_refresh(&crew, g);
	assert_int_equal(g->member_count, 1);
	worker_group_set(&crew, "g", (struct bytes){0});
	assert_ptr_equal(worker_group_find(&crew, "g"), g);
	worker_group_unref(&crew, g);
	assert_null(worker_group_find(&crew, "g"));
	worker_group_set(&crew, "all", (struct bytes){0});
	assert_non_null(worker_group_find(&crew, "all"));
	for (char name[] = "c"; name[0] >= 'a'; name[0]--)
		group(&crew, name, POLICY_AFFINITY, "", "", 0);
	for (char name[] = "a"; name[0] <= 'c'; name[0]++)
		assert_string_equal(worker_group_find(&crew, name)->name, name);
	assert_int_equal(crew.group_count, 4);
	worker_table_fini(&crew);
}

static void who_gets_another_label_is_in_another_group(void **state)
{
	struct worker_table crew;
	struct worker_group *g;

	(void)state;
	worker_table_init(&crew);
	hand(&crew, 1, 1, "", "disk=ssd");
	hand(&crew, 2, 1, "", "disk=hdd");
	g = group(&crew, "fast", POLICY_ROUND_ROBIN, "", "disk=ssd", 0);
	assert_non_null(worker_group_find_member(&crew, g, crew.entries[0]));
	assert_null(worker_group_find_member(&crew, g, crew.entries[1]));
	hand(&crew, 2, 1, "", "disk=ssd");
	assert_non_null(worker_group_find_member(&crew, g, crew.entries[1]));
	hand(&crew, 1, 1, "", "");
	assert_null(worker_group_find_member(&crew, g, crew.entries[0]));
	worker_table_fini(&crew);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_names_no_member_is_refused),
		cmocka_unit_test(names_and_rows_without_sense_are_refused_in_words),
		cmocka_unit_test(a_row_that_can_not_be_read_sets_nothing),
		cmocka_unit_test(priorities_fall_along_the_list_only_where_they_are_fixed),
		cmocka_unit_test(a_group_lives_while_it_is_set_or_named),
		cmocka_unit_test(who_gets_another_label_is_in_another_group),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
