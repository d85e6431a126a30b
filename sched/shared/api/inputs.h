/* The RPCs with which a worker gets the inputs of a job (sched/shared/proto/files/job_inputs.h) from any
 * scheduler. Decoded messages borrow from their input. */
#pragma once

#include "sched/shared/job/records/input_list.h"

/* A page ends with the job or element that reaches this many entries. */
#define INPUT_PAGE_ENTRIES 512u

/* RPC_INPUT_LIST: input_request -> input_page
 * RPC_INPUT_READ: input_request -> one chunk of FILE_CHUNK_MAX, not encoded */
struct input_request {
	struct id job;              /* the dependent, which must be assigned to the caller */
	struct input_cursor cursor; /* for a page */
	struct bytes entry;         /* for a chunk: an encoded input_entry */
	uint64_t offset;
	bool was_damaged; /* the archive did not match its hash, so the scheduler checks its copy */
};

MUST_USE enum err input_request_encode(const struct input_request *request, struct buffer *out);
MUST_USE enum err input_request_decode(struct bytes body, struct input_request *out);

struct input_page {
	struct bytes entries; /* encoded; empty after the last page */
	struct input_cursor next;
};

MUST_USE enum err input_page_encode(const struct input_page *page, struct buffer *out);
MUST_USE enum err input_page_decode(struct bytes body, struct input_page *out);
