/* Construction and classification of state keys. */
#include "sched/shared/job/records/state_key.h"

#include <string.h>

#include "core/base/must.h"

static const char *const prefixes[] = {
	[STATE_JOB] = "job/",
	[STATE_WORKER] = "worker/",
	[STATE_IDEMPOTENCY] = "key/",
	[STATE_ROUND_ROBIN] = "turn",
	[STATE_SCHEMA_VERSION] = "level",
	[STATE_ROLE] = "role",
	[STATE_HELD] = "held",
	[STATE_AUDIT] = "audit/",
	[STATE_SERVICE] = "service/",
	[STATE_CALENDAR] = "calendar/",
	[STATE_FIRED] = "fired/",
	[STATE_LIMIT] = "limit/",
	[STATE_SHARE] = "share/",
	[STATE_PAUSE] = "pause/",
	[STATE_MANUAL_RUN] = "manual/",
	[STATE_GROUP] = "group/",
	[STATE_GROUP_ROUND_ROBIN] = "turn/",
	[STATE_TRUST] = "trust",
	[STATE_NUMBERS] = "numbers",
	[STATE_GRACE] = "grace",
	[STATE_USER] = "user/",
	[STATE_TOKEN] = "token/",
	[STATE_USAGE] = "usage/",
	[STATE_LINES] = "lines/",
	[STATE_INVITE] = "invite/",
	[STATE_CERTIFIED] = "certified/",
	[STATE_RESULT_COPY] = "copy/",
	[STATE_IDENTITY] = "identity/",
	[STATE_EVENT] = "event/",
	[STATE_EVENT_HEAD] = "events",
	[STATE_CALENDAR_FAILED] = "failed/",
	[STATE_SERVICE_STREAK] = "streak/",
	[STATE_REMOVAL] = "removed/",
	[STATE_SCHEDULER] = "scheduler/",
	[STATE_DRAIN] = "drain/",
	[STATE_WINDOW] = "window/",
	[STATE_SERVED] = "served",
	[STATE_RUNNING_TIME] = "running",
	[STATE_POLICY] = "policy",
	[STATE_FENCE] = "fence",
};

static struct state_key make_key(enum state_kind kind, struct bytes name)
{
	struct state_key key;
	size_t len = strlen(prefixes[kind]);

	must(len + name.len <= sizeof(key.data));
	memcpy(key.data, prefixes[kind], len);
	if (name.len)
		memcpy(key.data + len, name.data, name.len);
	key.len = len + name.len;
	return key;
}

struct state_key state_key_job(struct id job)
{
	return make_key(STATE_JOB, bytes_of(job.b, sizeof(job.b)));
}

struct state_key state_key_worker(struct id worker)
{
	return make_key(STATE_WORKER, bytes_of(worker.b, sizeof(worker.b)));
}

struct state_key state_key_scheduler(struct id node)
{
	return make_key(STATE_SCHEDULER, bytes_of(node.b, sizeof(node.b)));
}

struct state_key state_key_removal(struct id node)
{
	return make_key(STATE_REMOVAL, bytes_of(node.b, sizeof(node.b)));
}

struct state_key state_key_certified(struct id node)
{
	return make_key(STATE_CERTIFIED, bytes_of(node.b, sizeof(node.b)));
}

struct state_key state_key_idempotency(const char *key)
{
	return make_key(STATE_IDEMPOTENCY, bytes_str(key));
}

struct state_key state_key_round_robin(const char *group)
{
	return make_key(group[0] ? STATE_GROUP_ROUND_ROBIN : STATE_ROUND_ROBIN, bytes_str(group));
}

struct state_key state_key_role(void)
{
	return make_key(STATE_ROLE, (struct bytes){0});
}

struct state_key state_key_held(void)
{
	return make_key(STATE_HELD, (struct bytes){0});
}

struct state_key state_key_at(enum state_kind kind, uint64_t position)
{
	const uint64_t ordered = htobe64(position);

	return make_key(kind, bytes_of(&ordered, sizeof(ordered)));
}

uint64_t state_key_position(struct bytes name)
{
	uint64_t ordered;

	must(name.len == sizeof(ordered));
	memcpy(&ordered, name.data, sizeof(ordered));
	return be64toh(ordered);
}

struct state_key state_key_token(const uint8_t hash[32])
{
	return make_key(STATE_TOKEN, bytes_of(hash, 32));
}

struct state_key state_key_named(enum state_kind kind, const char *name)
{
	return make_key(kind, bytes_str(name));
}

struct bytes state_key_bytes(const struct state_key *key)
{
	return bytes_of(key->data, key->len);
}

bool state_find(const struct kv *map, struct state_key key, struct bytes *value)
{
	return kv_get(map, state_key_bytes(&key), value) == OK;
}

bool state_log_next(const struct kv *map, enum state_kind kind, uint64_t *position,
		    struct bytes *value)
{
	const struct state_key after = state_key_at(kind, *position);
	struct bytes key, name;

	if (kv_next(map, state_key_bytes(&after), &key, value) != OK ||
	    state_key_kind(key, &name) != kind)
		return false;
	*position = state_key_position(name);
	return true;
}

struct bytes state_key_prefix(enum state_kind kind)
{
	must(kind > STATE_OTHER && kind < STATE_KIND_COUNT);
	return bytes_str(prefixes[kind]);
}

enum state_kind state_key_kind(struct bytes key, struct bytes *name)
{
	for (enum state_kind kind = STATE_JOB; kind < STATE_KIND_COUNT; kind++) {
		size_t len = strlen(prefixes[kind]);
		bool named = prefixes[kind][len - 1] == '/';

		if (key.len < len || memcmp(key.data, prefixes[kind], len) != 0)
			continue;
		*name = bytes_of(key.data + len, key.len - len);
		if ((kind == STATE_JOB || kind == STATE_WORKER || kind == STATE_CERTIFIED ||
		     kind == STATE_REMOVAL || kind == STATE_SCHEDULER) &&
		    name->len != sizeof(struct id))
			break;
		if ((kind == STATE_AUDIT || kind == STATE_EVENT) && name->len != 8)
			break;
		if (named == (name->len > 0))
			return kind;
	}
	return STATE_OTHER;
}

bool state_key_find_unknown(const struct kv *map, struct bytes *key)
{
	struct bytes after = {0}, name, value;
	uint8_t end[STATE_KEY_MAX];

	while (kv_next(map, after, key, &value) == OK) {
		enum state_kind kind = state_key_kind(*key, &name);

		if (kind == STATE_OTHER)
			return true;
		after = *key;
		if (name.len == 0)
			continue;
		/* Skip all other keys with this prefix. */
		memset(end, 0xff, sizeof(end));
		memcpy(end, prefixes[kind], strlen(prefixes[kind]));
		after = bytes_of(end, sizeof(end));
	}
	return false;
}
