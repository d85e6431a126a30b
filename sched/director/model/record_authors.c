/* Derives a job's authors from its record, and from that of its service. */
#include "sched/director/model/record_authors.h"

#include <string.h>

#include "sched/director/model/job_index.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/file/service.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"

static struct job_author author_of(uint32_t uid, const char login[NAME_MAX_LEN + 1],
				   const char account[NAME_MAX_LEN + 1])
{
	struct job_author author = {.is_known = true, .uid = uid};

	memcpy(author.login, login, sizeof(author.login));
	memcpy(author.account, account, sizeof(author.account));
	return author;
}

/* An element's own time is that of its first start. */
static uint64_t submission_time_us(const struct kv *map, const struct job *job)
{
	struct job array;

	if (!job_is_element(job))
		return job->submitted_us;
	return job_record_read(map, job->array_id, &array) ? array.submitted_us : 0;
}

static struct job_author service_writer(const struct job_index *index, const struct job *job)
{
	const struct kv *map = index->workers->map;
	const struct job_entry *entry =
		job_index_find(index, job_is_element(job) ? job->array_id : job->id);
	struct service_record service;
	struct bytes record;

	for (; entry; entry = entry->next_step)
		if (entry->flow)
			return entry->flow->authors.writer;
	if (!state_find(map, state_key_named(STATE_SERVICE, job->spec.service), &record) ||
	    service_record_decode(record, &service) != OK ||
	    service.updated_us > submission_time_us(map, job))
		return (struct job_author){0};
	return author_of(service.uid, service.owner, service.account);
}

struct job_authors record_authors(const struct job_index *index, const struct job *job)
{
	const struct job_author submitter = author_of(job->uid, job->owner, job->account);

	return (struct job_authors){submitter,
				    job->spec.service[0] ? service_writer(index, job) : submitter};
}

static void follow_link(const struct kv *map, struct job_author *author)
{
	if (author->login[0] != '\0' && author->account[0] == '\0')
		memcpy(author->account, record_author(map, author->uid, author->login, "").account,
		       sizeof(author->account));
}

struct job_authors record_authors_follow_links(const struct kv *map,
					       const struct job_authors *authors)
{
	struct job_authors linked = *authors;

	follow_link(map, &linked.submitter);
	follow_link(map, &linked.writer);
	return linked;
}
