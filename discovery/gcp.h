/* Google Cloud discovery provider: Compute Engine instances by label.
 *
 * The metadata server supplies the project, zone and access token, so no credentials are
 * configured. Its Metadata-Flavor header distinguishes it from other servers such as captive
 * portals. */
#pragma once

#include "core/config/config.h"
#include "discovery/provider.h"

/* Borrows `config` until the provider is closed. */
struct discovery_provider gcp_open(const struct config *config);
