/* Maps settings and environment variables to the configuration of each mechanism. */
#include "discovery/configure.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "discovery/aws.h"
#include "discovery/azure.h"
#include "discovery/exec.h"
#include "discovery/gcp.h"
#include "discovery/kubernetes.h"

static struct discovery_provider configure_aws(const struct config *config,
					       const char *(*get_env)(const char *name))
{
	const struct aws_environment environment = aws_environment_read(config, get_env);

	return aws_open(config, &environment);
}

static struct discovery_provider configure_azure(const struct config *config,
						 const char *(*get_env)(const char *name))
{
	const char *authority = env_or_empty(get_env, "AZURE_AUTHORITY_HOST");
	const struct azure_environment environment = {
		.client_id = config->azure_client_id[0] ? config->azure_client_id
							: env_or_empty(get_env, "AZURE_CLIENT_ID"),
		.federated_token_file = env_or_empty(get_env, "AZURE_FEDERATED_TOKEN_FILE"),
		.tenant_id = env_or_empty(get_env, "AZURE_TENANT_ID"),
		.authority_host = authority[0] ? authority : "https://login.microsoftonline.com/",
	};

	return azure_open(config, &environment);
}

/* The API server URL from a Pod's environment; "" outside a Pod. */
static void in_cluster_api_url(const char *(*get_env)(const char *name),
			       char out[CONFIG_PATH_MAX + 1])
{
	const char *host = env_or_empty(get_env, "KUBERNETES_SERVICE_HOST");
	const char *port = env_or_empty(get_env, "KUBERNETES_SERVICE_PORT");

	out[0] = '\0';
	if (!host[0])
		return;
	int len = snprintf(out, CONFIG_PATH_MAX + 1,
			   strchr(host, ':') ? "https://[%s]:%s" : "https://%s:%s", host, port);
	if (len > (int)CONFIG_PATH_MAX)
		out[0] = '\0';
}

static struct discovery_provider configure_kubernetes(const struct config *config,
						      const char *(*get_env)(const char *name))
{
	char server[CONFIG_PATH_MAX + 1];

	in_cluster_api_url(get_env, server);
	return kubernetes_open(config, config->kubernetes_api[0] ? config->kubernetes_api : server);
}

struct discovery_config discovery_reloadable_config(const struct config *config)
{
	uint32_t mechanisms = config_discovery(config);

	return (struct discovery_config){
		.seeds = mechanisms & DISCOVER_STATIC ? config->seeds : NULL,
		.dns_names = mechanisms & DISCOVER_DNS ? config->dns_names : NULL,
		.file = mechanisms & DISCOVER_FILE ? config->discovery_file : NULL,
		.poll_interval_ms = config->discovery_every_s * 1000,
	};
}

struct discovery_config discovery_configure(const struct config *config,
					    const char *(*get_env)(const char *name), struct id id,
					    struct addr self, uint64_t seed)
{
	uint32_t mechanisms = config_discovery(config);

	must(!addr_is_none(self));
	must(self.port != 0);
	must(get_env != NULL);

	struct discovery_config result = discovery_reloadable_config(config);
	result.multicast = (mechanisms & DISCOVER_MULTICAST) != 0;
	result.id = id;
	result.self = config_advertised(config, self);
	result.roles = (uint8_t)config->role;
	result.default_port = (uint16_t)config->private_port;
	result.rng_seed = seed;
	result.group_count = config_multicast_groups(config, self, result.groups);
	if (mechanisms & DISCOVER_AWS)
		result.providers[result.provider_count++] = configure_aws(config, get_env);
	if (mechanisms & DISCOVER_GCP)
		result.providers[result.provider_count++] = gcp_open(config);
	if (mechanisms & DISCOVER_AZURE)
		result.providers[result.provider_count++] = configure_azure(config, get_env);
	if (mechanisms & DISCOVER_KUBERNETES)
		result.providers[result.provider_count++] = configure_kubernetes(config, get_env);
	if (mechanisms & DISCOVER_EXEC)
		result.providers[result.provider_count++] =
			exec_provider_open(config->discovery_exec);
	return result;
}
