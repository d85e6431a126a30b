/* Lists the entries of a result archive as its bytes pass by. It unpacks nothing. */
#pragma once

#include <sodium.h>

#include "sched/shared/proto/files/tar_header.h"
#include "sched/shared/proto/results/results_footer.h"

enum tar_phase { TAR_HEADER, TAR_ATTRIBUTES, TAR_CONTENT, TAR_ENDED, TAR_INVALID };

struct tar_scanner {
	crypto_onetimeauth_state content;
	bool hashes;
	enum tar_phase phase;
	uint64_t position;
	uint64_t size, left;   /* of the current part: without its padding, and unread with it */
	struct buffer pending; /* a header, or attributes */
	struct tar_decoder decoder;
};

void tar_scanner_init(struct tar_scanner *scanner, bool hashes);
void tar_scanner_fini(struct tar_scanner *scanner);
/* Consume `data` up to the end of the next entry. Returns that entry, which is valid until the next
 * call, or NULL once `data` is used up. */
const struct tar_entry *tar_scanner_next(struct tar_scanner *scanner, struct bytes *data);
