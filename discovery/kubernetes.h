/* Kubernetes discovery provider: Pods by Service or by label selector.
 *
 * One request lists the EndpointSlices of the Service for all nodes and of the one for schedulers.
 * Unready Pods are included, because readiness may depend on joining the cluster. */
#ifndef DISCOVERY_KUBERNETES_H
#define DISCOVERY_KUBERNETES_H

#include "discovery/provider.h"

/* Strings are copied. They must not be NULL or exceed the limits of their settings. */
struct kubernetes_config {
	const char *server;     /* https://host:port; "" if unset and not running in a Pod */
	const char *token_file; /* reread for every request, because the token rotates hourly */
	const char *ca_file;    /* "": the system's CA bundle */
	/* "": read the `namespace` file next to the token. */
	const char *namespace_name;
	const char *service, *scheduler_service; /* Service names; either may be "" */
	const char *pod_selector;                /* label selector; alternative to the Services */
};

struct discovery_provider kubernetes_open(const struct kubernetes_config *config);

#endif
