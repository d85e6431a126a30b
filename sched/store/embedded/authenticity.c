/* Tags log entries, and verifies those that a witness relays. */
#include "sched/store/embedded/authenticity.h"

#include <sodium.h>

#include "core/base/bytes_ops.h"
#include "core/proto/credentials.h"
#include "sched/store/embedded/internal.h"

const uint8_t *authenticity_key(const struct embedded_store *s)
{
	const struct credentials *credentials = s->cfg.credentials;

	/* A spare has the key, but as a witness it cannot read what it would verify. */
	return embedded_is_scheduler(s) && credentials != NULL &&
			       credentials_has_ca_secret(credentials)
		       ? credentials->ca_secret
		       : NULL;
}

static struct store_tag entry_tag(const struct embedded_store *s, const struct raft_entry *entry,
				  uint64_t prev_term)
{
	struct store_tag tag = {"entry"};
	uint8_t position[41];

	memcpy(position, s->wal.store.b, 16);
	put_u64(position + 16, entry->index);
	put_u64(position + 24, entry->term);
	put_u64(position + 32, prev_term);
	position[40] = (uint8_t)entry->kind;
	store_tag_extend(&tag, authenticity_key(s), bytes_of(position, sizeof(position)));
	store_tag_extend(&tag, authenticity_key(s), entry->body);
	return tag;
}

void authenticity_append_tag(void *context, const struct raft_entry *entry, uint64_t prev_term,
			     struct buffer *out)
{
	const struct embedded_store *s = context;

	if (authenticity_key(s) == NULL)
		return;
	const struct store_tag tag = entry_tag(s, entry, prev_term);
	buffer_must_append(out, bytes_of(tag.b, sizeof(tag.b)));
}

static bool is_authentic_batch(struct embedded_store *s, const struct raft_entry *entry)
{
	const struct encryption_context context = {s->wal.store, generation_epoch(entry->term),
						   entry->index, 0};
	const uint8_t *key;

	buffer_clear(&s->plaintext);
	for (uint32_t i = 0; (key = keyring_store_key_at(s->cfg.keyring, i)) != NULL; i++)
		if (encryption_open(key, &context, entry->body, &s->plaintext) == OK)
			return crypto_verify_32(key, s->cfg.credentials->shared_store_key) != 0;
	return false;
}

bool authenticity_check_entry(struct embedded_store *s, const struct raft_entry *entry,
			      uint64_t prev_term)
{
	struct raft_entry untagged = *entry;

	if (authenticity_key(s) == NULL || entry->body.len < STORE_TAG_LEN)
		return false;
	if (entry->kind == ENTRY_BATCH)
		return entry->term == prev_term && is_authentic_batch(s, entry);
	untagged.body.len -= STORE_TAG_LEN;
	const struct store_tag tag = entry_tag(s, &untagged, prev_term);

	return store_tag_matches(&tag,
				 bytes_of(entry->body.data + untagged.body.len, STORE_TAG_LEN));
}
