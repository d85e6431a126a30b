/* Finds the people who chose what a job runs. See sched/shared/proto/messages/job_authors.h. */
#pragma once

#include "sched/shared/proto/messages/job_authors.h"

struct job;
struct job_index;
struct kv;

/* As the records name them. A job does not store who wrote its service, so that is remembered while
 * the job has a flow. Otherwise it is unknown if the service has changed since the submission. */
struct job_authors record_authors(const struct job_index *index, const struct job *job);
/* With the accounts that their logins have been linked to since. */
struct job_authors record_authors_follow_links(const struct kv *map,
					       const struct job_authors *authors);
