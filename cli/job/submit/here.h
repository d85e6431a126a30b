/* The option --here. Functions print their errors and return the exit code.
 *
 * A request has only the directory at first. The variables and the proof are added when it is sent, so
 * columns are not replaced in them, and a sweep does not compare them with those of its earlier runs. */
#pragma once

#include "sched/shared/job/spec/spec.h"

#define HERE_OPTION                                                                                \
	{                                                                                          \
		.name = "--here",                                                                  \
		.help = "Run as you, in this directory and with this environment, on workers "     \
			"that see the same directory"                                              \
	}

struct here {
	struct buffer variables; /* encoded; empty unless here_prepare() has succeeded */
	struct buffer proof;     /* encoded; empty until here_complete() */
	char logical_path[sizeof(((struct job_spec *)0)->directory)];
};

/* Set the job's directory, and collect the variables. */
int here_prepare(struct here *here, struct job_spec *spec);
/* Make the proof, which writes to the directory, apply it, and validate the result. */
int here_complete(struct here *here, struct job_spec *spec);
/* The spec borrows from `here`. */
void here_apply(const struct here *here, struct job_spec *spec);
void here_fini(struct here *here);
