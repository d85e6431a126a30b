#include "core/config/selector.h"

#include "core/config/config.h"

struct bearer bearer_of(const struct facts *f)
{
	return (struct bearer){
		.id = f->id,
		.name = f->name,
		.zone = f->zone,
		.labels = f->labels,
		.is_scheduler = (f->roles & ROLE_SCHEDULER) != 0,
	};
}

struct on on_read(struct bytes text)
{
	struct on on = {0};

	on.name = bytes_until(text, '=', &on.value);
	on.differs = on.name.len > 1 && on.name.at[on.name.len - 1] == '!';
	on.name.len -= on.differs;
	return on;
}

static bool is(struct bytes text, const char *word)
{
	return bytes_same(text, bytes_str(word));
}

bool bearer_value(const struct bearer *b, struct bytes name, struct bytes *value)
{
	const char *at = b->labels;
	struct bytes label;

	if (is(name, "node"))
		*value = bytes_str(b->name);
	else if (is(name, "role"))
		*value = bytes_str(b->is_scheduler ? "scheduler" : "worker");
	else if (is(name, "zone"))
		*value = bytes_str(b->zone);
	else {
		while (config_item(&at, &label))
			if (bytes_same(bytes_until(label, '=', value), name))
				return true;
		return false;
	}
	return value->len > 0;
}

bool bearer_holds(const struct bearer *b, const struct on *on)
{
	struct bytes value;
	bool same = bearer_value(b, on->name, &value) && bytes_same(value, on->value);

	if (!same && on->value.len == ID_TEXT_LEN && is(on->name, "node"))
		same = is(on->value, id_text(b->id).s);
	return same != on->differs;
}

bool bearer_holds_all(const struct bearer *b, struct bytes list)
{
	while (list.len > 0) {
		struct bytes rest = {0};
		struct on on = on_read(bytes_until(list, ',', &rest));

		if (!bearer_holds(b, &on))
			return false;
		list = rest;
	}
	return true;
}
