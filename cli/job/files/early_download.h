/* Stages (download_stage.h) and confirms the files of an array's elements while it runs, so that its
 * results need not fit on the workers at once. An element that it cannot stage is left to the download
 * at the end, which reports why. */
#pragma once

#include "cli/job/files/download_stage.h"
#include "cli/job/follow/element_rounds.h"

struct early_download {
	struct element_rounds *rounds;
	struct archive_fetcher fetcher;
	struct download_stage stage;
	uint32_t *indexes; /* of the elements that wait for the next batch */
	uint32_t count, capacity;
	int64_t due_ms;
	uint32_t *deferred; /* indexes whose worker or director was away */
	uint32_t deferred_count, deferred_capacity;
	uint32_t retry_pause_ms;
	int64_t retry_ms;
	uint32_t staged_count; /* of elements */
	uint64_t changed_size; /* of their archives */
	int errnum;            /* why the stage cannot be written; then nothing more is staged */
};

/* Tells the director to wait for the confirmations. The client must catch interrupts. */
void early_download_init(struct early_download *e, struct element_rounds *rounds);
void early_download_fini(struct early_download *e);
/* For an element that has ended. */
void early_download_add(struct early_download *e, uint32_t index);
/* Whether every added element is confirmed, or cannot be. */
bool early_download_is_idle(const struct early_download *e);
/* Takes the added elements, unless it is too soon. Returns the exit code, with the message in the
 * client's `error`. */
MUST_USE int early_download_run(struct early_download *e);
