/* The worker under everything at once: its keeper dies or is slow, the agent is killed, the disk is full or late, directors
 * change. No attempt begins twice, and at last every one that was ordered has an end that was told. */
#include "core/base/rng.h"
#include "test/unit/sched/worker_world.h"

enum { STEPS = 400, SEEDS = 1000, ATTEMPTS = 40 };

struct walk {
	struct world *w;
	struct rng rng;
	uint64_t term;
	uint8_t begun[ATTEMPTS + 1];
	bool over[ATTEMPTS + 1];
	uint8_t count;
	bool deaf; /* nobody answers */
	bool heard[ATTEMPTS + 1];
	int code[ATTEMPTS + 1];             /* with which it ended by itself; -1: it did not */
	uint32_t life, given[ATTEMPTS + 1]; /* the agent's, and to which one it was given */
	uint64_t serial;                    /* of the last ATTACH that anna has read */
};

static void look(struct walk *k)
{
	struct world *w = k->w;

	for (unsigned n = 1; n <= k->count; n++) {
		char name[200];

		if (w->begun[n] > k->begun[n] && w->files < FILES_MAX - 8) {
			snprintf(name, sizeof(name),
				 "spool/c8%02x0000-0000-0000-0000-000000000000.0.1/out", n);
			file_make(w, name);
		}
		k->begun[n] = w->begun[n];
		assert_true(k->begun[n] <= 1);
	}
}

static void order(struct walk *k, uint8_t n)
{
	SAY(k->w, anna, FRAME_ASSIGNMENT, assignment_encode,
	    &(struct assignment){.fence = fence_of(k->term),
				 .serial = k->serial,
				 .attempt = job(n),
				 .on_lost = n % 2 ? ON_LOST_RESTART : ON_LOST_FAIL,
				 .command = BYTES("\x91\xa4true"),
				 .env = BYTES("\x91\xa3"
					      "A=1")});
}

static void compare(struct walk *k, struct bytes body)
{
	static struct attach_request a;

	must(attach_request_decode(body, &a) == OK);
	k->serial = a.serial;
	SAY(k->w, anna, FRAME_ATTACH_RESPONSE, attach_response_encode,
	    &(struct attach_response){.fence = fence_of(k->term),
				      .serial = a.serial,
				      .accepted = true,
				      .registered = true,
				      .lease_ms = LEASE_MS});
	for (uint8_t n = 1; n <= k->count; n++) {
		bool held = false;

		for (uint32_t i = 0; i < a.held_count; i++)
			held = held || attempt_equal(a.held[i].attempt, job(n));
		if (k->over[n] && held) {
			say_reported(k->w, anna, k->term, n);
			say_end(k->w, anna, k->term, n);
		}
		if (k->over[n])
			continue;
		if (held) {
			k->heard[n] = true;
		} else if (k->heard[n] || k->given[n] != k->life) {
			assert_false(k->w->alive[n]); /* it is taken for lost */
			k->over[n] = true;
		} else {
			order(k, n);
		}
	}
}

/* What anna says to all that came. */
static void direct(struct walk *k)
{
	struct world *w = k->w;
	struct said post[POSTS_MAX];
	uint32_t count = w->posts;

	memcpy(post, w->post, sizeof(post));
	w->posts = 0;
	for (uint32_t i = 0; i < count; i++) {
		struct bytes body = buffer_bytes(&post[i].body);
		struct lease_request ask;
		struct attempt_report r;

		if (k->deaf || !id_equal(post[i].to, anna)) {
			;
		} else if (post[i].type == FRAME_ATTACH) {
			compare(k, body);
		} else if (post[i].type == FRAME_LEASE_REQUEST) {
			must(lease_request_decode(body, &ask) == OK);
			SAY(w, anna, FRAME_LEASE_GRANT, lease_grant_encode,
			    &(struct lease_grant){.fence = fence_of(k->term),
						  .sent_us = ask.sent_us,
						  .lease_ms = LEASE_MS});
		} else if (post[i].type == FRAME_REPORT) {
			must(attempt_report_decode(body, &r) == OK);
			uint8_t n = r.attempt.job.b[1];
			k->heard[n] = k->heard[n] || r.kind != REPORT_REFUSED;
			assert_true(r.kind != REPORT_ENDED || k->code[n] < 0 ||
				    r.code == k->code[n]);
			if ((r.kind == REPORT_ENDED || r.kind == REPORT_REFUSED) &&
			    rng_below(&k->rng, 3)) {
				k->over[n] = true;
				say_reported(w, anna, k->term, n);
			}
		}
		look(k);
	}
	for (uint32_t i = 0; i < count; i++)
		buffer_fini(&post[i].body);
}

static void one(struct walk *k)
{
	struct world *w = k->w;
	uint8_t n = k->count ? (uint8_t)(1 + rng_below(&k->rng, k->count)) : 0;

	switch (rng_below(&k->rng, 18)) {
	case 0:
	case 1:
	case 2:
		if (k->count < ATTEMPTS && w->files < FILES_MAX - 8) {
			k->given[++k->count] = k->life;
			order(k, k->count);
		}
		break;
	case 3:
		if (n && !k->over[n] && k->heard[n])
			order(k, n);
		break;
	case 4:
	case 5:
	case 6:
		if (n && w->alive[n] && w->keeper) {
			k->code[n] = (int)rng_below(&k->rng, 2);
			child_exits(w, w->pids[n], k->code[n]);
		}
		break;
	case 7:
		if (n)
			say_end(w, anna, k->term, n);
		break;
	case 8:
		if (w->keeper && rng_below(&k->rng, 3) == 0) {
			memset(k->code, -1, sizeof(k->code)); /* what it did not tell yet */
			keeper_dies(w);
		}
		break;
	case 9:
		if (rng_below(&k->rng, 3) == 0) {
			w->disk_holds = false;
			k->life++;
			restart(w);
			meet(w, anna, "anna");
		}
		break;
	case 10:
		w->disk_holds = true;
		break;
	case 11:
		for (uint32_t i = 0; i < w->held_count; i++)
			w->held[i].disk.err = rng_below(&k->rng, 3) ? OK : ERR_NO_SPACE;
		release_disk(w);
		break;
	case 12:
		k->deaf = rng_below(&k->rng, 3) == 0;
		break;
	case 13:
		if (rng_below(&k->rng, 3) == 0)
			say_direct(w, anna, ++k->term);
		break;
	case 15:
		w->keeper_late = true;
		break;
	case 16:
		release_keeper(w);
		break;
	case 14: /* it wakes, and its keeper's words are late */
		w->now_us += rng_below(&k->rng, 3 * SECOND);
		step(w, &(struct event){.kind = EVENT_WAKE});
		break;
	default:
		settle(w);
		look(k);
		if (w->held_count < 100 && w->lates < 100)
			pass(w, rng_below(&k->rng, 3 * SECOND));
	}
	look(k);
	w->log[0] = '\0';
}

static void walk(uint64_t seed)
{
	struct walk k = {.w = world_make(), .term = 4};

	memset(k.code, -1, sizeof(k.code));
	rng_init(&k.rng, seed);
	meet(k.w, anna, "anna");
	for (int i = 0; i < STEPS; i++) {
		one(&k);
		direct(&k);
	}
	k.deaf = false;
	release_keeper(k.w);
	release_disk(k.w);
	for (int i = 0; i < 60; i++) {
		for (uint8_t n = 1; n <= k.count; n++)
			if (k.w->alive[n] && k.w->keeper) {
				k.code[n] = 0;
				child_exits(k.w, k.w->pids[n], 0);
			}
		direct(&k);
		pass(k.w, SECOND);
		look(&k);
		direct(&k);
	}
	assert_int_equal(worker_running_count(k.w->worker), 0);
	assert_true(worker_is_drained(k.w->worker));
	world_end(k.w);
}

static void no_attempt_begins_twice_or_is_given_up_while_it_runs(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		walk(seed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_attempt_begins_twice_or_is_given_up_while_it_runs)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
