/* Resolves the Azure subscription, resource group and access token from the instance metadata
 * service. With a workload identity, the access token is obtained in exchange for the Pod's token.
 *
 *    AZURE_INSTANCE_METADATA --> AZURE_TOKEN      steps whose result is known are skipped */
#pragma once

#include "core/base/limits.h"
#include "core/cloud/url.h"
#include "discovery/access_token.h"
#include "discovery/azure.h"
#include "discovery/poller.h"

enum azure_identity_step { AZURE_INSTANCE_METADATA, AZURE_TOKEN };

struct azure_identity {
	const struct config *config;
	struct azure_environment env;
	enum azure_identity_step step; /* the last request sent */
	char subscription[CLOUD_NAME_MAX + 1],
		resource_group[CLOUD_NAME_MAX + 1]; /* "" until resolved. */
	struct access_token token;
	struct url_builder url, body;
};

/* Borrows `config`. */
void azure_identity_init(struct azure_identity *a, const struct config *config,
			 const struct azure_environment *environment);
void azure_identity_fini(struct azure_identity *a);
/* True if everything is resolved. Otherwise sends a request or fails the poll. */
bool azure_identity_resolve(struct azure_identity *a, struct poller *poller);
/* Handle the response to that request. Returns false if the poll has failed; otherwise call
 * azure_identity_resolve again. */
bool azure_identity_handle_response(struct azure_identity *a, struct poller *poller,
				    struct fetch_response *response);
