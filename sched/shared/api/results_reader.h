/* Reads one attempt's result archive with RPC_OUTPUT, and hands out only blocks that match their
 * checksums (sched/shared/proto/results/results_footer.h). It leaves out the end-of-archive marker, so that the
 * entries of several archives and one results_trailer() form a valid archive.
 *
 * A damaged block is requested again: first from the same node, which then checks its copy, and
 * then from the director, which knows the other copies. */
#pragma once

#include "core/machine/outbox.h"
#include "sched/shared/api/files.h"
#include "sched/shared/proto/messages/output_protocol.h"
#include "sched/shared/proto/results/result_merger.h"

/* Checksums in memory, which cover 256 MiB. */
#define READER_CHECKSUMS_MAX 1024u

struct results_reader {
	struct result_source source; /* its `worker` is the node to ask */
	/* Leave out files that are as they were uploaded. They would replace the results in an
	 * earlier archive. */
	bool changed_only;
	bool is_dry_run;         /* the worker keeps its results protected */
	block_coder *decompress; /* optional; set it before the first request */
	bool is_remote;          /* as in struct output_request */
	uint64_t offset;         /* of the next block in RESULTS_FILE */
	/* Known once the first block is taken. */
	uint64_t end; /* of the entries */
	uint64_t changed_size;
	uint64_t archive_end;

	struct buffer held; /* the next block, while its checksum is being read */
	struct buffer decompressed;
	bool lacks_footer;
	uint64_t first_block; /* of `checksums` */
	uint32_t checksum_count;
	uint8_t checksums[READER_CHECKSUMS_MAX * CHECKSUM_SIZE];
	uint32_t damaged_count; /* of reads of the next block */
	bool has_vanished;      /* the last read found nothing, after earlier blocks had arrived */
	bool has_asked_for_copy;
};

#define RESULTS_NOT_SAVED                                                                          \
	"the job failed or was ended before it could save its files; "                             \
	"`witan job show` says if they stay unpacked on its worker"
#define RESULTS_NOT_FOUND "its files have been removed, or " RESULTS_NOT_SAVED

void results_reader_init(struct results_reader *reader, const struct result_source *source,
			 bool changed_only);
void results_reader_fini(struct results_reader *reader);
static inline bool results_reader_is_done(const struct results_reader *reader)
{
	return reader->offset > 0 && reader->offset >= reader->end;
}

/* Encode the request that results_reader_take() expects, in FILE_MESSAGE_MAX bytes. */
void results_reader_encode(const struct results_reader *reader, struct buffer *out);
/* Whether that request is a plain one for the block at `offset`, which is not the first. The caller
 * may then ask for this and later blocks ahead of time, with results_reader_encode_block(). */
bool results_reader_wants_block(const struct results_reader *reader);
void results_reader_encode_block(const struct results_reader *reader, uint64_t offset,
				 struct buffer *out);

/* Take a response. `entries` is valid until the next call and as long as the response. It is empty
 * if another request is needed first. Returns ERR_NOT_FOUND if the job saved nothing, and
 * ERR_CORRUPT if no node has an intact copy. */
MUST_USE enum err results_reader_take(struct results_reader *reader, struct bytes response,
				      struct bytes *entries);
/* Call after RPC_ERROR_NOT_FOUND. Returns whether the next request goes to another node. */
bool results_reader_switch_to_copy(struct results_reader *reader);
/* Call if that fails: a copy may have replaced the archive since its source was listed. If this
 * returns true, which it does once, send `out` to the director as RPC_JOB_RESULTS, pass any response
 * to results_reader_take_copy(), and repeat the read. */
bool results_reader_ask_for_copy(struct results_reader *reader, struct buffer *out);
void results_reader_take_copy(struct results_reader *reader, struct bytes response);

struct results_text {
	char s[2 * RPC_ERROR_MAX];
};

/* For a failure whose cause is that the reader's node is down. */
#define RESULTS_RETRY_ADVICE "; try again once it is back"

/* For users: the node that the reader asks, such as `worker w1`. */
struct results_text results_reader_node(const struct results_reader *reader);
/* For users: that the archive cannot be read, and `why`. Names a damaged file. */
struct results_text results_reader_failure(const struct results_reader *reader, struct bytes why);
/* Pass the entries that were just taken to `losses`. */
void results_reader_scan(const struct results_reader *reader, struct bytes entries,
			 struct result_losses *losses);
/* Pass them to `merger` too, and return what to deliver. Without one, that is `entries`. */
struct bytes results_reader_merge(const struct results_reader *reader, struct bytes entries,
				  struct result_origin origin, struct result_merger *merger);
/* Reverse the sources of each job, so that the last step or task keeps the names of its files. */
void results_page_put_last_step_first(struct results_page *page);
struct result_origin results_page_origin(const struct results_page *page, uint32_t source);
/* Call after a source was read whole. Tells `losses` of a verdict, and of the end of an element. */
void results_page_end_source(const struct results_page *page, uint32_t source,
			     struct result_losses *losses);
/* Whether the director has failed the source's job or element for its result files. */
bool result_source_has_verdict(const struct result_source *source);
/* The download patterns that must match. */
struct bytes results_page_required(const struct results_page *page);
/* Whether the job has one archive. `cursor` is that of the request. */
bool results_page_is_single(const struct results_page *page, uint32_t cursor);
struct bytes results_trailer(void);

struct results_chunk {
	struct id worker;
	struct attempt attempt;
	uint64_t offset;
	enum results_use use;
};

/* A scheduler's own request. `to` is the worker, or a scheduler that forwards to it. */
void results_request_chunk(const struct peer *to, enum link_purpose purpose, uint64_t request_id,
			   struct results_chunk chunk, struct outbox *outbox);

/* For an archive that its worker lacks. If false, there never was one, and so nothing to confirm. */
static inline bool results_reader_may_have_saved(const struct results_reader *reader)
{
	return reader->source.succeeded || reader->source.may_have_saved ||
	       reader->damaged_count > 0;
}

/* Why results_reader_take() has found no archive. */
static inline const char *results_reader_absence(const struct results_reader *reader)
{
	return results_reader_may_have_saved(reader) ? RESULTS_NOT_FOUND : RESULTS_NOT_SAVED;
}

/* Whether an unreachable worker is not worth waiting for: a removed one, or that of a lost attempt,
 * may never return. */
static inline bool results_reader_gives_up(const struct results_reader *reader)
{
	return (reader->source.was_lost || reader->source.worker_is_removed) &&
	       reader->offset == 0 && id_is_none(reader->source.copy_node);
}
