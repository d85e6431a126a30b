/* Operations that store, show and remove services. */
#include "net/http/api/services.h"

#include "core/base/text.h"
#include "core/base/text_file.h"
#include "net/http/api/job_request.h"
#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/value.h"
#include "sched/shared/api/record_columns.h"
#include "sched/shared/api/services.h"
#include "sched/shared/job/file/job_file.h"

API_SCHEMA(stored_job_schema, NULL, NULL, FIELD("name", STRING, "Its name", .required = true),
	   FIELD("updated_at", TIME, "When it was last stored", .required = true),
	   FIELD("user", STRING, "The owner; null for a local user"),
	   FIELD("uid", INTEGER, "Identifies a local user"));

bool services_check_name(struct api_call *call, const char *field, const char *name)
{
	return service_name_is_valid(name) || api_fail(call, 400, field,
						       "`%s` must consist of letters, digits and . "
						       "_ -, and start with a letter or digit",
						       field);
}

API_SCHEMA(stored_job_result_schema, "JobStored", NULL,
	   FIELD("warnings", STRING, "What may not work as intended", .list = true));

bool services_read_file(struct api_call *call, struct bytes settings, struct buffer *text)
{
	const struct job_file_options options = {
		.path = "file", .settings = settings, .validate_only = true};
	const char *problem = text_file_copy(value_bytes(call->input, "file"), text);
	char error[JOB_FILE_ERROR_MAX];
	struct job_file file;

	if (problem || text->len == 0)
		return api_fail(call, 400, "file", "%s", problem ? problem : "`file` is empty");
	if (job_file_parse(buffer_bytes(text), &options, &file, error) != OK)
		return true; /* the director reports it, after it has checked the role */
	call->result = json_array();
	value_append_lines(call->result, buffer_bytes(&file.warnings));
	const bool is_accepted = file.mistake[0]
					 ? api_fail(call, 400, "file", "%s", file.mistake)
					 : job_request_check_variables(call, &file.submit.spec,
								       "file", call->result);

	job_file_fini(&file);
	return is_accepted;
}

void services_respond_stored(struct api_call *call, struct bytes body)
{
	(void)body;
	api_respond(call, json_pack("{s:O?}", "warnings", call->result));
}

static API_LISTING_SCHEMA(summary_schema, "ServiceSummary", &stored_job_schema, SERVICE_COLUMNS,
			  &service_view);

const struct api_operation api_service_list = {
	.id = "listServices",
	.summary = "List the services",
	.handler = page_list,
	.rpc = RPC_SERVICES,
	.query = &page_schema,
	.response = &summary_schema,
	.is_list = true,
};

static const char *const parameter_types[] = {
	[PARAMETER_TEXT] = "text", [PARAMETER_NUMBER] = "number", [PARAMETER_BOOL] = "bool", NULL};

static API_SCHEMA(parameter_schema, "Parameter", NULL,
		  FIELD("name", STRING, "Its name", .required = true),
		  FIELD("type", STRING, "Its type", .required = true, .choices = parameter_types),
		  FIELD("required", BOOL, "It has no default", .required = true),
		  FIELD("default", STRING, "As written in the file; null if empty"),
		  FIELD("allowed", STRING, "Empty if any value of the type is", .list = true),
		  FIELD("help", STRING, "Its description"));

static API_SCHEMA(service_schema, "Service", &stored_job_schema,
		  FIELD("step_count", INTEGER, "Null if this version cannot read the file"),
		  FIELD("parameters", OBJECT, "In file order", .list = true,
			.schema = &parameter_schema),
		  FIELD("file", STRING, "The job file", .required = true));

static json_t *parameter_source(const struct parameter *parameter)
{
	return json_pack("{s:s,s:s,s:b,s:o,s:o,s:o}", "name", parameter->name, "type",
			 parameter_types[parameter->type], "required", !parameter->has_default,
			 "default", json_from_bytes(parameter->default_value), "allowed",
			 value_from_comma_list(parameter->allowed), "help",
			 json_from_bytes(parameter->help));
}

static void describe_file(struct bytes text, json_t *source)
{
	const struct job_file_options options = {.path = "", .validate_only = true};
	char error[JOB_FILE_ERROR_MAX];
	struct job_file file;

	if (job_file_parse(text, &options, &file, error) != OK)
		return;
	json_t *parameters = json_array();

	for (uint32_t i = 0; i < file.parameters.count; i++)
		json_array_append_new(parameters, parameter_source(&file.parameters.items[i]));
	json_object_set_new(source, "parameters", parameters);
	json_object_set_new(source, "step_count",
			    value_from_u64(job_spec_step_count(&file.submit.spec)));
	job_file_fini(&file);
}

static void on_service(struct api_call *call, struct bytes body)
{
	struct service_record service;

	if (service_record_decode(body, &service) != OK) {
		api_fail_bad_response(call);
		return;
	}
	json_t *source = json_pack(
		"{s:s,s:s,s:o,s:o,s:o}", "name", call->name, "updated_at",
		text_time(service.updated_us).s, "user", json_from_string(service.owner), "uid",
		value_from_u64(service.uid), "file", json_from_bytes(service.text));

	describe_file(service.text, source);
	api_respond(call, source);
}

/* Only a request that stores the service has `file`. */
static void call_service(struct api_call *call)
{
	AUTO_BUFFER text = {0};

	if (!services_check_name(call, "name", call->name))
		return;
	if (!value_has(call->input, "file") || services_read_file(call, (struct bytes){0}, &text)) {
		struct service_request request = {.text = buffer_bytes(&text)};

		memcpy(request.name, call->name, sizeof(request.name));
		api_forward(call, service_request_encode(&request, api_arguments(call)));
	}
}

const struct api_operation api_service_get = {
	.id = "getService",
	.summary = "Show a service with its parameters",
	.handler = call_service,
	.respond = on_service,
	.rpc = RPC_SERVICE,
	.response = &service_schema,
};

static API_SCHEMA(put_schema, "ServiceRequest", NULL,
		  FIELD("file", STRING, "The text of a job file", .required = true, .min = 1,
			.max = JOB_TEXT_MAX));

const struct api_operation api_service_put = {
	.id = "putService",
	.summary = "Create or replace a service",
	.handler = call_service,
	.respond = services_respond_stored,
	.rpc = RPC_SERVICE_PUT,
	.repeatable = true,
	.body = &put_schema,
	.response = &stored_job_result_schema,
};

const struct api_operation api_service_remove = {
	.id = "removeService",
	.summary = "Remove a service",
	.handler = call_service,
	.rpc = RPC_SERVICE_REMOVE,
};
