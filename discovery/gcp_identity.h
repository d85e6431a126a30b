/* Resolves the GCP project, zone and service account token from the metadata server.
 *
 *    GCP_PROJECT --> GCP_ZONE --> GCP_TOKEN      steps whose result is known are skipped */
#pragma once

#include "core/base/limits.h"
#include "discovery/access_token.h"
#include "discovery/poller.h"

enum gcp_identity_step { GCP_PROJECT, GCP_ZONE, GCP_TOKEN };

struct gcp_identity {
	const char *metadata_url;
	enum gcp_identity_step step;                                /* the last request sent */
	char project[CLOUD_NAME_MAX + 1], zone[CLOUD_NAME_MAX + 1]; /* "" until resolved */
	struct access_token token;
};

/* Borrows `metadata_url`. If `project` is "", it is looked up. */
void gcp_identity_init(struct gcp_identity *g, const char *metadata_url, const char *project);
/* True if the project, the token and, if needed, the zone are ready. Otherwise sends a request. */
bool gcp_identity_resolve(struct gcp_identity *g, struct poller *poller, bool needs_zone);
/* Handle the response to that request. Returns false if the poll has failed; otherwise call
 * gcp_identity_resolve again. */
bool gcp_identity_handle_response(struct gcp_identity *g, struct poller *poller,
				  struct fetch_response *response);
