#include "cli/job/follow.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/command.h"
#include "cli/job/output_locate.h"
#include "cli/job/output_merge.h"
#include "cli/job/printer.h"
#include "cli/job/progress.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/job/parallel_steps.h"

#define HOLD_MS       20000u /* how long a question may be held elsewhere */
#define ANSWER_MAX_MS 60000  /* then the local node is not worth waiting for */
#define RETRY_MS      100    /* between two tries when nobody could answer */
#define QUESTIONS     (WEAVE_WINDOW + 1)
#define LAST_MIN      (64u << 10) /* bytes read for the last lines at first, then eight times as many */
#define LINE_GUESS    128u

struct question {
	uint64_t request; /* 0: free */
	struct output_ask ask;
};

struct progress {
	const struct follow *f;
	struct client *c;
	struct job_news news; /* the last; what it borrowed is kept in these: */
	struct buffer stepped, strands, names, tail[STREAMS];
	bool known;
	bool ended;
	uint64_t wait; /* request number; 0: none under way */
	/* whose output is being printed */
	uint32_t step;
	struct id worker; /* none: nobody's now */
	uint32_t number;  /* 0: none yet */
	bool over;        /* that attempt has ended */
	struct weave weave;
	struct question question[QUESTIONS];
	struct printer printer;
	uint64_t last;  /* so many bytes before its end we began */
	bool drained;   /* all of it is printed, or can not be had */
	bool lost;      /* some can not be had */
	int64_t cut_ms; /* since when the worker does not answer for it; 0: it does */
	bool idle;      /* and there is none to print now */
	bool no_step;   /* the one asked for is not there */
	bool forgotten; /* the job: `why` of the client says it */
	bool director_lost;
	struct stage stage;
};

static void ask_wait(struct progress *p)
{
	struct wait_ask ask = {.seen = p->known ? p->news.seen : 0,
			       .wait_ms = p->f->until_end && p->known ? HOLD_MS : 0};
	struct buffer b;

	id_print(p->f->job, ask.prefix);
	buffer_init(&b, 256);
	enum err err = wait_ask_put(&ask, &b);
	must(err == OK);
	p->wait = client_ask(p->c, CALL_JOB_WAIT, id_none, buffer_bytes(&b));
	buffer_fini(&b);
}

static void ask_output(struct progress *p)
{
	/* For the last lines nothing is waited for: what was written is wanted, not what will be. */
	bool waits = p->f->until_end && !p->over && !p->printer.holds;
	struct buffer b;

	for (uint32_t i = 0; i < QUESTIONS; i++) {
		struct question *q = &p->question[i];

		if (q->request != 0)
			continue;
		if (!weave_ask(&p->weave, waits ? HOLD_MS : 0, &q->ask))
			return;
		buffer_init(&b, 256);
		enum err err = output_ask_put(&q->ask, &b);
		must(err == OK);
		q->request = client_ask(p->c, CALL_OUTPUT, p->worker, buffer_bytes(&b));
		buffer_fini(&b);
		if (q->request == 0)
			return; /* the node has gone */
	}
}

static void remark(const struct progress *p, const char *text)
{
	if (!p->f->quiet)
		fprintf(stderr, "witan: %s\n", text);
}

/* --- whose output comes next --- */

/* What is still to come of another attempt is not for us. */
static void begin(struct progress *p)
{
	const struct attempt a = {.job = p->f->job, .step = p->step, .number = p->number};
	const struct weave_from from = {.since_us = p->f->since_us, .last = p->last};

	memset(p->question, 0, sizeof(p->question));
	weave_fini(&p->weave);
	weave_init(&p->weave, a, &from, !p->f->without[STREAM_OUT], !p->f->without[STREAM_ERR]);
	p->drained = false;
}

/* A step's last attempt, if it had one: of the record, or the one that is under way. */
static struct stepped attempt_of(const struct progress *p, uint32_t step)
{
	struct stepped s = stepped_get(buffer_bytes(&p->stepped), step);
	bool current = step == p->news.step && !id_is_none(p->news.worker) &&
		       (job_is_held(p->news.state) || p->news.steps == 1);
	struct strand own;

	if (strand_find(p->news.strands, step, &own)) {
		if (job_is_held(own.state) && own.number > s.number)
			s = (struct stepped){.worker = own.worker, .number = own.number};
		return s;
	}
	if (current && p->news.number > s.number)
		s = (struct stepped){.worker = p->news.worker, .number = p->news.number};
	return s;
}

/* It runs beside others and has not ended: what it writes comes before what they do. */
static bool is_under_way(const struct progress *p, uint32_t step)
{
	struct strand own;

	return strand_find(p->news.strands, step, &own) && !job_is_ended(own.state);
}

static void turn_to(struct progress *p, uint32_t step, const struct stepped *s)
{
	char text[160], name[NAME_MAX_LEN + 1];

	if (p->number > 0 && step <= p->step) {
		snprintf(text, sizeof(text), "%s is tried again: attempt %u",
			 step == p->step && p->news.steps > 1 ? "the step" : "the job", s->number);
		remark(p, text);
	}
	if (p->news.steps > 1 && isatty(STDERR_FILENO) && !p->f->step[0]) {
		job_news_step(&p->news, step, name);
		snprintf(text, sizeof(text), "step %u of %u%s%s", step + 1, p->news.steps,
			 name[0] ? ": " : "", name);
		remark(p, text);
	}
	p->step = step;
	p->number = s->number;
	begin(p);
}

/* One that others followed: what its worker still has of it, whichever that was. */
static bool choose_earlier(struct progress *p)
{
	struct stepped s = attempt_of(p, p->step);

	if (p->f->attempt == 0 || p->f->attempt == s.number)
		return false;
	s.number = p->f->attempt;
	if (p->number == 0) {
		const struct attempt a = {.job = p->f->job, .step = p->step, .number = s.number};

		turn_to(p, p->step, &s);
		p->worker = s.worker;
		(void)holder_find(p->c, a, &p->worker); /* else the last one says that it has not */
	}
	p->over = true;
	p->idle = p->drained || id_is_none(p->worker);
	return true;
}

/* The attempt that is printed until all of it is, then that of the next step that had one. */
static void choose(struct progress *p)
{
	uint32_t step = p->step;
	struct strand own;

	if (choose_earlier(p))
		return;
	p->idle = false;
	if (!p->f->step[0] && p->news.step < step && !p->ended &&
	    !strand_find(p->news.strands, step, &own))
		step = p->news.step; /* the job began anew */
	for (; step < p->news.steps; step++) {
		struct stepped s = attempt_of(p, step);

		if (s.number > 0 && (step != p->step || s.number != p->number))
			turn_to(p, step, &s);
		if (s.number > 0 && !p->drained) {
			p->worker = s.worker;
			p->over = s.state != STEP_WAITS || p->ended;
			return;
		}
		if (p->f->step[0] || (is_under_way(p, step) && !p->ended && p->f->until_end))
			break;
	}
	p->idle = true;
}

/* The last lines are those of the last step that began. */
static void begin_at_last(struct progress *p)
{
	p->step = p->news.step < p->news.steps ? p->news.step : 0;
	while (p->step > 0 && attempt_of(p, p->step).number == 0)
		p->step--;
}

/* By its name, or its number from 1. */
static bool find_step(struct progress *p)
{
	char name[NAME_MAX_LEN + 1];
	uint32_t number;

	for (uint32_t i = 0; i < p->news.steps; i++) {
		if (strcmp(job_news_step(&p->news, i, name), p->f->step) == 0) {
			p->step = i;
			return true;
		}
	}
	if (text_to_u32(p->f->step, &number) != OK || number == 0 || number > p->news.steps)
		return false;
	p->step = number - 1;
	return true;
}

/* --- what the store has of it --- */

/* Of the attempt that the job's result is of. Of several that ended beside each other it does not say which. */
static bool is_current(const struct progress *p)
{
	return p->ended && p->news.strands.len == 0 && p->step == p->news.step &&
	       p->number == p->news.number;
}

/* It was lost, and nobody told how much it wrote. */
static bool is_untold(const struct progress *p)
{
	return p->news.state == JOB_FAILED && p->news.code == EXIT_RUN_FAILED;
}

static uint64_t missing(const struct progress *p, uint32_t stream)
{
	uint64_t size = stream == STREAM_OUT ? p->news.out_size : p->news.err_size;

	if (p->f->without[stream] || size <= p->weave.at[stream])
		return 0;
	return size - p->weave.at[stream];
}

static void print_tail(struct progress *p, uint32_t stream)
{
	struct bytes tail = buffer_bytes(&p->tail[stream]);
	uint64_t more = missing(p, stream);

	if (more < tail.len)
		tail = bytes_of(tail.at + tail.len - more, (size_t)more);
	printer_bytes(&p->printer, stream, 0, tail);
	p->weave.at[stream] += more;
}

/* Short output needs no question to the worker: the end of each stream travels with the result. Of two streams only the
 * worker knows the order, and only it knows the times. */
static bool has_all(const struct progress *p)
{
	uint64_t out = missing(p, STREAM_OUT), err = missing(p, STREAM_ERR);

	return is_current(p) && !is_untold(p) && !p->f->timestamps && p->f->since_us == 0 &&
	       out <= p->tail[STREAM_OUT].len && err <= p->tail[STREAM_ERR].len &&
	       (out == 0 || err == 0);
}

/* The worker is gone, or what it had: what the store has is shown, and why there is no more. */
static void print_what_is_left(struct progress *p, struct bytes why)
{
	static const char *const name[STREAMS] = {"stdout", "stderr"};
	const bool told = is_current(p) && !is_untold(p);

	p->lost = p->lost || !told;
	if (!told)
		fprintf(stderr, "witan: … output can not be had: %.*s …\n", (int)why.len,
			(const char *)why.at);
	for (uint32_t s = 0; s < STREAMS && told; s++) {
		uint64_t more = missing(p, s);

		p->lost = p->lost || more > p->tail[s].len;
		if (more > p->tail[s].len)
			fprintf(stderr, "witan: … %llu bytes of %s can not be had: %.*s …\n",
				(unsigned long long)(more - p->tail[s].len), name[s], (int)why.len,
				(const char *)why.at);
		print_tail(p, s);
	}
	p->drained = true;
}

/* --- what is answered --- */

/* Why it does not go on by itself, once. */
static void say_why(const struct progress *p, const struct job_news *news)
{
	bool rests = news->state == JOB_STOPPED || news->state == JOB_SCHEDULED;

	if (news->held && !(p->known && p->news.held))
		remark(p, news->why);
	else if (rests && !(p->known && p->news.state == news->state))
		remark(p, news->why);
}

/* The answer's bytes last for the call. */
static struct bytes keep(struct buffer *b, struct bytes from)
{
	buffer_clear(b);
	enum err err = buffer_add(b, from);
	must(err == OK);
	return buffer_bytes(b);
}

static void take_news(struct progress *p, const struct answer *a)
{
	struct job_news news;
	bool first = !p->known;

	if (job_news_get(a->body, &news) != OK)
		return;
	p->director_lost = false;
	if (p->known && news.unknown && !p->news.unknown)
		remark(p, "the worker can not be reached now; waiting for it");
	say_why(p, &news);
	p->known = true;
	p->ended = job_is_ended(news.state);
	p->news = news;
	p->news.stepped = keep(&p->stepped, news.stepped);
	p->news.strands = keep(&p->strands, news.strands);
	p->news.names = keep(&p->names, news.names);
	p->news.out_tail = keep(&p->tail[STREAM_OUT], news.out_tail);
	p->news.err_tail = keep(&p->tail[STREAM_ERR], news.err_tail);
	if (first && p->f->step[0])
		p->no_step = !find_step(p);
	else if (first && (p->f->tail || p->f->attempt > 0))
		begin_at_last(p);
	choose(p);
	if (!p->idle && has_all(p)) {
		print_tail(p, STREAM_OUT);
		print_tail(p, STREAM_ERR);
		p->drained = true;
	}
}

static void print_bytes(void *with, uint32_t stream, uint64_t wall_us, struct bytes b)
{
	printer_bytes(with, stream, wall_us, b);
}

static void print_cut(void *with, uint32_t stream, uint64_t bytes)
{
	printer_cut(with, stream, bytes);
}

/* A worker's agent that is started again has all that was written. */
static bool may_come_yet(struct progress *p, const struct answer *a)
{
	if (!client_may_pass(a->code))
		return false;
	if (p->cut_ms == 0) {
		p->cut_ms = steady_ms();
		fprintf(stderr, "witan: the output can not be had now: %.*s; waiting for it\n",
			(int)a->why.len, (const char *)a->why.at);
	}
	return steady_ms() - p->cut_ms < NODE_BACK_MS;
}

static void take_output(struct progress *p, struct question *q, const struct answer *a)
{
	const struct weave_print print = {&p->printer, print_bytes, print_cut};
	struct output_piece piece;
	bool seeks = p->weave.seeks;

	q->request = 0;
	if (a->code != EXIT_GOOD || output_piece_get(a->body, &q->ask, &piece) != OK) {
		weave_failed(&p->weave, &q->ask);
		if ((p->over || !p->f->until_end) && !p->drained && !may_come_yet(p, a))
			print_what_is_left(p, a->why);
		return;
	}
	p->cut_ms = 0;
	weave_take(&p->weave, &q->ask, &piece, &print);
	p->drained = p->weave.eof || (!seeks && !p->f->until_end && q->ask.index_at > 0 &&
				      p->weave.under_way == 0 &&
				      piece.body[STREAM_OUT].len + piece.body[STREAM_ERR].len == 0);
}

static void take(struct progress *p, uint64_t request, const struct answer *a, bool *pause)
{
	if (request == p->wait) {
		p->wait = 0;
		if (a->code == EXIT_GOOD) {
			take_news(p, a);
			return;
		}
		if (!client_may_pass(a->code)) { /* history has no room for it any more */
			p->forgotten = true;
			snprintf(p->c->why, sizeof(p->c->why), "%.*s", (int)a->why.len,
				 (const char *)a->why.at);
			return;
		}
		if (!p->director_lost && a->code != EXIT_TIMEOUT)
			remark(p, "no director now; waiting for the next");
		p->director_lost = true;
		*pause = true;
		return;
	}
	for (uint32_t i = 0; i < QUESTIONS; i++)
		if (p->question[i].request == request) {
			take_output(p, &p->question[i], a);
			*pause = *pause || a->code != EXIT_GOOD;
			return;
		}
}

/* --- going on --- */

/* The end was reached from where we began: are there lines enough before it? */
static void release(struct progress *p)
{
	bool all = p->weave.began[STREAM_OUT] + p->weave.began[STREAM_ERR] == 0;

	if (!all && printer_lines(&p->printer) < p->f->lines && p->last < PRINTER_HELD_MAX / 8) {
		p->last *= 8;
		printer_again(&p->printer);
		begin(p);
		return;
	}
	printer_release(&p->printer, p->f->lines);
	p->last = UINT64_MAX;
}

static void go_on(struct progress *p)
{
	if (p->printer.holds && p->number > 0 && (p->drained || weave_reached(&p->weave)))
		release(p);
	if (p->known && !p->no_step)
		choose(p);
}

static bool over(const struct progress *p)
{
	if (p->printer.broken)
		return true; /* nobody reads what we are here for */
	if (p->forgotten || (p->known && p->news.array && !p->f->whole))
		return true;
	return p->no_step || (p->known && p->idle && (p->ended || !p->f->until_end));
}

/* The local node went away: it may come back, and the job goes on without it. */
static bool reconnect(struct progress *p)
{
	p->wait = 0;
	memset(p->question, 0, sizeof(p->question));
	weave_forget(&p->weave);
	return p->f->until_end && client_again(p->c, NODE_BACK_MS);
}

static void say_stage(struct progress *p)
{
	char text[STAGE_TEXT_MAX];

	if ((p->f->stages || p->f->waits) && p->known &&
	    stage_next(&p->stage, &p->news, steady_ms(), text))
		remark(p, text);
}

static int follow_all(struct progress *p)
{
	const struct follow *f = p->f;

	while (!over(p)) {
		struct answer a;
		uint64_t request = 0;
		bool pause = false;

		if (!p->wait && !p->ended && (f->until_end || !p->known))
			ask_wait(p);
		if (p->known && !p->idle && !id_is_none(p->worker))
			ask_output(p);
		if (!p->ended) /* else when all of the output is printed */
			say_stage(p);
		if (client_answer(p->c, f->stages || f->waits ? STAGE_QUIET_MS : ANSWER_MAX_MS,
				  &request, &a))
			take(p, request, &a, &pause);
		else if (p->c->fd < 0 && !reconnect(p))
			return EXIT_NOBODY;
		if (f->interrupted && *f->interrupted)
			return EXIT_INTERRUPTED;
		go_on(p);
		if (pause)
			poll(NULL, 0, RETRY_MS);
	}
	if (p->forgotten)
		return EXIT_OTHER;
	say_stage(p);
	return p->no_step ? fail(EXIT_USAGE, "the job has no step `%s`", f->step) : EXIT_GOOD;
}

static void start(struct progress *p, struct client *c, const struct follow *f)
{
	uint64_t guess = f->lines < PRINTER_HELD_MAX ? f->lines * LINE_GUESS : PRINTER_HELD_MAX;

	*p = (struct progress){.f = f, .c = c, .last = UINT64_MAX, .stage.brief = !f->stages};
	if (f->tail)
		p->last = guess > LAST_MIN ? guess : LAST_MIN;
	printer_init(&p->printer, f->timestamps, f->tail);
	buffer_init(&p->stepped, STEPPED_MAX);
	buffer_init(&p->strands, STRANDS_MAX);
	buffer_init(&p->names, JOB_TEXT_MAX);
	buffer_init(&p->tail[STREAM_OUT], OUTPUT_TAIL_MAX);
	buffer_init(&p->tail[STREAM_ERR], OUTPUT_TAIL_MAX);
}

int outcome_code(const struct outcome *o)
{
	bool good = o->state == JOB_DONE || o->state == JOB_EXECUTED;

	return o->code != 0 || (good && !o->unread && !o->lost) ? o->code : EXIT_RUN_FAILED;
}

/* Of several steps which it was, where the job itself has no more to say. */
static void say_step(const struct progress *p, char why[JOB_WHY_MAX])
{
	char name[NAME_MAX_LEN + 1];

	for (uint32_t i = 0; i < p->news.steps && p->news.steps > 1 && !why[0]; i++) {
		struct stepped s = stepped_get(buffer_bytes(&p->stepped), i);

		if (s.state == STEP_FAILED)
			snprintf(why, JOB_WHY_MAX, "step %u%s%s ended with code %d", i + 1,
				 job_news_step(&p->news, i, name)[0] ? ", " : "", name, s.code);
	}
}

int follow(struct client *c, const struct follow *f, struct outcome *out)
{
	struct progress p;

	start(&p, c, f);
	int code = follow_all(&p);
	out->state = p.news.state;
	out->code = p.news.code;
	out->unread = p.printer.broken;
	out->lost = p.lost;
	out->array = p.news.array;
	memcpy(out->why, p.news.why, sizeof(out->why));
	say_step(&p, out->why);
	weave_fini(&p.weave);
	printer_fini(&p.printer);
	buffer_fini(&p.stepped);
	buffer_fini(&p.strands);
	buffer_fini(&p.names);
	buffer_fini(&p.tail[STREAM_OUT]);
	buffer_fini(&p.tail[STREAM_ERR]);
	return code;
}
