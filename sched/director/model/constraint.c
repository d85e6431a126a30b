#include "sched/director/model/constraint.h"

#include "core/base/limits.h"

void on_first(struct on_reader *r, struct bytes packed)
{
	unpack_init(&r->u, packed);
	r->left = packed.len ? unpack_array(&r->u, 0) : 0;
}

bool on_next(struct on_reader *r, struct on *out)
{
	struct bytes text;

	if (r->left == 0)
		return false;
	r->left--;
	text = unpack_text(&r->u, JOB_TEXT_MAX);
	*out = on_read(text);
	return unpack_err(&r->u) == OK;
}

static struct bearer bearer(const struct hand *h)
{
	return (struct bearer){
		.id = h->id,
		.name = h->name,
		.zone = h->zone,
		.labels = h->labels ? h->labels : "",
		.is_scheduler = h->is_scheduler,
	};
}

bool on_value(const struct hand *h, struct bytes name, struct bytes *value)
{
	const struct bearer b = bearer(h);

	return bearer_value(&b, name, value);
}

bool on_holds(const struct hand *h, const struct on *on)
{
	const struct bearer b = bearer(h);

	return h->has_facts && bearer_holds(&b, on);
}

bool on_fails(const struct hand *h, struct bytes packed, struct on *out)
{
	struct on_reader r;

	on_first(&r, packed);
	while (on_next(&r, out))
		if (!on_holds(h, out))
			return true;
	return false;
}
