/* A worker in a small world: a disk that keeps what was put, a keeper core with children that are not there, and
 * directors played by hand. */
#pragma once

/* Each program uses of it what it needs. */
#pragma GCC diagnostic ignored "-Wunused-function"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <signal.h>

#include "core/base/must.h"
#include "core/proto/rpc.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/shared/proto/messages/worker_protocol.h"
#include "sched/worker/keeper/keeper.h"
#include "sched/worker/worker.h"

#define FILES_MAX 64
#define QUEUE_MAX 256
#define POSTS_MAX 256
#define SECOND    UINT64_C(1000000)
#define LEASE_MS  10000u

struct file {
	char name[FILE_NAME_MAX + 1];
	struct buffer bytes;
};

struct said {
	struct id to;
	uint8_t type;
	uint64_t request;
	struct buffer body;
};

struct world {
	struct worker *worker;
	struct keeper *keeper; /* NULL: dead */
	struct outbox *outbox;
	struct outbox *keeper_outbox;
	uint64_t now_us;
	uint8_t machine_boot;
	struct file file[FILES_MAX];
	uint32_t files;
	struct event queue[QUEUE_MAX];
	struct buffer body[QUEUE_MAX];
	uint32_t first, last;
	bool disk_holds; /* completions wait */
	struct event held[QUEUE_MAX];
	uint32_t held_count;
	struct said post[POSTS_MAX];
	uint32_t posts;
	uint32_t unlinks;
	uint32_t synced;     /* PUTs that were */
	uint64_t serial[16]; /* of the last ATTACH to whom, by the first byte of the id */
	uint32_t keepers;    /* started so far */
	bool keeper_mute;    /* its words wait for nobody: they are dropped */
	uint32_t spawns;
	struct self_test self_test;      /* of the next keeper */
	struct self_test isolation_test; /* likewise */
	uint32_t can_hold;               /* of its keepers: a set of terms */
	uint64_t room;                   /* that the disk has left; 0: not known */
	uint32_t secrets;                /* that the last child was given, in bytes */
	char epoch[32];                  /* that the last child was told */
	char directory[256];             /* that it runs in */
	char emptied[FILE_NAME_MAX + 1]; /* the last directory that was */
	int32_t pid;                     /* of the last child */
	uint8_t begun[256];              /* how often each job's first attempt was started */
	int32_t pids[256];
	bool alive[256];  /* its process is there */
	bool keeper_late; /* its words are on their way */
	struct buffer late[QUEUE_MAX];
	uint32_t lates;
	int signal; /* the last sent to it */
	char log[65536];
	struct hooks_config hooks;
	uint32_t output_keep_s;
	void (*on_fetch)(struct world *w, const struct effect *effect);
	void (*on_spawn)(const struct spawn_request *spawn);
};

static const struct id self = {{9}}, anna = {{1}}, bert = {{2}};
static const struct id store = {{77}}, other_store = {{78}};

/* --- the world's works --- */

static void queue(struct world *w, const struct event *e, struct bytes body)
{
	if (w->keeper_late && e->kind == EVENT_KEEPER) {
		must(w->lates < QUEUE_MAX);
		buffer_init(&w->late[w->lates], FRAME_MAX);
		must(buffer_append(&w->late[w->lates++], body) == OK);
		return;
	}
	uint32_t i = w->last++ % QUEUE_MAX;

	must(w->last - w->first < QUEUE_MAX);
	w->queue[i] = *e;
	buffer_init(&w->body[i], FRAME_MAX);
	must(buffer_append(&w->body[i], body) == OK);
}

static struct file *file_find(struct world *w, const char *name)
{
	for (uint32_t i = 0; i < w->files; i++)
		if (strcmp(w->file[i].name, name) == 0)
			return &w->file[i];
	return NULL;
}

static struct file *file_make(struct world *w, const char *name)
{
	struct file *f = file_find(w, name);

	if (f == NULL) {
		must(w->files < FILES_MAX);
		f = &w->file[w->files++];
		snprintf(f->name, sizeof(f->name), "%s", name);
		buffer_init(&f->bytes, FRAME_MAX);
	}
	return f;
}

static void file_drop(struct world *w, const char *name)
{
	size_t len = strlen(name);

	for (uint32_t i = 0; i < w->files; i++)
		if (strncmp(w->file[i].name, name, len) == 0) {
			buffer_fini(&w->file[i].bytes);
			w->file[i] = w->file[--w->files];
			i--;
		}
}

static enum err disk_read(void *with, const char *name, struct buffer *out)
{
	struct file *f = file_find(with, name);

	return f == NULL ? ERR_NOT_FOUND : buffer_append(out, buffer_bytes(&f->bytes));
}

static enum err disk_list(void *with, const char *directory,
			  void (*each)(void *with, const char *name), void *to)
{
	struct world *w = with;
	char seen[FILE_NAME_MAX + 1] = "", name[FILE_NAME_MAX + 1];

	must(strcmp(directory, "spool") == 0 || strcmp(directory, "hooks") == 0);
	for (uint32_t i = 0; i < w->files; i++) {
		if (strncmp(w->file[i].name, directory, strlen(directory)) != 0)
			continue;
		snprintf(name, sizeof(name), "%s", w->file[i].name + strlen("spool/"));
		name[strcspn(name, "/")] = '\0';
		if (strcmp(seen, name) == 0)
			continue;
		memcpy(seen, name, sizeof(seen));
		bool before = false;
		for (uint32_t j = 0; j < i; j++)
			before |= strncmp(w->file[j].name + 6, name, strlen(name)) == 0;
		if (!before)
			each(to, name);
	}
	return OK;
}

static void keeper_gets(struct world *w, const struct event *e);

/* The directory that steps share: it is there when a file is in it. False when a step was to find it. */
static bool make_home(struct world *w, bool goes_on)
{
	char name[FILE_NAME_MAX + 1];

	snprintf(name, sizeof(name), "%.140s/made", strstr(w->directory, "spool/"));
	if (goes_on && file_find(w, name) == NULL)
		return false;
	file_make(w, name);
	return true;
}

static void keeper_does(struct world *w)
{
	struct event back[16];
	uint32_t count = 0;

	for (size_t i = 0; i < outbox_count(w->keeper_outbox); i++) {
		const struct effect *f = outbox_at(w->keeper_outbox, i);

		must(count < 16);
		if (f->kind == EFFECT_AGENT && w->keeper_mute) {
			continue;
		} else if (f->kind == EFFECT_AGENT) {
			queue(w, &(struct event){.kind = EVENT_KEEPER, .keeper.up = true},
			      f->send.body);
		} else if (f->kind == EFFECT_SPAWN) {
			snprintf(w->directory, sizeof(w->directory), "%s", f->spawn.directory);
			if (f->spawn.create_workdir && !strstr(w->directory, "/work") &&
			    !make_home(w, f->spawn.require_workdir)) {
				back[count++] =
					(struct event){.kind = EVENT_SPAWNED,
						       .spawned = {.token = f->spawn.token,
								   .err = ERR_IO,
								   .workdir_missing = true}};
				continue;
			}
			w->spawns++;
			if (w->on_spawn)
				w->on_spawn(&f->spawn);
			if (f->spawn.joins_attempt)
				continue; /* the keeper expects no answer */
			w->secrets = (uint32_t)f->spawn.secrets.len;
			for (const char *const *v = f->spawn.env; *v; v++)
				if (!strncmp(*v, "WITAN_EPOCH=", 12))
					snprintf(w->epoch, sizeof(w->epoch), "%s", *v + 12);
			w->pid++;
			for (const char *const *v = f->spawn.env; *v; v++) {
				unsigned n;

				if (sscanf(*v, "WITAN_JOB=c8%2x", &n) == 1) {
					w->begun[n]++;
					w->pids[n] = w->pid;
					w->alive[n] = true;
				}
			}
			back[count++] =
				(struct event){.kind = EVENT_SPAWNED,
					       .spawned = {.token = f->spawn.token, .pid = w->pid}};
		} else if (f->kind == EFFECT_KILL) {
			w->signal = f->kill.signal;
			back[count++] = (struct event){
				.kind = EVENT_EXITED,
				.exited = {.pid = f->kill.pid, .status = f->kill.signal}};
		}
	}
	outbox_clear(w->keeper_outbox);
	for (uint32_t i = 0; i < count; i++)
		keeper_gets(w, &back[i]);
}

static void keeper_gets(struct world *w, const struct event *e)
{
	struct event now = *e;

	now.now_us = w->now_us;
	now.wall_us = w->now_us;
	for (int n = 0; n < 256 && e->kind == EVENT_EXITED; n++)
		w->alive[n] = w->alive[n] && w->pids[n] != e->exited.pid;
	keeper_step(w->keeper, &now, w->keeper_outbox);
	keeper_does(w);
}

static void to_keeper(struct world *w, struct bytes body)
{
	struct event e = {.kind = EVENT_AGENT};

	if (body.len == 0) {                                /* it is let go */
		must(keeper_attempt_count(w->keeper) == 0); /* so it ends */
		keeper_close(w->keeper);
		w->keeper = NULL;
		return;
	}
	if (w->keeper == NULL) {
		w->keepers++;
		w->keeper =
			keeper_open(&(struct keeper_config){.now_us = w->now_us,
							    .cgroup = "",
							    .capabilities = w->can_hold,
							    .self_test = w->self_test,
							    .isolation_test = w->isolation_test});
		e.agent.up = true;
		keeper_gets(w, &e);
	}
	e.agent.up = true;
	e.agent.body = body;
	keeper_gets(w, &e);
}

static void complete(struct world *w, uint64_t token)
{
	struct event e = {.kind = EVENT_DISK, .disk.token = token};

	if (token == 0)
		return;
	if (w->disk_holds)
		w->held[w->held_count++] = e;
	else
		queue(w, &e, BYTES(""));
}

static void read_for(struct world *w, const struct effect *f)
{
	struct file *file = file_find(w, f->disk.file);
	struct event e = {.kind = EVENT_READ, .read.token = f->disk.token};
	struct bytes all = file == NULL ? BYTES("") : buffer_bytes(&file->bytes);
	size_t at = f->disk.offset < all.len ? (size_t)f->disk.offset : all.len;
	size_t len = all.len - at < f->disk.len ? all.len - at : f->disk.len;

	e.read.err = file == NULL ? ERR_NOT_FOUND : OK;
	e.read.free_bytes = f->disk.len == 0 ? w->room : 0;
	queue(w, &e, len > 0 ? bytes_of(all.data + at, len) : BYTES(""));
}

static void note_serial(struct world *w, const struct said *s)
{
	struct attach_request a;

	if (s->type != FRAME_ATTACH)
		return;
	must(attach_request_decode(buffer_bytes(&s->body), &a) == OK);
	w->serial[s->to.b[0]] = a.serial;
}

/* What was longer keeps its end. */
static void write_over(struct file *file, const struct effect *f)
{
	size_t len = f->disk.body.len, more = len > file->bytes.len ? len - file->bytes.len : 0;

	must(f->disk.offset == 0);
	must(buffer_reserve(&file->bytes, more) != NULL);
	file->bytes.len += more;
	memcpy(file->bytes.data, f->disk.body.data, len);
}

static void worker_does(struct world *w)
{
	for (size_t i = 0; i < outbox_count(w->outbox); i++) {
		const struct effect *f = outbox_at(w->outbox, i);

		if (f->kind == EFFECT_FRAME) {
			must(w->posts < POSTS_MAX);
			struct said *s = &w->post[w->posts++];
			*s = (struct said){.to = f->frame.peer.id,
					   .type = f->frame.type,
					   .request = f->frame.request_id};
			buffer_init(&s->body, FRAME_MAX);
			must(buffer_append(&s->body, f->frame.body) == OK);
			note_serial(w, s);
		} else if (f->kind == EFFECT_PUT) {
			struct file *file = file_make(w, f->disk.file);
			buffer_clear(&file->bytes);
			must(buffer_append(&file->bytes, f->disk.body) == OK);
			w->synced += !f->disk.lazy;
			complete(w, f->disk.token);
		} else if (f->kind == EFFECT_APPEND) {
			write_over(file_make(w, f->disk.file), f);
		} else if (f->kind == EFFECT_SYNC) {
			complete(w, f->disk.token);
		} else if (f->kind == EFFECT_CLEAR_DIR) {
			snprintf(w->emptied, sizeof(w->emptied), "%s", f->disk.file);
		} else if (f->kind == EFFECT_REMOVE) {
			file_drop(w, f->disk.file);
			complete(w, f->disk.token);
		} else if (f->kind == EFFECT_CLOSE_LINK) {
			w->unlinks++;
		} else if (f->kind == EFFECT_READ) {
			read_for(w, f);
		} else if (f->kind == EFFECT_KEEPER) {
			to_keeper(w, f->send.body);
		} else if (f->kind == EFFECT_FETCH && w->on_fetch != NULL) {
			w->on_fetch(w, f);
		} else if (f->kind == EFFECT_LOG) {
			size_t used = strlen(w->log);
			snprintf(w->log + used, sizeof(w->log) - used, "%s\n", f->log.text);
		}
	}
	outbox_clear(w->outbox);
}

static void step(struct world *w, const struct event *e)
{
	struct event now = *e;

	now.now_us = w->now_us;
	now.wall_us = w->now_us;
	worker_step(w->worker, &now, w->outbox);
	worker_does(w);
}

/* All that follows from what has happened. */
static void settle(struct world *w)
{
	while (w->first != w->last) {
		uint32_t i = w->first++ % QUEUE_MAX;
		struct event e = w->queue[i];
		struct buffer body = w->body[i];

		if (e.kind == EVENT_KEEPER)
			e.keeper.body = buffer_bytes(&body);
		if (e.kind == EVENT_READ)
			e.read.body = buffer_bytes(&body);
		step(w, &e);
		buffer_fini(&body);
	}
}

static void forget_late(struct world *w)
{
	while (w->lates > 0)
		buffer_fini(&w->late[--w->lates]);
	w->keeper_late = false;
}

static void release_keeper(struct world *w)
{
	w->keeper_late = false;
	for (uint32_t i = 0; i < w->lates; i++)
		queue(w, &(struct event){.kind = EVENT_KEEPER, .keeper.up = true},
		      buffer_bytes(&w->late[i]));
	forget_late(w);
	settle(w);
}

static void release_disk(struct world *w)
{
	w->disk_holds = false;
	for (uint32_t i = 0; i < w->held_count; i++)
		queue(w, &w->held[i], BYTES(""));
	w->held_count = 0;
	settle(w);
}

/* Time goes on to `until`, with every wake-up on the way. */
static void pass(struct world *w, uint64_t us)
{
	uint64_t until = w->now_us + us;

	for (uint32_t i = 0; i < 10000; i++) {
		uint64_t due = worker_deadline_us(w->worker);
		uint64_t keeper = w->keeper == NULL ? UINT64_MAX : keeper_deadline_us(w->keeper);

		if (keeper < due)
			due = keeper;
		if (due > until)
			break;
		if (due > w->now_us)
			w->now_us = due;
		if (w->keeper != NULL)
			keeper_gets(w, &(struct event){.kind = EVENT_WAKE});
		step(w, &(struct event){.kind = EVENT_WAKE});
		settle(w);
	}
	must(worker_deadline_us(w->worker) > w->now_us);
	w->now_us = until;
}

static void begin(struct world *w)
{
	struct worker_config c = {.self = self,
				  .boot = 1,
				  .seed = 3,
				  .accepting = true,
				  .slots = 2,
				  .lease_ms = LEASE_MS,
				  .kill_after_ms = 1000,
				  .hooks = w->hooks,
				  .output_keep_s = w->output_keep_s,
				  .data_dir = "/data"};
	struct disk_reader disk = {.self = w, .read = disk_read, .list = disk_list};
	char why[200];

	memset(c.machine_boot, w->machine_boot, sizeof(c.machine_boot));
	w->worker = worker_open(&c, &disk, w->now_us, why);
	must(w->worker != NULL);
}

static struct world *world_make(void)
{
	struct world *w = calloc(1, sizeof(*w));

	must(w != NULL);
	w->now_us = 100 * SECOND;
	w->pid = 100;
	w->can_hold = EXEC_CAP_MEMORY | EXEC_CAP_SECRETS;
	w->outbox = outbox_open();
	w->keeper_outbox = outbox_open();
	begin(w);
	return w;
}

static void forget_posts(struct world *w)
{
	while (w->posts > 0)
		buffer_fini(&w->post[--w->posts].body);
}

static void world_end(struct world *w)
{
	forget_posts(w);
	forget_late(w);
	for (; w->first != w->last; w->first++)
		buffer_fini(&w->body[w->first % QUEUE_MAX]);
	while (w->files > 0)
		buffer_fini(&w->file[--w->files].bytes);
	worker_close(w->worker);
	keeper_close(w->keeper);
	outbox_close(w->outbox);
	outbox_close(w->keeper_outbox);
	free(w);
}

/* The agent dies and comes again; what it had asked of the disk is done. */
static void restart(struct world *w)
{
	struct event gone = {.kind = EVENT_AGENT};

	worker_close(w->worker);
	forget_late(w);
	for (; w->first != w->last; w->first++)
		buffer_fini(&w->body[w->first % QUEUE_MAX]);
	w->held_count = 0;
	if (w->keeper != NULL)
		keeper_gets(w, &gone);
	w->now_us += SECOND;
	begin(w);
	if (w->keeper != NULL) {
		gone.agent.up = true;
		keeper_gets(w, &gone);
	}
}

static void keeper_dies(struct world *w)
{
	forget_late(w);
	memset(w->alive, 0, sizeof(w->alive));
	keeper_close(w->keeper);
	w->keeper = NULL;
	step(w, &(struct event){.kind = EVENT_KEEPER});
	settle(w);
}

/* --- what directors say --- */

static struct fence fence_of(uint64_t term)
{
	return (struct fence){.store = store, .epoch = {.generation = 1, .term = term}};
}

static void meet(struct world *w, struct id who, const char *name)
{
	struct node_info f = {
		.id = who, .roles = ROLE_SCHEDULER, .addr = addr_v4(10, 0, 0, who.b[0], 81)};
	struct event e = {
		.kind = EVENT_NOTIFICATION,
		.notification = {.kind = NOTIFY_MEMBER,
				 .member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &f}}};

	snprintf(f.name, sizeof(f.name), "%s", name);
	step(w, &e);
	settle(w);
}

static void frame(struct world *w, struct id from, uint8_t type, struct buffer *body)
{
	step(w, &(struct event){.kind = EVENT_FRAME,
				.frame = {.peer = {.id = from, .link = from.b[0]},
					  .purpose = PURPOSE_RPC,
					  .type = type,
					  .request_id = 5,
					  .body = buffer_bytes(body)}});
	buffer_fini(body);
	settle(w);
}

#define SAY(w, from, type, put, ...)                                                               \
	do {                                                                                       \
		struct buffer body_;                                                               \
		buffer_init(&body_, FRAME_MAX);                                                    \
		must(put(__VA_ARGS__, &body_) == OK);                                              \
		frame(w, from, type, &body_);                                                      \
	} while (0)

static void say_attached(struct world *w, struct id from, uint64_t term)
{
	SAY(w, from, FRAME_ATTACH_RESPONSE, attach_response_encode,
	    &(struct attach_response){.fence = fence_of(term),
				      .serial = w->serial[from.b[0]],
				      .accepted = true,
				      .registered = true,
				      .lease_ms = LEASE_MS});
}

static const struct said *last_post(struct world *w, uint8_t type)
{
	for (uint32_t i = w->posts; i > 0; i--)
		if (w->post[i - 1].type == type)
			return &w->post[i - 1];
	return NULL;
}

static uint32_t count_posts(struct world *w, uint8_t type)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < w->posts; i++)
		count += w->post[i].type == type;
	return count;
}

static void say_lease(struct world *w, struct id from, uint64_t term)
{
	struct lease_request ask;
	const struct said *s = last_post(w, FRAME_LEASE_REQUEST);

	must(s != NULL);
	must(lease_request_decode(buffer_bytes(&s->body), &ask) == OK);
	SAY(w, from, FRAME_LEASE_GRANT, lease_grant_encode,
	    &(struct lease_grant){
		    .fence = fence_of(term), .sent_us = ask.sent_us, .lease_ms = LEASE_MS});
}

static struct attempt job(uint8_t number)
{
	return (struct attempt){.job = {{200, number}}, .number = 1};
}

static void say_order(struct world *w, struct id from, uint64_t term, uint8_t number)
{
	SAY(w, from, FRAME_ASSIGNMENT, assignment_encode,
	    &(struct assignment){.fence = fence_of(term),
				 .serial = w->serial[from.b[0]],
				 .attempt = job(number),
				 .command = BYTES("\x91\xa4true"),
				 .env = BYTES("\x91\xa3"
					      "A=1")});
}

static void say_end(struct world *w, struct id from, uint64_t term, uint8_t number)
{
	SAY(w, from, FRAME_KILL, kill_request_encode,
	    &(struct kill_request){
		    .fence = fence_of(term), .attempt = job(number), .reason = "cancelled"});
}

static void say_reported(struct world *w, struct id from, uint64_t term, uint8_t number)
{
	SAY(w, from, FRAME_REPORT_ACK, report_ack_encode,
	    &(struct report_ack){.fence = fence_of(term), .attempt = job(number)});
}

static void say_direct(struct world *w, struct id from, uint64_t term)
{
	SAY(w, from, FRAME_ANNOUNCE, director_announce_encode,
	    &(struct director_announce){.fence = fence_of(term)});
}

static struct attach_request last_attach(struct world *w)
{
	struct attach_request a;
	const struct said *s = last_post(w, FRAME_ATTACH);

	must(s != NULL);
	must(attach_request_decode(buffer_bytes(&s->body), &a) == OK);
	return a;
}

/* The last report of a job; kind -1: none. */
static int reported_kind(struct world *w, uint8_t number, struct attempt_report *out)
{
	for (uint32_t i = w->posts; i > 0; i--) {
		const struct said *s = &w->post[i - 1];

		if (s->type == FRAME_REPORT &&
		    attempt_report_decode(buffer_bytes(&s->body), out) == OK &&
		    attempt_equal(out->attempt, job(number)))
			return (int)out->kind;
	}
	return -1;
}

static void child_exits(struct world *w, int32_t pid, int code)
{
	keeper_gets(w, &(struct event){.kind = EVENT_EXITED,
				       .exited = {.pid = pid, .status = code << 8, .out_size = 3}});
	settle(w);
}

/* The last child wrote; its keeper has looked. */
static void child_writes(struct world *w, const char *file, struct bytes more)
{
	struct buffer *all = &file_make(w, file)->bytes;

	must(buffer_append(all, more) == OK);
	keeper_gets(w, &(struct event){.kind = EVENT_CHILD_OUTPUT,
				       .exited = {.pid = w->pid, .out_size = all->len}});
	settle(w);
}

/* Anna directs in epoch `term`, and the lease runs. */
static void join(struct world *w, uint64_t term)
{
	meet(w, anna, "anna");
	pass(w, SECOND);
	say_attached(w, anna, term);
	say_lease(w, anna, term);
}

/* --- tests --- */
