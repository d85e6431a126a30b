/* A node's own life: its boot, the lines people look for, its orderly end. The states stand in node_parts.h. */
#include <stdio.h>

#include "core/base/must.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "sched/store/store.h"
#include "sched/worker/worker.h"

/* How long the mark may take to be committed and leadership to be taken. */
#define HANDING_MAX_US UINT64_C(5000000)
/* Between two questions for a role that is preferred here: in that time a director's own worker comes to rest. */
#define PREFER_EVERY_US UINT64_C(10000000)
/* The store answers within GIVE_UP_MAX_MS. */
#define GIVING_UP_MAX_US (GIVE_UP_MAX_MS * UINT64_C(1000) + 1000000)
/* How long the last words may take to be handed out. */
#define LEAVING_MAX_US  UINT64_C(2000000)
#define LEAVING_LOOK_US UINT64_C(20000)
/* How long the director may take to grant a restart: without that the usual lease holds. */
#define ANNOUNCING_MAX_US UINT64_C(1000000)
/* What was ended at a deadline is to be told: as long as a director may need to answer. */
#define ENDING_MAX_US    UINT64_C(5000000)
#define DRAINING_LOOK_US UINT64_C(200000)

/* Longest election timeouts for which a drill lasts. */
#define DRILL_ELECTIONS 4u

/* Others may make us begin again, by what they say of us: so often at most. */
#define AGAIN_EVERY_US UINT64_C(60000000)

enum { TOKEN_BOOT = 1, TOKEN_AGAIN };

static void boot_save(struct node *n, uint64_t boot, uint64_t token, struct outbox *outbox)
{
	char text[32];
	int len = snprintf(text, sizeof(text), "%llu\n", (unsigned long long)boot);

	must(len > 0);
	n->life.may_write_over = (size_t)len == n->life.boot_len;
	if (n->life.in_place) {
		outbox_append(outbox, "node/boot", 0, bytes_of(text, (size_t)len), 0);
		outbox_sync(outbox, "node/boot", token);
	} else {
		outbox_put(outbox, "node/boot", bytes_of(text, (size_t)len), token);
	}
}

static void begin(struct node *n, struct outbox *outbox)
{
	boot_save(n, n->facts.boot, TOKEN_BOOT, outbox);
	n->life.state = LIFE_BOOTING;
	n->life.deadline_us = UINT64_MAX;
}

/* What we say is taken for old. Nothing but a new life mends that, since all that others hold of us goes by its boot. */
static void outlived(struct node *n, uint64_t boot, struct outbox *outbox)
{
	if (n->life.state != LIFE_UP || n->now_us < n->life.again_us)
		return;
	n->life.again_us = UINT64_MAX;
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "others know a later life of this node, which is over: its data directory was "
		   "put back, or copied; beginning again above it: boot=%llu theirs=%llu",
		   (unsigned long long)n->facts.boot, (unsigned long long)boot);
	boot_save(n, boot, TOKEN_AGAIN, outbox);
}

static void again(struct node *n, enum err err, struct outbox *outbox)
{
	if (err != OK) {
		outbox_log(outbox, LOG_LEVEL_ERROR, "the boot number could not be written: %s",
			   err_text(err));
		n->life.again_us = n->now_us + AGAIN_EVERY_US;
		return;
	}
	n->life.state = LIFE_OVER;
	outbox_exit(outbox, EXIT_AGAIN);
}

static const char *role_name(uint8_t roles)
{
	if (roles == (ROLE_SCHEDULER | ROLE_WORKER))
		return "scheduler,worker";
	return roles & ROLE_SCHEDULER ? "scheduler" : "worker";
}

static void up(struct node *n, const struct event *e, struct outbox *outbox)
{
	const struct addr addr = n->facts.addr;
	const uint16_t step = VIEW_PORT_STEP;

	n->life.state = LIFE_UP;
	n->life.began_us = e->now_us;
	n->life.again_us = n->life.again ? e->now_us + AGAIN_EVERY_US : 0;
	n->life.leaderless_us = e->now_us;
	outbox_log(outbox, LOG_LEVEL_INFO, "started: version=%s role=%s name=%s id=%s",
		   n->facts.version,
		   n->view[VIEW_SCHEDULERS] ? "scheduler" : role_name(n->facts.roles),
		   n->facts.name, id_text(n->identity->id).s);
	outbox_log(outbox, LOG_LEVEL_INFO, "listening: rpc=%s tcp", addr_text(addr).s);
	if (n->view[VIEW_SCHEDULERS])
		outbox_log(outbox, LOG_LEVEL_INFO, "listening: schedulers=%s udp,tcp",
			   addr_text(addr_with_port(addr, (uint16_t)(addr.port + step))).s);
	outbox_log(outbox, LOG_LEVEL_INFO, "listening: all=%s udp,tcp",
		   addr_text(addr_with_port(addr, (uint16_t)(addr.port + 2 * step))).s);
	outbox_ready(outbox, "listening; looking for the cluster");
	node_carry(n, OWNER_NODE);
	node_introduce(n);
	chronicle_note(&n->chronicle, e, "started", &n->facts, "version=%s", n->facts.version);
	reload(n, outbox); /* what changed while the boot was written */
	if (n->life.unwanted)
		life_end(n, &(struct ending){.deadline_us = UINT64_MAX}, outbox);
}

static void disk_answered(struct node *n, const struct event *e, struct outbox *outbox)
{
	if (n->life.state == LIFE_UP && e->disk.token == TOKEN_AGAIN)
		again(n, e->disk.err, outbox);
	if (n->life.state != LIFE_BOOTING || e->disk.token != TOKEN_BOOT)
		return;
	/* A full disk has jobs here whose output could go, and others that run: they need their agent. */
	if (e->disk.err == ERR_NO_SPACE && n->life.may_write_over && !n->life.in_place) {
		n->life.in_place = true;
		begin(n, outbox);
		return;
	}
	if (e->disk.err) {
		outbox_log(outbox, LOG_LEVEL_ERROR, "the boot number could not be written: %s",
			   err_text(e->disk.err));
		n->life.state = LIFE_OVER;
		outbox_exit(outbox, EXIT_OTHER);
		return;
	}
	up(n, e, outbox);
}

/* By a join of ours, or of another's with us: who was dialled is in as well. */
static void joined(struct node *n, struct outbox *outbox)
{
	if (n->life.joined)
		return;
	n->life.joined = true;
	outbox_log(outbox, LOG_LEVEL_INFO, "joined %s: members=%u", n->keyring->cluster,
		   (unsigned)swim_size(n->view[VIEW_ALL]));
	outbox_ready(outbox, "joined");
}

/* A worker knows its director by the director's own word and logs it there. */
static void led(struct node *n, const struct event *e, struct outbox *outbox)
{
	struct life *l = &n->life;
	bool was = l->directing;

	l->epoch = e->tell.lead.epoch;
	if (!id_is_none(e->tell.lead.who)) {
		l->lost = id_none;
	} else if (!id_is_none(l->leader)) {
		l->lost = l->leader;
		l->leaderless_us = n->now_us;
	}
	l->leader = e->tell.lead.who;
	l->directing = e->tell.lead.self && e->tell.lead.serving;
	if (l->directing && !was && !l->joined)
		outbox_ready(outbox, "directing; no other node has joined");
	if (l->directing && !was)
		outbox_log(outbox, LOG_LEVEL_INFO, "director is %s: epoch=%llu self=yes",
			   n->facts.name, (unsigned long long)l->epoch.term);
	else if (was && !l->directing)
		outbox_log(outbox, LOG_LEVEL_WARN, "directs no longer: epoch=%llu",
			   (unsigned long long)l->epoch.term);
}

/* `auto`: a scheduler runs jobs itself while no machine is there for it alone. */
static void count_workers(struct node *n, struct outbox *outbox)
{
	/* All members are looked at: only who needs the number counts. */
	if (!n->worker || !n->view[VIEW_SCHEDULERS] || n->life.state > LIFE_UP ||
	    n->config->in_process_worker != IN_PROCESS_AUTO)
		return;
	uint32_t dedicated = swim_count(n->view[VIEW_ALL], ROLE_WORKER, ROLE_SCHEDULER);
	uint32_t before = n->life.dedicated;
	n->life.dedicated = dedicated;
	if (!before == !dedicated)
		return;
	outbox_log(outbox, LOG_LEVEL_INFO,
		   dedicated ? "runs no jobs itself from now on: a worker has come"
			     : "runs jobs itself from now on: no worker is left");
	node_carry(n, OWNER_NODE);
	worker_offer(n->worker, n->now_us, dedicated == 0, outbox);
	node_carry(n, OWNER_WORKER);
}

static void member_moved(struct node *n, const struct event *e, struct outbox *outbox)
{
	chronicle_member(&n->chronicle, e);
	count_workers(n, outbox);
	if (e->tell.member.state == MEMBER_ALIVE &&
	    !id_same(e->tell.member.facts->id, n->identity->id))
		joined(n, outbox);
}

/* --- the end --- */

static void to_leaving(struct node *n, struct outbox *outbox)
{
	n->life.state = LIFE_LEAVING;
	n->life.end_us = n->now_us + LEAVING_MAX_US;
	node_carry(n, OWNER_NODE);
	swim_leave(n->view[VIEW_ALL], n->now_us, outbox);
	node_carry(n, OWNER_ALL);
	if (n->view[VIEW_SCHEDULERS]) {
		swim_leave(n->view[VIEW_SCHEDULERS], n->now_us, outbox);
		node_carry(n, OWNER_SCHEDULERS);
	}
}

/* One that only stops keeps its vote, unless its absence would end the quorum: the store knows. */
static void to_giving_up(struct node *n, struct outbox *outbox)
{
	struct tell give = {.kind = TELL_GIVE_UP, .give.leaves = n->life.ending.leaves};

	n->life.state = LIFE_GIVING_UP;
	n->life.end_us = n->now_us + GIVING_UP_MAX_US;
	outbox_tell(outbox, &give);
}

/* A worker that does not come back is struck off the director's list. Should that word be lost, a person does it. */
static void sign_off(struct node *n, struct outbox *outbox)
{
	struct call call = {.verb = CALL_WORKER, .hops = 1};
	struct buffer arguments, body;
	struct peer director;
	struct pack p;

	if (!worker_director(n->worker, &director) || worker_running(n->worker) > 0)
		return;
	worker_leaves(n->worker);
	buffer_init(&arguments, 256);
	buffer_init(&body, FRAME_MAX);
	pack_init(&p, &arguments);
	pack_array(&p, 4);
	pack_str(&p, "leave");
	pack_str(&p, id_text(n->identity->id).s);
	pack_bool(&p, false);
	pack_u64(&p, 0);
	must(pack_err(&p) == OK);
	call.arguments = buffer_bytes(&arguments);
	enum err err = call_put(&call, &body);
	must(err == OK);
	outbox_post(outbox, &director, PURPOSE_RPC, FRAME_CALL, 0, buffer_bytes(&body));
	buffer_fini(&arguments);
	buffer_fini(&body);
}

static void to_handing(struct node *n, struct outbox *outbox)
{
	struct tell stop = {.kind = TELL_STOP};

	n->life.state = LIFE_HANDING;
	n->life.end_us = n->now_us + HANDING_MAX_US;
	n->life.deadline_us = n->now_us + LEAVING_LOOK_US;
	if (n->life.ending.leaves && n->worker)
		sign_off(n, outbox);
	stop.stop.hand_over =
		n->life.ending.hand_over || n->life.ending.leaves || config_hands_over(n->config);
	if (n->director)
		outbox_tell(outbox, &stop);
	else
		to_giving_up(n, outbox);
}

/* Our worker first: while it has something to say, somebody directs. It gets nothing new from here on. */
static void to_resting(struct node *n, struct outbox *outbox)
{
	const struct ending *how = &n->life.ending;
	uint32_t running = worker_running(n->worker);

	n->life.state = LIFE_RESTING;
	n->life.deadline_us = n->now_us;
	n->life.end_us = how->drains && running > 0 ? UINT64_MAX : n->now_us + ANNOUNCING_MAX_US;
	node_carry(n, OWNER_NODE);
	if (how->drains)
		worker_offer(n->worker, n->now_us, false, outbox);
	else
		worker_restarts(n->worker, n->now_us, outbox);
	node_carry(n, OWNER_WORKER);
	if (how->drains && running > 0)
		outbox_log(outbox, LOG_LEVEL_INFO, "draining: ends with its last job: running=%u",
			   running);
}

/* What still runs at the deadline is ended, and gets the time that takes; what ended is told, or kept for the next start. */
static void rest_on(struct node *n, struct outbox *outbox)
{
	struct ending *how = &n->life.ending;
	bool rests = how->drains ? worker_rests(n->worker) : worker_is_granted(n->worker);
	bool runs = worker_running(n->worker) > 0;

	n->life.deadline_us =
		n->now_us + (how->drains && runs ? DRAINING_LOOK_US : LEAVING_LOOK_US);
	if (how->drains && runs && n->now_us >= how->deadline_us) {
		how->deadline_us = UINT64_MAX;
		n->life.end_us =
			n->now_us + n->config->kill_after_s * UINT64_C(1000000) + ENDING_MAX_US;
		node_carry(n, OWNER_NODE);
		worker_end(n->worker, n->now_us, outbox);
		node_carry(n, OWNER_WORKER);
	} else if (rests || n->now_us >= n->life.end_us) {
		to_handing(n, outbox);
	} else if (!runs && n->life.end_us == UINT64_MAX) {
		n->life.end_us = n->now_us + ENDING_MAX_US;
	}
}

void life_end(struct node *n, const struct ending *how, struct outbox *outbox)
{
	struct peer director;

	if (n->life.state != LIFE_UP && n->life.state != LIFE_RESTING)
		return;
	n->life.ending = *how;
	outbox_log(outbox, LOG_LEVEL_INFO, "%s: role=%s", how->leaves ? "leaving" : "stopping",
		   role_name(n->facts.roles));
	/* Where nothing runs nothing need go on. */
	n->life.ending.drains |= how->leaves || (n->worker && worker_running(n->worker) == 0);
	if (n->worker && (worker_running(n->worker) > 0 || worker_director(n->worker, &director)))
		to_resting(n, outbox);
	else
		to_handing(n, outbox);
}

static bool all_said(const struct node *n)
{
	return swim_left(n->view[VIEW_ALL]) &&
	       (!n->view[VIEW_SCHEDULERS] || swim_left(n->view[VIEW_SCHEDULERS]));
}

static void over(struct node *n, struct outbox *outbox)
{
	n->life.state = LIFE_OVER;
	n->life.deadline_us = UINT64_MAX;
	outbox_log(outbox, LOG_LEVEL_INFO, "stopped: after_s=%llu",
		   (unsigned long long)((n->now_us - n->life.began_us) / 1000000));
	outbox_exit(outbox, EXIT_GOOD);
}

/* What is waited for, and not longer than its time. */
static void end_on(struct node *n, struct outbox *outbox)
{
	bool late = n->now_us >= n->life.end_us;

	if (n->life.state == LIFE_RESTING) {
		rest_on(n, outbox);
		return;
	}
	if (n->life.state == LIFE_HANDING && late) {
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "role could not be kept or handed over in time: another director will "
			   "be elected");
		to_giving_up(n, outbox);
	} else if (n->life.state == LIFE_GIVING_UP && late) {
		to_leaving(n, outbox);
	} else if (n->life.state == LIFE_LEAVING && (late || all_said(n))) {
		over(n, outbox);
		return;
	}
	if (n->life.state >= LIFE_HANDING && n->life.state <= LIFE_LEAVING)
		n->life.deadline_us = n->now_us + LEAVING_LOOK_US;
}

static void given_up(struct node *n, const struct event *e, struct outbox *outbox)
{
	bool own = id_is_none(e->tell.give.node) || id_same(e->tell.give.node, n->identity->id);

	if (n->life.state != LIFE_GIVING_UP || !own)
		return;
	if (e->tell.give.gave == GAVE_VOTE)
		outbox_log(outbox, LOG_LEVEL_INFO, "vote given up: the others decide without it");
	else if (e->tell.give.gave == GAVE_NOT && n->life.ending.leaves)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "left with its vote, which nobody took over in time: keep the data "
			   "directory until `witan director` shows that the others go on");
	to_leaving(n, outbox);
}

bool life_is_mute(const struct node *n)
{
	return n->now_us < n->life.mute_until_us;
}

/* Long enough for the others to find out, and to elect more than once. */
static void fall_mute(struct node *n, struct outbox *outbox)
{
	uint64_t longest_us = (uint64_t)n->config->election_ms * 2 * 1000;

	n->life.mute_until_us = n->now_us + DRILL_ELECTIONS * longest_us;
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "drill: the store falls silent, another is to take over: for_ms=%llu",
		   (unsigned long long)(DRILL_ELECTIONS * longest_us / 1000));
}

static void obey(struct node *n, const struct event *e, struct outbox *outbox)
{
	switch (e->signal) {
	case SIGNAL_STOP:
		life_end(n, &(struct ending){.deadline_us = UINT64_MAX}, outbox);
		break;
	case SIGNAL_RELOAD:
		reload(n, outbox);
		break;
	case SIGNAL_MEMBERS:
		swim_log_members(n->view[VIEW_ALL], n->now_us, outbox);
		if (n->view[VIEW_SCHEDULERS])
			swim_log_members(n->view[VIEW_SCHEDULERS], n->now_us, outbox);
		break;
	}
}

void life_step(struct node *n, const struct event *e, struct outbox *outbox)
{
	if (n->life.state < LIFE_UP && e->kind == EVENT_SIGNAL)
		n->life.unwanted = e->signal == SIGNAL_STOP;
	if (n->life.state == LIFE_NEW) {
		begin(n, outbox);
		return;
	}
	if (e->kind == EVENT_DISK) {
		disk_answered(n, e, outbox);
	} else if (e->kind == EVENT_SIGNAL) {
		obey(n, e, outbox);
	} else if (e->kind == EVENT_TELL) {
		if (e->tell.kind == TELL_JOINED && e->tell.candidate.view == VIEW_ALL)
			joined(n, outbox);
		else if (e->tell.kind == TELL_LEAD)
			led(n, e, outbox);
		else if (e->tell.kind == TELL_MEMBER && e->tell.member.view == VIEW_ALL)
			member_moved(n, e, outbox);
		else if (e->tell.kind == TELL_STOPPED && n->life.state == LIFE_HANDING)
			to_giving_up(n, outbox);
		else if (e->tell.kind == TELL_GIVEN_UP)
			given_up(n, e, outbox);
		else if (e->tell.kind == TELL_MUTE)
			fall_mute(n, outbox);
		else if (e->tell.kind == TELL_OUTLIVED)
			outlived(n, e->tell.outlived.boot, outbox);
	}
	reload_turn(n, outbox);
	end_on(n, outbox);
}

/* --- the role --- */

static bool may_prefer(const struct node *n)
{
	enum role_state s = n->life.role.state;

	return n->config->preferred && n->life.state == LIFE_UP && !n->life.directing &&
	       !id_is_none(n->life.leader) &&
	       (s == ROLE_COUPLED || s == ROLE_SWITCHED_OVER || s == ROLE_FAILED_OVER);
}

/* Asks the director for a clean switch-over to us. It says no while a person wants it otherwise. */
static void prefer(struct node *n, struct outbox *outbox)
{
	const struct facts *f = swim_facts(n->view[VIEW_ALL], n->life.leader);
	struct call call = {.verb = CALL_SWITCH_OVER, .hops = 1};
	struct buffer arguments, body;
	struct pack p;

	if (f == NULL)
		return;
	struct peer to = {.id = f->id, .addr = f->addr};
	buffer_init(&arguments, 256);
	buffer_init(&body, FRAME_MAX);
	pack_init(&p, &arguments);
	pack_array(&p, 4);
	pack_str(&p, id_text(n->identity->id).s);
	pack_bool(&p, true);
	pack_bool(&p, false);
	pack_bool(&p, true);
	must(pack_err(&p) == OK);
	call.arguments = buffer_bytes(&arguments);
	enum err err = call_put(&call, &body);
	must(err == OK);
	outbox_post(outbox, &to, PURPOSE_RPC, FRAME_CALL, 0, buffer_bytes(&body));
	outbox_log(outbox, LOG_LEVEL_INFO, "role asked for: from=%s why=\"preferred\"", f->name);
	buffer_fini(&arguments);
	buffer_fini(&body);
}

static void note_state(struct node *n)
{
	struct event now = node_event(n, EVENT_WAKE);
	enum role_state state = n->life.role.state;

	if (state == n->life.noted)
		return;
	chronicle_note(&n->chronicle, &now, "state", NULL, "from=%s to=%s",
		       role_state_name(n->life.noted), role_state_name(state));
	n->life.noted = state;
}

void life_turn(struct node *n, struct outbox *outbox)
{
	struct role_seen seen = {.now_us = n->now_us};

	if (!n->director)
		return;
	seen.store = store_state(n->store);
	seen.epoch = n->life.epoch;
	seen.director = n->life.leader;
	seen.position = store_figures(n->store).applied;
	seen.map = store_map(n->store);
	seen.why = store_why(n->store);
	role_turn(&n->life.role, &seen, outbox);
	note_state(n);
	if (!may_prefer(n)) {
		n->life.prefer_us = UINT64_MAX;
	} else if (n->life.prefer_us == UINT64_MAX) {
		n->life.prefer_us = n->now_us + PREFER_EVERY_US; /* let it come to rest */
	} else if (n->life.prefer_us <= n->now_us) {
		n->life.prefer_us = n->now_us + PREFER_EVERY_US;
		prefer(n, outbox);
	}
}

uint64_t life_deadline_us(const struct node *n)
{
	uint64_t at = n->life.deadline_us;

	if (n->life.state == LIFE_UP && n->life.sign_us < at)
		at = n->life.sign_us;
	if (!n->director)
		return at;
	if (role_deadline_us(&n->life.role) < at)
		at = role_deadline_us(&n->life.role);
	return n->life.prefer_us < at ? n->life.prefer_us : at;
}
