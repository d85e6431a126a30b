/* Requests to the Azure instance metadata service and the workload identity token endpoint. */
#include "discovery/azure_identity.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"

#define METADATA_TIMEOUT_MS 5000u

void azure_identity_init(struct azure_identity *a, const struct config *config,
			 const struct azure_environment *environment)
{
	must(strlen(config->azure_subscription) <= CLOUD_NAME_MAX);
	must(strlen(config->azure_resource_group) <= CLOUD_NAME_MAX);
	memset(a, 0, sizeof(*a));
	a->config = config;
	a->env = *environment;
	snprintf(a->subscription, sizeof(a->subscription), "%s", config->azure_subscription);
	snprintf(a->resource_group, sizeof(a->resource_group), "%s", config->azure_resource_group);
	url_init(&a->url);
	url_init(&a->body);
}

void azure_identity_fini(struct azure_identity *a)
{
	url_fini(&a->url);
	url_fini(&a->body);
}

static void send_request(struct azure_identity *a, struct poller *poller,
			 enum azure_identity_step step, struct fetch_request *request)
{
	a->step = step;
	request->format = FETCH_JSON;
	request->url = url_end(&a->url);
	if (request->url && !a->body.overflowed)
		poller_request(poller, request);
	else
		poller_fail(poller, "an AZURE_* environment variable is too long");
}

enum { INSTANCE_SUBSCRIPTION, INSTANCE_RESOURCE_GROUP };

static void request_instance_metadata(struct azure_identity *a, struct poller *poller)
{
	struct fetch_request request = fetch_request_make("GET", "", METADATA_TIMEOUT_MS);

	request.headers = "Metadata: true";
	request.no_proxy = true;
	fetch_request_add_path(&request, "subscriptionId");
	fetch_request_add_path(&request, "resourceGroupName");
	url_begin(&a->url, a->config->azure_metadata);
	url_add(&a->url, "/metadata/instance/compute?api-version=2021-02-01");
	send_request(a, poller, AZURE_INSTANCE_METADATA, &request);
}

enum { TOKEN_VALUE, TOKEN_EXPIRES_IN, TOKEN_ERROR };

/* A client credentials grant. witan-fetch appends the Pod's federated token as client_assertion. */
static void build_token_exchange(struct azure_identity *a, struct fetch_request *request)
{
	request->method = "POST";
	request->headers = "Content-Type: application/x-www-form-urlencoded";
	request->file = a->env.federated_token_file;
	request->file_use = FETCH_FILE_IN_BODY;
	url_begin(&a->url, a->env.authority_host);
	if (a->env.authority_host[strlen(a->env.authority_host) - 1] != '/')
		url_add(&a->url, "/");
	url_add_escaped(&a->url, "", bytes_str(a->env.tenant_id));
	url_add(&a->url, "/oauth2/v2.0/token");
	url_begin(&a->body, "grant_type=client_credentials");
	url_add_escaped(&a->body, "&client_id=", bytes_str(a->env.client_id));
	url_add_escaped(&a->body, "&scope=", bytes_str(a->config->azure_endpoint));
	url_add(&a->body, "%2F.default&client_assertion_type=urn%3Aietf%3Aparams%3Aoauth%3A"
			  "client-assertion-type%3Ajwt-bearer&client_assertion=");
	request->body = buffer_bytes(&a->body.text);
}

static void request_token(struct azure_identity *a, struct poller *poller)
{
	const struct config *config = a->config;
	struct fetch_request request = fetch_request_make("GET", "", METADATA_TIMEOUT_MS);

	if (a->env.federated_token_file[0] && (!a->env.tenant_id[0] || !a->env.client_id[0])) {
		poller_fail(poller, "with AZURE_FEDERATED_TOKEN_FILE, AZURE_TENANT_ID and "
				    "AZURE_CLIENT_ID must be set");
		return;
	}
	fetch_request_add_path(&request, "access_token");
	fetch_request_add_path(&request, "expires_in");
	fetch_request_add_path(&request, "error_description");
	if (a->env.federated_token_file[0]) {
		build_token_exchange(a, &request);
	} else {
		request.headers = "Metadata: true";
		request.no_proxy = true;
		url_begin(&a->url, config->azure_metadata);
		url_add(&a->url, "/metadata/identity/oauth2/token?api-version=2018-02-01");
		url_add_escaped(&a->url, "&resource=", bytes_str(config->azure_endpoint));
		url_add(&a->url, "%2F");
		if (a->env.client_id[0])
			url_add_escaped(&a->url, "&client_id=", bytes_str(a->env.client_id));
	}
	send_request(a, poller, AZURE_TOKEN, &request);
}

/* The server that the current step's request went to. */
static const char *current_server(const struct azure_identity *a)
{
	return a->step == AZURE_TOKEN && a->env.federated_token_file[0] ? a->env.authority_host
									: a->config->azure_metadata;
}

static void handle_error(struct azure_identity *a, struct poller *poller,
			 const struct fetch_response *response, struct bytes error)
{
	const char *text = (const char *)error.data;
	int len = (int)error.len;

	if (response->err != OK || (response->status != 400 && response->status != 401) || len == 0)
		poller_fail_response(poller, current_server(a), response);
	else if (a->env.federated_token_file[0])
		poller_fail(poller, "Azure rejected this pod's workload identity: %.*s", len, text);
	else if (memmem(text, error.len, "Multiple", 8))
		poller_fail(poller, "this machine has several managed identities: select one with "
				    "--azure_client_id");
	else
		poller_fail(poller,
			    "this machine has no managed identity%s: assign one with the role "
			    "Reader (%.*s)",
			    a->env.client_id[0] ? " with that client id" : "", len, text);
}

static bool set_if_empty(struct bytes text, char out[CLOUD_NAME_MAX + 1])
{
	if (out[0])
		return true; /* keep the configured value */
	return text.len > 0 && text.len <= CLOUD_NAME_MAX &&
	       bytes_to_string(text, out, CLOUD_NAME_MAX + 1);
}

bool azure_identity_handle_response(struct azure_identity *a, struct poller *poller,
				    struct fetch_response *response)
{
	bool valid;

	if (response->err != OK || response->status != 200) {
		handle_error(a, poller, response, fetch_response_find(response, TOKEN_ERROR));
		return false;
	}
	if (a->step == AZURE_INSTANCE_METADATA)
		valid = set_if_empty(fetch_response_find(response, INSTANCE_SUBSCRIPTION),
				     a->subscription) &&
			set_if_empty(fetch_response_find(response, INSTANCE_RESOURCE_GROUP),
				     a->resource_group);
	else
		valid = access_token_set(&a->token, fetch_response_find(response, TOKEN_VALUE),
					 fetch_response_find(response, TOKEN_EXPIRES_IN),
					 poller->now_us);
	if (!valid)
		poller_fail(poller, "%s: the response has missing or invalid fields",
			    current_server(a));
	return valid;
}

bool azure_identity_resolve(struct azure_identity *a, struct poller *poller)
{
	if (!a->subscription[0] || !a->resource_group[0])
		request_instance_metadata(a, poller);
	else if (!access_token_is_valid(&a->token, poller->now_us))
		request_token(a, poller);
	else
		return true;
	return false;
}
