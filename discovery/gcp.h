/* Google Cloud: the machines of a project that bear some labels, from the Compute Engine API.
 *
 * The machine's own metadata server says in which project and zone it stands and gives the token the API wants; so there
 * is no credential to configure. A server that answers in its place, as a hotel's portal would, is told by its headers. */
#ifndef DISCOVERY_GCP_H
#define DISCOVERY_GCP_H

#include "discovery/provider.h"

/* Texts as the settings have them; they outlive the cloud. */
struct gcp_config {
	const char *labels;          /* `name=value,…`: a machine bears all of them */
	const char *scheduler_label; /* `name=value`: of schedulers alone; "": any may be one */
	const char *project;         /* "": this machine's */
	const char *zones;           /* "all", "own", or names with commas */
	const char *endpoint;        /* of the API */
	const char *metadata_url;    /* of the metadata server */
};

struct discovery_provider gcp_open(const struct gcp_config *config);

#endif
