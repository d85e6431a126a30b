/* Azure: machines whose network interfaces bear some tags, or those of a scale set, from the Resource Manager.
 *
 * The token is that of the machine's managed identity, from its metadata service; in a pod with a workload identity it is
 * given in exchange for the pod's own. */
#ifndef DISCOVERY_AZURE_H
#define DISCOVERY_AZURE_H

#include "discovery/provider.h"

/* Texts outlive the cloud; "" where there is nothing to say. */
struct azure_config {
	const char *tags;                /* `name=value,…`: an interface bears all of them */
	const char *scheduler_tag;       /* `name=value`: of schedulers alone */
	const char *scale_set;           /* instead of tags */
	const char *scheduler_scale_set; /* of schedulers alone */
	const char *subscription;        /* "": this machine's */
	const char *resource_group;      /* the resource group; "": this machine's */
	const char *client_id;           /* which of several identities */
	const char *endpoint;            /* of the Resource Manager */
	const char *metadata_url;        /* of the metadata service */

	/* The environment's, in a pod with a workload identity. */
	const char *federated_token_file; /* AZURE_FEDERATED_TOKEN_FILE */
	const char *tenant_id;            /* AZURE_TENANT_ID */
	const char *authority_host;       /* AZURE_AUTHORITY_HOST */
};

struct discovery_provider azure_open(const struct azure_config *config);

#endif
