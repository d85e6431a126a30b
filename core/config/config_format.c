/* Setting values as text: for display, for the fingerprint and for detecting changes. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/config/config_internal.h"

#define PROTOCOL "1" /* nodes must agree on this to share work */

static const char *const origin_names[] = {"default", "file", "environment", "flag", "cluster"};

const char *config_origin_text(const struct config *c, enum setting_id id,
			       char out[CONFIG_LOCATION_MAX])
{
	if (c->origin[id] == ORIGIN_FILE)
		(void)snprintf(out, CONFIG_LOCATION_MAX, "%s:%u", c->path, c->line[id]);
	else
		(void)snprintf(out, CONFIG_LOCATION_MAX, "%s", origin_names[c->origin[id]]);
	return out;
}

static void format_set(const struct setting *setting, uint32_t mask, struct value_storage *out)
{
	out->s[0] = '\0';
	for (size_t i = 0, len = 0; setting->choices[i]; i++) {
		if (!(mask & (1u << i)))
			continue;
		len += (size_t)snprintf(out->s + len, sizeof(out->s) - len, "%s%s", len ? "," : "",
					setting->choices[i]);
		must(len < sizeof(out->s));
	}
}

const char *config_value_text(const struct setting *setting, const void *field,
			      struct value_storage *storage)
{
	switch (setting->type) {
	case TYPE_NUMBER:
		(void)snprintf(storage->s, sizeof(storage->s), "%u", *(const uint32_t *)field);
		return storage->s;
	case TYPE_SIZE:
		(void)snprintf(storage->s, sizeof(storage->s), "%s",
			       text_size(*(const uint64_t *)field).s);
		return storage->s;
	case TYPE_FLAG:
		return *(const bool *)field ? "yes" : "no";
	case TYPE_CHOICE:
		return setting->choices[*(const uint32_t *)field];
	case TYPE_SET:
		format_set(setting, *(const uint32_t *)field, storage);
		return storage->s;
	case TYPE_TEXT:
	case TYPE_LIST:
	case TYPE_CIDRS:
	case TYPE_HOSTS:
	case TYPE_IP:
		break;
	}
	return field;
}

static const char *value_text(const struct config *c, enum setting_id id,
			      struct value_storage *storage)
{
	const struct setting *setting = config_setting(id);

	return config_value_text(setting, (const char *)c + setting->offset, storage);
}

enum err config_get(const struct config *c, const char *name, char *out, size_t size)
{
	const struct setting *setting = config_find(name);
	struct value_storage storage;

	if (!setting)
		return ERR_NOT_FOUND;
	const char *value = value_text(c, setting->id, &storage);
	if (strlen(value) >= size)
		return ERR_TOO_BIG;
	memmove(out, value, strlen(value) + 1);
	return OK;
}

const char *config_redact(const struct setting *setting, const char *value)
{
	return setting->flags & SECRET && value[0] ? "(secret)" : value;
}

void config_show(const struct config *c, struct listing_builder *listing)
{
	static const char *const columns[] = {"name", "value", "origin", "+reload", NULL};
	struct value_storage storage;
	char location[CONFIG_LOCATION_MAX];

	listing_init(listing, columns, 64u << 10);
	for (size_t i = 0; i < SETTING_COUNT; i++) {
		enum setting_id id = (enum setting_id)i;

		listing_text(listing, config_setting(id)->name);
		listing_text(listing,
			     config_redact(config_setting(id), value_text(c, id, &storage)));
		listing_text(listing, config_origin_text(c, id, location));
		listing_bool(listing, (config_setting(id)->flags & RELOAD) != 0);
	}
}

/* Workers do not depend on the store, so they need neither its settings nor a change after a
 * migration. `store` still appears, with its default, so that the fingerprint stays the same.
 *
 * The timings of a failure_detection profile also appear as the defaults, so that workers keep
 * getting jobs while a rolling restart changes the profile. */
static const char *shared_value(const struct config *c, enum setting_id id,
				struct value_storage *storage)
{
	const bool is_from_profile = c->failure_detection != FAILURE_DETECTION_DEFAULT &&
				     c->origin[id] == ORIGIN_DEFAULT &&
				     strcmp(config_setting(id)->section, "gossip") == 0;

	if (id == SETTING_store || is_from_profile)
		return config_setting(id)->default_value;
	return value_text(c, id, storage);
}

void config_format_shared(const struct config *c, char out[SHARED_SETTINGS_MAX])
{
	struct value_storage storage;
	int len = snprintf(out, SHARED_SETTINGS_MAX, "protocol=" PROTOCOL);

	for (size_t i = 0; i < SETTING_COUNT; i++) {
		const struct setting *setting = config_setting((enum setting_id)i);

		if (!(setting->flags & SHARED))
			continue;
		len += snprintf(out + len, SHARED_SETTINGS_MAX - (size_t)len, " %s=%s",
				setting->name, shared_value(c, (enum setting_id)i, &storage));
		must(len < (int)SHARED_SETTINGS_MAX);
	}
}

void config_fingerprint(const struct config *c, uint8_t out[16])
{
	static const char protocol[] = "witan protocol " PROTOCOL;
	crypto_generichash_state state;
	struct value_storage storage;

	must(crypto_generichash_init(&state, NULL, 0, 16) == 0);
	(void)crypto_generichash_update(&state, (const uint8_t *)protocol, sizeof(protocol));
	for (size_t i = 0; i < SETTING_COUNT; i++) {
		const struct setting *setting = config_setting((enum setting_id)i);

		if (!(setting->flags & SHARED))
			continue;
		(void)crypto_generichash_update(&state, (const uint8_t *)setting->name,
						strlen(setting->name) + 1);
		const char *value = shared_value(c, (enum setting_id)i, &storage);
		(void)crypto_generichash_update(&state, (const uint8_t *)value, strlen(value) + 1);
	}
	must(crypto_generichash_final(&state, out, 16) == 0);
}

static void add_name(char list[CONFIG_ERROR_MAX], const char *name)
{
	if (strlen(list) + strlen(name) + 2 <= CONFIG_ERROR_MAX)
		text_append_item(list, CONFIG_ERROR_MAX, " ", name);
}

/* Values are compared as text, because a string field may hold stale bytes after its NUL. An origin
 * is copied even if the value stays: writing a default into the file is an edit of the policy. */
void config_reload(struct config *c, const struct config *updated, struct config_changes *changes)
{
	struct value_storage old_value, new_value;

	*changes = (struct config_changes){.applied = ""};
	for (size_t i = 0; i < SETTING_COUNT; i++) {
		const struct setting *setting = config_setting((enum setting_id)i);

		if (strcmp(value_text(c, (enum setting_id)i, &old_value),
			   value_text(updated, (enum setting_id)i, &new_value)) != 0)
			add_name(setting->flags & RELOAD ? changes->applied : changes->need_restart,
				 setting->name);
		if (!(setting->flags & RELOAD))
			continue;
		memcpy((char *)c + setting->offset, (const char *)updated + setting->offset,
		       setting->size);
		c->origin[i] = updated->origin[i];
		c->line[i] = updated->line[i];
	}
}
