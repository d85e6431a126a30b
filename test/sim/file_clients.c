/* The users of jobs with files. Like the CLI, they start an upload over after any failure. They skip
 * RPC_UPLOAD_CONFIRM, so that only admission stands for the second copy. */
#include "test/sim/file_clients.h"

#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/shared/api/files.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/records/input_list.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/proto/files/blob_parts.h"
#include "sched/shared/proto/files/pack_head.h"
#include "test/sim/file_checks.h"
#include "test/sim/mix.h"
#include "test/sim/owners.h"
#include "test/sim/uploads.h"

#define SALT           UINT64_C(0x66696c6573)
#define BLOBS_PER_JOB  4u /* standard input, and a root with two parts */
#define INPUTS_PER_JOB 2u

struct client_blob {
	struct blob_id id;
	uint8_t *content;
	bool has_head;
};

struct file_client {
	uint32_t uid;
	struct client_blob blobs[BLOBS_PER_JOB];
	uint32_t blob_count, uploaded_count;
	struct upload_session session; /* its node is none between uploads */
	uint64_t offset;
	bool awaits_response;
	bool has_results;
	struct buffer inputs;
};

struct file_clients {
	struct rng rng;
	struct file_client *items;
	uint32_t count, capacity;
};

void file_clients_open(struct sim *s)
{
	s->file_clients = calloc(1, sizeof(*s->file_clients));
	must(s->file_clients);
	rng_init(&s->file_clients->rng, s->seed ^ SALT);
}

void file_clients_close(struct sim *s)
{
	for (uint32_t i = 0; i < s->file_clients->count; i++) {
		struct file_client *client = &s->file_clients->items[i];

		for (uint32_t k = 0; k < client->blob_count; k++)
			free(client->blobs[k].content);
		buffer_fini(&client->inputs);
	}
	free(s->file_clients->items);
	free(s->file_clients);
}

/* --- New jobs --- */

static struct blob_id add_blob(struct file_client *client, struct bytes content,
			       uint64_t parts_size)
{
	struct blob_id id = file_checks_blob_id(content, client->uid);

	id.parts_size = parts_size;
	client->blobs[client->blob_count++] =
		(struct client_blob){.id = id, .content = sim_copy(content)};
	return id;
}

static struct blob_id add_pack(struct file_client *client, struct bytes body, bool has_head)
{
	if (!has_head)
		return add_blob(client, body, 0);
	AUTO_BUFFER pack = BUFFER_INIT(PACK_HEAD_SIZE_MAX + body.len);

	uploads_encode_head(body, &pack);
	buffer_must_append(&pack, body);
	struct blob_id id = pack_head_id(buffer_bytes(&pack));

	id.uid = client->uid;
	client->blobs[client->blob_count++] = (struct client_blob){
		.id = id, .content = sim_copy(buffer_bytes(&pack)), .has_head = true};
	return id;
}

/* Valid until the next call. Most are small, because hashing would otherwise dominate the run. */
static struct bytes draw_content(struct rng *rng)
{
	static uint8_t content[2 * FILE_CHUNK_MAX];
	const size_t size = rng_between(rng, 16, rng_below(rng, 32) ? 4096 : sizeof(content));

	rng_fill(rng, content, size);
	return bytes_of(content, size);
}

static struct blob_id add_root(struct rng *rng, struct file_client *client)
{
	const struct bytes content = draw_content(rng);
	const bool has_heads = content.len % 4 != 0; /* the others are as from version 0.4.0 */
	AUTO_BUFFER root = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	struct blob_id parts[2];

	parts[0] = add_pack(client, BYTES("a part of every root"), has_heads);
	parts[1] = add_pack(client, content, has_heads);
	must_ok(blob_parts_encode(parts, 2, has_heads, &root));
	return add_blob(client, buffer_bytes(&root), parts[0].size + parts[1].size);
}

static void draw_uploads(struct rng *rng, struct file_client *client, struct job_files *files)
{
	const uint64_t choice = rng_below(rng, 3);

	if (choice == 0)
		files->upload = add_root(rng, client);
	if (choice == 1)
		files->upload = add_blob(client, draw_content(rng), 0);
	if (choice == 2 || rng_below(rng, 4) == 0)
		files->input = add_blob(client, draw_content(rng), 0);
}

/* Recent jobs of the same owner, which may still be running. */
static struct bytes draw_inputs(struct sim *s, struct file_client *client)
{
	struct file_clients *all = s->file_clients;
	uint64_t wanted = rng_between(&all->rng, 1, INPUTS_PER_JOB);
	struct id job;

	for (uint32_t i = all->count; i > 0 && wanted > 0; i--) {
		const struct file_client *producer = &all->items[i - 1];

		if (!producer->has_results || producer->uid != client->uid)
			continue;
		if (!load_job(s, i - 1, &job) || rng_below(&all->rng, 2))
			continue;
		const char *problem = job_inputs_add(&client->inputs, bytes_str(id_text(job).s));

		must(!problem);
		wanted--;
	}
	return buffer_bytes(&client->inputs);
}

/* One step that fails until its third attempt. */
static void replace_with_retried_step(struct rng *rng, struct buffer *steps)
{
	char duration_ms[16];
	const char *const argv[] = {"work", duration_ms, "1", "3"};
	struct buffer command;

	snprintf(duration_ms, sizeof(duration_ms), "%u", (unsigned)rng_between(rng, 1, 4000));
	buffer_init(&command, JOB_TEXT_MAX);
	enum err err = string_array_encode(argv, 4, &command);
	must(err == OK);
	const struct job_step step = {
		.command = buffer_bytes(&command), .retries = 3, .backoff_ms = 100};

	buffer_clear(steps);
	err = job_steps_encode(&step, 1, steps);
	must(err == OK);
	buffer_fini(&command);
}

/* The caller counts it once it is complete. */
static struct file_client *begin_client(struct sim *s)
{
	struct file_clients *all = s->file_clients;

	GROW(all->items, all->capacity, all->count + 1, 64);
	struct file_client *client = &all->items[all->count];

	*client = (struct file_client){.uid = owners_uid(s, all->count)};
	buffer_init(&client->inputs, INPUTS_TEXT_MAX);
	return client;
}

void file_clients_add_uploads(struct sim *s, struct job_spec *spec)
{
	draw_uploads(&s->file_clients->rng, begin_client(s), &spec->exec_options.files);
	s->file_clients->count++;
}

void file_clients_draw(struct sim *s, struct job_spec *spec, struct buffer *steps)
{
	struct file_clients *all = s->file_clients;

	if (!all)
		return;
	struct file_client *client = begin_client(s);
	struct job_files *files = &spec->exec_options.files;
	struct rng *rng = &all->rng;

	if (mix_has(s, MIX_UPLOADS) && rng_below(rng, 2))
		draw_uploads(rng, client, files);
	if (mix_has(s, MIX_INPUTS) && rng_below(rng, 3) == 0)
		files->inputs.text = draw_inputs(s, client);
	if (mix_has(s, MIX_RESULTS) && rng_below(rng, 2)) {
		files->download = BYTES("f\n");
		spec->replicate = rng_below(rng, 2);
		client->has_results = true;
	}
	/* The director refuses a checkpoint for several tasks or steps. */
	if (mix_has(s, MIX_CHECKPOINTS) && !job_spec_is_gang(spec) &&
	    spec->layouts.processes == 0 && rng_below(rng, 2)) {
		snprintf(spec->checkpoint, sizeof(spec->checkpoint), "state");
		if (steps->len > 0)
			replace_with_retried_step(rng, steps);
	}
	all->count++;
}

/* --- Uploads and submissions --- */

static struct file_client *find_client(const struct sim *s, uint32_t index)
{
	struct file_clients *all = s->file_clients;

	return all && index < all->count ? &all->items[index] : NULL;
}

bool file_clients_next_request(struct sim *s, uint32_t index, struct rpc_request *request,
			       struct buffer *arguments)
{
	struct file_client *client = find_client(s, index);

	if (!client || client->uploaded_count == client->blob_count)
		return false;
	if (client->awaits_response) /* it was lost, and a write cannot be repeated */
		client->session.node = id_none;
	client->awaits_response = true;
	if (id_is_none(client->session.node)) {
		request->method = RPC_UPLOAD_BEGIN;
		client->offset = 0;
		return true;
	}
	const struct client_blob *blob = &client->blobs[client->uploaded_count];
	const uint64_t size = min_u64(blob->id.size - client->offset, FILE_CHUNK_MAX);
	const struct upload_write write = {.serial = client->session.serial,
					   .offset = client->offset,
					   .data = bytes_of(blob->content + client->offset, size),
					   .last = client->offset + size == blob->id.size,
					   .parts_size = blob->id.parts_size,
					   .is_pack = blob->has_head};
	enum err err = upload_write_encode(&write, arguments);

	must(err == OK);
	request->method = RPC_UPLOAD_WRITE;
	request->node = client->session.node;
	client->offset += size;
	return true;
}

static void advance_upload(struct sim *s, struct file_client *client, struct bytes body)
{
	const struct blob_id *id = &client->blobs[client->uploaded_count].id;
	struct blob_status status;

	if (id_is_none(client->session.node)) {
		enum err err = upload_session_decode(body, &client->session);
		must(err == OK);
		return;
	}
	if (client->offset < id->size)
		return;
	if (blob_status_decode(body, &status) != OK || !blob_id_equal(&status.id, id))
		sim_break(s, "13: an upload is named by its content", "%s", blob_id_path(id).s);
	client->session.node = id_none;
	client->uploaded_count++;
}

static bool error_has(const struct rpc_response *response, const char *text)
{
	return response->error.len > 0 &&
	       memmem(response->error.data, response->error.len, text, strlen(text));
}

bool file_clients_take_response(struct sim *s, uint32_t index, const struct rpc_response *response,
				struct job_spec *spec)
{
	struct file_client *client = find_client(s, index);

	if (!client)
		return false;
	if (client->awaits_response) {
		client->awaits_response = false;
		if (response->code == EXIT_OK)
			advance_upload(s, client, response->body);
		else
			client->session.node = id_none;
		return true;
	}
	if (error_has(response, blob_state_text(BLOB_MISSING))) {
		client->uploaded_count = 0;
		return true;
	}
	if (error_has(response, "cannot be retried") ||
	    error_has(response, "left the job history")) {
		spec->exec_options.files.inputs.text = (struct bytes){0};
		return true;
	}
	return mix_has(s, MIX_FULL_DISKS) && error_has(response, blob_state_text(BLOB_DISK_FAILED));
}

/* --- Jobs that wait for their user --- */

static bool has_failed_input(const struct sim *s, struct bytes inputs)
{
	struct job_input input;
	struct job producer;

	while (job_inputs_next(&inputs, &input))
		if (truth_job(s, job_input_id(&input), &producer) &&
		    (producer.state == JOB_FAILED || producer.state == JOB_ABORTED))
			return true;
	return false;
}

static bool has_input_on_lost_node(struct sim *s, const struct kv *map, struct bytes inputs)
{
	struct input_list list = input_list_open(map, inputs, (struct input_cursor){0});
	struct input_group group;

	while (input_list_next(&list, &group))
		if (group.state == COPY_UNREACHABLE && !file_checks_find_host(s, group.worker))
			return true;
	return false;
}

static bool waits_in_vain(struct sim *s, const struct kv *map, const struct job *job)
{
	const struct job_inputs *inputs = &job->spec.exec_options.files.inputs;

	if (job_state_is_ended(job->state) || !job_inputs_are_pending(inputs))
		return false;
	return has_failed_input(s, inputs->text) || has_input_on_lost_node(s, map, inputs->text);
}

/* A scheduler that is gone for good may have the files. The operator removes it if it is still listed. */
static void remove_lost_schedulers(struct sim *s, struct host *director, const struct job *job)
{
	const struct kv *map = store_map(director->node->store);
	struct input_list list = input_list_open(map, job->spec.exec_options.files.inputs.text,
						 (struct input_cursor){0});
	struct input_group group;
	struct bytes record;
	bool is_unreachable = false;

	while (job->state == JOB_PENDING && input_list_next(&list, &group))
		is_unreachable |= group.state == COPY_UNREACHABLE;
	for (const struct host *h = s->host; is_unreachable && h < s->host + s->hosts; h++)
		if ((h->config.role & ROLE_SCHEDULER) && h->away_until_us == UINT64_MAX &&
		    state_find(map, state_key_worker(h->identity.id), &record))
			duty_ask(s, director, "remove", id_text(h->identity.id).s, 0);
	/* A reinstalled one has lost its disk, so the operator gives up the copies of its former id. */
	if (is_unreachable && state_find(map, state_key_scheduler(s->lost_node), &record))
		duty_ask(s, director, "powered-off-force", id_text(s->lost_node).s, 0);
}

/* An audit may have stored it since, which resumes no job. */
static bool was_stopped_for_checkpoint(const struct job *job)
{
	return job->state == JOB_STOPPED && job->checkpoint.checked_attempt > 0 &&
	       job->checkpoint.outcome != CHECKPOINT_NOT_SAVED;
}

static void resolve_wait(struct sim *s, struct host *director, const struct job *job)
{
	struct job_action_request resume = {.action = JOB_ACTION_RESUME,
					    .discards_checkpoint = true};
	struct buffer arguments;

	buffer_init(&arguments, FRAME_MAX);
	remove_lost_schedulers(s, director, job);
	if (waits_in_vain(s, store_map(director->node->store), job)) {
		enum err err = job_request_encode(id_text(job->id).s, &arguments);
		must(err == OK);
		person_asks(s, director, RPC_JOB_CANCEL, &arguments);
	} else if (was_stopped_for_checkpoint(job)) {
		id_format(job->id, resume.prefix);
		enum err err = job_action_request_encode(&resume, &arguments);
		must(err == OK);
		person_asks(s, director, RPC_JOB_ACTION, &arguments);
	}
	buffer_fini(&arguments);
}

void file_clients_resolve_waits(struct sim *s)
{
	struct job job;

	for (uint32_t i = 0; i < file_checks_job_count(s); i++) {
		struct host *director = check_director(s);

		if (director && truth_job(s, file_checks_job_at(s, i), &job))
			resolve_wait(s, director, &job);
	}
}
