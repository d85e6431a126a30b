/* The files that the processes of --mix save, and the invariants of uploads, results and checkpoints
 * that hold under all faults. The checks compare committed records with the simulated disks. */
#pragma once

#include "test/sim/sim.h"

struct kv;

void file_checks_open(struct sim *s);
void file_checks_close(struct sim *s);

/* Call after a host's step, before the batches that it applied are checked. */
void file_checks_observe_step(struct sim *s, const struct host *h);
/* A committed batch is about to put `key` into `state`. */
void file_checks_record(struct sim *s, uint64_t term, const struct kv *state, struct bytes key,
			struct bytes value);
/* Check what a new process gets, and create its empty archives. */
void file_checks_spawn(struct sim *s, struct host *h, struct attempt attempt,
		       struct bytes encoded_files);
/* Fill those archives, as a process does unless it gets SIGKILL. */
void file_checks_save(struct host *h, struct attempt attempt);
/* Whether all results have the copies that they can have. There must be a director. */
bool file_checks_are_settled(struct sim *s, char why[200]);

/* The committed jobs and array elements that have files. */
uint32_t file_checks_job_count(const struct sim *s);
struct id file_checks_job_at(const struct sim *s, uint32_t index);
/* NULL if the node is gone for good. */
struct host *file_checks_find_host(struct sim *s, struct id node);
struct blob_id file_checks_blob_id(struct bytes content, uint32_t uid);
