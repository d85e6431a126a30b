/* How `witan-files prepare` has the CLI store an upload, over a stream socket. Each message is one
 * byte of enum prepare_message, a little-endian 32-bit length, and that many bytes. An answer is not
 * framed, because witan-files knows its length. The CLI ends witan-files if it cannot go on. */
#pragma once

#include "sched/shared/proto/files/job_files.h"

enum prepare_message {
	PREPARE_QUERY = 'q', /* a list of parts, answered like RPC_UPLOAD_QUERY */
	PREPARE_PART = 'p',  /* a pack; not answered */
	/* With PREPARE_ROWS_FORMAT, before the root: the shared selection, and then a row_selection for
	 * each row (part_selection.h). Each has its 32-bit length in front. */
	PREPARE_SELECTIONS = 'e',

	/* One of these is the last. */
	PREPARE_ROOT = 'r',    /* the content of the root */
	PREPARE_ARCHIVE = 'a', /* empty: the files need `witan-files pack` */
	PREPARE_SMALL = 's',   /* empty, and followed by a small archive, up to the end */
};

/* The FORMAT argument of witan-files for an ordinary upload. */
#define PREPARE_PLAIN_FORMAT "--heads"

/* The same for an array whose rows have files of their own. The CLI
 * first sends a list of rows: its 32-bit length, and for each row its paths and an empty one, all
 * NUL-terminated. */
#define PREPARE_ROWS_FORMAT "--rows"
#define PREPARE_ROWS_MAX    (256u << 20)
/* This takes the same list, and answers with a 64-bit fingerprint of each row's files. */
#define FINGERPRINT_VERB "fingerprint"
/* So do these. They answer with 64 bits for the content of the shared files, and then for each row's
 * own. Each value is odd, unless a file is missing or cannot be read. */
#define DIGEST_VERB         "digest"
#define DIGEST_REREAD_VERB  "redigest"
#define DIGEST_UNREADABLE   2u

#define PREPARE_HEADER_SIZE 5u
#define PREPARE_MESSAGE_MAX (256u << 20)
