/* Who this machine is at Azure: where it stands, from its metadata service, and the token of its identity, from there too;
 * in a pod with a workload identity that is given in exchange for the pod's own.
 *
 *   AZURE_PLACE --> AZURE_TOKEN      what is known already is not asked again */
#ifndef DISCOVERY_AZURE_IDENTITY_H
#define DISCOVERY_AZURE_IDENTITY_H

#include "core/base/limits.h"
#include "discovery/access_token.h"
#include "discovery/azure.h"
#include "discovery/poller.h"
#include "discovery/url.h"

enum azure_step { AZURE_PLACE, AZURE_TOKEN };

struct azure_self {
	const struct azure_config *config;
	enum azure_step step;                                             /* asked last */
	char subscription[CLOUD_NAME_MAX + 1], group[CLOUD_NAME_MAX + 1]; /* "": not known yet */
	struct bearer token;
	struct url url, body;
};

/* Borrows `config`. */
void azure_self_init(struct azure_self *a, const struct azure_config *config);
void azure_self_fini(struct azure_self *a);
/* True: all is known. False: a question was asked, and its answer belongs here; or the round has ended. */
bool azure_self_known(struct azure_self *a, struct survey *s);
/* False: the round has ended. */
bool azure_self_answered(struct azure_self *a, struct survey *s, struct fetched *f);

#endif
