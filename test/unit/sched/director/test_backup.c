/* Tests for the director's backup sessions. */
#include "test/unit/sched/director_talk.h"

#include "sched/shared/api/backup.h"
#include "sched/shared/state/backup_file.h"

#define LARGE_JOB_COUNT 600u

static const struct backup_request first = {0};

static const struct heard_answer *call(struct world *w, uint32_t uid, struct backup_request request)
{
	struct buffer b;

	buffer_init(&b, 64);
	return answer_of(w, ask(w, RPC_BACKUP, uid, backup_request_encode(&request, &b), &b));
}

static struct backup_response fetch(struct world *w, struct backup_request *next)
{
	const struct heard_answer *a = call(w, 0, *next);
	struct backup_response chunk;

	assert_int_equal(a->code, EXIT_OK);
	assert_int_equal(backup_response_decode(bytes_of(a->body, a->len), &chunk), OK);
	*next = (struct backup_request){.session = chunk.session,
					.offset = next->offset + chunk.data.len};
	return chunk;
}

static struct state_key add_job(struct world *w, const char *key)
{
	return state_key_job(submitted_id(w, submit(w, (struct wanted){.key = key})));
}

static void backup_holds_the_state_at_its_start(void **state)
{
	struct world *w = world_open(100);
	struct state_key before = add_job(w, "before");
	struct backup_request next = first;
	struct backup_reader r;
	struct bytes value;

	(void)state;
	backup_reader_init(&r, world_store_key);
	assert_int_equal(backup_read(&r, fetch(w, &next).data), OK);
	struct state_key after = add_job(w, "after");
	assert_int_equal(backup_read(&r, fetch(w, &next).data), OK);
	assert_true(backup_reader_is_complete(&r));
	assert_int_equal(kv_get(r.map, state_key_bytes(&before), &value), OK);
	assert_int_equal(kv_get(r.map, state_key_bytes(&after), &value), ERR_NOT_FOUND);
	backup_reader_fini(&r);
	world_close(w);
}

static void listing_over_several_turns_leaves_all_rows_to_send(void **state)
{
	struct world *w = world_open(2 * LARGE_JOB_COUNT);
	struct backup_response chunk;
	char program[4000] = {0};
	struct backup_reader r;

	(void)state;
	memset(program, 'x', sizeof(program) - 1);
	for (uint32_t i = 0; i < LARGE_JOB_COUNT; i++)
		(void)submitted_id(w, submit(w, (struct wanted){.program = program}));
	backup_reader_init(&r, world_store_key);
	const struct heard_answer *a = call(w, 0, first);

	for (uint32_t turns = 0; !a->came && turns < LARGE_JOB_COUNT; turns++)
		world_pass(w, 1);
	assert_int_equal(a->code, EXIT_OK);
	assert_int_equal(backup_response_decode(bytes_of(a->body, a->len), &chunk), OK);
	assert_int_equal(backup_read(&r, chunk.data), OK);
	assert_true(r.rows_left >= LARGE_JOB_COUNT);
	backup_reader_fini(&r);
	world_close(w);
}

static void director_sends_nothing_until_leadership_is_confirmed(void **state)
{
	struct world *w = world_open(100);

	(void)state;
	w->fences_rest = true;
	const struct heard_answer *a = call(w, 0, first);
	assert_false(a->came);
	world_lead(w, 1);
	world_pump(w);
	assert_int_equal(a->code, EXIT_NO_DIRECTOR);
	world_close(w);
}

static void other_users_and_wrong_offsets_are_refused(void **state)
{
	struct world *w = world_open(100);
	struct backup_request next = first;

	(void)state;
	assert_int_equal(call(w, 1000, first)->code, EXIT_DENIED);
	assert_false(fetch(w, &next).is_last);
	assert_int_equal(call(w, 1000, next)->code, EXIT_DENIED);
	next.offset++;
	assert_int_equal(call(w, 0, next)->code, EXIT_NO_DIRECTOR);
	world_close(w);
}

static void sessions_are_limited_and_expire(void **state)
{
	struct world *w = world_open(100);
	struct backup_request next;

	(void)state;
	for (uint32_t i = 0; i < BACKUPS_MAX; i++) {
		next = first;
		fetch(w, &next);
	}
	assert_int_equal(call(w, 0, first)->code, EXIT_NO_DIRECTOR);
	world_pass(w, BACKUP_IDLE_MS * UINT64_C(1000) + SECOND);
	assert_int_equal(call(w, 0, next)->code, EXIT_NO_DIRECTOR);
	next = first;
	fetch(w, &next);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(backup_holds_the_state_at_its_start),
		cmocka_unit_test(listing_over_several_turns_leaves_all_rows_to_send),
		cmocka_unit_test(director_sends_nothing_until_leadership_is_confirmed),
		cmocka_unit_test(other_users_and_wrong_offsets_are_refused),
		cmocka_unit_test(sessions_are_limited_and_expire),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
