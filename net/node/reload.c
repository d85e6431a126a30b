/* Settings that changed while the node runs: each core is told its new values, none looks for them.
 *
 * Zone and labels are part of our facts, which are signed anew for them and go to every member: so at most once in ten
 * seconds, however often the settings change. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "discovery/configure.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "sched/worker/worker.h"

#define SIGN_EVERY_US UINT64_C(10000000)

static bool is_told(const struct node *n)
{
	return strcmp(n->facts.zone, n->config->zone) == 0 &&
	       strcmp(n->facts.labels, n->config->labels) == 0;
}

void reload(struct node *n, struct outbox *outbox)
{
	struct discovery_config lists = discovery_lists(n->config);

	node_carry(n, OWNER_NODE);
	for (enum view v = 0; v < VIEWS; v++)
		if (n->view[v])
			swim_log_most(n->view[v], n->config->log_members_max);
	discovery_change(n->discovery, &lists, n->now_us);
	if (n->worker)
		worker_resize(n->worker, n->now_us, node_slots(n->config), outbox);
	node_carry(n, OWNER_WORKER);
	if (is_told(n))
		n->life.sign_us = UINT64_MAX;
	else
		n->life.sign_us = n->life.signed_us ? n->life.signed_us + SIGN_EVERY_US : n->now_us;
}

static enum err sign(struct node *n)
{
	struct facts f = n->facts;

	f.tags++;
	snprintf(f.zone, sizeof(f.zone), "%s", n->config->zone);
	snprintf(f.labels, sizeof(f.labels), "%s", n->config->labels);
	enum err err = facts_sign(&f, n->identity->secret_key, bytes_str(n->keyring->cluster));
	if (err == OK)
		n->facts = f;
	return err;
}

void reload_turn(struct node *n, struct outbox *outbox)
{
	static const enum owner owner[VIEWS] = {
		[VIEW_SCHEDULERS] = OWNER_SCHEDULERS, [VIEW_ALL] = OWNER_ALL};

	if (n->now_us < n->life.sign_us || n->life.state != LIFE_UP)
		return;
	n->life.sign_us = UINT64_MAX;
	n->life.signed_us = n->now_us;
	enum err err = sign(n);
	if (err != OK) {
		outbox_log(outbox, LOG_LEVEL_ERROR,
			   "zone and labels could not be told to others, the old ones stay: %s",
			   err_text(err));
		return;
	}
	outbox_log(outbox, LOG_LEVEL_INFO, "told to all: zone=\"%s\" labels=\"%s\"", n->facts.zone,
		   n->facts.labels);
	node_carry(n, OWNER_NODE);
	for (enum view v = 0; v < VIEWS; v++) {
		if (n->view[v])
			swim_retag(n->view[v], &n->facts, n->now_us, outbox);
		node_carry(n, owner[v]);
	}
	node_introduce(n);
}
