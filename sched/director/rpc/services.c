/* The director and the services that it keeps: put, shown, removed, run. What a service's file says is checked when it is
 * put, and once more with what is set when it runs. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/listing.h"
#include "sched/director/control/internal.h"
#include "sched/job/job_file.h"
#include "sched/job/service.h"

static const char *const service_names[] = {"NAME", "PARAMETERS", "STEPS", "PUT", "UID", NULL};

static bool find(const struct director *d, const char *name, struct service *out)
{
	struct state_key key = state_key_named(STATE_SERVICE, name);
	struct bytes row;

	return kv_get(d->map, state_key_bytes(&key), &row) == OK && service_get(row, out) == OK;
}

static uint32_t count(const struct director *d)
{
	struct bytes key = BYTES("service/"), value, name;
	uint32_t n = 0;

	while (kv_next(d->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_SERVICE)
		n++;
	return n;
}

/* A sentence with the exit code when this user may not put or remove it now. */
static const char *denial(const struct director *d, const char *name, uint32_t uid, uint8_t *code)
{
	struct service old;
	bool is_there = find(d, name, &old);

	*code = EXIT_NO_DIRECTOR;
	if (d->level.state < LEVEL_SERVICES)
		return "not every scheduler knows services yet: upgrade the others, then ask again";
	if (role_refusal(d))
		return role_refusal(d);
	if (!is_there && kv_size(d->map) >= d->config.state_max)
		return "the state is full: try again in 60 s";
	*code = EXIT_DENIED;
	if (is_there && uid != 0 && uid != old.uid)
		return "it belongs to another user: only that one and root may change it";
	*code = EXIT_OTHER;
	if (!is_there && count(d) >= SERVICES_MAX)
		return "there are too many services: remove one first";
	return NULL;
}

static struct flight *promise_good(struct director *d, const struct reply *to)
{
	struct flight *flight = flights_open(&d->flights);

	flight_promise(flight, &(struct promise){.kind = PROMISE_GOOD, .to = *to});
	return flight;
}

static void put(struct director *d, const struct call *c, const struct service_ask *ask,
		const struct reply *to, struct outbox *o)
{
	struct service service = {.uid = c->uid, .put_us = director_stamp(d), .text = ask->text};
	struct job_reading how = {.path = ask->name, .check = true};
	struct state_key key = state_key_named(STATE_SERVICE, ask->name);
	char why[RUNS_WHY_MAX];
	struct flight *flight;
	const char *refusal;
	struct job_file f;
	uint8_t code;
	enum err err;

	if (job_file_read(ask->text, &how, &f, why) != OK) {
		call_refuse(d, to, EXIT_USAGE, why, o);
		return;
	}
	if (!calendar_runs(d, ask->name, ask->text, why)) {
		job_file_fini(&f);
		call_refuse(d, to, EXIT_OTHER, why, o);
		return;
	}
	refusal = jobs_refusal(d, &f.submit.task, &code);
	if (!refusal && f.submit.task.user[0] && c->uid != 0) {
		refusal = "only root may choose the user that a job runs as";
		code = EXIT_DENIED;
	}
	job_file_fini(&f);
	if (refusal) {
		call_refuse(d, to, code, refusal, o);
		return;
	}
	flight = promise_good(d, to);
	buffer_clear(&d->record);
	err = service_put(&service, &d->record);
	must(err == OK);
	flight_put(&d->flights, flight, state_key_bytes(&key), buffer_bytes(&d->record));
	role_put_audit(d, flight, c->uid, to->peer.id, "service put", ask->name);
}

static void drop(struct director *d, const struct call *c, const char *name, const struct reply *to,
		 struct outbox *o)
{
	struct state_key key = state_key_named(STATE_SERVICE, name);
	const char *user = calendar_user(d, name);
	char why[NAME_MAX_LEN + 64];
	struct flight *flight;

	if (user) {
		snprintf(why, sizeof(why), "%s in the calendar runs it: remove that first", user);
		call_refuse(d, to, EXIT_OTHER, why, o);
		return;
	}
	flight = promise_good(d, to);
	flight_drop(&d->flights, flight, state_key_bytes(&key));
	role_put_audit(d, flight, c->uid, to->peer.id, "service remove", name);
}

static void answer_none(struct director *d, const char *name, const struct reply *to,
			struct outbox *o)
{
	char why[NAME_MAX_LEN + 64];

	snprintf(why, sizeof(why), "no service %s: see `witan service list`", name);
	call_refuse(d, to, EXIT_OTHER, why, o);
}

static void change(struct director *d, const struct call *c, const struct reply *to,
		   struct outbox *o)
{
	struct service_ask ask;
	struct service old;
	const char *why;
	uint8_t code;

	if (service_ask_get(c->arguments, &ask) != OK) {
		call_refuse(
			d, to, EXIT_USAGE,
			"a service has a name of letters, digits and . _ -, and a job file of at "
			"most 64 KiB",
			o);
		return;
	}
	why = denial(d, ask.name, c->uid, &code);
	if (why)
		call_refuse(d, to, code, why, o);
	else if (c->verb == CALL_SERVICE_PUT)
		put(d, c, &ask, to, o);
	else if (find(d, ask.name, &old))
		drop(d, c, ask.name, to, o);
	else
		answer_none(d, ask.name, to, o);
}

/* The row itself. */
static void show(struct director *d, const struct call *c, const struct reply *to, struct outbox *o)
{
	struct service_ask ask;
	struct state_key key;
	struct bytes row;

	if (service_ask_get(c->arguments, &ask) != OK) {
		call_refuse(d, to, EXIT_USAGE, "the question can not be read", o);
		return;
	}
	key = state_key_named(STATE_SERVICE, ask.name);
	if (kv_get(d->map, state_key_bytes(&key), &row) == OK)
		call_answer(o, to, EXIT_GOOD, row, "");
	else
		answer_none(d, ask.name, to, o);
}

static void sheet_row(struct sheet *s, struct bytes name, const struct service *service)
{
	char why[JOB_FILE_WHY_MAX], text[512] = "";
	struct job_reading how = {.path = "", .check = true};
	struct job_file f;
	size_t at = 0;

	sheet_format(s, "%.*s", (int)name.len, (const char *)name.at);
	if (job_file_read(service->text, &how, &f, why) != OK) {
		sheet_format(s, "can not be read%.200s", why); /* a later version's */
		sheet_nil(s);
	} else {
		for (uint32_t i = 0; i < f.parameters.count && at < sizeof(text); i++)
			at += (size_t)snprintf(text + at, sizeof(text) - at, "%s%s", i ? " " : "",
					       f.parameters.at[i].name);
		sheet_text(s, text);
		sheet_u64(s, task_steps(&f.submit.task));
		job_file_fini(&f);
	}
	sheet_text(s, text_time(service->put_us).s);
	sheet_u64(s, service->uid);
}

static void list(struct director *d, const struct reply *to, struct outbox *o)
{
	struct bytes key = BYTES("service/"), value, name;
	struct service service;
	struct sheet s;

	sheet_init(&s, service_names, FRAME_MAX / 2);
	while (kv_next(d->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_SERVICE)
		if (service_get(value, &service) == OK)
			sheet_row(&s, name, &service);
	buffer_clear(&d->body);
	if (sheet_put(&s, &d->body) == OK)
		call_answer(o, to, EXIT_GOOD, buffer_bytes(&d->body), "");
	else
		call_refuse(d, to, EXIT_OTHER, "the table is too large", o);
	sheet_fini(&s);
}

enum err service_job(const struct director *d, const char *name, struct job_reading *how,
		     struct job_file *out, uint32_t *uid, char why[JOB_FILE_WHY_MAX])
{
	struct service service;
	struct task *task;

	if (!find(d, name, &service)) {
		snprintf(why, JOB_FILE_WHY_MAX, "no service %s: see `witan service list`", name);
		return ERR_NOT_FOUND;
	}
	how->path = name;
	if (job_file_read(service.text, how, out, why) != OK)
		return ERR_USAGE;
	*uid = service.uid;
	task = &out->submit.task;
	memcpy(task->service, name, strlen(name) + 1);
	if (!task->name[0])
		memcpy(task->name, name, strlen(name) + 1);
	return OK;
}

/* Of the call without its key: each command makes its own, but the file's may name the job. */
static uint64_t digest_of(struct director *d, struct service_submit s, uint32_t uid)
{
	enum err err;

	s.key[0] = '\0';
	buffer_clear(&d->body);
	err = service_submit_put(&s, &d->body);
	must(err == OK);
	return submit_digest(buffer_bytes(&d->body), uid);
}

static void submit(struct director *d, const struct call *c, const struct reply *to,
		   struct outbox *o)
{
	struct asker by = {.uid = c->uid, .to = *to};
	struct job_reading how = {0};
	char why[JOB_FILE_WHY_MAX];
	struct service_submit s;
	struct job_file f;
	uint64_t made_us;

	if (service_submit_get(c->arguments, &s) != OK) {
		call_refuse(d, to, EXIT_USAGE, "the question can not be read", o);
		return;
	}
	how.settings = s.settings;
	if (service_job(d, s.name, &how, &f, &by.owner, why) != OK) {
		call_refuse(d, to, EXIT_USAGE, why, o);
		return;
	}
	/* A person's key wins; then the file's, which says which runs are one; then the one the command made for its repeats. */
	if (!f.submit.key[0] || (s.key[0] && !job_key_time(s.key, &made_us)))
		memcpy(f.submit.key, s.key, sizeof(s.key));
	if (s.not_before_us)
		f.submit.task.not_before_us = s.not_before_us;
	by.digest = digest_of(d, s, c->uid);
	call_submit(d, &f.submit, &by, o);
	job_file_fini(&f);
}

void service_call(struct director *d, const struct call *c, const struct reply *to,
		  struct outbox *o)
{
	switch (c->verb) {
	case CALL_SERVICE_PUT:
	case CALL_SERVICE_REMOVE:
		change(d, c, to, o);
		break;
	case CALL_SERVICES:
		list(d, to, o);
		break;
	case CALL_SERVICE:
		show(d, c, to, o);
		break;
	case CALL_SERVICE_SUBMIT:
		submit(d, c, to, o);
		break;
	default:
		never("a call that is no service's");
	}
}
