/* The table of all metrics.
 *
 * A name includes its unit and is exported with the prefix `witan_`. Rows that differ only by label
 * must be adjacent, and share the first row's help text. Values are integers: a metric ending in
 * _seconds is stored in microseconds and printed in seconds. There is no global registry, and a
 * zeroed struct metrics is ready to use. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

/* clang-format off */
/*  id, kind, name, label, help */
#define METRICS(X)                                                                                 \
	X(METRIC_PACKETS_RECEIVED, COUNTER, "packets_received_total", "",                          \
	  "Datagrams received and authenticated")                                                  \
	X(METRIC_PACKETS_SENT, COUNTER, "packets_sent_total", "", "Datagrams sent")                \
	X(METRIC_DROPPED_SHORT, COUNTER, "packets_dropped_total", "reason=\"short\"",              \
	  "Datagrams dropped, by reason")                                                          \
	X(METRIC_DROPPED_VERSION, COUNTER, "packets_dropped_total", "reason=\"version\"", "")      \
	X(METRIC_DROPPED_FOREIGN, COUNTER, "packets_dropped_total", "reason=\"foreign\"", "")      \
	X(METRIC_DROPPED_KEY, COUNTER, "packets_dropped_total", "reason=\"key\"", "")              \
	X(METRIC_DROPPED_FORGED, COUNTER, "packets_dropped_total", "reason=\"forged\"", "")        \
	X(METRIC_DROPPED_REPLAYED, COUNTER, "packets_dropped_total", "reason=\"replayed\"", "")    \
	X(METRIC_DROPPED_FULL, COUNTER, "packets_dropped_total", "reason=\"full\"", "")            \
	X(METRIC_DROPPED_BIG, COUNTER, "packets_dropped_total", "reason=\"big\"", "")              \
	X(METRIC_PACKETS_UNSENT, COUNTER, "packets_unsent_total", "",                              \
	  "Datagrams that could not be sent")                                                      \
	X(METRIC_BEACONS_RECEIVED, COUNTER, "beacons_received_total", "",                          \
	  "Multicast beacons received and authenticated")                                          \
	X(METRIC_BEACONS_SENT, COUNTER, "beacons_sent_total", "", "Multicast beacons sent")        \
	X(METRIC_LINKS, GAUGE, "links", "", "Current connections to peers and local clients")      \
	X(METRIC_LINKS_OPENED, COUNTER, "links_opened_total", "", "Successful handshakes")         \
	X(METRIC_LINKS_FAILED, COUNTER, "links_failed_total", "",                                  \
	  "Handshakes that failed, timed out or were evicted")                                     \
	X(METRIC_STREAMS_TURNED_AWAY, COUNTER, "streams_turned_away_total", "",                    \
	  "Inbound connections rejected because of a limit or an accept error")                    \
	X(METRIC_STREAMS_OVERFLOWED, COUNTER, "streams_overflowed_total", "",                      \
	  "Connections closed because their send queue overflowed")                                \
	X(METRIC_FRAMES_RECEIVED, COUNTER, "frames_received_total", "", "Frames received")         \
	X(METRIC_FRAMES_SENT, COUNTER, "frames_sent_total", "", "Frames sent")                     \
	X(METRIC_FRAMES_REFUSED_TYPE, COUNTER, "frames_refused_total", "reason=\"type\"",          \
	  "Frames refused, by reason")                                                             \
	X(METRIC_FRAMES_REFUSED_QUEUE, COUNTER, "frames_refused_total", "reason=\"queue\"", "")    \
	X(METRIC_FRAMES_REFUSED_PEER, COUNTER, "frames_refused_total", "reason=\"peer\"", "")      \
	X(METRIC_MEMBERS_SCHEDULERS, GAUGE, "members", "view=\"schedulers\"",                      \
	  "Members alive, by view")                                                                \
	X(METRIC_MEMBERS_ALL, GAUGE, "members", "view=\"all\"", "")                                \
	X(METRIC_DIRECTOR, GAUGE, "director", "", "1 if this node is the director, otherwise 0")   \
	X(METRIC_STATE_EMPTY, GAUGE, "director_state", "state=\"empty\"",                          \
	  "State of the director role on this scheduler; 1 for the current state")                 \
	X(METRIC_STATE_COUPLED, GAUGE, "director_state", "state=\"coupled\"", "")                  \
	X(METRIC_STATE_UNCOUPLED, GAUGE, "director_state", "state=\"uncoupled\"", "")              \
	X(METRIC_STATE_SWITCHED_OVER, GAUGE, "director_state", "state=\"switched-over\"", "")      \
	X(METRIC_STATE_FAILED_OVER, GAUGE, "director_state", "state=\"failed-over\"", "")          \
	X(METRIC_STATE_HELD, GAUGE, "director_state", "state=\"held\"", "")                        \
	X(METRIC_STATE_NO_DIRECTOR, GAUGE, "director_state", "state=\"no-director\"", "")          \
	X(METRIC_STATE_NO_QUORUM, GAUGE, "director_state", "state=\"no-quorum\"", "")              \
	X(METRIC_STATE_LOSS_UNCONFIRMED, GAUGE, "director_state", "state=\"loss-unconfirmed\"",    \
	  "")                                                                                      \
	X(METRIC_STATE_FAULT, GAUGE, "director_state", "state=\"fault\"", "")                      \
	X(METRIC_HEALTH_OK, GAUGE, "health", "level=\"ok\"",                                       \
	  "Health as this node sees it; 1 for the current level")                                  \
	X(METRIC_HEALTH_DEGRADED, GAUGE, "health", "level=\"degraded\"", "")                       \
	X(METRIC_HEALTH_UNAVAILABLE, GAUGE, "health", "level=\"unavailable\"", "")                 \
	X(METRIC_VOTERS, GAUGE, "voters", "", "Voters known to this scheduler")                    \
	X(METRIC_VOTERS_HEALTHY, GAUGE, "voters_healthy", "",                                      \
	  "Voters that this scheduler knows to be reachable and able to write")                    \
	X(METRIC_FAILURE_TOLERANCE, GAUGE, "failure_tolerance", "",                                \
	  "Voters that can fail without stopping commits or losing files; schedulers only")                    \
	X(METRIC_EPOCH_TERM, GAUGE, "epoch_term", "",                                              \
	  "Raft term of the latest epoch known to this node's store")                              \
	X(METRIC_STORE_POSITION, GAUGE, "store_position", "",                                      \
	  "Log position last applied on this node")                                                \
	X(METRIC_ELECTIONS, COUNTER, "store_elections_total", "",                                  \
	  "Elections started by this node")                                                        \
	X(METRIC_STORE_REFUSED, COUNTER, "store_messages_refused_total", "",                       \
	  "Store messages rejected for a wrong store, replica or boot")                            \
	X(METRIC_JOBS_QUEUED, GAUGE, "jobs", "state=\"queued\"",                                   \
	  "Jobs known to this scheduler, by state")                                                \
	X(METRIC_JOBS_ACTIVE, GAUGE, "jobs", "state=\"active\"", "")                               \
	X(METRIC_JOBS_ENDED, GAUGE, "jobs", "state=\"ended\"", "")                                 \
	X(METRIC_SUBMITTED, COUNTER, "jobs_submitted_total", "", "Jobs accepted by this director") \
	X(METRIC_JOBS_FAILED, COUNTER, "jobs_failed_total", "",                                    \
	  "Jobs that failed or were aborted under this director; an array counts once")            \
	X(METRIC_ASSIGNED, COUNTER, "attempts_ordered_total", "",                                  \
	  "Attempts assigned by this director")                                                    \
	X(METRIC_FINISHED, COUNTER, "attempts_finished_total", "",                                 \
	  "Results recorded by this director")                                                     \
	X(METRIC_LOST, COUNTER, "attempts_lost_total", "",                                         \
	  "Attempts declared lost by this director")                                               \
	X(METRIC_CALLS_REFUSED, COUNTER, "calls_refused_total", "",                                \
	  "Requests refused by this director")                                                     \
	X(METRIC_WORKERS_CONNECTED, GAUGE, "workers", "state=\"connected\"",                       \
	  "Workers by state; 0 unless this node is the director")                                  \
	X(METRIC_WORKERS_DISCONNECTED, GAUGE, "workers", "state=\"disconnected\"", "")             \
	X(METRIC_WORKERS_DRAINING, GAUGE, "workers", "state=\"draining\"", "")                     \
	X(METRIC_WORKERS_INCOMPATIBLE, GAUGE, "workers", "state=\"incompatible\"", "")             \
	X(METRIC_WORKERS_UNHEALTHY, GAUGE, "workers", "state=\"unhealthy\"", "")                   \
	X(METRIC_WORKERS_LEFT, GAUGE, "workers", "state=\"left\"", "")                             \
	X(METRIC_CLUSTER_SLOTS, GAUGE, "cluster_slots", "",                                        \
	  "Slots of all workers that accept jobs; 0 unless this node is the director")             \
	X(METRIC_RUNNING, GAUGE, "attempts_running", "", "Attempts occupying a slot on this node") \
	X(METRIC_SLOTS, GAUGE, "slots", "", "Slots of this node's worker")                         \
	X(METRIC_DISK_ERRORS, COUNTER, "disk_errors_total", "", "Failed disk write operations")    \
	X(METRIC_LOG_DROPPED, COUNTER, "log_entries_dropped_total", "",                            \
	  "Log entries lost because the log was blocked or could not be written")                  \
	X(METRIC_FD_SHORTAGES, COUNTER, "file_descriptor_shortages_total", "",                     \
	  "Connections refused and periodic checks failed for lack of file descriptors")           \
	X(METRIC_TURN, HISTOGRAM, "turn_seconds", "", "Duration of one event loop iteration")      \
	X(METRIC_SYNC, HISTOGRAM, "sync_seconds", "", "Duration of one disk sync")
/* clang-format on */

enum metric {
#define X(id, kind, name, label, help) id,
	METRICS(X)
#undef X
		METRIC_COUNT
};

/* Upper bounds of the histogram buckets in microseconds, from a fast loop iteration to a slow disk
 * sync. A last bucket is unbounded. */
#define METRIC_BOUNDS                                                                              \
	{                                                                                          \
		50, 100, 250, 500, 1000, 2500, 5000, 10000, 25000, 50000, 100000, 250000, 500000,  \
			1000000, 2500000                                                           \
	}
#define METRIC_BUCKETS 16u

enum {
#define METRIC_HISTOGRAM_COUNTER(id)
#define METRIC_HISTOGRAM_GAUGE(id)
#define METRIC_HISTOGRAM_HISTOGRAM(id) HISTOGRAM_OF_##id,
#define X(id, kind, name, label, help) METRIC_HISTOGRAM_##kind(id)
	METRICS(X)
#undef X
		HISTOGRAM_COUNT
};

struct histogram {
	uint64_t buckets[METRIC_BUCKETS]; /* not cumulative until printed */
	uint64_t sum_us;
};

struct metrics {
	uint64_t values[METRIC_COUNT]; /* for a histogram, the number of observations */
	struct histogram histograms[HISTOGRAM_COUNT];
};

void metrics_add(struct metrics *m, enum metric metric, uint64_t delta); /* counters only */
void metrics_set(struct metrics *m, enum metric metric, uint64_t value); /* gauges only */
/* Set a counter whose total another module maintains. */
void metrics_set_total(struct metrics *m, enum metric metric, uint64_t total);
/* Add an observation to a histogram. */
void metrics_observe(struct metrics *m, enum metric metric, uint64_t duration_us);
/* Append all metrics to `out` in the Prometheus text format. Returns ERR_FULL if `out` is full. */
MUST_USE enum err metrics_print(const struct metrics *m, struct buffer *out);

struct labelled_gauge {
	const char *name, *label;
	double divisor;
	const char *help;
};

/* Append one series, whose `name` needs no escapes. The first gets the header. */
MUST_USE enum err metrics_print_labelled(const struct labelled_gauge *gauge, const char *name,
					 uint64_t value, bool is_first, struct buffer *out);
