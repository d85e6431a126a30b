/* What the handlers of paged listings share. */
#include "sched/director/rpc/paging.h"

#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/shared/auth/owner.h"

bool rpc_page_begin(struct director *d, struct listing_page *page,
		    const struct rpc_request *request, const struct column_view *view,
		    const struct reply_target *reply)
{
	const char *error = listing_page_init(page, request, view);

	if (error)
		reply_refuse(d, reply, EXIT_USAGE, error);
	return !error;
}

bool rpc_page_matches_owner(const struct kv *map, const struct listing_query *query, uint32_t uid,
			    const char *login, const char *account)
{
	if (listing_query_matches_user(query, login, uid))
		return true;
	const struct owner owner = owner_of(map, uid, login, account);
	struct owner wanted;

	/* A login's bare name selects only its own records, even if it is linked to an account. */
	if (!strpbrk(query->user, ": "))
		return strcmp(owner.account, query->user) == 0;
	return owner_parse(map, query->user, &wanted) && strcmp(owner.key, wanted.key) == 0;
}
