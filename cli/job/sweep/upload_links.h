/* Finds the files that a job reaches through a link in its upload. A link with an absolute target is
 * uploaded without the content, and the job reads that in place. */
#pragma once

#include <limits.h>

struct upload_origin;

/* Whether `name`, a path in the job's directory, leads through such a link to a regular file. `out` is
 * then the file's path on this machine. */
bool upload_links_lead_out(const struct upload_origin *uploads, const char *name,
			   char out[PATH_MAX]);
