/* Applies shortage_rule.h when the worker's memory runs out, just before the kernel would act.
 *
 * Whenever the free memory has changed by a step, the keeper takes a mark: it notes that amount and
 * every job's memory. Loss and growth count from one of the last two marks.
 *
 * Jobs can grow too fast for all this. So while they explain a loss, the growing ones are made the kernel's
 * first choice, as is any job that has started beside a reservation (`yields_memory`). */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/shared/proto/exec/exec_options.h"
#include "sched/worker/keeper/os/children_internal.h"
#include "sched/worker/keeper/shortage_rule.h"
#include "sched/worker/os/cgroup.h"

/* The next check comes before jobs that grow at this speed could reach the margin. */
#define BYTES_PER_US    4000u
#define INTERVAL_MIN_US UINT64_C(10000)
#define INTERVAL_MAX_US SECOND_US
#define MEASURE_WAIT_US UINT64_C(100000)
#define STEP_DIVISOR    4u /* of the free memory; a step is at least the margin */
#define RETRY_DIVISOR   8u /* of the margin; after such a loss, the keeper decides again */
#define NEARLY_DIVISOR  4u
#define PREFERENCE_US   (2 * SECOND_US)  /* a job that has not grown for so long is steady again */
#define REPORT_US       UINT64_C(100000) /* for a Slurm job to say why it is stopped */
#define SHORT_JOB_US    UINT64_C(20000)  /* it can leave little, and should not pay for a check */
#define RESCAN_US       (10 * SECOND_US) /* a cgroup's limit can change */

/* A `pid` of 0 means the keeper. */
static void read_cgroups(const struct memory_watch *watch, pid_t pid, struct outer_cgroups *out)
{
	char path[32] = "/proc/self/cgroup";

	if (pid != 0)
		snprintf(path, sizeof(path), "/proc/%d/cgroup", pid);
	char *proc_cgroup = read_file_text(path);

	outer_cgroups_find(out, "/sys/fs/cgroup", proc_cgroup, watch->slots_dir);
	free(proc_cgroup);
}

static void find_cgroups(struct memory_watch *watch, uint64_t now_us)
{
	if (now_us < watch->next_scan_us)
		return;
	read_cgroups(watch, 0, &watch->cgroups);
	watch->next_scan_us = now_us + RESCAN_US;
}

static void count_kills(struct kill_counter *counter, uint64_t now_us)
{
	uint64_t count = memory_count_own_oom_kills(counter->cgroup);
	const bool is_of_machine = count == OOM_KILLS_UNKNOWN;
	const bool is_comparable =
		counter->counted_us != 0 && is_of_machine == counter->is_of_machine;
	const bool is_continuous = now_us < counter->counted_us + 2 * INTERVAL_MAX_US;

	if (is_of_machine)
		count = memory_count_oom_kills();
	if (is_comparable && count > counter->count)
		counter->kill_us = is_continuous ? now_us : counter->counted_us;
	counter->count = count;
	counter->is_of_machine = is_of_machine;
	counter->counted_us = now_us;
}

static struct kill_counter *kill_counter_of(struct memory_watch *watch, const struct child *child)
{
	return child->tree.supervisor != 0 ? &watch->launcher_kills : &watch->keeper_kills;
}

/* A job without a memory cgroup of its own stays in that of its parent: the keeper, or witan-launcher. */
static void count_inherited_kills(struct children *c, uint64_t now_us)
{
	const struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		struct kill_counter *counter = kill_counter_of(&c->memory, child);
		struct outer_cgroups cgroups;

		if (now_us >= counter->next_scan_us) {
			read_cgroups(&c->memory, child->tree.supervisor, &cgroups);
			if (strcmp(counter->cgroup, cgroups.own) != 0)
				counter->counted_us = 0;
			memcpy(counter->cgroup, cgroups.own, sizeof(counter->cgroup));
			counter->next_scan_us = now_us + RESCAN_US;
		}
		if (now_us >= counter->counted_us + INTERVAL_MAX_US / 2 || counter->counted_us == 0)
			count_kills(counter, now_us);
	}
}

/* A job that has been killed gives its memory back soon. */
static bool awaits_memory(const struct children *c, uint64_t now_us)
{
	const struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		if (child->is_short_of_memory && now_us < c->memory.eviction_us + INTERVAL_MAX_US)
			return true;
	}
	return false;
}

static struct memory_headroom read_headroom(const struct memory_watch *watch)
{
	char meminfo[1024];

	(void)read_file_string("/proc/meminfo", meminfo, sizeof(meminfo));
	return memory_headroom_read(&watch->cgroups, meminfo);
}

/* --- The rule's input --- */

struct evidence {
	struct shortage shortage;
	struct shortage_job *jobs;
	struct child **children;
	uint32_t count;
	uint64_t held; /* by those jobs */
};

/* The latest mark with a margin more than is free now; otherwise the one with the most. */
static enum memory_mark choose_mark(const struct memory_watch *watch,
				    struct memory_headroom headroom)
{
	const uint64_t latest = watch->marked_free[MARK_LATEST];

	if (latest >= headroom.bytes + headroom.margin ||
	    latest >= watch->marked_free[MARK_EARLIER])
		return MARK_LATEST;
	return MARK_EARLIER;
}

static void evidence_init(struct evidence *e, struct children *c, struct memory_headroom headroom)
{
	const enum memory_mark mark = choose_mark(&c->memory, headroom);
	const uint32_t capacity = children_list_trees(c) + 1;
	struct child *child;

	*e = (struct evidence){.jobs = must_calloc(capacity, sizeof(struct shortage_job)),
			       .children = must_calloc(capacity, sizeof(struct child *))};
	LIST_FOREACH (child, &c->running, link) {
		if (child->oom_killed || child->is_short_of_memory || child->is_packer ||
		    child->command_end != COMMAND_END_AWAITED)
			continue;
		const uint64_t held = usage_sampler_memory(c->sampler, child->probe);

		e->held += held;
		e->children[e->count] = child;
		e->jobs[e->count++] = (struct shortage_job){
			.held = held,
			.growth = memory_subtract(held, child->marked_memory[mark]),
			.runs_once = child->runs_once};
	}
	/* The jobs' small changes do not explain a shortage that has come about otherwise. */
	const uint64_t marked_free = c->memory.marked_free[mark];
	const uint64_t least_loss = min_u64(marked_free, headroom.margin) / 2;

	e->shortage = (struct shortage){
		.lost = max_u64(memory_subtract(marked_free, headroom.bytes), least_loss),
		.margin = headroom.margin,
		.held_by_others = memory_subtract(headroom.limit, headroom.bytes + e->held),
		.harms_worker = c->memory.cgroups.kills_all};
	for (uint32_t i = 0; i < e->count; i++)
		e->jobs[i].is_reserved = shortage_honours(
			e->children[i]->memory_limit, headroom.limit, e->shortage.held_by_others);
}

static void evidence_fini(struct evidence *e)
{
	free(e->jobs);
	free(e->children);
}

/* The kernel would kill the largest process, or one that is nearly as large by now. Beside a job whose
 * memory is in files, that may be the keeper or the agent that has started it. */
static void find_exposed(struct evidence *e, struct children *c, uint64_t limit)
{
	const uint32_t tree_count = children_list_trees(c);
	const uint64_t of_worker = max_u64(process_oom_badness(getpid(), limit),
					   process_oom_badness(getppid(), limit));
	struct procfs_snapshot processes;
	uint64_t worst = of_worker;

	for (uint32_t i = 0; i < e->count; i++)
		e->children[i]->oom_badness = 0;
	process_trees_sample(c->trees, tree_count, &processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		struct child *child = processes.items[i].mark;

		if (child == NULL)
			continue;
		const uint64_t badness = process_oom_badness(processes.items[i].pid, limit);

		child->oom_badness = max_u64(child->oom_badness, badness);
		worst = max_u64(worst, badness);
	}
	procfs_snapshot_fini(&processes);
	const uint64_t nearly_worst = worst - worst / NEARLY_DIVISOR;

	for (uint32_t i = 0; i < e->count; i++)
		e->jobs[i].is_exposed = e->children[i]->oom_badness >= nearly_worst;
	e->shortage.harms_worker |= of_worker >= nearly_worst;
}

/* --- Steering the kernel --- */

static void stop_job(struct children *c, struct child *child, bool fails, uint64_t now_us)
{
	child->is_short_of_memory = true;
	child->oom_killed = fails;
	c->memory.eviction_us = now_us;
	c->memory.has_stopped_job = true;
	if (child->has_exited)
		return;
	if (child->reports_shortage && !c->memory.cgroups.kills_all) {
		child_warn_of_oom(child);
		child->oom_kill_us = now_us + REPORT_US;
	} else {
		children_kill(c, child->tree.leader, SIGKILL);
	}
}

static void kill_warned_jobs(struct children *c, uint64_t now_us)
{
	struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		if (!child->reports_shortage || child->oom_kill_us == 0 ||
		    now_us < child->oom_kill_us)
			continue;
		child->oom_kill_us = 0;
		children_kill(c, child->tree.leader, SIGKILL);
	}
}

/* In the job's own memory cgroup, or else in the one that it shares; possibly OOM_KILLS_UNKNOWN. */
static uint64_t read_job_kills(struct children *c, const struct child *child)
{
	char cgroup[KEEPER_TEXT_MAX] = "";

	if (!c->memory.slots_have_controller)
		return memory_count_own_oom_kills(kill_counter_of(&c->memory, child)->cgroup);
	(void)resource_limits_find_cgroup(&c->controllers, CONTROLLER_MEMORY, child->tree.cgroup,
					  cgroup);
	return memory_count_own_oom_kills(cgroup);
}

/* Returns the number of kills since the last call that may have hit this job. */
static uint64_t check_for_kills(struct children *c, struct child *child)
{
	struct oom_preference *preference = &child->oom_preference;
	const bool was_gone = process_was_killed(preference->largest_pid);
	const uint64_t kills = read_job_kills(c, child);

	if (kills == OOM_KILLS_UNKNOWN || kills <= preference->seen_kills) {
		/* The kernel counts a kill before it sends the signal, so this was none. */
		if (was_gone)
			preference->largest_pid = child->tree.leader;
		return 0;
	}
	const uint64_t new_kills = kills - preference->seen_kills;

	preference->seen_kills = kills;
	preference->has_new_kill = true;
	preference->has_lost_largest = process_was_killed(preference->largest_pid);
	return new_kills;
}

/* Whether the slots' cgroups may have counted a kill since the last call. This spares reading them all. */
static bool slots_may_have_kills(struct memory_watch *watch, uint64_t now_us)
{
	if (!watch->slots_have_controller)
		return false;
	const uint64_t earlier = watch->machine_kills;

	watch->machine_kills = memory_count_oom_kills();
	if (watch->machine_kills != earlier)
		watch->machine_kill_us = now_us;
	return watch->machine_kills != earlier;
}

/* Its cgroup is its own, and has no limit at which the kernel would end the job itself. */
static bool counts_every_kill(const struct children *c, const struct child *child)
{
	return c->memory.slots_have_controller && child->memory_limit == 0 && !child->is_packer;
}

/* The kernel kills one process. A job must not go on without that one, or a pipeline would succeed with
 * part of its data. A job's own cgroup shows such a kill.
 *
 * Where jobs share a cgroup, only those whose scores we have raised are known to be at risk. The victim is
 * the largest process of such a job. If those processes do not account for the kills, all such jobs are stopped. */
static void stop_kernel_victims(struct children *c, uint64_t now_us)
{
	const bool checks_all = slots_may_have_kills(&c->memory, now_us);
	uint64_t kills = 0, victim_count = 0;
	struct child *child;

	if (!c->memory.has_raised_scores && !checks_all)
		return;
	LIST_FOREACH (child, &c->running, link) {
		const bool is_at_risk = child_has_raised_score(child) ||
					(checks_all && counts_every_kill(c, child));

		child->oom_preference.has_new_kill = child->oom_preference.has_lost_largest = false;
		if (!is_at_risk || child->was_killed || child->is_short_of_memory)
			continue;
		kills = max_u64(kills, check_for_kills(c, child));
		victim_count += child->oom_preference.has_lost_largest;
	}
	const bool stops_all = c->memory.slots_have_controller || victim_count < kills;

	LIST_FOREACH (child, &c->running, link) {
		const struct oom_preference *preference = &child->oom_preference;

		if (preference->has_new_kill && (preference->has_lost_largest || stops_all))
			stop_job(c, child, child->explains_shortage, now_us);
	}
}

/* A job's score is raised only if a kill of one of its processes would be noticed. In a shared cgroup,
 * another's kill can stop it too, so there it must be one that is then queued again. */
static void prefer_job(struct children *c, struct child *child, uint64_t now_us)
{
	struct oom_preference *preference = &child->oom_preference;

	if (child->runs_once && !c->memory.slots_have_controller)
		return;
	if (!child_has_raised_score(child)) {
		const uint64_t kills = read_job_kills(c, child);

		if (kills == OOM_KILLS_UNKNOWN)
			return;
		if (!counts_every_kill(c, child))
			preference->seen_kills = kills;
	}
	preference->until_us = now_us + PREFERENCE_US;
	c->memory.has_raised_scores = true;
}

/* The sampler's figures are too late on a busy machine, so this goes by the kernel's counters. */
static void prefer_growers(struct children *c, struct memory_headroom headroom, uint64_t now_us)
{
	struct evidence e;

	evidence_init(&e, c, headroom);
	bool *is_preferred = must_calloc(e.count + 1, sizeof(bool));
	uint64_t held = 0;

	for (uint32_t i = 0; i < e.count; i++) {
		const struct oom_preference *preference = &e.children[i]->oom_preference;

		e.jobs[i].held = max_u64(e.jobs[i].held, preference->mapped);
		e.jobs[i].growth = memory_subtract(preference->mapped, preference->earlier_mapped);
		held += e.jobs[i].held;
	}
	e.shortage.lost = c->memory.counted_free - headroom.bytes;
	e.shortage.held_by_others = memory_subtract(headroom.limit, headroom.bytes + held);
	const bool has_any = shortage_prefer_growers(&e.shortage, e.jobs, e.count, is_preferred);

	for (uint32_t i = 0; has_any && i < e.count; i++) {
		if (is_preferred[i])
			prefer_job(c, e.children[i], now_us);
		else if (e.jobs[i].runs_once)
			e.children[i]->oom_preference.until_us = 0;
	}
	free(is_preferred);
	evidence_fini(&e);
}

static void apply_preferences(struct children *c, uint64_t now_us)
{
	struct child *child;

	children_update_oom_scores(c, now_us);
	stop_kernel_victims(c, now_us); /* a restored job may have been hit until now */
	c->memory.has_raised_scores = false;
	LIST_FOREACH (child, &c->running, link) {
		if (now_us >= child->oom_preference.until_us)
			child->oom_preference.largest_pid = 0;
		c->memory.has_raised_scores |= child_has_raised_score(child);
	}
}

/* Growth counts from the previous reading of the counters. They are read only while memory could run out
 * within a second. */
static void steer_kernel(struct children *c, struct memory_headroom headroom, uint64_t now_us)
{
	struct memory_watch *watch = &c->memory;
	const uint64_t step = headroom.margin / 2;
	const bool is_near = headroom.bytes <= BYTES_PER_US * INTERVAL_MAX_US;
	const bool has_fallen = headroom.bytes + step <= watch->counted_free;
	const bool has_risen = headroom.bytes >= watch->counted_free + step;

	if (!has_fallen && !has_risen && now_us < watch->counted_us + INTERVAL_MAX_US)
		return;
	if (is_near)
		children_count_mapped_memory(c);
	if (is_near && has_fallen)
		prefer_growers(c, headroom, now_us);
	if (watch->has_raised_scores)
		apply_preferences(c, now_us);
	watch->counted_free = is_near ? headroom.bytes : 0;
	watch->counted_us = now_us;
}

/* --- Marks and decisions --- */

/* A job that the kernel has killed can no longer be measured, so the verdict is prepared while memory
 * is falling. Only what the jobs hold by then is taken to be theirs. */
static void note_cause(struct children *c, struct memory_headroom headroom)
{
	struct evidence e;

	evidence_init(&e, c, headroom);
	e.shortage.held_by_others += headroom.bytes;
	for (uint32_t i = 0; i < e.count; i++) {
		struct child *child = e.children[i];

		/* A dying job seems to hold nothing before its memory is free. */
		if (!child->explains_shortage || headroom.bytes > headroom.margin)
			child->explains_shortage =
				shortage_is_from_job(&e.shortage, e.jobs, e.count, i);
	}
	evidence_fini(&e);
}

/* Returns the headroom as of these measurements. */
static struct memory_headroom measure_jobs(struct children *c, enum memory_walk walk,
					   uint64_t now_us)
{
	struct memory_watch *watch = &c->memory;

	(void)usage_sampler_refresh(c->sampler, walk, MEASURE_WAIT_US);
	const struct memory_headroom headroom = read_headroom(watch);

	stop_kernel_victims(c, now_us); /* before their verdicts are replaced */
	if (headroom.bytes < watch->measured_free)
		note_cause(c, headroom);
	watch->measured_free = headroom.bytes;
	return headroom;
}

static void take_mark(struct children *c, bool forgets_earlier, uint64_t now_us)
{
	struct memory_watch *watch = &c->memory;
	const struct memory_headroom headroom = measure_jobs(c, WALK_FOR_SHARED, now_us);
	struct child *child;

	watch->marked_free[MARK_EARLIER] = forgets_earlier ? 0 : watch->marked_free[MARK_LATEST];
	watch->marked_free[MARK_LATEST] = headroom.bytes;
	LIST_FOREACH (child, &c->running, link) {
		child->marked_memory[MARK_EARLIER] = child->marked_memory[MARK_LATEST];
		child->marked_memory[MARK_LATEST] = usage_sampler_memory(c->sampler, child->probe);
	}
}

static bool is_mark_due(const struct memory_watch *watch, struct memory_headroom headroom)
{
	const uint64_t marked = watch->marked_free[MARK_LATEST];
	const uint64_t step = max_u64(marked / STEP_DIVISOR, headroom.margin);

	return headroom.bytes + step <= marked || headroom.bytes >= marked + step;
}

static void observe_stall(struct memory_watch *watch, struct memory_headroom headroom,
			  uint64_t held, uint64_t now_us)
{
	const struct memory_stall_sample sample = {
		.free = headroom.bytes,
		.margin = headroom.margin,
		.held = held,
		.major_faults = memory_count_major_faults(&watch->cgroups, headroom.limit)};

	memory_stall_observe(&watch->stall, sample, now_us);
}

static void apply_rule(struct children *c, enum memory_walk walk, uint64_t now_us)
{
	const struct memory_headroom headroom = measure_jobs(c, walk, now_us);
	struct evidence e;

	if (headroom.bytes > headroom.margin || c->memory.has_stopped_job)
		return;
	evidence_init(&e, c, headroom);
	find_exposed(&e, c, headroom.limit);
	if (walk == WALK_ALWAYS) {
		observe_stall(&c->memory, headroom, e.held, now_us);
		e.shortage.stalls_worker = c->memory.stall.is_stalled;
	}
	struct shortage_decision decision = shortage_decide(&e.shortage, e.jobs, e.count);

	/* A full measurement may show that one job is the cause. */
	if (decision.action == SHORTAGE_REQUEUE && walk != WALK_ALWAYS)
		decision.action = SHORTAGE_WAIT;
	if (decision.action != SHORTAGE_WAIT)
		stop_job(c, e.children[decision.job], decision.action == SHORTAGE_FAIL, now_us);
	evidence_fini(&e);
}

static void handle_headroom(struct children *c, struct memory_headroom headroom, uint64_t now_us)
{
	struct memory_watch *watch = &c->memory;
	const bool has_run_out = headroom.bytes <= headroom.margin;
	const bool has_fallen =
		headroom.bytes + headroom.margin / RETRY_DIVISOR <= watch->measured_free;

	if (watch->has_stopped_job) {
		watch->has_stopped_job = false;
		take_mark(c, true, now_us); /* one loss stops one job */
	} else if (has_run_out &&
		   (!watch->is_short || has_fallen || now_us >= watch->next_decision_us)) {
		/* The slower measurement must not delay a decision that is clear without it. */
		apply_rule(c, WALK_FOR_SHARED, now_us);
		if (!watch->has_stopped_job)
			apply_rule(c, WALK_ALWAYS, now_us);
		watch->next_decision_us = now_us + INTERVAL_MAX_US;
	} else if (!has_run_out && is_mark_due(watch, headroom)) {
		take_mark(c, false, now_us);
	}
	watch->is_short = has_run_out && !watch->has_stopped_job;
	if (!watch->is_short)
		watch->stall = (struct memory_stall){0};
}

void children_check_shortage(struct children *c, uint64_t now_us)
{
	struct memory_watch *watch = &c->memory;

	if (now_us < children_shortage_due_us(c))
		return;
	kill_warned_jobs(c, now_us);
	find_cgroups(watch, now_us);
	if (!watch->slots_have_controller)
		count_inherited_kills(c, now_us);
	stop_kernel_victims(c, now_us);
	const struct memory_headroom headroom = read_headroom(watch);
	const uint64_t spare = memory_subtract(headroom.bytes, headroom.margin);

	steer_kernel(c, headroom, now_us);
	if (!awaits_memory(c, now_us))
		handle_headroom(c, headroom, now_us);
	c->disks.status.is_short_of_memory = watch->is_short;
	watch->next_check_us =
		now_us + min_u64(max_u64(spare / BYTES_PER_US, INTERVAL_MIN_US), INTERVAL_MAX_US);
}

uint64_t children_shortage_due_us(const struct children *c)
{
	if (!LIST_EMPTY(&c->running))
		return c->memory.next_check_us;
	return c->memory.is_short ? c->memory.next_check_us + INTERVAL_MAX_US : UINT64_MAX;
}

/* --- Kills by the kernel --- */

static bool shows_sigkill(int status)
{
	return WIFSIGNALED(status) ? WTERMSIG(status) == SIGKILL
				   : WEXITSTATUS(status) == 128 + SIGKILL;
}

/* A keeper that is short of memory is slow, and can take any job for a short one. */
static bool is_too_short_for_a_kill(const struct children *c, const struct child *child,
				    uint64_t now_us)
{
	return now_us < child->started_us + SHORT_JOB_US && !c->memory.is_short &&
	       (c->memory.machine_kill_us == 0 ||
		now_us >= c->memory.machine_kill_us + 2 * INTERVAL_MAX_US);
}

/* For a job that has succeeded. A kill at a limit that it has set for its own children does not count. */
static bool has_lost_process(struct children *c, const struct child *child, uint64_t now_us)
{
	if (!c->memory.slots_have_controller || is_too_short_for_a_kill(c, child, now_us))
		return false;
	const uint64_t kills = read_job_kills(c, child);

	return kills != OOM_KILLS_UNKNOWN && kills > 0;
}

/* Unless the job has a cgroup of its own, only the time of a kill can tell. */
static bool was_killed_by_kernel(struct children *c, const struct child *child, int status,
				 uint64_t now_us)
{
	struct kill_counter *counter = kill_counter_of(&c->memory, child);

	if (child->was_killed)
		return false;
	if (status == 0)
		return has_lost_process(c, child, now_us);
	if (c->memory.slots_have_controller)
		return resource_limits_oom_killed(&c->controllers, child->tree.cgroup);
	if (!shows_sigkill(status))
		return false;
	count_kills(counter, now_us);
	if (counter->kill_us < child->started_us || now_us >= counter->kill_us + INTERVAL_MAX_US)
		return false;
	/* The machine's count includes the kills at the limits of unrelated cgroups. */
	return !counter->is_of_machine || child->explains_shortage;
}

void child_find_memory_cause(struct children *c, struct child *child, int status, uint64_t now_us)
{
	const char *cgroup = child->tree.cgroup;
	const bool has_kernel_limit = child->memory_limit != 0 &&
				      (controllers_capabilities(&c->controllers) & EXEC_CAP_MEMORY);

	child->has_exited = true;
	if (child_has_raised_score(child))
		stop_kernel_victims(c, now_us);
	if (child->is_short_of_memory)
		return;
	if (has_kernel_limit && resource_limits_oom_killed(&c->controllers, cgroup)) {
		child->is_short_of_memory =
			!resource_limits_reached_memory(&c->controllers, cgroup);
		child->oom_killed = !child->is_short_of_memory || child->explains_shortage;
	} else if (!has_kernel_limit && !child->oom_killed &&
		   was_killed_by_kernel(c, child, status, now_us)) {
		child->oom_killed = child->explains_shortage;
		child->is_short_of_memory = true;
	}
}

/* The slot's next job must not be charged with this one's shared memory or kills. */
void child_retire_used_cgroup(const struct children *c, const struct child *child, uint64_t now_us)
{
	const char *cgroup = child->tree.cgroup;
	const bool is_short = is_too_short_for_a_kill(c, child, now_us);

	if (!c->memory.slots_have_controller || (is_short && !child->is_short_of_memory))
		return;
	if (cgroup_memory_shared(cgroup) > 0 || resource_limits_oom_killed(&c->controllers, cgroup))
		cgroup_mark_stale(cgroup);
}
