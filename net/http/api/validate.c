/* Request validation. The recursion is as deep as the field tables, whatever the input. */
#include "net/http/api/validate.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "core/base/suggest.h"
#include "core/base/text.h"
#include "net/http/api/value.h"
#include "sched/shared/job/spec/certified_label.h"

#define SUGGESTIONS_MAX 64u

__attribute__((format(printf, 2, 3))) static bool reject(struct api_violation *out,
							 const char *format, ...)
{
	size_t len = strlen(out->problem);
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(out->problem + len, sizeof(out->problem) - len, format, arguments);
	va_end(arguments);
	return false;
}

/* The path grows from the inside out, as the failure returns. */
static bool within(struct api_violation *out, const char *key)
{
	char path[2 * API_FIELD_PATH_MAX];

	snprintf(path, sizeof(path), "%.100s%s%s", key,
		 out->field[0] && out->field[0] != '[' ? "." : "", out->field);
	snprintf(out->field, sizeof(out->field), "%.*s", (int)sizeof(out->field) - 1, path);
	return false;
}

static bool check_string(const struct api_field *field, const json_t *value,
			 struct api_violation *out)
{
	const char *text = json_string_value(value);
	size_t len = json_string_length(value);

	if (!text)
		return reject(out, "must be a string");
	if (strlen(text) != len)
		return reject(out, "must not contain a NUL character");
	if (len == 0 && field->min > 0)
		return reject(out, "must not be empty");
	if (len < field->min)
		return reject(out, "must be at least %" PRIu64 " bytes long", field->min);
	if (field->max && len > field->max)
		return reject(out, "must be at most %" PRIu64 " bytes long", field->max);
	if (field->pair && (text[0] == '=' || !strchr(text, '=')) &&
	    !is_certified_constraint(bytes_str(text)))
		return reject(out, "must have the form LABEL=VALUE or LABEL!=VALUE");
	if (!field->choices || api_choice_index(field->choices, text) >= 0)
		return true;
	for (size_t i = 0; field->choices[i]; i++)
		reject(out, "%s %s", i ? "," : "must be one of:", field->choices[i]);
	return false;
}

static bool check_integer(const struct api_field *field, const json_t *value,
			  struct api_violation *out)
{
	uint64_t number = (uint64_t)json_integer_value(value);
	uint64_t max = field->max ? field->max : API_INTEGER_MAX;

	return (json_is_integer(value) && number >= field->min && number <= max) ||
	       reject(out, "must be an integer from %" PRIu64 " to %" PRIu64, field->min, max);
}

/* JSON Schema counts 1500.0 and 1.5e3 as integers, and clients send them after arithmetic. Returns a
 * new reference, or NULL unless `value` is such a number. */
static json_t *whole_number(const json_t *value)
{
	const double real = json_real_value(value), max = (double)API_INTEGER_MAX;

	if (!json_is_real(value) || real < -max || real > max)
		return NULL;
	const json_int_t whole = (json_int_t)real;

	return (double)whole < real || (double)whole > real ? NULL : json_integer(whole);
}

static void convert_whole_numbers(json_t *object)
{
	for (void *at = json_object_iter(object); at; at = json_object_iter_next(object, at)) {
		json_t *integer = whole_number(json_object_iter_value(at));

		if (integer)
			json_object_iter_set_new(object, at, integer);
	}
}

static bool check_count(const struct api_field *field, size_t count, struct api_violation *out)
{
	if (count < field->min_items)
		return reject(out, "must have at least %u item(s)", field->min_items);
	return !field->max_items || count <= field->max_items ||
	       reject(out, "must have at most %u items", field->max_items);
}

static bool check_map(const struct api_field *field, json_t *map, struct api_violation *out)
{
	if (!json_is_object(map))
		return reject(out, "must be an object");
	convert_whole_numbers(map);
	for (void *at = json_object_iter(map); at; at = json_object_iter_next(map, at)) {
		const char *key = json_object_iter_key(at);
		const json_t *value = json_object_iter_value(at);

		if (!key[0] || strchr(key, '='))
			return reject(out, "has a name that is empty or contains `=`");
		if (field->type == API_SCALAR_MAP &&
		    (json_is_integer(value) || json_is_boolean(value)))
			continue;
		const bool valid = field->type == API_COUNT_MAP ? check_integer(field, value, out)
								: check_string(field, value, out);

		if (!valid)
			return within(out, key);
	}
	return check_count(field, json_object_size(map), out);
}

static bool check_item(const struct api_field *field, json_t *value, struct api_violation *out)
{
	uint64_t time_us;

	switch (field->type) {
	case API_STRING:
		return check_string(field, value, out);
	case API_INTEGER:
		return check_integer(field, value, out);
	case API_BOOL:
		return json_is_boolean(value) || reject(out, "must be true or false");
	case API_TIME:
		return check_string(field, value, out) &&
		       (value_parse_time(json_string_value(value), &time_us) ||
			reject(out, "must be an RFC 3339 time, such as 2030-01-31T18:00:00Z"));
	case API_MAP:
	case API_SCALAR_MAP:
	case API_COUNT_MAP:
		return check_map(field, value, out);
	case API_OBJECT:
		break;
	}
	return api_validate(field->schema, value, out);
}

static bool check_field(const struct api_field *field, json_t *value, struct api_violation *out)
{
	char index[24];

	if (!value || json_is_null(value))
		return !field->required || reject(out, "is required");
	if (!field->list)
		return check_item(field, value, out);
	if (!json_is_array(value))
		return reject(out, "must be an array");
	for (size_t i = 0; i < json_array_size(value); i++) {
		if (check_item(field, json_array_get(value, i), out))
			continue;
		snprintf(index, sizeof(index), "[%zu]", i);
		return within(out, index);
	}
	return check_count(field, json_array_size(value), out);
}

static bool reject_unknown(const struct api_schema *schema, const char *key, const char *noun,
			   struct api_violation *out)
{
	const char *names[SUGGESTIONS_MAX + 1] = {0};
	const struct api_field *field;

	for (uint32_t i = 0; i < SUGGESTIONS_MAX && (field = api_schema_field(schema, i)); i++)
		names[i] = field->name;
	const char *suggestion = suggest_closest(key, names);

	reject(out, "is not a %s of this request", noun);
	if (suggestion)
		reject(out, "; did you mean `%s`?", suggestion);
	return within(out, key);
}

bool api_validate(const struct api_schema *schema, json_t *object, struct api_violation *out)
{
	const struct api_field *field;

	if (!json_is_object(object))
		return reject(out, "must be an object");
	for (void *at = json_object_iter(object); at; at = json_object_iter_next(object, at))
		if (!api_schema_find(schema, json_object_iter_key(at)))
			return reject_unknown(schema, json_object_iter_key(at), "field", out);
	convert_whole_numbers(object);
	for (uint32_t i = 0; (field = api_schema_field(schema, i)); i++) {
		json_t *value = json_object_get(object, field->name);

		/* Generated clients send an empty array for a list that was never set. */
		if (field->min_items > 0 && !field->required && json_is_array(value) &&
		    json_array_size(value) == 0)
			json_object_del(object, field->name);
		else if (!check_field(field, value, out))
			return within(out, field->name);
	}
	return true;
}

/* Text of the wrong type stays a string, for api_validate() to reject. NULL if it is not UTF-8. */
static json_t *parse_parameter(const struct api_field *field, const char *text)
{
	uint64_t number;
	bool flag;

	if (field->list)
		return value_from_comma_list(bytes_str(text));
	if (field->type == API_INTEGER && text_to_u64(text, &number) == OK)
		return value_from_u64(number);
	if (field->type == API_INTEGER) {
		json_t *value = json_loads(text, JSON_DECODE_ANY, NULL);

		if (json_is_real(value))
			return value;
		json_decref(value);
	}
	if (field->type == API_BOOL && text_to_bool(text, &flag) == OK)
		return json_boolean(flag);
	return json_string(text);
}

/* Clients write the items of a list as `name`, `name[]` or `name[0]`. */
static const struct api_field *find_parameter(const struct api_schema *schema, const char *name)
{
	const size_t len = strcspn(name, "[");
	char base[API_FIELD_PATH_MAX];

	if (!name[len])
		return api_schema_find(schema, name);
	snprintf(base, sizeof(base), "%.*s", (int)len, name);
	const struct api_field *field = api_schema_find(schema, base);
	const char *end = name + len + 1 + strspn(name + len + 1, "0123456789");

	return field && field->list && strcmp(end, "]") == 0 ? field : NULL;
}

static bool add_parameter(const struct api_field *field, const char *text, json_t *object,
			  struct api_violation *out)
{
	json_t *earlier = json_object_get(object, field->name);
	json_t *value = parse_parameter(field, text);

	if (!earlier)
		return json_object_set_new(object, field->name, value) == 0 ||
		       reject(out, "is not valid UTF-8");
	if (field->list)
		json_array_extend(earlier, value);
	json_decref(value);
	return field->list || reject(out, "is given more than once");
}

bool api_validate_query(const struct api_schema *schema, const struct exchange *x, json_t *object,
			struct api_violation *out)
{
	for (uint32_t i = 0; i < x->query_count; i++) {
		const char *name = x->query[i].name, *text = x->query[i].value;
		const struct api_field *field = find_parameter(schema, name);

		if (!field)
			return reject_unknown(schema, name, "query parameter", out);
		/* Some clients send an unset parameter as empty. Only a read may ignore it, because
		 * a missing filter widens a change. */
		if (!text[0] && strcmp(x->method, "GET") == 0)
			continue;
		if (!add_parameter(field, text, object, out))
			return within(out, field->name);
	}
	return api_validate(schema, object, out);
}
