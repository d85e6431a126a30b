/* The bounded tray that a core fills in one turn and the doors empty.
 *
 * Everything put is copied, so that a core may hand in what it borrowed; effects live until the outbox is cleared. One
 * outbox per loop, lent for the turn: room grows lazily to its bound and stays. A core must not overfill it: before
 * work that emits many effects it asks outbox_has_space() and continues next turn (its deadline is then now). */
#ifndef CORE_MACHINE_OUTBOX_H
#define CORE_MACHINE_OUTBOX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/machine/effect.h"

struct outbox; /* opaque */

struct outbox *outbox_open(void);
void outbox_close(struct outbox *outbox);
void outbox_clear(struct outbox *outbox);

size_t outbox_count(const struct outbox *outbox);
const struct effect *outbox_at(const struct outbox *outbox, size_t i);
size_t outbox_bytes(const struct outbox *outbox); /* of all effects together */
/* True while at least half of its effects and bytes are free. */
bool outbox_has_space(const struct outbox *outbox);

/* Takes over a buffer's memory, which is then empty: the next effect whose body is what this returns needs no copy. Worth it
 * for many kilobytes. */
struct bytes outbox_adopt(struct outbox *outbox, struct buffer *from);

void outbox_datagram(struct outbox *outbox, enum view view, struct addr to, struct bytes body);
void outbox_beacon(struct outbox *outbox, struct bytes body);
void outbox_multicast_rejoin(struct outbox *outbox);
void outbox_frame(struct outbox *outbox, const struct peer *to, enum link_purpose purpose,
		  uint8_t type, uint64_t request_id, struct bytes body);
void outbox_close_link(struct outbox *outbox, const struct peer *peer, enum link_purpose purpose);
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
void outbox_notify(struct outbox *outbox,
		   const struct notification *notification); /* batch, why and facts are copied */
void outbox_ready(struct outbox *outbox, const char *status);
void outbox_exit(struct outbox *outbox, int code);
void outbox_packet(struct outbox *outbox, enum listener_kind listener, struct addr to,
		   struct bytes body);
void outbox_dial(struct outbox *outbox, uint64_t conn, struct addr to);
void outbox_output(struct outbox *outbox, uint64_t conn, struct bytes body);
void outbox_hangup(struct outbox *outbox, uint64_t conn);
void outbox_spawn(struct outbox *outbox, const struct spawn_request *spawn); /* deep copy */
void outbox_kill(struct outbox *outbox, int32_t pid, int signal, const char *cgroup);
void outbox_agent(struct outbox *outbox, struct bytes body);

/* One line, past tense, then key=value. */
void outbox_log(struct outbox *outbox, enum log_level level, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The same with fields "NAME=value\n…" and a ready text, which may hold many lines. */
void outbox_log_entry(struct outbox *outbox, enum log_level level, const char *fields,
		      const char *text);
/* Copies an effect of any kind as it is: how the node passes on what is not for it. */
void outbox_add(struct outbox *outbox, const struct effect *effect);

#endif
