/* Finds a request's route, and validates the request for its handler. */
#include "net/http/api/api.h"

#include "core/base/text.h"
#include "core/proto/release.h"
#include "net/http/api/large_body.h"
#include "net/http/api/routes.h"
#include "net/http/api/validate.h"
#include "net/http/builtin/builtin.h"
#include "sched/shared/job/spec/idempotency.h"

static bool match_path(const char *pattern, const char *path, struct bytes *parameter)
{
	size_t prefix_len = strcspn(pattern, "{");

	*parameter = (struct bytes){0};
	if (!pattern[prefix_len])
		return strcmp(pattern, path) == 0;
	if (strncmp(pattern, path, prefix_len) != 0)
		return false;
	path += prefix_len;
	*parameter = bytes_of(path, strcspn(path, "/"));
	return parameter->len > 0 && parameter->len <= NAME_MAX_LEN &&
	       strcmp(pattern + strcspn(pattern, "}") + 1, path + parameter->len) == 0;
}

static void fail_method(struct exchange *x, const char *allowed)
{
	exchange_add_header(x, "Allow", allowed);
	exchange_fail(x, 405, "method_not_allowed", "%s accepts only %s", x->path, allowed);
}

/* Responds with an error if there is none. */
static const struct api_route *find_route(struct exchange *x, struct bytes *parameter)
{
	const struct api_route *first = api_routes;
	char allowed[64] = "";

	while (first->method && !match_path(first->path, x->path, parameter))
		first++;
	for (const struct api_route *route = first; route->method; route++) {
		if (strcmp(route->path, first->path) != 0)
			continue;
		if (strcmp(route->method, x->method) == 0)
			return route;
		text_append(allowed, sizeof(allowed), "%s%s%s", allowed[0] ? ", " : "",
			    route->method, strcmp(route->method, "GET") == 0 ? ", HEAD" : "");
	}
	if (allowed[0])
		fail_method(x, allowed);
	else
		exchange_fail(x, 404, "not_found",
			      "there is no route %.200s; /openapi.json lists them", x->path);
	return NULL;
}

static bool parse_body(struct api_call *call)
{
	char problem[BODY_PROBLEM_MAX] = "";

	call->body = call->operation->body_type
			     ? json_object()
			     : exchange_parse_body(call->x, JSON_ALLOW_NUL, problem);
	if (!call->body)
		return api_fail(call, 400, NULL, "%s", problem);
	return large_body_check_rest(call, call->body);
}

static bool read_input(struct api_call *call)
{
	const struct api_operation *operation = call->operation;
	struct api_violation violation = {0};
	json_auto_t *body = call->body;

	call->body = NULL;
	bool valid = api_validate_query(operation->query, call->x, call->input, &violation) &&
		     api_validate(operation->body, body, &violation);

	if (valid)
		json_object_update(call->input, body);
	if (!valid)
		return api_fail(call, 400, violation.field, "`%s` %s", violation.field,
				violation.problem);
	return true;
}

static bool read_key(struct api_call *call)
{
	const char *key = exchange_header(call->x, "Idempotency-Key");

	if (!api_takes_key(call->operation)) {
		if (key && api_rejects_unused_key(call))
			return api_fail(call, 400, "Idempotency-Key",
					"this operation cannot be deduplicated; omit the "
					"Idempotency-Key header");
		return true;
	}
	if (key && (!key[0] || strlen(key) > JOB_KEY_MAX))
		return api_fail(call, 400, "Idempotency-Key",
				"Idempotency-Key must be 1 to %u bytes long", JOB_KEY_MAX);
	if (key)
		memcpy(call->key, key, strlen(key) + 1);
	else
		idempotency_key_generate(call->x->wall_us, call->x->random, call->key);
	call->is_key_generated = !key;
	return true;
}

static void run_operation(struct api_call *call)
{
	if (!read_input(call) || !read_key(call))
		return;
	if (call->operation->handler)
		call->operation->handler(call);
	else
		api_forward(call, OK);
}

static void start_call(struct exchange *x, const struct api_operation *operation,
		       struct bytes parameter)
{
	struct api_call *call = api_call_open(x, operation);

	if (parameter.len > 0)
		memcpy(call->name, parameter.data, parameter.len);
	large_body_process(call, parse_body, run_operation);
}

/* Only witan's own CLI names a release in this way. */
static bool is_old_client(const struct exchange *x)
{
	static const char product[] = "witan/";
	const char *agent = exchange_header(x, "User-Agent");

	if (!agent || !text_has_prefix(agent, product))
		return false;
	const char *version = agent + strlen(product);

	return version[0] >= '0' && version[0] <= '9' && release_is_too_old(version);
}

void api_handle(struct exchange *x)
{
	struct bytes parameter = {0};

	if (strcmp(x->path, "/") == 0 || text_has_prefix(x->path, "/assets/")) {
		if (strcmp(x->method, "GET") == 0)
			builtin_asset(x);
		else
			fail_method(x, "GET, HEAD");
		return;
	}
	const struct api_route *route = find_route(x, &parameter);

	if (!route)
		return;
	/* The CLI takes a scheduler that refuses its probes for unreachable. */
	if (!route->operation->is_public && is_old_client(x))
		exchange_fail(x, 400, "invalid_request", ERROR_OLD_CLIENT);
	else if (!route->operation->is_public && !x->is_local && x->token.len == 0)
		exchange_fail(x, 401, "unauthenticated",
			      "this request needs the header `Authorization: Bearer TOKEN`; `witan "
			      "token create` makes a token");
	else if (x->is_body_pending)
		large_body_admit(x, route->operation);
	else if (route->operation->builtin)
		route->operation->builtin(x);
	else
		start_call(x, route->operation, parameter);
}
