/* Paging and filters for the RPCs that return a listing.
 *
 * A query travels as one more element at the end of the method's own arguments. The response is then
 * `paged` (core/proto/listing.h). */
#pragma once

#include "core/base/limits.h"
#include "core/proto/listing.h"

/* Bound on the bytes that a query adds to the arguments. */
#define LISTING_QUERY_MAX 1024u

/* A filter that is zero or empty selects everything. A row must pass all of them. */
struct listing_query {
	char cursor[LISTING_CURSOR_MAX + 1]; /* `next` of the previous page; empty for the first */
	uint32_t limit;                      /* rows in this page; 0 for the maximum */

	/* Jobs: a bit for each enum job_state. Overrides the selection in job_list_request. */
	uint32_t states;
	char name[NAME_MAX_LEN + 1];   /* jobs, groups: the whole name */
	char search[NAME_MAX_LEN + 1]; /* jobs: part of the NAME or ID column, in any case */
	char worker[NAME_MAX_LEN + 1]; /* jobs, workers, members: a name, or an id prefix of 8+ */
	char kind[NAME_MAX_LEN + 1];   /* jobs */
	char array[NAME_MAX_LEN + 1];  /* jobs: list the elements of this array */
	bool uses_result_quota;        /* jobs */

	/* Jobs and audit. */
	char user[NAME_MAX_LEN + 1]; /* a principal, or the decimal uid of a local user */
	bool has_uid;                /* `user` also stands for the local user `uid` */
	uint32_t uid;
	uint64_t since_us, until_us; /* submitted or recorded in [since, until) */
};

/* Append to `out` the arguments of `method`, which may be empty, with the query added. The first
 * page of RPC_PLAN gets none, because the director would take it for part of the job. */
MUST_USE enum err listing_query_encode(uint8_t method, struct bytes arguments,
				       const struct listing_query *query, struct buffer *out);
/* Returns ERR_NOT_FOUND if the arguments have no query, and ERR_VERSION if it has a filter that
 * this version does not know. */
MUST_USE enum err listing_query_decode(struct bytes arguments, struct listing_query *out);
/* Append the arguments to `out` without their query, if they have one. */
MUST_USE enum err listing_query_strip(struct bytes arguments, struct buffer *out);

bool listing_query_has_filter(const struct listing_query *query);
/* `principal` is empty for a user of the local socket. */
bool listing_query_matches_user(const struct listing_query *query, const char *principal,
				uint32_t uid);
bool listing_query_matches_time(const struct listing_query *query, uint64_t wall_us);
bool listing_query_matches_worker(const struct listing_query *query, struct id id,
				  const char *name);
