/* The members of an event. */
#include "cli/watcher/event_json.h"

#include <inttypes.h>

#include "cli/format/render.h"
#include "core/base/text.h"

void event_json_text(const char *key, const char *text, FILE *out)
{
	fprintf(out, ",\"%s\":", key);
	if (text && text[0])
		render_json_string("", bytes_str(text), out);
	else
		fputs("null", out);
}

void event_json_time(const char *key, uint64_t wall_us, FILE *out)
{
	event_json_text(key, wall_us ? text_time(wall_us).s : NULL, out);
}

void event_json_number(const char *key, bool is_known, uint64_t number, FILE *out)
{
	if (is_known)
		fprintf(out, ",\"%s\":%" PRIu64, key, number);
	else
		event_json_text(key, NULL, out);
}
