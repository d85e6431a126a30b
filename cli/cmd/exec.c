/* `witan exec`: a command, once on every worker that has what --on asks for. Each gets a job that nobody else takes; who can
 * not be reached, at first or while its job waits, has failed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/command.h"
#include "cli/base/options.h"
#include "cli/base/prompt.h"
#include "cli/client/local.h"
#include "cli/format/listing_reader.h"
#include "cli/format/render.h"
#include "cli/job/exec_task.h"
#include "core/base/must.h"
#include "core/base/text.h"

#define ASK_MS    10000
#define TICK_MS   100
#define LOOK_MS   2000 /* between two looks at the workers of what waits */
#define WORDS_MAX 64u

struct exec {
	struct client client;
	struct submit what; /* its `on` is that of all: whom it is for */
	struct buffer command, env, on;
	struct buffer question; /* `what` as the arguments of PLAN */
	enum show_form form;
	struct errand *errand;
	struct many *many;
	uint32_t count;
	uint64_t looked; /* request number; 0: none under way */
	int64_t look_ms; /* when next */
	bool cancelled;
	bool unread; /* our stdout takes no more */
};

/* --- what is wanted --- */

struct words {
	const char *on[WORDS_MAX], *env[WORDS_MAX];
	uint32_t ons, envs;
};

static int read_flag(struct exec *x, struct words *w, int count, char **rest, int *i)
{
	struct task *task = &x->what.task;
	const char *v;

	if ((v = value_of("--on", count, rest, i)) && w->ons < WORDS_MAX) {
		w->on[w->ons++] = v;
	} else if ((v = value_of("--env", count, rest, i)) && w->envs < WORDS_MAX) {
		w->env[w->envs++] = v;
	} else if ((v = value_of("--group", count, rest, i)) && strlen(v) < sizeof(task->group)) {
		memcpy(task->group, v, strlen(v) + 1);
	} else if ((v = value_of("--timeout", count, rest, i))) {
		if (text_to_duration(v, &task->timeout_ms) != OK)
			return fail(EXIT_USAGE, "--timeout takes a time like 30s, not `%s`", v);
		task->timeout_ms /= 1000;
	} else {
		return fail(EXIT_USAGE, "`witan exec` does not know `%s`: see `witan help exec`",
			    rest[*i]);
	}
	return EXIT_GOOD;
}

static int read_words(struct exec *x, int count, char **rest)
{
	struct task *task = &x->what.task;
	struct words w = {0};
	int i = 0, code = EXIT_GOOD;
	bool command = false;

	for (; code == EXIT_GOOD && i < count && rest[i][0] == '-'; i++) {
		if (!strcmp(rest[i], "--")) {
			i++;
			command = true;
			break;
		}
		code = read_flag(x, &w, count, rest, &i);
	}
	if (code != EXIT_GOOD)
		return code;
	if (i >= count)
		return fail(EXIT_USAGE, "no command: witan exec --on label=value -- COMMAND…");
	if (!command) /* its flags would be taken for ours */
		return fail(EXIT_USAGE, "a command stands behind a --: witan exec -- %s…", rest[i]);
	if (texts_put((const char *const *)rest + i, (uint32_t)(count - i), &x->command) != OK ||
	    texts_put(w.env, w.envs, &x->env) != OK || texts_put(w.on, w.ons, &x->on) != OK)
		return fail(EXIT_USAGE, "the command is longer than %u KiB", JOB_TEXT_MAX >> 10);
	task->command = buffer_bytes(&x->command);
	task->env = buffer_bytes(&x->env);
	task->on = w.ons ? buffer_bytes(&x->on) : (struct bytes){0};
	task->on_lost = ON_LOST_FAIL; /* once, and nowhere else */
	task->priority = JOB_PRIORITY_MAX;
	const char *wrong = task_check(task);
	if (wrong)
		return fail(EXIT_USAGE, "%s", wrong);
	return submit_put(&x->what, &x->question) == OK
		       ? EXIT_GOOD
		       : fail(EXIT_USAGE, "the command is longer than %u KiB", JOB_TEXT_MAX >> 10);
}

/* --- for whom --- */

static bool fits(const struct grid *g, uint32_t row)
{
	char text[8];

	return !strcmp(grid_text(g, row, "FITS", text, sizeof(text)), "yes");
}

/* Why nothing will begin there: its state; "": it may. */
static const char *absence(const struct grid *g, uint32_t row, char *out, size_t size)
{
	if (!strcmp(grid_text(g, row, "STATE", out, size), "connected"))
		out[0] = '\0';
	return out;
}

static void add_errand(struct exec *x, const struct grid *g, uint32_t row)
{
	struct many *many = &x->many[x->count];
	struct errand *e = &x->errand[x->count++];
	char id[ID_TEXT_LEN + 1], why[sizeof(many->why)];
	struct id node = id_none;

	grid_text(g, row, "WORKER", many->name, sizeof(many->name));
	bool known = id_parse(grid_text(g, row, "ID", id, sizeof(id)), &node) == OK;
	errand_init(e, many, node, &x->what, x->form != SHOW_TABLE);
	if (!known)
		errand_fail(e, "it has no id");
	else if (absence(g, row, why, sizeof(why))[0])
		errand_fail(e, why);
}

static int choose(struct exec *x)
{
	char text[8];
	struct bytes body;
	struct grid g;
	int code = client_call(&x->client, CALL_PLAN, id_none, buffer_bytes(&x->question), ASK_MS,
			       &body);

	if (code != EXIT_GOOD)
		return fail(code, "%s", x->client.why);
	if (grid_read(body, &g) != OK)
		return show_unread();
	if (g.rows && !grid_text(&g, 0, "FITS", text, sizeof(text))[0]) {
		grid_fini(&g);
		return fail(EXIT_OTHER, "the director is of an earlier version: it can not say who "
					"matches");
	}
	if (g.rows >= JOBS_SHEET_MAX && fits(&g, g.rows - 1)) {
		grid_fini(&g);
		return fail(EXIT_USAGE,
			    "more than %u workers match: say which with --on, some at a time",
			    JOBS_SHEET_MAX - 1);
	}
	x->errand = calloc(g.rows + 1, sizeof(*x->errand));
	x->many = calloc(g.rows + 1, sizeof(*x->many));
	must(x->errand && x->many);
	for (uint32_t row = 0; row < g.rows; row++)
		if (fits(&g, row))
			add_errand(x, &g, row);
	grid_fini(&g);
	return x->count ? EXIT_GOOD
			: fail(EXIT_NOBODY, "no worker matches: `witan plan` with the same --on "
					    "says what each has");
}

/* --- what becomes of it --- */

static bool waits(const struct errand *e)
{
	return !id_is_none(e->job) && e->number == 0 && !e->ended && !e->is->why[0];
}

/* Its worker may have gone since; and who waits for a slot is told so. */
static void look_at(struct errand *e, const struct grid *g)
{
	char why[sizeof(e->is->why)];
	uint32_t row = grid_find(g, "ID", id_text(e->node).s);

	if (row == g->rows) {
		errand_cancel(e, "gone");
	} else if (absence(g, row, why, sizeof(why))[0]) {
		errand_cancel(e, why);
	} else if (!e->told) {
		fprintf(stderr, "witan: %s: it waits: %s\n", e->is->name,
			grid_text(g, row, "WHY", why, sizeof(why)));
		e->told = true;
	}
}

static void take(struct exec *x, uint64_t request, const struct answer *a)
{
	struct grid g;

	for (uint32_t i = 0; i < x->count; i++)
		if (errand_take(&x->errand[i], request, a))
			return;
	if (request != x->looked)
		return;
	x->looked = 0;
	if (a->code != EXIT_GOOD || grid_read(a->body, &g) != OK)
		return;
	for (uint32_t i = 0; i < x->count; i++)
		if (waits(&x->errand[i]))
			look_at(&x->errand[i], &g);
	grid_fini(&g);
}

static struct cell text_cell(struct bytes text)
{
	return (struct cell){.kind = CELL_TEXT, .text = text};
}

/* No sheet: what a command writes may be any bytes. */
static void show(struct exec *x, uint32_t first, uint32_t count)
{
	static const char *const names[] = {"NODE", "ID", "JOB", "CODE", "REASON", "OUT", "ERR"};
	struct grid g = {.columns = sizeof(names) / sizeof(*names), .rows = count};
	struct id_text *ids = calloc(2 * (size_t)count + 1, sizeof(*ids));

	g.cell = calloc((size_t)count * g.columns + 1, sizeof(*g.cell));
	must(ids && g.cell);
	for (uint32_t i = 0; i < g.columns; i++)
		g.name[i] = bytes_str(names[i]);
	for (uint32_t i = 0; i < count; i++) {
		const struct errand *e = &x->errand[first + i];
		struct cell *cell = &g.cell[(size_t)i * g.columns];
		struct id_text *id = &ids[2 * (size_t)i];

		id[0] = id_text(e->node);
		id[1] = id_text(e->job);
		cell[0] = text_cell(bytes_str(e->is->name));
		cell[1] = text_cell(bytes_str(id[0].s));
		if (!id_is_none(e->job))
			cell[2] = text_cell(bytes_str(id[1].s));
		cell[3] = (struct cell){.kind = CELL_U64, .number = (uint64_t)e->is->code};
		cell[4] = text_cell(bytes_str(e->is->why));
		cell[5] = text_cell(buffer_bytes(&e->text[STREAM_OUT]));
		cell[6] = text_cell(buffer_bytes(&e->text[STREAM_ERR]));
	}
	show_grid(&g, x->form, false);
	(void)fflush(stdout);
	grid_fini(&g);
	free(ids);
}

/* Asks what there is to ask; false: all are over. */
static bool ask(struct exec *x)
{
	bool any = false, look = false;

	for (uint32_t i = 0; i < x->count; i++) {
		errand_ask(&x->errand[i], &x->client);
		any = any || !x->errand[i].over;
		look = look || waits(&x->errand[i]);
	}
	if (!look) {
		x->look_ms = steady_ms() + LOOK_MS;
	} else if (!x->looked && steady_ms() >= x->look_ms) {
		x->looked = client_ask(&x->client, CALL_PLAN, id_none, buffer_bytes(&x->question));
		x->look_ms = steady_ms() + LOOK_MS;
	}
	return any;
}

static void show_ended(struct exec *x)
{
	for (uint32_t i = 0; i < x->count && x->form == SHOW_JSONL; i++)
		if (x->errand[i].over && !x->errand[i].shown) {
			x->errand[i].shown = true;
			show(x, i, 1);
		}
}

static void cancel_all(struct exec *x, const char *why)
{
	for (uint32_t i = 0; i < x->count; i++)
		if (!x->errand[i].over)
			errand_cancel(&x->errand[i], why);
}

/* Ctrl-C: false when they are left to themselves. */
static bool cancel(struct exec *x)
{
	if (x->cancelled || !ask_cancel("cancel the command where it has not ended?")) {
		fprintf(stderr, "\nwitan: what has begun runs on: witan jobs\n");
		return false;
	}
	x->cancelled = true;
	cancel_all(x, "cancelled");
	return true;
}

static bool reconnect(struct exec *x)
{
	x->looked = 0;
	for (uint32_t i = 0; i < x->count; i++)
		errand_forget(&x->errand[i]);
	return client_again(&x->client, NODE_BACK_MS);
}

static int follow_all(struct exec *x)
{
	volatile sig_atomic_t *interrupted = ask_interrupted();
	uint32_t failed = 0;

	for (show_ended(x); ask(x); show_ended(x)) {
		struct answer a;
		uint64_t request = 0;

		if (client_answer(&x->client, TICK_MS, &request, &a))
			take(x, request, &a);
		else if (x->client.fd < 0 && !reconnect(x))
			return fail(EXIT_NOBODY, "%s; what has begun runs on", x->client.why);
		if (*interrupted && !cancel(x))
			return EXIT_INTERRUPTED;
		if (ferror(stdout) && !x->unread) {
			x->unread = true;
			cancel_all(x, "its output can not be written any more");
		}
	}
	for (uint32_t i = 0; i < x->count; i++)
		failed += x->many[i].code != 0;
	if (x->form == SHOW_JSON)
		show(x, 0, x->count);
	else if (x->form == SHOW_TABLE)
		many_sum(x->many, x->count, stderr);
	return x->cancelled ? EXIT_INTERRUPTED : failed ? EXIT_OTHER : EXIT_GOOD;
}

static int run(struct exec *x, const struct config *config)
{
	int code = client_open(&x->client, config);

	if (code != EXIT_GOOD)
		return fail(code, "%s", x->client.why);
	code = choose(x);
	if (code == EXIT_GOOD)
		code = follow_all(x);
	for (uint32_t i = 0; i < x->count; i++)
		errand_fini(&x->errand[i]);
	free(x->errand);
	free(x->many);
	return code;
}

int exec_command(int argc, char **argv)
{
	struct exec x = {.client.fd = -1};
	struct buffer *const texts[] = {&x.command, &x.env, &x.on, &x.question};
	struct config config;
	char **rest = NULL;
	int count = 0;
	int code = client_settings(&config, argc, argv, &rest, &count);

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		buffer_init(texts[i], FRAME_MAX);
	if (code == EXIT_GOOD)
		code = show_flag(&count, rest, &x.form);
	if (code == EXIT_GOOD && (x.form == SHOW_WIDE || x.form == SHOW_NAME))
		code = fail(EXIT_USAGE, "`witan exec` takes -o json or jsonl");
	if (code == EXIT_GOOD)
		code = read_words(&x, count, rest);
	if (code == EXIT_GOOD)
		code = run(&x, &config);
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		buffer_fini(texts[i]);
	client_close(&x.client);
	free(rest);
	return code;
}
