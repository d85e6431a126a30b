/* Hashes a canonical form of the spec. */
#include "sched/shared/job/spec/always_digest.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/job/spec/always_spec.h"
#include "sched/shared/job/spec/idempotency.h"
#include "sched/shared/job/spec/submit_request.h"
#include "sched/shared/proto/exec/here.h"

static int compare_items(const void *a, const void *b)
{
	return bytes_cmp(*(const struct bytes *)a, *(const struct bytes *)b);
}

/* Sort an encoded array whose items have `width` elements each. The result borrows from `storage`. */
static struct bytes sort_list(struct bytes list, uint32_t width, struct buffer *storage)
{
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, list) / width;

	if (count == 0)
		return list;
	struct bytes *items = must_calloc(count, sizeof(*items));

	for (uint32_t i = 0; i < count; i++) {
		const struct bytes start = u.remaining;

		unpack_skip(&u, width);
		items[i] = unpack_since(&u, start);
	}
	qsort(items, count, sizeof(*items), compare_items);
	struct pack p = pack_message(storage, count * width);

	for (uint32_t i = 0; i < count; i++)
		pack_raw(&p, items[i]);
	must(pack_err(&p) == OK);
	free(items);
	return buffer_bytes(storage);
}

/* The part of a proof that every submission repeats. The result borrows from `storage`. */
static struct bytes lasting_proof(struct bytes encoded, struct buffer *storage)
{
	if (encoded.len == 0)
		return encoded;
	const struct here_proof proof = here_proof_read(encoded);
	const struct here_proof lasting = {.uid = proof.uid, .umask = proof.umask};

	must_ok(here_proof_encode(&lasting, storage));
	return buffer_bytes(storage);
}

bool always_keeps_directory(const struct job_spec *submitted, const struct job_spec *existing)
{
	if (submitted->exec_options.here.len == 0 || existing->exec_options.here.len == 0)
		return true; /* the digests tell whether both have a proof */
	const struct here_proof later = here_proof_read(submitted->exec_options.here);
	const struct here_proof earlier = here_proof_read(existing->exec_options.here);

	return here_proof_confirms(&later, &earlier);
}

uint64_t always_digest(const struct job_spec *spec)
{
	struct submit_request plain = {.spec = *spec};
	AUTO_BUFFER env = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER constraints = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER secrets = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER proof = BUFFER_INIT(HERE_PROOF_MAX);
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);

	plain.spec.input = (struct job_stdin){0};
	plain.spec.exec_options.here = lasting_proof(spec->exec_options.here, &proof);
	plain.spec.inherited_env = (struct bytes){0}; /* it differs between shells */
	plain.spec.dependencies = (struct bytes){0};
	plain.spec.env = sort_list(spec->env, 1, &env);
	plain.spec.constraints = sort_list(spec->constraints, 1, &constraints);
	plain.spec.exec_options.secrets = sort_list(spec->exec_options.secrets, 2, &secrets);
	if (plain.spec.lease_ms == 0)
		plain.spec.lease_ms = ALWAYS_LEASE_MS;
	must_ok(submit_request_encode(&plain, &encoded)); /* job_spec_validate() has bounded it */
	return idempotency_digest(buffer_bytes(&encoded), 0);
}
