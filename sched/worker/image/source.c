/* Resolves references to digests, and passes archives and logins to skopeo. */
#include "sched/worker/image/source.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/json_output.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/fd.h"
#include "sched/worker/image/config.h"
#include "sched/worker/image/files.h"
#include "sched/worker/image/notes.h"
#include "sched/worker/image/tag_check.h"

#define AUTH_VARIABLE    "WITAN_SECRET_" AUTH_SECRET
#define AUTH_MAX         (1u << 20)
#define FAILURE_MEMORY_S 600

bool source_init(struct source *source, const char *text, struct pull_error *error)
{
	*source = (struct source){.fd = -1};
	const char *problem = image_reference_parse(text, &source->reference);

	if (problem)
		return pull_fail(error, "%s", problem);
	snprintf(source->digest, sizeof(source->digest), "%.*s",
		 BYTES_ARG(source->reference.digest));
	return true;
}

struct cache_key source_key(const struct source *source)
{
	const struct image_reference *reference = &source->reference;
	const struct bytes name =
		reference->source == IMAGE_REGISTRY ? reference->name : reference->tag;

	return cache_key_of("%d %s %.*s", (int)reference->source, source->digest, BYTES_ARG(name));
}

/* With the attempt's number, so that a retry tries again. */
static struct cache_key failure_key(const struct source *source)
{
	const char *attempt = getenv("WITAN_ATTEMPT");

	if (source->has_fallback)
		return cache_key_of("unreachable %s", source_key(source).s);
	return cache_key_of("failure %s %s %s", getenv("WITAN_ARRAY"), attempt ? attempt : "",
			    source->digest);
}

static bool check_recent_failure(const struct source *source, const struct cache *cache,
				 struct pull_error *error)
{
	if (!source->has_fallback && !getenv("WITAN_ARRAY"))
		return true;
	const struct note failure = note_read(cache, failure_key(source));

	if (!failure.text[0] || failure.written + FAILURE_MEMORY_S < time(NULL))
		return true;
	return pull_fail(error, "%s", failure.text);
}

static bool is_unavailable(const struct pull_error *error)
{
	return error->cause == PULL_OUTAGE || error->cause == PULL_OVER_QUOTA;
}

void source_record_failure(const struct source *source, const struct cache *cache,
			   const struct pull_error *error)
{
	const bool will_last = error->cause == PULL_REFUSED || error->cause == PULL_OVER_QUOTA;

	if (source->has_fallback ? is_unavailable(error) : will_last && getenv("WITAN_ARRAY"))
		note_write(cache, failure_key(source), error->text);
}

/* --- Registries --- */

struct bytes source_registry(const struct source *source)
{
	struct bytes path;
	const struct bytes first = bytes_split(source->reference.name, '/', &path);

	return path.len > 0 && (memchr(first.data, '.', first.len) ||
				memchr(first.data, ':', first.len) ||
				bytes_equal(first, BYTES("localhost")))
		       ? first
		       : BYTES("docker.io");
}

static bool write_login(const struct source *source, struct bytes login, struct pull_error *error)
{
	if (login.len == 0 || login.data[0] == '{')
		return fd_write_all(source->fd, login.len > 0 ? login : BYTES("{}")) ||
		       pull_fail_errno(error, "pass on the login");
	if (!memchr(login.data, ':', login.len))
		return pull_fail(error,
				 "the login is neither USER:PASSWORD nor Docker's config.json");
	AUTO_BUFFER text = BUFFER_INIT(SIZE_MAX);
	json_t *auths = json_object();

	json_add_member_bytes(auths, source_registry(source),
			      json_pack("{s:o}", "auth", json_encode_base64(login)));
	must_ok(json_write(&text, json_pack("{s:o}", "auths", auths)));
	return fd_write_all(source->fd, buffer_bytes(&text)) ||
	       pull_fail_errno(error, "pass on the login");
}

/* skopeo always gets a file, so that it searches for no other. */
static bool open_login(struct source *source, struct pull_error *error)
{
	const char *path =
		getenv(AUTH_VARIABLE) ? getenv(AUTH_VARIABLE) : getenv("REGISTRY_AUTH_FILE");
	AUTO_BUFFER login = BUFFER_INIT(AUTH_MAX);

	source->fd = memfd_create("login", 0);
	if (source->fd < 0)
		return pull_fail_errno(error, "create a file");
	snprintf(source->auth_option, sizeof(source->auth_option), "--authfile=%.40s",
		 fd_path(source->fd, "").s);
	if (path && !file_read_at(AT_FDCWD, path, &login))
		return pull_fail(error, "cannot read the login in %s: %s", path, strerror(errno));
	while (login.len > 0 &&
	       (login.data[login.len - 1] == '\n' || login.data[login.len - 1] == '\r'))
		login.len--;
	return write_login(source, buffer_bytes(&login), error);
}

void source_drop_login(void)
{
	const char *path = getenv(AUTH_VARIABLE);
	uint32_t fd;

	if (path && strrchr(path, '/') && text_to_u32(strrchr(path, '/') + 1, &fd) == OK)
		close((int)fd);
	unsetenv(AUTH_VARIABLE);
}

static bool have_mirrors_changed(time_t since)
{
	bool changed = false;
	glob_t files;
	struct stat st;

	if (glob("/etc/containers/{.,registries.conf*,registries.conf.d/*}", GLOB_BRACE, NULL,
		 &files) != 0)
		return false;
	for (size_t i = 0; i < files.gl_pathc; i++)
		changed |= stat(files.gl_pathv[i], &st) == 0 && st.st_ctime > since;
	globfree(&files);
	return changed;
}

/* What this owner's last lookup of the tag has found. */
static struct tag_record read_known_tag(const struct cache *cache, struct cache_key key)
{
	const struct note note = note_read(cache, key);
	struct bytes url;
	const struct bytes digest = bytes_split(bytes_str(note.text), ' ', &url);
	struct tag_record known = {0};

	if (!image_digest_is_valid(digest))
		return known;
	memcpy(known.digest, digest.data, IMAGE_DIGEST_LEN);
	if (!have_mirrors_changed(note.written))
		snprintf(known.url, sizeof(known.url), "%.*s", BYTES_ARG(url));
	return known;
}

/* The digest of an image, or of an index of platforms, is the hash of its manifest. */
static bool download_manifest(const struct source *source, const struct cache *cache,
			      struct tag_record *known, struct pull_error *error)
{
	AUTO_BUFFER manifest = BUFFER_INIT(IMAGE_CONFIG_MAX);
	AUTO_BUFFER log = BUFFER_INIT(IMAGE_CONFIG_MAX);
	const struct tool_call call = {.argv = ARGV("skopeo", "--debug", "inspect", "--raw",
						    source->auth_option, source->skopeo_name),
				       .directory = cache->fd,
				       .output = &manifest,
				       .log = &log,
				       .uses_registry = true,
				       .has_fallback = source->allows_stale && known->digest[0]};

	if (!tool_run(&call, error))
		return false;
	snprintf(known->digest, sizeof(known->digest), IMAGE_DIGEST_PREFIX "%s",
		 cache_key(buffer_bytes(&manifest)).s);
	tag_find_url(buffer_bytes(&log), known->url);
	return true;
}

/* Sets `known` if the tag is found. */
static enum tag_state ask_without_pull(const struct source *source, const struct cache *cache,
				       struct tag_record *known)
{
	const struct tag_query query = {source->skopeo_name, source->auth_option, source->fd,
					cache->fd};
	struct tag_record current = *known;

	if (known->url[0]) {
		const enum tag_state state = tag_check(&query, &current);

		/* If the tag has moved, an earlier mirror may have it by now. */
		if (state != TAG_FOUND || strcmp(current.digest, known->digest) == 0)
			return state;
	}
	return tag_search(&query, known);
}

/* Only skopeo's answer can give an error. */
static bool resolve_tag(struct source *source, const struct cache *cache, struct pull_error *error)
{
	const struct image_reference *reference = &source->reference;
	const struct bytes tag = reference->tag.len > 0 ? reference->tag : BYTES("latest");
	struct note note;

	snprintf(source->skopeo_name, sizeof(source->skopeo_name), "docker://%.*s:%.*s",
		 BYTES_ARG(reference->name), BYTES_ARG(tag));
	const struct cache_key key = cache_key(bytes_str(source->skopeo_name));
	struct tag_record known = read_known_tag(cache, key);
	const enum tag_state state = ask_without_pull(source, cache, &known);

	if (state == TAG_FOUND || download_manifest(source, cache, &known, error)) {
		snprintf(note.text, sizeof(note.text), "%s %s", known.digest, known.url);
		note_write(cache, key, note.text);
	} else if (state == TAG_REFUSED || error->cause == PULL_REFUSED) {
		note_remove(cache, key); /* a later outage must not bring the image back */
		return false;
	} else if (source->allows_stale && known.digest[0] && is_unavailable(error)) {
		source->is_stale = true;
	} else {
		return false;
	}
	memcpy(source->digest, known.digest, sizeof(source->digest));
	return true;
}

static bool open_registry(struct source *source, const struct cache *cache,
			  struct pull_error *error)
{
	if (!open_login(source, error) ||
	    (!source->digest[0] && !resolve_tag(source, cache, error)))
		return false;
	snprintf(source->skopeo_name, sizeof(source->skopeo_name), "docker://%.*s@%s",
		 BYTES_ARG(source->reference.name), source->digest);
	return true;
}

/* --- Archives --- */

struct file_version {
	char s[128];
};

static struct file_version file_version(const struct stat *st)
{
	struct file_version version;

	snprintf(version.s, sizeof(version.s), "%ju %ju %jd %jd.%ld ", (uintmax_t)st->st_dev,
		 (uintmax_t)st->st_ino, (intmax_t)st->st_size, (intmax_t)st->st_ctim.tv_sec,
		 st->st_ctim.tv_nsec);
	return version;
}

/* An archive can have gigabytes, so a note in the cache keeps the digest of each absolute path. */
static bool find_digest(const struct source *source, const struct cache *cache,
			char digest[IMAGE_DIGEST_LEN + 1], struct pull_error *error)
{
	const struct file_version version = file_version(&source->opened);
	const size_t len = strlen(version.s);
	const struct cache_key key = cache_key(source->reference.name);
	struct note note = note_read(cache, key);

	if (strncmp(note.text, version.s, len) == 0 &&
	    image_digest_is_valid(bytes_str(note.text + len))) {
		memcpy(digest, note.text + len, IMAGE_DIGEST_LEN + 1);
		return true;
	}
	if (!file_digest(source->fd, digest))
		return pull_fail_errno(error, "read the file");
	snprintf(note.text, sizeof(note.text), "%s%s", version.s, digest);
	if (source->reference.name.data[0] == '/')
		note_write(cache, key, note.text);
	return source_is_unchanged(source, error);
}

static bool open_archive(struct source *source, const struct cache *cache, struct pull_error *error)
{
	const struct image_reference *reference = &source->reference;
	char path[IMAGE_REFERENCE_MAX + 1], digest[IMAGE_DIGEST_LEN + 1];

	snprintf(path, sizeof(path), "%.*s", BYTES_ARG(reference->name));
	source->fd = open(path, O_RDONLY | O_NONBLOCK);
	if (source->fd < 0 || fstat(source->fd, &source->opened) != 0)
		return pull_fail(error, "%s%s", strerror(errno),
				 errno == ENOENT && path[0] != '/'
					 ? "; to send the file with the job, use --upload"
					 : "");
	if (!S_ISREG(source->opened.st_mode))
		return pull_fail(error, "not a regular file");
	if (!find_digest(source, cache, digest, error))
		return false;
	if (source->digest[0] && strcmp(source->digest, digest) != 0)
		return pull_fail(error, "the file has changed: its digest is now %s", digest);
	memcpy(source->digest, digest, sizeof(digest));
	source_set_archive_path(source, fd_path(source->fd, "").s);
	return true;
}

void source_set_archive_path(struct source *source, const char *path)
{
	const struct image_reference *reference = &source->reference;

	snprintf(source->skopeo_name, sizeof(source->skopeo_name), "%s-archive:%.32s%s%.*s",
		 reference->source == IMAGE_OCI_ARCHIVE ? "oci" : "docker", path,
		 reference->tag.len > 0 ? ":" : "", BYTES_ARG(reference->tag));
}

bool source_is_unchanged(const struct source *source, struct pull_error *error)
{
	struct stat now;

	return source->reference.source == IMAGE_REGISTRY ||
	       (fstat(source->fd, &now) == 0 && now.st_size == source->opened.st_size &&
		now.st_mtim.tv_sec == source->opened.st_mtim.tv_sec &&
		now.st_mtim.tv_nsec == source->opened.st_mtim.tv_nsec) ||
	       pull_fail(error, "the file changed while it was read");
}

bool source_open(struct source *source, const struct cache *cache, struct pull_error *error)
{
	if (!check_recent_failure(source, cache, error))
		return false;
	const bool ok = source->reference.source == IMAGE_REGISTRY
				? open_registry(source, cache, error)
				: open_archive(source, cache, error);

	if (!ok) {
		source_record_failure(source, cache, error);
		source_close(source);
	}
	return ok;
}

void source_close(const struct source *source)
{
	fd_close(source->fd);
}
