/* Rate-limited warnings about rejected peers. */
#include "net/transport/reject_log.h"

#include <string.h>

#include "core/base/must.h"
#include "net/transport/channel.h"

void reject_log_init(struct reject_log *r)
{
	memset(r, 0, sizeof(*r));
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

/* True if the entry is unused or its suppression interval has passed. */
static bool is_expired(const struct reject_log_entry *entry, uint64_t now_us)
{
	uint64_t interval_us = (entry->version_mismatch ? REJECT_LOG_VERSION_INTERVAL_MS
							: REJECT_LOG_INTERVAL_MS) *
			       UINT64_C(1000);

	return addr_is_none(entry->from) || now_us - entry->logged_us >= interval_us;
}

/* Record that a warning is being logged. Returns NULL if it must be suppressed, because it is a
 * repeat or the table is full. */
static struct reject_log_entry *claim_entry(struct reject_log *r, uint64_t now_us, struct addr from,
					    enum err err)
{
	struct reject_log_entry *free_entry = NULL;

	for (uint32_t i = 0; i < REJECT_LOG_MAX; i++) {
		struct reject_log_entry *entry = &r->entries[i];

		if (is_expired(entry, now_us)) {
			if (free_entry == NULL)
				free_entry = entry;
		} else if (entry->err == err && addr_ip_equal(entry->from, from)) {
			return NULL;
		}
	}
	if (free_entry == NULL)
		return NULL;
	*free_entry = (struct reject_log_entry){.from = from, .err = err, .logged_us = now_us};
	must(!is_expired(free_entry, now_us));
	return free_entry;
}

bool reject_log_report(struct reject_log *r, uint64_t now_us, struct addr from, enum err err,
		       struct outbox *outbox)
{
	const char *text = reason_text(err);

	if (text == NULL || addr_is_none(from) || claim_entry(r, now_us, from, err) == NULL)
		return false;
	outbox_log(outbox, LOG_LEVEL_WARN, "%s %s", addr_ip_text(from).s, text);
	return true;
}

bool reject_log_version_mismatch(struct reject_log *r, uint64_t now_us, struct addr from,
				 const struct hello *peer_hello, const struct channel_self *self,
				 struct outbox *outbox)
{
	struct reject_log_entry *entry =
		addr_is_none(from) ? NULL : claim_entry(r, now_us, from, ERR_VERSION);

	if (entry == NULL)
		return false;
	entry->version_mismatch = true;
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "%s speaks versions %u to %u of the protocol, this program %u to %u: cannot "
		   "communicate; upgrade the older one",
		   addr_ip_text(from).s, peer_hello->version_min, peer_hello->version_max,
		   self->version_min, self->version_max);
	return true;
}

void reject_log_untrusted(struct reject_log *r, uint64_t now_us, struct addr from, struct id node,
			  enum trust_verdict verdict, struct outbox *outbox)
{
	if (!addr_is_none(from) && claim_entry(r, now_us, from, ERR_DENIED) != NULL)
		outbox_log(outbox, LOG_LEVEL_WARN, "refused a node: id=%s addr=%s why=\"%s\"",
			   id_text(node).s, addr_ip_text(from).s, trust_verdict_text(verdict));
}
