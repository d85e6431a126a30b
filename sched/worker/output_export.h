/* Reads one chunk of an attempt's output as an archive (sched/shared/proto/exec/output_archive.h). Nothing is
 * written, so it also works on a full disk. */
#pragma once

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/shared/proto/exec/output_archive.h"

struct output_export {
	struct attempt attempt;
	uint64_t offset; /* of `chunk` */
	struct output_layout layout;
	bool has_header;
	enum output_part measured; /* the first whose length is not known yet */
	struct buffer chunk;
};

enum export_progress {
	EXPORT_READS, /* call output_export_read() */
	EXPORT_DONE,  /* `chunk` is full, or ends with the archive */
	EXPORT_EVICTED,
	EXPORT_UNREADABLE,
};

/* The caller releases `chunk`. */
struct output_export output_export_begin(struct attempt attempt, uint64_t offset,
					 const struct output_index_entry *final_entry);
void output_export_read(const struct output_export *export, uint64_t token, struct outbox *outbox);
enum export_progress output_export_handle_read(struct output_export *export,
					       const struct event *event);
