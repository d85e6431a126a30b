/* Who follows an attempt's output. */
#include "sched/shared/proto/messages/output_protocol.h"
#include "sched/worker/output_server.h"
#include "test/unit/sched/worker_world.h"

/* --- output --- */

static void ask_output(struct world *w, uint8_t number, uint64_t from, uint64_t wait_ms)
{
	struct buffer arguments;
	struct pack p;

	buffer_init(&arguments, 256);
	pack_init(&p, &arguments);
	pack_array(&p, 9);
	pack_id(&p, job(number).job);
	pack_u64(&p, 0);
	pack_u64(&p, 1);
	pack_u64(&p, from);
	pack_u64(&p, 0);
	pack_u64(&p, wait_ms);
	pack_u64(&p, 0);
	pack_u64(&p, 4096);
	pack_u64(&p, 4096);
	SAY(w, bert, FRAME_REQUEST, rpc_request_encode,
	    &(struct rpc_request){
		    .method = RPC_OUTPUT, .node = self, .arguments = buffer_bytes(&arguments)});
	buffer_fini(&arguments);
}

struct output {
	uint8_t code;
	bool eof;
	uint64_t total;
	struct bytes out;
};

static bool answered(struct world *w, struct output *out)
{
	const struct said *s = last_post(w, FRAME_RESPONSE);
	struct rpc_response a;
	struct unpack u;

	if (s == NULL)
		return false;
	must(s->request == 5);
	must(rpc_response_decode(buffer_bytes(&s->body), &a) == OK);
	out->code = a.code;
	if (a.code != EXIT_OK)
		return true;
	unpack_init(&u, a.body);
	must(unpack_array(&u, 5) >= 5);
	out->eof = unpack_bool(&u);
	out->total = unpack_u64(&u);
	unpack_u64(&u);
	out->out = unpack_bin(&u, OUTPUT_CHUNK_MAX);
	return true;
}

#define OUT_FILE   "spool/c8010000-0000-0000-0000-000000000000.0.1/out"
#define ERR_FILE   "spool/c8010000-0000-0000-0000-000000000000.0.1/err"
#define INDEX_FILE "spool/c8010000-0000-0000-0000-000000000000.0.1/out.index"

static void output_of_an_unknown_attempt_is_a_sentence(void **state)
{
	struct world *w = world_make();
	struct output out;

	(void)state;
	ask_output(w, 1, 0, 1000);
	assert_true(answered(w, &out));
	assert_int_equal(out.code, EXIT_ERROR);
	world_end(w);
}

static void a_follower_is_held_until_bytes_come(void **state)
{
	struct world *w = world_make();
	struct output out;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	ask_output(w, 1, 0, 20000);
	pass(w, SECOND);
	assert_false(answered(w, &out));
	child_writes(w, OUT_FILE, BYTES("ab"));
	assert_true(answered(w, &out));
	assert_false(out.eof);
	assert_true(bytes_equal(out.out, BYTES("ab")));
	assert_int_equal(out.total, 2);
	world_end(w);
}

static void a_follower_is_answered_when_its_patience_ends(void **state)
{
	struct world *w = world_make();
	struct output out;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	ask_output(w, 1, 0, 1000);
	pass(w, SECOND + SECOND / 10);
	assert_true(answered(w, &out));
	assert_false(out.eof);
	assert_int_equal(out.out.len, 0);
	world_end(w);
}

static void the_end_of_output_comes_with_the_end_of_the_attempt(void **state)
{
	struct world *w = world_make();
	struct output out;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	must(buffer_append(&file_make(w, OUT_FILE)->bytes, BYTES("abc")) == OK);
	ask_output(w, 1, 3, 20000);
	assert_false(answered(w, &out));
	child_exits(w, w->pid, 0);
	pass(w, 1000);
	assert_true(answered(w, &out));
	assert_true(out.eof);
	assert_int_equal(out.total, 3);
	world_end(w);
}

/* --- as this version asks --- */

static void ask(struct world *w, const struct output_request *question)
{
	struct output_request q = *question;
	struct buffer arguments;

	q.attempt = job(1);
	buffer_init(&arguments, 256);
	must(output_request_encode(&q, &arguments) == OK);
	SAY(w, bert, FRAME_REQUEST, rpc_request_encode,
	    &(struct rpc_request){
		    .method = RPC_OUTPUT, .node = self, .arguments = buffer_bytes(&arguments)});
	buffer_fini(&arguments);
}

/* The last answer, which lives in the world. */
static bool got(struct world *w, const struct output_request *question, struct output_chunk *out)
{
	const struct said *s = last_post(w, FRAME_RESPONSE);
	struct rpc_response a;

	if (s == NULL)
		return false;
	must(rpc_response_decode(buffer_bytes(&s->body), &a) == OK);
	return a.code == EXIT_OK && output_chunk_decode(a.body, question, out) == OK;
}

static void write_index(struct world *w, const struct output_index_header *head, uint64_t out,
			uint64_t err)
{
	struct buffer *file = &file_make(w, INDEX_FILE)->bytes;
	struct output_index_entry entry = {.wall_us = 1, .size = {out, err}};
	uint8_t bytes[OUTPUT_INDEX_HEADER_SIZE + OUTPUT_INDEX_ENTRY_SIZE];

	output_index_header_encode(head, bytes);
	output_index_entry_encode(&entry, bytes + OUTPUT_INDEX_HEADER_SIZE);
	buffer_clear(file);
	must(buffer_append(file, bytes_of(bytes, sizeof(bytes))) == OK);
}

static const struct output_request news = {
	.len = {1000, 1000}, .index_offset = OUTPUT_INDEX_HEADER_SIZE, .wait_ms = 20000};

static void what_has_no_place_in_the_order_yet_is_held_back(void **state)
{
	struct world *w = world_make();
	struct output_chunk piece;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	write_index(w, &(struct output_index_header){0}, 2, 0);
	must(buffer_append(&file_make(w, ERR_FILE)->bytes, BYTES("late")) == OK);
	child_writes(w, OUT_FILE, BYTES("abcd"));
	ask(w, &news);
	assert_true(got(w, &news, &piece));
	assert_true(bytes_equal(piece.body[STREAM_OUT], BYTES("ab")));
	assert_int_equal(piece.body[STREAM_ERR].len, 0);
	assert_int_equal(piece.index.len, OUTPUT_INDEX_ENTRY_SIZE);
	world_end(w);
}

static void a_cut_is_skipped_and_said(void **state)
{
	const struct output_index_header head = {.gaps = {{2, 6}}};
	struct output_request question = news;
	struct world *w = world_make();
	struct output_chunk piece;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	write_index(w, &head, 8, 0);
	child_writes(w, OUT_FILE, BYTES("ab\0\0\0\0gh"));
	ask(w, &question);
	assert_true(got(w, &question, &piece));
	assert_true(bytes_equal(piece.body[STREAM_OUT], BYTES("ab")));
	question.offset[STREAM_OUT] = 2;
	ask(w, &question);
	assert_true(got(w, &question, &piece));
	assert_int_equal(piece.offset[STREAM_OUT], 6);
	assert_true(bytes_equal(piece.body[STREAM_OUT], BYTES("gh")));
	world_end(w);
}

static void a_file_that_its_job_emptied_has_an_end(void **state)
{
	struct output_request question = news;
	struct world *w = world_make();
	struct output_chunk piece;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	file_make(w, ERR_FILE);
	child_writes(w, OUT_FILE, BYTES("abc"));
	child_exits(w, w->pid, 0);
	file_make(w, OUT_FILE)->bytes.len = 1;
	ask(w, &question);
	assert_true(got(w, &question, &piece));
	assert_true(bytes_equal(piece.body[STREAM_OUT], BYTES("a")));
	assert_false(piece.eof);
	question.offset[STREAM_OUT] = 1;
	ask(w, &question);
	assert_true(got(w, &question, &piece));
	assert_int_equal(piece.offset[STREAM_OUT], 3);
	assert_true(piece.eof);
	world_end(w);
}

static void output_that_was_removed_is_a_sentence(void **state)
{
	struct world *w = world_make();
	struct output out;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	child_writes(w, OUT_FILE, BYTES("abc"));
	child_exits(w, w->pid, 0);
	file_drop(w, OUT_FILE);
	ask(w, &news);
	assert_true(answered(w, &out));
	assert_int_equal(out.code, EXIT_ERROR);
	world_end(w);
}

static void a_crowd_of_readers_is_served_in_turn(void **state)
{
	struct world *w = world_make();
	uint32_t answers = 0;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	for (uint32_t i = 0; i < 3 * OUTPUT_READS_MAX; i++)
		ask(w, &news);
	child_writes(w, OUT_FILE, BYTES("abc"));
	for (uint32_t i = 0; i < w->posts; i++)
		answers += w->post[i].type == FRAME_RESPONSE;
	assert_int_equal(answers, 3 * OUTPUT_READS_MAX);
	world_end(w);
}

/* Else one who takes nothing would end the stream for all who read through that node. */
static void who_reads_through_a_crowded_stream_waits_for_it(void **state)
{
	struct world *w = world_make();
	struct event crowded = {.kind = EVENT_CONGESTED,
				.stream = {.conn = bert.b[0], .congested = true}};
	struct output_chunk piece;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	step(w, &crowded);
	ask(w, &news);
	child_writes(w, OUT_FILE, BYTES("abc"));
	pass(w, SECOND);
	assert_false(got(w, &news, &piece));
	crowded.stream.congested = false;
	step(w, &crowded);
	settle(w);
	assert_true(got(w, &news, &piece));
	assert_int_equal(piece.total[STREAM_OUT], 3);
	world_end(w);
}

static void queue_requests(struct output_server *server, uint32_t count, struct outbox *outbox)
{
	struct buffer arguments, body;

	buffer_init(&arguments, 256);
	buffer_init(&body, 512);
	assert_int_equal(
		output_request_encode(&(struct output_request){.attempt = job(1)}, &arguments), OK);
	const struct rpc_request request = {
		.method = RPC_OUTPUT, .node = self, .arguments = buffer_bytes(&arguments)};
	assert_int_equal(rpc_request_encode(&request, &body), OK);
	const struct event event = {.kind = EVENT_FRAME,
				    .frame = {.peer = {.id = bert, .link = 1},
					      .purpose = PURPOSE_RPC,
					      .body = buffer_bytes(&body)}};
	const size_t effects = outbox_count(outbox);

	for (uint32_t i = 0; i < count; i++) {
		assert_int_equal(outbox_count(outbox), effects);
		output_server_handle_request(server, &event, outbox);
	}
	buffer_fini(&arguments);
	buffer_fini(&body);
}

static void requests_over_the_limit_are_refused_until_others_leave(void **state)
{
	struct output_server server;
	struct outbox *outbox = outbox_open();
	uint64_t token = 0;

	(void)state;
	output_server_init(&server, &token);
	queue_requests(&server, OUTPUT_READERS_MAX + 1, outbox);
	assert_int_equal(outbox_count(outbox), 1);
	output_server_link_down(&server, &(struct peer){.link = 1});
	queue_requests(&server, OUTPUT_READERS_MAX, outbox);
	assert_int_equal(outbox_count(outbox), 1);
	output_server_fini(&server);
	outbox_close(outbox);
}

/* No read completes to cause another turn, so a skipped request would wait indefinitely. */
static void one_turn_rejects_every_request_for_missing_output(void **state)
{
	static struct output_server server;
	struct outbox *outbox = outbox_open();
	struct spool spool;
	uint64_t token = 0;

	(void)state;
	spool_init(&spool);
	output_server_init(&server, &token);
	queue_requests(&server, 8, outbox);
	output_server_turn(&server, SECOND, &spool, outbox);
	assert_int_equal(outbox_count(outbox), 8);
	output_server_fini(&server);
	spool_fini(&spool);
	outbox_close(outbox);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(requests_over_the_limit_are_refused_until_others_leave),
		cmocka_unit_test(one_turn_rejects_every_request_for_missing_output),
		cmocka_unit_test(output_of_an_unknown_attempt_is_a_sentence),
		cmocka_unit_test(a_follower_is_held_until_bytes_come),
		cmocka_unit_test(a_follower_is_answered_when_its_patience_ends),
		cmocka_unit_test(the_end_of_output_comes_with_the_end_of_the_attempt),
		cmocka_unit_test(what_has_no_place_in_the_order_yet_is_held_back),
		cmocka_unit_test(a_cut_is_skipped_and_said),
		cmocka_unit_test(a_file_that_its_job_emptied_has_an_end),
		cmocka_unit_test(output_that_was_removed_is_a_sentence),
		cmocka_unit_test(a_crowd_of_readers_is_served_in_turn),
		cmocka_unit_test(who_reads_through_a_crowded_stream_waits_for_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
