/* Who this machine is at Google: its project, its zone and the token of its service account, all from its metadata server.
 *
 *   GCP_PROJECT --> GCP_ZONE --> GCP_TOKEN      what is known already is not asked again */
#ifndef DISCOVERY_GCP_IDENTITY_H
#define DISCOVERY_GCP_IDENTITY_H

#include "core/base/limits.h"
#include "discovery/access_token.h"
#include "discovery/poller.h"
#include "discovery/url.h"

enum gcp_step { GCP_PROJECT, GCP_ZONE, GCP_TOKEN };

struct gcp_self {
	const char *metadata;                                       /* where that server is */
	enum gcp_step step;                                         /* asked last */
	char project[CLOUD_NAME_MAX + 1], zone[CLOUD_NAME_MAX + 1]; /* "": not known yet */
	struct bearer token;
	struct url url;
};

/* `metadata` is borrowed; `project` may be "". */
void gcp_self_init(struct gcp_self *g, const char *metadata, const char *project);
void gcp_self_fini(struct gcp_self *g);
/* True: all is known, the zone too where it is `wanted`. False: a question was asked, and its answer belongs here. */
bool gcp_self_known(struct gcp_self *g, struct survey *s, bool wanted);
/* False: the round has ended. */
bool gcp_self_answered(struct gcp_self *g, struct survey *s, struct fetched *f);

#endif
