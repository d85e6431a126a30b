/* Requests to the Compute Engine metadata server. */
#include "discovery/gcp_identity.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/config/config.h"

#define METADATA_TIMEOUT_MS 5000u

void gcp_identity_init(struct gcp_identity *g, const char *metadata_url, const char *project)
{
	must(strlen(project) <= CLOUD_NAME_MAX);
	memset(g, 0, sizeof(*g));
	g->metadata_url = metadata_url;
	snprintf(g->project, sizeof(g->project), "%s", project);
}

enum { METADATA_VALUE, METADATA_EXPIRES_IN, METADATA_FLAVOR };

static void send_request(struct gcp_identity *g, struct poller *poller, enum gcp_identity_step step)
{
	static const char *const paths[] = {"project/project-id", "instance/zone",
					    "instance/service-accounts/default/token"};
	char url[CONFIG_PATH_MAX + 64] = "";
	struct fetch_request request = fetch_request_make("GET", url, METADATA_TIMEOUT_MS);

	request.headers = "Metadata-Flavor: Google";
	request.no_proxy = true;
	request.format = step == GCP_TOKEN ? FETCH_JSON : FETCH_TEXT;
	fetch_request_add_path(&request, "access_token");
	fetch_request_add_path(&request, "expires_in");
	fetch_request_add_path(&request, "@Metadata-Flavor");
	snprintf(url, sizeof(url), "%s/computeMetadata/v1/%s", g->metadata_url, paths[step]);
	g->step = step;
	poller_request(poller, &request);
}

/* A zone arrives as `projects/1234/zones/europe-west1-b`. */
static bool copy_last_segment(struct bytes text, char out[CLOUD_NAME_MAX + 1])
{
	const uint8_t *slash = memrchr(text.data, '/', text.len);

	if (slash)
		text = bytes_of(slash + 1, text.len - (size_t)(slash + 1 - text.data));
	return text.len > 0 && text.len <= CLOUD_NAME_MAX &&
	       bytes_to_string(text, out, CLOUD_NAME_MAX + 1);
}

/* True for HTTP 200 from a real metadata server. Otherwise fails the poll. */
static bool check_response(struct gcp_identity *g, struct poller *poller,
			   const struct fetch_response *response, bool has_flavor_header)
{
	const char *server = g->metadata_url;

	/* Test the status, not `err`: a captive portal's HTML also fails to parse, but should get
	 * the Metadata-Flavor message. */
	if (response->status == 0 || response->status == 429 || response->status >= 500)
		poller_fail_response(poller, server, response);
	else if (!has_flavor_header)
		poller_fail(poller,
			    "%s (HTTP %u) is not a Google metadata server: the Metadata-Flavor "
			    "header is missing; is this machine in Google Cloud?",
			    server, response->status);
	else if (response->status == 404 && g->step == GCP_TOKEN)
		poller_fail(poller,
			    "this machine has no service account: give it one with the role "
			    "compute.viewer");
	else if (response->status != 200)
		poller_fail_response(poller, server, response);
	else
		return true;
	return false;
}

bool gcp_identity_handle_response(struct gcp_identity *g, struct poller *poller,
				  struct fetch_response *response)
{
	struct bytes value = BYTES(""), expires_in = BYTES("");
	struct fetch_value field;
	bool has_flavor_header = false, valid;

	while (fetch_response_next(response, &field)) {
		if (field.path_index == METADATA_VALUE && value.len == 0)
			value = field.text;
		if (field.path_index == METADATA_EXPIRES_IN)
			expires_in = field.text;
		if (field.path_index == METADATA_FLAVOR)
			has_flavor_header = bytes_equal(field.text, BYTES("Google"));
	}
	if (!check_response(g, poller, response, has_flavor_header))
		return false;
	if (g->step == GCP_TOKEN)
		valid = access_token_set(&g->token, value, expires_in, poller->now_us);
	else
		valid = copy_last_segment(value, g->step == GCP_ZONE ? g->zone : g->project);
	if (!valid)
		poller_fail(poller, "%s: the response has missing or invalid fields",
			    g->metadata_url);
	return valid;
}

bool gcp_identity_resolve(struct gcp_identity *g, struct poller *poller, bool needs_zone)
{
	if (!g->project[0])
		send_request(g, poller, GCP_PROJECT);
	else if (needs_zone && !g->zone[0])
		send_request(g, poller, GCP_ZONE);
	else if (!access_token_is_valid(&g->token, poller->now_us))
		send_request(g, poller, GCP_TOKEN);
	else
		return true;
	return false;
}
