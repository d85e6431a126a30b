/* The ustar header and pax records, as in POSIX's description of pax. */
#include "sched/proto/tar_scanner.h"

#include <assert.h>
#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/text.h"

/* Far above two paths and a few numbers. */
#define ATTRIBUTES_MAX (64u << 10)

struct ustar_header {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8];
	char type, target[100], magic[6], version[2], owner[32], group[32];
	char major[8], minor[8], prefix[155], padding[12];
};

static_assert(sizeof(struct ustar_header) == TAR_BLOCK_SIZE, "a header is one block");

void tar_scanner_init(struct tar_scanner *scanner, bool hashes)
{
	*scanner = (struct tar_scanner){.hashes = hashes};
	buffer_init(&scanner->pending, ATTRIBUTES_MAX);
}

void tar_scanner_fini(struct tar_scanner *scanner)
{
	buffer_fini(&scanner->pending);
}

static bool parse_decimal(struct bytes text, uint64_t *out)
{
	char digits[24];

	return bytes_to_string(text, digits, sizeof(digits)) && text_to_u64(digits, out) == OK;
}

static bool take_attribute(struct tar_scanner *s, struct bytes key, struct bytes value)
{
	struct tar_entry *entry = &s->entry;

	if (bytes_equal(key, BYTES("GNU.sparse.name")) ||
	    (bytes_equal(key, BYTES("path")) && entry->name[0] == '\0'))
		return bytes_to_string(value, entry->name, sizeof(entry->name));
	if (bytes_equal(key, BYTES("linkpath")))
		return bytes_to_string(value, entry->target, sizeof(entry->target));
	if (bytes_equal(key, BYTES("size")))
		return parse_decimal(value, &s->pax_size) && s->pax_size <= BLOB_SIZE_MAX;
	if (bytes_equal(key, BYTES("SCHILY.xattr." UPLOADED_ATTRIBUTE)))
		entry->was_uploaded = true;
	return true;
}

/* Each record is "LENGTH KEY=VALUE\n", and its length counts all of it. */
static bool take_attributes(struct tar_scanner *s, struct bytes records)
{
	while (records.len > 0) {
		struct bytes rest, value;
		const struct bytes digits = bytes_split(records, ' ', &rest);
		uint64_t len;

		if (!parse_decimal(digits, &len) || len > records.len || len < digits.len + 2)
			return false;
		rest.len = (size_t)len - digits.len - 2;
		const struct bytes key = bytes_split(rest, '=', &value);

		if (!take_attribute(s, key, value))
			return false;
		records = bytes_of(records.data + len, records.len - (size_t)len);
	}
	return true;
}

static uint64_t parse_octal(const char *field, size_t len)
{
	uint64_t value = 0;

	for (size_t i = 0; i < len && field[i] >= '0' && field[i] <= '7'; i++)
		value = value * 8 + (uint64_t)(field[i] - '0');
	return value;
}

static void begin_part(struct tar_scanner *s, enum tar_phase phase, uint64_t size)
{
	s->phase = phase;
	s->size = size;
	s->left = (size + TAR_BLOCK_SIZE - 1) / TAR_BLOCK_SIZE * TAR_BLOCK_SIZE;
}

static void take_names(struct tar_entry *entry, const struct ustar_header *header)
{
	if (entry->name[0] == '\0')
		snprintf(entry->name, sizeof(entry->name), "%.*s%s%.*s",
			 (int)sizeof(header->prefix), header->prefix, header->prefix[0] ? "/" : "",
			 (int)sizeof(header->name), header->name);
	for (size_t len = strlen(entry->name); len > 1 && entry->name[len - 1] == '/';)
		entry->name[--len] = '\0';
	if (entry->target[0] == '\0')
		snprintf(entry->target, sizeof(entry->target), "%.*s", (int)sizeof(header->target),
			 header->target);
}

/* Poly1305 is fast. With a fixed key it tells apart only files that were not made to collide. */
static void begin_digest(struct tar_scanner *s)
{
	static const uint8_t key[crypto_onetimeauth_KEYBYTES] = "witan compares result files";
	const uint8_t kind = (uint8_t)s->entry.kind;

	crypto_onetimeauth_init(&s->content, key);
	crypto_onetimeauth_update(&s->content, &kind, sizeof(kind));
	crypto_onetimeauth_update(&s->content, (const uint8_t *)s->entry.target,
				  strlen(s->entry.target));
}

static void take_header(struct tar_scanner *s, const struct ustar_header *header)
{
	const uint64_t size = parse_octal(header->size, sizeof(header->size));
	struct tar_entry *entry = &s->entry;

	if (!s->has_attributes) {
		entry->name[0] = entry->target[0] = '\0';
		entry->was_uploaded = false;
		entry->position = s->position - TAR_BLOCK_SIZE;
		s->pax_size = 0;
	}
	s->has_attributes = header->type == 'x';
	if (sodium_is_zero((const uint8_t *)header, TAR_BLOCK_SIZE)) {
		s->phase = TAR_ENDED;
	} else if (header->type == 'x') {
		begin_part(s, size <= ATTRIBUTES_MAX ? TAR_ATTRIBUTES : TAR_INVALID, size);
	} else if (header->type == '0') {
		entry->kind = TAR_FILE;
		begin_part(s, TAR_CONTENT, s->pax_size > 0 ? s->pax_size : size);
	} else if (header->type == '2' || header->type == '5') {
		entry->kind = header->type == '2' ? TAR_LINK : TAR_DIRECTORY;
		begin_part(s, TAR_CONTENT, 0);
	} else {
		s->phase = TAR_INVALID;
	}
	if (s->phase != TAR_CONTENT)
		return;
	take_names(entry, header);
	if (s->hashes)
		begin_digest(s);
}

static struct bytes consume(struct tar_scanner *s, struct bytes *data, uint64_t len_max)
{
	const struct bytes taken = bytes_of(data->data, (size_t)min_u64(data->len, len_max));

	*data = bytes_of(data->data + taken.len, data->len - taken.len);
	s->position += taken.len;
	return taken;
}

static void read_header(struct tar_scanner *s, struct bytes *data)
{
	struct ustar_header header;

	buffer_must_append(&s->pending, consume(s, data, TAR_BLOCK_SIZE - s->pending.len));
	if (s->pending.len < TAR_BLOCK_SIZE)
		return;
	memcpy(&header, s->pending.data, sizeof(header));
	buffer_clear(&s->pending);
	take_header(s, &header);
}

/* Attributes or content, and their padding. */
static void read_part(struct tar_scanner *s, struct bytes *data)
{
	struct bytes taken = consume(s, data, s->left);

	s->left -= taken.len;
	taken.len = (size_t)min_u64(taken.len, s->size);
	s->size -= taken.len;
	if (s->phase == TAR_ATTRIBUTES)
		buffer_must_append(&s->pending, taken);
	else if (s->hashes)
		crypto_onetimeauth_update(&s->content, taken.data, taken.len);
}

const struct tar_entry *tar_scanner_next(struct tar_scanner *s, struct bytes *data)
{
	while (data->len > 0 && s->phase < TAR_ENDED) {
		if (s->phase == TAR_HEADER)
			read_header(s, data);
		else
			read_part(s, data);
		if (s->phase == TAR_CONTENT && s->left == 0) {
			s->phase = TAR_HEADER;
			if (s->hashes)
				crypto_onetimeauth_final(&s->content, s->entry.digest.b);
			return &s->entry;
		}
		if (s->phase == TAR_ATTRIBUTES && s->left == 0) {
			s->phase = take_attributes(s, buffer_bytes(&s->pending)) ? TAR_HEADER
										 : TAR_INVALID;
			buffer_clear(&s->pending);
		}
	}
	return NULL;
}

void tar_header_encode(const char *name, const char *owner, uint32_t size,
		       uint8_t out[TAR_BLOCK_SIZE])
{
	struct ustar_header header = {
		.mode = "0000644", .type = '0', .magic = "ustar", .version = {'0', '0'}};
	unsigned sum = 0;

	snprintf(header.name, sizeof(header.name), "%s", name);
	snprintf(header.owner, sizeof(header.owner), "%s", owner);
	snprintf(header.size, sizeof(header.size), "%011o", size);
	memset(header.checksum, ' ', sizeof(header.checksum));
	for (size_t i = 0; i < TAR_BLOCK_SIZE; i++)
		sum += ((const uint8_t *)&header)[i];
	snprintf(header.checksum, sizeof(header.checksum), "%06o", sum & 0777777);
	memcpy(out, &header, TAR_BLOCK_SIZE);
}
