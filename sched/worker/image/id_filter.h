/* System call filters for the ids that a container lacks. They apply to this process and its
 * descendants, and set errno on failure. */
#pragma once

#include "sched/worker/image/user.h"

/* Make chown to an id from `id_count` on succeed without effect. It would fail, and with it tar,
 * cp -a and dpkg. With a count of 1, every chown and setgroups is ignored. */
bool id_filter_ignore_chown(uint32_t id_count, bool ignores_tty_group);
/* For a container whose only user is `user`. Returns a descriptor that is readable
 * while a switch to another id waits for id_filter_explain_switch(), or -1. */
int id_filter_watch_switches(const struct image_user *user);
/* Let the waiting call go on, and report the first one. */
void id_filter_explain_switch(int fd);
