/* Writes the rows of the attribute table as text. */
#include "sched/director/rpc/job_attributes.h"

#include <inttypes.h>
#include <stdio.h>

#include "sched/shared/job/spec/attribute.h"
#include "sched/shared/job/spec/dependency.h"

/* Lists are shortened, so that a listing of the largest job fits a frame. */
#define SHOWN_MAX 1024u
#define PAIR_SIZE (NAME_MAX_LEN + SHOWN_MAX + sizeof("=…"))

struct listing_cell job_attributes_lines_cell(struct buffer *scratch, struct bytes lines)
{
	struct listing_cell text = cell_nil();

	while (lines.len > 0)
		text = cell_append(scratch, " ", bytes_split(lines, '\n', &lines));
	return text;
}

static void add_variable_names(struct buffer *text, struct bytes env)
{
	struct unpack u;

	for (uint32_t count = unpack_init_array(&u, env); count > 0; count--)
		cell_append(text, " ", bytes_before(unpack_text(&u, FRAME_MAX), '='));
}

static void add_secret_names(struct buffer *text, struct bytes encoded)
{
	struct secret secrets[SECRETS_MAX];
	const uint32_t count = encoded.len ? secrets_list(encoded, secrets) : 0;

	for (uint32_t i = 0; i < count; i++)
		cell_append(text, " ", bytes_str(secrets[i].name));
}

static void add_dependencies(struct buffer *text, struct bytes encoded, bool must_succeed)
{
	struct dependency_reader reader = dependencies_read(encoded);
	struct job_dependency dependency;

	while (dependencies_next(&reader, &dependency))
		if ((dependency.condition == DEPENDENCY_SUCCEEDED) == must_succeed)
			cell_format(text, "%s%s%s%s", text->len ? " " : "",
				    dependency.is_alternative ? DEPENDENCY_ALTERNATIVE_PREFIX : "",
				    must_succeed ? "" : dependency_prefixes[dependency.condition],
				    dependency.job);
}

/* Adds nothing for `command` and `steps`, which have columns and a listing of their own, or for
 * `gpus` and `upload_id`, which are other ways to set `resources` and `upload`. */
static void add_compound(struct buffer *text, const struct job_attribute *a,
			 const struct job_spec *spec)
{
	const struct job_files *files = &spec->exec_options.files;
	const struct bytes required = job_files_required(files->download, spec->optional_downloads);

	if (strcmp(a->name, "env") == 0)
		add_variable_names(text, spec->env);
	else if (strcmp(a->name, "secret") == 0)
		add_secret_names(text, spec->exec_options.secrets);
	else if (strcmp(a->name, "here") == 0 && spec->exec_options.here.len > 0)
		cell_text(text, "yes");
	else if (strcmp(a->name, "after") == 0)
		add_dependencies(text, spec->dependencies, false);
	else if (strcmp(a->name, "after_ok") == 0)
		add_dependencies(text, spec->dependencies, true);
	else if (strcmp(a->name, "input") == 0)
		job_attributes_lines_cell(text, files->inputs.text);
	else if (strcmp(a->name, "download_optional") == 0 && required.len < files->download.len)
		job_attributes_lines_cell(text, bytes_of(files->download.data + required.len,
							 files->download.len - required.len));
	else if (strcmp(a->name, "upload") == 0 && files->upload.size > 0)
		cell_format(text, "%" PRIu64 " bytes",
			    files->upload.size + files->upload.parts_size);
	else if (strcmp(a->name, "stdin") == 0 && files->input.size > 0)
		cell_format(text, "%" PRIu64 " bytes", files->input.size);
	else if (strcmp(a->name, "stdin") == 0 && spec->input.is_withheld)
		cell_text(text, "not passed on; " ADVICE_WITHHELD_INPUT);
	else if (a->type == ATTRIBUTE_LIST && !a->decode)
		cell_append_strings(text, " ", *(struct bytes *)job_attribute_member(a, spec));
	else if (a->type == ATTRIBUTE_RESOURCES)
		cell_text(text, spec->resources);
	else if (a->type == ATTRIBUTE_ARRAY && spec->array.step > 0)
		cell_text(text, job_array_text(&spec->array).s);
	else if (a->type == ATTRIBUTE_LAYOUTS && spec->layouts.processes > 0)
		cell_format(text, "%u processes on %u to %u nodes", spec->layouts.processes,
			    spec->layouts.min_nodes, spec->layouts.max_nodes);
	else if (strcmp(a->name, "each_row") == 0 && spec->lines.count > 0 && spec->columns.len > 0)
		cell_format(text, "%" PRIu32 " rows", spec->lines.count);
	else if (a->type == ATTRIBUTE_LINES && spec->lines.count > 0 && spec->columns.len == 0)
		cell_format(text, "%" PRIu32 " lines", spec->lines.count);
	else if (a->type == ATTRIBUTE_FILES)
		job_attributes_lines_cell(text, required);
}

/* Write `name=value`. Returns false if the attribute is not set. */
static bool format_pair(char pair[PAIR_SIZE], const struct job_attribute *a, const void *owner)
{
	AUTO_BUFFER text = BUFFER_INIT(FRAME_MAX);

	if (!job_attribute_is_scalar(a))
		add_compound(&text, a, owner);
	else if (a->type == ATTRIBUTE_TEXT)
		cell_text(&text, job_attribute_member(a, owner));
	else if (job_attribute_get(a, owner) != 0)
		cell_text(&text, job_attribute_format(a, job_attribute_get(a, owner)).s);
	const struct bytes shown = text_prefix(buffer_bytes(&text), SHOWN_MAX);

	if (shown.len > 0)
		snprintf(pair, PAIR_SIZE, "%s=%.*s%s", a->name, BYTES_ARG(shown),
			 shown.len < text.len ? "…" : "");
	return shown.len > 0;
}

/* Every step stores a backoff, which means nothing without retries. */
static struct job_step shown_step(const struct job_spec *spec, uint32_t index)
{
	struct job_step step = job_spec_step(spec, index);

	if (step.retries == 0)
		step.backoff_ms = 0;
	return step;
}

struct listing_cell job_attributes_cell(struct buffer *scratch, const struct job *job,
					bool is_for_owner)
{
	const enum attribute_audience audience = is_for_owner ? SHOWN_TO_OWNER : SHOWN_TO_ALL;
	const struct job_step step = shown_step(&job->spec, job->step);
	struct listing_cell list = cell_list();
	char pair[PAIR_SIZE];

	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		const void *owner = a->scope == OF_JOB ? (const void *)&job->spec : &step;

		if (a->scope != OF_STEP && a->audience <= audience && format_pair(pair, a, owner))
			cell_list_add_text(scratch, &list, bytes_str(pair));
	}
	return list;
}

struct listing_cell job_attributes_step_cell(struct buffer *scratch, const struct job_spec *spec,
					     uint32_t index)
{
	const struct job_step step = shown_step(spec, index);
	const struct job_spec placement = {.constraints = step.constraints};
	struct listing_cell text = cell_nil();
	char pair[PAIR_SIZE];

	for (const struct job_attribute *a = job_attributes; a->name; a++)
		if (a->scope != OF_JOB && a->audience == SHOWN_TO_ALL &&
		    format_pair(pair, a, &step))
			text = cell_append(scratch, " ", bytes_str(pair));
	if (format_pair(pair, job_attribute_named("on"), &placement))
		text = cell_append(scratch, " ", bytes_str(pair));
	return text;
}
