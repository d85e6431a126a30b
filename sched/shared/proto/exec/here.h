/* What a job with `--here` carries, so that a worker can prove that it has the submitter's directory.
 *
 * Neither a path nor an inode number proves that: machines that were installed from one image agree in
 * both. A directory is the same if its inode number is, and its file system is. The latter holds
 * - on the same running kernel, if the device numbers agree;
 * - elsewhere, if the worker finds the nonce that the submitter has just appended to a witness file on
 *   that file system. A copy made since then has other inode numbers or creation times. */
#pragma once

#include "core/base/pack.h"

/* With the uid, the name of a witness's folder. Archives leave it out. */
#define HERE_FOLDER_PREFIX ".witan-here-"

#define HERE_PATH_SIZE     256u
#define HERE_NONCE_SIZE    16u
#define HERE_BOOT_SIZE     36u
#define HERE_PROOF_MAX     1024u /* encoded */

struct here_inode {
	uint64_t number;
	uint64_t created_ns; /* 0 if the file system does not tell, as NFS may not */
};

struct here_witness {
	char path[HERE_PATH_SIZE]; /* absolute, or from the directory; "" if there is none */
	struct here_inode inode;
	uint64_t nonce_offset;
};

struct here_proof {
	uint32_t uid, umask;
	/* Equal for the jobs of one directory and minute, which share what is learnt about workers. */
	uint64_t site;
	/* The shell's name for the job's directory, which may have symbolic links. */
	char logical_path[HERE_PATH_SIZE];
	struct here_inode directory;
	uint8_t boot[HERE_BOOT_SIZE];
	uint64_t device;
	/* Either suffices. A worker may have mounted only the directory, which has the inner one, and
	 * `git clean` deletes that. */
	struct here_witness inner, outer;
	uint8_t nonce[HERE_NONCE_SIZE];
};

bool here_inodes_agree(struct here_inode a, struct here_inode b);
bool here_proof_has_witness(const struct here_proof *proof);
/* Whether `later` is of the same directory, and shows that a worker can still verify `earlier`. */
bool here_proof_confirms(const struct here_proof *later, const struct here_proof *earlier);
MUST_USE enum err here_proof_encode(const struct here_proof *proof, struct buffer *out);
MUST_USE enum err here_proof_decode(struct bytes body, struct here_proof *out);
/* Validate and consume a proof. Returns it still encoded, borrowed from the input. */
struct bytes here_proof_consume(struct unpack *u);
/* For one that has been validated. */
struct here_proof here_proof_read(struct bytes encoded);
