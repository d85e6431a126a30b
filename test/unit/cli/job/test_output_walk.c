/* Output on its whole way: a job that writes, the worker's followers, and who puts it together again. Whatever the order of
 * things, every byte comes once and in its place, but for what was cut out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/must.h"
#include "core/base/rng.h"
#include "core/proto/rpc.h"
#include "sched/shared/api/output_merge.h"
#include "sched/worker/output_server.h"

enum { SEEDS = 500, READS_UNDER_WAY = 64, BLOCK = 4096 };

struct reading {
	uint64_t token, at;
	uint32_t len;
	char file[FILE_NAME_MAX + 1];
};

struct world {
	struct rng rng;
	struct spool spool;
	struct spool_entry *one;
	struct output_server follow;
	struct outbox *outbox;
	uint64_t token, now_us, max;
	struct buffer file[STREAM_COUNT], index;
	struct output_index_writer end;
	struct output_index_header head;
	struct reading reading[READS_UNDER_WAY];
	uint32_t readings;
	struct output_merge weave;
	struct output_request ask[MERGE_WINDOW + 1];
	uint64_t request[MERGE_WINDOW + 1], next;
	struct buffer answer[64];
	uint64_t answers_to[64];
	uint32_t answers;
	uint64_t at[STREAM_COUNT];
	bool ended;
};

static const struct attempt attempt = {.job = {{1}}, .number = 1};

static uint8_t byte_at(uint32_t stream, uint64_t at)
{
	return (uint8_t)(1 + (at * 2654435761u >> 13 ^ at ^ stream * 77) % 255);
}

static void print(void *with, uint32_t stream, uint64_t wall_us, struct bytes b)
{
	struct world *w = with;

	(void)wall_us;
	for (size_t i = 0; i < b.len; i++)
		assert_int_equal(b.data[i], byte_at(stream, w->at[stream]++));
}

static void print_cut(void *with, uint32_t stream, uint64_t bytes)
{
	struct world *w = with;

	assert_true(w->at[stream] >= w->head.gaps[stream].from);
	w->at[stream] += bytes;
	assert_true(w->at[stream] <= w->head.gaps[stream].to);
}

/* As sched/worker/keeper/os/output_watch.c does it. */
static void look_at_it(struct world *w, bool last)
{
	uint64_t size[STREAM_COUNT] = {w->file[0].len, w->file[1].len};
	uint8_t entry[OUTPUT_INDEX_ENTRY_SIZE], head[OUTPUT_INDEX_HEADER_SIZE];

	if ((size[0] > w->end.last.size[0] || size[1] > w->end.last.size[1]) &&
	    !(last && w->end.count == 0)) {
		uint64_t at = output_index_record(&w->end, w->now_us, size);
		output_index_entry_encode(&w->end.last, entry);
		if (w->index.len < at + OUTPUT_INDEX_ENTRY_SIZE) {
			must(buffer_reserve(&w->index,
					    at + OUTPUT_INDEX_ENTRY_SIZE - w->index.len) != NULL);
			w->index.len = at + OUTPUT_INDEX_ENTRY_SIZE;
		}
		memcpy(w->index.data + at, entry, sizeof(entry));
		output_index_header_encode(&w->head, head);
		memcpy(w->index.data, head, sizeof(head));
	}
	for (uint32_t s = 0; s < STREAM_COUNT; s++) {
		struct output_gap *cut = &w->head.gaps[s];
		uint64_t kept = size[s] - (cut->to - cut->from);

		if (w->max == 0 || kept <= w->max + (last ? 0 : w->max / 8) + 2 * BLOCK)
			continue;
		cut->from = (w->max / 2 + BLOCK - 1) / BLOCK * BLOCK;
		cut->to = (size[s] - w->max / 2) / BLOCK * BLOCK;
		output_index_header_encode(&w->head, head);
		if (w->index.len < OUTPUT_INDEX_HEADER_SIZE) {
			must(buffer_reserve(&w->index, OUTPUT_INDEX_HEADER_SIZE) != NULL);
			w->index.len = OUTPUT_INDEX_HEADER_SIZE;
		}
		memcpy(w->index.data, head, sizeof(head));
		memset(w->file[s].data + cut->from, 0, cut->to - cut->from);
	}
}

static void writes(struct world *w)
{
	uint32_t s = (uint32_t)rng_below(&w->rng, 2);
	size_t len = (size_t)rng_below(&w->rng, rng_below(&w->rng, 3) ? 3000 : 200000);
	uint8_t *to = buffer_reserve(&w->file[s], len);

	if (to == NULL || w->ended)
		return;
	for (size_t i = 0; i < len; i++)
		to[i] = byte_at(s, w->file[s].len + i);
	w->file[s].len += len;
}

static void ends(struct world *w)
{
	if (w->ended)
		return;
	look_at_it(w, true);
	w->ended = true;
	w->one->state = rng_below(&w->rng, 2) ? SPOOL_ACKED : SPOOL_ENDED;
	w->one->out_size = w->file[0].len;
	w->one->err_size = w->file[1].len;
	w->one->ended_wall_us = w->now_us;
	output_server_notify(&w->follow, attempt);
}

static void does(struct world *w)
{
	for (size_t i = 0; i < outbox_count(w->outbox); i++) {
		const struct effect *f = outbox_at(w->outbox, i);

		if (f->kind == EFFECT_READ) {
			must(w->readings < READS_UNDER_WAY);
			struct reading *r = &w->reading[w->readings++];
			*r = (struct reading){f->disk.token, f->disk.offset, f->disk.len, ""};
			snprintf(r->file, sizeof(r->file), "%s", strrchr(f->disk.file, '/') + 1);
		} else if (f->kind == EFFECT_FRAME) {
			must(w->answers < 64);
			w->answers_to[w->answers] = f->frame.request_id;
			buffer_init(&w->answer[w->answers], FRAME_MAX);
			must(buffer_append(&w->answer[w->answers++], f->frame.body) == OK);
		}
	}
	outbox_clear(w->outbox);
}

static void read_one(struct world *w)
{
	if (w->readings == 0)
		return;
	struct reading r = w->reading[0];
	memmove(w->reading, w->reading + 1, --w->readings * sizeof(r));
	const struct buffer *from = strcmp(r.file, "out") == 0   ? &w->file[0]
				    : strcmp(r.file, "err") == 0 ? &w->file[1]
								 : &w->index;
	struct event e = {.kind = EVENT_READ, .now_us = w->now_us, .read.token = r.token};
	size_t len = r.at < from->len ? from->len - r.at : 0;
	len = len < r.len ? len : r.len;
	if (from->len == 0)
		e.read.err = ERR_NOT_FOUND;
	else
		e.read.body = bytes_of(from->data + (len ? r.at : 0), len);
	must(output_server_handle_read(&w->follow, &e, w->outbox));
	does(w);
}

static void asks(struct world *w)
{
	for (uint32_t i = 0; i <= MERGE_WINDOW; i++) {
		struct buffer packed, body;

		if (w->request[i] != 0)
			continue;
		if (!merge_next_request(&w->weave, w->ended ? 0 : 2000, &w->ask[i]))
			return;
		w->request[i] = ++w->next;
		buffer_init(&packed, 256);
		buffer_init(&body, 512);
		must(output_request_encode(&w->ask[i], &packed) == OK);
		must(rpc_request_encode(&(struct rpc_request){.method = RPC_OUTPUT,
							      .node = {{9}},
							      .arguments = buffer_bytes(&packed)},
					&body) == OK);
		output_server_handle_request(
			&w->follow,
			&(struct event){.kind = EVENT_FRAME,
					.now_us = w->now_us,
					.frame = {.peer = {.link = 1},
						  .type = FRAME_REQUEST,
						  .request_id = w->next,
						  .body = buffer_bytes(&body)}},
			w->outbox);
		buffer_fini(&packed);
		buffer_fini(&body);
		does(w);
	}
}

static void takes(struct world *w)
{
	const struct merge_sink printing = {w, print, print_cut};
	struct output_chunk piece;
	struct rpc_response a;

	if (w->answers == 0)
		return;
	uint64_t request = w->answers_to[0];
	struct buffer body = w->answer[0];
	w->answers--;
	memmove(w->answer, w->answer + 1, w->answers * sizeof(body));
	memmove(w->answers_to, w->answers_to + 1, w->answers * sizeof(request));
	for (uint32_t i = 0; i <= MERGE_WINDOW; i++)
		if (w->request[i] == request) {
			w->request[i] = 0;
			must(rpc_response_decode(buffer_bytes(&body), &a) == OK);
			assert_int_equal(a.code, EXIT_OK);
			must(output_chunk_decode(a.body, &w->ask[i], &piece) == OK);
			bool seeks = w->weave.seeking;
			if (rng_below(&w->rng, 30) == 0)
				merge_handle_failure(&w->weave, &w->ask[i]);
			else
				merge_handle_response(&w->weave, &w->ask[i], &piece, &printing);
			if (seeks && !w->weave.seeking)
				memcpy(w->at, w->weave.start_offset, sizeof(w->at));
		}
	buffer_fini(&body);
}

static void walk(uint64_t seed)
{
	struct merge_start from = {.tail_bytes = UINT64_MAX};
	bool wants[STREAM_COUNT] = {true, true};
	struct world *w = calloc(1, sizeof(*w));

	must(w != NULL);
	rng_init(&w->rng, seed);
	w->now_us = 1000000;
	w->max = rng_below(&w->rng, 3) ? UINT64_C(16384) << rng_below(&w->rng, 6) : 0;
	for (uint32_t s = 0; s < STREAM_COUNT; s++)
		buffer_init(&w->file[s], 8u << 20);
	buffer_init(&w->index, 8u << 20);
	spool_init(&w->spool);
	w->one = spool_add(&w->spool, attempt);
	w->one->state = SPOOL_RUNNING;
	output_server_init(&w->follow, &w->token);
	w->outbox = outbox_open();
	if (rng_below(&w->rng, 3) == 0)
		from.tail_bytes = rng_below(&w->rng, 300000);
	else if (rng_below(&w->rng, 3) == 0)
		from.since_us = 1000000 + rng_below(&w->rng, 3000000);
	if (rng_below(&w->rng, 3) == 0)
		wants[rng_below(&w->rng, 2)] = false;
	merge_init(&w->weave, attempt, &from, wants[0], wants[1]);
	uint64_t steps = rng_below(&w->rng, 300);
	uint32_t i = 0;
	for (; i < 6000 && !w->weave.eof; i++) {
		if (i == steps)
			ends(w);
		if (rng_below(&w->rng, 500) == 0) { /* the reader's node was started again */
			memset(w->request, 0, sizeof(w->request));
			merge_reset_requests(&w->weave);
		}
		switch (rng_below(&w->rng, 8)) {
		case 0:
			writes(w);
			break;
		case 1:
			if (!w->ended)
				look_at_it(w, false);
			output_server_notify(&w->follow, attempt);
			break;
		case 2:
		case 3:
			read_one(w);
			break;
		case 4:
			takes(w);
			break;
		case 5:
			asks(w);
			break;
		default:
			w->now_us += rng_below(&w->rng, 20000);
			output_server_turn(&w->follow, w->now_us, &w->spool, w->outbox);
			does(w);
		}
	}
	assert_true(w->weave.eof);
	for (uint32_t s = 0; s < STREAM_COUNT; s++)
		if (wants[s])
			assert_int_equal(w->at[s], w->file[s].len);
	while (w->answers > 0)
		buffer_fini(&w->answer[--w->answers]);
	merge_fini(&w->weave);
	output_server_fini(&w->follow);
	spool_fini(&w->spool);
	outbox_close(w->outbox);
	buffer_fini(&w->index);
	buffer_fini(&w->file[0]);
	buffer_fini(&w->file[1]);
	free(w);
}

static void every_byte_comes_once_and_in_its_place(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		walk(seed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_byte_comes_once_and_in_its_place)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
