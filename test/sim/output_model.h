/* The manual's rules for how long output is kept (conf/guide/limits.md, conf/guide/jobs.md). It shares no
 * code with witan. It is told what users and faults did, and looks at the disks and at what was printed.
 *
 *  1. No worker deletes needed output: that of an array's element which exceeds 4 KiB on a stream, until
 *     the owner has read or deleted the array, or its term has ended.
 *  2. Needed output is read whole, also after its worker has left or was removed without force.
 *  3. Any other reader fails only for a cause that the manual names. In particular, nothing is cut or
 *     evicted while it is attached. */
#pragma once

#include "test/sim/output_client.h"

#define MODEL_ARRAYS_MAX 32u
#define MODEL_HOSTS_MAX  6u

struct model_array {
	struct id job;
	uint32_t element_count; /* with indexes from 1 */
	uint64_t released_us;   /* 0 while it is unread */
};

/* Why a reader has failed. */
enum read_outcome {
	READ_WHOLE,
	READ_MAX_OUTPUT,
	READ_FULL_DISK,
	READ_FORFEITED,   /* see struct printer */
	READ_UNREACHABLE, /* its worker */
	READ_WORKER_GONE, /* with cache */
	READ_CUT_EARLIER, /* than the reader came */
	READ_EVICTED_EARLIER,
	READ_SILENT, /* for longer than its hold */
	READ_NO_JOB, /* the history has dropped it */
	READ_NOT_STARTED,
	READ_UNEXPLAINED,
};

struct output_model {
	struct sim *s;
	uint64_t term_us; /* output_keep_s; 0 for the default, which no run reaches */
	struct model_array arrays[MODEL_ARRAYS_MAX];
	uint32_t array_count;
	/* By host index: its latest long outage, and the latest restart of its agent. */
	uint64_t unreachable_us[MODEL_HOSTS_MAX + 1], restarted_us[MODEL_HOSTS_MAX + 1];
	struct id full_node[MODEL_HOSTS_MAX + 1]; /* the latest there whose disk has been full */
	uint64_t checked_position;
	uint32_t evicted_count;   /* elements whose output was needed, and went as cache */
	uint32_t copy_read_count; /* whole reads of needed output whose worker is gone */
};

/* Call for an array that nobody reads as it runs. */
struct model_array *output_model_add_array(struct output_model *m, struct id job,
					   uint32_t element_count);
void output_model_note_power_loss(struct output_model *m, const struct host *h);
void output_model_note_restart(struct output_model *m, const struct host *h);
void output_model_note_forced_removal(struct output_model *m, const struct host *h);
/* Call at the end of an outage that can outlast a reader's patience. */
void output_model_note_outage(struct output_model *m, const struct host *h);

/* Check rule 1. Call often: it notes when output is deleted. */
void output_model_check_disks(struct output_model *m);
/* Check rules 2 and 3 for a client that is done. */
enum read_outcome output_model_check_client(struct output_model *m, const struct output_client *c);
