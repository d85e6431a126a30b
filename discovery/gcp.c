/* GCP provider: requests, pagination and error handling for the Compute Engine API. */
#include "discovery/gcp.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/cloud/url.h"
#include "core/proto/node_info.h"
#include "discovery/gcp_identity.h"

#define LIST_TIMEOUT_MS 15000u

struct gcp {
	const struct config *config;
	struct gcp_identity identity;
	bool is_listing;             /* the request in progress is for a list, not for `identity` */
	struct bytes zone;           /* the zone being listed, or "all" */
	const char *remaining_zones; /* comma-separated; NULL before the first zone */
	bool none_found;             /* this poll has found no running instance yet */
	char page_token[FETCH_VALUE_MAX + 1]; /* empty for the first page */
	struct url_builder url;
	char target[CLOUD_NAME_MAX + 2 * CLOUD_TAGS_MAX + 32];
};

static bool is_aggregated(const struct gcp *g)
{
	return bytes_equal(g->zone, BYTES("all"));
}

/* ---- requests ---- */

/* The aggregated list groups instances by zone, so they are nested deeper than in a zonal list. */
#define INSTANCE_PATHS(at)                                                                         \
	at, at "/status", at "/networkInterfaces/[]/networkIP",                                    \
		at "/networkInterfaces/[]/ipv6Address",                                            \
		at "/networkInterfaces/[]/ipv6AccessConfigs/[]/externalIpv6"
#define OTHER_PATHS                                                                                \
	"nextPageToken", "items/{}/warning", "items/{}/warning/code", "items/{}/warning/message",  \
		"error/errors/[]/reason", "error/details/[]/reason", "error/message",              \
		"@Retry-After"
enum {
	FIELD_INSTANCE,
	FIELD_STATUS,
	FIELD_IP,
	FIELD_IPV6,
	FIELD_EXTERNAL_IPV6, /* the interface's own address, in a subnet with external access */
	FIELD_PAGE_TOKEN,
	FIELD_WARNING,
	FIELD_WARNING_CODE,
	FIELD_WARNING_TEXT,
	FIELD_REASON,
	FIELD_DETAIL,
	FIELD_MESSAGE,
	FIELD_RETRY_AFTER,
	FIELD_LABEL, /* the scheduler label */
};
static const char *const list_paths[2][FIELD_LABEL] = {
	{INSTANCE_PATHS("items/[]"), OTHER_PATHS},
	{INSTANCE_PATHS("items/{}/instances/[]"), OTHER_PATHS},
};

/* Append (labels.NAME="VALUE") for each label. The API combines them with AND. */
static void add_filter(struct gcp *g)
{
	const char *cursor = g->config->gcp_labels, *prefix = "&filter=(labels.";
	struct bytes label, value;

	for (; config_next_item(&cursor, &label); prefix = "%20(labels.") {
		url_add_escaped(&g->url, prefix, bytes_split(label, '=', &value));
		url_add_escaped(&g->url, "%3D%22", value);
		url_add(&g->url, "%22)");
	}
}

/* Request only the fields that are used: a full instance resource is 8 KiB. */
static void build_list_url(struct gcp *g, uint32_t page_size)
{
	struct url_builder *url = &g->url;
	char size[32];

	url_begin(url, g->config->gcp_endpoint);
	url_add_escaped(url, "/compute/v1/projects/", bytes_str(g->identity.project));
	if (is_aggregated(g)) {
		url_add(url,
			"/aggregated/instances?returnPartialSuccess=true"
			"&fields=nextPageToken,items/*/warning(code,message),items/*/instances");
	} else {
		url_add_escaped(url, "/zones/", g->zone);
		url_add(url, "/instances?fields=nextPageToken,items");
	}
	url_add(url,
		"(status,networkInterfaces(networkIP,ipv6Address,ipv6AccessConfigs/externalIpv6)");
	url_add(url, g->config->gcp_scheduler_label[0] ? ",labels)" : ")");
	snprintf(size, sizeof(size), "&maxResults=%u", page_size);
	url_add(url, size);
	add_filter(g);
	if (g->page_token[0])
		url_add_escaped(url, "&pageToken=", bytes_str(g->page_token));
}

static void request_list(struct gcp *g, struct poller *poller)
{
	struct fetch_request request = fetch_request_make("GET", "", LIST_TIMEOUT_MS);
	char label[CLOUD_TAGS_MAX + 64];

	request.headers = access_token_header(&g->identity.token);
	request.format = FETCH_JSON;
	for (uint32_t i = 0; i < FIELD_LABEL; i++)
		fetch_request_add_path(&request, list_paths[is_aggregated(g)][i]);
	if (g->config->gcp_scheduler_label[0]) {
		struct bytes name = bytes_before(bytes_str(g->config->gcp_scheduler_label), '=');

		snprintf(label, sizeof(label), "%s/labels/%.*s", request.paths[FIELD_INSTANCE],
			 BYTES_ARG(name));
		fetch_request_add_path(&request, label);
	}
	build_list_url(g, poller_page_size(poller, 500));
	request.url = url_end(&g->url);
	if (request.url)
		poller_request(poller, &request);
	else
		poller_fail(poller, "the token of the next page is too long");
}

static void format_target(struct gcp *g)
{
	snprintf(g->target, sizeof(g->target), "%s in %s, zones: %s", g->config->gcp_labels,
		 g->identity.project[0] ? g->identity.project : "this project",
		 g->config->gcp_zones);
}

static void request_next(struct gcp *g, struct poller *poller)
{
	bool own_zone = strcmp(g->config->gcp_zones, "own") == 0;

	g->is_listing = gcp_identity_resolve(&g->identity, poller, own_zone);
	format_target(g);
	if (!g->is_listing)
		return;
	if (!g->remaining_zones)
		g->remaining_zones = own_zone ? "" : g->config->gcp_zones;
	if (g->zone.len == 0 && !config_next_item(&g->remaining_zones, &g->zone))
		g->zone = bytes_str(g->identity.zone);
	request_list(g, poller);
}

/* Move on after a zone was listed or skipped. Finishes the poll after the last one. */
static void next_zone(struct gcp *g, struct poller *poller)
{
	g->page_token[0] = '\0';
	g->zone = BYTES("");
	if (g->remaining_zones[0]) {
		request_next(g, poller);
		return;
	}
	if (g->none_found) /* not even this node matched */
		poller_mark_incomplete(poller, "no running instance matches gcp_labels");
	poller_finish(poller);
}

/* ---- responses ---- */

/* The fields collected for one instance or zone warning. They can arrive in any order. */
struct list_entry {
	bool running;
	uint8_t roles;
	struct fetch_response values; /* from its first field on, to read the addresses */
	struct bytes warning_code, warning_text;
};

static bool starts_entry(const struct fetch_value *value)
{
	return value->path_index == FIELD_INSTANCE || value->path_index == FIELD_WARNING;
}

static void report_entry(struct gcp *g, struct poller *poller, const struct list_entry *entry)
{
	struct fetch_response values = entry->values;
	struct fetch_value value;

	g->none_found = g->none_found && !entry->running;
	while (entry->running && fetch_response_next(&values, &value) && !starts_entry(&value))
		if (value.path_index == FIELD_IP || value.path_index == FIELD_IPV6 ||
		    value.path_index == FIELD_EXTERNAL_IPV6)
			poller_add_address(poller, value.text, entry->roles);
	if (entry->warning_code.len > 0 &&
	    !bytes_equal(entry->warning_code, BYTES("NO_RESULTS_ON_PAGE")))
		poller_mark_incomplete(poller, "%.*s: %.*s", BYTES_ARG(entry->warning_code),
				       BYTES_ARG(entry->warning_text));
}

/* Include starting instances, so that nodes launched together find each other on the first poll. */
static bool is_running(struct bytes status)
{
	return bytes_equal(status, BYTES("RUNNING")) || bytes_equal(status, BYTES("STAGING")) ||
	       bytes_equal(status, BYTES("PROVISIONING"));
}

static void handle_page(struct gcp *g, struct poller *poller, struct fetch_response *response)
{
	const char *label = strchr(g->config->gcp_scheduler_label, '=');
	const uint8_t roles = label ? ROLE_WORKER : ROLE_SCHEDULER | ROLE_WORKER;
	struct list_entry entry = {.roles = roles, .values = *response};
	struct fetch_value value;

	bytes_to_string(fetch_response_find(response, FIELD_PAGE_TOKEN), g->page_token,
			sizeof(g->page_token));
	while (fetch_response_next(response, &value)) {
		if (starts_entry(&value)) {
			report_entry(g, poller, &entry);
			entry = (struct list_entry){.roles = roles, .values = *response};
		}
		if (value.path_index == FIELD_STATUS)
			entry.running = is_running(value.text);
		if (value.path_index == FIELD_LABEL && label &&
		    bytes_equal(value.text, bytes_str(label + 1)))
			entry.roles = ROLE_SCHEDULER;
		if (value.path_index == FIELD_WARNING_CODE)
			entry.warning_code = value.text;
		if (value.path_index == FIELD_WARNING_TEXT)
			entry.warning_text = value.text;
	}
	report_entry(g, poller, &entry);
	if (g->page_token[0])
		request_next(g, poller);
	else
		next_zone(g, poller);
}

/* ---- errors ---- */

/* Most specific first. If a response has several reasons, the lowest value wins. */
enum error_kind {
	ERROR_API_DISABLED,
	ERROR_SCOPE,
	ERROR_RATE_LIMIT,
	ERROR_LOCATION,
	ERROR_PERMISSION,
	ERROR_OTHER
};

static enum error_kind classify_error(struct bytes reason)
{
	static const struct {
		const char *reason;
		enum error_kind kind;
	} known[] = {
		{"accessNotConfigured", ERROR_API_DISABLED},
		{"SERVICE_DISABLED", ERROR_API_DISABLED},
		{"insufficientPermissions", ERROR_SCOPE},
		{"ACCESS_TOKEN_SCOPE_INSUFFICIENT", ERROR_SCOPE},
		{"rateLimitExceeded", ERROR_RATE_LIMIT},
		{"userRateLimitExceeded", ERROR_RATE_LIMIT},
		{"quotaExceeded", ERROR_RATE_LIMIT},
		{"RATE_LIMIT_EXCEEDED", ERROR_RATE_LIMIT},
		{"LOCATION_POLICY_VIOLATED", ERROR_LOCATION},
		{"forbidden", ERROR_PERMISSION},
		{"IAM_PERMISSION_DENIED", ERROR_PERMISSION},
	};

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (bytes_equal(reason, bytes_str(known[i].reason)))
			return known[i].kind;
	return ERROR_OTHER;
}

/* Describe an API error, with the remedy if there is a known one. */
static void format_error(const struct gcp *g, enum error_kind kind, uint32_t status,
			 struct bytes message, char error[FETCH_ERROR_MAX])
{
	const char *project = g->identity.project;

	if (status != 403)
		kind = ERROR_OTHER;
	switch (kind) {
	case ERROR_API_DISABLED:
		snprintf(error, FETCH_ERROR_MAX,
			 "the Compute Engine API is not enabled in project %s: gcloud services "
			 "enable compute.googleapis.com --project=%s",
			 project, project);
		return;
	case ERROR_SCOPE:
		snprintf(error, FETCH_ERROR_MAX,
			 "the access scopes of this machine lack compute.readonly: stop it, "
			 "run `gcloud compute instances set-service-account NAME "
			 "--scopes=default,compute-ro`, then start it. That replaces its scopes, "
			 "so name its present ones if they are not the default");
		return;
	case ERROR_PERMISSION:
		snprintf(error, FETCH_ERROR_MAX,
			 "the service account of this machine may not list the machines of project "
			 "%s: give it the role compute.viewer there",
			 project);
		return;
	case ERROR_RATE_LIMIT:
	case ERROR_LOCATION:
	case ERROR_OTHER:
		break;
	}
	snprintf(error, FETCH_ERROR_MAX, "%s: HTTP %u%s%.*s", g->config->gcp_endpoint, status,
		 message.len > 0 ? ": " : "", BYTES_ARG(message));
}

/* Whether a zone is down, does not exist, or is closed to the project. */
static bool is_zone_error(uint32_t status, enum error_kind kind)
{
	return status >= 500 || status == 400 || status == 404 || kind == ERROR_LOCATION;
}

static void handle_list_error(struct gcp *g, struct poller *poller, struct fetch_response *response)
{
	const bool has_several_zones = strchr(g->config->gcp_zones, ',');
	bool retryable;
	enum error_kind kind = ERROR_OTHER;
	const struct bytes message = fetch_response_find(response, FIELD_MESSAGE);
	char error[FETCH_ERROR_MAX];
	struct fetch_value value;

	while (fetch_response_next(response, &value)) {
		if ((value.path_index == FIELD_REASON || value.path_index == FIELD_DETAIL) &&
		    classify_error(value.text) < kind)
			kind = classify_error(value.text);
		if (value.path_index == FIELD_RETRY_AFTER)
			poller_retry_after(poller, value.text);
	}
	retryable = response->status == 429 || response->status == 503 ||
		    (response->status == 403 && kind == ERROR_RATE_LIMIT);
	format_error(g, kind, response->status, message, error);
	if (has_several_zones && is_zone_error(response->status, kind)) {
		poller_mark_incomplete(poller, "%.*s: %s", BYTES_ARG(g->zone), error);
		next_zone(g, poller);
	} else if (retryable && poller_try_backoff(poller)) {
		request_next(g, poller);
	} else {
		poller_fail(poller, "%s", error);
	}
}

/* ---- provider_ops ---- */

static void begin_poll(void *context, struct poller *poller)
{
	struct gcp *g = context;

	access_token_begin_poll(&g->identity.token);
	g->none_found = true;
	g->remaining_zones = NULL;
	g->zone = BYTES("");
	g->page_token[0] = '\0';
	request_next(g, poller);
}

static void handle_response(void *context, struct poller *poller, struct fetch_response *response)
{
	struct gcp *g = context;

	if (!g->is_listing) {
		if (gcp_identity_handle_response(&g->identity, poller, response))
			request_next(g, poller);
	} else if (poller_try_smaller_page(poller, response)) {
		request_next(g, poller);
	} else if (response->err != OK) {
		poller_fail_response(poller, g->config->gcp_endpoint, response);
	} else if (response->status == 200) {
		handle_page(g, poller, response);
	} else if (response->status == 401 && access_token_invalidate(&g->identity.token)) {
		request_next(g, poller);
	} else {
		handle_list_error(g, poller, response);
	}
}

static void gcp_close(void *context)
{
	struct gcp *g = context;

	url_fini(&g->url);
	free(g);
}

struct discovery_provider gcp_open(const struct config *config)
{
	static const struct provider_ops ops = {"gcp", begin_poll, handle_response, gcp_close};
	struct gcp *g = must_calloc(1, sizeof(*g));

	must(config->gcp_labels[0]);
	g->config = config;
	gcp_identity_init(&g->identity, config->gcp_metadata, config->gcp_project);
	format_target(g);
	url_init(&g->url);
	return (struct discovery_provider){&ops, g, g->target};
}
