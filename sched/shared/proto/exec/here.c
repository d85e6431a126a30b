/* Encodes and compares proofs. */
#include "sched/shared/proto/exec/here.h"

#include <string.h>

#include "core/base/codec.h"
#include "core/base/must.h"

CODEC(here_proof,
      FIELD_U32(uid),
      FIELD_U32_IN(umask, 0, 0777),
      FIELD_U64(site),
      FIELD_STR(logical_path),
      FIELD_U64(directory.number),
      FIELD_U64(directory.created_ns),
      FIELD_FIXED(boot),
      FIELD_U64(device),
      FIELD_STR(inner.path),
      FIELD_U64(inner.inode.number),
      FIELD_U64(inner.inode.created_ns),
      FIELD_U64_IN(inner.nonce_offset, 0, INT64_MAX),
      FIELD_STR(outer.path),
      FIELD_U64(outer.inode.number),
      FIELD_U64(outer.inode.created_ns),
      FIELD_U64_IN(outer.nonce_offset, 0, INT64_MAX),
      FIELD_FIXED(nonce));

bool here_proof_has_witness(const struct here_proof *proof)
{
	return proof->inner.path[0] || proof->outer.path[0];
}

bool here_inodes_agree(struct here_inode a, struct here_inode b)
{
	return a.number == b.number &&
	       (a.created_ns == b.created_ns || a.created_ns == 0 || b.created_ns == 0);
}

static bool witnesses_agree(const struct here_witness *a, const struct here_witness *b)
{
	return a->path[0] && b->path[0] && here_inodes_agree(a->inode, b->inode);
}

bool here_proof_confirms(const struct here_proof *later, const struct here_proof *earlier)
{
	if (!here_inodes_agree(later->directory, earlier->directory))
		return false;
	if (here_proof_has_witness(later) || here_proof_has_witness(earlier))
		return witnesses_agree(&later->inner, &earlier->inner) ||
		       witnesses_agree(&later->outer, &earlier->outer);
	return later->device == earlier->device &&
	       memcmp(later->boot, earlier->boot, sizeof(later->boot)) == 0;
}

struct bytes here_proof_consume(struct unpack *u)
{
	const struct bytes start = u->remaining;
	struct here_proof proof = {0};

	codec_unpack(u, here_proof_table(), &proof);
	const struct bytes encoded = unpack_since(u, start);

	if (encoded.len > HERE_PROOF_MAX)
		unpack_fail(u, ERR_TOO_BIG);
	return encoded;
}

struct here_proof here_proof_read(struct bytes encoded)
{
	struct here_proof proof;

	must_ok(here_proof_decode(encoded, &proof));
	return proof;
}
