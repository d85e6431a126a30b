/* Each round uploads content and submits a job, perhaps with a crash on the way. At the moment of
 * acceptance the director loses power and its copies, or all schedulers lose power. The job must still succeed. Every other upload
 * is a root with several parts, one of which all roots of its kind share. A new try sends only what the
 * director does not report. */
#include "test/sim/uploads.h"

#include <inttypes.h>
#include <sodium.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "net/node/internal.h"
#include "net/transport/link_internal.h"
#include "sched/shared/api/files.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/proto/files/blob_hash.h"
#include "sched/shared/proto/files/blob_parts.h"
#include "sched/shared/proto/files/unsynced_marker.h"
#include "test/sim/database.h"

#define SECOND_US   UINT64_C(1000000)
#define HOSTS       6u
#define SCHEDULERS  3u
#define ROUNDS      12u
#define CONTENT_MAX (3u * FILE_CHUNK_MAX)
#define QUOTA       (UINT64_C(3) * CONTENT_MAX)
#define PARTS_MAX   5u
#define SEGMENT_MAX 50000u
#define TRIES_MAX   200u
#define USER_UID    1000u
#define NO_RESPONSE (-1)
/* From a request to the end of the barrier that it starts, for the longest of them. */
#define BARRIER_US 6000u
/* How long the CLI repeats an upload. */
#define CLIENT_RETRY_US (90 * SECOND_US)

enum upload_kind {
	UPLOAD_WHOLE,
	UPLOAD_PACKS,     /* with heads, in one session */
	UPLOAD_OLD_PACKS, /* as from version 0.4.0: without heads, and in a session each */
};

/* The client sends from the last worker, which never fails. */
static struct {
	struct buffer arguments, body;
	uint64_t request_id;
	uint32_t uid;
	bool has_faults; /* hosts may fail during its requests */
	int code;
} client;

static void observe(void *node, const struct event *event)
{
	struct rpc_response response;

	if (event->kind == EVENT_FRAME && event->frame.request_id == client.request_id &&
	    rpc_response_decode(event->frame.body, &response) == OK &&
	    buffer_append(&client.body, response.body) == OK)
		client.code = response.code;
	node_deliver(node, event);
}

static void run_for(struct sim *s, uint64_t duration_us)
{
	(void)sim_run(s, s->now_us + duration_us);
}

/* `encoded` is the result of filling client.arguments. */
static void send_request(struct sim *s, const struct host *to, enum rpc_method method,
			 enum err encoded)
{
	const struct rpc_request request = {.method = (uint8_t)method,
					    .node = to->identity.id,
					    .typed_cells = true,
					    .uid = client.uid,
					    .arguments = buffer_bytes(&client.arguments)};
	struct host *from = &s->host[HOSTS - 1];

	buffer_clear(&client.body);
	must(encoded == OK && rpc_request_encode(&request, &client.body) == OK);
	const struct effect effect = {.kind = EFFECT_FRAME,
				      .frame = {.peer = {.id = to->identity.id, .addr = to->addr},
						.purpose = PURPOSE_BULK,
						.type = FRAME_REQUEST,
						.request_id = ++client.request_id,
						.body = buffer_bytes(&client.body)}};

	links_send(from->node->links, host_now_us(s, from), &effect, s->outbox);
	host_turn(s, from);
	buffer_clear(&client.body);
	buffer_clear(&client.arguments);
	client.code = NO_RESPONSE;
}

static int await_response(struct sim *s)
{
	for (uint32_t ms = 0; ms < 5000 && client.code == NO_RESPONSE; ms++)
		run_for(s, 1000);
	return client.code;
}

static int call(struct sim *s, const struct host *to, enum rpc_method method, enum err encoded)
{
	send_request(s, to, method, encoded);
	return await_response(s);
}

void uploads_client_open(struct sim *s)
{
	s->host[HOSTS - 1].node->links->config.deliver = observe;
	client.uid = USER_UID;
	buffer_init(&client.arguments, FRAME_MAX);
	buffer_init(&client.body, FRAME_MAX);
}

void uploads_client_set_uid(uint32_t uid)
{
	client.uid = uid;
}

void uploads_client_close(void)
{
	buffer_fini(&client.arguments);
	buffer_fini(&client.body);
}

int uploads_client_call(struct sim *s, const struct host *to, enum rpc_method method,
			struct bytes arguments, struct bytes *body)
{
	const int code = call(s, to, method, buffer_append(&client.arguments, arguments));

	*body = buffer_bytes(&client.body);
	return code;
}

struct disk_check {
	struct sim *s;
	struct host *h;
	uint64_t bytes;
};

static bool is_intact(struct host *h, const struct blob_id *id)
{
	const struct disk_reader disk = disk_of(h);
	struct blob_hash hash;
	AUTO_BUFFER content = BUFFER_INIT(id->size);

	if (disk.read(disk.self, blob_id_path(id).s, &content) != OK)
		return false;
	blob_hash_init(&hash, id, BLOB_CHECK_HASHES);
	blob_hash_update(&hash, buffer_bytes(&content));
	const bool matches = blob_hash_matches(&hash);

	blob_hash_fini(&hash);
	return matches;
}

/* A power failure can tear the files of a worker, which uploads_check_spawn() covers. */
static void check_file(void *context, const char *name)
{
	struct disk_check *check = context;
	const bool is_cache =
		check->h->index > SCHEDULERS && files_have(check->h->files, UNSYNCED_MARKER);
	struct blob_id id;

	if (blob_id_parse(bytes_str(name), &id) != OK)
		return;
	if (!is_cache && !is_intact(check->h, &id))
		sim_break(check->s, "a stored file matches its name", "host %u", check->h->index);
	check->bytes += id.size;
}

static void check_disk(struct sim *s, struct host *h)
{
	const struct disk_reader disk = disk_of(h);
	struct disk_check check = {s, h, 0};

	must(disk.list(disk.self, BLOB_DIRECTORY, check_file, &check) == OK);
	if (check.bytes > QUOTA)
		sim_break(s, "stored files fit the quota", "host %u", h->index);
}

static void maybe_crash(struct sim *s)
{
	struct host *h = &s->host[rng_below(&s->rng, HOSTS - 1)];

	if (!client.has_faults || rng_below(&s->rng, 10) != 0)
		return;
	run_for(s, rng_below(&s->rng, 20000));
	(rng_below(&s->rng, 2) ? host_power : host_kill)(s, h);
	check_disk(s, h);
	host_start(s, h);
}

/* Like call(), but a scheduler may lose power while the request is served: during an append, an early
 * copy or a barrier. */
static int call_with_risk(struct sim *s, const struct host *to, enum rpc_method method,
			  enum err encoded, uint32_t odds)
{
	send_request(s, to, method, encoded);
	if (client.has_faults && rng_below(&s->rng, odds) == 0) {
		struct host *h = &s->host[rng_below(&s->rng, 2) ? to->index - 1
								: rng_below(&s->rng, SCHEDULERS)];

		run_for(s, rng_below(&s->rng, BARRIER_US));
		host_power(s, h);
		check_disk(s, h);
		host_start(s, h);
	}
	return await_response(s);
}

struct session {
	const struct host *director;
	enum upload_kind kind;
	uint64_t serial; /* 0 unless it is open */
	uint32_t index;
};

/* Sends `blob.data` in chunks. */
static bool upload(struct sim *s, struct session *session, struct upload_write blob,
		   struct blob_id *out)
{
	struct upload_session opened;
	struct blob_status status = {0};

	if (session->serial == 0) {
		if (call(s, session->director, RPC_UPLOAD_BEGIN, OK) != EXIT_OK)
			return false;
		must(upload_session_decode(buffer_bytes(&client.body), &opened) == OK);
		session->serial = opened.serial;
		session->index = 0;
	}
	for (size_t offset = 0; offset < blob.data.len; offset += FILE_CHUNK_MAX) {
		struct upload_write write = blob;

		write.serial = session->serial;
		write.index = session->index;
		write.offset = offset;
		write.last = blob.data.len - offset <= FILE_CHUNK_MAX;
		write.data = bytes_of(blob.data.data + offset,
				      write.last ? blob.data.len - offset : FILE_CHUNK_MAX);
		maybe_crash(s);
		if (call_with_risk(s, session->director, RPC_UPLOAD_WRITE,
				   upload_write_encode(&write, &client.arguments),
				   blob.parts_size > 0 ? 3 : 20) != EXIT_OK)
			return false;
		must(blob_status_decode(buffer_bytes(&client.body), &status) == OK);
	}
	if (status.state != (blob.continues ? BLOB_PENDING : BLOB_READY))
		sim_break(s, "only a final blob is reported as durable", "state %d", status.state);
	session->index++;
	if (!blob.continues)
		session->serial = 0;
	*out = status.id;
	return true;
}

struct content_search {
	struct host *h;
	struct bytes content;
	bool is_found;
};

static void compare_file(void *context, const char *name)
{
	struct content_search *search = context;
	const struct disk_reader disk = disk_of(search->h);
	AUTO_BUFFER content = BUFFER_INIT(QUOTA);
	char path[FILE_NAME_MAX + 1];

	snprintf(path, sizeof(path), BLOB_DIRECTORY "/%s", name);
	must(disk.read(disk.self, path, &content) == OK);
	if (bytes_equal(buffer_bytes(&content), search->content))
		search->is_found = true;
}

/* Under any name. */
static bool has_content(struct host *h, struct bytes content)
{
	const struct disk_reader disk = disk_of(h);
	struct content_search search = {h, content, false};

	must(disk.list(disk.self, BLOB_DIRECTORY, compare_file, &search) == OK);
	return search.is_found;
}

void uploads_encode_head(struct bytes body, struct buffer *out)
{
	AUTO_BUFFER segments = BUFFER_INIT(PACK_HEAD_SIZE_MAX);

	for (size_t offset = 0; offset < body.len; offset += SEGMENT_MAX) {
		const struct pack_segment segment = pack_segment_of(
			bytes_of(body.data + offset, min_u64(body.len - offset, SEGMENT_MAX)));

		pack_segment_append(&segments, &segment);
	}
	pack_head_encode(buffer_bytes(&segments), body, PACK_HEAD_ALIGNMENT, out);
}

static struct blob_id encode_pack(enum upload_kind kind, struct bytes body, struct buffer *out)
{
	if (kind == UPLOAD_PACKS)
		uploads_encode_head(body, out);
	buffer_must_append(out, body);
	struct blob_id id = {.size = out->len, .uid = client.uid};

	crypto_generichash(id.hash, sizeof(id.hash), out->data,
			   kind == UPLOAD_PACKS ? out->len - body.len : out->len, NULL, 0);
	return id;
}

static void encode_list(enum upload_kind kind, struct blob_id *parts, uint32_t count,
			struct buffer *out)
{
	must_ok(blob_parts_encode(parts, count, kind == UPLOAD_PACKS, out));
}

static bool upload_part(struct sim *s, struct session *session, struct bytes body,
			struct blob_id *out)
{
	AUTO_BUFFER list = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	AUTO_BUFFER pack = BUFFER_INIT(CONTENT_MAX);
	struct blob_id named;

	*out = encode_pack(session->kind, body, &pack);
	encode_list(session->kind, out, 1, &list);
	const struct upload_query query = {buffer_bytes(&list)};
	const struct upload_write write = {.data = buffer_bytes(&pack),
					   .continues = session->kind == UPLOAD_PACKS,
					   .is_pack = session->kind == UPLOAD_PACKS};

	if (call(s, session->director, RPC_UPLOAD_QUERY,
		 upload_query_encode(&query, &client.arguments)) == EXIT_OK &&
	    client.body.data[0]) {
		struct host *director = check_director(s); /* it answers, even if it is a new one */

		if (director && !has_content(director, write.data))
			sim_break(s, "a query reports only complete parts", "%s",
				  blob_id_path(out).s);
		return true;
	}
	if (!upload(s, session, write, &named))
		return false;
	if (!blob_id_equal(&named, out))
		sim_break(s, "client and scheduler give a part the same name", "%s",
			  blob_id_path(out).s);
	return true;
}

static bool upload_parts(struct sim *s, struct session *session, struct bytes content,
			 struct blob_id *out)
{
	/* Parts of one chunk or of two, and the same in every try. */
	const size_t part_max = content.len % 2 ? CONTENT_MAX / 2 : CONTENT_MAX / (PARTS_MAX - 1);
	AUTO_BUFFER root = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	struct blob_id parts[PARTS_MAX];

	if (!upload_part(s, session, BYTES("shared"), parts))
		return false;
	uint64_t size = parts[0].size;
	uint32_t count = 1;

	for (size_t offset = 0; offset < content.len; offset += part_max) {
		const size_t len = min_u64(content.len - offset, part_max);

		if (!upload_part(s, session, bytes_of(content.data + offset, len), &parts[count]))
			return false;
		size += parts[count++].size;
	}
	encode_list(session->kind, parts, count, &root);
	return upload(s, session,
		      (struct upload_write){.data = buffer_bytes(&root), .parts_size = size}, out);
}

static enum upload_kind kind_of_round(const struct sim *s, uint32_t round)
{
	static const enum upload_kind kinds[] = {UPLOAD_PACKS, UPLOAD_WHOLE, UPLOAD_OLD_PACKS,
						 UPLOAD_WHOLE};

	return kinds[(round / 2 + s->seed) % 4];
}

/* It skips RPC_UPLOAD_CONFIRM, so that only admission stands for the second copy.
 *
 * Faults can delay acceptance without end: with a full quota, a scheduler evicts only after it has
 * followed one leader for the grace period. So they stop after TRIES_MAX tries, and then the job must
 * be accepted before the CLI would give up. */
static struct id submit(struct sim *s, uint32_t round, enum upload_kind kind, uint64_t delay_us,
			struct blob_id *input)
{
	static uint8_t content[CONTENT_MAX];
	const size_t len = rng_between(&s->rng, 1, sizeof(content));
	struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4work"),
			 .not_before_us = host_wall_us(s, s->host) + delay_us}};
	struct submit_response response = {0};
	const bool has_parts = kind != UPLOAD_WHOLE;
	uint64_t deadline_us = UINT64_MAX;
	int code = EXIT_USAGE;

	rng_fill(&s->rng, content, len);
	snprintf(request.key, sizeof(request.key), "round %u", round);
	for (uint32_t i = 0; s->now_us < deadline_us && code != EXIT_OK && !s->broken; i++) {
		client.has_faults = i < TRIES_MAX;
		if (i == TRIES_MAX)
			deadline_us = s->now_us + CLIENT_RETRY_US;
		run_for(s, i < 10 ? i * UINT64_C(1000) : SECOND_US);
		const struct host *director = check_director(s);
		struct session session = {.director = director, .kind = kind};
		const struct upload_write whole = {.data = bytes_of(content, len)};

		if (!director || (code == EXIT_USAGE &&
				  !(has_parts ? upload_parts(s, &session, whole.data, input)
					      : upload(s, &session, whole, input))))
			continue;
		maybe_crash(s);
		*(has_parts ? &request.spec.exec_options.files.upload
			    : &request.spec.exec_options.files.input) = *input;
		code = call_with_risk(s, director, RPC_SUBMIT,
				      submit_request_encode(&request, &client.arguments), 8);
	}
	if (code != EXIT_OK || submit_response_decode(buffer_bytes(&client.body), &response) != OK)
		sim_break(s, "a job with input is accepted", "round %u: code %d", round, code);
	return response.job;
}

/* A blob, and the parts that this host's copy of it lists. Returns their number. */
static uint32_t list_members(struct host *h, const struct blob_id *id,
			     struct blob_id out[1 + PARTS_MAX])
{
	const struct disk_reader disk = disk_of(h);
	struct blob_parts parts = {0};
	struct buffer root;

	buffer_init(&root, BLOB_ROOT_SIZE_MAX);
	if (id->parts_size > 0 && disk.read(disk.self, blob_id_path(id).s, &root) == OK)
		must(blob_parts_decode(buffer_bytes(&root), &parts) == OK);
	for (uint32_t i = 0; i < parts.count; i++)
		out[i] = blob_parts_at(&parts, i, id->uid);
	out[parts.count] = *id;
	buffer_fini(&root);
	return parts.count + 1;
}

bool uploads_has_copy(struct host *h, const struct blob_id *id)
{
	struct blob_id members[1 + PARTS_MAX];

	for (uint32_t i = list_members(h, id, members); i-- > 0;)
		if (!files_have(h->files, blob_id_path(&members[i]).s))
			return false;
	return true;
}

/* Of a root, it may keep some of the files. */
static void lose_copy(struct sim *s, struct host *h, const struct blob_id *id)
{
	struct blob_id members[1 + PARTS_MAX];
	const uint32_t count = list_members(h, id, members);
	const uint64_t certain = rng_below(&s->rng, count);

	for (uint32_t i = 0; i < count; i++)
		if (i == certain || rng_below(&s->rng, 2))
			files_drop(h->files, blob_id_path(&members[i]).s);
}

static uint32_t count_copies(struct sim *s, const struct blob_id *id)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < SCHEDULERS; i++)
		count += uploads_has_copy(&s->host[i], id);
	return count;
}

static void lose_directors_copies(struct sim *s, const struct blob_id *a, const struct blob_id *b)
{
	struct host *director = check_director(s);

	if (!director)
		return;
	host_power(s, director);
	lose_copy(s, director, a);
	lose_copy(s, director, b);
	run_for(s, rng_below(&s->rng, 10 * SECOND_US));
	host_start(s, director);
}

static void interrupt_power_of_schedulers(struct sim *s)
{
	for (uint32_t i = 0; i < SCHEDULERS; i++) {
		host_power(s, &s->host[i]);
		check_disk(s, &s->host[i]);
	}
	for (uint32_t i = 0; i < SCHEDULERS; i++)
		host_start(s, &s->host[i]);
}

static void zero_file(void *context, const char *name)
{
	static const uint8_t zeros[CONTENT_MAX];
	struct host *h = context;
	struct blob_id id;

	if (blob_id_parse(bytes_str(name), &id) == OK)
		files_put(h->files, blob_id_path(&id).s, bytes_of(zeros, id.size));
}

/* The size of an unsynced file can reach the disk without its content. The simulated disk mostly
 * shortens files, which a worker notices without hashing them. */
static void zero_cache(struct sim *s, struct host *h)
{
	const struct disk_reader disk = disk_of(h);

	if (!files_have(h->files, UNSYNCED_MARKER))
		return;
	host_power(s, h);
	must(disk.list(disk.self, BLOB_DIRECTORY, zero_file, h) == OK);
	host_start(s, h);
}

static void run_round(struct sim *s, uint32_t round, const struct blob_id *waiting)
{
	struct blob_id input = {0};
	const struct id id =
		submit(s, round, kind_of_round(s, round), round % 2 * 5 * SECOND_US, &input);
	struct job job = {0};
	bool done = false;

	if (round % 3 == 0)
		interrupt_power_of_schedulers(s);
	if (count_copies(s, &input) < 2)
		sim_break(s, "accepted input is on two schedulers", "round %u", round);
	lose_directors_copies(s, &input, waiting);
	for (uint32_t i = 0; i < 300 && !done && !s->broken; i++) {
		run_for(s, SECOND_US);
		done = truth_job(s, id, &job) && job_succeeded(&job) &&
		       count_copies(s, waiting) == SCHEDULERS && check_views_agree(s) == HOSTS;
	}
	if (!done)
		sim_break(s, "the job succeeds, and needed input is repaired",
			  "round %u: %u copies; %s", round, count_copies(s, waiting), job.reason);
	zero_cache(s, &s->host[rng_between(&s->rng, SCHEDULERS, HOSTS - 2)]);
}

static uint32_t count_holders(struct sim *s, struct bytes content)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < SCHEDULERS; i++)
		count += has_content(&s->host[i], content);
	return count;
}

static void check_early_copy(struct sim *s)
{
	const struct host *director = check_director(s);
	struct upload_write write = {.data = BYTES("early"), .last = true, .continues = true};
	struct upload_session session;

	must(director && call(s, director, RPC_UPLOAD_BEGIN, OK) == EXIT_OK);
	must(upload_session_decode(buffer_bytes(&client.body), &session) == OK);
	write.serial = session.serial;
	(void)call(s, director, RPC_UPLOAD_WRITE, upload_write_encode(&write, &client.arguments));
	run_for(s, SECOND_US);
	if (count_holders(s, write.data) != 2)
		sim_break(s, "a part is copied during its upload", "%u holders",
			  count_holders(s, write.data));
	interrupt_power_of_schedulers(s);
	run_for(s, SECOND_US);
	if (count_holders(s, write.data) != 0)
		sim_break(s, "a restart deletes staged parts", "%u holders",
			  count_holders(s, write.data));
}

/* Changes the end of the director's copy by `mask`, and reports that as a backup would. */
static void check_repair(struct sim *s, const struct blob_id *pack, struct bytes mask)
{
	struct host *h = check_director(s);
	const struct blob_request report = {.id = *pack, .was_damaged = true};
	AUTO_BUFFER content = BUFFER_INIT(pack->size);

	must(h);
	const struct disk_reader disk = disk_of(h);

	must_ok(disk.read(disk.self, blob_id_path(pack).s, &content));
	for (size_t i = 0; i < mask.len; i++)
		content.data[content.len - mask.len + i] ^= mask.data[i];
	files_put(h->files, blob_id_path(pack).s, buffer_bytes(&content));
	uploads_client_set_uid(0);
	(void)call(s, h, RPC_BACKUP_READ, blob_request_encode(&report, &client.arguments));
	uploads_client_set_uid(USER_UID);
	run_for(s, 30 * SECOND_US);
	if (!is_intact(h, pack))
		sim_break(s, "a damaged pack is replaced from another scheduler",
			  "mask of %zu bytes", mask.len);
}

static void check_damaged_packs(struct sim *s)
{
	AUTO_BUFFER content = BUFFER_INIT(CONTENT_MAX);
	const struct blob_id shared = encode_pack(UPLOAD_PACKS, BYTES("shared"), &content);
	struct blob_id root;

	(void)submit(s, ROUNDS + 1, UPLOAD_PACKS, 86400 * SECOND_US, &root);
	run_for(s, 60 * SECOND_US);
	if (!s->broken)
		check_repair(s, &shared, BYTES("\x01"));
	if (!s->broken) /* the polynomial of CRC-32C, so only the hashes differ */
		check_repair(s, &shared, BYTES("\xf1\x76\xec\x05\x01"));
}

static void run_rounds(struct sim *s)
{
	struct blob_request waiting = {0};

	waiting.job = submit(s, 0, kind_of_round(s, 0), 86400 * SECOND_US, &waiting.id);
	for (uint32_t round = 1; round <= ROUNDS && !s->broken; round++)
		run_round(s, round, &waiting.id);
	check_damaged_packs(s);
	for (uint32_t i = 0; i < HOSTS; i++)
		check_disk(s, &s->host[i]);
	client.code = NO_RESPONSE;
	for (uint32_t i = 0; i < TRIES_MAX && client.code == NO_RESPONSE && !s->broken; i++)
		(void)call(s, s->host, RPC_BLOB_READ,
			   blob_request_encode(&waiting, &client.arguments));
	if (client.code != EXIT_DENIED)
		sim_break(s, "a worker reads only its own jobs' input", "code %d", client.code);
}

static bool has_intact_copy(struct host *h, const struct blob_id *id)
{
	struct blob_id members[1 + PARTS_MAX];

	if (!is_intact(h, id))
		return false;
	for (uint32_t i = list_members(h, id, members); i-- > 0;)
		if (!is_intact(h, &members[i]))
			return false;
	return true;
}

void uploads_check_spawn(struct sim *s, struct host *h, struct bytes encoded_files)
{
	struct job_files files;
	struct unpack u;

	unpack_init(&u, encoded_files);
	job_files_decode(&u, &files);
	if ((files.input.size > 0 && !has_intact_copy(h, &files.input)) ||
	    (files.upload.size > 0 && !has_intact_copy(h, &files.upload)))
		sim_break(s, "a process starts with its input", "host %u", h->index);
}

bool uploads_run(uint64_t seed, const char *store, bool loud)
{
	struct sim *s = sim_open(seed, HOSTS, SCHEDULERS);

	s->loud = loud;
	if (store && !sim_database_open(s, store))
		sim_break(s, "the store is known", "%s", store);
	for (uint32_t i = 0; i < HOSTS; i++) {
		s->host[i].config.files_max = QUOTA;
		host_start(s, &s->host[i]);
	}
	run_for(s, 60 * SECOND_US);
	uploads_client_open(s);
	check_early_copy(s);
	run_rounds(s);
	uploads_client_close();

	const bool passed = !s->broken;

	printf("seed %" PRIu64 ": at %.0f s: %s %s\n", seed, (double)s->now_us / 1e6,
	       passed ? "every job got its input" : s->broken, s->broken_text);
	sim_close(s);
	return passed;
}
