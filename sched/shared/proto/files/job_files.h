/* The files of a job: references to its uploaded input, and the paths of its results. The content
 * itself travels outside the replicated log; see sched/files/transfer/README.md. */
#pragma once

#include "core/base/pack.h"

#define BLOB_HASH_SIZE 32u
/* Above any disk, and low enough that the sizes of all blobs add up without overflow. */
#define BLOB_SIZE_MAX (UINT64_C(1) << 44)
/* A root is read at once. */
#define BLOB_ROOT_SIZE_MAX (256u << 10)
/* All download patterns of a job. One pattern can match any number of files. */
#define DOWNLOAD_TEXT_MAX 16384u

/* Names immutable content. It includes the uploader, so that users cannot use or probe for each
 * other's content. */
struct blob_id {
	uint8_t hash[BLOB_HASH_SIZE]; /* BLAKE2b-256 */
	uint64_t size;                /* 0: no blob */
	uint32_t uid;
	/* Not 0 for a root, which lists other blobs of this total size (blob_parts.h). */
	uint64_t parts_size;
};

struct blob_text {
	char s[128];
};

#define BLOB_DIRECTORY "files"

bool blob_id_equal(const struct blob_id *a, const struct blob_id *b);
/* HASH-SIZE-UID, and -PARTS_SIZE for a root */
struct blob_text blob_id_text(const struct blob_id *id);
/* The blob's file, relative to the data directory. */
struct blob_text blob_id_path(const struct blob_id *id);
/* Accepts only what blob_id_text() produces. */
MUST_USE enum err blob_id_parse(struct bytes text, struct blob_id *out);
void blob_id_encode(struct pack *p, const struct blob_id *id);
struct blob_id blob_id_decode(struct unpack *u);

/* All `--input` values of a job: about 800 without paths. */
#define INPUTS_TEXT_MAX 32768u

/* See job_inputs.h. */
struct job_inputs {
	struct bytes text;     /* borrowed: a line for each input */
	struct blob_id bundle; /* set by the director once they are ready */
	struct id holder;      /* with it: the worker that has most of their bytes */
};

#define CHECKPOINT_PATH_MAX 255u

/* Only in an assignment; see sched/shared/job/checkpoint.h. */
struct attempt_checkpoint {
	struct bytes path;   /* borrowed: a download pattern as the user wrote it; empty for none */
	struct blob_id blob; /* to restore: the CHECKPOINT_FILE of an earlier attempt */
};

struct job_files {
	struct blob_id upload; /* a tar archive or a root, unpacked into the workdir */
	struct blob_id input;  /* standard input */
	struct bytes download; /* borrowed: normalized glob patterns, each followed by a newline */
	struct job_inputs inputs;
	struct attempt_checkpoint checkpoint;
};

bool job_files_any(const struct job_files *files);
void job_files_encode(struct pack *p, const struct job_files *files);
void job_files_decode(struct unpack *u, struct job_files *out);
/* Expand the braces in `pattern`, normalize it and append it to `list`. Returns NULL, or why it is invalid. */
const char *job_files_add_download(struct buffer *list, const char *pattern);
uint32_t job_files_count_patterns(struct bytes list);
/* The patterns that must match a file. The optional ones come last in a job's list. */
struct bytes job_files_required(struct bytes download, uint32_t optional_count);

/* The keeper starts a job that has files by executing this helper with the job's own arguments, and
 * with these descriptors. The worker passes the rest in the variable: one enum unpack_mode, `i` if
 * there is input or else `-`, and the download patterns. */
#define FILES_HELPER     "witan-files"
#define FILES_VARIABLE   "WITAN_FILES"
#define FILES_UPLOAD_FD  20
#define FILES_INPUT_FD   21
#define FILES_RESULTS_FD 22
#define FILES_BUNDLE_FD  26
#define FILES_RESTORE_FD 27
#define FILES_SAVE_FD    28
/* Only with a checkpoint: the id of the blob to restore, if any, a newline, and the path. */
#define CHECKPOINT_VARIABLE "WITAN_FILES_CHECKPOINT"
/* The ids of the upload and the input (or `-`), and the word, with spaces between them. */
#define FILES_HASHES_VARIABLE "WITAN_FILES_HASHES"
/* UPGRADE_FROM(0.6.0): only its supervisor reads the word. */
#define FILES_NO_ROOM_WORD "signal-no-room"
/* If the helper finds damage before the command starts, it reports that
 * (sched/worker/os/supervisor_status.h) and ends by this real-time signal. The worker then refuses the attempt. It
 * requires both, because the helper may have become the command, which must not do the same by
 * accident. A lack of room is reported in the same way. */
#define FILES_DAMAGE_SIGNAL 57
/* In the messages about these faults. */
#define FILES_DAMAGE_TEXT  "-* does not match its hash"
#define FILES_NO_ROOM_TEXT "the worker's disk is full"

/* The numbers are sent. */
enum file_fault {
	FILE_FAULT_NONE,
	FILE_FAULT_DAMAGED,
	FILE_FAULT_NO_ROOM,
};

enum unpack_mode {
	UNPACK_NOTHING = '-',
	UNPACK_PRIVATE = 'p',
	UNPACK_SHARED = 's', /* unless a parallel step has done it */
	UNPACK_RESUME = 'r', /* only if an earlier step was interrupted while unpacking */
};

/* In the attempt's directory: two little-endian sizes, a tar archive, and a footer
 * (results_footer.h). The first size is the archive's, and is written last, so 0 means incomplete.
 * The second is that of its leading entries; the others are files that the job left as they were
 * uploaded. */
#define RESULTS_FILE           "out.files"
#define RESULTS_HEADER_SIZE    16u
#define RESULTS_CHANGED_OFFSET 8u
/* Has the same format. */
#define CHECKPOINT_FILE "out.checkpoint"
/* Beside them: what was the job's private workdir, if its result files could not be packed, or as
 * cache if it has missed a path. The launcher has its own place for both (sched/worker/launcher/os/workdirs.h). */
#define UNPACKED_DIRECTORY "unpacked"
/* The launcher's names for the two kinds, followed by JOB_STEP_NUMBER. */
#define LAUNCHER_UNPACKED_PREFIX UNPACKED_DIRECTORY "_"
#define LAUNCHER_CACHED_PREFIX   "cached_"
#define UNPACKED_PATH_MAX        512u

/* The size of the archive, given the start of RESULTS_FILE; 0 if it is incomplete. */
uint64_t results_archive_size(struct bytes header);
