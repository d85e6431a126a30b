/* Azure discovery provider: VMs by network interface tag or by scale set, from Resource Manager.
 *
 * It authenticates with the VM's managed identity or a Pod's workload identity
 * (azure_identity.h). */
#pragma once

#include "core/config/config.h"
#include "discovery/provider.h"

/* The AZURE_* variables of a workload identity. Unset values are "". */
struct azure_environment {
	const char *client_id;            /* azure_client_id, or else AZURE_CLIENT_ID */
	const char *federated_token_file; /* AZURE_FEDERATED_TOKEN_FILE */
	const char *tenant_id;            /* AZURE_TENANT_ID */
	const char *authority_host;       /* AZURE_AUTHORITY_HOST */
};

/* Borrows `config` and the strings of `environment` until the provider is closed. */
struct discovery_provider azure_open(const struct config *config,
				     const struct azure_environment *environment);
