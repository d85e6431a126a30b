/* Matching node selectors against a node's attributes and labels. */
#include "core/config/selector.h"

#include "core/base/text_value.h"
#include "core/config/config.h"

struct selector_node selector_node_from_info(const struct node_info *info)
{
	return (struct selector_node){
		.id = info->id,
		.name = info->name,
		.zone = info->zone,
		.labels = info->labels,
		.is_scheduler = (info->roles & ROLE_SCHEDULER) != 0,
		.is_member_only = info->roles == ROLE_MEMBER,
	};
}

struct selector selector_parse(struct bytes text)
{
	struct selector selector = {0};

	selector.name = bytes_split(text_plain(text), '=', &selector.value);
	selector.negated =
		selector.name.len > 1 && selector.name.data[selector.name.len - 1] == '!';
	selector.name.len -= selector.negated;
	selector.name = text_plain(selector.name);
	selector.value = text_plain(selector.value);
	return selector;
}

static bool equals(struct bytes text, const char *string)
{
	return bytes_equal(text, bytes_str(string));
}

bool selector_node_value(const struct selector_node *node, struct bytes name, struct bytes *value)
{
	const char *cursor = node->labels;
	struct bytes label;

	if (equals(name, "node"))
		*value = bytes_str(node->name);
	else if (equals(name, "role") && node->is_member_only)
		*value = BYTES("member");
	else if (equals(name, "role"))
		*value = bytes_str(node->is_scheduler ? "scheduler" : "worker");
	else if (equals(name, "zone"))
		*value = bytes_str(node->zone);
	else {
		while (config_next_item(&cursor, &label))
			if (bytes_equal(bytes_split(label, '=', value), name))
				return true;
		return false;
	}
	*value = text_plain(*value);
	return value->len > 0;
}

/* Whether a word of `text` equals `word`, ignoring case. */
static bool has_word(struct bytes text, uint8_t separator, struct bytes word)
{
	while (text.len > 0 && word.len > 0) {
		const struct bytes item = bytes_split(text, separator, &text);

		if (item.len == word.len &&
		    strncasecmp((const char *)item.data, (const char *)word.data, word.len) == 0)
			return true;
	}
	return false;
}

static bool has_gpu_type(const struct selector_node *node, struct bytes type)
{
	const uint8_t separator = memchr(type.data, '_', type.len) ? '_' : '-';
	struct bytes value;

	if (selector_node_value(node, BYTES("gpu_aliases"), &value) && has_word(value, '+', type))
		return true;
	if (!selector_node_value(node, BYTES("gpu_model"), &value))
		return false;
	for (struct bytes rest = type; rest.len > 0;)
		if (!has_word(value, '-', bytes_split(rest, separator, &rest)))
			return bytes_equal(value, type);
	return true;
}

static bool has_value(const struct selector_node *node, struct selector selector)
{
	struct bytes value;

	if (selector_node_value(node, selector.name, &value) && bytes_equal(value, selector.value))
		return true;
	if (selector.value.len > 0 && equals(selector.name, SELECTOR_GPU_TYPE))
		return has_gpu_type(node, selector.value);
	return selector.value.len == ID_TEXT_LEN && equals(selector.name, "node") &&
	       equals(selector.value, id_text(node->id).s);
}

bool selector_matches(const struct selector_node *node, const struct selector *selector)
{
	struct bytes rest = equals(selector->name, SELECTOR_ANY) ? selector->value : BYTES("");
	bool equal = has_value(node, *selector);

	while (!equal && rest.len > 0) {
		const struct selector alternative = selector_parse(bytes_split(rest, '|', &rest));

		equal = has_value(node, alternative) != alternative.negated;
	}
	return equal != selector->negated;
}

bool selector_matches_all(const struct selector_node *node, struct bytes list)
{
	while (list.len > 0) {
		struct bytes rest = {0};
		struct selector selector = selector_parse(bytes_split(list, ',', &rest));

		if (!selector_matches(node, &selector))
			return false;
		list = rest;
	}
	return true;
}
