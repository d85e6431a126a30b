/* The tables of open holds are in memory that the command shares with the child. Each process writes its
 * own, and reads the other's only after that process has ended. A new child can thus replace one. */
#include "cli/job/follow/open_holds.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "cli/client/arguments.h"
#include "core/base/bytes_ops.h"
#include "core/os/process.h"

/* Four times the holds of the largest sweep. A hold whose bucket is full can only lapse. */
#define BUCKET_COUNT 1024u
#define BUCKET_SIZE  32u
#define SLOT_COUNT   (BUCKET_COUNT * BUCKET_SIZE)
/* Enough for the local node or a worker to restart. */
#define RELEASE_PATIENCE_MS 60000
#define RESPONSE_TIMEOUT_MS 5000
#define TASK_PAUSE_S        1

struct open_hold {
	_Atomic uint64_t reader; /* 0 if the slot is free; written last */
	struct id node;
	struct attempt attempt;
	enum hold_reach reach;
};

struct hold_table {
	struct open_hold slots[SLOT_COUNT];
	uint32_t count; /* too high if its writer was killed during a change */
};

enum { TABLE_OF_COMMAND, TABLE_OF_TASK, TABLE_COUNT };

static struct hold_table *tables;
static pid_t command_pid, child_pid; /* 0 until there is one */
static bool is_child;

static void clear_slot(struct hold_table *table, struct open_hold *hold)
{
	if (hold->reader == 0)
		return;
	hold->reader = 0;
	table->count--;
}

/* --- Releasing --- */

static uint64_t send_release(struct client *c, const struct open_hold *hold)
{
	const struct output_request request = {
		.attempt = hold->attempt,
		.hold = {.reader = hold->reader,
			 .position = {POSITION_NOT_FOLLOWED, POSITION_NOT_FOLLOWED},
			 .reach = hold->reach}};

	return client_send(c, RPC_OUTPUT, hold->node, ARGUMENTS(output_request_encode, &request));
}

/* Sends a window of releases from the slot `first` on, and frees the slots of those that need no repetition.
 * Returns the next slot. */
static uint32_t release_window(struct client *c, struct hold_table *table, uint32_t first)
{
	struct open_hold *slots = table->slots;
	struct open_hold *holds[CLIENT_WINDOW];
	uint64_t ids[CLIENT_WINDOW], id;
	uint32_t next = first, count = 0, answered = 0;
	struct rpc_response response;

	for (; next < SLOT_COUNT && count < CLIENT_WINDOW; next++) {
		if (slots[next].reader == 0)
			continue;
		holds[count] = &slots[next];
		ids[count++] = send_release(c, &slots[next]);
	}
	while (answered < count && client_receive(c, RESPONSE_TIMEOUT_MS, &id, &response)) {
		for (uint32_t i = 0; i < count; i++) {
			if (ids[i] != id)
				continue;
			answered++;
			if (!client_is_retryable(response.code))
				clear_slot(table, holds[i]);
		}
	}
	return next;
}

static void release_table(struct client *c, struct hold_table *table)
{
	for (uint32_t next = 0; table->count > 0 && next < SLOT_COUNT && c->fd >= 0;)
		next = release_window(c, table, next);
}

static bool has_open_holds(void)
{
	for (const struct hold_table *table = tables; table < tables + TABLE_COUNT; table++)
		for (uint32_t i = 0; table->count > 0 && i < SLOT_COUNT; i++)
			if (table->slots[i].reader != 0)
				return true;
	return false;
}

/* --- The child --- */

static void release_all(struct client *c)
{
	struct retry retry = retry_within(RETRY_PROGRESS, RELEASE_PATIENCE_MS);

	while (has_open_holds()) {
		if (c->fd < 0)
			(void)client_reconnect(c, 0);
		release_table(c, &tables[TABLE_OF_COMMAND]);
		release_table(c, &tables[TABLE_OF_TASK]);
		if (!has_open_holds() || !retry_wait(&retry))
			break;
	}
	client_close(c);
}

/* No other descriptor of the command stays open, or a pipeline would wait for the child. */
static void detach(int kept_fd)
{
	const int null_fd = open("/dev/null", O_RDWR);

	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (dup2(null_fd, fd) < 0)
			close(fd);
	for (int fd = STDERR_FILENO + 1; fd < kept_fd; fd++)
		close(fd);
	(void)close_range(kept_fd > STDERR_FILENO ? (unsigned)kept_fd + 1 : STDERR_FILENO + 1, ~0u,
			  0);
	(void)prctl(PR_SET_NAME, "witan-holds");
	(void)prctl(PR_SET_PDEATHSIG, SIGUSR1);
}

[[noreturn]] static void run_child(const struct client *commands_client, const sigset_t *blocked,
				   const struct open_holds_task *task)
{
	const struct timespec pause = {.tv_sec = TASK_PAUSE_S};
	struct client c = client_unconnected_twin(commands_client);

	is_child = true;
	c.interrupted = NULL;
	detach(task ? task->kept_fd : -1);
	while (getppid() == command_pid)
		if (sigtimedwait(blocked, NULL, task ? &pause : NULL) < 0 && task)
			task->run(task->context, &c);
	if (task)
		task->finish(task->context, &c);
	release_all(&c);
	_exit(EXIT_OK);
}

/* --- The command --- */

static void stop_child(void)
{
	if (child_pid > 0)
		(void)process_kill(child_pid);
	child_pid = 0;
}

/* As a rule no hold is left, and the command leaves no process behind. */
static void end_idle_child(void)
{
	if (getpid() == command_pid && !has_open_holds())
		stop_child();
}

static void create_tables(void)
{
	void *memory = mmap(NULL, TABLE_COUNT * sizeof(*tables), PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	command_pid = getpid();
	if (memory == MAP_FAILED)
		return;
	tables = memory;
	(void)atexit(end_idle_child);
}

/* NULL if it cannot be had, and in any other child of the command. */
static struct hold_table *own_table(void)
{
	if (command_pid == 0)
		create_tables();
	if (tables == NULL || (!is_child && getpid() != command_pid))
		return NULL;
	return &tables[is_child ? TABLE_OF_TASK : TABLE_OF_COMMAND];
}

/* All signals stay blocked in the child, because one that ends the command often goes to both. */
static void start_child(const struct client *c, const struct open_holds_task *task)
{
	sigset_t all, saved;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &saved);
	child_pid = process_fork((struct fork_options){.group = PROCESS_OWN_SESSION});
	if (child_pid == 0)
		run_child(c, &all, task);
	sigprocmask(SIG_SETMASK, &saved, NULL);
}

void open_holds_start_task(const struct client *c, const struct open_holds_task *task)
{
	if (own_table() == NULL)
		return;
	stop_child();
	start_child(c, task);
}

void open_holds_end_task(struct client *c)
{
	if (own_table() == NULL)
		return;
	stop_child();
	if (has_open_holds())
		start_child(c, NULL);
	release_table(c, &tables[TABLE_OF_TASK]);
}

static struct open_hold *bucket_of(struct hold_table *table, struct id job, uint64_t reader)
{
	uint64_t halves[2];

	static_assert(sizeof(halves) == sizeof(job));
	memcpy(halves, &job, sizeof(halves));
	const uint64_t mixed = ((halves[0] ^ halves[1]) + reader) * UINT64_C(0x9e3779b97f4a7c15);

	return table->slots + (mixed >> 32) % BUCKET_COUNT * BUCKET_SIZE;
}

static bool is_of(const struct open_hold *hold, struct id job, uint64_t reader)
{
	return hold->reader == reader && id_equal(hold->attempt.job, job);
}

/* The hold's own slot, or else a free one, or NULL. */
static struct open_hold *find_slot(struct hold_table *table, struct id job, uint64_t reader,
				   struct id node)
{
	struct open_hold *bucket = bucket_of(table, job, reader), *free_slot = NULL;

	for (struct open_hold *hold = bucket; hold < bucket + BUCKET_SIZE; hold++) {
		if (is_of(hold, job, reader) && id_equal(hold->node, node))
			return hold;
		if (hold->reader == 0)
			free_slot = hold;
	}
	return free_slot;
}

void open_holds_note_request(const struct client *c, struct id node,
			     const struct output_request *request)
{
	if (request->hold.reader == 0)
		return;
	struct hold_table *table = own_table();

	if (table == NULL)
		return;
	if (child_pid == 0 && !is_child)
		start_child(c, NULL);
	struct open_hold *hold = find_slot(table, request->attempt.job, request->hold.reader, node);

	if (hold == NULL)
		return;
	if (request->hold.duration_s == 0) {
		clear_slot(table, hold);
		return;
	}
	if (hold->reader == 0)
		table->count++;
	hold->node = node;
	hold->attempt = request->attempt;
	hold->reach = request->hold.reach;
	hold->reader = request->hold.reader;
}

void open_holds_forget(struct id job, uint64_t reader)
{
	struct hold_table *table = tables ? own_table() : NULL;

	if (table == NULL)
		return;
	struct open_hold *bucket = bucket_of(table, job, reader);

	for (struct open_hold *hold = bucket; hold < bucket + BUCKET_SIZE; hold++)
		if (is_of(hold, job, reader))
			clear_slot(table, hold);
}
