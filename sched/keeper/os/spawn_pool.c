#include "sched/keeper/os/spawn_pool.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

#define THREADS_USUAL  4u
#define THREADS_MAX    64u             /* so many may hang */
#define HANGS_US       UINT64_C(50000) /* who takes so long may take for ever */
#define LOOK_MS        2
#define LOOK_UP_MAX_US UINT64_C(5000000) /* then its user can not be had here */
#define STACK                                                                                      \
	(256u << 10) /* a child uses it, too, until it has called exec; and who looks up users */

/* One that is to begin. */
struct start {
	struct start *next;
	struct spawn spawn;
	void *with;
	struct launched result;
	char text[]; /* of `spawn`, behind its two lists */
};

struct line {
	struct start *first, **last;
};

struct thread {
	pthread_t id;
	sem_t go;
	struct plan *plan;
	struct start *one; /* what it is at; NULL: nothing, or it is to end */
	bool looks_up;     /* his user, before anything else; then it does not touch `one` */
	bool astray;       /* nobody waits for that any more */
	uint64_t since_us; /* it looks up */
	atomic_bool over;  /* it has its result */
};

struct starts {
	struct launcher *launcher;
	struct thread at[THREADS_MAX];
	uint32_t threads;
	struct line waiting, failed; /* the latter before there was a child */
	uint32_t count;              /* under way */
	uint64_t moved_us;           /* when one last began, or was over */
};

static void put(struct line *l, struct start *one)
{
	one->next = NULL;
	*l->last = one;
	l->last = &one->next;
}

static struct start *take(struct line *l)
{
	struct start *one = l->first;

	if (one == NULL)
		return NULL;
	l->first = one->next;
	if (l->first == NULL)
		l->last = &l->first;
	return one;
}

/* --- a copy of what is asked for --- */

static size_t size_of(const char *const *list, size_t *count)
{
	size_t size = 0;

	for (*count = 0; list[*count] != NULL; ++*count)
		size += strlen(list[*count]) + 1;
	return size;
}

static char *copy(const char *text, char **at)
{
	size_t size = strlen(text) + 1;
	char *to = memcpy(*at, text, size);

	*at += size;
	return to;
}

static const char *const *copy_list(const char *const *list, size_t count, const char **to,
				    char **at)
{
	for (size_t i = 0; i < count; i++)
		to[i] = copy(list[i], at);
	to[count] = NULL;
	return to;
}

static struct start *copy_of(const struct spawn *s)
{
	size_t arguments, entries;
	size_t size = size_of(s->argv, &arguments) + size_of(s->env, &entries) +
		      strlen(s->directory) + strlen(s->user) + strlen(s->cgroup) + 3 +
		      s->secrets.len;
	size_t lists = (arguments + entries + 2) * sizeof(char *);
	struct start *one = malloc(sizeof(*one) + lists + size);

	must(one != NULL);
	const char **list = (const char **)(void *)one->text;
	char *at = one->text + lists;
	one->spawn = *s;
	one->spawn.argv = copy_list(s->argv, arguments, list, &at);
	one->spawn.env = copy_list(s->env, entries, list + arguments + 1, &at);
	one->spawn.directory = copy(s->directory, &at);
	one->spawn.user = copy(s->user, &at);
	one->spawn.cgroup = copy(s->cgroup, &at);
	if (s->secrets.len > 0)
		one->spawn.secrets =
			bytes_of(memcpy(at, s->secrets.at, s->secrets.len), s->secrets.len);
	return one;
}

/* --- threads --- */

static void go(struct thread *t)
{
	int err = sem_post(&t->go);

	must(err == 0);
}

static void *stand(void *self)
{
	struct thread *t = self;

	for (;;) {
		while (sem_wait(&t->go) != 0)
			must(errno == EINTR);
		if (t->looks_up)
			launch_look_up(t->plan);
		else if (t->one != NULL)
			t->one->result = launch(t->plan);
		else
			return NULL;
		atomic_store_explicit(&t->over, true, memory_order_release);
	}
}

/* NULL: not now, for lack of something. */
static struct thread *begin_thread(struct starts *s)
{
	struct thread *t = &s->at[s->threads];
	pthread_attr_t small;

	if (t->plan == NULL) {
		t->plan = plan_open();
		sem_init(&t->go, 0, 0);
	}
	pthread_attr_init(&small);
	(void)pthread_attr_setstacksize(&small, STACK);
	bool begun = pthread_create(&t->id, &small, stand, t) == 0;
	pthread_attr_destroy(&small);
	s->threads += begun;
	return begun ? t : NULL;
}

static struct thread *find_thread(struct starts *s, uint64_t now_us)
{
	for (uint32_t i = 0; i < s->threads; i++)
		if (s->at[i].one == NULL && !s->at[i].astray)
			return &s->at[i];
	if (s->threads < THREADS_USUAL ||
	    (s->threads < THREADS_MAX && now_us >= s->moved_us + HANGS_US))
		return begin_thread(s);
	return NULL;
}

/* He was asked for, and nobody answers yet; and some threads are for those who need not be asked for. */
static bool is_in_vain(const struct starts *s, const char *user)
{
	uint32_t busy = 0;

	for (uint32_t i = 0; i < s->threads; i++) {
		busy += s->at[i].looks_up;
		if (s->at[i].astray && launch_knows(s->launcher, s->at[i].plan, user))
			return true;
	}
	return busy >= THREADS_MAX - THREADS_USUAL;
}

static void begin(struct starts *s, struct thread *t, struct start *one, uint64_t now_us)
{
	const bool asks = !launch_knows(s->launcher, t->plan, one->spawn.user);

	if (asks && is_in_vain(s, one->spawn.user)) {
		one->result = (struct launched){.err = ERR_IO, .errnum = ETIMEDOUT};
		put(&s->failed, one);
		return;
	}
	t->one = one;
	t->since_us = now_us;
	t->looks_up = asks;
	if (t->looks_up)
		launch_ask(t->plan, one->spawn.user);
	if (t->looks_up || launch_prepare(s->launcher, &one->spawn, t->plan, &one->result)) {
		go(t);
		return;
	}
	t->one = NULL;
	put(&s->failed, one);
}

static void go_on(struct starts *s, uint64_t now_us)
{
	while (s->waiting.first != NULL) {
		struct thread *t = find_thread(s, now_us);

		if (t == NULL && s->threads > 0)
			return;
		struct start *one = take(&s->waiting);
		s->moved_us = now_us;
		one->result = (struct launched){.err = ERR_IO, .errnum = EAGAIN};
		if (t == NULL)
			put(&s->failed, one);
		else
			begin(s, t, one, now_us);
	}
}

struct starts *starts_open(struct launcher *launcher)
{
	struct starts *s = calloc(1, sizeof(*s));

	must(s != NULL);
	s->launcher = launcher;
	s->waiting.last = &s->waiting.first;
	s->failed.last = &s->failed.first;
	return s;
}

void starts_close(struct starts *s)
{
	if (s == NULL)
		return;
	must(s->count == 0);
	for (uint32_t i = 0; i < s->threads; i++)
		if (s->at[i].astray)
			return; /* it may come back, and the process ends now */
	for (uint32_t i = 0; i < THREADS_MAX && s->at[i].plan != NULL; i++) {
		if (i < s->threads) {
			go(&s->at[i]);
			int err = pthread_join(s->at[i].id, NULL);
			must(err == 0);
		}
		plan_close(s->at[i].plan);
		sem_destroy(&s->at[i].go);
	}
	free(s);
}

void starts_begin(struct starts *s, const struct spawn *spawn, void *with, uint64_t now_us)
{
	struct start *one = copy_of(spawn);

	one->with = with;
	put(&s->waiting, one);
	s->count++;
	go_on(s, now_us);
}

/* Nobody says who its user is: it goes elsewhere, and the thread is waited for by nobody. */
static struct start *give_up(struct thread *t)
{
	struct start *one = t->one;

	one->result = (struct launched){.err = ERR_IO, .errnum = ETIMEDOUT};
	t->one = NULL;
	t->astray = true;
	return one;
}

static struct start *take_result(struct starts *s, uint64_t now_us)
{
	for (uint32_t i = 0; i < s->threads; i++) {
		struct thread *t = &s->at[i];
		struct start *one = t->one;
		bool over = atomic_load_explicit(&t->over, memory_order_acquire);

		if (one != NULL && !over && t->looks_up && now_us >= t->since_us + LOOK_UP_MAX_US)
			return give_up(t);
		if (!over)
			continue;
		atomic_store_explicit(&t->over, false, memory_order_relaxed);
		if (t->looks_up && one != NULL) {
			begin(s, t, one, now_us);
			continue;
		}
		if (t->looks_up) /* too late, and old when it is next wanted */
			launch_ask(t->plan, "");
		t->looks_up = t->astray = false;
		t->one = NULL;
		if (one != NULL)
			return one;
	}
	return take(&s->failed);
}

bool starts_next(struct starts *s, uint64_t now_us, struct launched *out, void **with)
{
	struct start *one = take_result(s, now_us);

	if (one != NULL)
		s->moved_us = now_us;
	go_on(s, now_us);
	if (one == NULL)
		return false;
	*out = one->result;
	*with = one->with;
	free(one);
	s->count--;
	return true;
}

int starts_look_ms(const struct starts *s, uint64_t now_us)
{
	if (s->count == 0)
		return -1;
	return now_us < s->moved_us + HANGS_US ? LOOK_MS : (int)(HANGS_US / 1000);
}

bool starts_have(const struct starts *s, int32_t pid)
{
	for (uint32_t i = 0; i < s->threads; i++)
		if (s->at[i].one != NULL && !s->at[i].looks_up && plan_pid(s->at[i].plan) == pid)
			return true;
	return false;
}
