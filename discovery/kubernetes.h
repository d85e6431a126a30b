/* Kubernetes: the pods behind a service, or those with certain labels, by the API server's word.
 *
 * The EndpointSlices of one service for all nodes, and of one for schedulers, come with one question. Pods that are not
 * ready are among them on purpose: where readiness depends on the cluster, nobody would ever find anybody. */
#ifndef DISCOVERY_KUBERNETES_H
#define DISCOVERY_KUBERNETES_H

#include "discovery/provider.h"

/* Texts are copied, never NULL, and at most as long as their settings may be. */
struct kubernetes_config {
	const char *server;     /* https://host:port; "": this is no pod, and nobody said */
	const char *token_file; /* read anew for each question, for it changes every hour */
	const char *ca_file;    /* "": the system's certificates */
	const char
		*namespace_name; /* the namespace; "": in the file `namespace` beside the token */
	const char *service, *scheduler_service; /* their names; one may be "" */
	const char *pod_selector;                /* a label selector, instead of services */
};

struct discovery_provider kubernetes_open(const struct kubernetes_config *config);

#endif
