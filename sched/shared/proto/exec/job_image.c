/* Parsing and encoding of image references and mounts. */
#include "sched/shared/proto/exec/job_image.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/codec.h"
#include "core/base/must.h"

#define DIGITS  "0123456789"
#define LOWER   "abcdefghijklmnopqrstuvwxyz" DIGITS
#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ" LOWER

#define ERROR_REFERENCE                                                                            \
	"the image is not [HOST[:PORT]/]NAME[:TAG][@sha256:DIGEST] with NAME in lower case, "      \
	"oci-archive:FILE or docker-archive:FILE"

/* False for an empty text. */
static bool consists_of(struct bytes text, const char *characters)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.data[i] == '\0' || !strchr(characters, text.data[i]))
			return false;
	return text.len > 0;
}

bool image_digest_is_valid(struct bytes text)
{
	return text.len == IMAGE_DIGEST_LEN &&
	       bytes_strip_prefix(&text, BYTES(IMAGE_DIGEST_PREFIX)) &&
	       consists_of(text, DIGITS "abcdef");
}

static struct bytes trailing_digest(const char *text)
{
	const char *at = strrchr(text, '@');

	return at && image_digest_is_valid(bytes_str(at + 1)) ? bytes_str(at + 1) : BYTES("");
}

static bool is_valid_host(struct bytes host)
{
	return consists_of(host, LETTERS ".-:[]") && strchr(LETTERS "[", host.data[0]) &&
	       host.data[host.len - 1] != ':';
}

static bool parse_repository(struct bytes text, struct image_reference *out)
{
	struct bytes path = text;

	if (memchr(text.data, '/', text.len) && !is_valid_host(bytes_split(text, '/', &path)) &&
	    !consists_of(bytes_split(text, '/', &path), LOWER "_-"))
		return false;
	const struct bytes name = bytes_split(path, ':', &out->tag);

	if (!consists_of(name, LOWER "._/-") || !strchr(LOWER, name.data[0]))
		return false;
	out->name = bytes_of(text.data, text.len - path.len + name.len);
	return name.len == path.len || consists_of(out->tag, LETTERS "._-");
}

const char *image_reference_parse(const char *text, struct image_reference *out)
{
	struct bytes rest = bytes_str(text);

	*out = (struct image_reference){.digest = trailing_digest(text)};
	if (out->digest.len > 0)
		rest.len -= out->digest.len + 1;
	if (rest.len > IMAGE_NAME_MAX)
		return "the image reference is longer than 311 bytes without its digest";
	if (bytes_strip_prefix(&rest, BYTES("oci-archive:")))
		out->source = IMAGE_OCI_ARCHIVE;
	else if (bytes_strip_prefix(&rest, BYTES("docker-archive:")))
		out->source = IMAGE_DOCKER_ARCHIVE;
	else
		(void)bytes_strip_prefix(&rest, BYTES("docker://"));
	if (out->source == IMAGE_REGISTRY)
		return parse_repository(rest, out) ? NULL : ERROR_REFERENCE;
	out->name = bytes_split(rest, ':', &out->tag);
	return out->name.len > 0 ? NULL : ERROR_REFERENCE;
}

const char *image_mount_parse(struct bytes text, struct image_mount *out)
{
	struct bytes mode;

	out->host = bytes_split(text, ':', &text);
	out->path = bytes_split(text, ':', &mode);
	out->read_only = bytes_equal(mode, BYTES("ro"));
	if (!bytes_has_prefix(out->host, BYTES("/")) || !bytes_has_prefix(out->path, BYTES("/")) ||
	    (mode.len > 0 && !out->read_only && !bytes_equal(mode, BYTES("rw"))))
		return "a mount is not HOST:PATH or HOST:PATH:ro with absolute paths";
	return consists_of(out->path, "/.") ? "a mount cannot replace the image's root" : NULL;
}

static const char *validate_mounts(struct bytes mounts)
{
	const char *problem = NULL;
	struct image_mount mount;
	struct unpack u;

	const uint32_t count = unpack_init_array(&u, mounts);

	if (count > IMAGE_MOUNTS_MAX || mounts.len > IMAGE_MOUNTS_SIZE)
		return "a job can have at most 64 mounts, of 32 KiB together";
	for (uint32_t i = 0; i < count && !problem; i++)
		problem = image_mount_parse(unpack_text(&u, IMAGE_MOUNTS_SIZE), &mount);
	return problem || unpack_done(&u) ? problem : "the mounts are malformed";
}

const char *job_image_validate(const struct job_image *image)
{
	struct image_reference reference;

	if (!image->reference[0] && (image->user[0] || image->pull))
		return "image_user and pull require an image: name one, or leave them out";
	if (!image->reference[0])
		return image->entrypoint[0] || image->workdir[0] || image->mounts.len > 1
			       ? "entrypoint, workdir and mount require an image: name one, or "
				 "leave them out; a job without one sees the worker's paths, and "
				 "`directory` sets where it starts"
			       : NULL;
	if (image->workdir[0] && image->workdir[0] != '/')
		return "the workdir is not an absolute path";
	if (strchr(image->user, ':') != strrchr(image->user, ':') || strpbrk(image->user, " \t\n,"))
		return "the image's user is not USER or USER:GROUP";
	const char *problem = image_reference_parse(image->reference, &reference);

	return problem ? problem : validate_mounts(image->mounts);
}

struct bytes job_image_digest(const struct job_image *image)
{
	return trailing_digest(image->reference);
}

bool job_image_is_unpinned(const struct job_image *image)
{
	return image->reference[0] && job_image_digest(image).len == 0;
}

bool job_image_is_pending(const struct job_image *image)
{
	return job_image_is_unpinned(image) || (image->reference[0] && image->awaits_pulls);
}

bool job_image_pin(struct job_image *image, struct bytes digest)
{
	const size_t len = strlen(image->reference);

	must(job_image_is_unpinned(image) && image_digest_is_valid(digest));
	if (len + 1 + digest.len > IMAGE_REFERENCE_MAX)
		return false;
	snprintf(image->reference + len, sizeof(image->reference) - len, "@%.*s",
		 BYTES_ARG(digest));
	return true;
}

void job_image_unpin(struct job_image *image)
{
	const size_t digest_len = job_image_digest(image).len;

	if (digest_len > 0)
		image->reference[strlen(image->reference) - digest_len - 1] = '\0';
}

bool job_image_is_in_job_directory(const struct job_image *image)
{
	struct image_reference reference;

	return !image_reference_parse(image->reference, &reference) &&
	       reference.source != IMAGE_REGISTRY && reference.name.data[0] != '/';
}

CODEC_TABLE(job_image, job_image,
	    FIELD_STR(reference),
	    FIELD_STR(entrypoint),
	    FIELD_STR(workdir),
	    FIELD_BIN(mounts, IMAGE_MOUNTS_SIZE),
	    FIELD_STR(owner),
	    FIELD_BOOL(resolve_only),
	    FIELD_BOOL(uses_job_directory),
	    FIELD_U32(outer_words),
	    FIELDS_IF_SET(FIELD_STR(user), FIELD_U32(pull), FIELD_BOOL(is_stale), FIELD_BOOL(awaits_pulls)));

void job_image_encode(struct pack *p, const struct job_image *image)
{
	codec_pack(p, job_image_table(), image);
}

void job_image_decode(struct unpack *u, struct job_image *out)
{
	*out = (struct job_image){0};
	codec_unpack(u, job_image_table(), out);
	if (unpack_err(u) == OK && job_image_validate(out))
		unpack_fail(u, ERR_MALFORMED);
}
