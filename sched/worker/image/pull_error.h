/* Why a pull has failed. */
#pragma once

/* The secret with the login for the registry. */
#define AUTH_SECRET     "REGISTRY_AUTH"
#define DISK_FULL       "the worker's disk is full"
#define DISK_QUOTA_FULL "the worker's disk quota is full"
#define OVER_QUOTA      "the registry's pull quota is exhausted"

enum pull_cause {
	PULL_FAILED,      /* none of the following */
	PULL_UNEXPLAINED, /* a tool has failed on local files, for a reason that we do not know */
	PULL_DISK_FULL,
	PULL_OUTAGE,     /* of the registry, or of something on the way there */
	PULL_OVER_QUOTA, /* the registry's limit on requests */
	PULL_REFUSED,    /* by the registry, or the image cannot run on this worker */
};

struct pull_error {
	enum pull_cause cause;
	char text[768];
};

/* These return false. */
__attribute__((format(printf, 3, 4))) bool pull_fail_with(struct pull_error *error,
							  enum pull_cause cause, const char *format,
							  ...);
#define pull_fail(error, ...) pull_fail_with(error, PULL_FAILED, __VA_ARGS__)
bool pull_fail_errno(struct pull_error *error, const char *action);
/* From the last message of a tool that has worked on local files. */
bool pull_fail_tool(struct pull_error *error, const char *tool, const char *message);
/* From the last message of skopeo, which has used a registry. `was_throttled` says that skopeo has
 * already paused and repeated a request because of the status 429. */
bool pull_fail_registry(struct pull_error *error, const char *message, bool was_throttled);
