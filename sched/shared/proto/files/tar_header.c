/* The ustar header and pax records, as in POSIX's description of pax. */
#include "sched/shared/proto/files/tar_header.h"

#include <assert.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"

#define UPLOADED_KEY      "SCHILY.xattr." UPLOADED_ATTRIBUTE
#define OVERWROTE_KEY     "SCHILY.xattr." OVERWROTE_ATTRIBUTE
#define EARLIER_KEY       "SCHILY.xattr." EARLIER_ATTRIBUTE
#define KEPT_APART_KEY    "SCHILY.xattr." KEPT_APART_ATTRIBUTE
#define OCTAL_FIELD_MAX   UINT64_C(077777777777) /* of a size or time */
#define FILE_SIZE_MAX     (INT64_MAX - TAR_BLOCK_SIZE)
#define NANOSECOND_DIGITS 9u

struct ustar_header {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8];
	char type, target[100], magic[6], version[2], owner[32], group[32];
	char major[8], minor[8], prefix[155], padding[12];
};

static_assert(sizeof(struct ustar_header) == TAR_BLOCK_SIZE, "a header is one block");

uint64_t tar_padded_size(uint64_t size)
{
	return (size + TAR_BLOCK_SIZE - 1) / TAR_BLOCK_SIZE * TAR_BLOCK_SIZE;
}

static unsigned compute_checksum(struct ustar_header header)
{
	unsigned sum = 0;

	memset(header.checksum, ' ', sizeof(header.checksum));
	for (size_t i = 0; i < TAR_BLOCK_SIZE; i++)
		sum += ((const uint8_t *)&header)[i];
	return sum;
}

/* --- Decoding --- */

static bool parse_octal(const char *field, size_t len, uint64_t *out)
{
	size_t i = 0;

	*out = 0;
	for (; i < len && field[i] >= '0' && field[i] <= '7'; i++)
		*out = *out * 8 + (uint64_t)(field[i] - '0');
	if (i > 0 && i < len && field[i] == ' ')
		return true;
	return i == len || field[i] == '\0';
}

static bool parse_decimal(struct bytes text, uint64_t *out)
{
	char digits[24];

	return !memchr(text.data, '\0', text.len) &&
	       bytes_to_string(text, digits, sizeof(digits)) && text_to_u64(digits, out) == OK &&
	       *out <= FILE_SIZE_MAX;
}

/* Seconds, with an optional fraction. */
static bool parse_time(struct bytes text, struct timespec *out)
{
	struct bytes fraction;
	uint64_t seconds;

	if (!parse_decimal(bytes_split(text, '.', &fraction), &seconds))
		return false;
	*out = (struct timespec){.tv_sec = (time_t)seconds};
	for (size_t i = 0; i < NANOSECOND_DIGITS; i++) {
		const uint8_t digit = i < fraction.len ? fraction.data[i] : '0';

		if (digit < '0' || digit > '9')
			return false;
		out->tv_nsec = out->tv_nsec * 10 + (digit - '0');
	}
	return true;
}

bool tar_entry_set_name(struct tar_entry *entry, struct bytes name)
{
	while (name.len > 1 && name.data[name.len - 1] == '/')
		name.len--;
	return bytes_to_string(name, entry->name, sizeof(entry->name));
}

/* A trailing slash makes a directory even of an entry whose type is that of a file. */
static bool take_name(struct tar_decoder *d, struct bytes name)
{
	d->has_trailing_slash = name.len > 0 && name.data[name.len - 1] == '/';
	return !memchr(name.data, '\0', name.len) && tar_entry_set_name(&d->entry, name);
}

static void take_uploaded(struct tar_entry *entry, struct bytes value)
{
	char text[ID_TEXT_LEN + 1];

	entry->was_uploaded = true;
	if (!bytes_to_string(value, text, sizeof(text)) || id_parse(text, &entry->uploaded) != OK)
		entry->uploaded = id_none;
}

static bool take_sparse_attribute(struct tar_decoder *d, struct bytes key, struct bytes value)
{
	if (bytes_equal(key, BYTES("name")))
		return take_name(d, value);
	if (bytes_equal(key, BYTES("realsize"))) {
		d->has_real_size = true;
		return parse_decimal(value, &d->entry.size);
	}
	if (bytes_equal(key, BYTES("major"))) {
		d->entry.is_sparse = true;
		return bytes_equal(value, BYTES("1"));
	}
	return bytes_equal(key, BYTES("minor")) && bytes_equal(value, BYTES("0"));
}

static bool take_attribute(struct tar_decoder *d, struct bytes key, struct bytes value)
{
	struct tar_entry *entry = &d->entry;

	if (bytes_strip_prefix(&key, BYTES("GNU.sparse.")))
		return take_sparse_attribute(d, key, value);
	if (bytes_equal(key, BYTES("path")) && entry->name[0] == '\0')
		return take_name(d, value);
	if (bytes_equal(key, BYTES("linkpath")))
		return bytes_to_string(value, entry->target, sizeof(entry->target));
	if (bytes_equal(key, BYTES("size"))) {
		d->has_size = true;
		return parse_decimal(value, &entry->stored_size);
	}
	if (bytes_equal(key, BYTES("mtime"))) {
		d->has_mtime = true;
		return parse_time(value, &entry->mtime);
	}
	if (bytes_equal(key, BYTES(UPLOADED_KEY)))
		take_uploaded(entry, value);
	if (bytes_equal(key, BYTES(OVERWROTE_KEY)))
		entry->overwrote = true;
	if (bytes_equal(key, BYTES(EARLIER_KEY)))
		entry->is_earlier = true;
	if (bytes_equal(key, BYTES(KEPT_APART_KEY)))
		entry->is_kept_apart = true;
	/* The sparse files of Solaris and star. */
	return !bytes_equal(key, BYTES("SUN.holesdata")) &&
	       !bytes_equal(key, BYTES("SCHILY.realsize"));
}

/* Each record is "LENGTH KEY=VALUE\n", and its length counts all of it. */
bool tar_decode_attributes(struct tar_decoder *d, struct bytes records)
{
	while (records.len > 0) {
		struct bytes rest, value;
		const struct bytes digits = bytes_split(records, ' ', &rest);
		uint64_t len;

		if (!parse_decimal(digits, &len) || len > records.len || len < digits.len + 2)
			return false;
		rest.len = (size_t)len - digits.len - 2;
		const struct bytes key = bytes_split(rest, '=', &value);

		if (key.len == rest.len || records.data[len - 1] != '\n')
			return false;
		if (!take_attribute(d, key, value))
			return false;
		records = bytes_of(records.data + len, records.len - (size_t)len);
	}
	return d->entry.is_sparse == d->has_real_size;
}

bool tar_is_ustar_header(const uint8_t block[TAR_BLOCK_SIZE])
{
	struct ustar_header header;
	uint64_t checksum;

	memcpy(&header, block, sizeof(header));
	return memcmp(header.magic, "ustar", sizeof(header.magic)) == 0 &&
	       parse_octal(header.checksum, sizeof(header.checksum), &checksum) &&
	       checksum == compute_checksum(header);
}

static void begin_entry(struct tar_decoder *d, uint64_t position)
{
	d->entry.name[0] = d->entry.target[0] = '\0';
	d->entry.is_sparse = d->entry.was_uploaded = d->entry.overwrote = false;
	d->entry.is_earlier = d->entry.is_kept_apart = false;
	d->entry.uploaded = id_none;
	d->entry.position = position;
	d->has_size = d->has_real_size = d->has_mtime = false;
}

static bool take_names(struct tar_decoder *d, const struct ustar_header *header)
{
	struct tar_entry *entry = &d->entry;
	char name[sizeof(header->prefix) + sizeof(header->name) + 2];

	if (entry->target[0] == '\0')
		snprintf(entry->target, sizeof(entry->target), "%.*s", (int)sizeof(header->target),
			 header->target);
	if (entry->name[0] != '\0')
		return true;
	snprintf(name, sizeof(name), "%.*s%s%.*s", (int)sizeof(header->prefix), header->prefix,
		 header->prefix[0] ? "/" : "", (int)sizeof(header->name), header->name);
	return name[0] != '\0' && take_name(d, bytes_str(name));
}

static bool take_numbers(struct tar_decoder *d, const struct ustar_header *header)
{
	struct tar_entry *entry = &d->entry;
	uint64_t number;

	if (!parse_octal(header->mode, sizeof(header->mode), &number))
		return false;
	entry->permissions = (mode_t)(number & 0777);
	if (!d->has_mtime) {
		if (!parse_octal(header->mtime, sizeof(header->mtime), &number))
			return false;
		entry->mtime = (struct timespec){.tv_sec = (time_t)number};
	}
	if (!d->has_size && !parse_octal(header->size, sizeof(header->size), &entry->stored_size))
		return false;
	if (!entry->is_sparse)
		entry->size = entry->stored_size;
	return true;
}

static bool take_kind(struct tar_decoder *d, char type)
{
	struct tar_entry *entry = &d->entry;

	if (type == '0') {
		entry->kind = TAR_FILE;
		return !d->has_trailing_slash;
	}
	entry->kind = type == '2' ? TAR_LINK : TAR_DIRECTORY;
	return (type == '2' || type == '5') && entry->stored_size == 0 && !entry->is_sparse;
}

enum tar_block tar_decode_header(struct tar_decoder *d, const uint8_t block[TAR_BLOCK_SIZE],
				 uint64_t position)
{
	const bool had_attributes = d->has_attributes;
	struct ustar_header header;

	memcpy(&header, block, sizeof(header));
	if (!had_attributes)
		begin_entry(d, position);
	d->has_attributes = header.type == 'x';
	if (sodium_is_zero(block, TAR_BLOCK_SIZE))
		return had_attributes ? TAR_BLOCK_UNKNOWN : TAR_BLOCK_END;
	if (d->has_attributes) {
		if (had_attributes ||
		    !parse_octal(header.size, sizeof(header.size), &d->attributes_size))
			return TAR_BLOCK_UNKNOWN;
		return d->attributes_size <= TAR_ATTRIBUTES_MAX ? TAR_BLOCK_ATTRIBUTES
								: TAR_BLOCK_UNKNOWN;
	}
	return take_names(d, &header) && take_numbers(d, &header) && take_kind(d, header.type)
		       ? TAR_BLOCK_ENTRY
		       : TAR_BLOCK_UNKNOWN;
}

/* --- Encoding --- */

/* A number that does not fit is in a pax record. */
static void put_octal(char *field, size_t size, uint64_t value)
{
	if (value > OCTAL_FIELD_MAX)
		value = 0;
	for (size_t i = size - 1; i-- > 0; value /= 8)
		field[i] = (char)('0' + value % 8);
}

static struct ustar_header make_header(char type, const char *name, mode_t permissions,
				       uint64_t size, time_t mtime)
{
	struct ustar_header header = {.type = type, .magic = "ustar", .version = {'0', '0'}};

	memcpy(header.name, name, strnlen(name, sizeof(header.name)));
	put_octal(header.mode, sizeof(header.mode), permissions);
	put_octal(header.uid, sizeof(header.uid), 0);
	put_octal(header.gid, sizeof(header.gid), 0);
	put_octal(header.size, sizeof(header.size), size);
	put_octal(header.mtime, sizeof(header.mtime), (uint64_t)mtime);
	return header;
}

static void set_checksum(struct ustar_header *header)
{
	put_octal(header->checksum, sizeof(header->checksum) - 1, compute_checksum(*header));
	header->checksum[sizeof(header->checksum) - 1] = ' ';
}

static void append_header(struct buffer *out, struct ustar_header header)
{
	set_checksum(&header);
	buffer_must_append(out, bytes_of(&header, sizeof(header)));
}

static void append_record(struct buffer *out, const char *key, const char *value)
{
	const size_t text_len = strlen(" =\n") + strlen(key) + strlen(value);
	size_t len = text_len;
	char head[64];

	/* The length counts its own digits. */
	while (len != text_len + (size_t)snprintf(head, sizeof(head), "%zu", len))
		len++;
	snprintf(head, sizeof(head), "%zu %s=", len, key);
	buffer_must_append(out, bytes_str(head));
	buffer_must_append(out, bytes_str(value));
	buffer_must_append(out, BYTES("\n"));
}

static void append_number(struct buffer *out, const char *key, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof(text), "%" PRIu64, value);
	append_record(out, key, text);
}

static bool is_ascii(const char *text)
{
	for (; *text; text++)
		if ((uint8_t)*text > 0x7f)
			return false;
	return true;
}

static bool fits_header(const char *name)
{
	return strlen(name) <= sizeof((struct ustar_header){0}.name) && is_ascii(name);
}

static void append_attributes(struct buffer *out, const struct tar_entry *entry, const char *name,
			      const char *target)
{
	char time[48];

	/* Readers must not convert names, which are bytes in any encoding. */
	if (!is_ascii(name) || !is_ascii(target))
		append_record(out, "hdrcharset", "BINARY");
	if (!entry->is_sparse && !fits_header(name))
		append_record(out, "path", name);
	if (!fits_header(target))
		append_record(out, "linkpath", target);
	if (entry->stored_size > OCTAL_FIELD_MAX)
		append_number(out, "size", entry->stored_size);
	if (entry->mtime.tv_nsec != 0 || (uint64_t)entry->mtime.tv_sec > OCTAL_FIELD_MAX) {
		snprintf(time, sizeof(time), "%" PRIu64 ".%09ld", (uint64_t)entry->mtime.tv_sec,
			 entry->mtime.tv_nsec);
		append_record(out, "mtime", time);
	}
	if (entry->is_sparse) {
		append_record(out, "GNU.sparse.major", "1");
		append_record(out, "GNU.sparse.minor", "0");
		append_record(out, "GNU.sparse.name", name);
		append_number(out, "GNU.sparse.realsize", entry->size);
	}
	if (entry->was_uploaded)
		append_record(out, UPLOADED_KEY, id_text(entry->uploaded).s);
	if (entry->overwrote)
		append_record(out, OVERWROTE_KEY, "1");
	if (entry->is_earlier)
		append_record(out, EARLIER_KEY, "1");
	if (entry->is_kept_apart)
		append_record(out, KEPT_APART_KEY, "1");
}

void tar_entry_encode(const struct tar_entry *entry, struct buffer *out)
{
	static const char types[] = {[TAR_FILE] = '0', [TAR_DIRECTORY] = '5', [TAR_LINK] = '2'};
	static const uint8_t zeros[TAR_BLOCK_SIZE];
	const char *target = entry->kind == TAR_LINK ? entry->target : "";
	AUTO_BUFFER records = BUFFER_INIT(TAR_ATTRIBUTES_MAX);
	char name[PATH_MAX + 32];

	must(entry->kind < sizeof(types) && entry->mtime.tv_sec >= 0);
	snprintf(name, sizeof(name), "%s%s", entry->name, entry->kind == TAR_DIRECTORY ? "/" : "");
	append_attributes(&records, entry, name, target);
	if (records.len > 0) {
		append_header(out, make_header('x', "PaxHeader", 0644, records.len, 0));
		buffer_must_append(out, buffer_bytes(&records));
		buffer_must_append(out,
				   bytes_of(zeros, tar_padded_size(records.len) - records.len));
	}
	/* A reader without sparse files must not take the list and the data for the file. */
	if (entry->is_sparse)
		snprintf(name, sizeof(name), "GNUSparseFile.0/%s", entry->name);
	struct ustar_header header = make_header(types[entry->kind], name, entry->permissions,
						 entry->stored_size, entry->mtime.tv_sec);

	/* If the name was cut after a slash, readers would take a file for a directory. */
	if (entry->kind != TAR_DIRECTORY && header.name[sizeof(header.name) - 1] == '/')
		header.name[sizeof(header.name) - 1] = '_';
	memcpy(header.target, target, strnlen(target, sizeof(header.target)));
	append_header(out, header);
}

void tar_header_encode(const char *name, const char *owner, uint32_t size,
		       uint8_t out[TAR_BLOCK_SIZE])
{
	struct ustar_header header = make_header('0', name, 0644, size, 0);

	snprintf(header.owner, sizeof(header.owner), "%s", owner);
	set_checksum(&header);
	memcpy(out, &header, TAR_BLOCK_SIZE);
}
