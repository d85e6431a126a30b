/* The rows that describe this node and its replica of the store. */
#pragma once

#include "core/proto/listing.h"

struct node;
struct store_description;

/* Add the row of status_view. */
void node_listing_add_status(const struct node *n, struct listing_builder *listing);
/* Add the row of replica_view. The node must be a scheduler. */
void node_listing_add_replica(const struct node *n, const struct store_description *store,
			      struct listing_builder *listing);
