/* Asks a registry with a HEAD request whether a tag has moved. Public registries count each GET of a
 * manifest as a pull, and skopeo sends nothing else. */
#pragma once

#include "core/base/bytes.h"

#define TAG_URL_MAX 512

enum tag_state { TAG_UNCONFIRMED, TAG_UNCHANGED, TAG_REFUSED };

/* Find the manifest's URL in the output of `skopeo --debug`, which has applied the worker's mirrors.
 * Gives "" if there is none. */
void tag_find_url(struct bytes log, char url[TAG_URL_MAX]);
/* `login_fd` has the logins, in the format of Docker's config.json. */
enum tag_state tag_check(const char *url, const char *digest, int login_fd, int directory);
