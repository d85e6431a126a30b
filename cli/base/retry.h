/* The one way in which a command pauses between tries or polls. The caller says what is worth repeating:
 *
 *     struct retry retry = retry_within(RETRY_REQUEST, TIMEOUT_MS);
 *
 *     do
 *             code = attempt();
 *     while (code == EXIT_NO_DIRECTOR && retry_wait(&retry));
 *
 * Each pause is a quarter longer than the last, within the bounds of the pace. So a short wait ends
 * promptly, and a long one is cheap. Up to half of each pause is left out at random, so that commands
 * that failed together do not return together. */
#pragma once

#include <signal.h>
#include <stdint.h>

enum retry_pace {
	RETRY_REQUEST,  /* asks the cluster, which may be busy or changing its director */
	RETRY_IMMINENT, /* asks the cluster for something that is about to start */
	RETRY_LOCAL,    /* looks only at this machine, or at the processes of the same job */
	RETRY_PROGRESS, /* follows something slow, or makes a connection for each try */
	RETRY_OUTSIDE,  /* searches the network or asks an outside service, while a user waits */
	RETRY_COSTLY,   /* repeats a transfer, or a try that many unattended machines make */
};

/* All zero is the same as retry_forever(RETRY_REQUEST). */
struct retry {
	enum retry_pace pace;
	int64_t deadline_ms;                      /* see monotonic_ms(); 0 for none */
	int64_t paused_max_ms;                    /* for all pauses together; 0 for no limit */
	const volatile sig_atomic_t *interrupted; /* optional; ends the wait once it is set */
	int64_t paused_ms;
	uint32_t step_ms; /* the last pause, with nothing left out */
	bool is_reported;
};

struct retry retry_forever(enum retry_pace pace);
struct retry retry_within(enum retry_pace pace, int64_t timeout_ms);
/* Only the pauses count towards this limit, so that slow tries are repeated as often as quick ones. */
struct retry retry_pausing_for(enum retry_pace pace, int64_t total_ms);
/* For a time limit that starts with the first failure. Keeps a deadline that is already set. */
void retry_ensure_deadline(struct retry *retry, int64_t deadline_ms);

/* Whether the time is up or the user has interrupted. */
bool retry_is_over(const struct retry *retry);
/* Returns false if the wait is over. Otherwise pauses, until the deadline or a signal at most. */
bool retry_wait(struct retry *retry);
/* Say on stderr what the command waits for, unless this wait has done so. */
void retry_report(struct retry *retry, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* The pace's shortest pause, for a caller that only has to avoid a busy loop. */
void retry_pause(enum retry_pace pace);
