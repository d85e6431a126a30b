/* Codec and peer list of a view's saved state. */
#include "gossip/persist_codec.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/pack.h"

#define FORMAT 1u

void saved_view_fini(struct saved_view *saved)
{
	free(saved->peers);
	*saved = (struct saved_view){0};
}

static void alloc_peers(struct saved_view *saved)
{
	if (saved->peers == NULL)
		saved->peers = must_malloc(SAVED_PEERS_MAX * sizeof(*saved->peers));
}

static void decode_peers(struct unpack *u, struct saved_view *saved)
{
	uint32_t count = unpack_array_in(u, 0, SAVED_PEERS_MAX);

	if (count > 0)
		alloc_peers(saved);
	for (; saved->peer_count < count; saved->peer_count++)
		saved->peers[saved->peer_count] = unpack_addr(u);
}

enum err saved_view_decode(struct bytes file, struct saved_view *out)
{
	struct unpack u = unpack_of(file);

	*out = (struct saved_view){0};
	if (file.len == 0 || file.data[0] != FORMAT)
		return file.len == 0 ? ERR_TRUNCATED : ERR_VERSION;
	u.remaining = bytes_of(file.data + 1, file.len - 1);
	uint32_t n = unpack_array(&u, 3);
	out->incarnation_limit = unpack_u64(&u);
	out->version = unpack_u64(&u);
	decode_peers(&u, out);
	unpack_skip(&u, n - 3);
	if (out->incarnation_limit > INCARNATION_MAX || out->version > INCARNATION_MAX)
		unpack_fail(&u, ERR_CORRUPT);
	enum err err = unpack_err(&u);
	if (err != OK)
		saved_view_fini(out);
	return err;
}

enum err saved_view_encode(const struct saved_view *saved, struct buffer *out)
{
	uint8_t format = FORMAT;
	struct pack pack;

	must(saved->peer_count <= SAVED_PEERS_MAX);
	pack_init(&pack, out);
	pack_raw(&pack, bytes_of(&format, 1));
	pack_array(&pack, 3);
	pack_u64(&pack, saved->incarnation_limit);
	pack_u64(&pack, saved->version);
	pack_array(&pack, saved->peer_count);
	for (uint32_t i = 0; i < saved->peer_count; i++)
		pack_addr(&pack, saved->peers[i]);
	return pack_err(&pack);
}

/* --- peer list --- */

static void remove_peer_at(struct saved_view *saved, uint32_t index)
{
	must(index < saved->peer_count);

	REMOVE_AT(saved->peers, saved->peer_count, index);
	if (saved->cursor > index)
		saved->cursor--;
}

void saved_view_add_peer(struct saved_view *saved, struct addr addr)
{
	for (uint32_t i = 0; i < saved->peer_count; i++)
		if (addr_equal(saved->peers[i], addr))
			return;
	alloc_peers(saved);
	if (saved->peer_count == SAVED_PEERS_MAX)
		remove_peer_at(saved, 0);
	saved->peers[saved->peer_count++] = addr;
}

void saved_view_remove_peer(struct saved_view *saved, struct addr addr)
{
	for (uint32_t i = 0; i < saved->peer_count; i++)
		if (addr_equal(saved->peers[i], addr)) {
			remove_peer_at(saved, i);
			return;
		}
}

struct addr saved_view_next_peer(struct saved_view *saved)
{
	must(saved->peer_count > 0);

	if (saved->cursor >= saved->peer_count)
		saved->cursor = 0;
	return saved->peers[saved->cursor++];
}

void saved_view_remove_current_peer(struct saved_view *saved)
{
	must(saved->cursor > 0);

	remove_peer_at(saved, saved->cursor - 1);
}
