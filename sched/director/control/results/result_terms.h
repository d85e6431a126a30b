/* Records how long a job's owner needs its results. That is until they confirm or delete them, unless
 * the results have a term:
 *
 *     Results                                  The term lasts    From
 *     of a worker that sets output_keep_s      that long         the end of the job or array
 *     of a service or calendar entry           TERM_S            the same
 *     of a job or array that saved no file     TERM_S            the same
 *     that the owner has read, not confirmed   TERM_S            the first such read
 *     that the API has sent to the owner       SENT_TERM_S       the first such download
 *
 * When the term of a read ends, the results count as confirmed. Terms are measured in running time
 * (running_time.h). Results that ended below SCHEMA_TERMS expire after their workers' output_keep_s. */
#pragma once

#include "sched/director/model/job_index.h"
#include "sched/shared/api/files.h"

/* For the client to repeat a download that it could not store. */
#define SENT_TERM_S 3600u

struct director;

/* Call with each record that is staged. Returns `job`, or `copy` if its term begins or is void. */
const struct job *result_terms_observe(struct director *d, const struct job_entry *entry,
				       const struct job *job, struct job *copy);
/* Whether a read of unconfirmed results by their owner would begin a term. */
bool result_terms_change_with_read(const struct director *d, const struct job_entry *entry,
				   enum results_read read);
/* Add that term to the record, which the caller then stages. */
void result_terms_begin_with_read(struct director *d, struct job *job, enum results_read read);

/* When the first term of a job, an element or an array ends, in running time; UINT64_MAX for none. */
uint64_t result_terms_end_us(const struct director *d, const struct job_entry *entry);
/* Whether the term of a read has ended. */
bool result_terms_have_confirmed(const struct director *d, const struct job_entry *entry);
/* Whether any other term has. */
bool result_terms_have_expired(const struct director *d, const struct job_entry *entry);
/* Whether the results were read, or are those of a service or calendar entry. Nobody may ever confirm
 * them, so they make no job wait while their worker's disk has room. */
bool result_terms_expect_no_fetch(const struct director *d, const struct job_entry *entry);
