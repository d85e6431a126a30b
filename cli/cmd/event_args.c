#include "cli/cmd/event_args.h"

#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/base/options.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"

#define WAIT_MS 5000u /* for answers, when nobody says */

/* What does not fit leaves the text longer than may be: the check that follows says so. */
static void add(char *list, size_t size, char between, const char *more)
{
	size_t len = strlen(list);

	if (len > 0 && len + 1 < size)
		list[len++] = between;
	snprintf(list + len, size - len, "%s", more);
}

static int read_flag(struct event_args *t, int count, char **rest, int *i)
{
	uint64_t us;
	const char *v;

	if ((v = value_of("--on", count, rest, i))) {
		if (!strchr(v, '=') || v[0] == '=' || strchr(v, ','))
			return fail(EXIT_USAGE, "--on takes label=value, not `%s`", v);
		add(t->filter, sizeof(t->filter), ',', v);
	} else if ((v = value_of("--timeout", count, rest, i))) {
		if (text_to_duration(v, &us) != OK || us < 1000)
			return fail(EXIT_USAGE, "--timeout takes a time like 30s, not `%s`", v);
		t->event.wait_ms = us / 1000 > UINT32_MAX ? UINT32_MAX : (uint32_t)(us / 1000);
	} else {
		return fail(EXIT_USAGE,
			    "`witan query` does not know `%s`: a text that begins so stands behind "
			    "a --",
			    rest[*i]);
	}
	return EXIT_OK;
}

int event_args_read(struct event_args *t, bool query, int count, char **rest)
{
	const char *name = "", *command = query ? "query" : "event";
	bool flags = true;

	*t = (struct event_args){.event.wait_ms = query ? WAIT_MS : 0};
	for (int i = 0; i < count; i++) {
		if (flags && !strcmp(rest[i], "--")) {
			flags = false;
		} else if (flags && rest[i][0] == '-' && query) {
			int code = read_flag(t, count, rest, &i);
			if (code != EXIT_OK)
				return code;
		} else if (flags && rest[i][0] == '-') {
			return fail(EXIT_USAGE,
				    "`witan event` takes no `%s`%s: a text that begins so stands "
				    "behind a --",
				    rest[i],
				    strcmp(rest[i], "-f") ? ""
							  : " (what happens is shown by `witan "
							    "events -f`)");
		} else if (!name[0]) {
			name = rest[i];
		} else {
			add(t->text, sizeof(t->text), ' ', rest[i]);
		}
	}
	if (!name[0])
		return fail(EXIT_USAGE, "no name: witan %s NAME [TEXT]", command);
	t->event.name = bytes_str(name);
	t->event.selector = bytes_str(t->filter);
	t->event.payload = bytes_str(t->text);
	const char *error = user_event_validate(&t->event);
	return error ? fail(EXIT_USAGE, "%s", error) : EXIT_OK;
}

void event_args_encode(const struct event_args *t, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 4);
	pack_text(&p, t->event.name);
	pack_text(&p, t->event.selector);
	pack_text(&p, t->event.payload);
	pack_u64(&p, t->event.wait_ms);
	must(pack_err(&p) == OK);
}
