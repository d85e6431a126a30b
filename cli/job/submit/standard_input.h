/* The CLI's standard input as a job's input. */
#pragma once

#include "cli/base/options.h"
#include "cli/client/local.h"
#include "sched/shared/job/spec/job_stdin.h"
#include "sched/shared/proto/files/job_files.h"

/* Read it to its end, into an unnamed file, so that an upload can start over. Sets the size and
 * hash of what was read. Prints any error and returns the exit code. */
int standard_input_save(const struct command_line *line, struct client *c, int *fd,
			struct blob_id *id);
/* An unnamed file for a copy of it, in TMPDIR. Returns -1 with errno set on failure. */
int standard_input_create_copy(void);
/* Whether it must be served to the job or withheld from it (job_stdin.h). False if an option uses it, if it
 * is a terminal, or if it is known to be empty. Reads none. */
bool standard_input_is_pending(const struct command_line *line);
/* After the failure of a job from which it was withheld: advise --stdin, if data is waiting. */
void standard_input_advise(void);

/* client_try() or client_call(). */
typedef int client_caller(struct client *c, enum rpc_method method, struct id node,
			  struct bytes arguments, int timeout_ms, struct bytes *body);

/* UPGRADE_FROM(0.6.0): a cluster below SCHEMA_STANDARD_INPUT gives the job empty input. If `input` is set,
 * this asks the director, and for such a cluster clears it and warns. Returns the exit code, with the
 * client's `error` set. Delete this, `client_caller`, and the calls. */
int standard_input_check_level(struct client *c, client_caller *call, bool is_service,
			       struct job_stdin *input);
