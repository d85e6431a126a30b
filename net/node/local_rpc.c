/* What a node answers alone: of itself, its views, its discovery, its store. */
#include <stdio.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "discovery/discovery.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "net/node/stats.h"
#include "sched/director/director.h"
#include "sched/proto/exec_options.h"
#include "sched/state/schema_version.h"
#include "sched/store/store.h"
#include "sched/worker/worker.h"

#define OTHERS_MAX 16u               /* members looked at for one that may help */
#define MOVED_US   UINT64_C(3000000) /* longer no fail-over takes */

static struct peer peer_of(const struct node *n, struct id id)
{
	const struct facts *f = swim_facts(n->view[VIEW_ALL], id);

	if (!f)
		return (struct peer){0};
	return (struct peer){.id = id, .addr = f->addr};
}

/* The store of a worker that was a witness, and is none any more, hears of no later leader, nor that this one has ended. */
static struct id leader_here(const struct node *n)
{
	const struct member *m = swim_find(n->view[VIEW_ALL], n->life.leader);
	bool later = n->worker && epoch_cmp(worker_epoch(n->worker), n->life.epoch) > 0;

	return m != NULL && member_is_here(m) && !later ? n->life.leader : id_none;
}

static struct id director_id(const struct node *n)
{
	struct peer obeyed;
	bool obeys = n->worker && worker_director(n->worker, &obeyed);

	if (!n->view[VIEW_SCHEDULERS])
		return obeys ? obeyed.id : leader_here(n);
	if (!id_is_none(n->life.leader))
		return n->life.leader;
	return obeys && !id_same(obeyed.id, n->life.lost) ? obeyed.id : id_none;
}

static struct peer director_of(const struct node *n)
{
	struct id id = director_id(n);
	struct peer obeyed;

	if (n->worker && worker_director(n->worker, &obeyed) && id_same(obeyed.id, id))
		return obeyed;
	if (id_is_none(id))
		return (struct peer){0};
	return peer_of(n, id);
}

/* A worker that has no part in the store hears of the epoch by its director alone. */
static struct epoch epoch_of(const struct node *n)
{
	if (n->worker && epoch_cmp(worker_epoch(n->worker), n->life.epoch) > 0)
		return worker_epoch(n->worker);
	return n->life.epoch;
}

struct id here_director(const struct node *n, struct epoch *epoch)
{
	*epoch = epoch_of(n);
	return director_id(n);
}

void here_turn(struct node *n)
{
	struct event turn = node_event(n, EVENT_WAKE);
	struct id now = director_id(n);

	if (id_is_none(now) || id_same(now, n->life.asked))
		return;
	if (!id_is_none(n->life.asked))
		api_replaced(n->api, n->life.asked, n->now_us);
	n->life.asked = now;
	chronicle_note(&n->chronicle, &turn, "director", swim_facts(n->view[VIEW_ALL], now),
		       "epoch=%llu", (unsigned long long)epoch_of(n).term);
}

/* Another member that may know more than we do: not who asks, nor whom we have just failed to reach. */
static struct peer other_of(struct node *n, const struct event *e, uint8_t roles)
{
	struct id at = n->identity->id;

	for (uint32_t i = 0; i < OTHERS_MAX && swim_next(n->view[VIEW_ALL], at, roles, &at); i++)
		if (!id_same(at, e->frame.peer.id) && !id_same(at, n->life.lost) &&
		    !api_is_away(n->api, at, n->now_us))
			return peer_of(n, at);
	return (struct peer){0};
}

/* While the role moves nobody knows more than we do, and who is asked may wait for one that is dead: the caller asks
 * again. After that we may be the only one that does not hear the director. */
static struct peer relay_of(struct node *n, const struct event *e, struct peer scheduler)
{
	if (n->view[VIEW_SCHEDULERS] && n->now_us < n->life.leaderless_us + MOVED_US)
		return (struct peer){0};
	return id_is_none(scheduler.id) ? other_of(n, e, 0) : scheduler;
}

/* Of all schedulers the director hears the others. */
static struct peer knows_most(struct node *n, const struct event *e)
{
	struct peer director = director_of(n);

	if (id_is_none(director.id) || id_same(director.id, e->frame.peer.id) ||
	    api_is_away(n->api, director.id, n->now_us))
		return other_of(n, e, ROLE_SCHEDULER);
	return director;
}

/* What a person is told who asks for the director. */
static const char *why_nobody(const struct node *n)
{
	if (!n->director)
		return NULL;
	if (n->life.role.state == ROLE_NO_QUORUM)
		return "no director now: a majority of the voters can not be reached: witan "
		       "director";
	if (n->life.role.state == ROLE_LOSS_UNCONFIRMED)
		return "no director now: a majority of the voters can not be reached; gone for "
		       "good: witan "
		       "director confirm-loss";
	return NULL;
}

enum api_where here_route(struct node *n, const struct event *e, const struct call *call,
			  struct outbox *outbox)
{
	struct api_map map = {
		.directing = n->life.directing,
		.worker = n->worker != NULL,
		.schedules = n->view[VIEW_SCHEDULERS] != NULL,
		.self = n->identity->id,
		.director = director_of(n),
		.why = why_nobody(n),
	};

	if (!n->life.directing && call_place(call->verb) != AT_HERE) {
		map.scheduler = knows_most(n, e);
		map.relay = relay_of(n, e, map.scheduler);
	}
	if (!id_is_none(call->node) && !id_same(call->node, n->identity->id))
		map.named = peer_of(n, call->node);
	return api_route(n->api, e, call, &map, outbox);
}

static void answer_sheet(const struct event *e, struct sheet *s, struct outbox *outbox)
{
	struct buffer body;

	buffer_init(&body, FRAME_MAX);
	if (sheet_put(s, &body) == OK)
		api_answer(e, EXIT_GOOD, buffer_bytes(&body), NULL, outbox);
	else
		api_answer(e, EXIT_OTHER, (struct bytes){0}, "the list is too long for one answer",
			   outbox);
	buffer_fini(&body);
}

/* Only a scheduler has the state. */
static void status_of_role(const struct node *n, struct sheet *s)
{
	const struct role_watch *role = &n->life.role;
	char text[ROLE_HELD_TEXT_MAX];

	if (n->director)
		sheet_text(s, role_state_name(role->state));
	else
		sheet_nil(s);
	if (n->director && role_is_kept(role))
		sheet_text(s, role_held_text(&role->held, text));
	else
		sheet_nil(s);
}

/* A worker stays ready through a failover: it has joined, and a rollout need not wait for the election. */
static void status_of_health(const struct node *n, struct sheet *s)
{
	const struct worker_health h =
		n->worker ? worker_health(n->worker) : (struct worker_health){0};
	const bool takes_jobs =
		h.registered && h.has_keeper && h.self_test.result != SELF_TEST_FAILED;

	sheet_bool(s, n->view[VIEW_SCHEDULERS] ? !id_is_none(director_id(n)) : takes_jobs);
	if (h.has_keeper) {
		sheet_text(s, self_test_result_name(h.self_test.result));
		sheet_text(s, h.self_test.detail);
		sheet_format(s, "%s%s%s", h.can_hold & HOLDS_MEMORY ? "memory" : "",
			     h.can_hold & HOLDS_CPU ? ",cpu" : "",
			     h.can_hold & HOLDS_PROCESSES ? ",processes" : "");
		return;
	}
	if (n->worker)
		sheet_text(s, SELF_TEST_PENDING);
	else
		sheet_nil(s);
	sheet_nil(s);
	sheet_nil(s);
}

static void status(struct node *n, const struct event *e, struct outbox *outbox)
{
	static const char *const names[] = {"name",
					    "role",
					    "id",
					    "address",
					    "cluster",
					    "members",
					    "schedulers",
					    "director",
					    "epoch",
					    "state",
					    "held",
					    "+version",
					    "+uptime_s",
					    "+level",
					    "+clock_ms",
					    "+copy",
					    "+ready",
					    "+self_test",
					    "+self_test_detail",
					    "+limits",
					    NULL};
	struct sheet s;
	struct peer director = director_of(n);
	const struct facts *who = swim_facts(n->view[VIEW_ALL], director.id);
	const struct addr copy = swim_copy(n->view[VIEW_ALL]);

	sheet_init(&s, names, FRAME_MAX);
	sheet_text(&s, n->facts.name);
	sheet_text(&s, n->view[VIEW_SCHEDULERS] ? "scheduler" : "worker");
	sheet_text(&s, id_text(n->identity->id).s);
	sheet_text(&s, addr_text(n->facts.addr).s);
	sheet_text(&s, n->keyring->cluster);
	sheet_u64(&s, swim_size(n->view[VIEW_ALL]));
	sheet_u64(&s, swim_count(n->view[VIEW_ALL], ROLE_SCHEDULER, 0));
	sheet_text(&s, who ? who->name : "");
	sheet_u64(&s, epoch_of(n).term);
	status_of_role(n, &s);
	sheet_text(&s, n->facts.version);
	sheet_u64(&s, (n->now_us - n->life.began_us) / 1000000);
	if (n->view[VIEW_SCHEDULERS])
		sheet_u64(&s, level_of(store_map(n->store)));
	else
		sheet_nil(&s);
	sheet_u64(&s, n->wall_us / 1000);
	if (addr_is_none(copy))
		sheet_nil(&s);
	else
		sheet_text(&s, addr_text(copy).s);
	status_of_health(n, &s);
	answer_sheet(e, &s, outbox);
	sheet_fini(&s);
}

static void members(struct node *n, const struct event *e, const struct call *call,
		    struct outbox *outbox)
{
	struct unpack u;
	struct sheet s;

	unpack_init(&u, call->arguments);
	uint32_t count = unpack_array(&u, 1);
	uint64_t view = unpack_u64(&u);
	unpack_rest(&u, count - (count > 0));
	if (unpack_err(&u) || view >= VIEWS) {
		api_answer(e, EXIT_USAGE, (struct bytes){0}, "the views are: schedulers, all",
			   outbox);
		return;
	}
	if (!n->view[view]) {
		api_answer(e, EXIT_USAGE, (struct bytes){0},
			   "a worker does not see the view of the schedulers: ask a scheduler",
			   outbox);
		return;
	}
	sheet_init(&s, swim_columns, FRAME_MAX);
	swim_sheet(n->view[view], n->now_us, &s);
	answer_sheet(e, &s, outbox);
	sheet_fini(&s);
}

static void knock(struct node *n, const struct event *e, const struct call *call,
		  struct outbox *outbox)
{
	struct unpack u;

	unpack_init(&u, call->arguments);
	(void)unpack_array(&u, 1);
	if (unpack_u64(&u) == VIEW_SCHEDULERS && !n->view[VIEW_SCHEDULERS])
		api_answer(e, EXIT_USAGE, (struct bytes){0}, "a worker has no such port", outbox);
	else
		knocks_ask(&n->knocks, e, call, outbox);
}

static void director(struct node *n, const struct event *e, struct outbox *outbox)
{
	struct sheet s;

	sheet_init(&s, store_sheet_names, FRAME_MAX);
	store_sheet(n->store, &n->life.role, n->now_us, &s);
	answer_sheet(e, &s, outbox);
	sheet_fini(&s);
}

/* What a person has to know who must choose between two stores, or generations, that met: each node says it of its own. */
static void held(struct node *n, const struct event *e, struct outbox *outbox)
{
	static const char *const names[] = {"side",    "node",    "director",    "since",
					    "waiting", "running", "ended",       "last_entry",
					    "changed", "+store",  "+generation", NULL};
	const struct role_watch *role = &n->life.role;
	struct store_where where = store_where(n->store);
	struct director_figures f = {0};
	struct sheet s;

	if (!n->director || id_is_none(where.store)) {
		api_answer(e, EXIT_NO_DIRECTOR, (struct bytes){0},
			   n->director ? "no store here" : "only schedulers know", outbox);
		return;
	}
	f = director_figures(n->director);
	sheet_init(&s, names, FRAME_MAX);
	sheet_text(&s, id_text(store_side(n->store)).s);
	sheet_text(&s, n->facts.name);
	sheet_text(&s, role->has_row ? role->row.name : "");
	sheet_text(&s, role->has_row ? text_time(role->row.since_us).s : "");
	sheet_u64(&s, f.active - f.running);
	sheet_u64(&s, f.running);
	sheet_u64(&s, f.ended);
	sheet_u64(&s, store_figures(n->store).committed);
	sheet_text(&s, f.changed_us ? text_time(f.changed_us).s : "");
	sheet_text(&s, id_text(where.store).s);
	sheet_u64(&s, where.epoch.generation);
	answer_sheet(e, &s, outbox);
	sheet_fini(&s);
}

static void point(struct node *n, const struct event *e, struct outbox *outbox)
{
	struct buffer body;
	struct pack p;

	buffer_init(&body, 64);
	pack_init(&p, &body);
	point_put(&p, swim_point(n->view[VIEW_ALL]));
	must(pack_err(&p) == OK);
	api_answer(e, EXIT_GOOD, buffer_bytes(&body), NULL, outbox);
	buffer_fini(&body);
}

static void discovery(struct node *n, const struct event *e, struct outbox *outbox)
{
	struct sheet s;

	discovery_sheet(n->discovery, n->now_us, &s);
	answer_sheet(e, &s, outbox);
	sheet_fini(&s);
}

static void events(struct node *n, const struct event *e, const struct call *call,
		   struct outbox *outbox)
{
	struct unpack u;
	struct sheet s;

	unpack_init(&u, call->arguments);
	uint32_t count = unpack_array(&u, 1);
	uint64_t after = unpack_u64(&u);
	unpack_rest(&u, count - (count > 0));
	if (unpack_err(&u)) {
		api_answer(e, EXIT_USAGE, (struct bytes){0}, "the request could not be read",
			   outbox);
		return;
	}
	chronicle_sheet(&n->chronicle, after, &s);
	answer_sheet(e, &s, outbox);
	sheet_fini(&s);
}

static void metrics(struct node *n, const struct event *e, struct outbox *outbox)
{
	struct buffer text;

	buffer_init(&text, FRAME_MAX);
	if (figures_print(n, &text) == OK)
		api_answer(e, EXIT_GOOD, buffer_bytes(&text), NULL, outbox);
	else
		api_answer(e, EXIT_OTHER, (struct bytes){0}, "the metrics are too long", outbox);
	buffer_fini(&text);
}

static void signalled(struct node *n, const struct event *e, enum signal what,
		      struct outbox *outbox)
{
	struct event wish = node_event(n, EVENT_SIGNAL);

	api_answer(e, EXIT_GOOD, (struct bytes){0}, NULL, outbox);
	node_carry(n, OWNER_API);
	wish.signal = what;
	life_step(n, &wish, outbox);
	node_carry(n, OWNER_NODE);
}

/* Only this machine's own people may: a call passed on does not count. */
static void confirmed(struct node *n, const struct event *e, struct outbox *outbox)
{
	if (e->frame.purpose != PURPOSE_LOCAL) {
		api_answer(e, EXIT_DENIED, (struct bytes){0}, "only from that node itself", outbox);
		return;
	}
	store_step(n->store, e, outbox);
	node_carry(n, OWNER_STORE);
}

/* [how many jobs are waited for] */
static void answer_running(struct node *n, const struct event *e, bool drains,
			   struct outbox *outbox)
{
	struct buffer body;
	struct pack p;

	buffer_init(&body, 16);
	pack_init(&p, &body);
	pack_array(&p, 1);
	pack_u64(&p, drains && n->worker ? worker_running(n->worker) : 0);
	must(pack_err(&p) == OK);
	api_answer(e, EXIT_GOOD, buffer_bytes(&body), NULL, outbox);
	node_carry(n, OWNER_API);
	buffer_fini(&body);
}

/* The node ends; the caller hears that it was understood. */
static void end(struct node *n, const struct event *e, const struct call *call,
		struct outbox *outbox)
{
	struct ending how = {.leaves = call->verb == CALL_LEAVE, .deadline_us = UINT64_MAX};
	bool timed = false;
	uint64_t deadline_ms = 0;
	struct unpack u;

	unpack_init(&u, call->arguments);
	uint32_t count = unpack_array(&u, 0), read = count < 3 ? count > 0 : 3;
	if (count > 0)
		how.hand_over = unpack_bool(&u);
	if (count >= 3) {
		timed = unpack_bool(&u);
		deadline_ms = unpack_u64(&u);
	}
	unpack_rest(&u, count - read);
	if (call->arguments.len && unpack_err(&u)) {
		api_answer(e, EXIT_USAGE, (struct bytes){0}, "the request could not be read",
			   outbox);
		return;
	}
	if (how.leaves && n->director && store_is_last(n->store)) {
		api_answer(
			e, EXIT_OTHER, (struct bytes){0},
			"nobody else here holds the cluster's state: start another scheduler, and "
			"leave then; or only stop it: witan node stop",
			outbox);
		return;
	}
	/* Who schedules has more to do than its own jobs: they go on without it, unless that is said. */
	how.drains = timed || !n->view[VIEW_SCHEDULERS];
	if (timed)
		how.deadline_us = n->now_us +
				  (deadline_ms < DRAIN_MAX_MS ? deadline_ms : DRAIN_MAX_MS) * 1000;
	answer_running(n, e, how.drains, outbox);
	life_end(n, &how, outbox);
	node_carry(n, OWNER_NODE);
}

void here_answer(struct node *n, const struct event *e, const struct call *call,
		 struct outbox *outbox)
{
	switch ((enum call_verb)call->verb) {
	case CALL_STATUS:
		status(n, e, outbox);
		break;
	case CALL_MEMBERS:
		members(n, e, call, outbox);
		break;
	case CALL_MEMBERS_LOG:
		signalled(n, e, SIGNAL_MEMBERS, outbox);
		break;
	case CALL_METRICS:
		metrics(n, e, outbox);
		break;
	case CALL_STOP:
	case CALL_LEAVE:
	case CALL_ABORT:
		/* Only this machine's own people end a node: a call passed on does not. */
		if (e->frame.purpose != PURPOSE_LOCAL)
			api_answer(e, EXIT_DENIED, (struct bytes){0}, "only from that node itself",
				   outbox);
		else if (call->verb == CALL_ABORT)
			outbox_exit(outbox, EXIT_ABORTED);
		else
			end(n, e, call, outbox);
		break;
	case CALL_DISCOVERY:
		discovery(n, e, outbox);
		break;
	case CALL_KNOCK:
		knock(n, e, call, outbox);
		break;
	case CALL_EVENTS:
		events(n, e, call, outbox);
		break;
	case CALL_NOTICE:
		herald_call(n, e, call, outbox);
		break;
	case CALL_CONFIRM_LOSS:
	case CALL_RETIRE:
		confirmed(n, e, outbox);
		break;
	case CALL_DIRECTOR:
		director(n, e, outbox);
		break;
	case CALL_STORE:
		held(n, e, outbox);
		break;
	case CALL_POINT:
		point(n, e, outbox);
		break;
	case CALL_WORKERS:
	case CALL_WORKER:
	case CALL_SUBMIT:
	case CALL_JOBS:
	case CALL_JOB:
	case CALL_JOB_WAIT:
	case CALL_JOB_CANCEL:
	case CALL_JOB_ACT:
	case CALL_JOB_STEPS:
	case CALL_SWITCH_OVER:
	case CALL_AUDIT:
	case CALL_DRILL:
	case CALL_SERVICE_PUT:
	case CALL_SERVICES:
	case CALL_SERVICE:
	case CALL_SERVICE_REMOVE:
	case CALL_SERVICE_SUBMIT:
	case CALL_CALENDAR_PUT:
	case CALL_CALENDARS:
	case CALL_CALENDAR:
	case CALL_CALENDAR_REMOVE:
	case CALL_CALENDAR_PAUSE:
	case CALL_OUTPUT:
	case CALL_PLAN:
	case CALL_WHY:
	case CALL_GROUPS:
	case CALL_GROUP:
	case CALL_GROUP_SET:
	case CALL_GROUP_REMOVE:
		never("routed elsewhere");
		break;
	}
}
