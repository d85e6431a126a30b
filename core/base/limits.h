/* Every bound of the program, each with its reason. What is not bounded here is not bounded: so nothing is missing here.
 * A bound that is hit is counted by a metric and has one chosen answer: drop oldest, refuse, push back. */
#ifndef CORE_BASE_LIMITS_H
#define CORE_BASE_LIMITS_H

/* Wire. */
#define PACKET_MAX 1400u /* one datagram with all overheads: below every path MTU we expect */
#define SEAL_OVERHEAD                                                                              \
	81u /* what sealing adds to a datagram: design of the datagram, net/README.md */
#define DATAGRAM_BODY_MAX (PACKET_MAX - SEAL_OVERHEAD)
#define FRAME_MAX         (1u << 20) /* one frame's body on a stream: bounds what a peer can make us hold */
#define CHANNEL_QUEUE_MAX                                                                          \
	(8u << 20)       /* bytes waiting to be written to one peer: beyond it a POST is refused */
#define LINKS_MAX 20000u /* channels of one node, accepted and dialled */
#define HANDSHAKES_MAX                                                                             \
	1024u /* handshakes under way: what strangers can make us hold, 5 KiB each; of a thousand              \
		 workers that come back at once all are strangers */
#define HANDSHAKE_TIMEOUT_MS                                                                       \
	3000u /* from DIAL or ACCEPTED to an open channel, connecting included */
#define CHANNEL_HANDSHAKE_MAX                                                                      \
	2048u /* one record before a channel is open: held for a peer not yet known */
#define CERTIFICATE_MAX     1024u      /* room kept in a hello */
#define LINK_IDLE_GOSSIP_MS 60000u     /* a gossip stream not used for so long is closed */
#define REKEY_BYTES         (1u << 30) /* plain bytes under one key of a channel: Noise's own habit */
#define REPLAY_WINDOW       256u /* counters behind the newest still told apart: reordering on the way */
#define REPLAY_SENDERS_MAX                                                                         \
	MEMBERS_MAX /* senders remembered, in each of two generations, 64 bytes each */
#define REJECT_LOG_MAX                                                                             \
	64u /* warnings about strangers in a minute: their addresses can be made up */
#define REJECT_LOG_INTERVAL_MS         60000u   /* until one stranger is told off again */
#define REJECT_LOG_VERSION_INTERVAL_MS 3600000u /* and one of us of another version */
#define PACK_DEPTH_MAX                 8u       /* nesting of skipped msgpack values */

#define RPC_ERROR_MAX                  1024u /* the sentence of an answer */
#define LISTING_COLUMNS_MAX            64u   /* of a listing */

/* Names. */
#define NAME_MAX_LEN       64u /* node, group, zone names; longer ones are refused at start */
#define CLUSTER_ID_MAX_LEN 64u
#define LABELS_MAX_LEN     256u /* all labels of a node, `k=v,k=v` */
#define VERSION_MAX_LEN    32u
#define NODE_INFO_MAX      900u /* one member's facts, packed and signed: must fit a datagram */
#define SEEDS_MAX          64u
#define CIDRS_MAX          16u
#define CONFIG_PATH_MAX    255u /* a path in the configuration */
#define CONFIG_SOCKET_MAX  107u /* what sockaddr_un holds */
#define CONFIG_HOST_MAX    128u /* one seed, `host:port` */
#define AWS_SERVICE_MAX    255u /* a service or a cluster of ECS; or a cluster's ARN */
#define AWS_REGION_MAX     32u
#define KUBERNETES_NAME_MAX                                                                        \
	63u /* of a service and of a namespace: a label of DNS, as Kubernetes wants it */

/* Membership. */
#define MEMBERS_MAX    20000u /* members of one view, and tombstones, whose oldest make room */
#define CANDIDATES_MAX 256u   /* discovered addresses in one round */
#define REAPED_MEMBERS_MAX                                                                         \
	65536u /* reaped members of whom the last claim is remembered; the oldest goes first */
#define NODE_INFO_CACHE_MAX                                                                        \
	200000u /* facts kept by content: those of a simulated cluster share one box */
#define PENDING_MEMBERS_MAX                                                                        \
	4096u /* members heard of whose facts are still to come or to be verified; more are refused */
#define PROBES_MAX                                                                                 \
	8u /* probes under way: the period's own, and those that a broken stream called for */
#define PENDING_LEAVES_MAX                                                                         \
	16u /* leaves being verified at one time in a view: more are told again */
#define RELAYS_MAX                                                                                 \
	64u /* pings made for others; more are refused, and the asker sees a missing nack */
#define INDIRECT_PROBES_MAX 3u /* whom a probe asks for help */
#define GOSSIP_FANOUT       3u /* whom one gossip tick tells */
#define SYNCS_MAX                                                                                  \
	8u /* syncs begun by us and not yet ended; more candidates wait for the next round */
#define INFO_REQUEST_IDS_MAX 64u          /* members asked for in one message */
#define REPLY_PACKETS_MAX    8u           /* datagrams that answer one */
#define SUMMARY_MAX          2048u        /* members in one chunk of a summary; 256 are meant */
#define SYNC_BYTES_MAX       (256u << 10) /* one frame of a sync: the next sync brings the rest */
#define SAVED_PEERS_MAX      256u         /* addresses kept for the next start */
#define INCARNATION_STEP_MAX                                                                       \
	(1u << 20) /* a claim further ahead than this is no claim but a fault */
#define BOOT_STEP_MAX                                                                              \
	(UINT64_C(1) << 36) /* a million starts: a later life of ours further ahead is made up */
#define INCARNATION_MAX (UINT64_C(1) << 62) /* so that a refutation always has room above */

/* Notices. */
#define USER_EVENT_SIZE_MAX                                                                        \
	400u /* name, text and filter of one: it fits the smallest datagram (packet_max) */
#define USER_EVENT_TIME_MAX (UINT64_C(1) << 62) /* Lamport's: so that there is always a later one */
#define USER_EVENT_TTL_MS                                                                          \
	20000u /* how long one is told on: more than enough at any size, and who comes later hears nothing old */
#define USER_EVENTS_MAX                                                                            \
	128u /* within their life in a view, 70 KiB; a node begins none beyond half of that, so that                \
		what it lets out is refused by nobody */
#define USER_EVENTS_PER_SENDER_MAX 32u     /* of these, of one node; the same half */
#define QUERY_WAIT_MAX_MS          300000u /* for the answers to a query */
#define QUERY_RESPONSE_SIZE_MAX    1024u   /* one answer; of a longer one the beginning */
#define QUERY_RESPONSES_MAX        64u /* a node's answers that have not yet arrived: more are dropped */

/* Calls. */
#define EVENT_HISTORY_MAX 512u  /* entries of `witan events`: 110 KiB */
#define FORWARDS_MAX      4096u /* calls passed on and not yet answered */
#define FORWARD_TIMEOUT_MS                                                                         \
	45000u /* longest wait for another node's answer: above any wait a caller may ask for */
#define LONG_POLL_MAX_MS 30000u /* longest time a call may be held until something changes */

/* The turn. */
#define OUTBOX_EFFECTS_MAX 65536u      /* effects of one turn of the loop */
#define OUTBOX_BYTES_MAX   (64u << 20) /* bytes of one turn's effects */
#define FILE_NAME_MAX      160u        /* a file's name beneath the data directory */
#define LOG_LINE_MAX                                                                               \
	1024u /* one formatted log line; longer ones are cut. An entry of many lines is not */

/* Doors. */
#define PACKETS_PER_TURN                                                                           \
	128u /* datagrams taken from one socket in one turn: the others wait their turn */
#define ACCEPTS_PER_TURN                                                                           \
	64u /* connections taken from one listener in one turn: their handshakes take 20 ms */
#define INPUT_MAX (64u << 10) /* bytes of one INPUT */
#define DISK_QUEUE_MAX                                                                             \
	(128u << 20) /* bytes waiting in one lane of the disk: beyond it writes fail */
#define DISK_BATCH_MAX       1024u /* disk effects carried out in one piece of work */
#define VERIFY_BATCH_MAX     32u   /* signatures checked in one piece of work: about 3 ms */
#define VERIFY_IN_FLIGHT_MAX 2u    /* pieces under way, so that the disk keeps threads */
#define VERIFY_QUEUE_MAX                                                                           \
	65536u /* signatures waiting: beyond it they count as bad, and are asked for again */
#define BLOCKING_THREADS_MAX                                                                       \
	4u /* threads for what may hang: names, files outside of the data directory */
#define RESOLVES_MAX       192u /* names being asked for at one time: three lists of SEEDS_MAX */
#define RESOLVED_ADDRS_MAX 64u  /* addresses of one name */
#define KEEPER_QUEUE_MAX                                                                           \
	(4u << 20) /* bytes that a keeper is slow to take: beyond it it counts as gone */
#define INTERFACES_MAX        64u   /* network interfaces of a machine, one line for each address */
#define MULTICAST_GROUPS_MAX  4u    /* groups that beacons go to */
#define MULTICAST_SOCKETS_MAX 16u   /* of these, each on each interface that beacons use */
#define REMOVE_DEPTH_MAX      64u   /* open directories while a tree is removed */
#define REMOVE_MOVES_MAX      4096u /* pieces of a deeper tree that are moved up to be removed */
#define EXIT_FLUSH_MS         500u /* how long the last bytes may take to go out when the node ends */

#define AZURE_TAGS_MAX        16u  /* told apart in one list */
#define CLOUD_NAME_MAX        128u /* a cloud's name of a project, a group or a zone */

/* Questions to HTTP APIs, asked by witan-fetch. */
#define FETCH_REQUEST_MAX  (64u << 10) /* one question, with all tokens in it */
#define FETCH_PATHS_MAX    32u         /* paths of one question */
#define FETCH_VALUE_MAX    (16u << 10) /* one value: a token is the largest */
#define FETCH_INPUT_MAX    4096u /* what a command is given to read: a pipe holds it at once */
#define FETCH_ERROR_MAX    512u  /* the sentence of a failure */
#define FETCH_RESPONSE_MAX (FRAME_MAX - 4096u) /* what is wanted of one answer: fits a frame */
#define FETCH_BODY_MAX                                                                             \
	(16u << 20) /* a whole document, in witan-fetch: a page of 1,000 machines is 8 MiB */
#define FETCH_JSON_MAX                                                                             \
	(8u << 20) /* the same of JSON, whose tree is thirty times as large: pages are kept small */
#define FETCH_DEPTH_MAX 64u /* how deep a document is nested; an API's reach 20 */
#define FETCHES_MAX     16u /* under way at one time; more are refused */

/* Store. */
#define BATCH_MAX (512u << 10) /* one batch of the store: fits a frame with its envelope */
#define STATE_MAX (512u << 20) /* keys and values of the whole state */
#define STORE_REPLICAS_MAX                                                                         \
	16u /* voters, learners and witnesses: each costs the leader a copy of every batch */
#define STORE_MEMBERS_MAX                                                                          \
	256u /* members the store knows by address: all schedulers, and a choice of witnesses */
#define GENERATION_ANCESTORS_MAX                                                                   \
	32u /* a person confirms each: who was away for more is met as a stranger */
#define WAL_FILE_MAX                                                                               \
	(8u << 20) /* set aside at once; a rotten one costs this much to look through */
#define WAL_BUFFERED_MAX                                                                           \
	(16u << 20) /* bytes gathered while the disk writes: beyond it commits are refused */
#define WAL_FILES_MAX  4096u       /* of one log */
#define LOG_MEMORY_MAX (64u << 20) /* entries not yet compacted: beyond it commits are refused */
#define VOTE_RELEASE_TIMEOUT_MS                                                                    \
	5000u /* until it is said what became of a vote to be given up: nobody waits longer to end */
#define WITNESS_TAIL_MAX                                                                           \
	(4u                                                                                        \
	 << 20) /* of the log, in a witness's memory; a quarter is kept free for what is read back */
#define WAL_READBACK_MAX        (256u << 10) /* read back from the log at once, but always one entry */
#define STORE_PENDING_MAX       8192u        /* commits and fences of the director under way */
#define APPLY_PER_TURN          64u /* batches applied in one turn: small ones take 0.2 ms together */
#define APPLY_CATCH_UP_PER_TURN 512u         /* the same where more wait, as after a start */
#define APPLY_BYTES_PER_TURN    (256u << 10) /* and large ones no longer either */
#define APPEND_BYTES_MAX        (256u << 10) /* entries of one message, but always one entry */
#define APPEND_ENTRIES_MAX      1024u
#define APPEND_WINDOW_MAX                                                                          \
	4u /* messages to one follower not yet acknowledged: more only make queues */
#define SNAPSHOT_CHUNK_MAX (256u << 10) /* of a snapshot, in one record and in one message */
#define SNAPSHOT_FILE_MAX  (1u << 30)   /* the state with its keys, seals and heads */
#define SNAPSHOT_THRESHOLD_BYTES                                                                   \
	(4u << 20) /* bytes of log after which a snapshot is taken, or a share of the state's */
#define SNAPSHOT_THRESHOLD_DIVISOR 8u /* an eighth */
#define LOG_TRAILING_BYTES                                                                         \
	(1u << 20) /* bytes of log kept behind a snapshot for followers a little behind */

/* Jobs. */
#define JOB_TEXT_MAX     (64u << 10) /* what a user submits */
#define STEPS_MAX        256u        /* of one job */
#define DEPENDENCIES_MAX 64u /* whom one job waits for: each is one look when one of them ends */
#define ARRAY_INDEX_MAX  999999999u /* of an array's element: nine digits */
#define STEP_BACKOFF_MS  1000u      /* before the second try of a step, when nobody says */
#define STEP_BACKOFF_MAX_MS                                                                        \
	600000u         /* before the next try of a step, however often it was doubled: 10 min */
#define SECRETS_MAX 16u /* of one job: each is an open file of its child */
#define JOB_MEMORY_MIN                                                                             \
	(1u << 20) /* a job's own limit: with less no program even starts, and says nothing */
#define JOBS_MAX    1000000u
#define HISTORY_MAX 10000u
#define WORKERS_MAX 10000u
#define WORKER_TABLE_MAX                                                                           \
	(WORKERS_MAX + STORE_MEMBERS_MAX) /* schedulers may have a worker of their own */
#define SLOTS_MAX         1024u           /* of one worker */
#define WORKER_GROUPS_MAX 1000u           /* groups of workers that people have set */
#define GROUP_MEMBERS_MAX 256u            /* named one by one: of more, a label says it better */
#define ARGV_MAX          1024u
#define OUTPUT_TAIL_MAX   4096u        /* of each stream, kept with the result */
#define OUTPUT_CHUNK_MAX  (256u << 10) /* output bytes in one answer */
#define OUTPUT_CHUNK_DEFAULT                                                                       \
	(64u << 10) /* of each stream, in one to a program that does not say how much */

/* Job files, services. */
#define PARAMETERS_MAX     64u /* of one job file */
#define PARAMETER_NAME_MAX 32u
#define SERVICES_MAX       1000u /* kept job files, of 64 KiB at most: an eighth of the state */

/* Calendar. */
#define CALENDAR_MAX 5000u /* entries: a table of all fits a frame */
#define CALENDAR_RUNS_PER_TURN                                                                     \
	256u /* of them begun in one turn, some ms: the others in those that follow */
#define CALENDAR_GRACE_S                                                                           \
	60 /* a time is made up for so long whatever the entry says: directors change */
#define CALENDAR_REASON_MAX     128u
#define CRON_TEXT_MAX           256u
#define TIMEZONES_MAX           600u /* time zones in use at once: there are as many names */
#define TIMEZONE_READS_PER_TURN 32u  /* of their files read in one turn */
#define TIMEZONE_TRANSITIONS_MAX                                                                   \
	160u /* of one time zone, ahead: Morocco has two a year until 2087 */

/* Worker and keeper. */
#define KEEPER_TEXT_MAX 512u /* a path, a user or a reason between agent and keeper */
#define KEEPER_FRAME_MAX                                                                           \
	(4u * JOB_TEXT_MAX) /* one word between them: command, environment, paths */
#define KEEPER_ATTEMPTS_MAX                                                                        \
	(2u * SLOTS_MAX) /* attempts a keeper holds, with ends not yet acknowledged */
#define INVENTORY_MAX                                                                              \
	(KEEPER_ATTEMPTS_MAX +                                                                     \
	 SLOTS_MAX) /* of one inventory: with ends that nobody has acknowledged for long */
#define SPOOL_RETAINED_MAX                                                                         \
	200u /* delivered attempts of which a worker knows all; of older ones the output */
#define RETAINED_OUTPUTS_MAX                                                                       \
	10000u /* delivered attempts whose output a worker keeps, as many as the history has: oldest goes first */
#define IDLE_WORKDIRS_MAX                                                                          \
	200u /* directories that steps share and no step is in: the one idle longest goes first */
#define OUTPUT_REQUESTS_MAX                                                                        \
	256u /* calls for output held at one time by a worker: more are refused */
#define OUTPUT_READS_MAX                                                                           \
	4u /* of these, read at one time: bounds memory, and how long a turn takes */
#define SCHEDULER_LINKS_MAX 5u    /* schedulers a worker keeps a channel to */
#define SHARED_SETTINGS_MAX 1024u /* the settings that must be identical, as text: 13 of 30 bytes */

/* Director. */
#define JOB_KEY_MAX      128u /* an idempotency key */
#define JOB_PRIORITY_MAX 100u /* one queue for each */
#define JOB_RECORD_MAX                                                                             \
	(2u * JOB_TEXT_MAX + 4u * OUTPUT_TAIL_MAX) /* a job's record: text, tails and the rest */
#define DEFERRED_REPORTS_MAX                                                                       \
	64u /* results that wait while their job changes: their workers say the others again */
#define JOB_REFUSALS_MAX     5u /* attempts that workers may refuse before the job has failed */
#define HISTORY_RETENTION_S  604800u  /* 7 days: ended jobs older than that are deleted */
#define IDEMPOTENCY_KEYS_MAX 1000000u /* idempotency keys remembered */
#define GENERATED_KEY_TTL_S                                                                        \
	900u /* of the command line's own keys: above every retry of a command */
#define USER_KEY_TTL_S      86400u /* of a user's own keys */
#define SWEEP_PER_TURN      512u   /* records looked at or deleted by one turn's house-keeping */
#define PENDING_BATCHES_MAX 4u     /* batches in flight */
#define BATCH_FLUSH_BYTES                                                                          \
	(256u << 10) /* a batch is closed beyond that: the next record still fits in */
#define PENDING_SUBMITS_MAX                                                                        \
	8192u /* submits waiting for a batch: beyond it one is told to try again */
#define PENDING_BYTES_MAX   (64u << 20)
#define WAITERS_MAX         16384u /* clients waiting for a job's end: beyond it one is told to ask again */
#define WAITERS_PER_JOB_MAX 64u /* of one job: what one change may set off */
#define DEFERRED_REQUESTS_MAX                                                                      \
	4096u /* cancels of jobs that a batch in flight changes: beyond it one is told to ask again */
#define JOB_LISTING_ROWS_MAX 1000u /* rows of one listing: bounded by a frame */
#define ANNOUNCEMENTS_PER_TURN                                                                     \
	128u /* workers told in one turn that we direct, 1 ms: their answers come between the turns */
#define FAILED_PLACEMENTS_PER_TURN                                                                 \
	256u /* classes of jobs that find no worker in one turn: each look goes over all workers */
#define AUDIT_MAX         1000u /* rows of the audit: what a person moved is rare; the oldest goes */
#define AUDIT_ACTION_MAX  32u
#define AUDIT_TEXT_MAX    256u
#define DRAIN_MAX_MS      2592000000u /* 30 days: a later deadline is none */
#define DIRECTOR_RETRY_MS 1000u /* pause after the store refused a batch, or a worker an attempt */
#define WORKER_BACKOFF_MAX_MS                                                                      \
	60000u /* a worker's whose machine lacks something: how late mending is seen */

#endif
