/* The outbox: a bounded list of effects that cores fill during one turn of the event loop, and that
 * the I/O drivers then execute. effect.h describes each kind.
 *
 * Adding an effect copies its data, so a core may pass borrowed memory. Effects stay valid until
 * outbox_clear(). Each loop has one outbox, whose memory grows on demand and is reused.
 *
 * Overfilling it is a bug. Before work that emits many effects, a core checks outbox_has_space().
 * If that fails, it reports an immediate deadline and continues in the next turn. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "core/base/must.h"
#include "core/machine/effect.h"

struct outbox;

struct outbox *outbox_open(void);
void outbox_close(struct outbox *outbox);
void outbox_clear(struct outbox *outbox);
/* Free the memory that is kept for reuse. Does nothing unless the outbox is empty. */
void outbox_trim(struct outbox *outbox);

size_t outbox_count(const struct outbox *outbox);
const struct effect *outbox_at(const struct outbox *outbox, size_t i);
size_t outbox_bytes(const struct outbox *outbox); /* total data of all effects */
/* True while at most half of the effect limit and of the byte limit is used. */
bool outbox_has_space(const struct outbox *outbox);

/* Take ownership of a non-empty buffer's memory, leaving the buffer empty. The next effect whose
 * body starts there is not copied. Worthwhile for large bodies. */
struct bytes outbox_adopt(struct outbox *outbox, struct buffer *from);
/* For a driver that needs `data`, a part of an effect's body, after the turn. Takes the effect's
 * `storage`, or copies the data if that is NULL. Returns where the data is, until the caller frees
 * `*memory`. */
const uint8_t *outbox_keep(struct buffer *storage, struct bytes data, uint8_t **memory);

/* Encode a message that is known to fit in a frame. The result is valid until the next use, so pass
 * it straight to a function that adds an effect. It is not wiped, and must hold no secret. */
#define OUTBOX_ENCODE(outbox, encode, message)                                                     \
	(buffer_clear(outbox_scratch(outbox)), must_ok(encode(message, outbox_scratch(outbox))),   \
	 buffer_bytes(outbox_scratch(outbox)))
struct buffer *outbox_scratch(struct outbox *outbox);

void outbox_datagram(struct outbox *outbox, enum view view, struct addr to, struct bytes body);
void outbox_beacon(struct outbox *outbox, struct bytes body);
void outbox_multicast_rejoin(struct outbox *outbox);
void outbox_frame(struct outbox *outbox, const struct peer *to, enum link_purpose purpose,
		  uint8_t type, uint64_t request_id, struct bytes body);
void outbox_close_link(struct outbox *outbox, const struct peer *peer, enum link_purpose purpose);
void outbox_check_link(struct outbox *outbox, const struct peer *peer, enum link_purpose purpose);
void outbox_append(struct outbox *outbox, const char *file, uint64_t offset, struct bytes body,
		   uint32_t reserve);
void outbox_sync(struct outbox *outbox, const char *file, uint64_t token);
void outbox_put(struct outbox *outbox, const char *file, struct bytes body, uint64_t token);
void outbox_put_lazy(struct outbox *outbox, const char *file, struct bytes body, uint64_t token);
void outbox_truncate(struct outbox *outbox, const char *file, uint64_t offset, uint64_t token);
void outbox_remove(struct outbox *outbox, const char *file, uint64_t token);
void outbox_remove_lazy(struct outbox *outbox, const char *file);
void outbox_clear_dir(struct outbox *outbox, const char *directory);
void outbox_rename(struct outbox *outbox, const char *file, const char *to, uint64_t token);
void outbox_read(struct outbox *outbox, const char *file, uint64_t offset, uint32_t len,
		 uint64_t token);
void outbox_verify(struct outbox *outbox, uint64_t token, const uint8_t key[32],
		   const uint8_t signature[64], struct bytes body);
void outbox_resolve(struct outbox *outbox, uint64_t token, const char *name, uint16_t port);
void outbox_fetch(struct outbox *outbox, uint64_t token, struct bytes body);
void outbox_keeper(struct outbox *outbox, struct bytes body);
void outbox_notify(struct outbox *outbox, const struct notification *notification);
void outbox_ready(struct outbox *outbox, const char *status);
void outbox_exit(struct outbox *outbox, int code);
void outbox_packet(struct outbox *outbox, enum listener_kind listener, struct addr to,
		   struct bytes body);
void outbox_dial(struct outbox *outbox, uint64_t conn, struct addr to);
void outbox_output(struct outbox *outbox, uint64_t conn, struct bytes body);
void outbox_hangup(struct outbox *outbox, uint64_t conn);
void outbox_spawn(struct outbox *outbox, const struct spawn_request *spawn);
void outbox_kill(struct outbox *outbox, int32_t pid, int signal, const char *cgroup);
void outbox_agent(struct outbox *outbox, struct bytes body);

/* Log one line: what happened, in the past tense, followed by key=value pairs. */
void outbox_log(struct outbox *outbox, enum log_level level, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Log a preformatted entry of any number of lines, with journal fields "NAME=value\n...". */
void outbox_log_entry(struct outbox *outbox, enum log_level level, const char *fields,
		      const char *text);
/* Add a deep copy of any effect. The node uses this to pass a core's effects on to the drivers. */
void outbox_add(struct outbox *outbox, const struct effect *effect);
