/* The table of the policy's settings, and operations on subsets of them. */
#include "core/config/policy.h"

#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/config/config_internal.h"
#include "core/config/witness_list.h"

#define ROW(name)                                                                                  \
	{                                                                                          \
		SETTING_##name, offsetof(struct policy, name)                                      \
	}

static const struct row {
	enum setting_id id;
	size_t offset;
} rows[] = {
	ROW(public_port),
	ROW(witnesses),
	ROW(lease_s),
	ROW(kill_after_s),
	ROW(restart_grace_s),
	ROW(outage_grace_s),
	ROW(planned_outage_grace_s),
	ROW(long_running_after_s),
	ROW(max_lost_attempts),
	ROW(worker_expiry_s),
	ROW(history_jobs),
	ROW(history_failed_jobs),
	ROW(history_keep_s),
	ROW(share_uploads),
	ROW(distributed_execution),
};

#define ROW_COUNT (sizeof(rows) / sizeof(*rows))

static const struct row *find_row(enum setting_id id)
{
	for (const struct row *row = rows; row < rows + ROW_COUNT; row++)
		if (row->id == id)
			return row;
	return NULL;
}

static uint32_t bit_of(const struct row *row)
{
	must(row);
	return 1u << (row - rows);
}

static const void *value_of(const struct policy *policy, const struct row *row)
{
	return (const char *)policy + row->offset;
}

static void set_value(struct policy *policy, const struct row *row, const void *value)
{
	memcpy((char *)policy + row->offset, value, config_setting(row->id)->size);
}

bool policy_includes(enum setting_id id)
{
	return find_row(id) != NULL;
}

bool policy_has(const struct policy *policy, enum setting_id id)
{
	return policy_includes(id) && (policy->given & bit_of(find_row(id)));
}

void policy_add(struct policy *policy, enum setting_id id)
{
	policy->given |= bit_of(find_row(id));
}

struct policy policy_of_config(const struct config *config, enum config_origin lowest)
{
	struct policy policy = {0};

	for (const struct row *row = rows; row < rows + ROW_COUNT; row++) {
		set_value(&policy, row, (const char *)config + config_setting(row->id)->offset);
		if (config->origin[row->id] >= lowest)
			policy.given |= bit_of(row);
	}
	return policy;
}

struct policy policy_to_found(const struct policy *own)
{
	struct policy policy = *own;

	for (const struct row *row = rows; row < rows + ROW_COUNT; row++)
		if (row->id != SETTING_public_port || own->public_port != 0)
			policy.given |= bit_of(row);
	return policy;
}

struct policy policy_merge(const struct policy *base, const struct policy *changes)
{
	struct policy merged = *base;

	for (const struct row *row = rows; row < rows + ROW_COUNT; row++)
		if (changes->given & bit_of(row))
			set_value(&merged, row, value_of(changes, row));
	merged.given |= changes->given;
	return merged;
}

/* A text may hold stale bytes after its NUL. */
static bool has_same_value(const struct policy *a, const struct policy *b, const struct row *row)
{
	const struct setting *setting = config_setting(row->id);
	struct value_storage storage_a, storage_b;

	return strcmp(config_value_text(setting, value_of(a, row), &storage_a),
		      config_value_text(setting, value_of(b, row), &storage_b)) == 0;
}

struct policy policy_subtract(const struct policy *policy, const struct policy *other)
{
	struct policy rest = *policy;

	for (const struct row *row = rows; row < rows + ROW_COUNT; row++)
		if ((policy->given & other->given & bit_of(row)) &&
		    has_same_value(policy, other, row))
			rest.given &= ~bit_of(row);
	return rest;
}

void policy_copy_to_config(const struct policy *policy, enum setting_id id, struct config *config)
{
	const struct setting *setting = config_setting(id);

	must(policy_has(policy, id));
	memcpy((char *)config + setting->offset, value_of(policy, find_row(id)), setting->size);
	config->origin[id] = ORIGIN_CLUSTER;
}

enum err policy_check(const struct policy *policy, char error[CONFIG_ERROR_MAX])
{
	struct witness_list witnesses;

	if (policy->kill_after_s * 2ull > policy->lease_s)
		return config_error(error, "", KILL_AFTER_ERROR, policy->kill_after_s,
				    policy->lease_s);
	return witness_list_parse(policy->witnesses, &witnesses, error) == OK ? OK : ERR_USAGE;
}

struct policy_text policy_format(const struct policy *policy)
{
	struct policy_text text = {""};
	struct value_storage storage;

	for (const struct row *row = rows; row < rows + ROW_COUNT; row++) {
		const struct setting *setting = config_setting(row->id);

		if (policy->given & bit_of(row))
			text_append(text.s, sizeof(text.s), "%s%s=%s", text.s[0] ? " " : "",
				    setting->name,
				    config_value_text(setting, value_of(policy, row), &storage));
	}
	return text;
}

static bool parse_item(struct bytes item, struct policy *policy)
{
	char name[64], text[sizeof(policy->witnesses)];
	struct witness_list witnesses;
	char error[CONFIG_ERROR_MAX];
	struct bytes value = {0};

	if (!bytes_to_string(bytes_split(item, '=', &value), name, sizeof(name)) ||
	    !bytes_to_string(value, text, sizeof(text)))
		return false;
	const struct setting *setting = config_find(name);
	const struct row *row = setting ? find_row(setting->id) : NULL;

	if (!row || config_parse_value(setting, text, (char *)policy + row->offset) != OK)
		return false;
	policy->given |= bit_of(row);
	return row->id != SETTING_witnesses ||
	       witness_list_parse(policy->witnesses, &witnesses, error) == OK;
}

enum err policy_parse(struct bytes text, struct policy *out)
{
	struct policy policy = {0};

	*out = policy;
	while (text.len > 0)
		if (!parse_item(bytes_split(text, ' ', &text), &policy))
			return ERR_MALFORMED;
	*out = policy;
	return OK;
}
