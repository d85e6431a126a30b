/* Builds the compound attributes of a job spec, for flags, job files and API requests alike.
 *
 *     job_builder_init(&builder, &spec);
 *     result = job_builder_add(&builder, job_attribute_named("env"), "A=1");
 *     job_builder_set_command(&builder, &step);
 *     err = job_builder_finish(&builder);
 *
 * The builder copies what it is given, and the spec borrows from the builder. The front ends put
 * the results in their own words, and call job_spec_validate() afterwards.
 *
 * The director compares the digests of requests that have the same idempotency key, so the same
 * input must give the same bytes in every release. That includes the order within lists. */
#pragma once

#include "sched/shared/job/spec/attribute.h"
#include "sched/shared/job/spec/dependency.h"
#include "sched/shared/job/spec/secret_list.h"
#include "sched/shared/job/spec/spec.h"
#include "sched/shared/job/spec/string_list.h"

enum item_status {
	ITEM_ADDED,
	ITEM_MALFORMED, /* `text` says what would be valid, as in "NAME=value" */
	ITEM_REFUSED,   /* in this and the following cases, `text` says why */
	ITEM_TOO_MANY,
	ITEM_TOO_LARGE,
};

struct item_result {
	enum item_status status;
	const char *text; /* a constant; NULL if the item was added */
};

struct job_builder {
	struct job_spec *spec;                        /* NULL once it is finished */
	struct string_list lists[JOB_ATTRIBUTES_MAX]; /* by row of the attribute table */
	struct dependency_list dependencies;
	struct secret_list secrets; /* front ends add to it, because only they can get the values */
	struct job_step *steps;
	uint32_t step_count, step_capacity;
	struct buffer indexes, downloads, inputs;
	struct buffer *parts; /* the other memory that the spec and the steps borrow */
	uint32_t part_count, part_capacity;
};

/* `spec` may have attributes already, as from a job file. Downloads and inputs are appended to its
 * own. Any other list replaces its own, unless nothing is added. */
void job_builder_init(struct job_builder *builder, struct job_spec *spec);
/* Also accepts a zeroed builder. */
void job_builder_fini(struct job_builder *builder);

/* Add one value of an attribute whose row has a parser. */
MUST_USE struct item_result job_builder_add(struct job_builder *builder,
					    const struct job_attribute *attribute,
					    const char *text);
/* For a job without steps. An empty `step->command` stands for the image's. Only steps have
 * retries, so a command with retries becomes the job's one step. */
void job_builder_set_command(struct job_builder *builder, const struct job_step *step);
/* At most STEPS_MAX times. */
void job_builder_add_step(struct job_builder *builder, const struct job_step *step);
/* Encode the lists into the spec. Fails with ERR_TOO_BIG if the spec exceeds JOB_SIZE_MAX. */
MUST_USE enum err job_builder_finish(struct job_builder *builder);
