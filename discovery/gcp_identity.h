/* Who this machine is at Google: its project, its zone and the token of its service account, all from its metadata server.
 *
 *   GCP_PROJECT --> GCP_ZONE --> GCP_TOKEN      what is known already is not asked again */
#ifndef DISCOVERY_GCP_IDENTITY_H
#define DISCOVERY_GCP_IDENTITY_H

#include "core/base/limits.h"
#include "discovery/access_token.h"
#include "discovery/poller.h"
#include "discovery/url.h"

enum gcp_identity_step { GCP_PROJECT, GCP_ZONE, GCP_TOKEN };

struct gcp_identity {
	const char *metadata_url;                                   /* where that server is */
	enum gcp_identity_step step;                                /* asked last */
	char project[CLOUD_NAME_MAX + 1], zone[CLOUD_NAME_MAX + 1]; /* "": not known yet */
	struct access_token token;
	struct url_builder url;
};

/* `metadata` is borrowed; `project` may be "". */
void gcp_identity_init(struct gcp_identity *g, const char *metadata_url, const char *project);
void gcp_identity_fini(struct gcp_identity *g);
/* True: all is known, the zone too where it is `wanted`. False: a question was asked, and its answer belongs here. */
bool gcp_identity_resolve(struct gcp_identity *g, struct poller *poller, bool needs_zone);
/* False: the round has ended. */
bool gcp_identity_handle_response(struct gcp_identity *g, struct poller *poller,
				  struct fetch_response *response);

#endif
