/* The inputs of a job (`--input`): the result files of other jobs.
 *
 * Once all inputs have succeeded, the director hashes the list of their result archives. The worker
 * joins them into one file, the bundle, in which each archive follows its entry of the list:
 *
 *     entry, archive, entry, archive, ...
 *
 * An entry holds the hash of its archive. The bundle's blob id has the hash of all entries and the
 * size of the whole file, so an assignment names any number of archives with one hash. */
#pragma once

#include "sched/shared/proto/messages/worker_protocol.h"

/* Jobs and array elements in all inputs of one job. Their records stay while it needs them. */
#define INPUT_JOBS_MAX 100000u

/* In the job's directory: INPUTS_DIRECTORY/N, or INPUTS_DIRECTORY/N/INDEX for an array. */
#define INPUTS_DIRECTORY "inputs"
/* For FILES_HELPER: the bundle's id, a newline, and the text of the inputs. */
#define INPUTS_VARIABLE "WITAN_INPUTS"

/* One line of job_inputs.text: JOB or JOB:PATH. */
struct job_input {
	char job[ID_TEXT_LEN + 12]; /* in a stored job, a full id */
	struct bytes path;          /* borrowed; empty for all files */
};

/* Append `JOB[:PATH]` to `text`. Returns NULL, or why it is invalid. */
const char *job_inputs_add(struct buffer *text, struct bytes value);
/* Returns NULL if job_inputs_add() accepts every line. */
const char *job_inputs_validate(struct bytes text);
/* Remove the first line from `text`. Returns false if there is none. */
bool job_inputs_next(struct bytes *text, struct job_input *out);
/* The job of a stored input, or id_none. */
struct id job_input_id(const struct job_input *input);
/* Whether the director has yet to list the archives. */
bool job_inputs_are_pending(const struct job_inputs *inputs);
/* Whether a download pattern begins with INPUTS_DIRECTORY. Others save only those inputs that the
 * job has changed. */
bool job_inputs_named_by(struct bytes pattern);
/* Whether any of the others, in a list as in struct job_files, could match an input. */
bool job_inputs_may_match(struct bytes patterns);
/* Write NAME=VALUE. The value is empty for a job without inputs. */
#define INPUTS_VARIABLE_MAX                                                                        \
	(sizeof(INPUTS_VARIABLE "=\n") + sizeof(struct blob_text) + INPUTS_TEXT_MAX)
void job_inputs_variable(const struct job_inputs *inputs, char out[INPUTS_VARIABLE_MAX]);

#define INPUT_ENTRY_SIZE 88u
#define INPUT_NO_INDEX   UINT32_MAX

struct input_entry {
	uint32_t input; /* the line of the text, from 0 */
	uint32_t index; /* of the element if the input is an array, else INPUT_NO_INDEX */
	struct attempt attempt;
	struct id worker;
	struct blob_id archive; /* a whole RESULTS_FILE; the uid is not encoded */
};

void input_entry_encode(const struct input_entry *entry, uint8_t out[INPUT_ENTRY_SIZE]);
MUST_USE enum err input_entry_decode(const uint8_t in[INPUT_ENTRY_SIZE], struct input_entry *out);
