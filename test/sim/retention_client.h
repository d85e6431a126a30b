/* The requests of the users in --retention, and the files that their jobs save and receive. Requests
 * are repeated until a node answers them. */
#pragma once

#include "test/sim/sim.h"

#define SECOND_US UINT64_C(1000000)
#define ADMIN_UID 0u

enum download_kind {
	DOWNLOAD_CONFIRMED,    /* writes everything, and confirms that */
	DOWNLOAD_SENT,         /* a plain GET */
	DOWNLOAD_READ,         /* a GET with confirm=false */
	DOWNLOAD_FAILED,       /* reads everything, but cannot write it */
	DOWNLOAD_PARTIAL,      /* reads one block */
	DOWNLOAD_OLD_COMPLETE, /* a released client, which knows no confirmation */
	DOWNLOAD_OLD_PARTIAL,
};

enum download_result {
	DOWNLOAD_COMPLETE,
	DOWNLOAD_INTERRUPTED, /* as its kind asks */
	DOWNLOAD_NO_JOB,
	DOWNLOAD_NO_FILES,
};

struct array_download {
	uint64_t fetched_indexes; /* a bit for each */
	uint32_t fetched_count, released_count;
};

enum archive_sizes { ARCHIVES_MIXED, ARCHIVES_SMALL };

void retention_client_open(struct sim *s, enum archive_sizes sizes);
void retention_client_close(void);

/* Returns id_none if the job is refused. */
struct id retention_client_submit(struct sim *s, uint32_t uid, struct job_spec spec);
/* Submits the job that packs another's directory. Likewise. */
struct id retention_client_pack(struct sim *s, uint32_t uid, struct id job);
/* These return whether the director agreed. */
bool retention_client_cancel(struct sim *s, uint32_t uid, struct id job);
bool retention_client_act(struct sim *s, uint32_t uid, struct id job, enum job_action action);
bool retention_client_requeue(struct sim *s, uint32_t uid, struct id job);
bool retention_client_upload(struct sim *s, uint32_t uid, struct bytes content);
bool retention_client_delete(struct sim *s, uint32_t uid, struct id job);
/* Report that all of an array's output has been read. */
bool retention_client_release_output(struct sim *s, uint32_t uid, struct id array);
bool retention_client_administer(struct sim *s, const struct host *worker, const char *action,
				 bool force);
bool retention_client_is_replicated(struct sim *s, struct id job);
/* Whether `witan node results` lists this job or element. */
bool retention_client_is_held(const struct host *worker, struct id job);
/* Whether the worker has no attempts and no results, for which `witan node drain --wait` waits. */
bool retention_client_is_drained(const struct host *worker);
/* Compares every byte with what the job saved, which is `archive_count` archives. */
enum download_result retention_client_download(struct sim *s, uint32_t uid, struct id job,
					       uint32_t archive_count, enum download_kind kind);
/* The same for one archive, which must be among the job's results. It does not confirm. */
enum download_result retention_client_download_attempt(struct sim *s, uint32_t uid,
						       struct attempt attempt);
/* The same for whatever an array still has. It confirms, unless an element is lost. */
enum download_result retention_client_download_array(struct sim *s, uint32_t uid, struct id job,
						     struct array_download *out);

/* The size of what an attempt of this job or element saves. */
uint64_t retention_archive_size(struct id job);
/* What the attempt saves. Valid until the next call. */
struct bytes retention_archive(struct attempt attempt);
/* A process starts: check its inputs, and save its results unless it has a checkpoint. */
void retention_spawn(struct sim *s, struct host *h, struct attempt attempt,
		     struct bytes encoded_files);
