/* Google Cloud discovery provider: Compute Engine instances by label.
 *
 * The metadata server supplies the project, zone and access token, so no credentials are
 * configured. Its Metadata-Flavor header distinguishes it from other servers such as captive
 * portals. */
#ifndef DISCOVERY_GCP_H
#define DISCOVERY_GCP_H

#include "core/config/config.h"
#include "discovery/provider.h"

/* Borrows `config` until the provider is closed. */
struct discovery_provider gcp_open(const struct config *config);

#endif
