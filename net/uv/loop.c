/* The agent's event loop, with signal handling and process-wide tuning. */
#include "net/uv/loop.h"

#include <malloc.h>
#include <pwd.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>
#include <uv.h>

#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/machine/outbox.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "core/os/heap_usage.h"
#include "core/os/pages.h"
#include "core/os/process.h"
#include "core/proto/credentials.h"
#include "core/proto/node_info.h"
#include "core/proto/rpc.h"
#include "net/os/container.h"
#include "net/os/log_queue.h"
#include "net/os/machine_size.h"
#include "net/os/systemd.h"
#include "net/os/terminal_interrupt.h"
#include "net/uv/drivers.h"
#include "net/uv/host_monitor.h"
#include "net/uv/https.h"
#include "sched/worker/os/block_compression.h"
#include "sched/worker/os/job_user.h"

/* Rounds of deferred events in one turn, before the sockets are polled again. */
#define TURN_ROUNDS_MAX 4u

/* A requested crash does not wait long for a blocked log. */
#define ABORT_LOG_STALL_MS 100u

#define TRIM_INTERVAL_MS   10000u
/* Trimming is not worthwhile with less free heap than this. */
#define TRIM_MIN_FREE_BYTES (4u << 20)
/* Buffers for job output are freed and allocated again at once. By default glibc returns each to
 * the kernel, which accounts for a third of the cost of relaying output. Keep this much free memory
 * instead. */
#define MALLOC_TRIM_THRESHOLD (8u << 20)
/* Only allocations this large use mmap, where they can grow without copying. */
#define MALLOC_MMAP_THRESHOLD (2 * FRAME_MAX)
/* While the node opens, allocations this large use mmap. Most are tables that stay nearly empty,
 * and calloc() need not touch fresh pages. */
#define STARTUP_MMAP_THRESHOLD (16u << 10)
#define MALLOC_TOP_PAD         (128u << 10) /* glibc's default */
/* A turn with more effect data than this schedules a trim. An idle node's turns have less. */
#define LARGE_TURN_BYTES 1024u

static const int handled_signals[] = {SIGTERM, SIGINT, SIGHUP, SIGUSR1};
#define HANDLED_SIGNAL_COUNT (sizeof handled_signals / sizeof handled_signals[0])

struct event_loop {
	const struct loop_options *options;
	const struct loop_ops *ops;
	void *node;
	struct outbox *outbox;
	struct drivers drivers;
	bool dispatching; /* effects are being executed; the node must not be stepped */
	bool closing;     /* events are discarded */
	bool done;
	int exit_code;
	bool odd_turn;            /* see sort_malloc_free_list */
	uint32_t stop_signals;    /* SIGTERM and SIGINT received */
	uint32_t ctrl_c_signals;  /* those of them that a terminal has sent */
	uint64_t turn_started_us; /* time of the turn's first event; 0 if none yet */
	struct metrics metrics;
	struct event *deferred;
	uint32_t deferred_count, deferred_capacity;
	uv_signal_t signals[HANDLED_SIGNAL_COUNT];
	uv_timer_t watchdog_timer;
	uv_timer_t trim_timer;
	struct host_monitor monitor;
	struct https_supervisor https;
};

static void loop_log(const struct event_loop *loop, enum log_level level, const char *text)
{
	loop->options->log(loop->options->log_context, level, clock_wall_us(), "", text);
}

/* Call before ending the process without returning from loop_run(). */
static void flush_log(const struct event_loop *loop, uint32_t stall_ms)
{
	if (loop->options->log_queue != NULL)
		(void)log_queue_flush(loop->options->log_queue, stall_ms);
}

static uint16_t https_port(const struct event_loop *loop)
{
	return loop->options->serve_https ? loop->ops->https_port(loop->node) : 0;
}

/* --- effects --- */

static void dispatch_effect(struct event_loop *loop, const struct effect *effect)
{
	char text[160];
	int rc;

	switch ((int)effect->kind) {
	case EFFECT_LOG:
		loop->options->log(loop->options->log_context, effect->log.level, clock_wall_us(),
				   effect->log.fields, effect->log.text);
		return;
	case EFFECT_READY:
		drivers_start_accepting(&loop->drivers);
		systemd_notify_ready(effect->log.text);
		return;
	case EFFECT_EXIT:
		if (effect->exit_code == EXIT_ABORTED) {
			flush_log(loop, ABORT_LOG_STALL_MS);
			raise(SIGKILL); /* streams are not flushed: peers must see a real crash */
		}
		loop->done = true;
		loop->exit_code = effect->exit_code;
		if (exit_code_restarts(loop->exit_code) && loop->stop_signals > 0)
			loop->exit_code = EXIT_OK;
		return;
	default:
		rc = drivers_dispatch(&loop->drivers, effect);
		if (rc == 0)
			return;
		snprintf(text, sizeof text, "keeper could not be reached or started: %s",
			 strerror(rc));
		loop_log(loop, LOG_LEVEL_ERROR, text);
	}
}

/* glibc keeps freed chunks in an unsorted bin until a large allocation sorts up to 10,000 of them
 * at once, a 5 ms stall. One large allocation per turn keeps the bin short. The size alternates,
 * because an exact fit would end the sorting early. */
static void sort_malloc_free_list(struct event_loop *loop)
{
	void *volatile large = malloc(loop->odd_turn ? 2000 : 4000);

	free(large);
	loop->odd_turn = !loop->odd_turn;
}

/* Loading the credentials clears this large array, which is nearly always empty. */
static void trim_revocation_list(struct trust_bundle *bundle)
{
	pages_discard(bundle->revoked + bundle->revoked_count,
		      (REVOKED_NODES_MAX - bundle->revoked_count) * sizeof *bundle->revoked);
}

/* Without this, a node would keep the memory of its busiest moment, usually its first sync. */
static void trim_memory(uv_timer_t *timer)
{
	struct event_loop *loop = timer->data;

	if (loop->ops->trim != NULL)
		loop->ops->trim(loop->node);
	outbox_trim(loop->outbox);
	drivers_trim(&loop->drivers);
	if (loop->options->credentials != NULL)
		trim_revocation_list(&loop->options->credentials->bundle);
	(void)malloc_trim(0);
}

/* End the node's turn and execute its effects. */
static void flush_outbox(struct event_loop *loop)
{
	must(!loop->dispatching);
	loop->ops->turn(loop->node, clock_now_us(), clock_wall_us(), loop->outbox);
	loop->dispatching = true;
	for (size_t i = 0; i < outbox_count(loop->outbox); i++)
		dispatch_effect(loop, outbox_at(loop->outbox, i));
	drivers_flush(&loop->drivers);
	if (outbox_bytes(loop->outbox) > LARGE_TURN_BYTES &&
	    !uv_is_active((uv_handle_t *)&loop->trim_timer))
		uv_timer_start(&loop->trim_timer, trim_memory, TRIM_INTERVAL_MS, 0);
	outbox_clear(loop->outbox);
	sort_malloc_free_list(loop);
	loop->dispatching = false;
}

/* --- events --- */

static void on_event(void *context, const struct event *unstamped)
{
	struct event_loop *loop = context;
	struct event event = *unstamped;

	if (loop->closing)
		return;
	must(!loop->dispatching);
	event.now_us = clock_now_us();
	event.wall_us = clock_wall_us();
	if (loop->turn_started_us == 0)
		loop->turn_started_us = event.now_us;
	loop->ops->step(loop->node, &event, loop->outbox);
	if (!outbox_has_space(loop->outbox))
		flush_outbox(loop);
}

static void defer_event(void *context, const struct event *event)
{
	struct event_loop *loop = context;

	if (loop->closing)
		return;
	must(loop->deferred_count < OUTBOX_EFFECTS_MAX); /* at most one per effect */
	GROW(loop->deferred, loop->deferred_capacity, loop->deferred_count + 1, 16);
	loop->deferred[loop->deferred_count++] = *event;
}

static void deliver_deferred(struct event_loop *loop)
{
	struct event *events = loop->deferred;
	uint32_t count = loop->deferred_count;

	/* Detach the array: on_event() may flush the outbox, which can defer more events. */
	loop->deferred = NULL;
	loop->deferred_count = loop->deferred_capacity = 0;
	for (uint32_t i = 0; i < count; i++)
		on_event(loop, &events[i]);
	free(events);
}

static void run_turn(struct event_loop *loop)
{
	uint32_t round = 0;

	do {
		deliver_deferred(loop);
		if (loop->ops->deadline(loop->node) <= clock_now_us())
			on_event(loop, &(struct event){.kind = EVENT_WAKE});
		flush_outbox(loop);
	} while (loop->deferred_count > 0 && !loop->done && ++round < TURN_ROUNDS_MAX);
	https_supervisor_turn(&loop->https);
	if (loop->turn_started_us != 0)
		metrics_observe(&loop->metrics, METRIC_TURN,
				clock_now_us() - loop->turn_started_us);
	if (!loop->monitor.has_joined && loop->ops->has_joined)
		loop->monitor.has_joined = loop->ops->has_joined(loop->node);
	if (!loop->done)
		https_supervisor_set_port(&loop->https, https_port(loop));
	loop->turn_started_us = 0;
}

static void run_until_exit(struct event_loop *loop)
{
	on_event(loop, &(struct event){.kind = EVENT_WAKE});
	run_turn(loop);
	while (!loop->done) {
		uint64_t deadline_us = loop->ops->deadline(loop->node);

		if (loop->deferred_count > 0 || deadline_us <= clock_now_us()) {
			uv_run(&loop->drivers.loop, UV_RUN_NOWAIT);
		} else {
			deadline_timer_set(&loop->drivers.timer, deadline_us);
			uv_run(&loop->drivers.loop, UV_RUN_ONCE);
		}
		run_turn(loop);
	}
}

/* --- signals and timers --- */

static void handle_stop_signal(struct event_loop *loop, int signum)
{
	struct event event = {.kind = EVENT_SIGNAL, .signal = SIGNAL_STOP};

	if (!exit_code_restarts(loop->exit_code))
		systemd_notify_stopping();
	loop->ctrl_c_signals += signum == SIGINT && terminal_interrupt_was_last();
	if (++loop->stop_signals == 1) {
		on_event(loop, &event);
		return;
	}
	loop_log(loop, LOG_LEVEL_WARN, "second stop signal received; exiting immediately");
	loop->done = true;
	loop->exit_code = 128 + signum;
}

static void on_signal(uv_signal_t *handle, int signum)
{
	struct event_loop *loop = handle->data;
	struct event event = {.kind = EVENT_SIGNAL};

	if (signum == SIGTERM || signum == SIGINT) {
		handle_stop_signal(loop, signum);
		return;
	}
	if (signum == SIGHUP) {
		bool accepted = loop->options->reload &&
				loop->options->reload(loop->options->log_context, clock_wall_us());

		/* `witan config reload` reads the outcome from the list of problems. */
		file_monitor_check_config(&loop->monitor.files);
		/* The certificate files may have changed even if no setting has. */
		https_supervisor_reload(&loop->https);
		if (!accepted)
			return;
	}
	event.signal = signum == SIGHUP ? SIGNAL_RELOAD : SIGNAL_LOG_MEMBERS;
	on_event(loop, &event);
}

static void on_watchdog_timer(uv_timer_t *timer)
{
	(void)timer;
	systemd_notify_watchdog();
}

/* A scheduler's memory peaks during snapshots and mass reconnects. Return free pages to the kernel
 * afterwards. */
static void trim_heap_if_worthwhile(uv_timer_t *timer)
{
	(void)timer;
	if (heap_usage_read().free_bytes > TRIM_MIN_FREE_BYTES)
		(void)malloc_trim(0);
}

static void open_signals_and_timers(struct event_loop *loop)
{
	uint64_t watchdog_interval_us = systemd_watchdog_timeout_us() / 2;

	(void)signal(SIGPIPE, SIG_IGN);
	for (size_t i = 0; i < HANDLED_SIGNAL_COUNT; i++) {
		uv_signal_init(&loop->drivers.loop, &loop->signals[i]);
		loop->signals[i].data = loop;
		uv_signal_start(&loop->signals[i], on_signal, handled_signals[i]);
	}
	if (loop->options->on_interrupted)
		terminal_interrupt_watch();
	uv_timer_init(&loop->drivers.loop, &loop->watchdog_timer);
	uv_timer_init(&loop->drivers.loop, &loop->trim_timer);
	loop->trim_timer.data = loop;
	host_monitor_open(&loop->monitor, &loop->drivers.loop, loop->options, loop->drivers.sink,
			  loop->drivers.pool);
	if (loop->options->roles & ROLE_SCHEDULER)
		uv_timer_start(&loop->trim_timer, trim_heap_if_worthwhile, TRIM_INTERVAL_MS,
			       TRIM_INTERVAL_MS);
	else /* a member-only node in a small cluster never has a large turn */
		uv_timer_start(&loop->trim_timer, trim_memory, TRIM_INTERVAL_MS, 0);
	if (watchdog_interval_us > 0)
		uv_timer_start(&loop->watchdog_timer, on_watchdog_timer, 0,
			       watchdog_interval_us < 1000 ? 1 : watchdog_interval_us / 1000);
}

void loop_ignore_signals(void)
{
	(void)signal(SIGHUP, SIG_IGN);
	(void)signal(SIGUSR1, SIG_IGN);
}

static void close_signals_and_timers(struct event_loop *loop)
{
	for (size_t i = 0; i < HANDLED_SIGNAL_COUNT; i++)
		uv_close((uv_handle_t *)&loop->signals[i], NULL);
	loop_ignore_signals();
	uv_close((uv_handle_t *)&loop->watchdog_timer, NULL);
	uv_close((uv_handle_t *)&loop->trim_timer, NULL);
	host_monitor_close(&loop->monitor);
}

/* --- startup and shutdown --- */

/* Read an id of 32 hex digits, with optional dashes. Returns false if it is missing or
 * malformed. */
static bool read_hex_id(const char *path, uint8_t out[16])
{
	char text[64];
	size_t len;

	if (!read_file_string(path, text, sizeof text))
		return false;
	if (sodium_hex2bin(out, 16, text, strspn(text, "0123456789abcdef-"), "-", &len, NULL) != 0)
		return false;
	return len == 16;
}

static uint32_t online_cpu_count(void)
{
	long count = sysconf(_SC_NPROCESSORS_ONLN);

	return count < 1 ? 1 : (uint32_t)count;
}

struct own_account {
	char name[NAME_MAX_LEN + 1]; /* "" if the uid has none */
};

static struct own_account own_account(void)
{
	const struct passwd *entry = getpwuid(geteuid());
	struct own_account account = {""};

	if (entry && strlen(entry->pw_name) < sizeof(account.name))
		memcpy(account.name, entry->pw_name, strlen(entry->pw_name));
	return account;
}

static enum err open_node(struct event_loop *loop, char error[DRIVERS_ERROR_MAX])
{
	const struct loop_options *options = loop->options;
	struct disk_reader disk = data_dir_disk(&loop->drivers.data_dir);
	const struct own_account account = own_account();
	struct node_options node_options = {
		.config = options->config,
		.gpus = options->gpus,
		.job_user = job_user_default(options->config->job_user),
		.identity = options->identity,
		.credentials = options->credentials,
		.keyring = options->keyring,
		.disk = &disk,
		.disk_size = data_dir_total_bytes(&loop->drivers.data_dir),
		.environment = process_getenv,
		.cpu_count = online_cpu_count,
		.machine_size = machine_size_detect,
		.compress = block_compress,
		.uid = geteuid(),
		.account = account.name,
		.now_us = clock_now_us(),
		.wall_us = clock_wall_us(),
		.root = options->root,
		.addr = options->addr,
		.self_restarted = options->self_restarted,
		.agent = options->agent,
		.is_dev = options->is_dev,
		.is_container_main = container_ends_with_this_process(),
		.metrics = &loop->metrics,
		.https = &loop->https.status,
		.https_schedulers = &loop->https.schedulers,
		.host = &loop->monitor.status,
	};

	if (getrandom(&node_options.seed, sizeof node_options.seed, 0) !=
		    sizeof node_options.seed ||
	    getrandom(node_options.random, sizeof node_options.random, 0) !=
		    sizeof node_options.random ||
	    !read_hex_id("/proc/sys/kernel/random/boot_id", node_options.kernel_boot_id)) {
		snprintf(error, DRIVERS_ERROR_MAX,
			 "cannot get random bytes or the boot id from the kernel; check that /proc "
			 "is mounted");
		return ERR_IO;
	}
	/* A container may have no machine id. Treat nodes that share a kernel as one machine. */
	if (!read_hex_id("/etc/machine-id", node_options.machine_id))
		memcpy(node_options.machine_id, node_options.kernel_boot_id,
		       sizeof node_options.machine_id);
	enum err err = loop->ops->open(&node_options, &loop->node, error);
	explicit_bzero(node_options.random, sizeof node_options.random);
	return err;
}

/* On failure returns NULL with a message in `error`, and may set a specific `exit_code`. */
static struct event_loop *loop_open(const struct loop_options *options,
				    char error[DRIVERS_ERROR_MAX], int *exit_code)
{
	struct event_loop *loop = must_calloc(1, sizeof *loop);

	must(options->ops != NULL);
	loop->options = options;
	loop->ops = options->ops;
	/* A scheduler has a connection to each of thousands of workers. On any node,
	 * unauthenticated connections must not use up the descriptors needed for files. */
	fd_raise_limit();
	if (drivers_open(&loop->drivers, options,
			 (struct event_sink){loop, on_event, defer_event, &loop->metrics},
			 error) != OK) {
		free(loop);
		return NULL;
	}
	https_supervisor_open(&loop->https, &loop->drivers.loop, options);
	enum err err = open_node(loop, error);
	if (err == OK && (err = https_supervisor_start(&loop->https, https_port(loop))) != OK) {
		snprintf(error, DRIVERS_ERROR_MAX, "%.*s", (int)DRIVERS_ERROR_MAX - 1,
			 loop->https.status.error);
		loop->ops->close(loop->node);
	}
	if (err != OK) {
		/* EXIT_CONFIG tells systemd that a restart would not help. */
		*exit_code = err == ERR_VERSION ? EXIT_CONFIG : EXIT_ERROR;
		loop->closing = true;
		https_supervisor_close(&loop->https);
		(void)drivers_close(&loop->drivers);
		free(loop);
		return NULL;
	}
	loop->outbox = outbox_open();
	open_signals_and_timers(loop);
	drivers_start_multicast(&loop->drivers, options);
	return loop;
}

/* Returns the number of jobs that depend on the caller of loop_run(). */
static uint32_t report_interruption(const struct event_loop *loop)
{
	if (!loop->options->on_interrupted)
		return 0;
	if (loop->ctrl_c_signals == 0 || loop->ctrl_c_signals < loop->stop_signals) {
		terminal_interrupt_defer();
		return 0;
	}
	const struct unfinished_jobs jobs = loop->ops->unfinished_jobs(loop->node);

	(void)signal(SIGINT, SIG_IGN);
	loop->options->on_interrupted(loop->options->log_context, jobs);
	return unfinished_jobs_count(jobs);
}

static void loop_close(struct event_loop *loop)
{
	struct held_ports *held = loop->options->held_ports;

	loop->closing = true;
	/* A restart can take long, and peers would take a refused connection for a failure. */
	if (exit_code_restarts(loop->exit_code) && held)
		*held = streams_hold_ports(loop->drivers.streams);
	if (!exit_code_restarts(loop->exit_code)) /* systemd then expects the process to exit */
		systemd_notify_stopping();
	close_signals_and_timers(loop);
	const uint32_t interrupted_jobs = report_interruption(loop);

	https_supervisor_close(&loop->https);
	if (!drivers_close(&loop->drivers)) {
		if (interrupted_jobs > 0)
			loop_log(loop, LOG_LEVEL_WARN,
				 "cannot go on in the background, because the disk hangs; start "
				 "`witan "
				 "agent` again, or its jobs count as lost");
		flush_log(loop, LOG_QUEUE_STALL_MS);
		_exit(loop->exit_code); /* exit() would wait for the thread stuck on the disk */
	}
	loop->ops->close(loop->node);
	outbox_close(loop->outbox);
	free(loop->deferred);
	free(loop);
}

static void tune_malloc(int mmap_threshold, int top_pad)
{
	(void)mallopt(M_MMAP_THRESHOLD, mmap_threshold);
	(void)mallopt(M_TRIM_THRESHOLD, MALLOC_TRIM_THRESHOLD);
	(void)mallopt(M_TOP_PAD, top_pad);
	(void)malloc_trim(0); /* free space in the heap would be preferred to mmap */
}

int loop_run(const struct loop_options *options)
{
	char error[DRIVERS_ERROR_MAX] = "";
	int exit_code = EXIT_ERROR;

	/* A scheduler loads its whole store, with too many large allocations to map each. */
	if (!(options->roles & ROLE_SCHEDULER))
		tune_malloc(STARTUP_MMAP_THRESHOLD, 0);
	struct event_loop *loop = loop_open(options, error, &exit_code);
	tune_malloc(MALLOC_MMAP_THRESHOLD, MALLOC_TOP_PAD);
	if (loop == NULL) {
		options->log(options->log_context, LOG_LEVEL_ERROR, clock_wall_us(), "", error);
		return exit_code;
	}
	run_until_exit(loop);
	exit_code = loop->exit_code;
	loop_close(loop);
	return exit_code;
}
