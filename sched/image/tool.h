/* Runs skopeo and umoci, shows their progress, and explains their failures. */
#pragma once

#include "core/base/bytes.h"

/* The secret with the login for the registry. */
#define AUTH_SECRET "REGISTRY_AUTH"

#define ARGV(...)   ((const char *const[]){__VA_ARGS__, NULL})

struct pull_error {
	bool disk_full, is_transient, has_unknown_cause;
	bool is_unreachable; /* the registry is down or overloaded */
	bool is_permanent;   /* the registry has refused, or the image cannot run on this worker */
	char text[768];
};

struct tool_call {
	const char *const *argv;
	int directory;         /* the working directory */
	const char *progress;  /* if set, a label for the growing size of that directory */
	struct buffer *output; /* for stdout; may be NULL */
	struct buffer *log;    /* likewise for stderr */
	bool has_fallback;     /* retry only once */
	bool keeps_owners;     /* let chown take effect within the range of id_range.h */
};

/* Returns false. */
__attribute__((format(printf, 2, 3))) bool pull_fail(struct pull_error *error, const char *format,
						     ...);
/* The same, for errno. */
bool pull_fail_errno(struct pull_error *error, const char *action);

/* The tool inherits the descriptors that lack FD_CLOEXEC. A blocked SIGTERM or SIGINT ends it, and
 * stays pending. A transient error of a registry is retried. */
bool tool_run(const struct tool_call *call, struct pull_error *error);
/* Sleep briefly. Fails if such a signal is pending. */
bool tool_pause(struct pull_error *error);
