/* Setting values as text: for display, for the fingerprint and for detecting changes. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/config/config_internal.h"

#define PROTOCOL "1" /* nodes must agree on this to share work */

static const char *const origin_names[] = {"default", "file", "environment", "flag"};

const char *config_origin_text(const struct config *c, enum setting_id id,
			       char out[CONFIG_LOCATION_MAX])
{
	if (c->origin[id] == ORIGIN_FILE)
		(void)snprintf(out, CONFIG_LOCATION_MAX, "%s:%u", c->path, c->line[id]);
	else
		(void)snprintf(out, CONFIG_LOCATION_MAX, "%s", origin_names[c->origin[id]]);
	return out;
}

static void format_set(const struct setting *setting, uint32_t mask, struct buffer *out,
		       enum err *err)
{
	const char *comma = "";

	for (uint32_t i = 0; setting->choices[i] && *err == OK; i++) {
		if (!(mask & (1u << i)))
			continue;
		*err = buffer_append(out, bytes_str(comma));
		if (*err == OK)
			*err = buffer_append(out, bytes_str(setting->choices[i]));
		comma = ",";
	}
}

enum err config_format_value(const struct config *c, enum setting_id id, struct buffer *out)
{
	const struct setting *setting = config_setting(id);
	const char *field = (const char *)c + setting->offset;
	enum err err = OK;
	char text[32];
	uint32_t v32 = 0;
	uint64_t v64;

	if (setting->type == TYPE_NUMBER || setting->type == TYPE_CHOICE ||
	    setting->type == TYPE_SET)
		memcpy(&v32, field, sizeof(v32));
	switch (setting->type) {
	case TYPE_NUMBER:
		(void)snprintf(text, sizeof(text), "%u", v32);
		return buffer_append(out, bytes_str(text));
	case TYPE_SIZE:
		memcpy(&v64, field, sizeof(v64));
		return buffer_append(out, bytes_str(text_size(v64).s));
	case TYPE_FLAG:
		return buffer_append(out, bytes_str(*(const bool *)field ? "yes" : "no"));
	case TYPE_CHOICE:
		return buffer_append(out, bytes_str(setting->choices[v32]));
	case TYPE_SET:
		format_set(setting, v32, out, &err);
		return err;
	case TYPE_TEXT:
	case TYPE_LIST:
	case TYPE_CIDRS:
	case TYPE_HOSTS:
	case TYPE_IP:
		break;
	}
	return buffer_append(out, bytes_str(field));
}

/* Format a value into `b` and return it as a string. CONFIG_FIELD_MAX fits every value. */
static const char *value_text(const struct config *c, enum setting_id id, struct buffer *b)
{
	buffer_clear(b);
	must(config_format_value(c, id, b) == OK);
	buffer_must_append(b, bytes_of("", 1));
	return (const char *)b->data;
}

enum err config_get(const struct config *c, const char *name, char *out, size_t size)
{
	const struct setting *setting = config_find(name);
	struct buffer b;
	enum err err = OK;

	if (!setting)
		return ERR_NOT_FOUND;
	buffer_init(&b, CONFIG_FIELD_MAX);
	(void)value_text(c, setting->id, &b);
	if (b.len > size)
		err = ERR_TOO_BIG;
	else
		memcpy(out, b.data, b.len);
	buffer_fini(&b);
	return err;
}

const char *config_redact(const struct setting *setting, const char *value)
{
	return setting->flags & SECRET && value[0] ? "(secret)" : value;
}

void config_show(const struct config *c, struct listing_builder *listing)
{
	static const char *const columns[] = {"name", "value", "origin", "+reload", NULL};
	struct buffer b;
	char location[CONFIG_LOCATION_MAX];

	listing_init(listing, columns, 64u << 10);
	buffer_init(&b, CONFIG_FIELD_MAX);
	for (size_t i = 0; i < SETTING_COUNT; i++) {
		enum setting_id id = (enum setting_id)i;

		listing_text(listing, config_setting(id)->name);
		listing_text(listing, config_redact(config_setting(id), value_text(c, id, &b)));
		listing_text(listing, config_origin_text(c, id, location));
		listing_bool(listing, (config_setting(id)->flags & RELOAD) != 0);
	}
	buffer_fini(&b);
}

/* Workers do not depend on the store, so they need neither its settings nor a change after a
 * migration. `store` still appears, with its default, because older nodes include it. */
static const char *shared_value(const struct config *c, enum setting_id id, struct buffer *b)
{
	return id == SETTING_store ? config_setting(id)->default_value : value_text(c, id, b);
}

void config_format_shared(const struct config *c, char out[SHARED_SETTINGS_MAX])
{
	struct buffer b;
	int len = snprintf(out, SHARED_SETTINGS_MAX, "protocol=" PROTOCOL);

	buffer_init(&b, CONFIG_FIELD_MAX);
	for (size_t i = 0; i < SETTING_COUNT; i++) {
		const struct setting *setting = config_setting((enum setting_id)i);

		if (!(setting->flags & SHARED))
			continue;
		len += snprintf(out + len, SHARED_SETTINGS_MAX - (size_t)len, " %s=%s",
				setting->name, shared_value(c, (enum setting_id)i, &b));
		must(len < (int)SHARED_SETTINGS_MAX);
	}
	buffer_fini(&b);
}

void config_fingerprint(const struct config *c, uint8_t out[16])
{
	static const char protocol[] = "witan protocol " PROTOCOL;
	crypto_generichash_state state;
	struct buffer b;

	buffer_init(&b, CONFIG_FIELD_MAX);
	must(crypto_generichash_init(&state, NULL, 0, 16) == 0);
	(void)crypto_generichash_update(&state, (const uint8_t *)protocol, sizeof(protocol));
	for (size_t i = 0; i < SETTING_COUNT; i++) {
		const struct setting *setting = config_setting((enum setting_id)i);

		if (!(setting->flags & SHARED))
			continue;
		(void)crypto_generichash_update(&state, (const uint8_t *)setting->name,
						strlen(setting->name) + 1);
		const char *value = shared_value(c, (enum setting_id)i, &b);
		(void)crypto_generichash_update(&state, (const uint8_t *)value, strlen(value) + 1);
	}
	must(crypto_generichash_final(&state, out, 16) == 0);
	buffer_fini(&b);
}

static void add_name(char list[CONFIG_ERROR_MAX], const char *name)
{
	size_t len = strlen(list);

	if (len + strlen(name) + 2 <= CONFIG_ERROR_MAX)
		(void)snprintf(list + len, CONFIG_ERROR_MAX - len, "%s%s", len ? " " : "", name);
}

/* Values are compared as text, because a string field may hold stale bytes after its NUL. */
void config_reload(struct config *c, const struct config *updated, struct config_changes *changes)
{
	struct buffer old_value, new_value;

	*changes = (struct config_changes){.applied = ""};
	buffer_init(&old_value, CONFIG_FIELD_MAX);
	buffer_init(&new_value, CONFIG_FIELD_MAX);
	for (size_t i = 0; i < SETTING_COUNT; i++) {
		const struct setting *setting = config_setting((enum setting_id)i);

		if (strcmp(value_text(c, (enum setting_id)i, &old_value),
			   value_text(updated, (enum setting_id)i, &new_value)) == 0)
			continue;
		add_name(setting->flags & RELOAD ? changes->applied : changes->need_restart,
			 setting->name);
		if (!(setting->flags & RELOAD))
			continue;
		memcpy((char *)c + setting->offset, (const char *)updated + setting->offset,
		       setting->size);
		c->origin[i] = updated->origin[i];
		c->line[i] = updated->line[i];
	}
	buffer_fini(&old_value);
	buffer_fini(&new_value);
}
