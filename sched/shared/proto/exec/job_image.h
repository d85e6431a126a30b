/* The container image of a job. See sched/worker/image/README.md. */
#pragma once

#include "core/base/pack.h"

#define IMAGE_DIGEST_PREFIX "sha256:"
#define IMAGE_DIGEST_LEN    71u
#define IMAGE_NAME_MAX      311u /* of a reference as it is submitted */
#define IMAGE_REFERENCE_MAX (IMAGE_NAME_MAX + 1 + IMAGE_DIGEST_LEN)
#define IMAGE_MOUNTS_MAX    64u
#define IMAGE_MOUNTS_SIZE   32768u /* encoded */
#define NO_ENTRYPOINT       "none"

/* The encoded command of a job that runs the image's own: one empty string. */
#define IMAGE_COMMAND BYTES("\x91\xa0")

/* After the digest in a resolver's output, if the registry did not answer. */
#define IMAGE_STALE_SUFFIX " stale"

enum image_pull { IMAGE_PULL_ALWAYS, IMAGE_PULL_IF_REACHABLE };

struct job_image {
	/* "": the job has no image. The director appends the digest that a worker has resolved. */
	char reference[IMAGE_REFERENCE_MAX + 1];
	char entrypoint[256]; /* "": the image's; NO_ENTRYPOINT; or a program */
	char workdir[256];    /* in the container; "": the default */
	struct bytes mounts;  /* borrowed: an encoded array of HOST:PATH[:ro] */
	char user[66];        /* USER[:GROUP]; "": the image's */
	uint32_t pull;        /* enum image_pull */

	/* Set by the director. */
	bool is_stale; /* the digest is an earlier one, because the registry did not answer */
	/* No task of a multi-node job has started: they are pulling, or checking `--here`. */
	bool awaits_pulls;

	/* Only in assignments. */
	char owner[80]; /* names the cache */
	/* The command's first words that run outside the image. Nonzero only in older spooled assignments. */
	uint32_t outer_words;
	bool resolve_only;       /* print the digest, and run nothing */
	bool uses_job_directory; /* the job has files there, or has named it */
};

enum image_source { IMAGE_REGISTRY, IMAGE_OCI_ARCHIVE, IMAGE_DOCKER_ARCHIVE };

/* The parts borrow from the text. */
struct image_reference {
	enum image_source source;
	struct bytes name;   /* the repository, or the archive's path */
	struct bytes tag;    /* may be empty; for an archive, which of its images */
	struct bytes digest; /* may be empty; for an archive, the hash of the file */
};

struct image_mount {
	struct bytes host, path;
	bool read_only;
};

/* These three return NULL, or an error message. */
const char *image_reference_parse(const char *text, struct image_reference *out);
const char *image_mount_parse(struct bytes text, struct image_mount *out);
const char *job_image_validate(const struct job_image *image);

bool image_digest_is_valid(struct bytes text);
/* Borrowed from the reference; empty if it has none. */
struct bytes job_image_digest(const struct job_image *image);
/* Whether there is an image, and its reference has no digest yet. */
bool job_image_is_unpinned(const struct job_image *image);
/* Whether there is an image, and the job's attempts have ATTEMPT_RESOLVES_IMAGE for it. */
bool job_image_is_pending(const struct job_image *image);
/* Append a valid digest to an unpinned reference. Returns false if it does not fit. */
bool job_image_pin(struct job_image *image, struct bytes digest);
void job_image_unpin(struct job_image *image);
/* Whether the image is an archive in the job's directory. */
bool job_image_is_in_job_directory(const struct job_image *image);

void job_image_encode(struct pack *p, const struct job_image *image);
void job_image_decode(struct unpack *u, struct job_image *out);

/* The job's user may be unable to reach the helper by name, so the keeper opens it on a descriptor.
 * Other helpers that come first keep that open, and execute IMAGE_HELPER_PATH like any command. */
#define IMAGE_HELPER      "witan-image"
#define IMAGE_PULL_NAME   "witan-pull" /* of a supervisor that pulls from within an overlay */
#define IMAGE_HELPER_FD   40
#define IMAGE_HELPER_PATH "/proc/self/fd/40"
/* From the keeper: the tools' PATH and a semicolon, and then the paths of skopeo and the other tools to try, in order,
 * with colons between. */
#define IMAGE_TOOLS_VARIABLE "WITAN_IMAGE_TOOLS"
#define IMAGE_TOOL_COUNT     4u
#define IMAGE_TOOL_LIST_SIZE 4096u /* for one of them */
#define IMAGE_TOOLS_SIZE                                                                           \
	(sizeof(IMAGE_TOOLS_VARIABLE "=") + IMAGE_TOOL_COUNT * (size_t)IMAGE_TOOL_LIST_SIZE)
/* From the keeper: a directory of the job's account. */
#define IMAGE_CACHE_DIRECTORY "images" /* in the data directory */
#define IMAGE_CACHE_VARIABLE  "WITAN_IMAGE_CACHE"
/* From a keeper or launcher that removes abandoned roots. */
#define IMAGE_SWEPT_VARIABLE "WITAN_IMAGE_SWEPT"
/* From the worker: image_cache_max, in bytes. */
#define IMAGE_QUOTA_VARIABLE "WITAN_IMAGE_CACHE_MAX"
/* From the launcher, the account's subordinate ids or why it has none: see sched/worker/image/id_range.h. */
#define IMAGE_RANGE_FD 41
