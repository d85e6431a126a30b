/* AWS provider: requests, pagination and error handling for the EC2 and ECS APIs. */
#include "discovery/aws.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/json_output.h"
#include "core/base/must.h"
#include "core/cloud/aws_error.h"
#include "core/proto/node_info.h"
#include "discovery/poller.h"

#define API_TIMEOUT_MS 20000u /* a page of 1,000 instances is 8 MiB */
#define NEXT_TOKEN_MAX 4096u
#define TASK_ID_MAX    64u /* task ids have 32 hex digits */

/* Path indexes, the same for every action. The ALT fields cover a second error format. FIELD_NODE
 * is an IPv4 address, or a task ARN for ListTasks. */
enum {
	FIELD_NODE,
	FIELD_NEXT_TOKEN,
	FIELD_CODE,
	FIELD_MESSAGE,
	FIELD_ALT_CODE,
	FIELD_ALT_MESSAGE,
	FIELD_DATE,
	FIELD_RETRY_AFTER,
	FIELD_NODE_IPV6, /* the poller keeps only this node's address family */
	FIELD_COUNT
};

/* The current API action. ListTasks returns only ARNs, so each page needs a DescribeTasks.
 *
 *    EC2: DescribeInstances --> DescribeInstances (next page) --> …
 *    ECS: ListTasks --> DescribeTasks --> ListTasks (next page) --> … */
enum aws_action { AWS_DESCRIBE_INSTANCES, AWS_LIST_TASKS, AWS_DESCRIBE_TASKS };

struct aws {
	const struct config *config;
	struct aws_environment environment;
	struct aws_identity identity;
	enum aws_action action;
	bool schedulers_only;                /* first pass; the second lists all nodes */
	char next_token[NEXT_TOKEN_MAX + 1]; /* "" for the first page */
	json_t *task_ids;                    /* of the last ListTasks response */
	bool none_found;                     /* this poll has returned no address yet */
	bool warned_of_profile;
	struct url_builder body;
	char target[160];
};

static const char *const action_names[] = {"ec2:DescribeInstances", "ecs:ListTasks",
					   "ecs:DescribeTasks"};

/* ---- requests ---- */

/* Add the endpoint, a->body, SigV4 credentials and the common paths, then send the request. */
static void send_request(struct aws *a, struct poller *poller, const char *headers,
			 const char *ipv6_path, struct fetch_request *request)
{
	enum aws_api api = a->action == AWS_DESCRIBE_INSTANCES ? AWS_API_EC2 : AWS_API_ECS;

	if (!aws_identity_sign(&a->identity, api, headers, request)) {
		poller_fail(poller, "%s: the endpoint URL is too long", action_names[a->action]);
		return;
	}
	request->body = buffer_bytes(&a->body.text);
	fetch_request_add_path(request, "@Date");
	fetch_request_add_path(request, "@Retry-After");
	must(request->path_count == FIELD_NODE_IPV6);
	if (ipv6_path)
		fetch_request_add_path(request, ipv6_path);
	poller_request(poller, request);
}

static void add_tag_filters(struct url_builder *body, const char *tags, uint32_t *filter_count)
{
	struct bytes tag, value;
	char text[32];

	while (config_next_item(&tags, &tag)) {
		const struct bytes name = bytes_split(tag, '=', &value);

		must(name.len < tag.len); /* validated with the configuration */
		++*filter_count;
		(void)snprintf(text, sizeof(text), "&Filter.%u.Name=tag%%3A", *filter_count);
		url_add_escaped(body, text, name);
		(void)snprintf(text, sizeof(text), "&Filter.%u.Value.1=", *filter_count);
		url_add_escaped(body, text, value);
	}
}

static void describe_instances(struct aws *a, struct poller *poller)
{
#define INSTANCE "DescribeInstancesResponse/reservationSet/item/instancesSet/item/"
	struct fetch_request request = fetch_request_make("POST", "", API_TIMEOUT_MS);
	uint32_t filter_count = 1;
	char size[32];

	(void)snprintf(size, sizeof(size), "&MaxResults=%u", poller_page_size(poller, 1000));
	url_begin(&a->body, "Action=DescribeInstances&Version=2016-11-15");
	url_add(&a->body, size);
	url_add(&a->body, "&Filter.1.Name=instance-state-name"
			  "&Filter.1.Value.1=pending&Filter.1.Value.2=running");
	add_tag_filters(&a->body, a->config->aws_tags, &filter_count);
	if (a->schedulers_only)
		add_tag_filters(&a->body, a->config->aws_scheduler_tag, &filter_count);
	if (a->next_token[0])
		url_add_escaped(&a->body, "&NextToken=", bytes_str(a->next_token));
	request.format = FETCH_XML;
	fetch_request_add_path(&request, INSTANCE "privateIpAddress");
	fetch_request_add_path(&request, "DescribeInstancesResponse/nextToken");
	fetch_request_add_path(&request, "Response/Errors/Error/Code");
	fetch_request_add_path(&request, "Response/Errors/Error/Message");
	fetch_request_add_path(&request, "ErrorResponse/Error/Code");
	fetch_request_add_path(&request, "ErrorResponse/Error/Message");
	send_request(a, poller, "Content-Type: application/x-www-form-urlencoded",
		     INSTANCE "ipv6Address", &request);
#undef INSTANCE
}

#define ECS_HEADERS                                                                                \
	"Content-Type: application/x-amz-json-1.1\n"                                               \
	"X-Amz-Target: AmazonEC2ContainerServiceV20141113."

static void add_ecs_paths(struct fetch_request *request, const char *node_path)
{
	request->format = FETCH_JSON;
	fetch_request_add_path(request, node_path);
	fetch_request_add_path(request, "nextToken");
	fetch_request_add_path(request, "__type");
	fetch_request_add_path(request, "message");
	fetch_request_add_path(request, "code");
	fetch_request_add_path(request, "Message");
}

static void add_unless_empty(json_t *object, const char *key, const char *text)
{
	if (text[0])
		json_add_member(object, key, json_from_string(text));
}

static void list_tasks(struct aws *a, struct poller *poller)
{
	struct fetch_request request = fetch_request_make("POST", "", API_TIMEOUT_MS);
	json_t *body = json_pack("{s:s, s:i}", "desiredStatus", "RUNNING", "maxResults", 100);

	add_unless_empty(body, "cluster", a->identity.cluster);
	add_unless_empty(body, "serviceName",
			 a->schedulers_only ? a->config->aws_scheduler_service
					    : a->config->aws_service);
	add_unless_empty(body, "nextToken", a->next_token);
	url_begin(&a->body, "");
	url_add_json(&a->body, body);
	add_ecs_paths(&request, "taskArns/[]");
	send_request(a, poller, ECS_HEADERS "ListTasks", NULL, &request);
}

static void describe_tasks(struct aws *a, struct poller *poller)
{
#define INTERFACE "tasks/[]/containers/[]/networkInterfaces/[]/"
	struct fetch_request request = fetch_request_make("POST", "", API_TIMEOUT_MS);
	json_t *body = json_object();

	add_unless_empty(body, "cluster", a->identity.cluster);
	json_add_member(body, "tasks", json_incref(a->task_ids));
	url_begin(&a->body, "");
	url_add_json(&a->body, body);
	add_ecs_paths(&request, INTERFACE "privateIpv4Address");
	send_request(a, poller, ECS_HEADERS "DescribeTasks", INTERFACE "ipv6Address", &request);
#undef INTERFACE
}

static void send_action(struct aws *a, struct poller *poller)
{
	if (a->action == AWS_DESCRIBE_INSTANCES)
		describe_instances(a, poller);
	else if (a->action == AWS_LIST_TASKS)
		list_tasks(a, poller);
	else
		describe_tasks(a, poller);
}

/* ---- errors ---- */

static void handle_error(struct aws *a, struct poller *poller,
			 const struct fetch_response *response, const struct bytes *values)
{
	const struct aws_error error = {
		.status = response->status,
		.code = values[values[FIELD_CODE].len > 0 ? FIELD_CODE : FIELD_ALT_CODE],
		.message =
			values[values[FIELD_MESSAGE].len > 0 ? FIELD_MESSAGE : FIELD_ALT_MESSAGE],
		.date = values[FIELD_DATE],
	};
	const enum aws_error_kind kind = aws_error_classify(&error, poller->wall_us);
	char message[FETCH_ERROR_MAX];

	/* Rate limits apply to the whole account, so other clients can cause throttling. */
	if (response->err == OK && (kind == AWS_ERROR_THROTTLED || kind == AWS_ERROR_SERVER) &&
	    poller_try_backoff(poller)) {
		send_action(a, poller);
		return;
	}
	if (response->tls_failed) {
		poller_fail(poller, "%s: %s%.*s", action_names[a->action],
			    aws_identity_trust_advice(&a->identity, response),
			    BYTES_ARG(response->error));
		return;
	}
	if (error.code.len == 0) {
		poller_fail_response(poller, action_names[a->action], response);
		return;
	}
	aws_error_describe(&error, &a->identity, action_names[a->action], poller->wall_us, message);
	poller_fail(poller, "%s", message);
	if (kind == AWS_ERROR_CREDENTIALS)
		aws_identity_invalidate(&a->identity);
}

/* ---- identity ---- */

static void send_identity_request(void *poller, const struct fetch_request *request)
{
	poller_request(poller, request);
}

static void fail_identity(void *poller, const char *message)
{
	poller_fail(poller, "%s", message);
}

static void warn_of_identity(void *context, const char *message)
{
	const struct poller *poller = context;

	outbox_log(poller->outbox, LOG_LEVEL_WARN, "aws discovery: %s", message);
}

static struct aws_caller identity_caller(struct poller *poller)
{
	return (struct aws_caller){.context = poller,
				   .send = send_identity_request,
				   .fail = fail_identity,
				   .warn = warn_of_identity,
				   .permission = action_names[AWS_DESCRIBE_INSTANCES],
				   .wall_us = poller->wall_us};
}

/* ---- polling ---- */

static bool has_marked_schedulers(const struct config *config)
{
	return config->aws_scheduler_service[0] ||
	       (!config->aws_service[0] && config->aws_scheduler_tag[0]);
}

static void format_target(struct aws *a)
{
	const struct config *config = a->config;
	const char *service =
		config->aws_service[0] ? config->aws_service : config->aws_scheduler_service;

	(void)snprintf(a->target, sizeof(a->target), "%s%.100s in %s",
		       a->identity.uses_ecs ? "service " : "",
		       a->identity.uses_ecs ? service : config->aws_tags,
		       a->identity.region[0] ? a->identity.region : "this region");
}

/* Call once the region and credentials are resolved. */
static void begin_list(struct aws *a, struct poller *poller)
{
	format_target(a);
	send_action(a, poller);
}

/* Waits until a poll has ended, because `witan doctor` takes the first log line for the result. */
static void warn_of_profile(struct aws *a, struct poller *poller)
{
	if (!a->environment.has_profile || a->environment.access_key_id[0] ||
	    a->warned_of_profile || poller->state == POLLER_POLLING)
		return;
	a->warned_of_profile = true;
	outbox_log(poller->outbox, LOG_LEVEL_WARN,
		   "aws discovery ignores AWS_PROFILE and AWS_SHARED_CREDENTIALS_FILE, and uses "
		   "the role of this pod, task or instance; to use a key, set AWS_ACCESS_KEY_ID");
}

static void begin_poll(void *context, struct poller *poller)
{
	const struct aws_caller caller = identity_caller(poller);
	struct aws *a = context;

	a->action = a->identity.uses_ecs ? AWS_LIST_TASKS : AWS_DESCRIBE_INSTANCES;
	a->schedulers_only = has_marked_schedulers(a->config);
	a->next_token[0] = '\0';
	a->none_found = true;
	aws_identity_begin_round(&a->identity);
	if (aws_identity_resolve(&a->identity, &caller))
		begin_list(a, poller);
	warn_of_profile(a, poller);
}

/* The id is the last segment of arn:aws:ecs:eu-central-1:123456789012:task/cluster/0f9… */
static void add_task(struct aws *a, struct bytes arn)
{
	const uint8_t *slash = memrchr(arn.data, '/', arn.len);
	char id[TASK_ID_MAX + 1];

	if (slash && aws_copy_checked(bytes_of(slash + 1, (size_t)(arn.data + arn.len - slash - 1)),
				      id, sizeof(id)))
		json_add_item(a->task_ids, json_from_string(id));
}

static void add_node(struct aws *a, struct poller *poller, struct bytes node)
{
	uint8_t roles = ROLE_SCHEDULER | ROLE_WORKER;

	if (a->schedulers_only)
		roles = ROLE_SCHEDULER;
	else if (has_marked_schedulers(a->config))
		roles = ROLE_WORKER;
	if (a->action == AWS_LIST_TASKS) {
		add_task(a, node);
		return;
	}
	a->none_found = false;
	poller_add_address(poller, node, roles);
}

/* Continue after a page: describe its tasks, request the next page or pass, or finish the poll. */
static void finish_page(struct aws *a, struct poller *poller, struct bytes next_token)
{
	if (a->action != AWS_DESCRIBE_TASKS) {
		a->next_token[0] = '\0';
		if (next_token.len > 0 &&
		    !aws_copy_checked(next_token, a->next_token, sizeof(a->next_token))) {
			poller_fail(poller, "%s: the response has an invalid pagination token",
				    action_names[a->action]);
			return;
		}
	}
	if (a->action == AWS_LIST_TASKS && json_array_size(a->task_ids) > 0) {
		a->action = AWS_DESCRIBE_TASKS;
		send_action(a, poller);
		return;
	}
	if (a->action == AWS_DESCRIBE_TASKS)
		a->action = AWS_LIST_TASKS;
	if (a->next_token[0]) {
		send_action(a, poller);
	} else if (a->schedulers_only &&
		   (a->action == AWS_DESCRIBE_INSTANCES || a->config->aws_service[0])) {
		a->schedulers_only = false;
		send_action(a, poller);
	} else {
		if (a->none_found) /* not even this node matched */
			poller_mark_incomplete(poller,
					       a->identity.uses_ecs
						       ? "no task of the service has its own IP "
							 "address; check that it is "
							 "running and uses the awsvpc network mode"
						       : "no running instance matches aws_tags");
		poller_finish(poller);
	}
}

static void handle_api_response(struct aws *a, struct poller *poller,
				struct fetch_response *response)
{
	struct bytes values[FIELD_COUNT] = {{0}};
	struct fetch_value value;

	if (a->action == AWS_LIST_TASKS)
		json_array_clear(a->task_ids);
	while (fetch_response_next(response, &value)) {
		if (value.path_index == FIELD_NODE || value.path_index == FIELD_NODE_IPV6)
			add_node(a, poller, value.text);
		else if (value.path_index < FIELD_COUNT)
			values[value.path_index] = value.text;
	}
	if (response->err == OK && response->status == 200) {
		finish_page(a, poller, values[FIELD_NEXT_TOKEN]);
		return;
	}
	if (a->action == AWS_DESCRIBE_INSTANCES && poller_try_smaller_page(poller, response)) {
		send_action(a, poller);
		return;
	}
	poller_retry_after(poller, values[FIELD_RETRY_AFTER]);
	handle_error(a, poller, response, values);
}

static void handle_response(void *context, struct poller *poller, struct fetch_response *response)
{
	const struct aws_caller caller = identity_caller(poller);
	struct aws *a = context;

	if (a->identity.step == AWS_READY)
		handle_api_response(a, poller, response);
	else if (aws_identity_handle_response(&a->identity, &caller, response) &&
		 aws_identity_resolve(&a->identity, &caller))
		begin_list(a, poller);
	warn_of_profile(a, poller);
}

static void aws_close(void *context)
{
	struct aws *a = context;

	aws_identity_fini(&a->identity);
	json_decref(a->task_ids);
	url_fini(&a->body);
	free(a);
}

struct discovery_provider aws_open(const struct config *config,
				   const struct aws_environment *environment)
{
	static const struct provider_ops ops = {"aws", begin_poll, handle_response, aws_close};
	struct aws *a = must_calloc(1, sizeof(*a));

	must(config->aws_tags[0] || config->aws_service[0] || config->aws_scheduler_service[0]);
	a->config = config;
	a->environment = *environment;
	aws_identity_init(&a->identity, &a->environment,
			  config->aws_service[0] || config->aws_scheduler_service[0]);
	a->task_ids = json_array();
	url_init(&a->body);
	format_target(a);
	return (struct discovery_provider){&ops, a, a->target};
}
