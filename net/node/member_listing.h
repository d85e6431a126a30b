/* Pages of the member listing, with roles and labels as lists. */
#ifndef NET_NODE_MEMBER_LISTING_H
#define NET_NODE_MEMBER_LISTING_H

#include "core/proto/listing_page.h"
#include "gossip/swim.h"

/* Add rows to a page of swim_columns, ordered by address. */
void member_listing_fill(struct listing_page *page, struct swim *view, uint64_t now_us);

#endif
