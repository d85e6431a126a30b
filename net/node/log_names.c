/* Looks up the ids in a log line's fields. */
#include "net/node/log_names.h"

#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "gossip/member.h"

struct field {
	struct bytes key;
	const char *value; /* followed by the rest of the line */
};

/* Find the next `key=value` outside quotes, and advance `cursor` to its value. */
static bool next_field(const char **cursor, struct field *out)
{
	const char *word = NULL;
	bool in_quotes = false;

	for (const char *p = *cursor; *p != '\0'; p++) {
		if (in_quotes && *p == '\\' && p[1] != '\0') {
			p++;
		} else if (*p == '"') {
			in_quotes = !in_quotes;
		} else if (!in_quotes && *p == ' ') {
			word = p + 1;
		} else if (!in_quotes && *p == '=' && word != NULL) {
			*out = (struct field){bytes_of(word, (size_t)(p - word)), p + 1};
			*cursor = p + 1;
			return true;
		}
	}
	return false;
}

static bool has_name_field(const char *line)
{
	struct field field;

	while (next_field(&line, &field))
		if (bytes_equal(field.key, BYTES("name")))
			return true;
	return false;
}

static const struct member *mentioned_member(const struct swim *view, const struct field *field)
{
	struct id id;

	/* A name is users' text, even if it looks like an id. */
	if (bytes_equal(field->key, BYTES("name")) || id_parse_start(field->value, &id) != OK)
		return NULL;
	return swim_find(view, id);
}

struct log_subject log_names_subject(const struct swim *view, struct id id)
{
	const struct member *member = view != NULL ? swim_find(view, id) : NULL;

	if (member == NULL)
		return log_subject_named(id, NULL);
	return (struct log_subject){
		.name = member->info->text, .id = id, .addr = member->info->addr};
}

void log_names_forward(const struct swim *view, const struct effect *effect, struct outbox *outbox)
{
	const struct cached_node_info *subject = NULL;
	const char *cursor = effect->log.text;
	char line[2 * LOG_LINE_MAX] = "", name[LOG_LINE_MAX];
	struct field field;

	while (view != NULL && effect->log.fields[0] == '\0' && next_field(&cursor, &field)) {
		const struct member *member = mentioned_member(view, &field);

		if (member == NULL)
			continue;
		if (subject == NULL) {
			subject = member->info;
			text_append(line, sizeof(line), "%s", effect->log.text);
		}
		log_format(name, sizeof(name), "name=%s", member->info->text);
		if (!bytes_equal(field.key, BYTES("id")))
			text_append(line, sizeof(line), " %.*s_%s", BYTES_ARG(field.key), name);
		else if (!has_name_field(line))
			text_append(line, sizeof(line), " %s", name);
	}
	if (subject == NULL) {
		outbox_add(outbox, effect);
		return;
	}
	outbox_log_event_text(outbox, effect->log.level, LOG_EVENT_OTHER,
			      log_names_subject(view, subject->id), line);
}
