#include "cli/job/exec_task.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/clock.h"
#include "cli/job/idempotency_key.h"
#include "core/base/must.h"

#define HOLD_MS  20000u /* how long a question may be held elsewhere */
#define RETRY_MS 100    /* between two tries when nobody could answer */

void errand_init(struct errand *e, struct many *is, struct id node, const struct submit *what,
		 bool keeps)
{
	*e = (struct errand){.is = is, .node = node, .what = what, .keeps = keeps};
	key_fresh(e->key);
	for (uint32_t i = 0; i < STREAMS; i++)
		buffer_init(&e->text[i], MANY_LINE_MAX);
}

void errand_fini(struct errand *e)
{
	for (uint32_t i = 0; i < STREAMS; i++)
		buffer_fini(&e->text[i]);
}

/* --- what is asked --- */

/* The key makes a repeat harmless. */
static void ask_submit(struct errand *e, struct client *c)
{
	char on[sizeof("node=") + ID_TEXT_LEN];
	const char *const ons[] = {on};
	struct submit s = *e->what;
	struct buffer packed, out;

	snprintf(on, sizeof(on), "node=%s", id_text(e->node).s);
	memcpy(s.key, e->key, sizeof(s.key));
	buffer_init(&packed, 256);
	buffer_init(&out, FRAME_MAX);
	enum err err = texts_put(ons, 1, &packed);
	must(err == OK);
	s.task.on = buffer_bytes(&packed);
	if (submit_put(&s, &out) == OK)
		e->asked = client_ask(c, CALL_SUBMIT, id_none, buffer_bytes(&out));
	else
		errand_fail(e, "the command is too long");
	buffer_fini(&packed);
	buffer_fini(&out);
}

static void ask_news(struct errand *e, struct client *c)
{
	struct wait_ask ask = {.seen = e->seen, .wait_ms = e->seen ? HOLD_MS : 0};
	struct buffer b;

	id_print(e->job, ask.prefix);
	buffer_init(&b, 256);
	enum err err = wait_ask_put(&ask, &b);
	must(err == OK);
	e->asked = client_ask(c, CALL_JOB_WAIT, id_none, buffer_bytes(&b));
	buffer_fini(&b);
}

static void ask_output(struct errand *e, struct client *c)
{
	struct output_ask *ask = &e->wanted;
	struct buffer b;

	*ask = (struct output_ask){.attempt = {.job = e->job, .number = e->number},
				   .wait_ms = e->ended ? 0 : HOLD_MS};
	for (uint32_t s = 0; s < STREAMS; s++) {
		ask->from[s] = e->at[s];
		ask->len[s] = PIECE_MAX / 2;
	}
	buffer_init(&b, 256);
	enum err err = output_ask_put(ask, &b);
	must(err == OK);
	e->output = client_ask(c, CALL_OUTPUT, e->worker, buffer_bytes(&b));
	buffer_fini(&b);
}

static void ask_cancel(struct errand *e, struct client *c)
{
	char name[ID_TEXT_LEN + 1];
	struct buffer b;

	buffer_init(&b, 256);
	enum err err = job_name_put(id_print(e->job, name), &b);
	must(err == OK);
	e->cancel = client_ask(c, CALL_JOB_CANCEL, id_none, buffer_bytes(&b));
	buffer_fini(&b);
}

void errand_ask(struct errand *e, struct client *c)
{
	if (e->over || (e->again_ms && steady_ms() < e->again_ms))
		return;
	e->again_ms = 0;
	if (e->unwanted && !e->asked && id_is_none(e->job)) {
		errand_fail(e, "cancelled");
		return;
	}
	if (e->unwanted && !e->cancel && !id_is_none(e->job) && !e->ended)
		ask_cancel(e, c);
	if (!e->asked && id_is_none(e->job))
		ask_submit(e, c);
	else if (!e->asked && !e->ended)
		ask_news(e, c);
	if (!e->output && e->number > 0)
		ask_output(e, c);
}

void errand_forget(struct errand *e)
{
	e->submitted = true;
	e->asked = e->output = e->cancel = 0;
}

void errand_cancel(struct errand *e, const char *why)
{
	snprintf(e->is->why, sizeof(e->is->why), "%s", why);
	e->unwanted = true;
}

/* --- what is answered --- */

static void print(struct errand *e, uint32_t stream, struct bytes b)
{
	FILE *to = stream == STREAM_ERR ? stderr : stdout;

	e->at[stream] += b.len;
	if (e->keeps) {
		size_t room = MANY_LINE_MAX - e->text[stream].len;
		enum err err =
			buffer_add(&e->text[stream], bytes_of(b.at, b.len < room ? b.len : room));
		must(err == OK);
		return;
	}
	many_lines(e->is->name, &e->text[stream], b, to);
	(void)fflush(to);
}

static void finish(struct errand *e)
{
	const bool cut = e->keeps && (e->at[STREAM_OUT] > e->text[STREAM_OUT].len ||
				      e->at[STREAM_ERR] > e->text[STREAM_ERR].len);

	e->over = true;
	if (cut && !e->is->why[0])
		snprintf(e->is->why, sizeof(e->is->why),
			 "it wrote more than %u KiB, the rest is left out: witan logs %.8s",
			 MANY_LINE_MAX >> 10, id_text(e->job).s);
	for (uint32_t i = 0; i < STREAMS && !e->keeps; i++)
		many_last(e->is->name, &e->text[i], i == STREAM_ERR ? stderr : stdout);
	(void)fflush(stdout);
}

void errand_fail(struct errand *e, const char *why)
{
	e->is->code = EXIT_RUN_FAILED;
	snprintf(e->is->why, sizeof(e->is->why), "%s", why);
	e->ended = true;
	finish(e);
}

/* The end of each stream travels with the result: short output needs no question to the worker. */
static bool print_tail(struct errand *e, uint32_t stream, uint64_t size, struct bytes tail)
{
	uint64_t more = size > e->at[stream] ? size - e->at[stream] : 0;

	if (more > tail.len)
		return false;
	if (more)
		print(e, stream, bytes_of(tail.at + tail.len - more, (size_t)more));
	return true;
}

static bool is_unread(const struct errand *e)
{
	return !e->keeps && ferror(stdout);
}

static void take_end(struct errand *e, const struct job_news *news)
{
	bool good = news->state == JOB_EXECUTED || news->state == JOB_DONE;

	e->ended = true;
	e->is->code = good || news->code > 0 ? news->code : EXIT_RUN_FAILED;
	if (!good && !e->is->why[0])
		snprintf(e->is->why, sizeof(e->is->why), "%s", news->why);
	bool out = print_tail(e, STREAM_OUT, news->out_size, news->out_tail);
	bool err = print_tail(e, STREAM_ERR, news->err_size, news->err_tail);
	if ((out && err) || e->number == 0 || is_unread(e))
		finish(e);
}

static void take_news(struct errand *e, const struct answer *a)
{
	struct job_news news;

	if (job_news_get(a->body, &news) != OK) {
		errand_fail(e, "the answer could not be read");
		return;
	}
	e->seen = news.seen;
	/* A worker refused it: it waits again, and that attempt wrote nothing. */
	if (id_is_none(news.worker))
		news.number = 0;
	if (news.number != e->number) {
		e->output = 0;
		e->at[0] = e->at[1] = 0;
	}
	e->number = news.number;
	e->worker = news.worker;
	if (job_is_ended(news.state))
		take_end(e, &news);
}

/* A worker's agent that is started again has all that was written: it is waited for. */
static void take_no_output(struct errand *e, const struct answer *a)
{
	int64_t now = steady_ms();

	e->again_ms = now + RETRY_MS;
	if (!e->ended)
		return;
	if (e->cut_ms == 0)
		e->cut_ms = now;
	if (client_may_pass(a->code) && now - e->cut_ms < NODE_BACK_MS)
		return;
	fprintf(stderr, "witan: %s: the rest of the output can not be had: %.*s\n", e->is->name,
		(int)a->why.len, (const char *)a->why.at);
	if (e->is->code == 0) {
		e->is->code = EXIT_RUN_FAILED;
		snprintf(e->is->why, sizeof(e->is->why), "its output is not whole");
	}
	finish(e);
}

static void take_output(struct errand *e, const struct answer *a)
{
	struct output_piece piece;

	if (a->code != EXIT_GOOD) {
		take_no_output(e, a);
		return;
	}
	e->cut_ms = 0;
	if (output_piece_get(a->body, &e->wanted, &piece) != OK)
		return;
	for (uint32_t s = 0; s < STREAMS; s++) {
		if (piece.at[s] > e->at[s]) {
			fprintf(stderr, "witan: %s: … %" PRIu64 " bytes of output were cut out …\n",
				e->is->name, piece.at[s] - e->at[s]);
			e->at[s] = piece.at[s];
		}
		/* The job's result may have come, and been printed, while this was under way. */
		uint64_t known = e->at[s] - piece.at[s];
		if (known < piece.body[s].len)
			print(e, s,
			      bytes_of(piece.body[s].at + known,
				       piece.body[s].len - (size_t)known));
	}
	if (e->ended && (piece.eof || is_unread(e)))
		finish(e);
	else if (piece.eof)
		e->again_ms = steady_ms() + RETRY_MS; /* its result is on the way */
}

static void take_accepted(struct errand *e, const struct answer *a)
{
	struct submitted done;

	if (submitted_get(a->body, &done) == OK)
		e->job = done.job;
	else
		errand_fail(e, "the answer could not be read");
}

bool errand_take(struct errand *e, uint64_t request, const struct answer *a)
{
	if (request && request == e->output) {
		e->output = 0;
		if (!e->over)
			take_output(e, a);
		return true;
	}
	if (request && request == e->cancel) {
		e->cancel = 0;
		e->unwanted = client_may_pass(a->code); /* then again */
		e->again_ms = steady_ms() + RETRY_MS;
		return true;
	}
	if (!request || request != e->asked)
		return false;
	e->asked = 0;
	bool first = id_is_none(e->job) && !e->submitted;
	e->submitted = true;
	if (a->code == EXIT_CONFIG && first) {
		key_timeless(e->key, NULL);
	} else if (a->code != EXIT_GOOD && client_may_pass(a->code)) {
		e->again_ms = steady_ms() + RETRY_MS;
	} else if (a->code != EXIT_GOOD) {
		char why[sizeof(e->is->why)];
		snprintf(why, sizeof(why), "%.*s", (int)a->why.len, (const char *)a->why.at);
		errand_fail(e, why);
	} else if (id_is_none(e->job)) {
		take_accepted(e, a);
	} else {
		take_news(e, a);
	}
	return true;
}
