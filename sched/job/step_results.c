#include "sched/job/step_results.h"

#include "core/base/must.h"

enum { STEPPED_FIELDS = 8 };

const char *step_state_name(enum step_state state)
{
	static const char *const name[STEP_STATES] = {"pending", "good", "failed", "skipped"};

	must(state < STEP_STATES);
	return name[state];
}

static struct stepped get_one(struct unpack *u)
{
	struct stepped s = {0};
	uint32_t n = unpack_array(u, 0);
	uint32_t state;
	int64_t code;

	if (n == 0)
		return s;
	if (n < STEPPED_FIELDS)
		unpack_refuse(u, ERR_MALFORMED);
	state = unpack_u32(u);
	s.worker = unpack_id(u);
	s.number = unpack_u32(u);
	code = unpack_i64(u);
	s.began_us = unpack_u64(u);
	s.ended_us = unpack_u64(u);
	s.out_size = unpack_u64(u);
	s.err_size = unpack_u64(u);
	if (unpack_err(u) == OK)
		unpack_rest(u, n - STEPPED_FIELDS);
	if (state == STEP_WAITS || state >= STEP_STATES || code < INT32_MIN || code > INT32_MAX)
		unpack_refuse(u, ERR_MALFORMED);
	if (unpack_err(u) != OK)
		return (struct stepped){0};
	s.state = (enum step_state)state;
	s.code = (int32_t)code;
	return s;
}

static void put_one(struct pack *p, const struct stepped *s)
{
	if (s->state == STEP_WAITS) {
		pack_array(p, 0);
		return;
	}
	pack_array(p, STEPPED_FIELDS);
	pack_u64(p, s->state);
	pack_id(p, s->worker);
	pack_u64(p, s->number);
	pack_i64(p, s->code);
	pack_u64(p, s->began_us);
	pack_u64(p, s->ended_us);
	pack_u64(p, s->out_size);
	pack_u64(p, s->err_size);
}

struct bytes stepped_take(struct unpack *u)
{
	struct bytes from = u->left;
	uint32_t n = unpack_array(u, 0);

	if (n > STEPS_MAX)
		unpack_refuse(u, ERR_TOO_BIG);
	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i++)
		(void)get_one(u);
	if (unpack_err(u) != OK || n == 0)
		return (struct bytes){0};
	from.len -= u->left.len;
	return from;
}

static uint32_t read_all(struct bytes all, struct stepped out[STEPS_MAX])
{
	struct unpack u;
	uint32_t n;

	if (all.len == 0)
		return 0;
	unpack_init(&u, all);
	n = unpack_array(&u, 1);
	must(n <= STEPS_MAX);
	for (uint32_t i = 0; i < n; i++)
		out[i] = get_one(&u);
	must(unpack_err(&u) == OK); /* stepped_take has read them all */
	return n;
}

struct stepped stepped_get(struct bytes all, uint32_t step)
{
	struct unpack u;
	uint32_t n;

	if (all.len == 0)
		return (struct stepped){0};
	unpack_init(&u, all);
	n = unpack_array(&u, 1);
	if (step >= n)
		return (struct stepped){0};
	unpack_rest(&u, step);
	return get_one(&u);
}

static struct bytes put_all(const struct stepped *each, uint32_t n, struct buffer *out)
{
	struct pack p;

	buffer_clear(out);
	pack_init(&p, out);
	pack_array(&p, n);
	for (uint32_t i = 0; i < n; i++)
		put_one(&p, &each[i]);
	must(pack_err(&p) == OK);
	return buffer_bytes(out);
}

struct bytes stepped_set(struct bytes all, uint32_t step, const struct stepped *one,
			 struct buffer *out)
{
	struct stepped each[STEPS_MAX];
	uint32_t n = read_all(all, each);

	must(step < STEPS_MAX);
	must(one->state != STEP_WAITS);
	for (; n <= step; n++)
		each[n] = (struct stepped){0};
	each[step] = *one;
	return put_all(each, n, out);
}

struct bytes stepped_anew(struct bytes all, struct buffer *out)
{
	struct stepped each[STEPS_MAX];
	uint32_t n = read_all(all, each), kept = 0;

	for (uint32_t i = 0; i < n; i++) {
		if (each[i].state == STEP_SKIPPED)
			kept = i + 1;
		else
			each[i] = (struct stepped){0};
	}
	return kept ? put_all(each, kept, out) : (struct bytes){0};
}
