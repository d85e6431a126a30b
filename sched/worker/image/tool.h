/* Runs skopeo and umoci, and stops them if they stall. */
#pragma once

#include "core/base/bytes.h"
#include "sched/worker/image/pull_error.h"

#define ARGV(...) ((const char *const[]){__VA_ARGS__, NULL})

struct tool_call {
	/* The program must be among the `tools` of sched/worker/spawn/image_helper.c. */
	const char *const *argv;
	int directory;         /* the working directory */
	bool fills_directory;  /* its growth counts as progress */
	struct buffer *output; /* for stdout; may be NULL */
	struct buffer *log;    /* likewise for stderr, which is also kept after a failure */
	bool uses_registry;    /* the tool is `skopeo --debug`, and may have to be run again */
	bool has_fallback;     /* retry only once */
	bool keeps_owners;     /* let chown take effect within the range of id_range.h */
};

/* The tool inherits the descriptors that lack FD_CLOEXEC. A blocked SIGTERM or SIGINT ends it, and
 * stays pending. It is run again after an outage of the registry. */
bool tool_run(const struct tool_call *call, struct pull_error *error);
/* Sleep briefly. Fails if such a signal is pending. */
bool tool_pause(struct pull_error *error);
