/* Checks, edits and applies label overrides. */
#include "core/config/label_overrides.h"

#include <assert.h>
#include <string.h>

#include "core/base/text_value.h"
#include "core/config/config.h"

static_assert(CONFIG_HOST_MAX == 128, "label_problem() names the limit");

static bool has_value(struct bytes item)
{
	return bytes_before(item, '=').len < item.len;
}

/* These would be accepted, but no selector could match them. */
static const char *unselectable_problem(struct bytes item)
{
	struct bytes value = BYTES(""), name = bytes_split(item, '=', &value);

	if (bytes_equal(name, BYTES("node")) || bytes_equal(name, BYTES("role")) ||
	    bytes_equal(name, BYTES("zone")))
		return "node, role and zone are built in, and come from the configuration";
	if (name.data[name.len - 1] == '!')
		return "a name cannot end in `!`";
	if (text_plain(name).len != name.len || text_plain(value).len != value.len)
		return "remove the quotes or spaces around the name and the value";
	return NULL;
}

const char *label_problem(enum label_action action, struct bytes item)
{
	if (bytes_before(item, '=').len == 0)
		return "the name is empty";
	if (item.len > CONFIG_HOST_MAX)
		return "it is longer than 128 bytes";
	for (size_t i = 0; i < item.len; i++) {
		if (item.data[i] < 0x20 || item.data[i] == 0x7f)
			return "it contains a control character";
		if (item.data[i] == ',')
			return "it contains a comma; give each label as its own argument";
	}
	if (action != LABEL_SET)
		return has_value(item) ? "give only the name" : NULL;
	return has_value(item) ? unselectable_problem(item) : "expected NAME=VALUE";
}

struct bytes label_find(const char *list, struct bytes item)
{
	struct bytes candidate;

	while (config_next_item(&list, &candidate))
		if (bytes_equal(bytes_before(candidate, '='), bytes_before(item, '=')))
			return candidate;
	return BYTES("");
}

static enum err append(char *list, size_t max_len, struct bytes item)
{
	size_t len = strlen(list);

	if (len + (len > 0) + item.len > max_len)
		return ERR_TOO_BIG;
	if (len > 0)
		list[len++] = ',';
	memcpy(list + len, item.data, item.len);
	list[len + item.len] = '\0';
	return OK;
}

static void remove_name(char *list, struct bytes item)
{
	const struct bytes found = label_find(list, item);

	if (found.len == 0)
		return;
	char *start = list + ((const char *)found.data - list);
	const char *end = start + found.len;

	if (*end == ',')
		end++;
	else if (start > list)
		start--;
	memmove(start, end, strlen(end) + 1);
}

enum err label_overrides_parse(struct bytes file, char out[LABEL_OVERRIDES_MAX_LEN + 1])
{
	enum err err = OK;

	out[0] = '\0';
	if (file.len == 0 || file.data[file.len - 1] != '\n')
		return ERR_TRUNCATED;
	for (struct bytes rest = bytes_of(file.data, file.len - 1); err == OK && rest.len > 0;) {
		const struct bytes item = bytes_split(rest, ',', &rest);

		if (label_problem(has_value(item) ? LABEL_SET : LABEL_UNSET, item) ||
		    label_find(out, item).len > 0)
			return ERR_MALFORMED;
		err = append(out, LABEL_OVERRIDES_MAX_LEN, item);
	}
	return err;
}

enum err label_overrides_apply(char overrides[LABEL_OVERRIDES_MAX_LEN + 1], const char *configured,
			       const struct label_request *request)
{
	const char *cursor = request->items;
	struct bytes item;
	enum err err = OK;

	if (request->action == LABEL_RESET && !request->items[0])
		overrides[0] = '\0';
	while (err == OK && config_next_item(&cursor, &item)) {
		if (request->action == LABEL_SET && bytes_equal(label_find(overrides, item), item))
			continue; /* keep its position, so that a repeated command changes nothing */
		remove_name(overrides, item);
		if (request->action == LABEL_SET ||
		    (request->action == LABEL_UNSET && label_find(configured, item).len > 0))
			err = append(overrides, LABEL_OVERRIDES_MAX_LEN, item);
	}
	return err;
}

enum err label_overrides_merge(const char *overrides, const char *configured,
			       char out[LABELS_MAX_LEN + 1])
{
	struct bytes item;
	enum err err = OK;

	out[0] = '\0';
	while (err == OK && config_next_item(&configured, &item))
		if (label_find(overrides, item).len == 0)
			err = append(out, LABELS_MAX_LEN, item);
	while (err == OK && config_next_item(&overrides, &item))
		if (has_value(item))
			err = append(out, LABELS_MAX_LEN, item);
	return err;
}
