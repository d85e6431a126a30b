/* Spreads generation records (sched/store/raft/generation.h) between nodes and acts on them. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/generation.h"
#include "sched/store/raft/raft_message.h"

struct generation_sync {
	struct generation latest;  /* persisted on every node, even without a replica */
	struct generation foreign; /* of another store in this cluster; number 0 if none */
	bool checked_at_boot;      /* `latest` has been compared with the WAL's generation */
	uint64_t write_token;      /* 0 unless `latest` is being written */
	uint64_t write_retry_us;   /* 0 unless that write failed */
	bool rival_logged;
	uint64_t next_sync_us; /* shared rate limit for peers that are not in known_nodes */

	/* Where each survivor's log ends, indexed like the generation's voters. */
	bool reported[STORE_REPLICAS_MAX];
	uint64_t report_term[STORE_REPLICAS_MAX];
	uint64_t report_index[STORE_REPLICAS_MAX];
	uint64_t next_report_us;

	/* The probe for a newer generation that a voter runs at boot. */
	bool probing;
	uint64_t next_probe_us;
	uint64_t probe_deadline_us; /* 0 before the first probe */
	struct id responders[STORE_REPLICAS_MAX];
	uint32_t responder_count;
};

/* Load the latest known generation and arm the boot probe. Call after the WAL is loaded. */
void generation_sync_init(struct embedded_store *s, const struct disk_reader *disk);
/* Handle RAFT_GENERATION, RAFT_PROBE, RAFT_PROBE_RESPONSE or RAFT_LOG_REPORT. Returns true if it
 * was one of the last three and was accepted as coming from our generation. */
bool generation_sync_step(struct embedded_store *s, const struct peer *from,
			  const struct raft_message *msg, struct outbox *outbox);
void generation_sync_turn(struct embedded_store *s, struct outbox *outbox);
uint64_t generation_sync_deadline_us(const struct embedded_store *s);
/* Exchange records with the sender of a message from another generation. Rate limited. */
void generation_sync_handle_mismatch(struct embedded_store *s, const struct peer *from,
				     const struct raft_message *msg, struct outbox *outbox);
/* Handle the completion of `write_token`. */
void generation_sync_handle_write(struct embedded_store *s, enum err err, struct outbox *outbox);
/* Like embedded_send, but names the known store even if this node has no replica. */
void generation_sync_send(struct embedded_store *s, const struct peer *to, struct raft_message *msg,
			  struct outbox *outbox);
/* Enter `gen`, keeping the log. It must be a child of our generation and list us as a voter. */
void generation_sync_adopt(struct embedded_store *s, const struct generation *gen,
			   struct outbox *outbox);
