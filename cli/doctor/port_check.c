#include "cli/doctor/port_check.h"

#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "core/base/must.h"
#include "net/os/sockaddr.h"
#include "net/rpc/udp_check.h"
#include "net/transport/seal.h"

#define ASK_MS   4000 /* for one answer, or one connection: a handshake has 3 s */
#define FIRST_MS 500  /* the other's alone */
#define EVERY_MS 200
#define WORDS    4 /* of ours */

/* A node of a version without knocks refuses the call as unreadable. */
static bool read_heard(int code, struct bytes body, const char *who, const char *why,
		       struct ways *w)
{
	bool heard = false;

	if (code == EXIT_GOOD && knock_heard(body, &heard) == OK)
		return heard;
	w->known = false;
	if (!w->why[0])
		snprintf(w->why, sizeof(w->why), "%s can not tell: %.100s", who,
			 code == EXIT_USAGE ? "it is of an older version" : why);
	return false;
}

static bool answer_there(struct remote *r, struct ways *w)
{
	struct buffer body;

	buffer_init(&body, 128);
	int code = remote_answer(r, ASK_MS, &body);
	bool heard = read_heard(code, buffer_bytes(&body), "the node there", r->why, w);
	buffer_fini(&body);
	return heard;
}

/* In the place of a node that does not run. */
struct stand_in {
	int fd;
	enum view view;
	struct addr there;
	struct id id;
	struct seal seal;
};

static void stand_in_close(struct stand_in *s)
{
	if (s->fd >= 0)
		close(s->fd);
	seal_fini(&s->seal);
	free(s);
}

static void say_empty(struct stand_in *s)
{
	union sockaddr_any to;
	socklen_t len = sockaddr_put(s->there, &to);
	struct buffer out;

	buffer_init(&out, PACKET_MAX);
	enum err err = seal_put(&s->seal, s->view, (struct bytes){0}, &out);
	must(err == OK);
	(void)!sendto(s->fd, out.at, out.len, MSG_DONTWAIT, &to.any, len);
	buffer_fini(&out);
}

static bool hear_one(struct stand_in *s)
{
	uint8_t room[PACKET_MAX + 1];
	struct sealed sealed;
	ssize_t n = recv(s->fd, room, sizeof(room), MSG_DONTWAIT);

	return n > 0 && seal_open(&s->seal, s->view, bytes_of(room, (size_t)n), &sealed) == OK &&
	       id_same(sealed.sender, s->id);
}

/* What comes before we have said a word comes through; what comes later may be taken for an answer. */
static bool listen_first(struct stand_in *s)
{
	int64_t until = steady_ms() + FIRST_MS, left;
	bool heard = false;

	while ((left = until - steady_ms()) > 0) {
		struct pollfd p = {.fd = s->fd, .events = POLLIN};
		if (poll(&p, 1, (int)left) > 0)
			heard = hear_one(s) || heard;
	}
	return heard;
}

static struct stand_in *stand_in_open(const struct ways_end *end, const struct ways *w,
				      struct id us, struct id them, enum view view)
{
	struct stand_in *s = calloc(1, sizeof(*s));
	union sockaddr_any any;
	uint8_t random[32];

	must(s);
	s->view = view;
	s->there = w->there;
	s->id = them;
	randombytes_buf(random, sizeof(random));
	seal_init(&s->seal, end->ring, us, 1, random);
	socklen_t len = sockaddr_put(w->here, &any);
	s->fd = socket(any.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (s->fd >= 0 && bind(s->fd, &any.any, len) == 0)
		return s;
	stand_in_close(s);
	return NULL;
}

/* The other one begins: a firewall that lets only answers in would be opened by our own word. */
static void knock_by_us(const struct ways_end *end, struct remote *r, struct id id, enum view view,
			struct bytes theirs, struct ways *w)
{
	struct stand_in *s = stand_in_open(end, w, r->identity.id, id, view);

	if (!s) {
		w->known = false;
		snprintf(w->why, sizeof(w->why), "our port %u can not be opened", w->here.port);
		return;
	}
	if (remote_ask(r, CALL_KNOCK, id_none, theirs)) {
		w->from = listen_first(s);
		for (int i = 0; i < WORDS; i++) {
			say_empty(s);
			poll(NULL, 0, EVERY_MS);
		}
	}
	w->to = answer_there(r, w);
	stand_in_close(s);
}

static void knock_by_node(const struct ways_end *end, struct remote *r, struct id id,
			  enum view view, struct bytes theirs, struct ways *w)
{
	struct buffer ours;
	struct bytes body = {0};

	buffer_init(&ours, 128);
	enum err err = knock_put(view, id, w->there, &ours);
	must(err == OK);
	(void)!remote_ask(r, CALL_KNOCK, id_none, theirs); /* else there is no answer */
	int code = client_call(end->node, CALL_KNOCK, id_none, buffer_bytes(&ours), ASK_MS, &body);
	w->from = read_heard(code, body, "the node here", end->node->why, w);
	w->to = answer_there(r, w);
	buffer_fini(&ours);
}

struct ways ways_try(const struct ways_end *end, struct remote *r, struct id id, struct addr there,
		     enum view view)
{
	const uint32_t step = (view + 1u) * VIEW_PORT_STEP;
	struct ways w = {
		.here = addr_with_port(end->addr, (uint16_t)(end->addr.port + step)),
		.there = addr_with_port(there, (uint16_t)(there.port + step)),
		.known = true,
	};
	struct buffer theirs;

	w.tcp = remote_try(w.there, ASK_MS);
	buffer_init(&theirs, 128);
	enum err err = knock_put(view, end->node ? end->id : r->identity.id, w.here, &theirs);
	must(err == OK);
	if (end->node)
		knock_by_node(end, r, id, view, buffer_bytes(&theirs), &w);
	else
		knock_by_us(end, r, id, view, buffer_bytes(&theirs), &w);
	buffer_fini(&theirs);
	return w;
}

static struct reach_text blocked(struct addr from, struct addr to, const char *where)
{
	struct reach_text t;

	snprintf(t.what, sizeof(t.what), "udp from %s to %s is blocked", addr_ip_text(from).s,
		 addr_text(to).s);
	snprintf(t.fix, sizeof(t.fix), "%s: %s", where, firewall_open(to.port, "udp").s);
	return t;
}

bool ways_fault(const struct ways *w, uint32_t i, struct reach_text *out)
{
	if (w->tcp != REACH_GOOD && i-- == 0)
		*out = reach_explain(w->tcp, w->there);
	else if (w->known && !w->to && i-- == 0)
		*out = blocked(w->here, w->there, "There");
	else if (w->known && !w->from && i-- == 0)
		*out = blocked(w->there, w->here, "Here");
	else
		return false;
	return true;
}
