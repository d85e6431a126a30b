/* What a session connects its client to. See net/session/README.md. */
#pragma once

#include "core/base/pack.h"

/* UPGRADE_FROM(0.6.0): how the script of its timer for `warn_before` begins. Delete it with is_timer(). */
#define WARNING_TIMER_PREFIX "( (sleep "

/* Wire format. */
enum session_kind {
	SESSION_NONE,
	SESSION_JOB,     /* the job's own command, on a terminal */
	SESSION_EXEC,    /* another command in a running job */
	SESSION_FORWARD, /* a port on which a running job listens */
	SESSION_SIGNAL,  /* like SESSION_EXEC, with the arguments of net/session/job_signal.h */
	SESSION_INPUT,   /* the standard input of the job's own command */
	SESSION_KIND_COUNT,
};

struct session_spec {
	enum session_kind kind;
	struct id id;  /* the hash of the client's key */
	uint16_t port; /* SESSION_FORWARD */
};

/* The helper's descriptors: the witan program, and the socket on which it accepts the agent. */
#define SESSION_PROGRAM_FD  24
#define SESSION_LISTENER_FD 25

/* Whether the session's helper joins an attempt that is running already. */
static inline bool session_joins_attempt(const struct session_spec *spec)
{
	return spec->kind == SESSION_EXEC || spec->kind == SESSION_FORWARD ||
	       spec->kind == SESSION_SIGNAL;
}

/* Whether the helper starts the command. The helper for input is started by the supervisor. */
static inline bool session_wraps_command(const struct session_spec *spec)
{
	return spec->kind != SESSION_NONE && spec->kind != SESSION_INPUT;
}

void session_spec_encode(struct pack *p, const struct session_spec *spec);
void session_spec_decode(struct unpack *u, struct session_spec *out);
