/* Predicts a backup's next reads. A wrong prediction only costs time: the appender checks each chunk,
 * and asks the director for whatever is missing.
 *
 * These reads never make the director fetch a blob. It has to store one to serve it, so a later file
 * could take the room of one that the backup cannot do without. */
#include "cli/store_copy/backup_prefetch.h"

#include <stdlib.h>

#include "cli/client/arguments.h"
#include "cli/client/prefetch.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

#define BATCH_BYTES_MAX ((uint64_t)CLIENT_WINDOW * FILE_CHUNK_MAX)
/* It includes the parts of roots, whose number is known only once those have arrived. */
#define BATCH_CHUNKS_MAX (4 * PREFETCH_BATCH_MAX)

struct awaited_root {
	struct backup_prefetch *p;
	struct blob_id id;
	bool has_arrived;
};

struct backup_prefetch {
	struct client *client;
	const struct backup_appender *appender;
	struct prefetch *batch; /* NULL before the first */
	struct kv *requested;   /* in this batch, by their arguments */
	uint64_t bytes_left;    /* less those of the awaited roots' parts */
	struct awaited_root roots[PREFETCH_BATCH_MAX];
	uint32_t root_count;
};

struct backup_prefetch *backup_prefetch_open(struct client *c,
					     const struct backup_appender *appender)
{
	struct backup_prefetch *p = must_calloc(1, sizeof(*p));

	p->client = c;
	p->appender = appender;
	return p;
}

static void end_batch(struct backup_prefetch *p)
{
	if (!p->batch)
		return;
	prefetch_close(p->batch);
	kv_close(p->requested);
}

void backup_prefetch_close(struct backup_prefetch *p)
{
	end_batch(p);
	free(p);
}

/* Valid as long as the result of ARGUMENTS(). */
static struct bytes encode_read(const struct blob_id *id, uint64_t offset)
{
	struct blob_request request = backup_read_request(id, offset);

	request.only_if_stored = true;
	return ARGUMENTS(blob_request_encode, &request);
}

static bool is_requested(const struct backup_prefetch *p, struct bytes arguments)
{
	return p->batch && kv_get(p->requested, arguments, &(struct bytes){0}) == OK;
}

static void add_parts_of_root(struct prefetch *batch, void *context,
			      const struct rpc_response *response);

/* Adds the chunks that start in [offset, end). `root` gets the response, unless it is NULL. */
static void add_chunks(struct backup_prefetch *p, const struct blob_id *id, uint64_t offset,
		       uint64_t end, struct awaited_root *root)
{
	for (; offset < end && kv_count(p->requested) < BATCH_CHUNKS_MAX;
	     offset += FILE_CHUNK_MAX) {
		const struct bytes arguments = encode_read(id, offset);

		if (is_requested(p, arguments))
			continue;
		must_ok(kv_put(p->requested, arguments, BYTES("")));
		prefetch_add(p->batch,
			     (struct prefetch_request){
				     .method = RPC_BACKUP_READ,
				     .arguments = arguments,
				     .data_size_max = min_u64(id->size - offset, FILE_CHUNK_MAX),
				     .handle = root ? add_parts_of_root : NULL,
				     .context = root});
	}
}

static void add_parts_of_root(struct prefetch *, void *context, const struct rpc_response *response)
{
	struct awaited_root *root = context;
	struct blob_parts parts;

	root->has_arrived = true;
	if (blob_parts_decode(response->body, &parts) != OK || parts.size != root->id.parts_size)
		return;
	for (uint32_t i = 0; i < parts.count; i++) {
		const struct blob_id part = blob_parts_at(&parts, i, root->id.uid);

		if (backup_appender_will_read(root->p->appender, &part))
			add_chunks(root->p, &part, 0, part.size, NULL);
	}
}

/* Adds a blob with its parts, or nothing. Returns whether later blobs may follow: whatever comes
 * after a gap in the batch would be discarded. */
static bool add_whole(struct backup_prefetch *p, const struct blob_id *id)
{
	const bool is_root = id->parts_size > 0;
	struct awaited_root *root = NULL;

	if (id->size > p->bytes_left || id->parts_size > p->bytes_left - id->size)
		return false;
	if (kv_count(p->requested) >= PREFETCH_BATCH_MAX || p->root_count == PREFETCH_BATCH_MAX)
		return false;
	if (is_root && id->size > FILE_CHUNK_MAX)
		return false;
	if (is_root) {
		root = &p->roots[p->root_count++];
		*root = (struct awaited_root){.p = p, .id = *id};
	}
	p->bytes_left -= id->size + id->parts_size;
	add_chunks(p, id, 0, id->size, root);
	return true;
}

/* Returns whether later blobs may follow. */
static bool add_current_blob(struct backup_prefetch *p)
{
	const struct blob_request *request = &p->appender->request;
	const uint64_t size = min_u64(request->id.size - request->offset, p->bytes_left);

	if (request->offset == 0 && add_whole(p, &request->id))
		return true;
	add_chunks(p, &request->id, request->offset, request->offset + size, NULL);
	p->bytes_left -= size;
	return p->bytes_left > 0 && request->id.parts_size == 0;
}

static void add_later_blobs(struct backup_prefetch *p)
{
	const struct backup_appender *a = p->appender;
	struct bytes rest = a->rest;
	struct backup_line line;

	for (uint32_t i = a->next_part; i < a->parts.count; i++) {
		const struct blob_id part = blob_parts_at(&a->parts, i, a->line.id.uid);

		if (backup_appender_will_read(a, &part) && !add_whole(p, &part))
			return;
	}
	while (rest.len > 0 && backup_line_next(&rest, &line) == OK) {
		const bool is_read =
			line.place != BACKUP_ON_WORKER && backup_appender_will_read(a, &line.id);

		if (is_read && !add_whole(p, &line.id))
			return;
	}
}

/* The batch then lacks the parts of that root, but it still has the later files. */
static bool has_missed_current_root(const struct backup_prefetch *p)
{
	for (uint32_t i = 0; i < p->root_count; i++)
		if (blob_id_equal(&p->roots[i].id, &p->appender->line.id))
			return !p->roots[i].has_arrived;
	return false;
}

static void run_next_batch(struct backup_prefetch *p)
{
	end_batch(p);
	p->batch = prefetch_open(p->client);
	p->requested = kv_open(SIZE_MAX / 2);
	p->bytes_left = BATCH_BYTES_MAX;
	p->root_count = 0;
	if (add_current_blob(p))
		add_later_blobs(p);
	prefetch_run(p->batch);
}

bool backup_prefetch_read(struct backup_prefetch *p, struct bytes *chunk)
{
	const struct blob_request *request = &p->appender->request;

	if (request->was_damaged || has_missed_current_root(p))
		return false;
	if (!is_requested(p, encode_read(&request->id, request->offset)))
		run_next_batch(p);
	return client_try(p->client, RPC_BACKUP_READ, id_none,
			  encode_read(&request->id, request->offset), BACKUP_IDLE_MS,
			  chunk) == EXIT_OK;
}
