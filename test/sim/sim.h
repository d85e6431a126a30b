/* The simulator: whole clusters in one process, in virtual time, out of one seed.
 *
 * It stands where the doors stand and drives the same net/node/node.c as production: packets, streams, disks, keepers and
 * their children are made here, with loss, delay, cuts, pauses and three kinds of crash. After every step the
 * invariants are checked; the same seed gives the same history, byte for byte.
 *
 *   world.c    time, the queue of what will happen, a host's steps
 *   wire.c     packets and streams
 *   registry.c who is up, for those who ask
 *   disk.c     files, what is synced, what a crash leaves
 *   keeper.c   keepers and children that are not there
 *   load.c     users: submit jobs, ask what became of them
 *   plan.c     what they want of one with steps
 *   truth.c    what was committed, what ran
 *   after.c    jobs that wait for others
 *   array.c    jobs that run many times
 *   check.c    invariants; views.c: those of the views
 *   script.c   scenarios: what to do when, and the lines expected
 *   chaos.c    faults by dice
 *   change.c   schedulers that come and go for good
 *   duty.c     a person who drains, disables and removes workers
 *   crier.c    people who have all hosts hear something
 *   ambush.c   and those that wait for the worst moment
 *   calendar.c entries of the calendar, and directors that are killed
 *   birth.c    faults while the store is born
 *   charge.c   steps that take time
 *   cipher.c   sealing that takes little
 *   crowd.c    ten thousand workers
 *   daily.c    a day, and no alarm that was not due */
#pragma once

#include <stdint.h>
#include <stdio.h>

#include "core/base/id_map.h"
#include "core/base/rng.h"
#include "core/config/config.h"
#include "core/machine/disk.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/credentials.h"
#include "net/node/node.h"
#include "sched/shared/job/job.h"

#define HOSTS_MAX    10100u
#define REIGNS       4096u
#define WALL_BASE_US UINT64_C(1700000000000000)
#define FORGED_KEPT  64u /* packets remembered, to be sent once more */

struct happening;
struct files;
struct load;
struct household; /* a host's keeper and children */
struct truth;
struct charge;
struct daily;
struct crier;

/* What one observer knows of one member, over its life. */
struct seen {
	uint64_t boot, incarnation;
	bool gone, left;
};

/* Who directed in an epoch. */
struct reign {
	struct epoch epoch;
	uint32_t host;
	uint64_t life;
	uint64_t from_us;
};

/* What users want of the cluster. */
struct load_wish {
	uint64_t every_us, until_us; /* every_us 0: only what load_one asks for */
	uint64_t long_ms;            /* the longest work */
	size_t weight;               /* bytes of environment with each job */
	bool own_keys;               /* none with a time in it: clocks jump */
	uint32_t at;                 /* the host that is asked; 0: any */
	bool gangs;                  /* half of the jobs have several tasks */
	bool picky;                  /* two of three jobs ask for some hosts only: load_label */
};

/* The streams that end at a host, by the host's own number for them. */
struct ends {
	uint64_t *number;
	size_t room;
};

/* A machine, with at most one agent on it. */
struct host {
	uint32_t index; /* from 1: its number in scripts and traces */
	struct addr addr;
	struct config config;
	struct identity identity;
	struct credentials *credentials; /* as loaded from its disk; NULL without that file */
	struct node *node;               /* NULL: no agent runs */
	uint64_t
		life; /* rises with every start and end of the agent: what was meant for another is dropped */
	uint64_t wake_at;       /* the wake-up in the queue; UINT64_MAX: none */
	uint64_t frozen_until;  /* the whole machine sleeps, its keeper and children, too */
	bool refuses_dials;     /* its agent was killed, and the machine has kept running since */
	uint64_t away_until_us; /* it does not start before; UINT64_MAX: it is gone for good */
	uint64_t stopped_until; /* its agent alone: SIGSTOP */
	uint64_t next_conn;     /* accepted connections are numbered from 1 */
	uint8_t machine_boot[16];
	struct files *files;
	struct household *household;
	bool ready;
	struct ends ends[2];    /* streams accepted, streams dialled */
	uint64_t stream_writes; /* by either end of its streams */
	uint64_t syncs;
	uint32_t beacons; /* sent */
	uint32_t blocks;  /* logged of the view `all`, */
	uint32_t listed;  /* and how many members the last of them lists */

	struct agent_role agent; /* agents.c */
	bool is_promoted;        /* its last life ended with EXIT_PROMOTED */

	uint64_t wall_offset_us;
	struct charge *charge; /* NULL: its steps take no time */
	/* its clock since boot: it showed clock_us at clock_from_us, and runs so many millionths too fast */
	uint64_t clock_us, clock_from_us;
	int64_t clock_ppm;

	/* what the checks remember over crashes */
	bool full;
	bool was_full; /* the disk, in this life: its `ver` may go back once, for gossip goes on without */
	uint64_t ver[VIEW_COUNT];
	uint64_t boot, boot_life;
	bool put_back;      /* its disk: until it has begun again above `boot` */
	bool again;         /* its last life ended to begin again */
	struct epoch epoch; /* it last directed in */
	struct id voter;
	uint64_t voter_boot, voter_life;
	struct epoch born; /* of the last order that became a child */
	uint32_t level;    /* of the state, that its program knows; 0: as it was built */
	/* and of this life */
	bool directed;
	uint64_t lease_us;             /* when its lease ends, by its clock */
	uint64_t ask_us;               /* when it asks for its lease next */
	uint64_t led_term, led_commit; /* led_term 0: it does not lead */
	uint64_t looked;               /* positions held against the truth */
	uint64_t view_sum[VIEW_COUNT];
	struct seen *seen[VIEW_COUNT]; /* [hosts) */
	uint64_t second;
	uint32_t steps; /* in that second */
};

struct old_packet {
	uint32_t to;
	struct addr from;
	uint64_t door;
	uint8_t *bytes;
	size_t len;
};

/* restarts.c */
struct restarts {
	struct rng rng;
	uint64_t next_us, until_us; /* an agent may be stopped between these */
	uint64_t stopped_life;      /* of the host whose agent is stopping */
	bool is_only_fault;
};

struct sim {
	uint64_t seed;
	uint64_t now_us;
	uint64_t late_us; /* what is done now is done so much later: charge.c */
	struct rng rng;
	struct host *host; /* [0..hosts) */
	uint32_t hosts;
	struct keyring ring; /* the shared key; the checks add every later store key */
	struct outbox *outbox;
	struct node_info_cache *cards; /* facts, shared by all */
	struct id_map host_by_id;
	char root[32];

	/* the queue */
	struct happening *queue;
	size_t queued, queue_room;
	uint64_t order; /* ties are broken by who came first */

	/* the wire */
	uint32_t loss_permille;
	uint32_t duplicate_permille;
	uint32_t
		stall_permille; /* pieces of a stream that are sent once more, after TCP's timeout */
	uint64_t silenced_us;   /* until then one stood still that lost the same piece twice */
	uint64_t delay_min_us, delay_max_us;
	uint32_t forge_permille; /* packets that come once more with a bit turned, or long after */
	bool faults_ended;
	struct old_packet old[FORGED_KEPT];
	bool forging; /* this step's packet is one */
	uint8_t *cut; /* [from * hosts + to] */
	struct stream *stream;
	size_t streams, stream_room;
	uint32_t *stream_free; /* places that are free again */
	size_t streams_free;

	struct load *load;
	struct person *person;         /* NULL: nobody confirms anything */
	struct daily *daily;           /* NULL: nobody listens for alarms */
	struct times *times;           /* NULL: nobody looks at the calendar */
	struct crier *crier;           /* NULL: nobody says anything to all */
	struct secure_cluster *secure; /* NULL unless secure_open() was called */
	uint32_t local_uid;            /* of new local clients, if `secure` or `owners` is set */
	const char *local_account;     /* its name, or NULL */
	struct truth *truth;
	struct always *always;                /* NULL if no job has `always` or a lease */
	struct reservations *reservations;    /* NULL if no job has a size */
	struct owners *owners;                /* NULL if all jobs have one owner and no limits */
	struct mix *mix;                      /* NULL without --mix */
	struct file_clients *file_clients;    /* likewise */
	struct file_checks *file_checks;      /* likewise */
	bool checks_retention;                /* jobs save what retention_client.h says */
	struct printer *printers;             /* printing.h */
	struct output_client *output_clients; /* output_client.h */
	struct sim_database *database;        /* NULL with the embedded store */
	struct reign *reign;                  /* [REIGNS], by term */

	/* chaos */
	uint64_t chaos_until_us;
	struct rng change_rng;  /* change.c */
	struct rng duty_rng;    /* duty.c */
	struct rng refusal_rng; /* chaos.c */
	struct restarts restarts;
	bool has_shortages; /* shortages.c */
	uint32_t change;
	struct id lost_node; /* the scheduler that died or lost its disk, if any */
	uint64_t chaos_gap_us;
	struct load_wish wish;
	bool wall_jumps;
	bool clocks_differ;
	bool registry_away;
	bool strike;             /* at the next commit the power goes everywhere */
	bool ambush;             /* at the next question for a lease its worker sleeps */
	uint64_t snapshot_every; /* bytes of log; 0: as always */
	uint32_t dead_keep_ms;   /* 0: as always */

	/* what is seen */
	uint64_t hash;
	uint32_t outcomes; /* see scramble.h */
	bool loud;         /* every entry on stdout */
	FILE *trace;       /* scenario lines, or NULL */
	uint64_t steps, packets;
	const char *broken; /* the first invariant that did not hold */
	char broken_text[400];
};

/* --- world.c --- */
/* `schedulers` of the hosts are schedulers, the rest workers. */
struct sim *sim_open(uint64_t seed, uint32_t hosts, uint32_t schedulers);
void sim_close(struct sim *s);
/* The store is born on that host, and not on the first; 0: on none. Before anything starts. */
void sim_found(struct sim *s, uint32_t host);
/* Runs until that moment, or until an invariant breaks: false. */
bool sim_run(struct sim *s, uint64_t until_us);
void sim_hash(struct sim *s, const void *at, size_t len);
void sim_break(struct sim *s, const char *what, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

void host_start(struct sim *s, struct host *h);
void host_kill(struct sim *s,
	       struct host *h); /* the agent only: page cache, keeper, children live on */
void host_power(struct sim *s, struct host *h); /* all: what was not synced is gone */
/* Its disk is another, and so is its identity, made of that seed. */
void host_renew(struct sim *s, struct host *h, const uint8_t seed[32]);
void host_freeze(struct sim *s, struct host *h, uint64_t for_us);
/* SIGSTOP of the agent, and SIGCONT later: keeper and children go on. */
void host_pause(struct sim *s, struct host *h, uint64_t for_us);
void host_signal(struct sim *s, struct host *h, enum node_signal signal);
/* Gives an event to the host's node, now, and carries out what comes of it. */
void host_tell(struct sim *s, struct host *h, struct event *e);
/* What happens to it, and the end of a turn: of a host whose steps take time. */
void host_happens(struct sim *s, struct host *h, struct happening *what);
void host_turn(struct sim *s, struct host *h);
struct host *host_of_addr(struct sim *s, struct addr addr);
struct host *host_of_id(struct sim *s, struct id id);
uint64_t host_wall_us(const struct sim *s, const struct host *h);
/* What its own clock shows, which no other host's does; and the world's moment at which it will show `at_us`, not
 * before now. */
uint64_t host_now_us(const struct sim *s, const struct host *h);
uint64_t host_when_us(const struct sim *s, const struct host *h, uint64_t at_us);
/* From now on its clock shows something else, at another rate: for a machine that is off. */
void host_set_clock(struct sim *s, struct host *h);

/* What will happen. `host` 0: to the world. `life`: dropped when the host's differs (0: any). */
enum happening_kind {
	HAPPEN_START,
	HAPPEN_WAKE,
	HAPPEN_PACKET,
	HAPPEN_DIALED,
	HAPPEN_STREAM, /* bytes or the end are due at one end of a stream */
	HAPPEN_READ,   /* they have lain there since whose stream it is fell asleep */
	HAPPEN_ACKED,  /* the answer to EFFECT_CHECK_LINK */
	HAPPEN_DISK,   /* the next operation of a lane is done */
	HAPPEN_VERIFIED,
	HAPPEN_RESOLVED,
	HAPPEN_FETCHED,
	HAPPEN_DATABASE_REQUEST,
	HAPPEN_DATABASE_RESPONSE,
	HAPPEN_TO_AGENT,
	HAPPEN_TO_KEEPER,
	HAPPEN_KEEPER_WAKE,
	HAPPEN_BEGUN,
	HAPPEN_CHILD,
	HAPPEN_THAWED,
	HAPPEN_TURN,
	HAPPEN_LOAD,
	HAPPEN_PERSON,
	HAPPEN_CHAOS,
	HAPPEN_DAILY,
	HAPPEN_BIRTH,
	HAPPEN_SCRIPT,
};

struct happening {
	uint64_t at_us;
	uint64_t order;
	enum happening_kind kind;
	uint32_t host;
	uint64_t life;
	uint64_t a, b; /* as the kind says */
	struct addr from;
	uint8_t *bytes; /* owned */
	size_t len;
};

/* Takes over `h->bytes`. */
void sim_later(struct sim *s, uint64_t in_us, struct happening h);
uint8_t *sim_copy(struct bytes b);

/* --- wire.c --- */
void wire_packet(struct sim *s, struct host *from, const struct effect *e);
void wire_dial(struct sim *s, struct host *from, const struct effect *e);
void wire_output(struct sim *s, struct host *from, const struct effect *e);
void wire_check(struct sim *s, struct host *from, const struct effect *e);
void wire_hangup(struct sim *s, struct host *from, uint64_t conn);
void wire_happens(struct sim *s, const struct happening *h);
/* It is about a stream that was not accepted yet. */
bool wire_knocks(const struct sim *s, const struct happening *h);
/* What comes to a host that sleeps is to wait there, and a later cut does not touch it. False: it did not come. */
bool wire_lies_there(struct sim *s, struct happening *what);
void wire_host_down(struct sim *s, struct host *h,
		    bool silent); /* silent: nobody says the streams are gone */
void wire_cut(struct sim *s, uint32_t from, uint32_t to, bool cut);
/* A program on the host opens its local socket; the connection, at the program's end. */
uint64_t wire_local(struct sim *s, struct host *h);
bool wire_local_open(const struct sim *s, uint64_t stream);
void wire_local_write(struct sim *s, uint64_t stream, struct bytes bytes);
void wire_local_close(struct sim *s, uint64_t stream);

/* --- registry.c --- */
void registry_asked(struct sim *s, struct host *h, const struct effect *e);
void registry_answers(struct sim *s, struct host *h, const struct happening *what);

/* --- switch.c --- */
/* A person at that host asks, and reads no answer; nobody does where it is not up. */
void person_asks(struct sim *s, struct host *h, uint8_t verb, const struct buffer *arguments);
/* Asks the host to switch the director over: to that node, "": to whoever is up to date. */
void switch_over(struct sim *s, struct host *h, const char *to);
/* Asks the host for a drill: the director falls silent, and another is to take over. */
void drill(struct sim *s, struct host *h);
/* It is to leave: once it has it does not start any more. It may refuse. */
void leave(struct sim *s, struct host *h);

/* --- disk.c --- */
/* So long after a write the kernel has brought it to the disk by itself. */
#define WRITTEN_US UINT64_C(35000000)

struct files *files_open(void);
void files_close(struct files *f);
void disk_effect(struct sim *s, struct host *h, const struct effect *e);
void disk_happens(struct sim *s, struct host *h, const struct happening *what);
/* An agent that ends in order waits for what it asked of the disk. */
void disk_ended(struct host *h);
/* The agent's operations under way: some are done, the rest not. True: all are. */
bool disk_killed(struct sim *s, struct host *h);
void disk_power_lost(struct sim *s, struct host *h); /* what was not synced is gone, or torn */
struct disk_reader disk_of(struct host *h);
/* At once and for good: what a child writes, what a test plants. */
void files_append(struct files *f, const char *name, struct bytes body);
void files_put(struct files *f, const char *name, struct bytes body);
/* A power failure within WRITTEN_US may shorten or delete the file, unless it is synced. */
void files_write_unsynced(struct files *f, const char *name, uint64_t offset, struct bytes body,
			  uint64_t now_us);
/* A power failure no longer deletes the file, or makes it shorter than it is now. */
void files_sync(struct files *f, const char *name);
void files_drop(struct files *f, const char *name);
bool files_have(const struct files *f, const char *name);
/* What counts its lives is as it was so many lives ago. */
void disk_put_back(struct host *h, uint64_t lives);
/* Somebody tidies up: the whole spool goes; or files of it go, or are torn. */
void disk_tidy(struct sim *s, struct host *h);
void disk_full(struct host *h, bool full);
/* What must reach the platter takes so much longer. */
void disk_slow(struct host *h, uint64_t us);
/* No sync that starts from now on completes before `until_us`. */
void disk_hang(struct host *h, uint64_t until_us);

/* A machine that wakes may run on for this instant, until its keeper has killed what outlived its lease. */
#define THAW_US UINT64_C(20000) /* the instant between waking and the kill */

/* --- keeper.c --- */
struct household *household_open(void);
void household_close(struct household *w);
void keeper_effect(struct sim *s, struct host *h,
		   const struct effect *e); /* EFFECT_KEEPER of the agent */
void keeper_happens(struct sim *s, struct host *h, const struct happening *what);
void keeper_agent_gone(struct sim *s, struct host *h);
void keeper_kill(struct sim *s, struct host *h); /* kill -9: its direct children die with it */
/* The keeper and its jobs run on, but no agent reaches it again, as after a data directory's move. */
void keeper_refuse_agent(struct sim *s, struct host *h);
/* Whether the keepers that start from now on are of the previous release, which has no own leases. */
void keeper_install(struct host *h, bool is_previous);
/* The keeper that runs counts as outdated for the next agent. */
void keeper_outdate(struct host *h);
void keeper_power_lost(struct sim *s, struct host *h);
/* How many attempts of this job run anywhere now, frozen machines left out. */
uint32_t household_running(const struct sim *s, struct id job);
bool household_runs(const struct sim *s, struct attempt a);
bool household_knows_own_leases(const struct host *h);
uint32_t household_started(const struct sim *s);
/* Of a machine that has been awake for a moment: the lease has had its say. */
void household_thawed(struct sim *s, struct host *h);

/* --- after.c --- */
/* The record of one that waits for others, before and after a batch that is not applied yet. */
void after_changed(struct sim *s, const struct job *was, const struct job *is);

/* --- array.c --- */
/* False: it shall be none. */
bool array_write(struct rng *dice, struct job_spec *task);
/* So that each element may have steps; false: it shall have none. */
bool array_shorten(struct rng *dice, struct job_spec *task);
/* How many records its director keeps. */
void array_vary(const struct sim *s, struct host *h);
/* A child of this job was born. */
void array_born(struct sim *s, const struct job *job);
/* As after_changed, of an array. */
void array_changed(struct sim *s, const struct job *was, const struct job *is);

/* --- load.c --- */
/* Jobs `work MS CODE`, handed in at any host that is up, again and again under the same key until somebody says that it
 * is accepted. */
/* Whether a host has what such a user asks for: `parity=odd`, or not; other constraints are not looked at. */
bool load_may_run(struct bytes on, const struct host *h);
void load_label(struct host *h);
void load_begin(struct sim *s, struct load_wish wish);
/* One more, at that host (0: any). */
void load_one(struct sim *s, uint32_t at, uint64_t work_ms, uint64_t code, enum on_lost on_lost);
void load_happens(struct sim *s, const struct happening *h);
void load_read(struct sim *s, uint64_t stream, struct bytes bytes);
void load_gone(struct sim *s, uint64_t stream);
/* The job of the latest load_one(), which may be changed until the simulation continues. */
struct job_spec *load_last_spec(struct sim *s);
void load_close(struct sim *s);
uint32_t load_offered(const struct sim *s);
uint32_t load_accepted(const struct sim *s);
/* Of the i-th job offered: its id, when it was accepted; false when it was not yet. */
bool load_job(const struct sim *s, uint32_t i, struct id *job);
/* Nobody waits for an answer; else a sentence. */
bool load_done(const struct sim *s, char why[200]);

/* Who looks after a job that stands still asks for it again, however late somebody stopped it. */
void load_care(struct sim *s);

/* --- plan.c --- */
/* A job with steps. `wall_us` 0: no clock is to be trusted, and it begins at once. */
void plan_write(struct rng *dice, uint64_t wall_us, bool has_workers, struct job_spec *task,
		struct buffer *steps);
enum job_action plan_act(struct rng *dice);

/* --- person.c --- */
/* A person at `at` confirms the loss of these hosts ("1,3"); what is refused is tried again each second. */
void person_begins(struct sim *s, struct host *at, const char *lost);
void person_happens(struct sim *s);
/* True when the stream is the person's. */
bool person_read(struct sim *s, uint64_t stream, struct bytes bytes);
void person_gone(struct sim *s, uint64_t stream);
void person_close(struct sim *s);

/* --- truth.c --- */
struct truth *truth_open(void);
void truth_close(struct truth *t);
/* A host may have applied something. */
void truth_look(struct sim *s, struct host *h);
/* The external database has stored the batch of this NOTIFY_APPLIED. */
void truth_commit(struct sim *s, struct host *writer, const struct notification *applied);
/* Its whole map. */
void truth_compare(struct sim *s, struct host *h);
/* As last committed; borrows until the next commit. */
bool truth_job(const struct sim *s, struct id id, struct job *job);
uint64_t truth_position(const struct sim *s);
bool truth_is_born(const struct sim *s);
/* When the first child was born of an order of that term or a later one; 0: none yet. */
uint64_t truth_first_us(const struct sim *s, uint64_t term);
/* It is to begin, and has. */
void truth_starts(struct sim *s, struct host *h, const struct attempt *a, struct epoch epoch);
void truth_born(struct sim *s, struct host *h, const struct attempt *a, struct epoch epoch);
/* What no setting says is made smaller, so that ten minutes see it. */
void truth_vary(const struct sim *s, struct host *h);
/* Whether the job may be waiting for the copy of its checkpoint, and so needs no room. */
bool truth_may_have_vacated(const struct sim *s, struct id id);
void truth_gone(struct sim *s, const struct attempt *a);
void truth_ended(struct sim *s, const struct attempt *a, int32_t status);

/* --- check.c --- */
void check_step(struct sim *s, struct host *h);
void check_promises(struct sim *s, struct host *h);
void check_jobs(struct sim *s, struct id job);
void check_forged(struct sim *s, struct host *h);
/* views.c */
void check_views(struct sim *s, struct host *h);
void views_vary(const struct sim *s, struct host *h); /* as truth_vary */
/* After the faults stopped and time was given: views, director, jobs. */
/* Its user had it tried again where its directory is, and that host has left for good: as he wished, it waits for a person. */
bool check_is_held(const struct sim *s, const struct job *job);
bool check_settled(struct sim *s, char why[200]);
uint32_t check_views_agree(struct sim *s); /* hosts up whose view `all` is exactly the hosts up */
struct host *check_director(struct sim *s);

/* --- chaos.c --- */
/* What a happening of chaos is about; but for the first, what one begins another ends. */
enum chaos {
	CHAOS_NEXT,
	CHAOS_JOIN_AGAIN,  /* host b */
	CHAOS_SPACE,       /* on host b */
	CHAOS_CHANGE,      /* change.c */
	CHAOS_STRIKE,      /* at a commit: the power goes everywhere, or workers sleep */
	CHAOS_ISOLATE,     /* some host is cut off */
	CHAOS_AMBUSH,      /* worker b has just asked for its lease: it sleeps */
	CHAOS_ALONE,       /* host b, a moment later: nobody hears it any more */
	CHAOS_DUTY,        /* duty.c */
	CHAOS_CRY,         /* crier.c */
	CHAOS_REFUSAL,     /* some keeper refuses its agent */
	CHAOS_STOP_AGENT,  /* restarts.c, for host b */
	CHAOS_START_AGENT, /* likewise, once that agent has exited */
};
/* Draws how the cluster is configured, and s->wish. Before anything starts. */
void chaos_vary(struct sim *s);
void chaos_begin(struct sim *s, uint64_t until_us);
/* Add keepers that refuse their agents. Call after chaos_begin(). */
void chaos_add_refusals(struct sim *s);
void chaos_happens(struct sim *s, const struct happening *h);
void birth_happens(struct sim *s);
void chaos_heal(struct sim *s);  /* no cut, everyone up */
void chaos_raise(struct sim *s); /* everyone up */

void chaos_mend(struct sim *s); /* no cut, no loss */

/* --- ambush.c --- */
void ambush_look(struct sim *s, struct host *h);
void ambush_happens(struct sim *s, struct host *h);
void ambush_alone(struct sim *s, struct host *h);
/* The director sleeps until another directs, and this host hears the old one only. */
void ambush_old_ties(struct sim *s, struct host *h);

/* --- lease.c --- */

void check_lease(struct sim *s, struct host *h);

/* --- change.c --- */
/* Before anything starts, as it may be that one does not. */
void change_begin(struct sim *s, uint64_t until_us);
void change_happens(struct sim *s);
void change_confirm_loss(struct sim *s);

/* --- duty.c --- */
void duty_begin(struct sim *s);
void duty_happens(struct sim *s);
/* Asked at a host: `witan node ACT NODE [--deadline]`; limit_ms 0: none. */
void duty_ask(struct sim *s, struct host *at, const char *act, const char *node, uint64_t limit_ms);
/* `witan node stop --deadline` there. */
void duty_stop(struct sim *s, struct host *h, uint64_t limit_ms);

/* --- crier.c --- */
void crier_begin(struct sim *s);
void crier_close(struct sim *s);
void crier_happens(struct sim *s);
void crier_logged(struct sim *s, struct host *h, const struct effect *e);
void crier_forgot(struct sim *s, struct host *h);
/* Once all is well: one more is said, and all hear it. */
bool crier_is_heard(struct sim *s, char why[200]);

/* --- birth.c --- */
/* `count` clusters are born in bad weather: each must come to have one store. The number of those that did not. */
uint64_t births(uint64_t seed, uint64_t count, bool loud);

/* --- charge.c --- */
struct charge *charge_open(void);
void charge_close(struct charge *c);
/* It waits for the host's next turn, with its bytes. */
void charge_wait(struct sim *s, struct host *h, struct happening *what);
void charge_turn(struct sim *s, struct host *h);
bool charge_turning(const struct host *h);
/* Around a step, and for each effect. */
void charge_begin(struct host *h);
void charge_end(struct sim *s, struct host *h, const struct event *e);
void charge_effect(struct sim *s, struct host *h, const struct effect *e);
void charge_alone(struct sim *s, struct host *h);
/* Since the mark: in all, and of the longest turn. */
void charge_mark(struct host *h);
double charge_seconds(const struct host *h);
double charge_longest(const struct host *h);

/* --- cipher.c --- */
/* Sealing as in production, at its price. */
void cipher_is_real(bool yes);

/* --- crowd.c --- */
/* 0 when `workers` were attached again in good time after a fail-over, and after a start of all schedulers. */
int crowd(uint64_t seed, uint32_t workers, bool loud);

/* --- daily.c --- */
/* 0 when nothing was said in those hours that was not due. */
int daily(uint64_t seed, uint64_t hours, bool loud);
void daily_happens(struct sim *s, const struct happening *what);
void daily_logged(struct sim *s, struct host *h, const struct effect *e);

/* --- calendar.c --- */
/* 0 when each time of so many entries had its one job, in good time, although the director was killed each minute; or, with
 * `faults`, whatever happens. */
int calendar(uint64_t seed, uint32_t entries, uint64_t seconds, bool faults, bool loud);
/* A `fired` row was committed; a child was born. */
void calendar_committed(struct sim *s, struct host *h, struct bytes name, struct bytes value);
void calendar_born(struct sim *s, struct host *h, const struct job *job);

/* --- script.c --- */
int script_run(const char *path, bool loud);
void script_happens(struct sim *s, const struct happening *h);
