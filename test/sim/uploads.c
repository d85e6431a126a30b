/* Each round uploads content and submits a job, perhaps with a crash on the way. At the moment of
 * acceptance the director loses power and its copies. The job must still succeed. Every other upload
 * is a root with several parts, one of which all roots share. */
#include "test/sim/uploads.h"

#include <inttypes.h>
#include <sodium.h>

#include "core/base/must.h"
#include "net/node/internal.h"
#include "net/transport/link_internal.h"
#include "sched/api/files.h"
#include "sched/api/jobs.h"
#include "sched/proto/blob_parts.h"
#include "test/sim/database.h"

#define SECOND_US   UINT64_C(1000000)
#define HOSTS       6u
#define SCHEDULERS  3u
#define ROUNDS      12u
#define CONTENT_MAX (3u * FILE_CHUNK_MAX)
#define QUOTA       (UINT64_C(3) * CONTENT_MAX)
#define PARTS_MAX   5u
#define TRIES_MAX   200u
#define USER_UID    1000u
#define NO_RESPONSE (-1)

/* The client sends from the last worker, which never fails. */
static struct {
	struct buffer arguments, body;
	uint64_t request_id;
	uint32_t uid;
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
static int call(struct sim *s, const struct host *to, enum rpc_method method, enum err encoded)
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
	for (uint32_t ms = 0; ms < 5000 && client.code == NO_RESPONSE; ms++)
		run_for(s, 1000);
	return client.code;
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

static void check_file(void *context, const char *name)
{
	struct disk_check *check = context;
	const struct disk_reader disk = disk_of(check->h);
	uint8_t hash[BLOB_HASH_SIZE];
	struct buffer content;
	struct blob_id id;

	if (blob_id_parse(bytes_str(name), &id) != OK)
		return;
	buffer_init(&content, QUOTA);
	must(disk.read(disk.self, blob_id_path(&id).s, &content) == OK);
	crypto_generichash(hash, sizeof(hash), content.data, content.len, NULL, 0);
	if (memcmp(hash, id.hash, sizeof(hash)) != 0)
		sim_break(check->s, "a stored file matches its name", "host %u", check->h->index);
	check->bytes += content.len;
	buffer_fini(&content);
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

	if (rng_below(&s->rng, 10) != 0)
		return;
	run_for(s, rng_below(&s->rng, 20000));
	(rng_below(&s->rng, 2) ? host_power : host_kill)(s, h);
	check_disk(s, h);
	host_start(s, h);
}

static bool upload(struct sim *s, const struct host *director, struct bytes content,
		   uint64_t parts_size, struct blob_id *out)
{
	struct upload_session session;
	struct blob_status status = {0};

	if (call(s, director, RPC_UPLOAD_BEGIN, OK) != EXIT_OK)
		return false;
	must(upload_session_decode(buffer_bytes(&client.body), &session) == OK);
	for (size_t offset = 0; offset < content.len; offset += FILE_CHUNK_MAX) {
		const bool last = content.len - offset <= FILE_CHUNK_MAX;
		const struct upload_write write = {
			.serial = session.serial,
			.offset = offset,
			.data = bytes_of(content.data + offset,
					 last ? content.len - offset : FILE_CHUNK_MAX),
			.last = last,
			.parts_size = parts_size};

		maybe_crash(s);
		if (call(s, director, RPC_UPLOAD_WRITE,
			 upload_write_encode(&write, &client.arguments)) != EXIT_OK)
			return false;
		must(blob_status_decode(buffer_bytes(&client.body), &status) == OK);
	}
	*out = status.id;
	return true;
}

static bool upload_parts(struct sim *s, const struct host *director, struct bytes content,
			 struct blob_id *out)
{
	struct blob_id parts[PARTS_MAX];
	uint32_t count = 1;
	struct buffer root;

	if (!upload(s, director, BYTES("shared"), 0, parts))
		return false;
	const uint64_t size = parts[0].size + content.len;

	for (size_t len; content.len > 0;
	     content = bytes_of(content.data + len, content.len - len)) {
		len = content.len < CONTENT_MAX / (PARTS_MAX - 1) ? content.len
								  : CONTENT_MAX / (PARTS_MAX - 1);
		if (!upload(s, director, bytes_of(content.data, len), 0, &parts[count++]))
			return false;
	}
	buffer_init(&root, BLOB_ROOT_SIZE_MAX);
	must(blob_parts_encode(parts, count, &root) == OK);
	const bool ok = upload(s, director, buffer_bytes(&root), size, out);

	buffer_fini(&root);
	return ok;
}

/* It skips RPC_UPLOAD_CONFIRM, so that only admission stands for the second copy. */
static struct id submit(struct sim *s, uint32_t round, uint64_t delay_us, struct blob_id *input)
{
	static uint8_t content[CONTENT_MAX];
	const size_t len = rng_between(&s->rng, 1, sizeof(content));
	struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4work"),
			 .not_before_us = host_wall_us(s, s->host) + delay_us}};
	struct submit_response response = {0};
	const bool has_parts = (round / 2 + s->seed) % 2;
	int code = EXIT_USAGE;

	rng_fill(&s->rng, content, len);
	snprintf(request.key, sizeof(request.key), "round %u", round);
	for (uint32_t i = 0; i < TRIES_MAX && code != EXIT_OK && !s->broken; i++) {
		run_for(s, i < 10 ? i * UINT64_C(1000) : SECOND_US);
		const struct host *director = check_director(s);

		if (!director ||
		    (code == EXIT_USAGE &&
		     !(has_parts ? upload_parts(s, director, bytes_of(content, len), input)
				 : upload(s, director, bytes_of(content, len), 0, input))))
			continue;
		maybe_crash(s);
		*(has_parts ? &request.spec.exec_options.files.upload
			    : &request.spec.exec_options.files.input) = *input;
		code = call(s, director, RPC_SUBMIT,
			    submit_request_encode(&request, &client.arguments));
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

static void run_round(struct sim *s, uint32_t round, const struct blob_id *waiting)
{
	struct blob_id input = {0};
	const struct id id = submit(s, round, round % 2 * 5 * SECOND_US, &input);
	struct job job = {0};
	bool done = false;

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
}

static void run_rounds(struct sim *s)
{
	struct blob_request waiting = {0};

	waiting.job = submit(s, 0, 86400 * SECOND_US, &waiting.id);
	for (uint32_t round = 1; round <= ROUNDS && !s->broken; round++)
		run_round(s, round, &waiting.id);
	for (uint32_t i = 0; i < HOSTS; i++)
		check_disk(s, &s->host[i]);
	client.code = NO_RESPONSE;
	for (uint32_t i = 0; i < TRIES_MAX && client.code == NO_RESPONSE && !s->broken; i++)
		(void)call(s, s->host, RPC_BLOB_READ,
			   blob_request_encode(&waiting, &client.arguments));
	if (client.code != EXIT_DENIED)
		sim_break(s, "a worker reads only its own jobs' input", "code %d", client.code);
}

void uploads_check_spawn(struct sim *s, struct host *h, struct bytes encoded_files)
{
	struct job_files files;
	struct unpack u;

	unpack_init(&u, encoded_files);
	job_files_decode(&u, &files);
	if ((files.input.size > 0 && !uploads_has_copy(h, &files.input)) ||
	    (files.upload.size > 0 && !uploads_has_copy(h, &files.upload)))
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
	run_rounds(s);
	uploads_client_close();

	const bool passed = !s->broken;

	printf("seed %" PRIu64 ": at %.0f s: %s %s\n", seed, (double)s->now_us / 1e6,
	       passed ? "every job got its input" : s->broken, s->broken_text);
	sim_close(s);
	return passed;
}
