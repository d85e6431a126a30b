/* The program's limits, each with its reason. Sizes are in bytes. Anything that grows with load
 * needs a limit, a metric for reaching it, and a defined response: evict, refuse or push back. */
#pragma once

#define SECOND_US      UINT64_C(1000000)
#define FILE_NAMES_MAX (1u << 26) /* in one upload or download */

/* --- Transport --- */

/* One datagram with all overhead. Below every path MTU that we expect. */
#define PACKET_MAX 1400u
/* What encryption adds to a datagram; net/README.md has the format. */
#define SEAL_OVERHEAD 81u
/* The payload that still fits a datagram after encryption. */
#define DATAGRAM_BODY_MAX (PACKET_MAX - SEAL_OVERHEAD)
/* The body of one frame. Bounds what a peer can make us buffer. */
#define FRAME_MAX (1u << 20)
/* Bytes queued for one peer, so a slow one cannot exhaust memory. Further frames are refused. */
#define CHANNEL_QUEUE_MAX (8u << 20)
/* Above this much queued output, EVENT_CONGESTED makes bulk senders pause. An overflow would close
 * the connection for all its users. */
#define CHANNEL_CONGESTED_BYTES (CHANNEL_QUEUE_MAX / 4)
/* Inbound and outbound connections of one node: twice WORKERS_MAX. */
#define LINKS_MAX 20000u
/* Handshakes in progress, at 5 KiB each. Bounds the memory of unauthenticated peers, yet lets a
 * thousand workers reconnect at once. */
#define HANDSHAKES_MAX 1024u
/* For a dial, and again for its handshake unless SLOW_HANDSHAKE_TIMEOUT_MS applies. */
#define HANDSHAKE_TIMEOUT_MS 3000u
/* One handshake record. Small, because it is buffered for an unauthenticated peer. */
#define CHANNEL_HANDSHAKE_MAX 2048u
/* Space reserved for a certificate in the hello; it must fit a handshake record. */
#define CERTIFICATE_MAX 1024u
/* An idle gossip connection is closed after this, so connections to past peers do not pile up. */
#define LINK_IDLE_GOSSIP_MS 60000u
/* Plaintext bytes after which a channel rekeys, following common practice for Noise. */
#define REKEY_BYTES (1u << 30)
/* How far a datagram's counter may trail the newest one, to allow for reordering. */
#define REPLAY_WINDOW 256u
/* Senders in each of the replay filter's two generations: one per member, at 64 bytes each. */
#define REPLAY_SENDERS_MAX MEMBERS_MAX
/* Warnings per hour about rejected peers, whose addresses may be spoofed. */
#define REJECT_LOG_MAX 64u
/* Nesting of skipped msgpack values, which are tracked on a fixed stack. */
#define PACK_DEPTH_MAX 8u
/* The error message of a response: a few lines. Longer ones are truncated. */
#define RPC_ERROR_MAX 1024u
/* Columns of a listing. Bounds the per-column state of a reader. */
#define LISTING_COLUMNS_MAX 128u

/* --- Names and configuration --- */

/* Node, group and zone names; fits a Linux host name. Longer ones are rejected at startup. */
#define NAME_MAX_LEN 64u
/* A cluster id, which must fit an invite. */
#define CLUSTER_ID_MAX_LEN 64u
/* All labels of a node, as `k=v,k=v`. They are part of its node info. */
#define LABELS_MAX_LEN 4096u
/* Bytes of the tags or selector by which discovery finds instances. They go into a URL. */
#define CLOUD_TAGS_MAX 256u
/* The version string, also part of the node info. */
#define VERSION_MAX_LEN 32u
/* One member's encoded and signed node info. If it exceeds a datagram, it travels on streams. */
#define NODE_INFO_MAX (LABELS_MAX_LEN + 644u)
/* Entries of one host list. Joining needs only one that responds. */
#define SEEDS_MAX 64u
/* Ranges in private_ip_selector, which is a fixed-size field of struct config. */
#define CIDRS_MAX 16u
/* A path or URL in the configuration, also a fixed-size field. */
#define CONFIG_PATH_MAX 255u
/* A Unix socket path: what sockaddr_un holds. */
#define CONFIG_SOCKET_MAX 107u
/* One `host:port` entry. With SEEDS_MAX, keeps a host list to 8 KiB. */
#define CONFIG_HOST_MAX 128u
/* An ECS service name, cluster name or cluster ARN; ECS names may be this long. */
#define AWS_SERVICE_MAX 255u
/* An AWS region name, such as ap-southeast-2, with space to spare. */
#define AWS_REGION_MAX 32u
/* A Kubernetes service or namespace name, which is a DNS label. */
#define KUBERNETES_NAME_MAX 63u
/* Entries of azure_tags, which are matched one by one against each result. */
#define AZURE_TAGS_MAX 16u
/* A cloud project, group or zone name, which becomes part of a request URL. */
#define CLOUD_NAME_MAX 128u

/* --- Membership --- */

/* Members of one view, with tombstones: twice WORKERS_MAX. The oldest tombstone is evicted. */
#define MEMBERS_MAX 20000u
/* Addresses from one discovery round. Gossip finds the other members. */
#define CANDIDATES_MAX 256u
/* Reaped members whose last update is kept, to reject stale gossip. The oldest is evicted. */
#define REAPED_MEMBERS_MAX 65536u
/* Cached node info records. Large because all nodes of a simulated cluster share one cache. */
#define NODE_INFO_CACHE_MAX 200000u
/* Members whose node info is still missing or unverified, and so untrusted. More are refused. */
#define PENDING_MEMBERS_MAX 4096u
/* Concurrent probes: the periodic one, rechecks, and those of a sweep or a broken connection. */
#define PROBES_MAX 16u
/* Leave messages being verified in one view. More are dropped, as gossip repeats them. */
#define PENDING_LEAVES_MAX 16u
/* Indirect pings relayed for peers. More are refused, which the requester sees as a missing
 * nack. */
#define RELAYS_MAX 64u
/* Peers asked to probe indirectly (SWIM's k), so that one bad path does not cause a suspicion. */
#define INDIRECT_PROBES_MAX 3u
/* Peers per gossip round. Constant, so a node's traffic does not grow with the cluster. */
#define GOSSIP_FANOUT 3u
/* Outbound state syncs in progress. Further candidates wait for the next round. */
#define SYNCS_MAX 8u
/* Member ids in one request for node info, so that it fits a datagram. */
#define INFO_REQUEST_IDS_MAX 64u
/* Datagrams sent in reply to one, which limits amplification. */
#define REPLY_PACKETS_MAX 8u
/* Members in one chunk of a sync summary. The target is 256, but chunks are uneven. */
#define SUMMARY_MAX 2048u
/* One frame of a state sync. The next sync carries the rest. */
#define SYNC_BYTES_MAX (256u << 10)
/* Peer addresses saved for the next start, when one live peer is enough. */
#define SAVED_PEERS_MAX 256u
/* An update whose incarnation is further ahead than this is treated as corrupt. */
#define INCARNATION_STEP_MAX (1u << 20)
/* About a million restarts. A boot number of ours that is further ahead is treated as forged. */
#define BOOT_STEP_MAX (UINT64_C(1) << 36)
/* Leaves space for a refutation to use a higher incarnation. */
#define INCARNATION_MAX (UINT64_C(1) << 62)

/* --- User events and queries --- */

/* Name, payload and selector together. Fits a datagram at the lowest packet_max. */
#define USER_EVENT_SIZE_MAX 400u
/* Leaves space for a later Lamport time. */
#define USER_EVENT_TIME_MAX (UINT64_C(1) << 62)
/* How long an event is gossiped: enough for any cluster size, while nodes that join later do not
 * receive old events. */
#define USER_EVENT_TTL_MS 20000u
/* Unexpired events in a view, 70 KiB in total. A node sends new ones only below half of this, so
 * that its peers have space for them. */
#define USER_EVENTS_MAX 128u
/* The share of one origin, so it cannot crowd out others. It also stops sending at half. */
#define USER_EVENTS_PER_SENDER_MAX 32u
/* How long a query may wait for responses, and so occupy its slot. */
#define QUERY_WAIT_MAX_MS 300000u
/* The payload of one response, which is sent in a datagram. Longer ones are truncated. */
#define QUERY_RESPONSE_SIZE_MAX 1024u
/* Unacknowledged responses that a node keeps for resending. More are dropped. */
#define QUERY_RESPONSES_MAX 64u

/* --- RPC --- */

/* Entries kept for `witan events`, 110 KiB in total. */
#define EVENT_HISTORY_MAX 512u
/* Forwarded requests that await a response. Bounds memory while their target is slow. Enough for
 * OUTPUT_READERS_MAX, and a status request from each of those followers. */
#define FORWARDS_MAX 12288u
/* Timeout of a forwarded request. Must exceed LONG_POLL_MAX_MS. */
#define FORWARD_TIMEOUT_MS 45000u
/* How long a request may wait for a change, so that abandoned ones expire. */
#define LONG_POLL_MAX_MS 30000u

/* --- One turn of the event loop --- */

/* Effects per turn. Cores defer bulk work at half of this; exceeding it is a bug. */
#define OUTBOX_EFFECTS_MAX 65536u
/* Data of one turn's effects, under the same rule. Holds a notification for every member. */
#define OUTBOX_BYTES_MAX (128u << 20)
/* A path relative to the data directory, so that it fits a fixed buffer. */
#define FILE_NAME_MAX 160u
/* A log line, formatted on the stack and truncated. Multi-line entries are not limited. */
#define LOG_LINE_MAX 1024u

/* --- I/O drivers --- */

/* Datagrams read from one socket per turn, so that it cannot starve the others. */
#define PACKETS_PER_TURN 128u
/* Connections accepted from one listener per turn. Their handshakes take about 20 ms. */
#define ACCEPTS_PER_TURN 64u
/* Bytes in one EVENT_INPUT. A record that is whole in the read buffer is not copied. */
#define INPUT_MAX (256u << 10)
/* Bytes waiting in one disk queue, so a stalled disk cannot exhaust memory. More writes fail. */
#define DISK_QUEUE_MAX (128u << 20)
/* Disk effects in one thread pool task, which bounds the delay of their completions. */
#define DISK_BATCH_MAX 1024u
/* Signatures verified in one thread pool task: about 3 ms. */
#define VERIFY_BATCH_MAX 32u
/* Concurrent verification tasks, so that threads remain for disk I/O. */
#define VERIFY_IN_FLIGHT_MAX 2u
/* Signatures waiting for verification. More count as invalid, and are requested again later. */
#define VERIFY_QUEUE_MAX 65536u
/* Threads for calls that may hang: DNS lookups, and files outside the data directory. */
#define BLOCKING_THREADS_MAX 4u
/* Concurrent DNS lookups: three lists of SEEDS_MAX. */
#define RESOLVES_MAX 192u
/* Addresses taken from one DNS name, as many as a seed list has. */
#define RESOLVED_ADDRS_MAX 64u
/* Bytes queued for a keeper that is not reading. Above this it counts as disconnected. */
#define KEEPER_QUEUE_MAX (64u << 20)
/* Bytes of log entries that wait for a slow reader, about 30,000 lines. Further entries are dropped
 * and counted. */
#define LOG_QUEUE_MAX (4u << 20)
/* File descriptors that inbound connections leave free for files and outbound connections. */
#define FD_RESERVE_MAX 64u
/* Multicast groups for beacons. Every beacon is sent to each. */
#define MULTICAST_GROUPS_MAX 4u
/* Multicast sockets: one for each group on each interface. */
#define MULTICAST_SOCKETS_MAX 16u
/* Directories held open while a tree is removed, which bounds file descriptors. */
#define REMOVE_DEPTH_MAX 64u
/* Time to flush connections at exit, so that a slow peer cannot block a shutdown. */
#define EXIT_FLUSH_MS 500u

/* --- witan-fetch --- */

/* One encoded request or response. A page of database records is 2.7 MiB in base64. */
#define FETCH_MESSAGE_MAX (4u << 20)
/* One request, with space for its access tokens. Only the body of a database write is larger. */
#define FETCH_REQUEST_MAX (64u << 10)
/* Paths in one request. Each is matched against the whole document. */
#define FETCH_PATHS_MAX 32u
/* One extracted value. A database record is 43 KiB in base64, an STS token 20,000 bytes. */
#define FETCH_VALUE_MAX (44u << 10)
/* The stdin of a command, which must fit a pipe without blocking. */
#define FETCH_INPUT_MAX 4096u
/* An error message, which must fit a log line. */
#define FETCH_ERROR_MAX 512u
/* All values of one response, which must fit a message. */
#define FETCH_RESPONSE_MAX (FETCH_MESSAGE_MAX - 4096u)
/* One HTTP response body. A page of 1,000 instances is 8 MiB. */
#define FETCH_BODY_MAX (16u << 20)
/* The same for JSON, whose parse tree is thirty times as large. Providers request small pages. */
#define FETCH_JSON_MAX (8u << 20)
/* Nesting of a document. Cloud APIs reach about 20. */
#define FETCH_DEPTH_MAX 64u
/* Concurrent requests, each of which may buffer a document. More are refused. */
#define FETCHES_MAX 16u

/* --- Store --- */

/* One batch, which must fit a frame with its envelope. */
#define BATCH_MAX (960u << 10)
/* All keys and values of the replicated state, which every scheduler holds in memory. */
#define STATE_MAX (512u << 20)
/* Backups in progress. Each keeps one version of the state in memory; more are refused. */
#define BACKUPS_MAX 4u
/* A backup is dropped when its client has requested nothing for this long. */
#define BACKUP_IDLE_MS 30000u
/* A backup chunk is closed above this size, so that encrypting it does not stall the event loop. */
#define BACKUP_CHUNK_BYTES (128u << 10)
/* Voters, learners and witnesses. The leader sends every batch to each. */
#define STORE_REPLICAS_MAX 16u
/* Nodes that the store tracks by address: all schedulers and some witness candidates. */
#define STORE_MEMBERS_MAX 256u
/* Ancestors recorded in a generation. Each takes an operator's confirmation, so there are few. A
 * node that has missed more is treated as unrelated. */
#define GENERATION_ANCESTORS_MAX 32u
/* One WAL segment. It is preallocated whole, and scanned whole if it is corrupt. */
#define WAL_FILE_MAX (8u << 20)
/* Bytes buffered while a WAL write is in progress. Above this, commits are refused. */
#define WAL_BUFFERED_MAX (16u << 20)
/* Segments of one WAL: far more than accumulate between snapshots. */
#define WAL_FILES_MAX 4096u
/* Memory for Raft entries that are not yet compacted. Above this, commits are refused. */
#define LOG_MEMORY_MAX (64u << 20)
/* The longest that a shutdown waits for the release of its vote. */
#define VOTE_RELEASE_TIMEOUT_MS 5000u
/* Log bytes in a witness's memory. A quarter is reserved for entries read back from the WAL. */
#define WITNESS_TAIL_MAX (4u << 20)
/* Bytes read back from the WAL at once: one message's worth, and at least one entry. */
#define WAL_READBACK_MAX (256u << 10)
/* The director's commits and fences in progress. Bounds memory while the quorum is slow. */
#define STORE_PENDING_MAX 8192u
/* Batches applied per turn. This many small ones take 0.2 ms. */
#define APPLY_PER_TURN 64u
/* The same while the backlog exceeds this, as after a start, to catch up faster. */
#define APPLY_CATCH_UP_PER_TURN 512u
/* Bytes applied per turn, so that large batches do not take longer. */
#define APPLY_BYTES_PER_TURN (256u << 10)
/* Bytes of entries in one AppendEntries message, so that it fits a frame. One entry always goes. */
#define APPEND_BYTES_MAX (256u << 10)
/* Entries in one such message, which bounds a follower's work for it. */
#define APPEND_ENTRIES_MAX 1024u
/* Unacknowledged messages per follower. More would only add queueing. */
#define APPEND_WINDOW_MAX 4u
/* One chunk of a snapshot, which must fit a record on disk and a message. */
#define SNAPSHOT_CHUNK_MAX (256u << 10)
/* A snapshot file: STATE_MAX plus framing and encryption overhead. */
#define SNAPSHOT_FILE_MAX (1u << 30)
/* The log grows by at least this much between snapshots, to amortize their cost. */
#define SNAPSHOT_THRESHOLD_BYTES (4u << 20)
/* For a large state the threshold is instead the last snapshot's size divided by this. */
#define SNAPSHOT_THRESHOLD_DIVISOR 8u
/* Log bytes kept after compaction, so that a follower slightly behind needs no snapshot. */
#define LOG_TRAILING_BYTES (1u << 20)

/* --- Jobs --- */

/* A submitted job: 10,000 arguments of 75 bytes. Its record must fit a batch. */
#define JOB_SIZE_MAX (768u << 10)
/* Arguments of one command. With their pointers they stay below the kernel's default of 2 MiB. */
#define JOB_ARGUMENTS_MAX 65536u
/* One argument or variable, a job's secrets, or a job file that the cluster stores. */
#define JOB_TEXT_MAX (64u << 10)
/* Steps of one job. All their results are part of the job's record. */
#define STEPS_MAX 256u
/* Dependencies of one job. Their full ids must fit JOB_SIZE_MAX. */
#define DEPENDENCIES_MAX 16384u
/* The index of an array element: nine digits, which fit 32 bits. */
#define ARRAY_INDEX_MAX 999999999u
/* Default delay before the first retry of a step, so that a failing one does not spin. */
#define STEP_BACKOFF_MS 1000u
/* The retry delay doubles up to this (10 minutes), so that retries keep happening. */
#define STEP_BACKOFF_MAX_MS 600000u
/* Secrets of one job. Each is an open file in its process. */
#define SECRETS_MAX 16u
/* The lowest memory limit for a job. With less, programs fail to start without any message. */
#define JOB_MEMORY_MIN (1u << 20)
/* Unfinished jobs, all of which the director indexes in memory. */
#define JOBS_MAX 1000000u
/* Finished jobs that are kept, since they take space in the replicated state. */
#define HISTORY_MAX 10000u
/* Workers of one cluster. Each has a connection to the director. */
#define WORKERS_MAX 10000u
/* Entries of the director's worker table. Schedulers may run a worker too. */
#define WORKER_TABLE_MAX (WORKERS_MAX + STORE_MEMBERS_MAX)
/* Concurrent attempts on one worker, whose whole inventory is sent in one frame. */
#define SLOTS_MAX 1024u
/* Jobs with `always` that have not ended. Each turn of the director visits them. */
#define ALWAYS_JOBS_MAX 4096u
/* Of those, on one worker. They use none of its slots. */
#define WORKER_ALWAYS_JOBS_MAX 256u
/* Of each of such a job's streams, unless it has a max_output. */
#define ALWAYS_OUTPUT_MAX (UINT64_C(64) << 20)
/* A job's own lease. A failover of the director must fit into the shortest. */
#define JOB_LEASE_MIN_MS 2000u
#define JOB_LEASE_MAX_MS 3600000u
/* Worker groups defined by operators. They are listed in one response. */
#define WORKER_GROUPS_MAX 1000u
/* Workers named individually in a group. Larger groups should use a label. */
#define GROUP_MEMBERS_MAX 256u
/* Environment variables, or constraints, of one job. They are collected in fixed arrays. */
#define ARGV_MAX 1024u
/* The tail of each output stream that is stored, and so replicated, with a result. */
#define OUTPUT_TAIL_MAX 4096u
/* Output bytes in one response, well within a frame. */
#define OUTPUT_CHUNK_MAX (256u << 10)

/* --- Job files and services --- */

/* Parameters of one job file, which are kept in a fixed array. */
#define PARAMETERS_MAX 64u
/* A parameter's name, which is a short identifier. */
#define PARAMETER_NAME_MAX 32u
/* Stored job files. At JOB_TEXT_MAX each they take an eighth of STATE_MAX. */
#define SERVICES_MAX 1000u

/* --- Calendar --- */

/* Calendar entries. The listing of all of them must fit a frame. */
#define CALENDAR_MAX 5000u
/* Due entries started per turn, which takes a few milliseconds. The rest follow in later turns. */
#define CALENDAR_RUNS_PER_TURN 256u
/* A run that is at most this late starts whatever its entry's policy, to cover a failover. */
#define CALENDAR_GRACE_S 60
/* The reason recorded with an entry's last run: one short line. */
#define CALENDAR_REASON_MAX 128u
/* A cron expression, with space for explicit lists of values. */
#define CRON_TEXT_MAX 256u
/* Time zones in use at once: about as many as the tz database has names. */
#define TIMEZONES_MAX 600u
/* Time zone files read per turn, to keep turns short. */
#define TIMEZONE_READS_PER_TURN 32u
/* Future transitions of one time zone. Morocco has two a year until 2087. */
#define TIMEZONE_TRANSITIONS_MAX 160u

/* --- Worker and keeper --- */

/* A path, user name or reason in the keeper protocol. Fits data_dir plus FILE_NAME_MAX. */
#define KEEPER_TEXT_MAX 512u
/* One keeper protocol message, which must fit a job's command, environment and paths. */
#define KEEPER_FRAME_MAX FRAME_MAX
/* Attempts in a keeper: the running ones, and as many whose exit is not yet acknowledged. */
#define KEEPER_ATTEMPTS_MAX (2u * SLOTS_MAX)
/* Attempts in one inventory, with space for results that stay unacknowledged for long. */
#define INVENTORY_MAX (KEEPER_ATTEMPTS_MAX + SLOTS_MAX)
/* Acknowledged attempts that a worker keeps in full. Older ones keep only their output. */
#define SPOOL_FINISHED_MAX 200u
/* Acknowledged attempts whose output a worker keeps, matching HISTORY_MAX. The oldest is
 * deleted. */
#define RETAINED_OUTPUTS_MAX 10000u
/* Successes whose output does not fit their record count apart, since a large array outlasts those. */
#define LARGE_OUTPUTS_MAX 100000u
/* Shared work directories with no running step, to bound disk use. The longest idle is deleted. */
#define IDLE_WORKDIRS_MAX 200u
/* Output requests on one worker. A follower has one, or five while it catches up, so this serves at
 * least 2,048. More are refused. */
#define OUTPUT_READERS_MAX 10240u
/* Concurrent disk reads for these. Bounds memory and the length of a turn. */
#define OUTPUT_READS_MAX 4u
/* Schedulers that a worker stays connected to: as many as there can be voters. */
#define SESSION_PEERS_MAX 5u
/* The text of the settings that must match on all nodes: 13 of about 30 bytes. */
#define SHARED_SETTINGS_MAX 1024u
/* The cluster's policy as text (core/config/policy.h), including the NUL. */
#define POLICY_TEXT_MAX 1536u

/* --- Director --- */

/* An idempotency key, which becomes part of a key in the replicated state. */
#define JOB_KEY_MAX 128u
/* The highest priority. Each priority has its own queue. */
#define JOB_PRIORITY_MAX 100u
/* An encoded job record: its spec, its output tails and the remaining fields. */
#define JOB_RECORD_MAX (JOB_SIZE_MAX + JOB_TEXT_MAX + 4u * OUTPUT_TAIL_MAX)
/* Worker reports that wait for their job's pending batch. More are dropped; workers resend them. */
#define DEFERRED_REPORTS_MAX STEPS_MAX
/* Refused attempts after which a job fails, so that it is not requeued forever. */
#define JOB_REFUSALS_MAX 5u
/* Finished jobs are deleted after this (7 days), even below HISTORY_MAX. */
#define HISTORY_RETENTION_S 604800u
/* How long a file stays as cache, or under a term, unless output_keep_s is set. */
#define TERM_S 604800u
/* Users' idempotency keys that are remembered, matching JOBS_MAX. The oldest expire early. */
#define IDEMPOTENCY_KEYS_MAX 1000000u
/* Lifetime of a key that the CLI generated. Longer than any command keeps retrying. */
#define GENERATED_KEY_TTL_S 900u
/* Lifetime of a key that the user supplied, whose retries may come much later. */
#define USER_KEY_TTL_S 86400u
/* Records that garbage collection examines or deletes per turn, to keep turns short. */
#define SWEEP_PER_TURN 512u
/* Batches being committed at once. Further changes wait and share a batch. */
#define PENDING_BATCHES_MAX 4u
/* A batch is closed above this size, at which any record but a large job still fits BATCH_MAX. */
#define BATCH_FLUSH_BYTES (256u << 10)
/* Submits that wait for a batch. Further clients are told to retry, as backpressure. */
#define PENDING_SUBMITS_MAX 8192u
/* Memory for waiting submits and, separately, for changes that are not yet committed. */
#define PENDING_BYTES_MAX (64u << 20)
/* Clients that wait for a job to change. Further clients are told to retry. */
#define WAITERS_MAX 16384u
/* Waiters for one job, so that it cannot crowd out the others. */
#define WAITERS_PER_JOB_MAX 4096u
/* Requests that wait for a pending batch, or for a fence. Further clients are told to retry. */
#define DEFERRED_REQUESTS_MAX 4096u
/* Rows of one job listing, which must fit a frame. */
#define JOB_LISTING_ROWS_MAX 1000u
/* Workers that a new director contacts per turn (1 ms), so that it handles responses in between. */
#define ANNOUNCEMENTS_PER_TURN 128u
/* Audit log entries. Administrative actions are rare; the oldest entry is deleted. */
#define AUDIT_MAX 1000u
/* The action of an audit entry, which is a command name. */
#define AUDIT_ACTION_MAX 32u
/* The detail of an audit entry. The whole log must fit a frame. */
#define AUDIT_TEXT_MAX 256u
/* The longest drain deadline (30 days). A later one would be as good as none. */
#define DRAIN_MAX_MS 2592000000u
/* Pause after the store refused a batch or a worker refused an attempt, to avoid spinning. */
#define DIRECTOR_RETRY_MS 1000u
/* The longest backoff for a worker with a local fault, and so how late a repair is noticed. */
#define WORKER_BACKOFF_MAX_MS 60000u
