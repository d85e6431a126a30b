/* A command at one node, for who runs it on many: a job that only that node takes, handed in, and followed to its end with
 * its output. Several share a client; each knows its own answers by their request numbers. */
#ifndef CLI_JOB_EXEC_TASK_H
#define CLI_JOB_EXEC_TASK_H

#include <stdbool.h>

#include "cli/client/local.h"
#include "cli/job/exec_output.h"
#include "sched/job/codec.h"
#include "sched/proto/output_protocol.h"

struct errand {
	struct many *is; /* its node's name, and what came of it */
	struct id node;
	const struct submit *what; /* without key and node */
	bool keeps; /* its output: in `text`, as far as there is room; else it is printed */
	char key[JOB_KEY_MAX + 1];
	struct id job; /* none: nobody has accepted it yet */
	struct id worker;
	uint32_t number; /* of the attempt; 0: it has not begun */
	uint64_t seen;
	bool submitted;                 /* once at least: it may have been accepted */
	bool told;                      /* why it waits */
	bool unwanted;                  /* to be cancelled */
	bool ended;                     /* the job */
	bool over;                      /* and its output is here, as far as it can be had */
	bool shown;                     /* what came of it, by who asked */
	uint64_t asked, output, cancel; /* request numbers; 0: none under way */
	struct output_ask wanted;       /* by `output` */
	int64_t again_ms;               /* not before */
	int64_t cut_ms;       /* since when its worker does not answer for the output; 0: it does */
	uint64_t at[STREAMS]; /* bytes that came */
	struct buffer text[STREAMS];
};

void errand_init(struct errand *e, struct many *is, struct id node, const struct submit *what,
		 bool keeps);
void errand_fini(struct errand *e);
/* Asks for what comes next, if that is not under way. */
void errand_ask(struct errand *e, struct client *c);
/* False: the answer is not to one of its questions. */
bool errand_take(struct errand *e, uint64_t request, const struct answer *a);
/* The local node went away, and with it what was asked. */
void errand_forget(struct errand *e);
/* It is given up, and `why` is what to say of it. */
void errand_cancel(struct errand *e, const char *why);
/* It never was handed in. */
void errand_fail(struct errand *e, const char *why);

#endif
