/* The other nodes, one by one: does it answer, does it talk with our key, do both its views' ports hear us and we theirs. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/doctor/doctor.h"
#include "cli/doctor/hints.h"
#include "cli/doctor/port_check.h"
#include "cli/format/row.h"
#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/proto/node_info.h"

#define OTHERS_MAX   4u /* looked at: what is wrong here shows with the first */
#define CLOCK_MAX_MS 5000

struct other {
	struct addr addr; /* with its port P, once it has said so */
	struct id id;
	char name[NAME_MAX_LEN + 1];
	bool scheduler;
	uint64_t members;
	int64_t ahead_ms; /* its clock before ours */
	struct remote remote;
};

struct others {
	struct other list[OTHERS_MAX];
	uint32_t count; /* that talk with our key */
	uint32_t tried;
};

void doctor_found(struct doctor *d, struct addr a)
{
	for (uint32_t i = 0; i < d->count; i++)
		if (addr_same(d->found[i], a))
			return;
	if (d->count < DOCTOR_FOUND_MAX)
		d->found[d->count++] = a;
}

static int64_t wall_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/* --- one of them --- */

static bool learn(struct doctor *d, struct other *o, const char *check)
{
	struct buffer body;
	char text[ADDR_TEXT_LEN];
	int64_t before_ms = wall_ms();

	buffer_init(&body, FRAME_MAX);
	int code = remote_call(&o->remote, CALL_STATUS, id_none, (struct bytes){0}, DOCTOR_ASK_MS,
			       &body);
	struct bytes status = buffer_bytes(&body);
	int64_t theirs_ms = (int64_t)row_number(status, 0, "clock_ms");
	if (theirs_ms > 0)
		o->ahead_ms = theirs_ms - (before_ms + wall_ms()) / 2;
	if (code == EXIT_GOOD && row_text(status, 0, "address", text, sizeof(text)))
		(void)!addr_parse(text, o->addr.port, &o->addr);
	o->id = row_id(status, 0, "id");
	(void)row_text(status, 0, "name", o->name, sizeof(o->name));
	o->scheduler =
		row_text(status, 0, "role", text, sizeof(text)) && !strcmp(text, "scheduler");
	o->members = row_number(status, 0, "members");
	buffer_fini(&body);
	if (code != EXIT_GOOD)
		finding_bad(&d->findings, check, "There: journalctl -u scheduler -u worker",
			    "it was asked, but: %s", o->remote.why);
	return code == EXIT_GOOD;
}

static bool look_at_view(struct doctor *d, struct other *o, enum view view)
{
	const struct ways_end end = {.ring = &d->ring,
				     .addr = d->ours,
				     .node = d->answers ? &d->client : NULL,
				     .id = d->id};
	struct ways w = ways_try(&end, &o->remote, o->id, o->addr, view);
	char check[NAME_MAX_LEN + ADDR_TEXT_LEN + 2];
	struct reach_text text;
	uint32_t faults = 0;

	snprintf(check, sizeof(check), "%s %s", o->name, addr_text(w.there).s);
	for (; ways_fault(&w, faults, &text); faults++)
		finding_bad(&d->findings, check, text.fix, "%s", text.what);
	if (!w.known)
		finding_unknown(&d->findings, check, "udp: %s", w.why);
	return faults == 0 && w.known;
}

/* Can it connect to our node? It is made to pass on a call that our node refuses. */
static bool look_back(struct doctor *d, struct other *o, const char *check)
{
	char fix[160];
	struct buffer body;

	if (!d->answers || id_is_none(d->id))
		return true;
	buffer_init(&body, FRAME_MAX);
	int code = remote_call(&o->remote, CALL_OUTPUT, d->id, (struct bytes){0}, DOCTOR_ASK_MS,
			       &body);
	buffer_fini(&body);
	if (code != EXIT_NO_DIRECTOR && code != EXIT_TIMEOUT)
		return true;
	snprintf(fix, sizeof(fix), "Here: %s", firewall_open(d->ours.port, "tcp").s);
	finding_bad(&d->findings, check, fix, "tcp from %s to %s is blocked",
		    addr_ip_text(o->addr).s, addr_text(d->ours).s);
	return false;
}

static void look_at_ways(struct doctor *d, struct other *o, const char *check)
{
	bool both = o->scheduler && d->scheduler;

	if (d->unheard) {
		finding_unknown(&d->findings, check, "%s answers, and can not hear our node",
				o->name);
		return;
	}
	bool good = look_back(d, o, check);

	good = look_at_view(d, o, VIEW_ALL) && good;
	if (both)
		good = look_at_view(d, o, VIEW_SCHEDULERS) && good;
	if (good)
		finding_good(&d->findings, check, "%s, tcp and udp both ways, members=%llu",
			     o->name, (unsigned long long)o->members);
}

/* Where no node of ours can say it. */
static void ask_about_cluster(struct doctor *d, struct other *o)
{
	if (d->answers || d->cluster.len > 0)
		return;
	d->members = o->members;
	if (remote_call(&o->remote, CALL_DIRECTOR, id_none, (struct bytes){0}, DOCTOR_ASK_MS,
			&d->cluster) != EXIT_GOOD)
		buffer_clear(&d->cluster);
}

static bool is_known(const struct others *all, const struct doctor *d, const struct other *o)
{
	if (d->answers && id_same(o->id, d->id))
		return true;
	for (uint32_t i = 0; i < all->count; i++)
		if (id_same(all->list[i].id, o->id))
			return true;
	return false;
}

static void look_at(struct doctor *d, struct others *all, struct addr at)
{
	struct other *o = &all->list[all->count];
	struct addr_text text = addr_text(at);
	const char *check = text.s;

	*o = (struct other){.addr = at};
	enum reach reach = remote_open(&o->remote, &d->ring, d->ours, at, DOCTOR_ASK_MS);
	if (reach == REACH_SHUT) {
		finding_bad(&d->findings, check, "There: sudo witan join INVITE",
			    "it listens, but does not know our key: it is of another cluster, or "
			    "the cluster was made anew");
	} else if (reach != REACH_GOOD) {
		struct reach_text why = reach_explain(reach, at);
		finding_bad(&d->findings, check, why.fix, "%s", why.what);
	} else {
		bool told = learn(d, o, check);
		bool known = told && is_known(all, d, o);
		if (told && !known) {
			look_at_ways(d, o, check);
			ask_about_cluster(d, o);
		}
		remote_close(&o->remote);
		all->count += told && !known;
		if (known)
			return;
	}
	all->tried++;
}

/* --- all of them --- */

/* Some that our node knows, for where nobody is to be found: the founder has no seeds. */
static void add_members(struct doctor *d)
{
	static const uint8_t arguments[] = {0x91, VIEW_ALL};
	char text[ADDR_TEXT_LEN], state[32];
	struct bytes sheet;
	struct addr a;

	if (client_call(&d->client, CALL_MEMBERS, id_none, bytes_of(arguments, 2), DOCTOR_ASK_MS,
			&sheet) != EXIT_GOOD)
		return;
	for (uint32_t row = 0;
	     d->count < OTHERS_MAX + 1 && row_text(sheet, row, "address", text, sizeof(text));
	     row++)
		if (row_text(sheet, row, "state", state, sizeof(state)) &&
		    (!strcmp(state, "alive") || !strcmp(state, "suspect")) &&
		    addr_parse(text, 0, &a) == OK) {
			a.port = (uint16_t)(a.port - 2 * VIEW_PORT_STEP);
			if (!addr_same(a, d->ours))
				doctor_found(d, a);
		}
}

/* Ours is wrong when it is as far from each of theirs. */
static void look_at_clock(struct doctor *d, const struct others *all)
{
	const struct other *nearest = &all->list[0];

	for (uint32_t i = 1; i < all->count; i++)
		if (llabs(all->list[i].ahead_ms) < llabs(nearest->ahead_ms))
			nearest = &all->list[i];
	long long ms = nearest->ahead_ms;
	if (llabs(ms) <= CLOCK_MAX_MS)
		finding_good(&d->findings, "clock", "as %s has it", nearest->name);
	else
		finding_bad(&d->findings, "clock", "sudo timedatectl set-ntp true",
			    "%lld s %s that of %s", llabs(ms) / 1000, ms > 0 ? "behind" : "before",
			    nearest->name);
}

static void look_at_join(struct doctor *d, const struct others *all)
{
	char fix[64];

	if (!d->answers || d->members > 1)
		return;
	snprintf(fix, sizeof(fix), "what is wrong above; else journalctl -u %s", d->unit);
	finding_bad(&d->findings, "joined", fix, "the node is alone, though %s is there",
		    all->list[0].name);
}

void doctor_others(struct doctor *d)
{
	struct others *all = calloc(1, sizeof(*all));

	must(all);
	if (d->answers)
		add_members(d);
	for (uint32_t i = 0; i < d->count && all->tried < OTHERS_MAX && all->count < OTHERS_MAX;
	     i++)
		look_at(d, all, d->found[i]);
	if (all->count > 0) {
		look_at_clock(d, all);
		look_at_join(d, all);
	}
	free(all);
}
