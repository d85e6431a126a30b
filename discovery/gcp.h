/* Google Cloud discovery provider: Compute Engine instances by label.
 *
 * The metadata server supplies the project, zone and access token, so no credentials are
 * configured. Its Metadata-Flavor header distinguishes it from other servers such as captive
 * portals. */
#ifndef DISCOVERY_GCP_H
#define DISCOVERY_GCP_H

#include "discovery/provider.h"

/* Strings are borrowed until the provider is closed. */
struct gcp_config {
	const char *labels;          /* name=value,…; an instance must have all of them */
	const char *scheduler_label; /* marks schedulers; "": any instance may be one */
	const char *project;         /* "": that of this instance */
	const char *zones;           /* "all", "own" or a comma-separated list */
	const char *endpoint;        /* Compute Engine API */
	const char *metadata_url;
};

struct discovery_provider gcp_open(const struct gcp_config *config);

#endif
