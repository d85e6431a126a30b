/* Verified copies of a job's upload and input. */
#include "sched/archive/expected.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/os/fd.h"
#include "sched/archive/report.h"
#include "sched/archive/tree.h"
#include "sched/proto/job_files.h"

#define COPY_BYTES (256u << 10)

static bool copy_checked(int from, int to, const struct blob_id *id, const char *what)
{
	static uint8_t data[COPY_BYTES];
	uint8_t hash[BLOB_HASH_SIZE];
	crypto_generichash_state state;
	uint64_t left = id->size;
	ssize_t len;

	crypto_generichash_init(&state, NULL, 0, sizeof(hash));
	while (left > 0 && (len = read(from, data, min_u64(left, sizeof(data)))) > 0) {
		crypto_generichash_update(&state, data, (size_t)len);
		if (!fd_write_all(to, bytes_of(data, (size_t)len)))
			return report("cannot copy the job's %s: %s", what, strerror(errno));
		left -= (uint64_t)len;
	}
	crypto_generichash_final(&state, hash, sizeof(hash));
	return (left == 0 && memcmp(hash, id->hash, sizeof(hash)) == 0) ||
	       report("the job's %s on this worker is not what was submitted", what);
}

static bool replace_by_copy(int fd, const struct blob_id *id, const char *directory,
			    const char *what)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/.input.XXXXXX", directory);
	const int copy = mkostemp(path, O_CLOEXEC);

	if (copy < 0)
		return report("cannot create a file in %s: %s", directory, strerror(errno));
	unlink(path);
	const bool ok = copy_checked(fd, copy, id, what) &&
			((lseek(copy, 0, SEEK_SET) == 0 && dup2(copy, fd) >= 0) ||
			 report("cannot use the job's %s: %s", what, strerror(errno)));

	close(copy);
	return ok;
}

static bool verify(int fd, struct bytes id_text, const char *directory, const char *what)
{
	struct blob_id id;

	if (bytes_equal(id_text, BYTES("-"))) {
		close(fd);
		return true;
	}
	if (blob_id_parse(id_text, &id) != OK)
		return report(FILES_EXPECTED_VARIABLE " is malformed");
	if (id.parts_size == 0)
		return replace_by_copy(fd, &id, directory, what);
	tree_expect(&id); /* its files are hashed as they are unpacked */
	return (fd == FILES_UPLOAD_FD && tree_is_offered(fd)) ||
	       report("the job's %s on this worker is not what was submitted", what);
}

bool expected_files_verify(void)
{
	const char *value = getenv(FILES_EXPECTED_VARIABLE);
	char directory[PATH_MAX / 2];
	struct bytes rest;

	if (value == NULL)
		return true;
	const struct bytes upload = bytes_split(bytes_str(value), ' ', &rest);
	const struct bytes input = bytes_split(rest, ' ', &rest);

	snprintf(directory, sizeof(directory), "%.*s", (int)rest.len, (const char *)rest.data);
	return sodium_init() >= 0 && verify(FILES_UPLOAD_FD, upload, directory, "upload") &&
	       verify(FILES_INPUT_FD, input, directory, "input") &&
	       unsetenv(FILES_EXPECTED_VARIABLE) == 0;
}
