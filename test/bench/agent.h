/* A whole node in a process of its own, as installed, for what is measured over its local socket. */
#pragma once

#include <limits.h>
#include <sys/types.h>

#include "cli/client/local.h"

#define AGENT_ARGS_MAX 16

struct agent {
	pid_t pid;
	uint16_t port;
	char root[PATH_MAX]; /* its data directory */
};

double now_s(void);
/* Ends the agents that were started, and the program, with a sentence. */
[[noreturn]] void give_up(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Makes the directory and starts `witan scheduler` there with `args` (NULL at the end) beside what any needs. All have
 * one key; a founder begins a cluster. */
void agent_start(struct agent *a, const char *witan, const char *root, bool founder,
		 const char *const *args);
/* As by kill -9. */
void agent_end(struct agent *a);
/* Waits until it answers. */
void agent_connect(const struct agent *a, struct client *c);
/* MiB of a line of the kernel's summary, as "Pss:". */
double agent_memory(const struct agent *a, const char *what);
/* Processor time that its agent and its keeper have used, in microseconds: it hardly depends on what else the machine does. */
void agent_cpu(const struct agent *a, double *agent, double *keeper);

/* argv, packed as a submit under `key` ("": none); `noop`: nothing is started. */
void submit_pack(const char *const *argv, uint32_t count, const char *key, bool noop,
		 struct buffer *out);
/* Submits that until a director takes it. */
void await_director(struct client *c, struct bytes submit);
