/* Log lines that have a member's id gain its name and journal fields. */
#include "net/node/log_names.h"
#include "test/unit/gossip/world.h"

#define ODD_NAME "a \"b\" %s"

struct fixture {
	struct world *world;
	struct outbox *from_core, *to_driver;
	struct id_text plain, odd;
};

static int setup(void **state)
{
	static struct fixture f;

	f = (struct fixture){world_open(2, 1), outbox_open(), outbox_open(), {""}, {""}};
	snprintf(f.world->node[0].facts.name, NAME_MAX_LEN + 1, "h1");
	snprintf(f.world->node[1].facts.name, NAME_MAX_LEN + 1, "%s", ODD_NAME);
	world_start(f.world, 0);
	world_start(f.world, 1);
	world_join(f.world, 1, 0);
	world_run(f.world, 5 * SECOND);
	f.plain = id_text(f.world->node[0].me.id);
	f.odd = id_text(f.world->node[1].me.id);
	*state = &f;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *f = *state;

	outbox_close(f->from_core);
	outbox_close(f->to_driver);
	world_close(f->world);
	return 0;
}

/* Forward the core's entry. It must gain `suffix`, and be about `member` unless that is NULL. */
static void expect(struct fixture *f, const char *suffix, const char *member)
{
	const struct effect *original = outbox_at(f->from_core, 0);
	char text[LOG_LINE_MAX], field[LOG_LINE_MAX];

	log_names_forward(f->world->node[0].swim, original, f->to_driver);
	const struct effect *entry = outbox_at(f->to_driver, 0);

	snprintf(text, sizeof(text), "%s%s", original->log.text, suffix);
	assert_string_equal(entry->log.text, text);
	assert_int_equal(entry->log.level, original->log.level);
	if (member == NULL) {
		assert_string_equal(entry->log.fields, original->log.fields);
	} else {
		snprintf(field, sizeof(field), "\nWITAN_MEMBER=%s\nWITAN_MEMBER_ID=", member);
		assert_non_null(strstr(entry->log.fields, field));
	}
	outbox_clear(f->from_core);
	outbox_clear(f->to_driver);
}

static void every_id_gains_a_name_and_the_first_is_the_subject(void **state)
{
	struct fixture *f = *state;

	outbox_log(f->from_core, LOG_LEVEL_WARN, "slow: id=%s; wait", f->plain.s);
	expect(f, " name=h1", "h1");
	outbox_log(f->from_core, LOG_LEVEL_INFO, "moved: to=%s from=%s", f->odd.s, f->plain.s);
	expect(f, " to_name=\"a \\\"b\\\" %s\" from_name=h1", ODD_NAME);
	outbox_log(f->from_core, LOG_LEVEL_INFO, "lost: id=%s name=h1", f->plain.s);
	expect(f, "", "h1");
}

static void other_ids_and_users_text_mention_no_member(void **state)
{
	struct fixture *f = *state;
	char text[100];

	outbox_log(f->from_core, LOG_LEVEL_INFO, "job started: job=%s", id_text(id_none).s);
	expect(f, "", NULL);
	outbox_log(f->from_core, LOG_LEVEL_INFO, "calendar run skipped: name=%s", f->plain.s);
	expect(f, "", NULL);
	snprintf(text, sizeof(text), "x\" id=%s \\", f->plain.s);
	outbox_log(f->from_core, LOG_LEVEL_INFO, "audit: what=%s text=\"%s\"", text, text);
	expect(f, "", NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(every_id_gains_a_name_and_the_first_is_the_subject,
						setup, teardown),
		cmocka_unit_test_setup_teardown(other_ids_and_users_text_mention_no_member, setup,
						teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
