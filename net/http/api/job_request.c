/* Builds a job spec from validated JSON, or from a job file. */
#include "net/http/api/job_request.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "core/base/text_file.h"
#include "net/http/api/job_table.h"
#include "net/http/api/value.h"
#include "sched/job/attribute.h"
#include "sched/job/dependency.h"
#include "sched/job/job_file.h"
#include "sched/job/variables.h"
#include "sched/proto/job_inputs.h"

#define JOB_ID_PATTERN "^[0-9A-Fa-fn][0-9A-Fa-f.-]*$"

/* --- the schema --- */

/* build_schemas() adds the attribute table's rows to these. A job file replaces `spec_fields`. */
static struct api_field spec_fields[JOB_ATTRIBUTES_MAX], limit_fields[JOB_ATTRIBUTES_MAX];
static struct api_field request_fields[JOB_ATTRIBUTES_MAX] = {
	FIELD("file", STRING,
	      "The text of a job file. Combines only with parameters, name, secrets, start_at, "
	      "each_line, each_row, each, upload_id, stdin_id, inputs, after and after_ok.",
	      .min = 1, .max = JOB_SIZE_MAX),
	FIELD_PARAMETERS,
};
static struct api_field step_fields[JOB_ATTRIBUTES_MAX] = {
	FIELD("name", STRING, "Unique within the job", .required = true, .min = 1,
	      .max = NAME_MAX_LEN),
	FIELD_COMMAND("The program and its arguments", .required = true),
};
static struct api_field array_fields[JOB_ATTRIBUTES_MAX] = {
	FIELD("first", INTEGER, "The first index", .max = ARRAY_INDEX_MAX),
	FIELD("last", INTEGER, "The last index", .max = ARRAY_INDEX_MAX),
	FIELD("step", INTEGER, "The increment (default: 1)", .min = 1, .max = ARRAY_INDEX_MAX),
	FIELD("indexes", STRING, "All values of $WITAN_INDEX, such as 1-100 or 1,3,7-9", .min = 1),
};

static const struct api_schema step_schema = {"StepRequest", step_fields, NULL};
static const struct api_schema limit_schema = {"LimitsRequest", limit_fields, NULL};
static const struct api_schema array_schema = {"ArrayRequest", array_fields, NULL};
static const struct api_schema spec_schema = {NULL, spec_fields, NULL};
const struct api_schema job_request_schema = {"JobRequest", request_fields, &spec_schema};

/* The fields of attributes that are not scalars. */
static const struct api_field own_fields[] = {
	FIELD_COMMAND("The program and its arguments; no shell is involved"),
	FIELD("steps", OBJECT, "Instead of `command`", .list = true, .schema = &step_schema,
	      .min_items = 1, .max_items = STEPS_MAX),
	FIELD("env", MAP, "Environment variables", .max_items = ARGV_MAX),
	FIELD_CONSTRAINTS("Run only on workers with these labels"),
	FIELD("limits", OBJECT, "Resource limits", .schema = &limit_schema),
	FIELD("resources", SCALAR_MAP, "Units to reserve of each named resource, such as `gpu`",
	      .max_items = JOB_RESOURCES_MAX, .documented_as_counts = true),
	FIELD("array", OBJECT, "Run once for each $WITAN_INDEX", .schema = &array_schema),
	FIELD("download", STRING, "Paths or wildcards to keep as result files", .list = true),
	FIELD("mounts", STRING,
	      "Each HOST:PATH or HOST:PATH:ro makes a path of the worker appear in the image",
	      .list = true, .max_items = IMAGE_MOUNTS_MAX),
	FIELD("inputs", STRING,
	      "ID or ID:PATH. Start after these jobs have succeeded, with their result files in "
	      "inputs/1, inputs/2 and so on",
	      .list = true, .min = 1),
	FIELD("secrets", MAP, "The job reads each from the path in $WITAN_SECRET_NAME",
	      .max_items = SECRETS_MAX),
	FIELD("upload_id", STRING, "An uploaded archive to unpack into the job's directory"),
	FIELD("stdin_id", STRING, "An upload to pass as standard input"),
	FIELD("each_line", STRING,
	      "Run once for each line that is not blank, passed in $WITAN_LINE"),
	FIELD("each_row", STRING,
	      "The text of a CSV, TSV or JSON Lines file. Run once for each row; a column replaces "
	      "{NAME} in arguments, and is in $COLUMN_NAME"),
	FIELD("each", OBJECT, "Run once for each combination of these columns' values",
	      .list = true, .schema = &job_list_of_values_schema, .max_items = COLUMNS_MAX),
	FIELD("after", STRING, "Start after these jobs have ended", .list = true, .min = 1,
	      .max = JOB_REF_LEN, .pattern = JOB_ID_PATTERN, .max_items = DEPENDENCIES_MAX),
	FIELD("after_ok", STRING,
	      "Start after these jobs have succeeded; otherwise cancel this one", .list = true,
	      .min = 1, .max = JOB_REF_LEN, .pattern = JOB_ID_PATTERN,
	      .max_items = DEPENDENCIES_MAX),
	{0},
};

static struct api_field own_field(const char *name)
{
	const struct api_field *field =
		api_schema_find(&(struct api_schema){.fields = own_fields}, name);

	must(field);
	return *field;
}

static struct api_field field_for(const struct job_attribute *a)
{
	struct api_field field = FIELD(job_attribute_api_name(a), STRING,
				       a->api_help ? a->api_help : a->help, .choices = a->choices);

	if (!job_attribute_is_scalar(a))
		return own_field(field.name);
	if (a->type == ATTRIBUTE_BOOL) {
		field.type = API_BOOL;
	} else if (a->unit == UNIT_WALL_US) {
		field.type = API_TIME;
	} else if (!a->choices) {
		field.type = a->type == ATTRIBUTE_TEXT ? API_STRING : API_INTEGER;
		field.min = a->min;
		field.max = a->max < API_INTEGER_MAX ? a->max : API_INTEGER_MAX;
	}
	return field;
}

/* Does nothing if there is a field of that name. */
static void add_field(struct api_field *fields, struct api_field field)
{
	while (fields->name && strcmp(fields->name, field.name) != 0)
		fields++;
	if (!fields->name)
		*fields = field;
}

/* Runs before main(), because the constant operation tables point to the result. */
__attribute__((constructor)) static void build_schemas(void)
{
	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		if (!job_attribute_api_name(a)[0])
			continue;
		struct api_field field = field_for(a);

		if (a->api_object) {
			add_field(spec_fields, own_field(a->api_object));
			add_field(!strcmp(a->api_object, "array") ? array_fields : limit_fields,
				  field);
		} else if (a->scope != OF_STEP) {
			add_field(a->api_with_file ? request_fields : spec_fields, field);
		}
		if (a->scope == OF_EACH_STEP)
			field.help = "Default: the job's";
		if (a->scope != OF_JOB)
			add_field(step_fields, field);
	}
	add_field(step_fields,
		  (struct api_field)FIELD_CONSTRAINTS(
			  "Place this step on its own, on a worker with these labels"));
}

/* --- building the request --- */

struct builder {
	struct api_call *call;
	struct job_file file; /* holds the request, even if there is no file */
	/* The encoded parts, which the request borrows. Allocated in full, so they never move. */
	struct buffer parts;
	size_t part_start;
	struct buffer steps; /* encoded from parts */
	struct buffer indexes, file_text;
	struct job_extras *extras;
	bool too_large, has_long_string;
};

/* The part that an encoder has just appended. */
static struct bytes take_part(struct builder *b, enum err encoded)
{
	struct bytes part = bytes_of(b->parts.data + b->part_start, b->parts.len - b->part_start);

	b->part_start = b->parts.len;
	b->too_large = b->too_large || encoded != OK;
	return part;
}

static struct bytes add_strings(struct builder *b, const json_t *object, const char *key)
{
	const json_t *strings = json_object_get(object, key);

	for (size_t i = 0; i < json_array_size(strings); i++)
		if (json_string_length(json_array_get(strings, i)) > JOB_TEXT_MAX)
			b->too_large = b->has_long_string = true;
	return take_part(b, value_encode_strings(strings, &b->parts));
}

static struct bytes add_map(struct builder *b, const char *key)
{
	return take_part(b, value_encode_map(json_object_get(b->call->input, key), &b->parts));
}

static bool fail_too_large(const struct builder *b)
{
	if (b->has_long_string)
		return api_fail(b->call, 413, NULL,
				"an argument or constraint is longer than the limit of %u KiB",
				JOB_TEXT_MAX >> 10);
	return api_fail(b->call, 413, NULL, ERROR_JOB_TOO_LARGE);
}

/* Copy the scalar attributes of one scope from a validated request or step. Those that are absent
 * keep their value. */
static void read_scalars(const json_t *input, enum attribute_scope scope, void *owner)
{
	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		const char *name = job_attribute_api_name(a);
		const json_t *object =
			a->api_object ? json_object_get(input, a->api_object) : input;

		if (a->scope != scope || !job_attribute_is_scalar(a) || !value_has(object, name))
			continue;
		if (a->type == ATTRIBUTE_TEXT)
			value_copy(object, name, job_attribute_member(a, owner), a->size);
		else if (a->type == ATTRIBUTE_BOOL)
			job_attribute_set(a, owner, value_bool(object, name));
		else if (a->choices)
			job_attribute_set(
				a, owner,
				(uint64_t)api_choice_index(a->choices, value_string(object, name)));
		else if (a->unit == UNIT_WALL_US)
			job_attribute_set(a, owner, value_time_us(object, name));
		else
			job_attribute_set(a, owner, value_u64(object, name, 0));
	}
}

/* --- a job in JSON --- */

static struct job_step read_step(struct builder *b, const json_t *object, struct job_step step)
{
	value_copy(object, "name", step.name, sizeof(step.name));
	step.command = add_strings(b, object, "command");
	step.constraints = add_strings(b, object, "constraints");
	read_scalars(object, OF_STEP, &step);
	read_scalars(object, OF_EACH_STEP, &step);
	return step;
}

static struct bytes read_command(struct builder *b, const json_t *input)
{
	return value_has(input, "command") ? add_strings(b, input, "command") : IMAGE_COMMAND;
}

static bool read_steps(struct builder *b, const json_t *input, struct job_spec *spec)
{
	struct job_step defaults = {.backoff_ms = STEP_BACKOFF_MS};
	const json_t *list = json_object_get(input, "steps");
	struct job_step steps[STEPS_MAX];
	uint32_t count = 0;

	read_scalars(input, OF_EACH_STEP, &defaults);
	for (; count < json_array_size(list); count++) {
		steps[count] = read_step(b, json_array_get(list, count), defaults);
		for (uint32_t i = 0; i < count; i++)
			if (strcmp(steps[i].name, steps[count].name) == 0)
				return api_fail(b->call, 400, "steps", "two steps are called `%s`",
						steps[i].name);
		if (steps[count].with_previous && (count == 0 || steps[count].pause_before))
			return api_fail(b->call, 400, "steps",
					"step `%s` cannot be parallel: it is the first, or has "
					"`pause_before`",
					steps[count].name);
	}
	if (count == 0 && defaults.retries > 0) { /* only steps have retries */
		steps[0] = defaults;
		steps[count++].command = read_command(b, input);
	}
	if (count == 0)
		spec->command = read_command(b, input);
	else if (job_steps_encode(steps, count, &b->steps) != OK)
		b->too_large = true;
	spec->steps = buffer_bytes(&b->steps);
	return true;
}

static bool read_range(struct builder *b, const json_t *object, struct job_array *array)
{
	const char *missing = !value_has(object, "first")  ? "array.first"
			      : !value_has(object, "last") ? "array.last"
							   : NULL;

	if (missing)
		return api_fail(b->call, 400, missing, "`%s` is required", missing);
	array->first = value_u32(object, "first", 0);
	array->last = value_u32(object, "last", 0);
	array->step = value_u32(object, "step", 1);
	if (array->last < array->first)
		return api_fail(b->call, 400, "array.last", "`array.last` is below `array.first`");
	array->last -= (array->last - array->first) % array->step;
	return true;
}

static bool read_array(struct builder *b, const json_t *object, struct job_array *array)
{
	const bool has_range = value_has(object, "first") || value_has(object, "last") ||
			       value_has(object, "step");
	const bool has_inputs = value_has(b->call->input, "each_line") ||
				job_table_is_requested(b->call->input, &b->file);

	if (json_object_size(object) == 0)
		return true;
	if (!value_has(object, "indexes"))
		return (!has_range && has_inputs) || read_range(b, object, array);
	const char *expected = has_range ? "no `first`, `last` or `step` beside it"
					 : job_array_parse_list(value_bytes(object, "indexes"),
								&b->indexes, array);

	return !expected ||
	       api_fail(b->call, 400, "array.indexes", "`array.indexes` takes %s", expected);
}

static bool read_resources(const struct builder *b, json_t *resources, struct job_spec *spec)
{
	for (void *item = json_object_iter(resources); item;
	     item = json_object_iter_next(resources, item)) {
		const json_t *value = json_object_iter_value(item);
		uint32_t count = (uint32_t)json_integer_value(value);
		const bool valid =
			json_is_string(value)
				? text_to_u32(json_string_value(value), &count) == OK
				: json_is_integer(value) && json_integer_value(value) == count;
		const char *error = valid ? resource_request_add(spec->resources,
								 json_object_iter_key(item), count)
					  : "expected a whole number up to 1000000000";

		if (error)
			return api_fail(b->call, 400, "resources", "`resources`: %s", error);
	}
	return true;
}

static bool read_spec(struct builder *b, const json_t *input, struct job_spec *spec)
{
	if (value_has(input, "command") == value_has(input, "steps") &&
	    (value_has(input, "command") || !value_has_content(input, "image")))
		return api_fail(b->call, 400, "command",
				"give exactly one of `command`, `steps` and `file`");
	if (value_has_content(input, "parameters"))
		return api_fail(b->call, 400, "parameters", "`parameters` requires `file`");
	read_scalars(input, OF_JOB, spec);
	spec->env = add_map(b, "env");
	spec->constraints = add_strings(b, input, "constraints");
	if (value_has_content(input, "mounts"))
		spec->exec_options.image.mounts = add_strings(b, input, "mounts");
	return read_array(b, json_object_get(input, "array"), &spec->array) &&
	       read_resources(b, json_object_get(input, "resources"), spec) &&
	       read_steps(b, input, spec);
}

/* --- a job file --- */

/* The paths in a job file are the client's, so the request must supply the contents. */
static bool check_file_secrets(const struct builder *b)
{
	const char *entry = (const char *)b->file.secrets.data;
	char name[NAME_MAX_LEN + 1];

	for (uint32_t i = 0; i < b->file.secret_count; i++, entry += strlen(entry) + 1) {
		snprintf(name, sizeof(name), "%.*s", (int)strcspn(entry, "="), entry);
		if (!value_has(json_object_get(b->call->input, "secrets"), name))
			return api_fail(
				b->call, 400, "secrets",
				"the job file needs the secret %s; give its contents in `secrets`",
				name);
	}
	return true;
}

static bool read_file(struct builder *b, const json_t *input)
{
	const struct job_file_options options = {
		.path = "file", .settings = add_map(b, "parameters"), .allow_secrets = true};
	char error[JOB_FILE_ERROR_MAX];

	for (const struct api_field *field = spec_fields; field->name; field++)
		if (value_has_content(input, field->name))
			return api_fail(
				b->call, 400, field->name,
				"`%s` cannot be combined with `file`; set it in the job file",
				field->name);
	if (b->too_large)
		return fail_too_large(b);
	const char *problem = text_file_copy(value_bytes(input, "file"), &b->file_text);

	if (problem)
		return api_fail(b->call, 400, "file", "%s", problem);
	if (job_file_parse(buffer_bytes(&b->file_text), &options, &b->file, error) != OK)
		return api_fail(b->call, 400, "file", "%s", error);
	value_append_lines(b->extras->warnings, buffer_bytes(&b->file.warnings));
	read_scalars(input, OF_JOB, &b->file.submit.spec); /* only those that override the file */
	return check_file_secrets(b);
}

/* --- fields for both --- */

static bool read_secrets(struct builder *b, json_t *secrets, struct job_spec *spec)
{
	bool valid = true;

	if (json_object_size(secrets) == 0)
		return true;
	const char **names = value_sorted_keys(secrets);

	struct pack p = pack_message(&b->parts, 2 * (uint32_t)json_object_size(secrets));
	for (size_t i = 0; names[i]; i++) {
		valid = valid && strlen(names[i]) <= NAME_MAX_LEN && secret_name_is_valid(names[i]);
		pack_str(&p, names[i]);
		pack_bin(&p, value_bytes(secrets, names[i]));
	}
	free(names);
	spec->exec_options.secrets = take_part(b, pack_end(&p));
	return valid ||
	       api_fail(b->call, 400, "secrets",
			"a secret's name has up to 64 letters, digits and _, and no leading digit");
}

static bool add_dependencies(const struct builder *b, const json_t *input, const char *field,
			     struct dependency_list *list)
{
	const json_t *jobs = json_object_get(input, field);

	for (size_t i = 0; i < json_array_size(jobs); i++) {
		const char *job = json_string_value(json_array_get(jobs, i));

		if (job[strspn(job, "0123456789abcdefABCDEF-.n")])
			return api_fail(b->call, 400, field, "`%s` is not a job id", job);
		if (dependency_list_add(list, bytes_str(job),
					strcmp(field, "after_ok") == 0 ? DEPENDENCY_SUCCEEDED
								       : DEPENDENCY_ENDED) != OK)
			return api_fail(b->call, 400, "after",
					"a job can depend on at most %u others", DEPENDENCIES_MAX);
	}
	return true;
}

static bool read_dependencies(struct builder *b, const json_t *input, struct job_spec *spec)
{
	struct dependency_list list = {0};
	const bool valid = add_dependencies(b, input, "after", &list) &&
			   add_dependencies(b, input, "after_ok", &list);

	if (valid && list.count > 0)
		spec->dependencies =
			take_part(b, dependencies_encode(list.items, list.count, &b->parts));
	dependency_list_fini(&list);
	return valid;
}

static bool read_table(struct builder *b)
{
	struct input_table *table = &b->extras->table;

	input_table_init(table);
	if (!job_table_read(b->call, &b->file, table))
		return false;
	value_append_lines(b->extras->warnings, buffer_bytes(&table->warnings));
	b->extras->lines = (struct lines_part){table->lines.hash, 1, buffer_bytes(&table->rows)};
	return true;
}

static bool read_lines(struct builder *b, const json_t *input, struct job_spec *spec)
{
	struct buffer *text = &b->extras->line_text;
	char error[LINES_ERROR_MAX];
	struct job_lines lines;

	if (job_table_is_requested(input, &b->file))
		return read_table(b);
	if (!value_has(input, "each_line"))
		return !b->file.each_line[0] || api_fail(b->call, 400, "each_line",
							 "the job file needs a list of lines; give "
							 "its contents in `each_line`");
	buffer_init(text, LINES_SIZE_MAX);
	must_ok(buffer_append(text, value_bytes(input, "each_line"))); /* a body is far smaller */
	if (!lines_prepare(text, &lines, error))
		return api_fail(b->call, 400, "each_line", "`each_line`: %s", error);
	job_spec_set_lines(spec, lines);
	b->extras->lines = (struct lines_part){lines.hash, 1, buffer_bytes(text)};
	return true;
}

static bool read_blob_id(struct builder *b, const char *field, struct blob_id *out)
{
	return !value_has(b->call->input, field) ||
	       blob_id_parse(value_bytes(b->call->input, field), out) == OK ||
	       api_fail(b->call, 400, field, "`%s` is not an id from /v1/uploads", field);
}

static bool read_files(struct builder *b, const json_t *input, struct job_files *files)
{
	const json_t *paths = json_object_get(input, "download");

	if (json_array_size(paths) > 0) /* so there is no job file */
		buffer_init(&b->file.downloads, DOWNLOAD_TEXT_MAX);
	for (size_t i = 0; i < json_array_size(paths); i++) {
		const char *error = job_files_add_download(
			&b->file.downloads, json_string_value(json_array_get(paths, i)));

		if (error)
			return api_fail(b->call, 400, "download", "`download`: %s", error);
	}
	files->download = buffer_bytes(&b->file.downloads);
	if (!read_blob_id(b, "upload_id", &files->upload) ||
	    !read_blob_id(b, "stdin_id", &files->input))
		return false;
	return b->file.uploads.len == 0 || files->upload.size > 0 ||
	       api_fail(b->call, 400, "upload_id",
			"the job file has `upload`; send the files to /v1/uploads, and give "
			"`upload_id`");
}

/* They follow those of the job file. */
static bool read_inputs(struct builder *b, const json_t *input, struct job_inputs *inputs)
{
	const json_t *values = json_object_get(input, "inputs");

	b->file.inputs.limit = INPUTS_TEXT_MAX;
	for (size_t i = 0; i < json_array_size(values); i++) {
		const char *error = job_inputs_add(
			&b->file.inputs, bytes_str(json_string_value(json_array_get(values, i))));

		if (error)
			return api_fail(b->call, 400, "inputs", "`inputs`: %s", error);
	}
	inputs->text = buffer_bytes(&b->file.inputs);
	return true;
}

bool job_request_check_variables(struct api_call *call, const struct job_spec *spec,
				 const char *field, json_t *warnings)
{
	AUTO_BUFFER text = {0};
	const bool is_accepted = job_variables_check(spec, &text);

	if (is_accepted)
		value_append_lines(warnings, buffer_bytes(&text));
	else
		(void)api_fail(call, 400, field, "%.*s", BYTES_ARG(text));
	return is_accepted;
}

static bool read_job(struct builder *b, const json_t *input)
{
	struct job_spec *spec = &b->file.submit.spec;

	if (!(value_has(input, "file") ? read_file(b, input) : read_spec(b, input, spec)) ||
	    !read_secrets(b, json_object_get(input, "secrets"), spec) ||
	    !read_dependencies(b, input, spec) || !read_lines(b, input, spec) ||
	    !read_files(b, input, &spec->exec_options.files) ||
	    !read_inputs(b, input, &spec->exec_options.files.inputs))
		return false;
	if (b->too_large)
		return fail_too_large(b);
	value_copy(input, "session", spec->terminal, sizeof(spec->terminal));
	if (value_has(input, "session") && id_parse(spec->terminal, &(struct id){0}) != OK)
		return api_fail(b->call, 400, "session", "`session` must be a UUID");
	const char *error = job_spec_validate(spec);

	if (error)
		return api_fail(b->call, 400, NULL, "%s", error);
	return job_request_check_variables(b->call, spec, value_has(input, "file") ? "file" : "env",
					   b->extras->warnings);
}

static bool encode_job(struct builder *b, const char *key, bool is_generated)
{
	struct submit_request *request = &b->file.submit;

	if (!is_generated || !request->key[0])
		snprintf(request->key, sizeof(request->key), "%s", key);
	if (submit_request_encode(request, api_arguments(b->call)) != OK ||
	    b->call->arguments.len > JOB_SIZE_MAX)
		return fail_too_large(b);
	return true;
}

void job_extras_fini(struct job_extras *extras)
{
	buffer_fini(&extras->line_text);
	input_table_fini(&extras->table);
	json_decref(extras->warnings);
}

bool job_request_build(struct api_call *call, const char *key, bool is_generated,
		       struct job_extras *extras)
{
	struct builder b = {.call = call, .extras = extras};

	extras->warnings = json_array();
	buffer_init(&b.steps, JOB_SIZE_MAX);
	buffer_init(&b.parts, JOB_SIZE_MAX);
	const uint8_t *storage = buffer_reserve(&b.parts, b.parts.limit);

	must(storage);
	bool valid = read_job(&b, call->input) && encode_job(&b, key, is_generated);

	job_file_fini(&b.file);
	api_release_input(call);
	buffer_fini(&b.parts);
	buffer_fini(&b.steps);
	buffer_fini(&b.indexes);
	buffer_fini(&b.file_text);
	return valid;
}
