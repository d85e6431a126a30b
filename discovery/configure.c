#include "discovery/configure.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "discovery/aws.h"
#include "discovery/azure.h"
#include "discovery/exec.h"
#include "discovery/gcp.h"
#include "discovery/kubernetes.h"

static const char *text(const char *(*environment)(const char *name), const char *name)
{
	const char *value = environment(name);

	return value ? value : "";
}

static struct cloud configure_aws(const struct config *c, const char *(*e)(const char *name))
{
	const char *region = c->aws_region;

	if (!region[0])
		region = text(e, "AWS_REGION");
	if (!region[0])
		region = text(e, "AWS_DEFAULT_REGION");
	return aws_open(&(struct aws_config){
		.region = region,
		.tags = c->aws_tags,
		.scheduler_tag = c->aws_scheduler_tag,
		.service = c->aws_service,
		.scheduler_service = c->aws_scheduler_service,
		.cluster = c->aws_cluster,
		.endpoint = c->aws_endpoint,
		.metadata = c->aws_metadata,
		.key = text(e, "AWS_ACCESS_KEY_ID"),
		.secret = text(e, "AWS_SECRET_ACCESS_KEY"),
		.token = text(e, "AWS_SESSION_TOKEN"),
		.role = text(e, "AWS_ROLE_ARN"),
		.identity = text(e, "AWS_WEB_IDENTITY_TOKEN_FILE"),
		.container_path = text(e, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"),
		.container_url = text(e, "AWS_CONTAINER_CREDENTIALS_FULL_URI"),
		.container_pass = text(e, "AWS_CONTAINER_AUTHORIZATION_TOKEN"),
		.container_pass_file = text(e, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
		.task = text(e, "ECS_CONTAINER_METADATA_URI_V4"),
	});
}

static struct cloud configure_gcp(const struct config *c)
{
	return gcp_open(&(struct gcp_config){
		.labels = c->gcp_labels,
		.scheduler_label = c->gcp_scheduler_label,
		.project = c->gcp_project,
		.zones = c->gcp_zones,
		.endpoint = c->gcp_endpoint,
		.metadata = c->gcp_metadata,
	});
}

static struct cloud configure_azure(const struct config *c, const char *(*e)(const char *name))
{
	const char *authority = text(e, "AZURE_AUTHORITY_HOST");

	return azure_open(&(struct azure_config){
		.tags = c->azure_tags,
		.scheduler_tag = c->azure_scheduler_tag,
		.scale_set = c->azure_scale_set,
		.scheduler_scale_set = c->azure_scheduler_scale_set,
		.subscription = c->azure_subscription,
		.group = c->azure_resource_group,
		.client = c->azure_client_id[0] ? c->azure_client_id : text(e, "AZURE_CLIENT_ID"),
		.endpoint = c->azure_endpoint,
		.metadata = c->azure_metadata,
		.identity = text(e, "AZURE_FEDERATED_TOKEN_FILE"),
		.tenant = text(e, "AZURE_TENANT_ID"),
		.authority = authority[0] ? authority : "https://login.microsoftonline.com/",
	});
}

/* The API server as each pod is told of it; "" elsewhere. */
static void find_server(const char *(*environment)(const char *name), char out[CONFIG_PATH_MAX + 1])
{
	const char *host = text(environment, "KUBERNETES_SERVICE_HOST");
	const char *port = text(environment, "KUBERNETES_SERVICE_PORT");
	int len;

	out[0] = '\0';
	if (!host[0])
		return;
	len = snprintf(out, CONFIG_PATH_MAX + 1,
		       strchr(host, ':') ? "https://[%s]:%s" : "https://%s:%s", host, port);
	if (len > (int)CONFIG_PATH_MAX)
		out[0] = '\0';
}

static struct cloud configure_kubernetes(const struct config *c,
					 const char *(*environment)(const char *name))
{
	char server[CONFIG_PATH_MAX + 1];

	find_server(environment, server);
	return kubernetes_open(&(struct kubernetes_config){
		.server = c->kubernetes_api[0] ? c->kubernetes_api : server,
		.token_file = c->kubernetes_token_file,
		.ca_file = c->kubernetes_ca_file,
		.space = c->kubernetes_namespace,
		.service = c->kubernetes_service,
		.scheduler_service = c->kubernetes_scheduler_service,
		.pods = c->kubernetes_pods,
	});
}

struct discovery_config discovery_lists(const struct config *c)
{
	uint32_t how = config_discovery(c);

	return (struct discovery_config){
		.seeds = how & DISCOVER_STATIC ? c->seeds : NULL,
		.names = how & DISCOVER_DNS ? c->dns_names : NULL,
		.file = how & DISCOVER_FILE ? c->discovery_file : NULL,
		.survey_every_ms = c->discovery_every_s * 1000,
	};
}

struct discovery_config discovery_configure(const struct config *c,
					    const char *(*environment)(const char *name),
					    struct id id, struct addr self, uint64_t seed)
{
	uint32_t how = config_discovery(c);

	must(!addr_is_none(self));
	must(self.port != 0);
	must(environment != NULL);

	struct discovery_config d = discovery_lists(c);
	d.multicast = (how & DISCOVER_MULTICAST) != 0;
	d.id = id;
	d.self = config_advertised(c, self);
	d.roles = (uint8_t)c->role;
	d.port = (uint16_t)c->private_port;
	d.seed = seed;
	d.beacon_first_ms = 200;
	d.beacon_last_ms = 15000;
	d.retry_low_ms = 250;
	d.retry_high_ms = 10000;
	d.retry_joined_ms = 40000;
	d.groups = config_groups(c, self, d.group);
	if (how & DISCOVER_AWS)
		d.cloud[d.clouds++] = configure_aws(c, environment);
	if (how & DISCOVER_GCP)
		d.cloud[d.clouds++] = configure_gcp(c);
	if (how & DISCOVER_AZURE)
		d.cloud[d.clouds++] = configure_azure(c, environment);
	if (how & DISCOVER_KUBERNETES)
		d.cloud[d.clouds++] = configure_kubernetes(c, environment);
	if (how & DISCOVER_EXEC)
		d.cloud[d.clouds++] = exec_open(c->discovery_exec);
	return d;
}
