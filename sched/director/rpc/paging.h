/* What the handlers of paged listings share. */
#pragma once

#include "core/proto/listing_page.h"
#include "sched/director/model/pending_batch.h"

struct director;
struct kv;

/* Initialize `page`, or refuse the request and return false. reply_listing() frees the page. */
bool rpc_page_begin(struct director *d, struct listing_page *page,
		    const struct rpc_request *request, const struct column_view *view,
		    const struct reply_target *reply);
/* Whether the `user` filter names a record's author or its owner, in any form of owner_parse(). */
bool rpc_page_matches_owner(const struct kv *map, const struct listing_query *query, uint32_t uid,
			    const char *login, const char *account);
