/* Hashes the files and the standard input that a sweep's results come from (result_origin.h).
 * Functions print their errors and return the exit code. */
#pragma once

#include "cli/job/files/upload_origin.h"
#include "cli/job/submit/submission.h"
#include "cli/job/sweep/result_origin.h"
#include "cli/job/sweep/shared_files.h"
#include "sched/shared/job/arrays/columns.h"

/* Starts zeroed. */
struct sweep_inputs {
	uint64_t shared, outputs;
	uint64_t secrets; /* the caller sets it; see secrets_hash.h */
	struct origin_coverage coverage;
	/* 64 bits for each selected row, or one value for all. Each may be empty. */
	struct buffer own, named, file_times;
	struct shared_files shared_files; /* what `shared` is the hash of */
	struct buffer in_place, mounts;   /* storage for those */
};

/* They borrow from `inputs`. */
void sweep_read_columns(const struct line_file *inputs, struct columns *out);
/* `range` has the selected rows. Only entries without `shared` need the file times.
 * `known_outputs` is NULL before the first run of the command (named_files.h). */
int sweep_inputs_read(const struct command_line *line, const struct submission *submission,
		      const struct job_spec *spec, const struct job_array *range,
		      bool needs_file_times, const uint64_t *known_outputs,
		      struct sweep_inputs *out);
/* For the selected row at this position, from 0. It has no `command`. */
struct result_origin sweep_inputs_of_row(const struct sweep_inputs *inputs, uint32_t position);
void sweep_inputs_fini(struct sweep_inputs *inputs);

/* Mix standard input into the hash of the command. It can still be read afterwards. */
int sweep_inputs_add_stdin(const struct command_line *line, struct client *c, uint64_t *command);
/* Hash the files for a `job rerun`. `upload` is NULL if the stored one stays. Call it before the upload:
 * a file that changes meanwhile must count as changed. `shared` is 0 if there is nothing to record. */
int sweep_inputs_read_rerun(struct id job, const struct upload_origin *upload, bool rereads,
			    struct rerun_files *out);
