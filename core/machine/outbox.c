/* The outbox: a list of effects and an arena for their data.
 *
 * Effects point into the arena, and readers point at effects, so neither may move during a turn.
 * Both therefore grow by whole blocks, which are reused in later turns. Large items are allocated
 * separately and freed by outbox_clear(). A turn cannot be undone, so running out of memory aborts,
 * and the node restarts from disk. */
#include "core/machine/outbox.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "core/base/limits.h"

#define BLOCK_EFFECTS 256u
#define BLOCK_BYTES   (64u << 10)
#define LARGE_BYTES   (16u << 10) /* larger items are allocated separately */
#define ALIGNMENT     16u

#define EFFECT_BLOCKS (OUTBOX_EFFECTS_MAX / BLOCK_EFFECTS)
/* Each block wastes less than LARGE_BYTES at its end. */
#define BYTE_BLOCKS (OUTBOX_BYTES_MAX / (BLOCK_BYTES - LARGE_BYTES) + 1)

static_assert(OUTBOX_EFFECTS_MAX % BLOCK_EFFECTS == 0, "effects come in whole blocks");
static_assert(OUTBOX_BYTES_MAX > 8 * FRAME_MAX, "some whole frames fit one turn");

struct large_item {
	SLIST_ENTRY(large_item) link;
	struct buffer storage; /* empty once it has been taken */
};

struct outbox {
	struct effect *effects[EFFECT_BLOCKS];
	size_t count;
	uint8_t *blocks[BYTE_BLOCKS];
	size_t block; /* index of the block being filled */
	size_t used;  /* bytes used in that block */
	SLIST_HEAD(, large_item) large_items;
	struct buffer *adopted; /* by the last outbox_adopt(), until an effect uses it */
	size_t bytes;           /* total data of all effects */
	struct buffer scratch;
};

struct outbox *outbox_open(void)
{
	struct outbox *outbox = must_calloc(1, sizeof(*outbox));

	SLIST_INIT(&outbox->large_items);
	buffer_init(&outbox->scratch, FRAME_MAX);
	return outbox;
}

void outbox_clear(struct outbox *outbox)
{
	while (!SLIST_EMPTY(&outbox->large_items)) {
		struct large_item *item = SLIST_FIRST(&outbox->large_items);

		SLIST_REMOVE_HEAD(&outbox->large_items, link);
		buffer_fini(&item->storage);
		free(item);
	}
	outbox->adopted = NULL;
	outbox->count = 0;
	outbox->block = 0;
	outbox->used = 0;
	outbox->bytes = 0;
}

void outbox_trim(struct outbox *outbox)
{
	if (outbox->count > 0 || outbox->bytes > 0)
		return;
	for (size_t i = 0; i < EFFECT_BLOCKS && outbox->effects[i] != NULL; i++) {
		free(outbox->effects[i]);
		outbox->effects[i] = NULL;
	}
	for (size_t i = 0; i < BYTE_BLOCKS && outbox->blocks[i] != NULL; i++) {
		free(outbox->blocks[i]);
		outbox->blocks[i] = NULL;
	}
	buffer_fini(&outbox->scratch);
}

void outbox_close(struct outbox *outbox)
{
	if (outbox == NULL)
		return;
	outbox_clear(outbox);
	outbox_trim(outbox);
	free(outbox);
}

size_t outbox_count(const struct outbox *outbox)
{
	must(outbox->count <= OUTBOX_EFFECTS_MAX);

	return outbox->count;
}

size_t outbox_bytes(const struct outbox *outbox)
{
	return outbox->bytes;
}

const struct effect *outbox_at(const struct outbox *outbox, size_t i)
{
	must(i < outbox->count);

	return &outbox->effects[i / BLOCK_EFFECTS][i % BLOCK_EFFECTS];
}

bool outbox_has_space(const struct outbox *outbox)
{
	return outbox->count <= OUTBOX_EFFECTS_MAX / 2 && outbox->bytes <= OUTBOX_BYTES_MAX / 2;
}

struct buffer *outbox_scratch(struct outbox *outbox)
{
	return &outbox->scratch;
}

/* --- Arena --- */

static struct buffer *add_large_item(struct outbox *outbox, struct buffer storage)
{
	struct large_item *item = must_malloc(sizeof(*item));

	item->storage = storage;
	SLIST_INSERT_HEAD(&outbox->large_items, item, link);
	return &item->storage;
}

static void *arena_alloc(struct outbox *outbox, size_t len)
{
	must(len <= OUTBOX_BYTES_MAX);
	len = (len + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
	outbox->bytes += len;
	must(outbox->bytes <= OUTBOX_BYTES_MAX);

	if (len > LARGE_BYTES) {
		const struct buffer storage = {
			.data = must_malloc(len), .len = len, .capacity = len, .limit = len};

		return add_large_item(outbox, storage)->data;
	}
	if (outbox->used + len > BLOCK_BYTES) {
		outbox->block++;
		outbox->used = 0;
	}
	must(outbox->block < BYTE_BLOCKS);
	if (outbox->blocks[outbox->block] == NULL)
		outbox->blocks[outbox->block] = must_malloc(BLOCK_BYTES);

	void *data = outbox->blocks[outbox->block] + outbox->used;
	outbox->used += len;
	return data;
}

struct bytes outbox_adopt(struct outbox *outbox, struct buffer *from)
{
	must(from->len > 0);
	must(from->len <= OUTBOX_BYTES_MAX - outbox->bytes);

	outbox->bytes += from->len;
	outbox->adopted = add_large_item(outbox, *from);
	buffer_init(from, from->limit);
	return buffer_bytes(outbox->adopted);
}

const uint8_t *outbox_keep(struct buffer *storage, struct bytes data, uint8_t **memory)
{
	if (storage != NULL) {
		must(storage->data != NULL);
		*memory = storage->data;
		buffer_init(storage, storage->limit);
		return data.data;
	}
	*memory = data.len > 0 ? memcpy(must_malloc(data.len), data.data, data.len) : NULL;
	return *memory;
}

static struct bytes copy_bytes(struct outbox *outbox, struct bytes from)
{
	if (from.len == 0)
		return BYTES("");

	void *data = arena_alloc(outbox, from.len);
	memcpy(data, from.data, from.len);
	return bytes_of(data, from.len);
}

/* Also sets the effect's `storage`. No two effects share one, because either may give it away. */
static struct bytes copy_body(struct outbox *outbox, struct effect *to, struct bytes from)
{
	struct buffer *adopted = outbox->adopted;

	if (adopted != NULL && from.len > 0 && from.data == adopted->data) {
		must(from.len <= adopted->len);
		to->storage = adopted;
		outbox->adopted = NULL;
		return from;
	}
	const struct bytes body = copy_bytes(outbox, from);

	if (from.len > LARGE_BYTES)
		to->storage = &SLIST_FIRST(&outbox->large_items)->storage;
	return body;
}

static const char *copy_str(struct outbox *outbox, const char *from)
{
	must(from != NULL);

	return (const char *)copy_bytes(outbox, bytes_of(from, strlen(from) + 1)).data;
}

static const char *copy_file_name(struct outbox *outbox, const char *file)
{
	must(file != NULL);
	must(file[0] != '\0');
	must(file[0] != '/');
	must(strlen(file) <= FILE_NAME_MAX);

	return copy_str(outbox, file);
}

static const char *const *copy_str_array(struct outbox *outbox, const char *const *from)
{
	size_t count = 0;

	must(from != NULL);
	while (from[count] != NULL)
		count++;
	const char **list = arena_alloc(outbox, (count + 1) * sizeof(*list));
	for (size_t i = 0; i < count; i++)
		list[i] = copy_str(outbox, from[i]);
	list[count] = NULL;
	return list;
}

static struct spawn_request copy_spawn(struct outbox *outbox, const struct spawn_request *from)
{
	struct spawn_request spawn = *from;

	spawn.argv = copy_str_array(outbox, from->argv);
	spawn.env = copy_str_array(outbox, from->env);
	spawn.directory = copy_str(outbox, from->directory);
	spawn.user = copy_str(outbox, from->user);
	spawn.stdout_path = copy_str(outbox, from->stdout_path);
	spawn.stderr_path = copy_str(outbox, from->stderr_path);
	spawn.cgroup = copy_str(outbox, from->cgroup);
	spawn.secrets = copy_bytes(outbox, from->secrets);
	spawn.files = copy_bytes(outbox, from->files);
	spawn.launch_order = copy_bytes(outbox, from->launch_order);
	return spawn;
}

static struct notification copy_notification(struct outbox *outbox, const struct notification *from)
{
	struct notification notification = *from;

	switch (from->kind) {
	case NOTIFY_MEMBER: {
		must(from->member.info != NULL);
		struct node_info *info = arena_alloc(outbox, sizeof(*info));
		*info = *from->member.info;
		notification.member.info = info;
		break;
	}
	case NOTIFY_USER_EVENT:
		notification.user_event.name = copy_bytes(outbox, from->user_event.name);
		notification.user_event.selector = copy_bytes(outbox, from->user_event.selector);
		notification.user_event.payload = copy_bytes(outbox, from->user_event.payload);
		break;
	case NOTIFY_QUERY_RESPONSE:
		notification.query_response.payload =
			copy_bytes(outbox, from->query_response.payload);
		break;
	case NOTIFY_COMMIT:
	case NOTIFY_APPLIED:
		notification.batch.batch = copy_bytes(outbox, from->batch.batch);
		break;
	case NOTIFY_COMMITTED:
	case NOTIFY_FENCE:
	case NOTIFY_FENCED:
		notification.batch.batch = BYTES("");
		break;
	case NOTIFY_GENERATION:
		notification.generation.text = copy_bytes(outbox, from->generation.text);
		break;
	case NOTIFY_FAULT:
		notification.fault.reason = copy_bytes(outbox, from->fault.reason);
		break;
	case NOTIFY_STANDBYS: {
		size_t len = from->standbys.count * sizeof(*from->standbys.list);
		struct standby *list = arena_alloc(outbox, len + 1);
		if (len)
			memcpy(list, from->standbys.list, len);
		notification.standbys.list = list;
		break;
	}
	case NOTIFY_CANDIDATE:
	case NOTIFY_JOINED:
	case NOTIFY_LEADER:
	case NOTIFY_RESTORED:
	case NOTIFY_TRANSFER_LEADER:
	case NOTIFY_RELEASE_VOTE:
	case NOTIFY_VOTE_RELEASED:
	case NOTIFY_STOP:
	case NOTIFY_STOPPED:
	case NOTIFY_MUTE:
	case NOTIFY_STALE_BOOT:
		break;
	}
	return notification;
}

/* --- Adding effects --- */

static struct effect *next_effect(struct outbox *outbox)
{
	size_t block = outbox->count / BLOCK_EFFECTS;

	must(outbox->count < OUTBOX_EFFECTS_MAX);
	if (outbox->effects[block] == NULL)
		outbox->effects[block] = must_malloc(BLOCK_EFFECTS * sizeof(struct effect));
	return &outbox->effects[block][outbox->count++ % BLOCK_EFFECTS];
}

static void copy_disk(struct outbox *outbox, struct effect *to, const struct effect *from)
{
	bool is_external = from->kind == EFFECT_READ && from->disk.file[0] == '/';

	to->disk.file = is_external ? copy_str(outbox, from->disk.file)
				    : copy_file_name(outbox, from->disk.file);
	to->disk.to = from->kind == EFFECT_RENAME ? copy_file_name(outbox, from->disk.to) : NULL;
	if (from->kind == EFFECT_APPEND || from->kind == EFFECT_PUT)
		to->disk.body = copy_body(outbox, to, from->disk.body);
	else
		to->disk.body = BYTES("");
}

static void copy_send(struct outbox *outbox, struct effect *to, const struct effect *from)
{
	if (from->kind == EFFECT_PACKET)
		must(from->send.body.len <= PACKET_MAX);
	if (from->kind == EFFECT_DATAGRAM || from->kind == EFFECT_BEACON)
		must(from->send.body.len <= DATAGRAM_BODY_MAX);
	to->send.body = copy_bytes(outbox, from->send.body);
}

/* All effects pass through here. This is the only code that knows which fields need a deep copy. */
void outbox_add(struct outbox *outbox, const struct effect *effect)
{
	struct effect *to = next_effect(outbox);

	*to = *effect;
	to->storage = NULL;
	switch (effect->kind) {
	case EFFECT_DATAGRAM:
	case EFFECT_BEACON:
	case EFFECT_KEEPER:
	case EFFECT_PACKET:
	case EFFECT_AGENT:
		copy_send(outbox, to, effect);
		break;
	case EFFECT_FRAME:
		must(effect->frame.body.len <= FRAME_MAX);
		to->frame.body = copy_body(outbox, to, effect->frame.body);
		break;
	case EFFECT_APPEND:
	case EFFECT_SYNC:
	case EFFECT_PUT:
	case EFFECT_TRUNCATE:
	case EFFECT_REMOVE:
	case EFFECT_CLEAR_DIR:
	case EFFECT_RENAME:
	case EFFECT_READ:
		copy_disk(outbox, to, effect);
		break;
	case EFFECT_VERIFY:
		to->verify.body = copy_bytes(outbox, effect->verify.body);
		break;
	case EFFECT_RESOLVE:
		to->resolve.name = copy_str(outbox, effect->resolve.name);
		break;
	case EFFECT_FETCH:
		must(effect->fetch.body.len <= FETCH_MESSAGE_MAX);
		to->fetch.body = copy_bytes(outbox, effect->fetch.body);
		break;
	case EFFECT_LOG:
	case EFFECT_READY:
		to->log.text = copy_str(outbox, effect->log.text);
		to->log.fields = copy_str(outbox, effect->log.fields);
		break;
	case EFFECT_NOTIFY:
		to->notification = copy_notification(outbox, &effect->notification);
		break;
	case EFFECT_DIAL:
	case EFFECT_OUTPUT:
		to->stream.body = copy_body(outbox, to, effect->stream.body);
		break;
	case EFFECT_SPAWN:
		to->spawn = copy_spawn(outbox, &effect->spawn);
		break;
	case EFFECT_KILL:
		to->kill.cgroup = copy_str(outbox, effect->kill.cgroup);
		break;
	case EFFECT_MULTICAST_REJOIN:
	case EFFECT_CLOSE_LINK:
	case EFFECT_CHECK_LINK:
	case EFFECT_EXIT:
	case EFFECT_HANGUP:
		break;
	}
}

/* Add an effect, given its kind and designated initializers. */
#define ADD_EFFECT(outbox, effect_kind, ...)                                                       \
	outbox_add(outbox, &(struct effect){.kind = effect_kind, __VA_ARGS__})

void outbox_datagram(struct outbox *outbox, enum view view, struct addr to, struct bytes body)
{
	must(view < VIEW_COUNT);
	ADD_EFFECT(outbox, EFFECT_DATAGRAM, .send = {.view = view, .to = to, .body = body});
}

void outbox_beacon(struct outbox *outbox, struct bytes body)
{
	ADD_EFFECT(outbox, EFFECT_BEACON, .send = {.body = body});
}

void outbox_frame(struct outbox *outbox, const struct peer *to, enum link_purpose purpose,
		  uint8_t type, uint64_t request_id, struct bytes body)
{
	must(frame_allowed_senders(type) != 0);
	ADD_EFFECT(outbox, EFFECT_FRAME,
		   .frame = {.peer = *to,
			     .purpose = purpose,
			     .type = type,
			     .request_id = request_id,
			     .body = body});
}

void outbox_close_link(struct outbox *outbox, const struct peer *peer, enum link_purpose purpose)
{
	ADD_EFFECT(outbox, EFFECT_CLOSE_LINK, .frame = {.peer = *peer, .purpose = purpose});
}

void outbox_check_link(struct outbox *outbox, const struct peer *peer, enum link_purpose purpose)
{
	ADD_EFFECT(outbox, EFFECT_CHECK_LINK, .frame = {.peer = *peer, .purpose = purpose});
}

void outbox_append(struct outbox *outbox, const char *file, uint64_t offset, struct bytes body,
		   uint32_t reserve)
{
	ADD_EFFECT(outbox, EFFECT_APPEND,
		   .disk = {.file = file, .offset = offset, .body = body, .reserve = reserve});
}

void outbox_sync(struct outbox *outbox, const char *file, uint64_t token)
{
	ADD_EFFECT(outbox, EFFECT_SYNC, .disk = {.file = file, .token = token});
}

void outbox_put(struct outbox *outbox, const char *file, struct bytes body, uint64_t token)
{
	ADD_EFFECT(outbox, EFFECT_PUT, .disk = {.file = file, .body = body, .token = token});
}

void outbox_put_lazy(struct outbox *outbox, const char *file, struct bytes body, uint64_t token)
{
	ADD_EFFECT(outbox, EFFECT_PUT,
		   .disk = {.file = file, .body = body, .token = token, .lazy = true});
}

void outbox_truncate(struct outbox *outbox, const char *file, uint64_t offset, uint64_t token)
{
	ADD_EFFECT(outbox, EFFECT_TRUNCATE,
		   .disk = {.file = file, .offset = offset, .token = token});
}

void outbox_remove(struct outbox *outbox, const char *file, uint64_t token)
{
	ADD_EFFECT(outbox, EFFECT_REMOVE, .disk = {.file = file, .token = token});
}

void outbox_remove_lazy(struct outbox *outbox, const char *file)
{
	ADD_EFFECT(outbox, EFFECT_REMOVE, .disk = {.file = file, .lazy = true});
}

void outbox_clear_dir(struct outbox *outbox, const char *directory)
{
	ADD_EFFECT(outbox, EFFECT_CLEAR_DIR, .disk = {.file = directory});
}

void outbox_rename(struct outbox *outbox, const char *file, const char *to, uint64_t token)
{
	ADD_EFFECT(outbox, EFFECT_RENAME, .disk = {.file = file, .to = to, .token = token});
}

void outbox_read(struct outbox *outbox, const char *file, uint64_t offset, uint32_t len,
		 uint64_t token)
{
	ADD_EFFECT(outbox, EFFECT_READ,
		   .disk = {.file = file, .offset = offset, .len = len, .token = token});
}

void outbox_verify(struct outbox *outbox, uint64_t token, const uint8_t key[32],
		   const uint8_t signature[64], struct bytes body)
{
	struct effect effect = {.kind = EFFECT_VERIFY, .verify = {.token = token, .body = body}};

	memcpy(effect.verify.key, key, sizeof(effect.verify.key));
	memcpy(effect.verify.signature, signature, sizeof(effect.verify.signature));
	outbox_add(outbox, &effect);
}

void outbox_resolve(struct outbox *outbox, uint64_t token, const char *name, uint16_t port)
{
	ADD_EFFECT(outbox, EFFECT_RESOLVE, .resolve = {.token = token, .name = name, .port = port});
}

void outbox_fetch(struct outbox *outbox, uint64_t token, struct bytes body)
{
	ADD_EFFECT(outbox, EFFECT_FETCH, .fetch = {.token = token, .body = body});
}

void outbox_multicast_rejoin(struct outbox *outbox)
{
	ADD_EFFECT(outbox, EFFECT_MULTICAST_REJOIN, .exit_code = 0);
}

void outbox_keeper(struct outbox *outbox, struct bytes body)
{
	ADD_EFFECT(outbox, EFFECT_KEEPER, .send = {.body = body});
}

void outbox_notify(struct outbox *outbox, const struct notification *notification)
{
	ADD_EFFECT(outbox, EFFECT_NOTIFY, .notification = *notification);
}

void outbox_ready(struct outbox *outbox, const char *status)
{
	ADD_EFFECT(outbox, EFFECT_READY,
		   .log = {.level = LOG_LEVEL_INFO, .text = status, .fields = ""});
}

void outbox_exit(struct outbox *outbox, int code)
{
	ADD_EFFECT(outbox, EFFECT_EXIT, .exit_code = code);
}

void outbox_packet(struct outbox *outbox, enum listener_kind listener, struct addr to,
		   struct bytes body)
{
	ADD_EFFECT(outbox, EFFECT_PACKET, .send = {.listener = listener, .to = to, .body = body});
}

void outbox_dial(struct outbox *outbox, uint64_t conn, struct addr to)
{
	must(!addr_is_none(to));
	ADD_EFFECT(outbox, EFFECT_DIAL, .stream = {.conn = conn, .to = to});
}

void outbox_output(struct outbox *outbox, uint64_t conn, struct bytes body)
{
	ADD_EFFECT(outbox, EFFECT_OUTPUT, .stream = {.conn = conn, .body = body});
}

void outbox_hangup(struct outbox *outbox, uint64_t conn)
{
	ADD_EFFECT(outbox, EFFECT_HANGUP, .stream = {.conn = conn});
}

void outbox_spawn(struct outbox *outbox, const struct spawn_request *spawn)
{
	must(spawn->argv != NULL);
	must(spawn->argv[0] != NULL);
	ADD_EFFECT(outbox, EFFECT_SPAWN, .spawn = *spawn);
}

void outbox_kill(struct outbox *outbox, int32_t pid, int signal, const char *cgroup)
{
	must(pid > 1);
	ADD_EFFECT(outbox, EFFECT_KILL, .kill = {.pid = pid, .signal = signal, .cgroup = cgroup});
}

void outbox_agent(struct outbox *outbox, struct bytes body)
{
	ADD_EFFECT(outbox, EFFECT_AGENT, .send = {.body = body});
}

void outbox_log_entry(struct outbox *outbox, enum log_level level, const char *fields,
		      const char *text)
{
	ADD_EFFECT(outbox, EFFECT_LOG, .log = {.level = level, .text = text, .fields = fields});
}

void outbox_log(struct outbox *outbox, enum log_level level, const char *format, ...)
{
	char line[LOG_LINE_MAX];
	va_list args;

	va_start(args, format);
	log_vformat(line, sizeof(line), format, args);
	va_end(args);
	outbox_log_entry(outbox, level, "", line);
}
