/* The syntax of certified labels, and of the constraints that test them.
 *
 *     labels       KEY=VALUE,KEY=VALUE
 *     constraint   certified:KEY:VALUE    not-certified:KEY:VALUE
 *
 * An admin assigns certified labels through an invite (sched/shared/auth/certified_record.h). A constraint
 * on one has no `=`, so it can never match a label that a worker sets itself. */
#pragma once

#include "core/config/selector.h"

/* Of one invite or node. They fit an audit record, and those of all invites fit one listing. */
#define CERTIFIED_LABELS_MAX_LEN 160u

/* Returns NULL or an error message. An empty list is valid. */
const char *certified_labels_validate(const char *labels);
/* Look up the name of a selector from certified_constraint_parse(). */
bool certified_labels_find(const char *labels, struct bytes name, struct bytes *value);

/* True if a constraint has one of the two prefixes and no `=`. The rest may be invalid. */
bool is_certified_constraint(struct bytes text);
/* The selector's name is `certified:KEY`. Returns false for any other or invalid constraint. */
bool certified_constraint_parse(struct bytes text, struct selector *out);

/* These take encoded arrays of constraints, which may be empty, and skip the ordinary ones. */
bool certified_constraints_exist(struct bytes constraints);
/* Returns NULL or an error message. */
const char *certified_constraints_validate(struct bytes constraints);
/* True if `constraints` repeats all of `required`. */
bool certified_constraints_include(struct bytes constraints, struct bytes required);
/* Encode `first`, followed by the certified ones of `constraints`. */
MUST_USE enum err certified_constraints_copy(const char *first, struct bytes constraints,
					     struct buffer *out);
