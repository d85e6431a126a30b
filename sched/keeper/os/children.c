#include "sched/keeper/os/children.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/keeper/os/cgroup.h"
#include "sched/keeper/os/dir_pool.h"
#include "sched/keeper/os/exec.h"
#include "sched/keeper/os/output_watch.h"
#include "sched/keeper/os/procfs.h"
#include "sched/keeper/os/resource_limits.h"
#include "sched/keeper/os/self_test_run.h"
#include "sched/keeper/os/spawn_pool.h"
#include "sched/proto/exec_options.h"

#define SWEEP_US                                                                                   \
	UINT64_C(200000) /* between two looks at what ended children left, while others run */
#define WEIGH_US                                                                                   \
	UINT64_C(100000) /* the same where we have to see ourselves how much memory one has */
#define BRIEF_US                                                                                   \
	UINT64_C(                                                                                  \
		20000) /* who is silent for so long may be so for ever: then a thread waits for it */
#define NAMES     3u   /* entries of its environment that tell whose child a process is */
#define NAME_ROOM 64u
#define WOKEN_MAX 4096u /* bytes of the kernel's words about output taken at one time */

struct child {
	struct child *next;
	uint64_t token; /* of its SPAWN */
	int32_t pid;
	uint64_t began_us;
	struct pump pump;
	struct output output;
	bool bounded;
	bool starved;    /* its memory was used up */
	uint64_t memory; /* it may have; 0: all */
	char cgroup[KEEPER_TEXT_MAX];
	char name[NAMES][NAME_ROOM]; /* "WITAN_JOB=…" */
};

struct children {
	struct child *first; /* who has begun */
	struct launcher *launcher;
	struct starts *starts;
	struct controllers controllers;
	int watches;       /* of their output */
	uint64_t weigh_us; /* UINT64_MAX: nobody */
	uint64_t sweep_us;
	struct os_error error;          /* of the last SPAWNED event */
	char environment[JOB_TEXT_MAX]; /* scratch */
};

struct children *children_open(const char *user, const char *cgroup, const char **why)
{
	struct children *c = calloc(1, sizeof(*c));
	char self[4096] = "";
	int fd = open("/proc/self/cgroup", O_RDONLY | O_CLOEXEC);
	ssize_t len = fd < 0 ? 0 : read(fd, self, sizeof(self) - 1);

	must(c != NULL);
	if (fd >= 0)
		close(fd);
	self[len > 0 ? len : 0] = '\0';
	controllers_find(&c->controllers, cgroup, "/sys/fs/cgroup", self);
	c->launcher = launcher_open(user, &c->controllers, why);
	c->watches = output_open();
	c->weigh_us = UINT64_MAX;
	c->sweep_us = UINT64_MAX;
	if (c->launcher == NULL) {
		children_close(c);
		return NULL;
	}
	c->starts = starts_open(c->launcher);
	return c;
}

struct self_test children_self_test(struct children *c, char *cgroup, const char *data_dir)
{
	return trial_run(c->launcher, &c->controllers, cgroup, data_dir);
}

uint32_t children_can_hold(const struct children *c)
{
	return controllers_hold(&c->controllers) | HOLDS_MEMORY | HOLDS_SECRETS;
}

void children_close(struct children *c)
{
	if (c == NULL)
		return;
	starts_close(c->starts);
	while (c->first != NULL) {
		struct child *next = c->first->next;

		pump_close(&c->first->pump);
		free(c->first);
		c->first = next;
	}
	launcher_close(c->launcher);
	controllers_leave(&c->controllers);
	if (c->watches >= 0)
		close(c->watches);
	free(c);
}

/* --- starting --- */

/* Its memory is ours to see to, more than by setting the limit. */
static bool is_weighed(const struct children *c, const struct child *child)
{
	return child->memory != 0 && !(c->controllers.inside & HOLDS_MEMORY);
}

static struct child *make_child(const struct spawn *spawn)
{
	static const char *const names[NAMES] = {"WITAN_JOB=", "WITAN_STEP=", "WITAN_ATTEMPT="};
	struct child *child = calloc(1, sizeof(*child));

	must(child != NULL);
	child->token = spawn->token;
	output_begin(&child->output, spawn->out, spawn->err, spawn->max_output);
	child->bounded = is_bounded(spawn);
	child->memory = spawn->memory;
	snprintf(child->cgroup, sizeof(child->cgroup), "%s", spawn->cgroup);
	for (uint32_t i = 0; i < NAMES; i++)
		for (const char *const *entry = spawn->env; *entry != NULL; entry++)
			if (strncmp(*entry, names[i], strlen(names[i])) == 0)
				snprintf(child->name[i], NAME_ROOM, "%s", *entry);
	return child;
}

void children_spawn(struct children *c, const struct spawn *spawn, uint64_t now_us)
{
	struct child *child = make_child(spawn);
	struct spawn lasting = *spawn;

	lasting.out = child->output.path[STREAM_OUT];
	lasting.err = child->output.path[STREAM_ERR];
	starts_begin(c->starts, &lasting, child, now_us);
}

int children_look_ms(const struct children *c, uint64_t now_us)
{
	return starts_look_ms(c->starts, now_us);
}

static void begun(struct children *c, struct child *child, const struct launched *launched,
		  uint64_t now_us)
{
	child->pid = launched->pid;
	child->pump = launched->pump;
	child->began_us = now_us;
	child->output.look_us = now_us + INDEX_APART_US;
	if (is_weighed(c, child) && c->weigh_us == UINT64_MAX)
		c->weigh_us = 0;
	child->next = c->first;
	c->first = child;
}

bool children_started(struct children *c, struct event *out)
{
	struct launched launched;
	struct child *child;
	void *with;

	if (!starts_next(c->starts, out->now_us, &launched, &with))
		return false;
	child = with;
	out->kind = EVENT_SPAWNED;
	out->spawned.token = child->token;
	out->spawned.pid = launched.pid;
	out->spawned.err = launched.err;
	out->spawned.errnum = launched.errnum;
	out->spawned.why = launched.why;
	c->error = launched.error;
	out->spawned.call = c->error.text[0] ? c->error.text : NULL;
	if (launched.err == OK)
		begun(c, child, &launched, out->now_us);
	else
		free(child);
	return true;
}

/* --- ending --- */

/* Nothing of it is on the disk any more. */
static bool put_by(const struct child *child, const uint64_t size[STREAMS])
{
	const char *out = child->output.path[STREAM_OUT];
	char directory[KEEPER_TEXT_MAX];

	if (size[STREAM_OUT] + size[STREAM_ERR] > 0 || child->output.end.count > 0)
		return false;
	snprintf(directory, sizeof(directory), "%.*s", (int)(strrchr(out, '/') - out), out);
	return stock_put_unused(directory);
}

static struct child *find(struct children *c, int32_t pid)
{
	struct child *child = c->first;

	while (child != NULL && child->pid != pid)
		child = child->next;
	return child;
}

void children_kill(struct children *c, int32_t pid, int signal)
{
	const struct child *child = find(c, pid);
	struct processes all;

	if (child == NULL)
		return;
	if (signal == SIGKILL)
		cgroup_kill(child->cgroup);
	kill(-pid, signal);
	processes_init(&all);
	processes_mark(&all, pid);
	for (uint32_t i = 0; i < all.count; i++) /* the group has it already */
		if (all.at[i].marked && getpgid(all.at[i].pid) != pid)
			kill(all.at[i].pid, signal);
	processes_fini(&all);
}

enum owner { OWNER_NOBODY, OWNER_RUNS, OWNER_ENDED };

/* Whose child this process of ours is, that none of us started. */
static enum owner owner_of(struct children *c, const struct process *p)
{
	size_t len = process_environment(p->pid, c->environment, sizeof(c->environment));
	bool named = memmem(c->environment, len, "WITAN_ATTEMPT=", 14) != NULL;

	for (const struct child *child = c->first; child != NULL; child = child->next) {
		bool same = true;

		if (p->session == child->pid)
			return OWNER_RUNS;
		for (uint32_t i = 0; i < NAMES; i++)
			same = same && (child->name[i][0] == '\0' ||
					environment_has(c->environment, len, child->name[i]));
		if (same && named)
			return OWNER_RUNS;
	}
	return named ? OWNER_ENDED : OWNER_NOBODY;
}

/* When the first of those began that run. UINT64_MAX: none does; 0: one is not seen. */
static uint64_t first_began(const struct children *c, const struct processes *all)
{
	uint64_t first = UINT64_MAX;

	for (const struct child *child = c->first; child != NULL; child = child->next) {
		uint32_t i = 0;

		while (i < all->count && all->at[i].pid != child->pid)
			i++;
		if (i == all->count)
			return 0;
		first = all->at[i].began < first ? all->at[i].began : first;
	}
	return first;
}

/* Kills what ended attempts left to us; who hides even his environment, once all that run began after him. True when there was
 * any: what it leaves in turn becomes ours when it dies. */
static bool sweep(struct children *c)
{
	struct processes all;
	bool any = false;

	if (starts_look_ms(c->starts, 0) >= 0)
		return true; /* what one of them started could be taken for left behind */
	processes_init_ours(&all);
	const uint64_t first = first_began(c, &all);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct process *p = &all.at[i];

		if (p->parent != getpid() || find(c, p->pid) != NULL)
			continue;
		enum owner owner = owner_of(c, p);
		if (owner == OWNER_ENDED || (owner == OWNER_NOBODY && p->began < first))
			any = kill(p->pid, SIGKILL) == 0 || any;
	}
	processes_fini(&all);
	return any;
}

static bool has_children(void)
{
	siginfo_t info;

	return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

static void forget(struct children *c, struct child *child)
{
	struct child **at = &c->first;

	while (*at != child)
		at = &(*at)->next;
	*at = child->next;
	free(child);
	if (c->first == NULL)
		c->weigh_us = UINT64_MAX;
}

bool children_reap(struct children *c, uint64_t now_us, struct event *out)
{
	siginfo_t info = {0};
	int status;

	/* While it is not yet waited for, its number is nobody else's: only so is the group's kill safe. */
	while (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid > 0) {
		struct child *child = find(c, info.si_pid);

		if (child == NULL && starts_have(c->starts, info.si_pid))
			return false; /* that it began is told first */
		if (child != NULL) {
			kill(-child->pid, SIGKILL);
			cgroup_kill(child->cgroup);
		}
		if (waitpid(info.si_pid, &status, 0) != info.si_pid)
			return false;
		if (child == NULL) {
			info.si_pid = 0;
			continue;
		}
		uint64_t size[STREAMS] = {0};
		if (pump_close(&child->pump))
			output_end(&child->output, c->watches, size);
		out->kind = EVENT_EXITED;
		out->exited.pid = child->pid;
		out->exited.status = status;
		out->exited.out_size = size[STREAM_OUT];
		out->exited.err_size = size[STREAM_ERR];
		out->exited.starved =
			child->starved ||
			(child->memory != 0 && bounds_starved(&c->controllers, child->cgroup));
		out->exited.clean = put_by(child, size);
		out->exited.lost = child->pump.lost;
		if (child->bounded)
			bounds_clear(&c->controllers, child->cgroup);
		forget(c, child);
		if (c->sweep_us == UINT64_MAX && has_children())
			c->sweep_us = c->first == NULL ? now_us : now_us + SWEEP_US;
		return true;
	}
	return false;
}

/* What the kernel does not end as a whole when its memory is used up: version 1 of cgroups kills one process of it, and
 * without a controller nobody does. So it happens a moment later. */
static void weigh(struct children *c, uint64_t now_us)
{
	const bool held = controllers_hold(&c->controllers) & HOLDS_MEMORY;
	struct processes all = {0};
	bool any = false;

	if (!held)
		processes_init(&all);
	for (struct child *child = c->first; child != NULL; child = child->next) {
		if (!is_weighed(c, child) || child->starved)
			continue;
		any = true;
		if (held) {
			child->starved = bounds_starved(&c->controllers, child->cgroup);
		} else {
			processes_mark(&all, child->pid);
			child->starved = processes_memory(&all) > child->memory;
		}
		if (child->starved)
			children_kill(c, child->pid, SIGKILL);
	}
	processes_fini(&all);
	c->weigh_us = any ? now_us + WEIGH_US : UINT64_MAX;
}

void children_sweep(struct children *c, uint64_t now_us)
{
	if (now_us >= c->weigh_us)
		weigh(c, now_us);
	if (now_us < c->sweep_us)
		return;
	bool again = sweep(c) || (c->first == NULL && has_children());
	c->sweep_us = again ? now_us + SWEEP_US : UINT64_MAX;
}

/* --- output --- */

int children_watches(const struct children *c)
{
	return c->watches;
}

void children_woken(struct children *c, uint64_t now_us)
{
	uint8_t said[WOKEN_MAX];
	struct inotify_event one;
	ssize_t len = read(c->watches, said, sizeof(said));

	for (ssize_t at = 0; at + (ssize_t)sizeof(one) <= len;
	     at += (ssize_t)(sizeof(one) + one.len)) {
		memcpy(&one, said + at, sizeof(one));
		struct child *child = one.mask & IN_MODIFY ? c->first : NULL;

		while (child != NULL && !output_woken(&child->output, one.wd, now_us))
			child = child->next;
	}
}

/* Most are over before they cost a thread: who has written nothing is looked at after 4, 8 and 16 ms, then has one. False: later. */
static bool may_look(struct child *child, uint64_t now_us)
{
	uint64_t age_us = now_us - child->began_us;

	if (child->pump.runs ||
	    ((age_us >= BRIEF_US || !pump_is_silent(&child->pump)) && pump_run(&child->pump)))
		return true;
	child->output.look_us = now_us + age_us;
	return false;
}

bool children_wrote(struct children *c, uint64_t now_us, struct event *out)
{
	for (struct child *child = c->first; child != NULL; child = child->next) {
		if (now_us >= child->output.look_us && !may_look(child, now_us))
			continue;
		if (!output_look(&child->output, c->watches, now_us))
			continue;
		out->kind = EVENT_WROTE;
		out->exited.pid = child->pid;
		out->exited.out_size = child->output.end.last.size[STREAM_OUT];
		out->exited.err_size = child->output.end.last.size[STREAM_ERR];
		return true;
	}
	return false;
}

uint64_t children_deadline_us(const struct children *c)
{
	uint64_t least = c->weigh_us < c->sweep_us ? c->weigh_us : c->sweep_us;

	for (const struct child *child = c->first; child != NULL; child = child->next)
		if (child->output.look_us < least)
			least = child->output.look_us;
	return least;
}

static void clear_cgroups(const char *cgroup)
{
	DIR *directory = cgroup[0] == '\0' ? NULL : opendir(cgroup);
	struct dirent *entry;
	char path[KEEPER_TEXT_MAX];

	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		if (strncmp(entry->d_name, "slot-", 5) != 0)
			continue;
		int len = snprintf(path, sizeof(path), "%s/%s", cgroup, entry->d_name);
		if (len <= 0 || (size_t)len >= sizeof(path))
			continue;
		cgroup_kill(path);
		cgroup_spend(path); /* nobody knows any more whose limits it has */
	}
	if (directory != NULL)
		closedir(directory);
}

uint32_t children_clear(const char *node, const char *cgroup)
{
	static char environment[JOB_TEXT_MAX];
	char entry[NAME_ROOM];
	struct processes all;
	uint32_t killed = 0;

	clear_cgroups(cgroup);
	if (node[0] == '\0')
		return 0;
	snprintf(entry, sizeof(entry), "WITAN_NODE=%s", node);
	processes_init(&all);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct process *p = &all.at[i];
		size_t len = 0;

		if (p->pid != getpid() && p->pid != getppid())
			len = process_environment(p->pid, environment, sizeof(environment));
		if (len > 0 && environment_has(environment, len, entry))
			killed += kill(p->pid, SIGKILL) == 0;
	}
	processes_fini(&all);
	return killed;
}
