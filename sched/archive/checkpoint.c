/* The archive of a checkpoint. */
#include "sched/archive/checkpoint.h"

#include <errno.h>
#include <sodium.h>
#include <unistd.h>

#include "sched/archive/create.h"
#include "sched/archive/extract.h"
#include "sched/archive/report.h"
#include "sched/proto/job_files.h"

#define READ_BYTES (256u << 10)

struct restorer {
	crypto_generichash_state hash;
	int fd;
	uint8_t data[READ_BYTES];
};

static ssize_t read_hashed(struct restorer *r, size_t len)
{
	const ssize_t n = read(r->fd, r->data, len);

	if (n > 0)
		crypto_generichash_update(&r->hash, r->data, (size_t)n);
	return n;
}

static la_ssize_t read_archive(struct archive *archive, void *context, const void **data)
{
	struct restorer *r = context;

	(void)archive;
	*data = r->data;
	return read_hashed(r, READ_BYTES);
}

static bool selects_all(void *context, const char *name, uint64_t position)
{
	(void)context, (void)name, (void)position;
	return true;
}

bool checkpoint_restore(int fd, const char *plan)
{
	static struct restorer r;
	struct bytes path;
	const struct bytes name = bytes_split(bytes_str(plan), '\n', &path);
	uint8_t hash[BLOB_HASH_SIZE];
	struct blob_id id;

	if (name.len == 0)
		return true;
	r.fd = fd;
	crypto_generichash_init(&r.hash, NULL, 0, sizeof(hash));
	const bool ok = read_hashed(&r, RESULTS_HEADER_SIZE) == RESULTS_HEADER_SIZE &&
			extract_selected(&(struct extract_source){read_archive, selects_all, &r});

	while (read_hashed(&r, READ_BYTES) > 0)
		continue;
	crypto_generichash_final(&r.hash, hash, sizeof(hash));
	if (blob_id_parse(name, &id) != OK || memcmp(hash, id.hash, sizeof(hash)) != 0)
		return report("the job's checkpoint is damaged in the worker's cache; a retry "
			      "fetches it again");
	return ok || report("cannot restore the job's checkpoint");
}

static bool write_archive(int fd, const char *path, struct buffer *patterns)
{
	const char *problem = job_files_add_download(patterns, path);
	struct uploaded_files none;
	uint64_t size = 0;
	bool complete = true;

	if (problem)
		return report("checkpoint %s: %s", path, problem);
	uploaded_files_init(&none);
	(void)lseek(fd, RESULTS_HEADER_SIZE, SEEK_SET);
	const bool ok = create_results(fd, buffer_bytes(patterns), &none, &size, &complete);

	uploaded_files_fini(&none);
	return ok && complete && (size > 0 || report("the job left no file for %s", path)) &&
	       (create_results_header(fd, size) ||
		report("cannot write the checkpoint: %s", strerror(errno)));
}

void checkpoint_save(int fd, const char *plan)
{
	const char *newline = strchr(plan, '\n');
	struct buffer patterns;

	buffer_init(&patterns, DOWNLOAD_TEXT_MAX);
	if (!newline || !write_archive(fd, newline + 1, &patterns)) {
		(void)!ftruncate(fd, 0);
		report("no checkpoint was saved%s",
		       plan[0] == '\n' ? "" : "; the previous one is kept");
	}
	buffer_fini(&patterns);
}
