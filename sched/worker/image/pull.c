/* The steps of a pull. They run in scratch space, and the last one is a rename. */
#include "sched/worker/image/pull.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "core/os/tree_removal.h"
#include "sched/worker/image/files.h"
#include "sched/worker/image/id_range.h"
#include "sched/worker/image/layers.h"
#include "sched/worker/image/notes.h"
#include "sched/worker/image/user.h"
#include "sched/worker/report/report.h"

#if defined(__x86_64__)
#define ARCHITECTURE "amd64"
#elif defined(__aarch64__)
#define ARCHITECTURE "arm64"
#elif defined(__powerpc64__)
#define ARCHITECTURE "ppc64le"
#elif defined(__riscv)
#define ARCHITECTURE "riscv64"
#elif defined(__s390x__)
#define ARCHITECTURE "s390x"
#else
#define ARCHITECTURE "unknown"
#endif

/* 30 s. A small image must not use up its timeout behind a large one. */
#define REGISTRY_LOCK_TRIES 150u

/* In the scratch directory. */
#define INDEX    LAYOUT_DIRECTORY "/index.json"
#define ARCHIVE  "archive.tar"
#define UNPACKED "image"

#define SKOPEO   "skopeo", "--tmpdir=/proc/self/cwd"
/* Uncompressed layers of a Docker archive would keep the media type of gzip. */
#define FAST_GZIP "--dest-compress-level=1"

struct pull {
	struct source *source;
	const struct cache *cache;
	struct scratch scratch;
	struct image_config config;
	struct layer_stack stack;
	struct scratch registry_lock; /* its fd is -1 unless it is held */
	struct note index;            /* of the layout as it was downloaded */
	int unpacked_fd;
	bool had_bad_layer; /* one from the cache was damaged or missing, and is forgotten now */
	enum image_owners owners;
	struct pulled_image *image;
	struct pull_error *error;
};

static bool run(const struct pull *pull, const char *const *argv, bool fills_directory,
		struct buffer *output)
{
	return tool_run(&(struct tool_call){.argv = argv,
					    .directory = pull->scratch.fd,
					    .fills_directory = fills_directory,
					    .output = output},
			pull->error);
}

void pulled_image_release(struct pulled_image *image)
{
	stack_release(&image->stack);
	image_config_fini(&image->config);
	fd_close(image->fd);
	image->fd = -1;
}

/* Not source_key() itself, which names the whole image in older caches. */
static struct cache_key entry_key(const struct source *source, bool has_owners)
{
	const struct cache_key key = cache_key_of("image %s", source_key(source).s);

	return has_owners ? id_range_cache_key(key) : key;
}

bool pulled_image_open(struct pulled_image *image, const struct cache *cache, struct cache_key key)
{
	AUTO_BUFFER text = BUFFER_INIT(IMAGE_CONFIG_MAX);

	*image = (struct pulled_image){.fd = cache_use(cache, key.s), .key = key};
	return image->fd >= 0 && file_read_at(image->fd, IMAGE_CONFIG, &text) &&
	       image_config_parse(buffer_bytes(&text), &image->config);
}

/* A failure leaves `out` empty. */
static bool use_key(const struct pull *pull, struct cache_key key, bool has_owners,
		    struct pulled_image *out)
{
	const bool is_open = pulled_image_open(out, pull->cache, key);

	out->stack.has_owners = has_owners;
	if (is_open && stack_use(&out->stack, pull->cache, out->key, &out->config))
		return true;
	pulled_image_release(out);
	return false;
}

static bool use_entry(const struct pull *pull, bool has_owners, struct pulled_image *out)
{
	return use_key(pull, entry_key(pull->source, has_owners), has_owners, out) ||
	       (!has_owners && use_key(pull, source_key(pull->source), false, out));
}

/* A command that does not start as root cannot switch users, so it may as well own every file. */
static bool wants_owners(const struct pull *pull, const struct image_config *config)
{
	if (pull->owners == OWNERS_KEPT_IF_ROOT)
		return image_user_is_root(config->user);
	return pull->owners == OWNERS_KEPT;
}

static bool use_if_wanted(const struct pull *pull, bool has_owners)
{
	if (use_entry(pull, has_owners, pull->image) &&
	    wants_owners(pull, &pull->image->config) == has_owners)
		return true;
	pulled_image_release(pull->image);
	return false;
}

static bool use_cached(const struct pull *pull)
{
	return (pull->owners != OWNERS_DROPPED && use_if_wanted(pull, true)) ||
	       use_if_wanted(pull, false);
}

static bool read_config(struct pull *pull, struct bytes text)
{
	struct image_config *config = &pull->config;

	image_config_fini(config);
	if (!image_config_parse(text, config))
		return pull_fail(pull->error, "its configuration is malformed");
	if ((!config->os[0] || strcmp(config->os, "linux") == 0) &&
	    (!config->architecture[0] || strcmp(config->architecture, ARCHITECTURE) == 0))
		return true;
	return pull_fail_with(pull->error, PULL_REFUSED,
			      "it is for %.32s/%.32s, but this worker is linux/" ARCHITECTURE,
			      config->os, config->architecture);
}

static bool save_config(struct pull *pull)
{
	AUTO_BUFFER text = BUFFER_INIT(IMAGE_CONFIG_MAX);

	return run(pull, ARGV(SKOPEO, "inspect", "--config", ("oci:" LAYOUT)), false, &text) &&
	       read_config(pull, buffer_bytes(&text)) &&
	       (file_replace_at(pull->unpacked_fd, IMAGE_CONFIG, buffer_bytes(&text)) ||
		pull_fail_errno(pull->error, "save its configuration"));
}

/* Images from one registry are pulled one after the other, so that the second finds the layers that
 * they share. To learn beforehand whether they share any would cost another counted request. */
static bool lock_registry(struct pull *pull)
{
	const struct bytes host = source_registry(pull->source);
	const struct cache_key key = cache_key_of("registry %.*s", BYTES_ARG(host));

	for (uint32_t tries = 0; !scratch_open(pull->cache, key.s, false, &pull->registry_lock);
	     tries++) {
		pull->registry_lock.fd = -1;
		if (errno != EWOULDBLOCK)
			return pull_fail_errno(pull->error, "create a directory in the cache");
		if (tries == REGISTRY_LOCK_TRIES)
			break;
		if (!tool_pause(pull->error))
			return false;
	}
	return true;
}

/* Every run of skopeo fetches the manifest, which registries count as a pull, so there is only one. */
static bool download(struct pull *pull)
{
	const struct source *source = pull->source;
	const struct tool_call copy = {
		.argv = ARGV(SKOPEO, "--debug", "copy", "--quiet", "--remove-signatures", FAST_GZIP,
			     source->auth_option, source->skopeo_name, ("oci:" LAYOUT)),
		.directory = pull->scratch.fd,
		.fills_directory = true,
		.uses_registry = true,
		.has_fallback = source->has_fallback};

	if (!lock_registry(pull))
		return false;
	layers_offer(pull->cache, pull->scratch.fd);
	return tool_run(&copy, pull->error) && save_config(pull);
}

/* If the image is cached with other owners, its layers spare the registry, which may be down. */
static bool restore_layout(struct pull *pull)
{
	const struct note index = note_read(pull->cache, source_key(pull->source));

	if (!index.text[0])
		return false;
	layers_offer(pull->cache, pull->scratch.fd);
	if (!file_replace_at(pull->scratch.fd, LAYOUT_DIRECTORY "/oci-layout",
			     BYTES(LAYOUT_MARKER)))
		return false;
	if (file_replace_at(pull->scratch.fd, INDEX, bytes_str(index.text)) && save_config(pull))
		return true;
	(void)unlinkat(pull->scratch.fd, INDEX, 0);
	return false;
}

/* Returns the size of what it has kept. */
static uint64_t keep_layout(const struct pull *pull, struct bytes manifest, uint64_t room)
{
	const uint64_t size = layers_keep(pull->scratch.fd, manifest, pull->unpacked_fd, room);

	note_write(pull->cache, source_key(pull->source), pull->index.text);
	return size + layers_keep(pull->scratch.fd, bytes_str(pull->index.text), pull->unpacked_fd,
				  room - size);
}

/* skopeo 1.9 misreads a Docker archive that is compressed with gzip. It reads all other kinds. */
static bool gunzip_if_needed(const struct pull *pull)
{
	char magic[2] = "";

	(void)!pread(pull->source->fd, magic, sizeof(magic), 0);
	if (pull->source->reference.source == IMAGE_OCI_ARCHIVE ||
	    memcmp(magic, "\x1f\x8b", 2) != 0)
		return true;
	if (symlinkat(fd_path(pull->source->fd, "").s, pull->scratch.fd, ARCHIVE ".gz") != 0)
		return pull_fail_errno(pull->error, "create a file in the cache");
	source_set_archive_path(pull->source, ARCHIVE);
	return run(pull, ARGV("gzip", "-df", (ARCHIVE ".gz")), true, NULL);
}

static bool copy_archive(struct pull *pull)
{
	if (!gunzip_if_needed(pull))
		return false;
	if (!run(pull,
		 ARGV(SKOPEO, "copy", "--quiet", FAST_GZIP, pull->source->skopeo_name,
		      ("oci:" LAYOUT)),
		 true, NULL))
		return false;
	(void)unlinkat(pull->scratch.fd, ARCHIVE, 0);
	return source_is_unchanged(pull->source, pull->error) && save_config(pull);
}

/* umoci 0.4 cannot read zstd layers, and skopeo decompresses only into a plain directory. */
static bool decompress_zstd(const struct pull *pull)
{
	if (!run(pull,
		 ARGV(SKOPEO, "--insecure-policy", "copy", "--quiet", "--dest-decompress",
		      ("oci:" LAYOUT), "dir:plain"),
		 true, NULL))
		return false;
	if (!run(pull,
		 ARGV(SKOPEO, "--insecure-policy", "copy", "--quiet", FAST_GZIP, "dir:plain",
		      ("oci:" LAYOUT)),
		 true, NULL))
		return false;
	tree_empty_at(pull->scratch.fd, "plain");
	return true;
}

static bool read_manifest(const struct pull *pull, struct buffer *out)
{
	if (!run(pull, ARGV(SKOPEO, "inspect", "--raw", ("oci:" LAYOUT)), false, out))
		return false;
	return out->len > 0 || pull_fail(pull->error, "its manifest is empty");
}

static bool unpack_layout(struct pull *pull, struct buffer *manifest)
{
	const struct unpack_request request = {pull->cache, &pull->scratch, &pull->config,
					       pull->unpacked_fd, pull->error};
	AUTO_BUFFER converted = BUFFER_INIT(IMAGE_CONFIG_MAX);

	if (!read_manifest(pull, manifest))
		return false;
	if (memmem(manifest->data, manifest->len, "+zstd\"", 6)) {
		if (!decompress_zstd(pull) || !read_manifest(pull, &converted))
			return false;
		manifest = &converted;
	}
	pull->stack.has_owners = wants_owners(pull, &pull->config);
	return stack_unpack(&pull->stack, &request, buffer_bytes(manifest));
}

static bool add_to_cache(const struct pull *pull, struct bytes manifest)
{
	const struct cache_key key = entry_key(pull->source, pull->stack.has_owners);
	uint64_t size = tree_size(pull->unpacked_fd);
	const uint64_t total = size + stack_size(&pull->stack);

	if (total > pull->cache->quota)
		return pull_fail_with(pull->error, PULL_REFUSED,
				      "at least %" PRIu64
				      " MiB exceed this worker's image_cache_max of %" PRIu64
				      " MiB",
				      (total >> 20) + 1, pull->cache->quota >> 20);
	if (pull->source->reference.source == IMAGE_REGISTRY)
		size += keep_layout(pull, manifest, pull->cache->quota - total);
	tree_empty_at(pull->scratch.fd, LAYOUT_DIRECTORY);
	AUTO_FD fd = cache_add(pull->cache, &pull->scratch, UNPACKED, key.s, size);

	if (fd < 0)
		return pull_fail_errno(pull->error, "add it to the cache");
	stack_add_to_cache(&pull->stack, pull->cache, &pull->scratch);
	return use_entry(pull, pull->stack.has_owners, pull->image) ||
	       pull_fail_errno(pull->error, "add its layers to the cache");
}

static bool pull_into_scratch(struct pull *pull)
{
	const bool is_remote = pull->source->reference.source == IMAGE_REGISTRY;
	AUTO_BUFFER manifest = BUFFER_INIT(IMAGE_CONFIG_MAX);
	bool is_added = false;

	if (mkdirat(pull->scratch.fd, UNPACKED, 0700) != 0 ||
	    (pull->unpacked_fd = directory_open(pull->scratch.fd, UNPACKED)) < 0)
		return pull_fail_errno(pull->error, "create a directory in the cache");
	pull->registry_lock.fd = -1;
	const bool is_restored = is_remote && restore_layout(pull);

	if (is_restored || (is_remote ? download(pull) : copy_archive(pull))) {
		(void)read_file_string(fd_path(pull->scratch.fd, INDEX).s, pull->index.text,
				       sizeof(pull->index.text));
		if (unpack_layout(pull, &manifest)) {
			is_added = add_to_cache(pull, buffer_bytes(&manifest));
		} else if (is_remote && pull->error->cause == PULL_UNEXPLAINED) {
			note_remove(pull->cache, source_key(pull->source));
			pull->had_bad_layer = layers_discard_damaged(pull->cache, pull->scratch.fd,
								     buffer_bytes(&manifest)) ||
					      is_restored;
		}
	}
	if (pull->registry_lock.fd >= 0)
		scratch_remove(pull->cache, &pull->registry_lock);
	stack_release(&pull->stack);
	image_config_fini(&pull->config);
	close(pull->unpacked_fd);
	return is_added;
}

static bool lock_pull(struct pull *pull, const char *key)
{
	return scratch_open(pull->cache, key, true, &pull->scratch) ||
	       pull_fail_errno(pull->error, "create a directory in the cache");
}

static bool try_pull(struct pull *pull)
{
	sigset_t termination, previous;

	if (!lock_pull(pull, source_key(pull->source).s))
		return false;
	/* These take effect once the scratch space is gone. */
	sigemptyset(&termination);
	sigaddset(&termination, SIGTERM);
	sigaddset(&termination, SIGINT);
	sigprocmask(SIG_BLOCK, &termination, &previous);
	bool ok = use_cached(pull);

	if (!ok && source_open(pull->source, pull->cache, pull->error)) {
		ok = pull_into_scratch(pull);
		if (!ok)
			source_record_failure(pull->source, pull->cache, pull->error);
		source_close(pull->source);
	}
	scratch_remove(pull->cache, &pull->scratch);
	sigprocmask(SIG_SETMASK, &previous, NULL);
	return ok;
}

bool pull_if_missing(struct source *source, const struct cache *cache, enum image_owners owners,
		     struct pulled_image *out, struct pull_error *error)
{
	struct pull pull = {
		.source = source, .cache = cache, .owners = owners, .image = out, .error = error};
	struct pulled_image fallback;

	if (use_cached(&pull))
		return true;
	/* An entry with one user may have no layers, but lets jobs run without a registry or a login. */
	source->has_fallback = use_entry(&pull, false, &fallback);
	bool ok = try_pull(&pull);

	if (!ok && pull.had_bad_layer)
		ok = try_pull(&pull);
	if (!ok && error->cause == PULL_DISK_FULL && cache_trim(cache, 0) > 0)
		ok = try_pull(&pull);
	if (!ok && source->has_fallback) {
		report_hint("the cached image ran with only one user: %s", error->text);
		*out = fallback;
		return true;
	}
	pulled_image_release(&fallback);
	if (ok)
		(void)cache_trim(cache, cache->quota);
	return ok;
}
