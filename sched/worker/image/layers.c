/* Links layers between cached images and the layout of a pull. */
#include "sched/worker/image/layers.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/worker/image/files.h"

#define BLOBS        LAYOUT_DIRECTORY "/blobs/sha256"
#define MEDIA_TYPE   "application/vnd.oci.image."
#define IMAGE_LAYERS "layers"
#define ALL_LAYERS   "[0-9a-f]*/" IMAGE_LAYERS "/*"

static bool is_named(struct bytes manifest, const char *path)
{
	return memmem(manifest.data, manifest.len, basename(path), strlen(basename(path))) != NULL;
}

/* With a `manifest`, only the files that it names. Returns the size of the new links' files. */
static uint64_t link_files(struct fd_path pattern, const struct bytes *manifest, int parent,
			   const char *directory, uint64_t room)
{
	uint64_t size = 0;
	glob_t files;
	struct stat st;

	(void)mkdirat(parent, directory, 0700);
	if (glob(pattern.s, 0, NULL, &files) != 0)
		return 0;
	const int to = directory_open(parent, directory);

	for (size_t i = 0; i < files.gl_pathc; i++) {
		const char *path = files.gl_pathv[i];

		if (manifest && !is_named(*manifest, path))
			continue;
		if (stat(path, &st) != 0 || size + (uint64_t)st.st_size > room)
			continue;
		if (linkat(AT_FDCWD, path, to, basename(path), 0) == 0)
			size += (uint64_t)st.st_size;
	}
	fd_close(to);
	globfree(&files);
	return size;
}

void layers_offer(const struct cache *cache, int scratch_fd)
{
	(void)mkdirat(scratch_fd, LAYOUT_DIRECTORY, 0700);
	(void)mkdirat(scratch_fd, LAYOUT_DIRECTORY "/blobs", 0700);
	(void)link_files(fd_path(cache->fd, ALL_LAYERS), NULL, scratch_fd, BLOBS, UINT64_MAX);
}

uint64_t layers_keep(int scratch_fd, struct bytes manifest, int image_fd, uint64_t room)
{
	return link_files(fd_path(scratch_fd, BLOBS "/*"), &manifest, image_fd, IMAGE_LAYERS, room);
}

static bool is_damaged(const char *path)
{
	AUTO_FD fd = open(path, O_RDONLY | O_CLOEXEC);
	char digest[IMAGE_DIGEST_LEN + 1];

	if (fd < 0)
		return false;
	const bool is_readable = file_digest(fd, digest);

	return !is_readable || strcmp(digest + strlen(IMAGE_DIGEST_PREFIX), basename(path)) != 0;
}

static bool remove_damaged(struct fd_path pattern, struct bytes manifest)
{
	bool found = false;
	glob_t files;

	if (manifest.len == 0 || glob(pattern.s, 0, NULL, &files) != 0)
		return false;
	for (size_t i = 0; i < files.gl_pathc; i++)
		if (is_named(manifest, files.gl_pathv[i]) && is_damaged(files.gl_pathv[i]))
			found |= unlink(files.gl_pathv[i]) == 0;
	globfree(&files);
	return found;
}

bool layers_discard_damaged(const struct cache *cache, int scratch_fd, struct bytes manifest)
{
	if (!remove_damaged(fd_path(scratch_fd, BLOBS "/*"), manifest))
		return false;
	(void)remove_damaged(fd_path(cache->fd, ALL_LAYERS), manifest);
	return true;
}

/* Frees `document`, and returns its descriptor. Like json_pack(), it passes a NULL on. */
static json_t *write_blob(int fd, const char *media_type, json_t *document)
{
	char *text = json_dumps(document, 0), path[128];
	json_t *descriptor = NULL;

	json_decref(document);
	if (!text)
		return NULL;
	const struct cache_key hash = cache_key(bytes_str(text));

	snprintf(path, sizeof(path), "blobs/sha256/%s", hash.s);
	if (file_replace_at(fd, path, bytes_str(text)))
		descriptor =
			json_pack("{ss ss+ si s{ss}}", "mediaType", media_type, "digest",
				  IMAGE_DIGEST_PREFIX, hash.s, "size", (int)strlen(text),
				  "annotations", "org.opencontainers.image.ref.name", LAYOUT_TAG);
	free(text);
	return descriptor;
}

bool layers_select(int fd, json_t *descriptor, const char *uncompressed_digest)
{
	if (symlinkat("../" LAYOUT_DIRECTORY "/blobs", fd, "blobs") != 0)
		return false;
	json_t *config = json_pack("{s{ss s[s]}}", "rootfs", "type", "layers", "diff_ids",
				   uncompressed_digest);
	json_t *manifest = json_pack("{si so s[O]}", "schemaVersion", 2, "config",
				     write_blob(fd, MEDIA_TYPE "config.v1+json", config), "layers",
				     descriptor);
	json_t *index = json_pack("{si s[o]}", "schemaVersion", 2, "manifests",
				  write_blob(fd, MEDIA_TYPE "manifest.v1+json", manifest));
	const bool has_index = index && json_dump_file(index, fd_path(fd, "index.json").s, 0) == 0;

	json_decref(index);
	return has_index && file_replace_at(fd, "oci-layout", BYTES(LAYOUT_MARKER));
}
