/* The limits of file transfer. conf/guide/limits.md lists those that users can meet. */
#pragma once

/* Stored blobs, at about 150 bytes of memory each. More count as a full quota. */
#define BLOBS_MAX 200000u
/* What one of several owners may take of the bytes and blobs that the others leave. */
#define OWNER_SHARE_PERCENT 90u
/* An unused blob is removed after this long, even below the quota. */
#define BLOB_EXPIRY_US (86400 * SECOND_US)
/* A blob's file is checked again before use after this long, in case it was deleted. */
#define BLOB_CHECK_US (2 * SECOND_US)

/* The director relies on a second copy for this long after it was confirmed. */
#define CONFIRMED_US (5 * SECOND_US)
/* A scheduler keeps a blob this long after a use: the above, and time to commit the job. */
#define GRACE_US (20 * SECOND_US)

/* Uploads in progress, in all and for one user. Each buffers up to 2 MiB. Others wait. */
#define UPLOADS_MAX          32u
#define UPLOADS_PER_USER_MAX 12u
#define UPLOAD_IDLE_US       (60 * SECOND_US)

/* Staged blobs are synced even if nobody needs them: at this number, which bounds the length of a
 * barrier, and when none has been added for this long. */
#define STAGED_MAX      128u
#define STAGING_IDLE_US (5 * SECOND_US)

/* After a failed write, the director takes uploads only as a last resort for this long. */
#define DISK_FAILED_US (60 * SECOND_US)
/* Owners whose searches for another scheduler are kept apart. */
#define SEARCHES_MAX 16u
/* For another scheduler to open such an upload. A client waits 15 s for all of them. */
#define REDIRECT_TIMEOUT_US (3 * SECOND_US)

/* Concurrent fetches, and chunks in flight for each. Together they fill half of a link's queue. */
#define FETCHES_ACTIVE_MAX 4u
#define FETCH_WINDOW       4u
/* Fetches and copy requests that are tracked, including recent failures. Others wait. */
#define TASKS_MAX 32u
/* A failure is reported for this long before the next try. */
#define RETRY_US (SECOND_US / 2)
/* For a chunk: 100 kbit/s. A peer that has died is noticed sooner, by gossip or by its link. */
#define PEER_TIMEOUT_US (20 * SECOND_US)
/* A fetch ends when nobody has asked for it this long. */
#define ABANDON_US (5 * SECOND_US)

/* For one root: fetches, which leave room for another job's, and checks that files exist. */
#define PART_FETCHES_MAX (FETCHES_ACTIVE_MAX - 1)
#define PART_CHECKS_MAX  12u
/* Lists of parts in memory, at 40 bytes for each part. */
#define PART_LISTS_MAX 512u
/* Blobs that are being hashed again. */
#define VERIFICATIONS_MAX 4u

/* Owners whose submissions wait for a scan before their limit refuses them. */
#define OVER_LIMIT_OWNERS_MAX 16u

/* Workers that read large blobs from one scheduler at a time, which bounds its send queues. */
#define READERS_MAX    16u
#define FORWARDERS_MAX 64u /* cached routes to workers that the director cannot reach */
/* Disk reads in flight for them and for other schedulers. */
#define READS_MAX 96u

/* Long polls, and their length. Further ones are refused as retryable. */
#define POLLS_MAX 256u
#define POLL_US   (2 * SECOND_US)

/* The scan of the replicated state: records per turn, and the pause between scans, which grows
 * with the state so that their share of the CPU does not. */
#define SCAN_BATCH               256u
#define SCAN_PAUSE_US            (2 * SECOND_US)
#define SCAN_PAUSE_PER_RECORD_US 500u

/* Sharing parts between workers (swarm.h). A worker that lacks less than this asks only the schedulers. */
#define SHARED_SIZE_MIN (1u << 20)
/* Parts that one worker sends at a time, and that all schedulers send of one upload. A second one covers the
 * pause after the first. */
#define WORKER_SENDS_MAX    2u
#define SCHEDULER_SENDS_MAX 4u
#define RAREST_WINDOW       32u
/* A transfer is overdue after this many times its time at the best rate and a second. */
#define SLOWDOWN_MAX    4u
#define UNMEASURED_RATE 1.0 /* bytes per microsecond */
/* A worker behind a firewall gives no sign of that. */
#define FIRST_CHUNK_US (4 * SECOND_US)
/* Failures in a row after which a worker is no source, and after which one asks only the schedulers. The
 * transfers of one source that dies are too few for the second. */
#define SOURCE_FAILURES_MAX WORKER_SENDS_MAX
#define READER_FAILURES_MAX (WORKER_SENDS_MAX + 1)
/* What the director tracks, at 1.5 KiB for each member, and for how long after a report. */
#define SWARMS_MAX        64u
#define SWARM_MEMBERS_MAX 4096u
#define SWARM_MEMORY_US   (600 * SECOND_US)
