/* Why a job does not start, for programs. The job's reason says it for people. */
#pragma once

enum wait_cause {
	WAIT_CAUSE_NONE,  /* it does not wait, or its state says why */
	WAIT_CAUSE_OTHER, /* typically, no worker can take it now */
	WAIT_CAUSE_DEPENDENCY,
	WAIT_CAUSE_UNMET_DEPENDENCY, /* this and the next stay once they have cancelled the job */
	WAIT_CAUSE_UNMET_ELEMENT,
	WAIT_CAUSE_ARRAY_STOPPED,
	WAIT_CAUSE_ARRAY_FULL,
	WAIT_CAUSE_WINDOW,
	WAIT_CAUSE_GROUP_LIMIT,
	WAIT_CAUSE_OWNER_JOBS, /* this and the following are its owner's limits */
	WAIT_CAUSE_OWNER_CPU,
	WAIT_CAUSE_OWNER_MEMORY,
	WAIT_CAUSE_OWNER_RESOURCE,
	WAIT_CAUSE_COUNT,
};

/* Parts of the texts of some causes. */
#define REASON_ARRAY_FULL    "the array runs only "
#define REASON_ARRAY_FOLLOWS "waits for the corresponding elements of another array"
#define REASON_ARRAY_STOPPED "its array is stopped: witan job resume "
#define WINDOW_WAIT_REASON   "held by maintenance window "

/* The name that listings carry. */
const char *wait_cause_name(enum wait_cause cause);
/* WAIT_CAUSE_NONE for a name from a later release. */
enum wait_cause wait_cause_parse(const char *name);
