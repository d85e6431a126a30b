#include "cli/job/array_follow.h"

#include <stdio.h>
#include <string.h>

#include "cli/format/row.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/text.h"

#define ASK_MS  10000
#define LOOK_MS 200u /* between two looks whether the next has begun */

/* An array, or `ARRAY.INDEX` when `element` is not NULL. */
static int news_of(struct client *c, struct id array, const uint32_t *element, uint64_t seen,
		   struct job_news *out)
{
	struct wait_ask ask = {.seen = seen, .wait_ms = seen ? LOOK_MS : 0};
	struct buffer b;
	struct bytes body;
	size_t len = strlen(id_print(array, ask.prefix));

	if (element)
		snprintf(ask.prefix + len, sizeof(ask.prefix) - len, ".%u", *element);
	buffer_init(&b, 256);
	enum err err = wait_ask_put(&ask, &b);
	must(err == OK);
	int code = client_call(c, CALL_JOB_WAIT, id_none, buffer_bytes(&b), ASK_MS, &body);
	buffer_fini(&b);
	return code == EXIT_GOOD && job_news_get(body, out) != OK ? EXIT_OTHER : code;
}

/* Waits until it has begun, as long as the array goes on; a director that goes away and a node that restarts are waited for.
 * EXIT_OTHER: it never will, or history has no room for it any more. */
static int await(struct client *c, const struct follow *f, uint32_t index, struct id *out)
{
	struct job_news element, array = {.state = JOB_QUEUED};

	for (;;) {
		int code = news_of(c, f->job, &index, 0, &element);

		if (code == EXIT_GOOD)
			*out = element.job;
		if (code == EXIT_GOOD || *f->interrupted)
			return code == EXIT_GOOD ? code : EXIT_INTERRUPTED;
		if (code == EXIT_OTHER && job_is_ended(array.state))
			return code;
		code = news_of(c, f->job, NULL, array.seen, &array);
		if (c->fd < 0 && !client_again(c, NODE_BACK_MS))
			return EXIT_NOBODY;
		if (code == EXIT_OTHER)
			return code;
	}
}

static int range_of(struct client *c, struct id array, struct array *out)
{
	char name[ID_TEXT_LEN + 1], text[256];
	struct buffer b;
	struct bytes body;

	buffer_init(&b, 64);
	enum err err = job_name_put(id_print(array, name), &b);
	must(err == OK);
	int code = client_call(c, CALL_JOB, id_none, buffer_bytes(&b), ASK_MS, &body);
	buffer_fini(&b);
	if (code != EXIT_GOOD)
		return code;
	(void)row_text(body, 0, "ARRAY", text, sizeof(text)); /* `0-30:10: 2 wait, …` */
	char *tally = strstr(text, ": ");
	if (tally)
		*tally = '\0';
	return array_parse(text, out) == OK ? EXIT_GOOD : EXIT_OTHER;
}

/* Those whose output is shown: as many as history has room for. */
static int follow_each(struct client *c, const struct follow *f, const struct array *range,
		       struct outcome *out)
{
	struct follow one = *f;
	bool lost = false;
	int code = EXIT_GOOD;

	one.stages = one.waits = false;
	for (uint64_t i = range->first; code == EXIT_GOOD && i <= range->last; i += range->step) {
		code = await(c, f, (uint32_t)i, &one.job);
		if (code == EXIT_GOOD)
			code = follow(c, &one, out);
		lost = lost || (code == EXIT_GOOD && out->lost);
		if (code == EXIT_GOOD && out->unread)
			break;
	}
	out->lost = lost || code == EXIT_OTHER;
	return code == EXIT_OTHER ? EXIT_GOOD : code;
}

int elements_follow(struct client *c, const struct follow *f, struct outcome *out)
{
	struct follow whole = *f;
	struct outcome each = {0};
	struct array range;
	int code = range_of(c, f->job, &range);

	whole.whole = true;
	if (code == EXIT_GOOD && array_count(&range) > HISTORY_MAX)
		fprintf(stderr, "witan: what so many write is not shown: witan logs %s.INDEX\n",
			id_text(f->job).s);
	else if (code == EXIT_GOOD)
		code = follow_each(c, f, &range, &each);
	if (code != EXIT_GOOD || each.unread) {
		*out = each;
		return code;
	}
	code = follow(c, &whole, out);
	if (each.lost && out->state != JOB_CANCELLED) {
		out->lost = true;
		fprintf(stderr,
			"witan: not all that its elements wrote is kept any more: witan logs "
			"%s.INDEX\n",
			id_text(f->job).s);
	}
	return code;
}
