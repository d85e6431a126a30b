/* Evaluates selectors against entries of the worker table. */
#include "sched/director/model/constraint.h"

#include "core/base/limits.h"
#include "sched/shared/job/spec/certified_label.h"

void constraint_reader_init(struct constraint_reader *reader, struct bytes constraints)
{
	reader->remaining = unpack_init_array(&reader->u, constraints);
}

bool constraint_reader_next(struct constraint_reader *reader, struct selector *out)
{
	if (reader->remaining == 0)
		return false;
	reader->remaining--;
	struct bytes text = unpack_text(&reader->u, JOB_TEXT_MAX);
	if (!certified_constraint_parse(text, out))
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

bool constraint_attribute(const struct worker_entry *worker, const struct selector *constraint,
			  struct bytes *value)
{
	const struct selector_node attributes = attributes_of(worker);

	if (constraint->certified)
		return worker->certified_labels &&
		       certified_labels_find(worker->certified_labels, constraint->name, value);
	return selector_node_value(&attributes, constraint->name, value);
}

bool constraint_matches(const struct worker_entry *worker, const struct selector *constraint)
{
	const struct selector_node attributes = attributes_of(worker);
	struct bytes value;

	if (!worker->has_node_info)
		return false;
	if (!constraint->certified)
		return selector_matches(&attributes, constraint);
	const bool equal = constraint_attribute(worker, constraint, &value) &&
			   bytes_equal(value, constraint->value);

	return equal != constraint->negated;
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
