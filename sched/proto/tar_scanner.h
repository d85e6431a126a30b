/* Lists the entries of a result archive as its bytes pass by, for programs that do not link
 * libarchive. It knows the pax format as witan-files writes it, and unpacks nothing. */
#pragma once

#include <limits.h>
#include <sodium.h>

#include "core/base/id.h"
#include "sched/proto/results_footer.h"

#define TAR_BLOCK_SIZE 512u

/* In a result archive, this extended attribute marks a file that the job changed. It holds the
 * digest of the uploaded version, as text. */
#define UPLOADED_ATTRIBUTE "user.witan.uploaded"

enum tar_kind { TAR_FILE, TAR_DIRECTORY, TAR_LINK };

struct tar_entry {
	enum tar_kind kind;
	char name[PATH_MAX];   /* without a trailing slash */
	char target[PATH_MAX]; /* of a link */
	bool was_uploaded;     /* it has UPLOADED_ATTRIBUTE */
	uint64_t position;     /* of its first header, in the archive */
	/* Of the kind, and the content or target; zero unless the scanner `hashes`. A CRC would not
	 * do: it is the same for all files that end with their own. */
	struct id digest;
};

enum tar_phase { TAR_HEADER, TAR_ATTRIBUTES, TAR_CONTENT, TAR_ENDED, TAR_INVALID };

struct tar_scanner {
	crypto_onetimeauth_state content;
	bool hashes;
	enum tar_phase phase;
	uint64_t position;
	uint64_t size, left;   /* of the current part: without its padding, and unread with it */
	uint64_t pax_size;     /* overrides the header's, unless it is 0 */
	bool has_attributes;   /* `entry` holds what a pax header has said about the next one */
	struct buffer pending; /* a header, or attributes */
	struct tar_entry entry;
};

void tar_scanner_init(struct tar_scanner *scanner, bool hashes);
void tar_scanner_fini(struct tar_scanner *scanner);
/* Consume `data` up to the end of the next entry. Returns that entry, which is valid until the next
 * call, or NULL once `data` is used up. */
const struct tar_entry *tar_scanner_next(struct tar_scanner *scanner, struct bytes *data);

/* Write the header of a plain file that belongs to the user `owner`. Long names are cut. */
void tar_header_encode(const char *name, const char *owner, uint32_t size,
		       uint8_t out[TAR_BLOCK_SIZE]);
