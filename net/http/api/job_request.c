/* Builds a job spec from validated JSON, or from a job file. */
#include "net/http/api/job_request.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "core/base/text_file.h"
#include "net/http/api/job_table.h"
#include "net/http/api/value.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/file/job_file.h"
#include "sched/shared/job/spec/builder.h"
#include "sched/shared/job/spec/command_mistakes.h"
#include "sched/shared/job/spec/variables.h"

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
	FIELD("download", STRING,
	      "Paths or wildcards to keep as result files; the job fails unless it writes each",
	      .list = true),
	FIELD("download_optional", STRING, "Result files that the job need not write",
	      .list = true),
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

/* --- reading the request --- */

struct request_reader {
	struct api_call *call;
	struct job_file file; /* holds the request, even if there is no file */
	struct row_downloads downloads;
	struct job_builder builder;          /* for what the JSON adds to it */
	struct buffer file_text, parameters; /* the file borrows from these */
	struct job_extras *extras;
	bool too_large, has_long_string; /* reported after any invalid field */
};

static void check_lengths(struct request_reader *r, const json_t *strings)
{
	for (size_t i = 0; i < json_array_size(strings); i++)
		if (json_string_length(json_array_get(strings, i)) > JOB_TEXT_MAX)
			r->too_large = r->has_long_string = true;
}

/* Returns the contents of `out`. */
static struct bytes encode_strings(struct request_reader *r, const json_t *object, const char *key,
				   struct buffer *out)
{
	const json_t *strings = json_object_get(object, key);

	check_lengths(r, strings);
	if (value_encode_strings(strings, out) != OK)
		r->too_large = true;
	return buffer_bytes(out);
}

static bool fail_too_large(const struct request_reader *r)
{
	if (r->has_long_string)
		return api_fail(r->call, 413, NULL,
				"an argument or constraint is longer than the limit of %u KiB",
				JOB_TEXT_MAX >> 10);
	return api_fail(r->call, 413, NULL, ERROR_JOB_TOO_LARGE);
}

static bool add_item(struct request_reader *r, const struct job_attribute *attribute,
		     const char *field, const char *text)
{
	const struct item_result result = job_builder_add(&r->builder, attribute, text);

	if (result.status == ITEM_TOO_LARGE)
		r->too_large = true;
	else if (result.status == ITEM_MALFORMED)
		return api_fail(r->call, 400, field, "`%s` takes %s", field, result.text);
	else if (result.status != ITEM_ADDED)
		return api_fail(r->call, 400, field, "`%s`: %s", field, result.text);
	return true;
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

static bool read_step(struct request_reader *r, const json_t *list, size_t index,
		      struct job_step step)
{
	const json_t *object = json_array_get(list, index);
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
	AUTO_BUFFER constraints = BUFFER_INIT(JOB_SIZE_MAX);

	value_copy(object, "name", step.name, sizeof(step.name));
	step.command = encode_strings(r, object, "command", &command);
	step.constraints = encode_strings(r, object, "constraints", &constraints);
	read_scalars(object, OF_STEP, &step);
	read_scalars(object, OF_EACH_STEP, &step);
	for (size_t i = 0; i < index; i++)
		if (strcmp(value_string(json_array_get(list, i), "name"), step.name) == 0)
			return api_fail(r->call, 400, "steps", "two steps are called `%s`",
					step.name);
	if (step.with_previous && (index == 0 || step.pause_before))
		return api_fail(r->call, 400, "steps",
				"step `%s` cannot be parallel: it is the first, or has "
				"`pause_before`",
				step.name);
	job_builder_add_step(&r->builder, &step);
	return true;
}

static bool read_command_or_steps(struct request_reader *r, const json_t *input)
{
	struct job_step defaults = {.backoff_ms = STEP_BACKOFF_MS};
	const json_t *list = json_object_get(input, "steps");
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);

	read_scalars(input, OF_EACH_STEP, &defaults);
	for (size_t i = 0; i < json_array_size(list); i++)
		if (!read_step(r, list, i, defaults))
			return false;
	if (value_has(input, "command"))
		defaults.command = encode_strings(r, input, "command", &command);
	if (json_array_size(list) == 0)
		job_builder_set_command(&r->builder, &defaults);
	return true;
}

/* Sorted, so that the order of an object's members does not change the request. */
static bool read_env(struct request_reader *r, json_t *env)
{
	const char **names = value_sorted_keys(env);
	bool valid = true;

	for (size_t i = 0; valid && names[i]; i++) {
		json_auto_t *entry = json_sprintf("%s=%s", names[i], value_string(env, names[i]));

		valid = add_item(r, job_attribute_named("env"), "env", json_string_value(entry));
	}
	free(names);
	return valid;
}

static bool read_range(struct request_reader *r, const json_t *object, struct job_array *array)
{
	const char *missing = !value_has(object, "first")  ? "array.first"
			      : !value_has(object, "last") ? "array.last"
							   : NULL;

	if (missing)
		return api_fail(r->call, 400, missing, "`%s` is required", missing);
	array->first = value_u32(object, "first", 0);
	array->last = value_u32(object, "last", 0);
	array->step = value_u32(object, "step", 1);
	if (array->last < array->first)
		return api_fail(r->call, 400, "array.last", "`array.last` is below `array.first`");
	array->last -= (array->last - array->first) % array->step;
	return true;
}

static bool read_array(struct request_reader *r, const json_t *object, struct job_array *array)
{
	const bool has_range = value_has(object, "first") || value_has(object, "last") ||
			       value_has(object, "step");
	const bool has_inputs = value_has(r->call->input, "each_line") ||
				job_table_is_requested(r->call->input, &r->file);

	if (json_object_size(object) == 0)
		return true;
	if (!value_has(object, "indexes"))
		return (!has_range && has_inputs) || read_range(r, object, array);
	if (has_range)
		return api_fail(r->call, 400, "array.indexes",
				"`array.indexes` takes no `first`, `last` or `step` beside it");
	return add_item(r, job_attribute_named("array"), "array.indexes",
			value_string(object, "indexes"));
}

static bool read_resources(const struct request_reader *r, json_t *resources, struct job_spec *spec)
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
			return api_fail(r->call, 400, "resources", "`resources`: %s", error);
	}
	return true;
}

static bool read_spec(struct request_reader *r, const json_t *input, struct job_spec *spec)
{
	if (value_has(input, "command") == value_has(input, "steps") &&
	    (value_has(input, "command") || !value_has_content(input, "image")))
		return api_fail(r->call, 400, "command",
				"give exactly one of `command`, `steps` and `file`");
	if (value_has_content(input, "parameters"))
		return api_fail(r->call, 400, "parameters", "`parameters` requires `file`");
	read_scalars(input, OF_JOB, spec);
	return read_env(r, json_object_get(input, "env")) &&
	       read_array(r, json_object_get(input, "array"), &spec->array) &&
	       read_resources(r, json_object_get(input, "resources"), spec) &&
	       read_command_or_steps(r, input);
}

/* --- a job file --- */

/* The paths in a job file are the client's, so the request must supply the contents. */
static bool check_file_secrets(const struct request_reader *r)
{
	const char *entry = (const char *)r->file.secrets.data;
	char name[NAME_MAX_LEN + 1];

	for (uint32_t i = 0; i < r->file.secret_count; i++, entry += strlen(entry) + 1) {
		snprintf(name, sizeof(name), "%.*s", (int)strcspn(entry, "="), entry);
		if (!value_has(json_object_get(r->call->input, "secrets"), name))
			return api_fail(
				r->call, 400, "secrets",
				"the job file needs the secret %s; give its contents in `secrets`",
				name);
	}
	return true;
}

static bool read_file(struct request_reader *r, const json_t *input)
{
	struct job_file_options options = {
		.path = "file", .allow_secrets = true, .has_lines = value_has(input, "each_line")};
	char error[JOB_FILE_ERROR_MAX];

	for (const struct api_field *field = spec_fields; field->name; field++)
		if (value_has_content(input, field->name))
			return api_fail(
				r->call, 400, field->name,
				"`%s` cannot be combined with `file`; set it in the job file",
				field->name);
	if (value_encode_map(json_object_get(input, "parameters"), &r->parameters) != OK)
		return fail_too_large(r);
	options.settings = buffer_bytes(&r->parameters);
	const char *problem = text_file_copy(value_bytes(input, "file"), &r->file_text);

	if (problem)
		return api_fail(r->call, 400, "file", "%s", problem);
	if (job_file_parse(buffer_bytes(&r->file_text), &options, &r->file, error) != OK)
		return api_fail(r->call, 400, "file", "%s", error);
	if (r->file.mistake[0])
		return api_fail(r->call, 400, "file", "%s", r->file.mistake);
	value_append_lines(r->extras->warnings, buffer_bytes(&r->file.warnings));
	read_scalars(input, OF_JOB, &r->file.submit.spec); /* only those that override the file */
	return check_file_secrets(r);
}

/* --- fields for both --- */

static bool read_secrets(struct request_reader *r, json_t *secrets)
{
	const char **names = value_sorted_keys(secrets);
	bool valid = true;

	for (size_t i = 0; valid && names[i]; i++) {
		struct buffer *contents;

		/* The schema has limited their number, and an object has no duplicates. */
		valid = secret_list_append(&r->builder.secrets, bytes_str(names[i]), JOB_SIZE_MAX,
					   &contents) == OK;
		if (valid && buffer_append(contents, value_bytes(secrets, names[i])) != OK)
			r->too_large = true;
	}
	free(names);
	return valid ||
	       api_fail(r->call, 400, "secrets",
			"a secret's name has up to 64 letters, digits and _, and no leading digit");
}

/* Unlike in flags and job files, an item is exactly one job. */
static bool check_dependencies(const struct request_reader *r, const json_t *input)
{
	static const char *const fields[] = {"after", "after_ok", NULL};
	size_t count = 0;

	for (const char *const *field = fields; *field; field++) {
		const json_t *jobs = json_object_get(input, *field);

		for (size_t i = 0; i < json_array_size(jobs); i++) {
			const char *job = json_string_value(json_array_get(jobs, i));

			if (job[strspn(job, "0123456789abcdefABCDEF-.n")])
				return api_fail(r->call, 400, *field, "`%s` is not a job id", job);
		}
		count += json_array_size(jobs);
	}
	return count <= DEPENDENCIES_MAX ||
	       api_fail(r->call, 400, "after", "a job can depend on at most %u others",
			DEPENDENCIES_MAX);
}

/* The compound attributes whose field is an array of strings. */
static bool read_lists(struct request_reader *r, const json_t *input)
{
	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		const char *field = job_attribute_api_name(a);
		const json_t *items =
			a->parser != PARSER_NONE ? json_object_get(input, field) : NULL;

		if (a->type == ATTRIBUTE_LIST)
			check_lengths(r, items);
		for (size_t i = 0; i < json_array_size(items); i++)
			if (!add_item(r, a, field, json_string_value(json_array_get(items, i))))
				return false;
	}
	return true;
}

static bool read_table(struct request_reader *r)
{
	struct input_table *table = &r->extras->table;

	input_table_init(table);
	if (!job_table_read(r->call, &r->file, table))
		return false;
	value_append_lines(r->extras->warnings, buffer_bytes(&table->warnings));
	r->extras->lines = (struct lines_part){table->lines.hash, 1, buffer_bytes(&table->rows)};
	return true;
}

static bool read_lines(struct request_reader *r, const json_t *input, struct job_spec *spec)
{
	struct buffer *text = &r->extras->line_text;
	char error[LINES_ERROR_MAX];
	struct job_lines lines;

	if (job_table_is_requested(input, &r->file))
		return read_table(r);
	if (!value_has(input, "each_line"))
		return !r->file.each_line[0] || api_fail(r->call, 400, "each_line",
							 "the job file needs a list of lines; give "
							 "its contents in `each_line`");
	if (!job_table_copy_text(r->call, "each_line", text))
		return false;
	if (!lines_prepare(text, &lines, error))
		return api_fail(r->call, 400, "each_line", "`each_line`: %s", error);
	job_spec_set_lines(spec, lines);
	r->extras->lines = (struct lines_part){lines.hash, 1, buffer_bytes(text)};
	return true;
}

static bool read_blob_id(struct request_reader *r, const char *field, struct blob_id *out)
{
	return !value_has(r->call->input, field) ||
	       blob_id_parse(value_bytes(r->call->input, field), out) == OK ||
	       api_fail(r->call, 400, field, "`%s` is not an id from /v1/uploads", field);
}

static bool read_uploads(struct request_reader *r, struct job_files *files)
{
	if (!read_blob_id(r, "upload_id", &files->upload) ||
	    !read_blob_id(r, "stdin_id", &files->input))
		return false;
	return r->file.uploads.len == 0 || files->upload.size > 0 ||
	       api_fail(r->call, 400, "upload_id",
			"the job file has `upload`; send the files to /v1/uploads, and give "
			"`upload_id`");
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

/* The name of a field that has {line}, or NULL. */
static const char *find_line_placeholder(const struct job_spec *spec)
{
	const struct {
		const char *field;
		struct bytes value;
	} paths[] = {{"directory", bytes_str(spec->directory)},
		     {"stdout_file", bytes_str(spec->stdout_path)},
		     {"stderr_file", bytes_str(spec->stderr_path)},
		     {"download", spec->exec_options.files.download}};
	struct unpack u;

	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++)
		if (attribute_has_line_placeholder(paths[i].value, false))
			return paths[i].field;
	for (uint32_t left = unpack_init_array(&u, spec->env); left > 0; left--)
		if (attribute_has_line_placeholder(unpack_text(&u, JOB_TEXT_MAX), true))
			return "env";
	return NULL;
}

/* For a request without a job file, whose parser has its own checks. */
static bool check_mistakes(struct request_reader *r, const json_t *input,
			   const struct job_spec *spec)
{
	const char *field = value_has(input, "each_line") ? find_line_placeholder(spec) : NULL;
	char advice[COMMAND_MISTAKE_TEXT_MAX];

	if (field)
		return api_fail(r->call, 400, field,
				"{line} is not replaced in `%s`; for a column, use `each_row`",
				field);
	return command_check_job(spec, advice) ||
	       api_fail(r->call, 400, value_has(input, "steps") ? "steps" : "command", "%s",
			advice);
}

static bool read_job(struct request_reader *r, const json_t *input)
{
	struct job_spec *spec = &r->file.submit.spec;

	if (!(value_has(input, "file") ? read_file(r, input) : read_spec(r, input, spec)) ||
	    !read_secrets(r, json_object_get(input, "secrets")) || !check_dependencies(r, input) ||
	    !read_lists(r, input) || !read_uploads(r, &spec->exec_options.files))
		return false;
	if (r->too_large || job_builder_finish(&r->builder) != OK)
		return fail_too_large(r);
	if (!read_lines(r, input, spec))
		return false;
	if (!row_downloads_attach(&r->downloads, spec, buffer_bytes(&r->extras->table.rows)))
		return api_fail(r->call, 400, "download", "%s", r->downloads.error);
	value_copy(input, "session", spec->terminal, sizeof(spec->terminal));
	if (value_has(input, "session") && id_parse(spec->terminal, &(struct id){0}) != OK)
		return api_fail(r->call, 400, "session", "`session` must be a UUID");
	const char *error = job_spec_validate(spec);

	if (error)
		return api_fail(r->call, 400, NULL, "%s", error);
	if (!value_has(input, "file") && !check_mistakes(r, input, spec))
		return false;
	return job_request_check_variables(r->call, spec, value_has(input, "file") ? "file" : "env",
					   r->extras->warnings);
}

static bool encode_job(struct request_reader *r, const char *key, bool is_generated)
{
	struct submit_request *request = &r->file.submit;

	if (!is_generated || !request->key[0])
		snprintf(request->key, sizeof(request->key), "%s", key);
	if (submit_request_encode(request, api_arguments(r->call)) != OK ||
	    r->call->arguments.len > JOB_SIZE_MAX)
		return fail_too_large(r);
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
	struct request_reader r = {.call = call, .extras = extras};

	extras->warnings = json_array();
	buffer_init(&r.parameters, JOB_SIZE_MAX);
	job_builder_init(&r.builder, &r.file.submit.spec);
	bool valid = read_job(&r, call->input) && encode_job(&r, key, is_generated);

	job_file_fini(&r.file);
	api_release_input(call);
	job_builder_fini(&r.builder);
	row_downloads_fini(&r.downloads);
	buffer_fini(&r.parameters);
	buffer_fini(&r.file_text);
	return valid;
}
