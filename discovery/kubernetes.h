/* Kubernetes discovery provider: Pods by Service or by label selector.
 *
 * One request lists the EndpointSlices of the Service for all nodes and of the one for schedulers.
 * Unready Pods are included, because readiness may depend on joining the cluster. */
#pragma once

#include "core/config/config.h"
#include "discovery/provider.h"

/* Borrows `config` until the provider is closed. `server` is https://host:port, or "" if that is
 * unset and the node is not running in a Pod. */
struct discovery_provider kubernetes_open(const struct config *config, const char *server);
