/* Rate-limited warnings about rejected peers. */
#include "net/transport/reject_log.h"

#include <string.h>

#include "core/base/must.h"
#include "net/transport/channel.h"

#define FORGET_US (3600 * UINT64_C(1000000))

void reject_log_init(struct reject_log *r)
{
	memset(r, 0, sizeof(*r));
}

void reject_log_set_has_peers(struct reject_log *r, bool has_peers)
{
	if (r->has_peers != has_peers)
		*r = (struct reject_log){.has_peers = has_peers};
}

/* The text that follows the address in the warning, or NULL if this error is not logged. */
static const char *reason_text(enum err err)
{
	if (err == ERR_WRONG_CLUSTER)
		return "belongs to another cluster";
	if (err == ERR_WRONG_KEY)
		return "is of our cluster with another key: join it again";
	if (err == ERR_VERSION)
		return "uses an unsupported protocol version";
	return NULL;
}

/* True if the entry is unused or its source has been silent for long. */
static bool is_expired(const struct reject_log_entry *entry, uint64_t now_us)
{
	return addr_is_none(entry->from) || now_us - entry->seen_us >= FORGET_US;
}

/* Record that a warning is being logged. Returns false if it must be suppressed, because it is a
 * repeat or the table is full. */
static bool claim_entry(struct reject_log *r, uint64_t now_us, struct addr from, enum err err)
{
	struct reject_log_entry *free_entry = NULL;

	for (uint32_t i = 0; i < REJECT_LOG_MAX; i++) {
		struct reject_log_entry *entry = &r->entries[i];

		if (is_expired(entry, now_us)) {
			if (free_entry == NULL)
				free_entry = entry;
		} else if (entry->err == err && addr_ip_equal(entry->from, from)) {
			entry->seen_us = now_us;
			return false;
		}
	}
	if (free_entry == NULL)
		return false;
	*free_entry = (struct reject_log_entry){.from = from, .err = err, .seen_us = now_us};
	must(!is_expired(free_entry, now_us));
	return true;
}

bool reject_log_report(struct reject_log *r, uint64_t now_us, struct addr from, enum err err,
		       struct outbox *outbox)
{
	const char *text = reason_text(err);

	if (r->has_peers && err != ERR_WRONG_KEY)
		return false;
	if (text == NULL || addr_is_none(from) || !claim_entry(r, now_us, from, err))
		return false;
	outbox_log(outbox, LOG_LEVEL_WARN, "%s %s", addr_ip_text(from).s, text);
	return true;
}

bool reject_log_beacon(struct reject_log *r, uint64_t now_us, struct addr from, enum err err,
		       struct outbox *outbox)
{
	return !r->has_peers && reject_log_report(r, now_us, from, err, outbox);
}

bool reject_log_version_mismatch(struct reject_log *r, uint64_t now_us, struct addr from,
				 const struct hello *peer_hello, const struct channel_self *self,
				 struct outbox *outbox)
{
	if (addr_is_none(from) || !claim_entry(r, now_us, from, ERR_VERSION))
		return false;
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "%s speaks versions %u to %u of the protocol, this program %u to %u: cannot "
		   "communicate; upgrade the older one",
		   addr_ip_text(from).s, peer_hello->version_min, peer_hello->version_max,
		   self->version_min, self->version_max);
	return true;
}

void reject_log_untrusted(struct reject_log *r, uint64_t now_us, struct addr from,
			  struct log_subject node, enum trust_verdict verdict,
			  struct outbox *outbox)
{
	if (!addr_is_none(from) && claim_entry(r, now_us, from, ERR_DENIED))
		outbox_log_event(outbox, LOG_LEVEL_WARN, LOG_EVENT_OTHER, node,
				 "refused a node: id=%s addr=%s why=\"%s\" name=%s",
				 id_text(node.id).s, addr_ip_text(from).s,
				 trust_verdict_text(verdict), node.name ? node.name : "-");
}
