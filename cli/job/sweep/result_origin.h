/* What a row's result came from, and whether the present command would give the same. No I/O.
 *
 * The command, its secrets and the shared files make the *version* of a sweep. Each row may have its own input too. */
#pragma once

#include <stdint.h>

/* Hashes are odd, so none equals these. */
#define ORIGIN_UNRECORDED 2u /* as `command`: the job was not submitted with this directory */
#define ORIGIN_UNREADABLE 2u /* as `own` */

/* A member is 0 if the release that wrote the entry did not record it. */
struct result_origin {
	uint64_t command;
	uint64_t shared;
	uint64_t secrets; /* also 0 if there are none */
	uint64_t own;     /* also 0 if the rows have no files of their own */
	uint64_t named; /* of the files in place that the row's values name; 0 if there are none */
	uint64_t outputs; /* only in a directory's header; see named_files.h */
	/* The sizes and times of all uploaded files, which an entry without `shared` has instead. */
	uint64_t file_times;
};

enum origin_match {
	ORIGIN_SAME,
	ORIGIN_OTHER_INPUT,
	/* The entry's release recorded too little to compare. It counts as the same from now on. */
	ORIGIN_ASSUMED,
	/* For the rest, the user decides. */
	ORIGIN_OTHER_COMMAND,
	ORIGIN_OTHER_SHARED,
	ORIGIN_OTHER_SECRETS,
	ORIGIN_LOST_INPUT,
	ORIGIN_OTHER_NAMED, /* the row itself may have changed that file */
	ORIGIN_UNKNOWN,
	ORIGIN_MATCH_COUNT,
};

/* Which of the present files `file_times` covers. */
struct origin_coverage {
	bool has_shared_uploads;
	bool has_files_in_place; /* which it does not cover */
};

/* `was_kept` if the result has ever been kept for another origin than its own. */
enum origin_match result_origin_compare(const struct result_origin *earlier, bool was_kept,
					const struct result_origin *now,
					struct origin_coverage coverage);
/* Of the version and the row's input. Never 0. */
uint64_t result_origin_hash(const struct result_origin *origin);

struct version_text {
	char s[sizeof("v12345678")]; /* empty if the version is unknown */
};

struct version_text result_origin_version(const struct result_origin *origin);
