/* Finds what a job's results lack, by reading the archives that a user is given. `job fetch`,
 * `--input` and the API all report from here, so that no route is silent about what another warns
 * of. */
#pragma once

#include "core/base/id_map.h"
#include "sched/shared/proto/files/tar_scanner.h"

enum loss_kind {
	LOSS_MISSING, /* an attempt saved no archive; found by the caller */
	LOSS_LOST,    /* it saved one, which is gone, damaged or cannot be merged; likewise */
	LOSS_UNMATCHED, /* a job or element has no file for the pattern `path`, or has failed for its files */
	LOSS_NOT_RUN,    /* some elements never started */
	LOSS_RELEASED,   /* the owner has deleted some, or confirmed them and they are gone */
	LOSS_KEPT_APART, /* another version of `path` has got a suffix; from result_merger.h */
	LOSS_OVERWRITTEN, /* `path` has displaced an earlier attempt's file; reported only a few times */
	LOSS_EARLIER,   /* only an earlier attempt has written `path`; reported only a few times */
	LOSS_LINK,      /* the link's target is not in the results; it may exist where they go */
	LOSS_UNCHECKED, /* warnings may go unreported; a path in doubt is LOSS_UNMATCHED */
	LOSS_KIND_COUNT,
};

struct result_loss {
	enum loss_kind kind;
	const char *path;    /* empty if there is none */
	const char *message; /* may contain any bytes of a file name */
};

/* Whether a download with such a loss is incomplete, so that every reader must fail. */
bool loss_kind_is_failure(enum loss_kind kind);
/* The name in the API. */
const char *loss_kind_name(enum loss_kind kind);

/* Stands for a name in a table. */
struct id result_name_key(const char *name, size_t len);
/* The name that a link's `text` gives, without looking at any file. Returns false if that is outside
 * the results. */
bool result_link_resolve(const char *link, const char *text, char out[PATH_MAX]);

struct result_losses_config {
	/* As in struct job_files, without the optional ones. Each must match an entry. */
	struct bytes patterns;
	bool ignores_other_entries;
	uint32_t names_max; /* at about 50 bytes of memory each; with 0, links are not checked */
	/* Bounds the time for each entry, in characters compared; 0 for no bound. */
	uint64_t match_cost_max;
	void (*report)(void *context, const struct result_loss *loss);
	void *context;
};

struct result_losses;

/* Copies the patterns. */
struct result_losses *result_losses_open(const struct result_losses_config *config);
void result_losses_close(struct result_losses *losses); /* accepts NULL */

/* The entries after `changed_size` bytes are files that the job left as they were uploaded. */
void result_losses_begin_archive(struct result_losses *losses, uint64_t changed_size);
void result_losses_scan(struct result_losses *losses, struct bytes data);
/* The director has failed the current job or element for its result files. */
void result_losses_add_verdict(struct result_losses *losses);
/* The current job or element has not succeeded, so the director has not checked its paths. */
void result_losses_add_failure(struct result_losses *losses);
/* After the archives of each element of an array. */
void result_losses_end_element(struct result_losses *losses, const char *element);
void result_losses_add_not_run(struct result_losses *losses, uint32_t element_count);
void result_losses_add_cached(struct result_losses *losses, uint32_t archive_count);
/* After the last archive. */
void result_losses_finish(struct result_losses *losses);
