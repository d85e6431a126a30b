/* Notices when a job writes output, and when its supervisor reports the command's end or a failed
 * check. */
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "sched/worker/keeper/os/children_internal.h"

/* A child gets a pump thread at this age even if it has written nothing. */
#define PUMP_THREAD_DELAY_US UINT64_C(20000)
#define INOTIFY_READ_MAX     4096u /* bytes per read */

void child_set_polled(struct children *c, struct child *child, bool polled)
{
	if (polled && !child->polled)
		LIST_INSERT_HEAD(&c->polled, child, polled_link);
	else if (!polled && child->polled)
		LIST_REMOVE(child, polled_link);
	child->polled = polled;
}

struct supervisor_status child_read_status(const struct child *child)
{
	if (child->supervisor_status.page == NULL)
		return (struct supervisor_status){0};
	return status_reader_read(&child->supervisor_status, child->pump.pipe_fds[STREAM_OUT]);
}

static bool has_command_ended(const struct child *child)
{
	return child_read_status(child).progress == COMMAND_ENDED;
}

void child_check_command_end(struct children *c, struct child *child)
{
	if (child->command_end != COMMAND_END_AWAITED)
		return;
	const enum command_progress progress = child_read_status(child).progress;

	if (progress != COMMAND_ENDED && progress != COMMAND_UNHEALTHY)
		return;
	child->command_end = COMMAND_END_FOUND;
	LIST_INSERT_HEAD(&c->command_ends, child, command_end_link);
}

bool children_command_has_ended(struct children *c, int32_t pid)
{
	const struct child *child = children_find(c, pid);

	return child && has_command_ended(child);
}

int32_t children_next_command_end(struct children *c)
{
	struct child *child = LIST_FIRST(&c->command_ends);

	if (child == NULL)
		return 0;
	LIST_REMOVE(child, command_end_link);
	child->command_end = COMMAND_END_REPORTED;
	return child->tree.leader;
}

int children_inotify_fd(const struct children *c)
{
	return c->inotify_fd;
}

void children_read_inotify(struct children *c, uint64_t now_us)
{
	uint8_t events[INOTIFY_READ_MAX];
	struct inotify_event event;
	ssize_t len = read(c->inotify_fd, events, sizeof(events));

	for (ssize_t offset = 0; offset + (ssize_t)sizeof(event) <= len;
	     offset += (ssize_t)(sizeof(event) + event.len)) {
		struct child *child;

		memcpy(&event, events + offset, sizeof(event));
		janitor_notify(&c->janitor, event.wd, now_us);
		if (event.mask & MARKER_EVENTS) { /* or janitor_watch_unpacked() */
			launcher_client_schedule_probe(c->launcher_client,
						       now_us + MARKER_DELAY_US);
			janitor_schedule(&c->janitor, true, now_us);
		}
		if (!(event.mask & (IN_MODIFY | IN_ATTRIB)))
			continue;
		LIST_FOREACH (child, &c->running, link) {
			if (event.wd == child->supervisor_status.wd ||
			    event.wd == child->pump.mark_wd) {
				child_check_command_end(c, child);
				break;
			}
			if (output_watch_notify(&child->output, event.wd, now_us)) {
				child_set_polled(c, child, true);
				break;
			}
		}
	}
}

/* Start the child's pump thread once it has written something or outlived PUMP_THREAD_DELAY_US;
 * most jobs exit before that. Returns whether the pump runs. If not, the next check is at twice the
 * child's age (4, 8, 16 ms, ...). */
static bool start_pump_if_needed(struct child *child, uint64_t now_us)
{
	uint64_t age_us = now_us - child->started_us;

	if (child->pump.running ||
	    ((age_us >= PUMP_THREAD_DELAY_US || !output_pump_is_empty(&child->pump)) &&
	     output_pump_start(&child->pump)))
		return true;
	child->output.next_check_us = now_us + age_us;
	return false;
}

bool children_next_output(struct children *c, uint64_t now_us, struct event *out)
{
	for (struct child *child = LIST_FIRST(&c->polled), *next; child != NULL; child = next) {
		next = LIST_NEXT(child, polled_link);
		if (now_us >= child->output.next_check_us && !start_pump_if_needed(child, now_us))
			continue;
		if (!output_watch_check(&child->output, c->inotify_fd, now_us)) {
			child_set_polled(c, child, child->output.next_check_us != UINT64_MAX);
			continue;
		}
		child_schedule_output_limit(c, child);
		/* Without a watch, only the supervisor's message shows that a check has failed. */
		if (child->supervisor_status.page != NULL && child->supervisor_status.wd <= 0)
			child_check_command_end(c, child);
		out->kind = EVENT_CHILD_OUTPUT;
		out->exited.pid = child->tree.leader;
		out->exited.out_size = child->output.index.last.size[STREAM_OUT];
		out->exited.err_size = child->output.index.last.size[STREAM_ERR];
		return true;
	}
	return false;
}
