/* What becomes of a submitter's standard input that was not stored with the job.
 *
 * With neither member, the job's input is empty. A client sets one if its own input is a pipe or a
 * file, and so without the user's asking. It is therefore no part of what an idempotency key stands for. */
#pragma once

#include "core/base/id.h"

struct job_stdin {
	/* The session through which the client serves it to each attempt; see net/session/README.md. */
	char session[ID_TEXT_LEN + 1];
	/* The job does not get it. Reading fails, so that the job cannot take it for empty. */
	bool is_withheld;
};

#define ADVICE_WITHHELD_INPUT "if it reads standard input, add --stdin"

static inline bool job_stdin_is_set(const struct job_stdin *input)
{
	return input->session[0] || input->is_withheld;
}

/* For a job that no client can serve. */
static inline struct job_stdin job_stdin_without_session(const struct job_stdin *input)
{
	return (struct job_stdin){.is_withheld = job_stdin_is_set(input)};
}
