/* Looks up the ids in a log line's fields. */
#include "net/node/log_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/text.h"
#include "gossip/member.h"

#define NAME_FIELD "\nWITAN_MEMBER="
#define ID_FIELD   "\nWITAN_MEMBER_ID="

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

void log_names_fini(struct log_names *names)
{
	free(names->peers);
}

static struct named_peer *find_peer(const struct log_names *names, struct id id)
{
	for (uint32_t i = 0; i < names->peer_count; i++)
		if (id_equal(names->peers[i].id, id))
			return &names->peers[i];
	return NULL;
}

static const struct member *find_member(const struct log_names *names, struct id id)
{
	return names->view != NULL ? swim_find(names->view, id) : NULL;
}

static struct named_peer *new_peer(struct log_names *names)
{
	if (names->peer_count == LOG_NAMES_PEERS_MAX)
		return &names->peers[names->oldest_peer++ % LOG_NAMES_PEERS_MAX];
	GROW(names->peers, names->peer_capacity, names->peer_count + 1, 4);
	return &names->peers[names->peer_count++];
}

void log_names_add_peer(struct log_names *names, const struct hello *hello)
{
	if (hello == NULL || hello->name[0] == '\0' || find_member(names, hello->id) != NULL)
		return;
	struct named_peer *peer = find_peer(names, hello->id);

	if (peer == NULL)
		peer = new_peer(names);
	peer->id = hello->id;
	memcpy(peer->name, hello->name, sizeof(peer->name));
}

struct log_subject log_names_subject(const struct log_names *names, struct id id)
{
	const struct member *member = find_member(names, id);

	if (member != NULL)
		return (struct log_subject){
			.name = member->info->text, .id = id, .addr = member->info->addr};
	const struct named_peer *peer = find_peer(names, id);

	return log_subject_named(id, peer != NULL ? peer->name : NULL);
}

/* The node whose id starts `text`. Its name is NULL if there is none, or it is unknown. */
static struct log_subject subject_at(const struct log_names *names, const char *text)
{
	struct id id;

	if (id_parse_start(text, &id) != OK)
		return (struct log_subject){0};
	return log_names_subject(names, id);
}

/* Returns false, and adds nothing, if there is no name to add. */
static bool forward_with_subject_name(const struct log_names *names, const struct effect *effect,
				      struct outbox *outbox)
{
	const char *text = effect->log.text, *fields = effect->log.fields;
	const char *id_field = strstr(fields, ID_FIELD);
	char line[2 * LOG_LINE_MAX], name[LOG_LINE_MAX], new_fields[LOG_LINE_MAX];

	if (id_field == NULL || strstr(fields, NAME_FIELD) != NULL)
		return false;
	const struct log_subject subject = subject_at(names, id_field + strlen(ID_FIELD));
	const char *id = subject.name != NULL ? strstr(text, id_text(subject.id).s) : NULL;

	if (id == NULL)
		return false;
	/* As the value of a field, the name may need quotes. */
	log_format(name, sizeof(name), "name=%s", subject.name);
	const bool is_value = id > text && id[-1] == '=';

	snprintf(line, sizeof(line), "%.*s%s%s", (int)(id - text), text,
		 is_value ? name + strlen("name=") : subject.name, id + ID_TEXT_LEN);
	snprintf(new_fields, sizeof(new_fields), "%.*s" NAME_FIELD "%s%s", (int)(id_field - fields),
		 fields, subject.name, id_field);
	outbox_log_entry(outbox, effect->log.level, new_fields, line);
	return true;
}

/* Likewise. */
static bool forward_with_mentioned_names(const struct log_names *names, const struct effect *effect,
					 struct outbox *outbox)
{
	struct log_subject subject = {0};
	const char *cursor = effect->log.text;
	char line[2 * LOG_LINE_MAX] = "", name[LOG_LINE_MAX];
	struct field field;

	while (next_field(&cursor, &field)) {
		const struct log_subject member = subject_at(names, field.value);

		/* A name is users' text, even if it looks like an id. */
		if (member.name == NULL || bytes_equal(field.key, BYTES("name")))
			continue;
		if (subject.name == NULL) {
			subject = member;
			text_append(line, sizeof(line), "%s", effect->log.text);
		}
		log_format(name, sizeof(name), "name=%s", member.name);
		if (!bytes_equal(field.key, BYTES("id")))
			text_append(line, sizeof(line), " %.*s_%s", BYTES_ARG(field.key), name);
		else if (!has_name_field(line))
			text_append(line, sizeof(line), " %s", name);
	}
	if (subject.name == NULL)
		return false;
	outbox_log_event_text(outbox, effect->log.level, LOG_EVENT_OTHER, subject, line);
	return true;
}

void log_names_forward(const struct log_names *names, const struct effect *effect,
		       struct outbox *outbox)
{
	const bool is_forwarded = effect->log.fields[0] != '\0'
					  ? forward_with_subject_name(names, effect, outbox)
					  : forward_with_mentioned_names(names, effect, outbox);

	if (!is_forwarded)
		outbox_add(outbox, effect);
}
