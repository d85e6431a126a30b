/* Kubernetes provider: list and watch requests to the API server. */
#include "discovery/kubernetes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/cloud/url.h"
#include "core/proto/node_info.h"
#include "discovery/poller.h"

#define API_TIMEOUT_MS  10000u
#define FILE_TIMEOUT_MS 1000u

/* The resource being listed. For Services, a 404 falls back through the first three in order. */
enum source { SLICES, SLICES_BETA, ENDPOINTS, PODS };

static const struct {
	const char *path, *resource;
	const char *rbac_resource; /* its name in a Role */
	uint32_t page_limit; /* items per page; a slice has 100 addresses, a Pod can be 16 KiB */
} sources[] = {
	{"/apis/discovery.k8s.io/v1", "endpointslices", "endpointslices.discovery.k8s.io", 50},
	{"/apis/discovery.k8s.io/v1beta1", "endpointslices", "endpointslices.discovery.k8s.io", 50},
	{"/api/v1", "endpoints", "endpoints", 50},
	{"/api/v1", "pods", "pods", 100},
};

/* Path indexes, the same for every resource. */
enum list_field {
	FIELD_CODE,
	FIELD_REASON,
	FIELD_MESSAGE,
	FIELD_RETRY_AFTER,
	FIELD_CONTINUE,
	FIELD_VERSION,
	FIELD_ITEM,
	FIELD_OWNER,
	FIELD_NAME,
	FIELD_IP,
	FIELD_IP_LAST = FIELD_IP + 4,
	FIELD_SERVICE_LABEL,
	FIELD_PORT,
	FIELD_PORT_NAME,
	FIELD_PORT_NUMBER,
};

/* In the order of enum list_field. */
static const char *const field_paths[] = {
	"code",
	"reason",
	"message",
	"@Retry-After",
	"metadata/continue",
	"metadata/resourceVersion",
	"items/[]",
	"items/[]/metadata/ownerReferences/[]/name",
	"items/[]/metadata/name",
	"items/[]/endpoints/[]/addresses/[]",
	"items/[]/subsets/[]/addresses/[]/ip",
	"items/[]/subsets/[]/notReadyAddresses/[]/ip",
	"items/[]/status/podIPs/[]/ip",
	"items/[]/status/podIP",
	"items/[]/metadata/labels/~kubernetes.io/service-name",
	"items/[]/ports/[]",
	"items/[]/ports/[]/name",
	"items/[]/ports/[]/port",
};

enum service { SERVICE_ALL, SERVICE_SCHEDULERS, SERVICE_COUNT };

struct kubernetes {
	const struct config *config;
	char server[CONFIG_PATH_MAX + 1];
	char namespace_name[KUBERNETES_NAME_MAX + 1]; /* "" until it has been read */
	const char *services[SERVICE_COUNT];          /* either may be "" */
	char target[CLOUD_TAGS_MAX + 2 * KUBERNETES_NAME_MAX + 2];
	struct url_builder url;
	/* State of the current poll. seen[SERVICE_COUNT] records addresses with no known
	 * Service. */
	enum source source;
	/* Empty for the first page. */
	char continue_token[FETCH_VALUE_MAX + 1];
	bool seen[SERVICE_COUNT + 1];
};

/* ---- requests ---- */

/* Start k->url with the resource and selectors. The caller appends further parameters. */
static void build_list_url(struct kubernetes *k)
{
	const char *all = k->services[SERVICE_ALL], *schedulers = k->services[SERVICE_SCHEDULERS];
	char selector[CLOUD_TAGS_MAX + 1];

	url_begin(&k->url, k->server);
	url_add(&k->url, sources[k->source].path);
	url_add_escaped(&k->url, "/namespaces/", bytes_str(k->namespace_name));
	url_add(&k->url, "/");
	url_add(&k->url, sources[k->source].resource);
	url_add(&k->url, "?");
	if (k->source == ENDPOINTS)
		return; /* Endpoints have no Service label; add_address filters them */
	(void)snprintf(selector, sizeof(selector), "kubernetes.io/service-name in (%s%s%s)", all,
		       all[0] && schedulers[0] ? "," : "", schedulers);
	url_add_escaped(&k->url, "labelSelector=",
			bytes_str(k->source == PODS ? k->config->kubernetes_pods : selector));
	url_add(&k->url, "&");
	if (k->source == PODS) /* terminated Pods keep their IPs for a while */
		url_add(&k->url,
			"fieldSelector=status.phase%21%3DSucceeded%2Cstatus.phase%21%3DFailed&");
}

static struct fetch_request make_request(struct kubernetes *k, const char *url)
{
	struct fetch_request request = fetch_request_make("GET", url, API_TIMEOUT_MS);

	request.headers = "Accept: application/json\nAuthorization: Bearer ";
	request.file = k->config->kubernetes_token_file;
	request.file_use = FETCH_FILE_IN_HEADER;
	request.ca_file = k->config->kubernetes_ca_file;
	request.format = FETCH_JSON;
	return request;
}

static void request_page(struct kubernetes *k, struct poller *poller)
{
	char limit[32];
	const char *url;
	struct fetch_request request;

	build_list_url(k);
	(void)snprintf(limit, sizeof(limit), "limit=%u",
		       poller_page_size(poller, sources[k->source].page_limit));
	url_add(&k->url, limit);
	if (k->continue_token[0])
		url_add_escaped(&k->url, "&continue=", bytes_str(k->continue_token));
	url = url_end(&k->url);
	if (url == NULL) {
		poller_fail(poller, "the request URL is too long");
		return;
	}
	request = make_request(k, url);
	for (size_t i = 0; i < sizeof(field_paths) / sizeof(field_paths[0]); i++)
		fetch_request_add_path(&request, field_paths[i]);
	poller_request(poller, &request);
}

/* An empty token starts from the beginning. After a 410, any token that the server offers is
 * acceptable, because the list need not be a consistent snapshot. */
static void request_next_page(struct kubernetes *k, struct poller *poller,
			      struct bytes continue_token)
{
	bytes_to_string(continue_token, k->continue_token, sizeof(k->continue_token));
	request_page(k, poller);
}

static void request_first_page(struct kubernetes *k, struct poller *poller)
{
	k->source = k->config->kubernetes_pods[0] ? PODS : SLICES;
	memset(k->seen, 0, sizeof(k->seen));
	request_next_page(k, poller, BYTES(""));
}

/* Read the `namespace` file in the service account token's directory. */
static void read_namespace_file(struct kubernetes *k, struct poller *poller)
{
	const char *token_file = k->config->kubernetes_token_file;
	int dir_len = (int)(strrchr(token_file, '/') - token_file);
	char path[CONFIG_PATH_MAX + 32];

	(void)snprintf(path, sizeof(path), "%.*s/namespace", dir_len, token_file);
	struct fetch_request request = fetch_request_make("READ", path, FILE_TIMEOUT_MS);
	request.file = path;
	request.no_proxy = true;
	fetch_request_add_path(&request, "line");
	poller_request(poller, &request);
}

static void begin_poll(void *context, struct poller *poller)
{
	struct kubernetes *k = context;

	if (!k->server[0])
		poller_fail(poller,
			    "not running in a pod (KUBERNETES_SERVICE_HOST is not set); set "
			    "kubernetes_api");
	else if (!k->namespace_name[0])
		read_namespace_file(k, poller);
	else
		request_first_page(k, poller);
}

/* ---- responses ---- */

static void handle_namespace_file(struct kubernetes *k, struct poller *poller,
				  struct fetch_response *response)
{
	struct fetch_value value;

	if (response->err != OK) {
		poller_fail(poller, "kubernetes_namespace is not set and cannot be detected: %.*s",
			    BYTES_ARG(response->error));
	} else if (!fetch_response_next(response, &value) || value.text.len > KUBERNETES_NAME_MAX) {
		poller_fail(poller,
			    "the namespace file next to %s is invalid; set kubernetes_namespace",
			    k->config->kubernetes_token_file);
	} else {
		memcpy(k->namespace_name, value.text.data, value.text.len);
		request_first_page(k, poller);
	}
}

/* Returns SERVICE_COUNT if `name` is not a configured Service. */
static enum service find_service(const struct kubernetes *k, struct bytes name)
{
	enum service i = 0;

	while (i < SERVICE_COUNT &&
	       (name.len == 0 || !bytes_equal(name, bytes_str(k->services[i]))))
		i++;
	return i;
}

/* Endpoints have the name of their Service. A slice's own name means nothing. */
static bool names_service(const struct kubernetes *k, uint32_t field)
{
	if (k->source == ENDPOINTS)
		return field == FIELD_NAME;
	return field == FIELD_SERVICE_LABEL || field == FIELD_OWNER;
}

/* An address with no known Service, such as that of a listed Pod, may have either role. */
static void add_address(struct kubernetes *k, struct poller *poller, enum service service,
			struct bytes ip)
{
	bool has_scheduler_service = k->services[SERVICE_SCHEDULERS][0] != '\0';

	if (service == SERVICE_COUNT && k->source == ENDPOINTS)
		return; /* belongs to an unrelated Service */
	k->seen[service] = true;
	if (service == SERVICE_SCHEDULERS)
		poller_add_address(poller, ip, ROLE_SCHEDULER);
	else if (service == SERVICE_ALL && has_scheduler_service)
		poller_add_address(poller, ip, ROLE_WORKER);
	else
		poller_add_address(poller, ip, ROLE_SCHEDULER | ROLE_WORKER);
}

/* Look ahead in the current item for the port that is named "rpc" or has no name. Returns its number, or nothing. */
static struct bytes find_port(struct fetch_response rest)
{
	struct bytes number = BYTES("");
	struct fetch_value value;
	bool matches = false;

	while (fetch_response_next(&rest, &value) && value.path_index != FIELD_ITEM) {
		if (value.path_index == FIELD_PORT) {
			if (matches)
				break;
			matches = true;
			number = BYTES("");
		} else if (value.path_index == FIELD_PORT_NAME) {
			matches = value.text.len == 0 || bytes_equal(value.text, BYTES("rpc"));
		} else if (value.path_index == FIELD_PORT_NUMBER) {
			number = value.text;
		}
	}
	return matches ? number : BYTES("");
}

/* Report the address with this node's port as well as the slice's: a headless Service works with any port number, so its port may be a placeholder. */
static void add_endpoint(struct kubernetes *k, struct poller *poller, enum service service,
			 struct bytes ip, struct bytes port)
{
	char text[ADDR_TEXT_LEN];
	struct addr addr;

	add_address(k, poller, service, ip);
	(void)snprintf(text, sizeof(text),
		       memchr(ip.data, ':', ip.len) ? "[%.*s]:%.*s" : "%.*s:%.*s", BYTES_ARG(ip),
		       BYTES_ARG(port));
	if (port.len > 0 && addr_parse(text, 0, &addr) == OK &&
	    addr.port != poller->config->default_port)
		add_address(k, poller, service, bytes_str(text));
}

struct list_page {
	uint32_t status;
	struct bytes message, resource_version, continue_token;
};

/* Relies on each item's metadata preceding its addresses. */
static struct list_page parse_page(struct kubernetes *k, struct poller *poller,
				   struct fetch_response *response)
{
	struct list_page page = {response->status, BYTES(""), BYTES(""), BYTES("")};
	enum service service = SERVICE_COUNT;
	struct bytes port = BYTES("");
	struct fetch_value value;

	while (fetch_response_next(response, &value)) {
		if (value.path_index == FIELD_ITEM)
			port = find_port(*response);
		/* The server can return a Status object with HTTP 200. */
		if ((value.path_index == FIELD_CODE && bytes_equal(value.text, BYTES("410"))) ||
		    (value.path_index == FIELD_REASON && bytes_equal(value.text, BYTES("Expired"))))
			page.status = 410;
		else if (value.path_index == FIELD_MESSAGE)
			page.message = value.text;
		else if (value.path_index == FIELD_RETRY_AFTER)
			poller_retry_after(poller, value.text);
		else if (value.path_index == FIELD_CONTINUE)
			page.continue_token = value.text;
		else if (value.path_index == FIELD_VERSION)
			page.resource_version = value.text;
		else if (value.path_index == FIELD_ITEM)
			service = SERVICE_COUNT;
		else if (value.path_index >= FIELD_IP && value.path_index <= FIELD_IP_LAST)
			add_endpoint(k, poller, service, value.text, port);
		else if (names_service(k, value.path_index) && service == SERVICE_COUNT &&
			 (service = find_service(k, value.text)) < SERVICE_COUNT)
			/* The Service exists, even if it has no addresses yet. */
			k->seen[service] = true;
	}
	return page;
}

/* Fail the poll with the kubectl commands that grant access to the user named in `message`. */
static void fail_forbidden(const struct kubernetes *k, struct poller *poller, struct bytes message)
{
	static const char account_prefix[] = "system:serviceaccount:", user_prefix[] = "User \"";
	const char *resource = sources[k->source].resource, *kind = "user";
	char text[FETCH_ERROR_MAX] = "", *subject;

	memcpy(text, message.data, message.len < sizeof(text) ? message.len : sizeof(text) - 1);
	subject = strstr(text, user_prefix);
	subject = subject ? subject + strlen(user_prefix) : text + strlen(text);
	/* Cut at shell metacharacters: the operator will paste this into a shell. */
	subject[strcspn(subject, "\"'` $;&|<>\\")] = '\0';
	if (strncmp(subject, account_prefix, strlen(account_prefix)) == 0) {
		subject += strlen(account_prefix);
		kind = "serviceaccount";
	}
	poller_fail(poller,
		    "no permission to list %s: kubectl -n %s create role witan-%s "
		    "--verb=list,watch --resource=%s && kubectl -n %s create "
		    "rolebinding witan-%s --role=witan-%s --%s=%s",
		    resource, k->namespace_name, resource, sources[k->source].rbac_resource,
		    k->namespace_name, resource, resource, kind, subject[0] ? subject : "NAME");
}

static void handle_error(struct kubernetes *k, struct poller *poller, const struct list_page *page)
{
	if (page->status == 404 && k->source < ENDPOINTS) {
		k->source++; /* fall back to an older API */
		request_page(k, poller);
	} else if ((page->status == 429 || page->status >= 500) && poller_try_backoff(poller)) {
		request_page(k, poller);
	} else if (page->status == 401) {
		poller_fail(poller,
			    "%s does not accept the token in %s: it has expired, or is meant for "
			    "another audience",
			    k->server, k->config->kubernetes_token_file);
	} else if (page->status == 403) {
		fail_forbidden(k, poller, page->message);
	} else {
		poller_fail(poller, "%s: HTTP %u %.*s", k->server, page->status,
			    BYTES_ARG(page->message));
	}
}

static void finish_list(struct kubernetes *k, struct poller *poller, struct bytes resource_version)
{
	const char *url;

	for (enum service i = 0; i < SERVICE_COUNT && !k->seen[SERVICE_COUNT]; i++)
		if (k->services[i][0] && !k->seen[i])
			poller_mark_incomplete(poller,
					       "no endpoints for service %s in namespace %s",
					       k->services[i], k->namespace_name);
	build_list_url(k);
	url_add_escaped(&k->url, "watch=1&resourceVersion=", resource_version);
	url = url_end(&k->url);
	/* Do not watch Endpoints: the watch would cover the whole namespace and fire constantly. */
	if (k->source == ENDPOINTS || url == NULL) {
		poller_finish(poller);
		return;
	}
	struct fetch_request request = make_request(k, url);
	request.first_line_only = true;
	fetch_request_add_path(&request, "type");
	poller_finish_and_watch(poller, &request);
}

static void handle_response(void *context, struct poller *poller, struct fetch_response *response)
{
	struct kubernetes *k = context;

	if (!k->namespace_name[0]) {
		handle_namespace_file(k, poller, response);
		return;
	}
	if (poller_try_smaller_page(poller, response)) {
		request_page(k, poller);
		return;
	}
	if (response->err != OK) {
		poller_fail_response(poller, sources[k->source].resource, response);
		return;
	}
	struct list_page page = parse_page(k, poller, response);
	if (page.status == 200 && page.continue_token.len == 0)
		finish_list(k, poller, page.resource_version);
	else if (page.status == 200 || page.status == 410)
		request_next_page(k, poller, page.continue_token);
	else
		handle_error(k, poller, &page);
}

static void kubernetes_close(void *context)
{
	struct kubernetes *k = context;

	url_fini(&k->url);
	free(k);
}

static const struct provider_ops ops = {"kubernetes", begin_poll, handle_response,
					kubernetes_close};

struct discovery_provider kubernetes_open(const struct config *config, const char *server)
{
	struct kubernetes *k = must_calloc(1, sizeof(*k));
	const char *all = config->kubernetes_service;
	const char *schedulers = config->kubernetes_scheduler_service;

	must(config->kubernetes_token_file[0] == '/');
	must(config->kubernetes_pods[0] || all[0] || schedulers[0]);
	must(strlen(server) < sizeof(k->server));
	k->config = config;
	k->services[SERVICE_ALL] = all;
	k->services[SERVICE_SCHEDULERS] = schedulers;
	snprintf(k->server, sizeof(k->server), "%s", server);
	snprintf(k->namespace_name, sizeof(k->namespace_name), "%s", config->kubernetes_namespace);
	(void)snprintf(k->target, sizeof(k->target), "%s%s%s%s", config->kubernetes_pods, all,
		       all[0] && schedulers[0] ? "," : "", schedulers);
	url_init(&k->url);
	return (struct discovery_provider){&ops, k, k->target};
}
