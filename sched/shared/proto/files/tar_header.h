/* Encodes and decodes the headers of the tar archives that witan writes: POSIX's ustar and pax, with
 * version 1.0 of GNU tar's sparse files.
 *
 * witan has its own tar code because loading libarchive takes 3.8 ms of CPU time, which a job of 12 ms
 * would pay three times. Another writer would also change the hashes of uploads. */
#pragma once

#include <limits.h>
#include <sys/types.h>
#include <time.h>

#include "core/base/bytes.h"
#include "core/base/id.h"

#define TAR_BLOCK_SIZE 512u
/* Far above two paths and a few numbers. */
#define TAR_ATTRIBUTES_MAX (64u << 10)

/* In a result archive, this extended attribute marks a file that the job changed. It holds the
 * digest of the uploaded version, as text. */
#define UPLOADED_ATTRIBUTE "user.witan.uploaded"
/* This one marks a file that has displaced a result of an earlier attempt. */
#define OVERWROTE_ATTRIBUTE "user.witan.overwrote"
/* This one marks a file that an earlier attempt has written. */
#define EARLIER_ATTRIBUTE "user.witan.earlier"
/* In a download, this one marks an entry whose name has got a suffix (result_merger.h). */
#define KEPT_APART_ATTRIBUTE "user.witan.kept_apart"

/* witan writes only the first three. */
enum tar_kind { TAR_FILE, TAR_DIRECTORY, TAR_LINK, TAR_HARD_LINK, TAR_SPECIAL };

struct tar_entry {
	enum tar_kind kind;
	char name[PATH_MAX];   /* without a trailing slash */
	char target[PATH_MAX]; /* of a link */
	mode_t permissions;    /* without the set-id and sticky bits */
	struct timespec mtime;
	uint64_t size; /* of a file, with its holes */
	/* Of the content in the archive. If `is_sparse`, that is a list of ranges, and their data. */
	uint64_t stored_size;
	bool is_sparse;
	bool overwrote;     /* it has OVERWROTE_ATTRIBUTE */
	bool is_earlier;    /* it has EARLIER_ATTRIBUTE */
	bool is_kept_apart; /* it has KEPT_APART_ATTRIBUTE */
	bool was_uploaded;  /* it has UPLOADED_ATTRIBUTE */
	struct id uploaded; /* its value, or id_none */
	uint64_t position;  /* of its first header, in the archive */
	/* Of the kind, and the content or target; zero unless a tar_scanner `hashes`. A CRC would not
	 * do: it is the same for all files that end with their own. */
	struct id digest;
};

/* Starts zeroed. */
struct tar_decoder {
	struct tar_entry entry;
	uint64_t attributes_size;
	bool has_attributes; /* `entry` holds what a pax header has said about the next one */
	bool has_size, has_real_size, has_mtime, has_trailing_slash;
};

enum tar_block {
	TAR_BLOCK_ENTRY,      /* `entry` is complete, and its content follows */
	TAR_BLOCK_ATTRIBUTES, /* `attributes_size` bytes for tar_decode_attributes() follow */
	TAR_BLOCK_END,
	TAR_BLOCK_UNKNOWN, /* damaged, or of another tar format */
};

/* Returns false if it is too long. */
bool tar_entry_set_name(struct tar_entry *entry, struct bytes name);
/* Content is padded to whole blocks. */
uint64_t tar_padded_size(uint64_t size);

/* Whether the block has POSIX's magic and the right checksum. */
bool tar_is_ustar_header(const uint8_t block[TAR_BLOCK_SIZE]);
/* `position` is that of the block. */
enum tar_block tar_decode_header(struct tar_decoder *decoder, const uint8_t block[TAR_BLOCK_SIZE],
				 uint64_t position);
/* Returns false if they are damaged, or describe another format of sparse files. */
bool tar_decode_attributes(struct tar_decoder *decoder, struct bytes records);

/* Append the headers of a file, directory or symbolic link without an owner. They are shorter than
 * TAR_ATTRIBUTES_MAX. */
void tar_entry_encode(const struct tar_entry *entry, struct buffer *out);
/* Write the header of a plain file that belongs to the user `owner`. Long names are cut. */
void tar_header_encode(const char *name, const char *owner, uint32_t size,
		       uint8_t out[TAR_BLOCK_SIZE]);
