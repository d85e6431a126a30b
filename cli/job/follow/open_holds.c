/* The table of open holds is in memory that the command shares with the child. Only the command writes
 * it, and the child reads it only after the command's end. */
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

struct open_hold {
	_Atomic uint64_t reader; /* 0 if the slot is free; written last */
	struct id node;
	struct attempt attempt;
	enum hold_reach reach;
};

static struct open_hold *slots;
static uint32_t open_count;
static pid_t command_pid, child_pid;

/* --- The child --- */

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
static uint32_t release_window(struct client *c, uint32_t first)
{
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
				holds[i]->reader = 0;
		}
	}
	return next;
}

static bool has_open_holds(void)
{
	for (uint32_t i = 0; i < SLOT_COUNT; i++)
		if (slots[i].reader != 0)
			return true;
	return false;
}

static void release_all(struct client *c)
{
	struct retry retry = retry_within(RETRY_PROGRESS, RELEASE_PATIENCE_MS);

	while (has_open_holds()) {
		if (c->fd < 0)
			(void)client_reconnect(c, 0);
		for (uint32_t next = 0; next < SLOT_COUNT && c->fd >= 0;)
			next = release_window(c, next);
		if (!has_open_holds() || !retry_wait(&retry))
			break;
	}
	client_close(c);
}

/* No descriptor of the command stays open, or a pipeline would wait for the child. */
static void detach_and_wait(const sigset_t *blocked)
{
	const int null_fd = open("/dev/null", O_RDWR);

	(void)setsid();
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (dup2(null_fd, fd) < 0)
			close(fd);
	(void)close_range(STDERR_FILENO + 1, ~0u, 0);
	(void)prctl(PR_SET_NAME, "witan-holds");
	(void)prctl(PR_SET_PDEATHSIG, SIGUSR1);
	while (getppid() == command_pid)
		(void)sigwaitinfo(blocked, NULL);
}

[[noreturn]] static void run_child(const struct client *commands_client, const sigset_t *blocked)
{
	struct client c = client_unconnected_twin(commands_client);

	c.interrupted = NULL;
	detach_and_wait(blocked);
	release_all(&c);
	_exit(EXIT_OK);
}

/* --- The command --- */

/* As a rule no hold is left, and the command leaves no process behind. */
static void end_idle_child(void)
{
	if (getpid() == command_pid && open_count == 0)
		(void)process_kill(child_pid);
}

/* All signals stay blocked in the child, because one that ends the command often goes to both. */
static void start_child(const struct client *c)
{
	void *memory = mmap(NULL, SLOT_COUNT * sizeof(*slots), PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	sigset_t all, saved;

	command_pid = getpid();
	if (memory == MAP_FAILED)
		return;
	slots = memory;
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &saved);
	child_pid = fork();
	if (child_pid == 0)
		run_child(c, &all);
	sigprocmask(SIG_SETMASK, &saved, NULL);
	if (child_pid > 0)
		(void)atexit(end_idle_child);
}

static struct open_hold *bucket_of(struct id job, uint64_t reader)
{
	uint64_t halves[2];

	static_assert(sizeof(halves) == sizeof(job));
	memcpy(halves, &job, sizeof(halves));
	const uint64_t mixed = ((halves[0] ^ halves[1]) + reader) * UINT64_C(0x9e3779b97f4a7c15);

	return slots + (mixed >> 32) % BUCKET_COUNT * BUCKET_SIZE;
}

static bool is_of(const struct open_hold *hold, struct id job, uint64_t reader)
{
	return hold->reader == reader && id_equal(hold->attempt.job, job);
}

/* The hold's own slot, or else a free one, or NULL. */
static struct open_hold *find_slot(struct id job, uint64_t reader, struct id node)
{
	struct open_hold *bucket = bucket_of(job, reader), *free_slot = NULL;

	for (struct open_hold *hold = bucket; hold < bucket + BUCKET_SIZE; hold++) {
		if (is_of(hold, job, reader) && id_equal(hold->node, node))
			return hold;
		if (hold->reader == 0)
			free_slot = hold;
	}
	return free_slot;
}

static void clear_slot(struct open_hold *hold)
{
	if (hold->reader != 0)
		open_count--;
	hold->reader = 0;
}

void open_holds_note_request(const struct client *c, struct id node,
			     const struct output_request *request)
{
	if (request->hold.reader == 0)
		return;
	if (command_pid == 0)
		start_child(c);
	if (slots == NULL || getpid() != command_pid)
		return;
	struct open_hold *hold = find_slot(request->attempt.job, request->hold.reader, node);

	if (hold == NULL)
		return;
	if (request->hold.duration_s == 0) {
		clear_slot(hold);
		return;
	}
	if (hold->reader == 0)
		open_count++;
	hold->node = node;
	hold->attempt = request->attempt;
	hold->reach = request->hold.reach;
	hold->reader = request->hold.reader;
}

void open_holds_forget(struct id job, uint64_t reader)
{
	if (slots == NULL)
		return;
	struct open_hold *bucket = bucket_of(job, reader);

	for (struct open_hold *hold = bucket; hold < bucket + BUCKET_SIZE; hold++)
		if (is_of(hold, job, reader))
			clear_slot(hold);
}
