/* Evaluates selectors against entries of the worker table. */
#include "sched/director/model/constraint.h"

#include "core/base/limits.h"

void constraint_reader_init(struct constraint_reader *reader, struct bytes constraints)
{
	unpack_init(&reader->u, constraints);
	reader->remaining = constraints.len ? unpack_array(&reader->u, 0) : 0;
}

bool constraint_reader_next(struct constraint_reader *reader, struct selector *out)
{
	struct bytes text;

	if (reader->remaining == 0)
		return false;
	reader->remaining--;
	text = unpack_text(&reader->u, JOB_TEXT_MAX);
	*out = selector_parse(text);
	return unpack_err(&reader->u) == OK;
}

static struct selector_node attributes_of(const struct worker_entry *worker)
{
	return (struct selector_node){
		.id = worker->id,
		.name = worker->name,
		.zone = worker->zone,
		.labels = worker->labels ? worker->labels : "",
		.is_scheduler = worker->is_scheduler,
	};
}

bool constraint_attribute(const struct worker_entry *worker, struct bytes name, struct bytes *value)
{
	const struct selector_node attributes = attributes_of(worker);

	return selector_node_value(&attributes, name, value);
}

bool constraint_matches(const struct worker_entry *worker, const struct selector *constraint)
{
	const struct selector_node attributes = attributes_of(worker);

	return worker->has_node_info && selector_matches(&attributes, constraint);
}

bool constraint_find_unmet(const struct worker_entry *worker, struct bytes constraints,
			   struct selector *out)
{
	struct constraint_reader reader;

	constraint_reader_init(&reader, constraints);
	while (constraint_reader_next(&reader, out))
		if (!constraint_matches(worker, out))
			return true;
	return false;
}
