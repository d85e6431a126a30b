/* What a survey needs to know of an API: what is asked first, what follows from an answer. One file for each. */
#ifndef DISCOVERY_PROVIDER_H
#define DISCOVERY_PROVIDER_H

#include "core/proto/fetch.h"

struct survey;

struct cloud_verbs {
	const char *name; /* the mechanism's */
	/* A round begins: asks its first question, or ends it. */
	void (*begin)(void *self, struct survey *s);
	/* The answer to the question asked last: asks the next, or ends the round. */
	void (*answered)(void *self, struct survey *s, struct fetched *f);
	/* What is being looked for, in the operator's words. */
	const char *(*target)(const void *self);
	void (*close)(void *self);
};

struct cloud {
	const struct cloud_verbs *verbs;
	void *self;
};

#endif
