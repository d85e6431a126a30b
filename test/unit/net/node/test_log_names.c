/* Log lines that have a member's id gain its name and journal fields. */
#include "net/node/log_names.h"
#include "test/unit/gossip/world.h"

#define ODD_NAME "a \"b\" %s"

struct fixture {
	struct world *world;
	struct outbox *from_core, *to_driver;
	struct id_text plain, odd;
	struct log_names names;
};

static int setup(void **state)
{
	static struct fixture f;

	f = (struct fixture){
		.world = world_open(2, 1), .from_core = outbox_open(), .to_driver = outbox_open()};
	snprintf(f.world->node[0].facts.name, NAME_MAX_LEN + 1, "h1");
	snprintf(f.world->node[1].facts.name, NAME_MAX_LEN + 1, "%s", ODD_NAME);
	world_start(f.world, 0);
	world_start(f.world, 1);
	world_join(f.world, 1, 0);
	world_run(f.world, 5 * SECOND);
	f.plain = id_text(f.world->node[0].me.id);
	f.odd = id_text(f.world->node[1].me.id);
	f.names.view = f.world->node[0].swim;
	*state = &f;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *f = *state;

	outbox_close(f->from_core);
	outbox_close(f->to_driver);
	log_names_fini(&f->names);
	world_close(f->world);
	return 0;
}

/* Forward the core's entry. It must gain `suffix`, and be about `member` unless that is NULL. */
static void expect(struct fixture *f, const char *suffix, const char *member)
{
	const struct effect *original = outbox_at(f->from_core, 0);
	char text[LOG_LINE_MAX], field[LOG_LINE_MAX];

	log_names_forward(&f->names, original, f->to_driver);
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

/* Complete a handshake with a node that gossip has not mentioned. */
static struct id connect_peer(struct fixture *f, uint32_t number, const char *name)
{
	struct hello sent = {0}, received;
	AUTO_BUFFER encoded = BUFFER_INIT(CHANNEL_HANDSHAKE_MAX);

	put_u64(sent.key, number);
	snprintf(sent.name, sizeof(sent.name), "%s", name);
	assert_int_equal(hello_encode(&sent, &encoded), OK);
	assert_int_equal(hello_decode(buffer_bytes(&encoded), &received), OK);
	log_names_add_peer(&f->names, &received);
	return received.id;
}

static void expect_director_line(struct fixture *f, struct id id, const char *prefix,
				 const char *expected)
{
	char text[LOG_LINE_MAX];

	snprintf(text, sizeof(text), "%s%s epoch=2", prefix, id_text(id).s);
	outbox_log_event_text(f->from_core, LOG_LEVEL_INFO, LOG_EVENT_DIRECTOR,
			      log_subject_named(id, ""), text);
	log_names_forward(&f->names, outbox_at(f->from_core, 0), f->to_driver);
	const struct effect *entry = outbox_at(f->to_driver, 0);

	assert_string_equal(entry->log.text, expected);
	assert_non_null(strstr(entry->log.fields, "WITAN_KIND=director\n"));
	assert_non_null(strstr(entry->log.fields, "\nWITAN_MEMBER=h 9\nWITAN_MEMBER_ID="));
	outbox_clear(f->from_core);
	outbox_clear(f->to_driver);
}

static void connected_peer_is_named_before_gossip_knows_it(void **state)
{
	struct fixture *f = *state;
	const struct id id = connect_peer(f, 1, "h 9");

	outbox_log(f->from_core, LOG_LEVEL_INFO, "leadership moved: to=%s", id_text(id).s);
	expect(f, " to_name=\"h 9\"", "h 9");
	expect_director_line(f, id, "director is ", "director is h 9 epoch=2");
	expect_director_line(f, id, "moved: director=", "moved: director=\"h 9\" epoch=2");
}

static void peers_names_are_printable_and_limited_in_number(void **state)
{
	struct fixture *f = *state;
	const struct id first = connect_peer(f, 0, "a\nb"), second = connect_peer(f, 1, "second");

	assert_string_equal(log_names_subject(&f->names, first).name, "a?b");
	for (uint32_t i = 2; i <= LOG_NAMES_PEERS_MAX; i++)
		connect_peer(f, i, "later");
	assert_null(log_names_subject(&f->names, first).name);
	assert_string_equal(log_names_subject(&f->names, second).name, "second");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(every_id_gains_a_name_and_the_first_is_the_subject,
						setup, teardown),
		cmocka_unit_test_setup_teardown(other_ids_and_users_text_mention_no_member, setup,
						teardown),
		cmocka_unit_test_setup_teardown(connected_peer_is_named_before_gossip_knows_it,
						setup, teardown),
		cmocka_unit_test_setup_teardown(peers_names_are_printable_and_limited_in_number,
						setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
