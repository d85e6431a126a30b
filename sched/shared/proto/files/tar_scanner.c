/* The checksums of headers are not checked, because those of the result file cover them. */
#include "sched/shared/proto/files/tar_scanner.h"

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"

void tar_scanner_init(struct tar_scanner *scanner, bool hashes)
{
	*scanner = (struct tar_scanner){.hashes = hashes};
	buffer_init(&scanner->pending, TAR_ATTRIBUTES_MAX);
}

void tar_scanner_fini(struct tar_scanner *scanner)
{
	buffer_fini(&scanner->pending);
}

static void begin_part(struct tar_scanner *s, enum tar_phase phase, uint64_t size)
{
	s->phase = phase;
	s->size = size;
	s->left = tar_padded_size(size);
}

/* Poly1305 is fast. With a fixed key it tells apart only files that were not made to collide. */
static void begin_digest(struct tar_scanner *s)
{
	static const uint8_t key[crypto_onetimeauth_KEYBYTES] = "witan compares result files";
	const struct tar_entry *entry = &s->decoder.entry;
	const uint8_t kind = (uint8_t)entry->kind;

	crypto_onetimeauth_init(&s->content, key);
	crypto_onetimeauth_update(&s->content, &kind, sizeof(kind));
	crypto_onetimeauth_update(&s->content, (const uint8_t *)entry->target,
				  strlen(entry->target));
}

static void take_header(struct tar_scanner *s, const uint8_t block[TAR_BLOCK_SIZE])
{
	switch (tar_decode_header(&s->decoder, block, s->position - TAR_BLOCK_SIZE)) {
	case TAR_BLOCK_ENTRY:
		begin_part(s, TAR_CONTENT, s->decoder.entry.stored_size);
		if (s->hashes)
			begin_digest(s);
		break;
	case TAR_BLOCK_ATTRIBUTES:
		begin_part(s, TAR_ATTRIBUTES, s->decoder.attributes_size);
		break;
	case TAR_BLOCK_END:
		s->phase = TAR_ENDED;
		break;
	case TAR_BLOCK_UNKNOWN:
		s->phase = TAR_INVALID;
		break;
	}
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
	buffer_must_append(&s->pending, consume(s, data, TAR_BLOCK_SIZE - s->pending.len));
	if (s->pending.len < TAR_BLOCK_SIZE)
		return;
	take_header(s, s->pending.data);
	buffer_clear(&s->pending);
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
				crypto_onetimeauth_final(&s->content, s->decoder.entry.digest.b);
			return &s->decoder.entry;
		}
		if (s->phase == TAR_ATTRIBUTES && s->left == 0) {
			const bool ok =
				tar_decode_attributes(&s->decoder, buffer_bytes(&s->pending));

			s->phase = ok ? TAR_HEADER : TAR_INVALID;
			buffer_clear(&s->pending);
		}
	}
	return NULL;
}
