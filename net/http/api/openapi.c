/* The OpenAPI document. Functions that return JSON return a new reference. */
#include "net/http/api/openapi.h"

#include "net/http/api/limits.h"
#include "net/http/api/value.h"
#include "sched/shared/auth/principal.h"

struct generator {
	json_t *schemas; /* components.schemas */
	bool is_request; /* a named schema is used for either requests or responses */
};

/* --- schemas --- */

static json_t *schema_reference(struct generator g, const struct api_schema *schema);

static void set_limit(json_t *object, const char *key, uint64_t limit)
{
	if (limit > 0)
		json_object_set_new(object, key, value_from_u64(limit));
}

static json_t *string_schema(const struct api_field *field)
{
	json_t *schema = json_pack("{s:s,s:o*}", "type", "string", "enum",
				   field->choices ? json_array() : NULL);

	for (size_t i = 0; field->choices && field->choices[i]; i++)
		json_array_append_new(json_object_get(schema, "enum"),
				      json_string(field->choices[i]));
	if (field->pair || field->pattern)
		json_object_set_new(
			schema, "pattern",
			json_string(field->pair ? "^([^=]+=|(not-)?certified:)" : field->pattern));
	set_limit(schema, "minLength", field->min);
	set_limit(schema, "maxLength", field->max);
	return schema;
}

static json_t *integer_schema(struct generator g, const struct api_field *field)
{
	const uint64_t max = field->max || !g.is_request ? field->max : API_INTEGER_MAX;

	return json_pack("{s:s,s:s,s:o,s:o*}", "type", "integer", "format", "int64", "minimum",
			 value_from_u64(field->min), "maximum", max ? value_from_u64(max) : NULL);
}

/* Takes the reference to `values`. */
static json_t *map_schema(struct generator g, json_t *values)
{
	return json_pack("{s:s,s:o,s:o*}", "type", "object", "additionalProperties", values,
			 "propertyNames",
			 g.is_request ? json_pack("{s:s}", "pattern", "^[^=]+$") : NULL);
}

static json_t *item_schema(struct generator g, const struct api_field *field)
{
	switch (field->type) {
	case API_STRING:
		return string_schema(field);
	case API_INTEGER:
		return integer_schema(g, field);
	case API_BOOL:
		return json_pack("{s:s}", "type", "boolean");
	case API_TIME:
		return json_pack("{s:s,s:s}", "type", "string", "format", "date-time");
	case API_MAP:
		return map_schema(g, string_schema(field));
	case API_SCALAR_MAP:
		return map_schema(g, field->documented_as_counts
					     ? integer_schema(g, field)
					     : json_pack("{s:[sss]}", "type", "string", "integer",
							 "boolean"));
	case API_COUNT_MAP:
		return map_schema(g, integer_schema(g, field));
	case API_OBJECT:
		break;
	}
	return schema_reference(g, field->schema);
}

/* Takes the reference to `schema`. */
static json_t *allow_null(json_t *schema)
{
	if (value_has(schema, "$ref") || value_has(schema, "enum"))
		return json_pack("{s:[o,{s:s}]}", "anyOf", schema, "type", "null");
	json_object_set_new(schema, "type",
			    json_pack("[ss]", value_string(schema, "type"), "null"));
	return schema;
}

static json_t *field_schema(struct generator g, const struct api_field *field)
{
	json_t *schema = item_schema(g, field);

	if (field->list)
		schema = json_pack("{s:s,s:o}", "type", "array", "items", schema);
	else if (!g.is_request && !field->required && !field->omit_null && field->type != API_MAP &&
		 field->type != API_COUNT_MAP)
		schema = allow_null(schema);
	set_limit(schema, "minItems", field->min_items);
	set_limit(schema, field->list ? "maxItems" : "maxProperties", field->max_items);
	json_object_set_new(schema, "description", json_string(field->help));
	return schema;
}

/* Responses are open, because later versions add fields. */
static json_t *object_schema(struct generator g, const struct api_schema *schema)
{
	json_t *properties = json_object(), *required = json_array();
	const struct api_field *field;

	for (uint32_t i = 0; (field = api_schema_field(schema, i)); i++) {
		json_object_set_new(properties, field->name, field_schema(g, field));
		if (g.is_request ? field->required : !field->omit_null)
			json_array_append_new(required, json_string(field->name));
	}
	return json_pack("{s:s,s:o,s:o,s:o*}", "type", "object", "properties", properties,
			 "required", required, "additionalProperties",
			 g.is_request ? json_false() : NULL);
}

static json_t *schema_reference(struct generator g, const struct api_schema *schema)
{
	if (!value_has(g.schemas, schema->name))
		json_object_set_new(g.schemas, schema->name, object_schema(g, schema));
	return json_pack("{s:s+}", "$ref", "#/components/schemas/", schema->name);
}

/* --- requests --- */

static json_t *content(const char *type, json_t *schema)
{
	return json_pack("{s:{s:o*}}", type, "schema", schema);
}

static json_t *string_parameter(json_t *name, const char *place, uint64_t max, const char *help)
{
	return json_pack("{s:o,s:s,s:b,s:s,s:o}", "name", name, "in", place, "required",
			 strcmp(place, "path") == 0, "description", help, "schema",
			 string_schema(&(struct api_field){.min = max > 0, .max = max}));
}

static const char *path_parameter_help(const char *path)
{
	if (strstr(path, "{id}"))
		return "A job's id or a unique prefix; ID.INDEX for an array element";
	if (strstr(path, "{node}"))
		return "A node's full id";
	return strstr(path, "{invite}") ? "An invite's id" : "The name; for a node, also its id";
}

static json_t *parameters(struct generator g, const struct api_route *route)
{
	const char *brace = strchr(route->path, '{');
	const struct api_field *field;
	json_t *list = json_array();

	if (brace)
		json_array_append_new(
			list, string_parameter(json_stringn(brace + 1, strcspn(brace + 1, "}")),
					       "path", NAME_MAX_LEN, path_parameter_help(brace)));
	for (uint32_t i = 0; (field = api_schema_field(route->operation->query, i)); i++)
		json_array_append_new(list,
				      json_pack("{s:s,s:s,s:b,s:s,s:b,s:o}", "name", field->name,
						"in", "query", "required", field->required,
						"description", field->help, "explode", false,
						"schema", field_schema(g, field)));
	if (api_takes_key(route->operation))
		json_array_append_new(list,
				      string_parameter(json_string("Idempotency-Key"), "header",
						       JOB_KEY_MAX,
						       "Repeating the request with this key within "
						       "a day has no further effect"));
	if (route->operation->events)
		json_array_append_new(list, string_parameter(json_string("Last-Event-ID"), "header",
							     0, "Resume after this event"));
	return list;
}

static json_t *request_body(struct generator g, const struct api_operation *operation)
{
	const struct api_field *field;
	bool required = false;

	if (operation->body_type)
		return json_pack("{s:b,s:o}", "required", true, "content",
				 content(operation->body_type, NULL));
	if (!operation->body)
		return NULL;
	for (uint32_t i = 0; (field = api_schema_field(operation->body, i)); i++)
		required = required || field->required;
	return json_pack("{s:b,s:o}", "required", required, "content",
			 content("application/json", schema_reference(g, operation->body)));
}

/* --- responses --- */

static json_t *list_schema(struct generator g, const struct api_operation *operation)
{
	const struct api_field missing = FIELD("missing", INTEGER,
					       "With `array`, on the last page: the elements in "
					       "the selected states that have left the history");
	const struct api_field fields[] = {
		FIELD("items", OBJECT, "One page", .schema = operation->response, .list = true),
		FIELD("next_cursor", STRING, "The `cursor` of the next page; null after the last"),
		operation->counts_missing ? missing : (struct api_field){0},
		{0},
	};

	return object_schema(g, &(struct api_schema){.fields = fields});
}

/* OpenAPI 3.1 cannot describe single events, so an extension maps their names to schemas. */
static json_t *event_content(struct generator g, const struct api_event *events)
{
	json_t *schemas = json_object();

	for (; events->name; events++)
		json_object_set_new(schemas, events->name, schema_reference(g, events->schema));
	return json_pack("{s:{s:{s:s},s:o}}", "text/event-stream", "schema", "type", "string",
			 "x-events", schemas);
}

static json_t *success_content(struct generator g, const struct api_operation *operation)
{
	if (operation->events)
		return event_content(g, operation->events);
	if (operation->response_type)
		return content(operation->response_type, NULL);
	if (!operation->response)
		return NULL;
	if (operation->is_array)
		return content("application/json",
			       json_pack("{s:s,s:o}", "type", "array", "items",
					 schema_reference(g, operation->response)));
	return content("application/json", operation->is_list
						   ? list_schema(g, operation)
						   : schema_reference(g, operation->response));
}

static json_t *success_headers(const struct api_operation *operation)
{
	if (!operation->warns)
		return NULL;
	return json_pack("{s:{s:s,s:{s:s}}}", API_WARNING_HEADER, "description",
			 "What the change has given up or left undone, if anything", "schema",
			 "type", "string");
}

static json_t *responses(struct generator g, const struct api_operation *operation)
{
	json_t *success = success_content(g, operation);
	const char *status = operation->creates ? "201" : "200";

	return json_pack("{s:{s:s,s:o*,s:o*},s:{s:s},s:{s:s}}", success ? status : "204",
			 "description", "Success", "content", success, "headers",
			 success_headers(operation), "4XX", "$ref",
			 "#/components/responses/Refused", "5XX", "$ref",
			 "#/components/responses/Unavailable");
}

static json_t *error_response(struct generator g, const char *description)
{
	return json_pack("{s:s,s:o,s:{s:{s:s,s:{s:s}}}}", "description", description, "content",
			 content("application/json", schema_reference(g, &api_error_schema)),
			 "headers", "Retry-After", "description",
			 "Seconds to wait, with 429 and 503", "schema", "type", "integer");
}

/* --- the document --- */

static json_t *describe_route(json_t *schemas, const struct api_route *route)
{
	const struct generator request = {schemas, true}, response = {schemas, false};
	const struct api_operation *operation = route->operation;
	json_t *object =
		json_pack("{s:s,s:[s],s:s,s:s*}", "operationId", operation->id, "tags", route->tag,
			  "summary", operation->summary, "description", operation->description);

	if (operation->is_public)
		json_object_set_new(object, "security", json_array());
	else if (operation->rpc)
		json_object_set_new(object, "x-role",
				    json_string(access_role_name(
					    rpc_method_info((uint8_t)operation->rpc)->role)));
	json_object_set_new(object, "parameters", parameters(request, route));
	json_object_set_new(object, "requestBody", request_body(request, operation));
	json_object_set_new(object, "responses", responses(response, operation));
	return object;
}

static json_t *describe_paths(json_t *schemas, const struct api_route *routes)
{
	json_t *paths = json_object();

	for (const struct api_route *route = routes; route->method; route++) {
		char method[sizeof("delete")] = "";

		for (size_t i = 0; i + 1 < sizeof(method) && route->method[i]; i++)
			method[i] = (char)(route->method[i] - 'A' + 'a');
		if (!value_has(paths, route->path))
			json_object_set_new(paths, route->path, json_object());
		json_object_set_new(json_object_get(paths, route->path), method,
				    describe_route(schemas, route));
	}
	return paths;
}

json_t *openapi_document(const struct api_route *routes)
{
	const struct generator g = {json_object(), false};
	json_t *info = json_pack("{s:s,s:s,s:s}", "title", "witan", "version", WITAN_VERSION,
				 "description",
				 "Any scheduler answers any request. `x-role` is the lowest role "
				 "that may call an operation. String lengths are in bytes, and "
				 "no string may contain NUL.");
	json_t *paths = describe_paths(g.schemas, routes);
	json_t *errors = json_pack(
		"{s:o,s:o}", "Refused",
		error_response(
			g,
			"400 invalid, 401 no valid token, 403 not permitted, 404 not found, 409 "
			"not possible in the current state, 413 too large, 429 too many requests"),
		"Unavailable",
		error_response(g,
			       "503 no director, or overloaded. A change may have taken effect."));
	json_t *components =
		json_pack("{s:o,s:o,s:{s:{s:s,s:s}}}", "schemas", g.schemas, "responses", errors,
			  "securitySchemes", "token", "type", "http", "scheme", "bearer");

	return json_pack("{s:s,s:o,s:[{s:[]}],s:o,s:o}", "openapi", "3.1.0", "info", info,
			 "security", "token", "paths", paths, "components", components);
}
