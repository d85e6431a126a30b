#include "test/bench/agent.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "cli/setup/ports.h"
#include "core/base/must.h"
#include "core/proto/identity.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/spec/submit_request.h"

#define PATIENCE_MS 30000
#define AGENTS_MAX  8u

static struct agent *started[AGENTS_MAX];
static uint32_t count;
static struct keyring ring;
static uint16_t next_port = 23081;

double now_s(void)
{
	struct timespec t;

	clock_gettime(CLOCK_BOOTTIME, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

_Noreturn void give_up(const char *format, ...)
{
	va_list with;

	fputs("bench: ", stderr);
	va_start(with, format);
	vfprintf(stderr, format, with);
	va_end(with);
	fputc('\n', stderr);
	while (count > 0)
		agent_end(started[count - 1]);
	exit(1);
}

static void write_file(const struct agent *a, const char *name, struct bytes text)
{
	char path[PATH_MAX + 32];

	snprintf(path, sizeof(path), "%s/%s", a->root, name);
	FILE *f = fopen(path, "w");
	if (f == NULL || fwrite(text.data, 1, text.len, f) != text.len || fclose(f) != 0)
		give_up("%s can not be written", path);
}

static void write_key(const struct agent *a)
{
	static bool made;
	struct buffer text;
	uint8_t secret[32];

	if (!made) {
		randombytes_buf(secret, sizeof(secret));
		must(keyring_init(&ring, "bench", secret) == OK);
		made = true;
	}
	buffer_init(&text, 4096);
	must(keyring_encode(&ring, &text) == OK);
	write_file(a, "keyring", buffer_bytes(&text));
	write_file(a, "witan.conf", BYTES("\n"));
	buffer_fini(&text);
}

void agent_start(struct agent *a, const char *witan, const char *root, bool founder,
		 const char *const *args)
{
	char data[PATH_MAX + 16], config[PATH_MAX + 32], log[PATH_MAX + 32], port[40];
	const char *argv[AGENT_ARGS_MAX + 8] = {
		witan, "scheduler", data, config, log, port, "--private_ip_selector=127.0.0.1/32"};
	size_t n = 7;

	must(count < AGENTS_MAX);
	if (mkdir(root, 0700) != 0 || realpath(root, a->root) == NULL)
		give_up("%s: %s", root, strerror(errno));
	write_key(a);
	if (founder)
		write_file(a, "founder", BYTES("\n"));
	snprintf(data, sizeof(data), "--data_dir=%s", a->root);
	snprintf(config, sizeof(config), "--config=%s/witan.conf", a->root);
	snprintf(log, sizeof(log), "--log=file:%s/log", a->root);
	a->port = ports_find_free(next_port); /* the one before may not listen yet */
	next_port = (uint16_t)(a->port + 1);
	snprintf(port, sizeof(port), "--private_port=%u", a->port);
	for (size_t i = 0; args[i] != NULL; i++) {
		must(n + 1 < sizeof(argv) / sizeof(*argv));
		argv[n++] = args[i];
	}
	started[count++] = a;
	a->pid = fork();
	if (a->pid != 0)
		return;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	execv(witan, (char *const *)argv);
	_exit(127);
}

void agent_end(struct agent *a)
{
	uint32_t i = 0;

	while (i < count && started[i] != a)
		i++;
	if (i == count)
		return;
	started[i] = started[--count];
	if (kill(a->pid, SIGKILL) == 0)
		waitpid(a->pid, NULL, 0);
}

void agent_connect(const struct agent *a, struct client *c)
{
	static struct config config;
	char why[CONFIG_ERROR_MAX], path[PATH_MAX + 16];
	double until = now_s() + PATIENCE_MS / 1e3;

	config_init(&config);
	snprintf(path, sizeof(path), "%s/socket", a->root);
	if (config_set(&config, "socket", path, ORIGIN_FLAG, why) != OK)
		give_up("%s", why);
	while (client_open(c, &config) != 0) {
		if (now_s() > until)
			give_up("the scheduler does not answer: see %s/log", a->root);
		usleep(20000);
	}
}

double agent_memory(const struct agent *a, const char *what)
{
	char path[64], line[128];
	unsigned long kib = 0;

	snprintf(path, sizeof(path), "/proc/%d/smaps_rollup", (int)a->pid);
	FILE *f = fopen(path, "r");
	while (f != NULL && fgets(line, sizeof(line), f) != NULL)
		if (strncmp(line, what, strlen(what)) == 0)
			kib = strtoul(line + strlen(what), NULL, 10);
	if (f != NULL)
		fclose(f);
	return (double)kib / 1024;
}

/* Of all threads that live. */
static double cpu_of(long pid)
{
	char path[64], one[PATH_MAX];
	const struct dirent *entry;
	double sum = 0;

	snprintf(path, sizeof(path), "/proc/%ld/task", pid);
	DIR *threads = opendir(path);
	while (threads != NULL && (entry = readdir(threads)) != NULL) {
		unsigned long long ns = 0;

		snprintf(one, sizeof(one), "%s/%s/schedstat", path, entry->d_name);
		FILE *f = entry->d_name[0] == '.' ? NULL : fopen(one, "r");
		if (f != NULL && fscanf(f, "%llu", &ns) == 1)
			sum += (double)ns / 1e3;
		if (f != NULL)
			fclose(f);
	}
	if (threads != NULL)
		closedir(threads);
	return sum;
}

void agent_cpu(const struct agent *a, double *agent, double *keeper)
{
	char path[PATH_MAX + 32];
	long pid = 0;

	snprintf(path, sizeof(path), "%s/keeper.sock.pid", a->root);
	FILE *f = fopen(path, "r");
	if (f == NULL || fscanf(f, "%ld", &pid) != 1)
		give_up("%s: no keeper", path);
	fclose(f);
	*agent = cpu_of(a->pid);
	*keeper = cpu_of(pid);
}

void submit_pack(const char *const *argv, uint32_t words, const char *key, bool noop,
		 struct buffer *out)
{
	struct submit_request s = {.spec.noop = noop};
	struct buffer command;

	snprintf(s.key, sizeof(s.key), "%s", key);
	buffer_init(&command, JOB_TEXT_MAX);
	must(string_array_encode(argv, words, &command) == OK);
	s.spec.command = buffer_bytes(&command);
	buffer_clear(out);
	must(submit_request_encode(&s, out) == OK);
	buffer_fini(&command);
}

void await_director(struct client *c, struct bytes submit)
{
	double until = now_s() + PATIENCE_MS / 1e3;
	struct bytes body;

	while (client_call(c, RPC_SUBMIT, id_none, submit, PATIENCE_MS, &body) != 0) {
		if (now_s() > until)
			give_up("no director: %s", c->error);
		usleep(20000);
	}
}
