/* A spool of its own, and a launcher that starts children there, for tests of what a child begins with. */
#pragma once

#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "sched/worker/spawn/exec.h"

struct place {
	char root[64];
	char directory[128], out[128], err[128];
	struct cgroup_controllers controllers;
	struct launcher *launcher;
};

static void place_open(struct place *p)
{
	const char *why;

	snprintf(p->root, sizeof(p->root), "/tmp/witan-launch-XXXXXX");
	must(mkdtemp(p->root) != NULL);
	snprintf(p->directory, sizeof(p->directory), "%s/spool/home", p->root);
	snprintf(p->out, sizeof(p->out), "%s/spool/attempt/out", p->root);
	snprintf(p->err, sizeof(p->err), "%s/spool/attempt/err", p->root);
	p->launcher = launcher_open("", &p->controllers, &why);
	must(p->launcher != NULL);
}

static void place_close(struct place *p)
{
	char command[128];

	launcher_close(p->launcher);
	snprintf(command, sizeof(command), "rm -rf %s", p->root);
	must(system(command) == 0);
}

/* A child there, that may begin whenever. */
static struct spawn_request place_spawn(const struct place *p, const char *const *argv)
{
	static const char *const env[] = {NULL};

	return (struct spawn_request){.argv = argv,
				      .env = env,
				      .directory = p->directory,
				      .user = "",
				      .stdout_path = p->out,
				      .stderr_path = p->err,
				      .cgroup = "",
				      .start_deadline_us = UINT64_MAX,
				      .create_workdir = true};
}
