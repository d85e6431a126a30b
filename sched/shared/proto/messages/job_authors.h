/* Decides whether a job is that of a node's own user, and so needs no isolation there.
 *
 * Such a job can read the node's keys and its user's files, so everyone who chose it must be able
 * to read them anyway. The director places jobs by this rule, and the worker starts them by it. */
#pragma once

#include <stdint.h>

#include "core/base/limits.h"

/* The token that `witan dev` creates for its user. */
#define DEV_LOGIN "dev"

struct job_author {
	bool is_known;
	uint32_t uid;
	char login[NAME_MAX_LEN + 1];   /* a user or token; "" for a local user */
	char account[NAME_MAX_LEN + 1]; /* authenticated by a node or linked by an admin; or "" */
};

struct job_authors {
	struct job_author submitter;
	struct job_author writer; /* of the command: whoever stored its service, or the submitter */
};

/* The user that a worker's agent runs as. */
struct node_user {
	uint32_t uid;
	char account[NAME_MAX_LEN + 1]; /* "" if the uid has no name */
	char login[NAME_MAX_LEN + 1];   /* one that is theirs without a link, or "" */
	bool shares_key;                /* every local user of every node has the cluster's key */
};

bool job_authors_are_own(const struct job_authors *authors, const struct node_user *user);
bool job_author_is_own(const struct job_author *author, const struct node_user *user);
int job_authors_compare(const struct job_authors *a, const struct job_authors *b);

bool node_user_equal(const struct node_user *a, const struct node_user *b);
/* Change `user` so that its own jobs are also `other`'s own. */
void node_user_intersect(struct node_user *user, const struct node_user *other);
