/* Reads one attempt's result archive with RPC_OUTPUT. It leaves out the end-of-archive marker, so
 * that the entries of several archives and one results_trailer() form a valid archive. */
#ifndef SCHED_API_RESULTS_READER_H
#define SCHED_API_RESULTS_READER_H

#include "core/machine/outbox.h"
#include "sched/api/files.h"
#include "sched/proto/output_protocol.h"

struct results_reader {
	uint64_t offset; /* of the next chunk in RESULTS_FILE */
	uint64_t end;    /* of the entries; known after the first chunk */
	/* Leave out files that are as they were uploaded. They would replace the results in an
	 * earlier archive. */
	bool changed_only;
};

#define RESULTS_READER_START ((struct results_reader){.end = RESULTS_HEADER_SIZE})
#define RESULTS_NOT_SAVED                                                                          \
	"the job was ended before it could save its files, or they have been removed"

/* Encode the request for the OUTPUT_CHUNK_MAX bytes at `offset`, in FILE_MESSAGE_MAX bytes. */
void results_reader_encode(const struct result_source *source, uint64_t offset, struct buffer *out);
/* Take the response for the reader's offset, which must be below its end. `entries` borrows from
 * it. On failure the reader is unchanged. */
MUST_USE enum err results_reader_take(struct results_reader *reader, struct bytes response,
				      struct bytes *entries);
struct bytes results_trailer(void);

struct results_chunk {
	struct attempt attempt;
	uint64_t offset;
	enum results_use use;
};

/* A scheduler's own request to a worker. */
void results_request_chunk(const struct peer *worker, enum link_purpose purpose,
			   uint64_t request_id, struct results_chunk chunk, struct outbox *outbox);

#endif
