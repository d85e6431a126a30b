/* Recognizes the credentials that an upload leaves out unless the user names them. The Python package
 * has a copy of these rules, in credentials.py. */
#pragma once

#include <sys/stat.h>

#include "core/base/bytes.h"

/* No larger file is recognized by its content. */
#define CREDENTIAL_SIZE_MAX (128u << 10)

/* Whether this is another tool's file or directory of credentials, or a node's data directory. `mode`
 * gives its type. It does not read the file. */
bool credential_path_matches(const char *path, mode_t mode);
/* Whether a file's whole content is one of witan's keys, invites, tokens or saved logins. */
bool credential_content_matches(struct bytes content);
/* The same for a file that the caller would not read otherwise. */
bool credential_file_matches(const char *path);
