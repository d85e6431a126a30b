/* Turns the URL of a credentials service into the addresses that lead to it. */
#include "core/cloud/aws_credential_source.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "core/base/must.h"

#define LOCALHOST "localhost"

/* A service that answers at one of its addresses may answer at the other. */
struct dual_stack {
	const char *v4, *v6;
};

static const struct dual_stack instance_metadata = {"169.254.169.254", "fd00:ec2::254"};
static const struct dual_stack pod_identity = {"169.254.170.23", "fd00:ec2::23"};
static const struct dual_stack loopback = {"127.0.0.1", "::1"};
/* The kernel replaces this destination by the socket's own address, or by loopback. */
static const struct dual_stack unspecified = {"0.0.0.0", "::"};

static struct addr parse_constant(const char *text, uint16_t port)
{
	struct addr addr;

	must_ok(addr_parse(text, port, &addr));
	return addr;
}

static bool is_either(const struct dual_stack *service, struct addr addr)
{
	return addr_ip_equal(addr, parse_constant(service->v4, addr.port)) ||
	       addr_ip_equal(addr, parse_constant(service->v6, addr.port));
}

static void add_endpoint(struct aws_credential_source *source, struct addr addr)
{
	for (uint32_t i = 0; i < source->endpoint_count; i++)
		if (addr_equal(source->endpoints[i], addr))
			return;
	must(source->endpoint_count < AWS_SOURCE_ENDPOINTS_MAX);
	source->endpoints[source->endpoint_count++] = addr;
}

static void add_both(struct aws_credential_source *source, const struct dual_stack *service,
		     uint16_t port)
{
	add_endpoint(source, parse_constant(service->v4, port));
	add_endpoint(source, parse_constant(service->v6, port));
}

/* False unless the URL's host is an IP address or localhost. */
static bool parse_url(const char *url, struct addr *out)
{
	const char *scheme_end = strstr(url, "://");
	char authority[ADDR_TEXT_LEN];

	if (scheme_end == NULL)
		return false;
	const char *host = scheme_end + strlen("://");
	const char *replacement = "";

	if (strncasecmp(host, LOCALHOST, strlen(LOCALHOST)) == 0 &&
	    strchr(":/?#", host[strlen(LOCALHOST)]) != NULL) {
		host += strlen(LOCALHOST);
		replacement = loopback.v4;
	}
	const int len = snprintf(authority, sizeof(authority), "%s%.*s", replacement,
				 (int)strcspn(host, "/?#"), host);
	const uint16_t default_port = strncasecmp(url, "https:", strlen("https:")) == 0 ? 443 : 80;

	return (size_t)len < sizeof(authority) && addr_parse(authority, default_port, out) == OK;
}

static void add_url(struct aws_credential_source *source, const char *url, const char *name)
{
	struct addr addr;

	if (!parse_url(url, &addr)) {
		source->unresolved = name;
		return;
	}
	add_endpoint(source, addr);
	add_both(source, &unspecified, addr.port);
	if (is_either(&pod_identity, addr))
		add_both(source, &pod_identity, addr.port);
	if (is_either(&loopback, addr) || is_either(&unspecified, addr))
		add_both(source, &loopback, addr.port);
}

static void add_container(struct aws_credential_source *source,
			  const struct aws_environment *environment)
{
	add_url(source,
		environment->container_relative_uri[0] ? ECS_CREDENTIALS_HOST
						       : environment->container_full_uri,
		"AWS_CONTAINER_CREDENTIALS_FULL_URI");
	if (!environment->container_token_file[0])
		return;
	source->token_file = environment->container_token_file;
	source->token_variable = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE";
}

static void add_instance(struct aws_credential_source *source, const char *url)
{
	add_url(source, url, "aws_metadata");
	/* Another URL may only be a proxy for it. */
	add_both(source, &instance_metadata, 80);
	add_both(source, &unspecified, 80);
}

struct aws_credential_source aws_credential_source_of(const struct aws_environment *environment)
{
	struct aws_credential_source source = {};

	if (environment->access_key_id[0])
		return source;
	if (environment->role_arn[0] && environment->web_identity_token_file[0]) {
		source.token_file = environment->web_identity_token_file;
		source.token_variable = "AWS_WEB_IDENTITY_TOKEN_FILE";
	} else if (environment->container_relative_uri[0] || environment->container_full_uri[0]) {
		add_container(&source, environment);
	} else if (!environment->metadata_disabled) {
		add_instance(&source, environment->metadata_url);
	}
	return source;
}
