/* Parses, collects and encodes the compound attributes of a job. */
#include "sched/shared/job/spec/builder.h"

#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/base/text_value.h"
#include "sched/shared/proto/files/job_inputs.h"

static_assert(ARGV_MAX == 1024 && DEPENDENCIES_MAX == 16384 && RESOURCE_DEVICES_MAX == 64,
	      "the messages name these limits");

static const struct item_result added = {ITEM_ADDED, NULL};
static const struct item_result too_large = {ITEM_TOO_LARGE, "too long"};

void job_builder_init(struct job_builder *builder, struct job_spec *spec)
{
	*builder = (struct job_builder){.spec = spec,
					.downloads = BUFFER_INIT(DOWNLOAD_TEXT_MAX),
					.inputs = BUFFER_INIT(INPUTS_TEXT_MAX)};
}

void job_builder_fini(struct job_builder *builder)
{
	for (uint32_t i = 0; i < JOB_ATTRIBUTES_MAX; i++)
		string_list_fini(&builder->lists[i]);
	dependency_list_fini(&builder->dependencies);
	secret_list_wipe(&builder->secrets);
	free(builder->steps);
	buffer_fini(&builder->indexes);
	buffer_fini(&builder->downloads);
	buffer_fini(&builder->inputs);
	for (uint32_t i = 0; i < builder->part_count; i++)
		buffer_fini(&builder->parts[i]);
	free(builder->parts);
	*builder = (struct job_builder){0};
}

/* --- parsers --- */

/* `problem` may be NULL. */
static struct item_result refused_if(const char *problem)
{
	return problem ? (struct item_result){ITEM_REFUSED, problem} : added;
}

static struct item_result malformed(const char *expected)
{
	return (struct item_result){ITEM_MALFORMED, expected};
}

static struct item_result add_string(struct job_builder *builder,
				     const struct job_attribute *attribute, const char *text)
{
	struct string_list *list = &builder->lists[attribute - job_attributes];
	const enum err err = string_list_add(list, bytes_str(text), JOB_SIZE_MAX);

	if (err == ERR_FULL)
		return (struct item_result){ITEM_TOO_MANY, "too many values"};
	return err == OK ? added : too_large;
}

/* Of two entries with one name, a shell would use the last, and getenv() the first. */
static struct item_result add_variable(struct job_builder *builder,
				       const struct job_attribute *attribute, const char *text)
{
	struct string_list *list = &builder->lists[attribute - job_attributes];
	const size_t name_len = strcspn(text, "=");

	if (name_len == 0 || text[name_len] != '=')
		return malformed("NAME=value");
	for (uint32_t i = 0; i < list->count; i++)
		if (strncmp(list->items[i], text, name_len + 1) == 0) {
			string_list_remove(list, i);
			break;
		}
	/* The size counts only at the end, because a later value may be shorter. */
	if (string_list_add(list, bytes_str(text), SIZE_MAX) != OK)
		return (struct item_result){ITEM_TOO_MANY, "more than 1024 variables"};
	return added;
}

static struct item_result add_dependencies(struct job_builder *builder, const char *text,
					   enum dependency_condition condition)
{
	struct bytes rest = bytes_str(text), job;

	while (text_list_next(&rest, LIST_COMMAS_OR_BLANKS, &job)) {
		const enum err err = dependency_list_add(&builder->dependencies, job, condition);

		if (err == ERR_TOO_BIG)
			return (struct item_result){ITEM_TOO_MANY, "more than 16384 jobs"};
		if (err != OK)
			return malformed("a job id or id prefix");
	}
	return added;
}

static struct item_result add_gpus(struct job_builder *builder, const char *text)
{
	uint32_t count;

	if (text_to_u32(text, &count) != OK || count > RESOURCE_DEVICES_MAX)
		return malformed("a number from 0 to 64");
	return refused_if(resource_request_add(builder->spec->resources, RESOURCE_GPU, count));
}

static struct item_result add_resources(struct job_builder *builder, const char *text)
{
	return refused_if(resource_request_add_list(builder->spec->resources, text));
}

static struct item_result add_indexes(struct job_builder *builder, const char *text)
{
	const char *expected =
		job_array_parse_list(bytes_str(text), &builder->indexes, &builder->spec->array);

	return expected ? malformed(expected) : added;
}

/* The optional patterns stay at the end of the list. */
static struct item_result add_download(struct job_builder *builder, const char *text,
				       bool is_optional)
{
	struct job_spec *spec = builder->spec;
	const struct bytes old = spec->exec_options.files.download;
	const struct bytes first =
		is_optional ? old : job_files_required(old, spec->optional_downloads);
	AUTO_BUFFER patterns = BUFFER_INIT(DOWNLOAD_TEXT_MAX);

	if (buffer_append(&patterns, first) != OK)
		return too_large;
	const char *problem = job_files_add_download(&patterns, text);

	if (problem)
		return refused_if(problem);
	if (old.len > first.len &&
	    buffer_append(&patterns, bytes_of(old.data + first.len, old.len - first.len)) != OK)
		return too_large;
	if (is_optional)
		spec->optional_downloads += job_files_count_patterns(buffer_bytes(&patterns)) -
					    job_files_count_patterns(old);
	buffer_clear(&builder->downloads);
	buffer_must_append(&builder->downloads, buffer_bytes(&patterns));
	spec->exec_options.files.download = buffer_bytes(&builder->downloads);
	return added;
}

static struct item_result add_input(struct job_builder *builder, const char *text)
{
	struct bytes *member = &builder->spec->exec_options.files.inputs.text;

	if (builder->inputs.len == 0 && buffer_append(&builder->inputs, *member) != OK)
		return too_large;
	const char *problem = job_inputs_add(&builder->inputs, bytes_str(text));

	*member = buffer_bytes(&builder->inputs);
	return refused_if(problem);
}

struct item_result job_builder_add(struct job_builder *builder,
				   const struct job_attribute *attribute, const char *text)
{
	must(builder->spec);
	switch (attribute->parser) {
	case PARSER_STRING:
		return add_string(builder, attribute, text);
	case PARSER_VARIABLE:
		return add_variable(builder, attribute, text);
	case PARSER_AFTER:
		return add_dependencies(builder, text, DEPENDENCY_ENDED);
	case PARSER_AFTER_OK:
		return add_dependencies(builder, text, DEPENDENCY_SUCCEEDED);
	case PARSER_GPUS:
		return add_gpus(builder, text);
	case PARSER_RESOURCES:
		return add_resources(builder, text);
	case PARSER_INDEXES:
		return add_indexes(builder, text);
	case PARSER_DOWNLOAD:
		return add_download(builder, text, false);
	case PARSER_DOWNLOAD_OPTIONAL:
		return add_download(builder, text, true);
	case PARSER_INPUT:
		return add_input(builder, text);
	case PARSER_NONE:
		break;
	}
	never("the attribute has no parser");
}

/* --- the command and the steps --- */

/* The builder becomes the owner of `part`. */
static void keep_part(struct job_builder *builder, struct buffer part)
{
	GROW(builder->parts, builder->part_capacity, builder->part_count + 1, 8);
	builder->parts[builder->part_count++] = part;
}

static struct bytes copy_part(struct job_builder *builder, struct bytes data)
{
	struct buffer part = BUFFER_INIT(data.len);

	buffer_must_append(&part, data);
	keep_part(builder, part);
	return buffer_bytes(&part);
}

void job_builder_add_step(struct job_builder *builder, const struct job_step *step)
{
	struct job_step copy = *step;

	must(builder->step_count < STEPS_MAX);
	copy.command = copy_part(builder, step->command);
	copy.constraints = copy_part(builder, step->constraints);
	GROW(builder->steps, builder->step_capacity, builder->step_count + 1, 4);
	builder->steps[builder->step_count++] = copy;
}

void job_builder_set_command(struct job_builder *builder, const struct job_step *step)
{
	struct job_step only = *step;

	must(builder->step_count == 0);
	if (only.command.len == 0)
		only.command = IMAGE_COMMAND;
	if (only.retries > 0 || (builder->spec->always && only.backoff_ms != STEP_BACKOFF_MS))
		job_builder_add_step(builder, &only);
	else
		builder->spec->command = copy_part(builder, only.command);
}

/* --- encoding --- */

/* Move `encoded` into the builder, and let `member` borrow it. An empty list changes nothing. */
static void keep_list(struct job_builder *builder, struct buffer *encoded, struct bytes *member)
{
	if (encoded->len == 0)
		return;
	*member = buffer_bytes(encoded);
	keep_part(builder, *encoded);
	buffer_init(encoded, encoded->limit);
}

static enum err encode_lists(struct job_builder *builder)
{
	const struct dependency_list *dependencies = &builder->dependencies;
	struct job_spec *spec = builder->spec;
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_SIZE_MAX);

	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		if (string_list_encode(&builder->lists[a - job_attributes], &encoded) != OK)
			return ERR_TOO_BIG;
		keep_list(builder, &encoded, job_attribute_member(a, spec));
	}
	if (secret_list_encode(&builder->secrets, &encoded) != OK)
		return ERR_TOO_BIG;
	keep_list(builder, &encoded, &spec->exec_options.secrets);
	if (dependencies_encode(dependencies->items, dependencies->count, &encoded) != OK)
		return ERR_TOO_BIG;
	keep_list(builder, &encoded, &spec->dependencies);
	if (builder->step_count > 0 &&
	    job_steps_encode(builder->steps, builder->step_count, &encoded) != OK)
		return ERR_TOO_BIG;
	keep_list(builder, &encoded, &spec->steps);
	return OK;
}

enum err job_builder_finish(struct job_builder *builder)
{
	const bool fits =
		encode_lists(builder) == OK && job_spec_size(builder->spec) <= JOB_SIZE_MAX;

	builder->spec = NULL;
	return fits ? OK : ERR_TOO_BIG;
}
