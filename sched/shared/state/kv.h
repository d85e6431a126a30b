/* The replicated state: an ordered map from byte strings to byte strings. Only the store writes it,
 * by applying batches. Returned keys and values are valid until the next write.
 *
 * It is a copy-on-write AVL tree of small pages (kv_page.h). kv_snapshot() costs one reference
 * count, and later writes copy only the path they change. The store can therefore write a snapshot
 * incrementally while the map keeps changing. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"

struct kv;

struct kv *kv_open(size_t limit); /* `limit` bounds kv_size() */
void kv_close(struct kv *kv);     /* accepts NULL */
void kv_clear(struct kv *kv);
MUST_USE enum err kv_get(const struct kv *kv, struct bytes key, struct bytes *value);
/* Find the first key greater than `after`; pass an empty one to start. ERR_NOT_FOUND at the end. */
MUST_USE enum err kv_next(const struct kv *kv, struct bytes after, struct bytes *key,
			  struct bytes *value);
size_t kv_size(const struct kv *kv); /* total bytes of keys and values */
size_t kv_count(const struct kv *kv);
bool kv_has_space(const struct kv *kv, size_t extra); /* for `extra` more bytes */

/* `key` must not be empty. Returns ERR_FULL at the limit, and leaves the map unchanged. */
MUST_USE enum err kv_put(struct kv *kv, struct bytes key, struct bytes value);
void kv_delete(struct kv *kv, struct bytes key);

/* Remove the page with the lowest keys and call `visit` for each of its rows, in order. Returns
 * false if the map is empty. */
bool kv_pop_page(struct kv *kv, void (*visit)(void *context, struct bytes key, struct bytes value),
		 void *context);
/* Close a large map without stalling the event loop, in at most `max_steps` steps per call. Returns
 * true once `kv` is freed. After the first call, the map may no longer be read. */
bool kv_close_incremental(struct kv *kv, size_t max_steps);

/* Replace the contents of `to` with those of `from`, which becomes empty. */
void kv_move(struct kv *to, struct kv *from);
/* Return a copy of the map in O(1). The caller closes it. */
struct kv *kv_snapshot(const struct kv *kv);
