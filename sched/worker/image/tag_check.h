/* Asks a registry for a tag's digest with a HEAD request. Public registries count each GET of a manifest
 * as a pull, and skopeo sends nothing else. */
#pragma once

#include "core/base/bytes.h"
#include "sched/shared/proto/exec/job_image.h"

#define TAG_URL_MAX 512

enum tag_state { TAG_UNCONFIRMED, TAG_FOUND, TAG_REFUSED };

struct tag_query {
	const char *skopeo_name, *auth_option;
	int login_fd; /* the logins, in the format of Docker's config.json */
	int directory;
};

struct tag_record {
	char digest[IMAGE_DIGEST_LEN + 1], url[TAG_URL_MAX]; /* each may be "" */
};

/* Find the manifest's URL in the output of `skopeo --debug`, which has applied the worker's mirrors.
 * Gives "" if there is none. */
void tag_find_url(struct bytes log, char url[TAG_URL_MAX]);
/* Ask tag->url, and set the digest if the tag is found. */
enum tag_state tag_check(const struct tag_query *query, struct tag_record *tag);
/* Ask the mirrors and the registry in skopeo's order. Sets `tag` only if it is found. */
enum tag_state tag_search(const struct tag_query *query, struct tag_record *tag);
