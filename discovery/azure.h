/* Azure discovery provider: VMs by network interface tag or by scale set, from Resource Manager.
 *
 * It authenticates with the VM's managed identity or a Pod's workload identity
 * (azure_identity.h). */
#ifndef DISCOVERY_AZURE_H
#define DISCOVERY_AZURE_H

#include "discovery/provider.h"

/* Strings are borrowed until the provider is closed. Unset values are "". */
struct azure_config {
	const char *tags;                /* name=value,…; an interface must have all of them */
	const char *scheduler_tag;       /* an additional tag that marks schedulers */
	const char *scale_set;           /* alternative to tags */
	const char *scheduler_scale_set; /* contains only schedulers */
	const char *subscription;        /* "": that of this VM */
	const char *resource_group;      /* "": that of this VM */
	const char *client_id;           /* selects one of several identities */
	const char *endpoint;            /* Resource Manager */
	const char *metadata_url;        /* instance metadata service (IMDS) */

	/* Workload identity, from the environment. */
	const char *federated_token_file; /* AZURE_FEDERATED_TOKEN_FILE */
	const char *tenant_id;            /* AZURE_TENANT_ID */
	const char *authority_host;       /* AZURE_AUTHORITY_HOST */
};

struct discovery_provider azure_open(const struct azure_config *config);

#endif
