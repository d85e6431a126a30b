/* A job's detail (RPC_JOB), which outlasts further requests. */
#pragma once

#include "cli/client/local.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/job/job.h"

struct job_detail {
	struct buffer body;
	struct table table;
};

/* `out` starts zeroed. Call job_detail_fini() in either case. */
MUST_USE enum err job_detail_decode(struct bytes body, struct job_detail *out);
/* The same with a request. Returns the exit code, and leaves the message in the client's `error`. */
int job_detail_read(struct client *c, const char *job, struct job_detail *out);
void job_detail_fini(struct job_detail *detail);
#define AUTO_JOB_DETAIL __attribute__((cleanup(job_detail_fini))) struct job_detail

struct listing_cell job_detail_cell(const struct job_detail *detail, enum job_column column);
struct id job_detail_id(const struct job_detail *detail, enum job_column column);
enum job_state job_detail_state(const struct table *job);
bool job_detail_has_ended(const struct job_detail *detail);

/* The elements of a job. One that is no array counts as one element. */
struct job_elements {
	struct id job;
	bool is_array;
	struct job_array range;
	struct buffer range_storage; /* the caller frees it */
};

struct element_reference {
	char s[JOB_REF_LEN + 2];
};

/* `out` starts zeroed. Returns false if the detail is malformed. */
bool job_elements_decode(const struct job_detail *detail, struct job_elements *out);
/* The same with a request. Prints its error, and returns the exit code. */
int job_elements_read(struct client *c, const char *job, struct job_elements *out);
struct element_reference job_elements_reference(const struct job_elements *elements,
						uint32_t index);
