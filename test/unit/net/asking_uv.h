/* A door, the program behind it, and a question with its answer in one line. */
#pragma once

#include "core/proto/fetch.h"
#include "net/uv/fetch.h"
#include "test/unit/net/world_uv.h"

#define ASKING_IDLE_MS 20u

struct asking {
	struct world *world;
	struct fetcher *door;
	struct fetch_response answer; /* the last */
	char shown[1024];
};

/* Built beside the tests' folder. */
static inline const char *asking_program(void)
{
	static char path[512];
	ssize_t len = readlink("/proc/self/exe", path, sizeof(path) - 1);
	char *tests;

	assert_true(len > 0);
	path[len] = '\0';
	tests = strstr(path, "/test/unit/");
	assert_non_null(tests);
	strcpy(tests, "/witan-fetch");
	return path;
}

static inline void asking_open(struct asking *a, const char *program)
{
	memset(a, 0, sizeof(*a));
	a->world = world_open();
	a->door = fetcher_open(&a->world->loop, program, ASKING_IDLE_MS, world_sink(a->world));
}

static inline void asking_close(struct asking *a)
{
	fetcher_close(a->door);
	world_close(a->world);
}

static inline struct fetch_request asking_for(const char *url)
{
	return (struct fetch_request){.method = "GET",
				      .url = url,
				      .headers = "",
				      .file = "",
				      .ca_file = "",
				      .cert_file = "",
				      .key_file = "",
				      .user = "",
				      .sigv4 = "",
				      .access_key = "",
				      .secret_key = "",
				      .format = FETCH_JSON,
				      .timeout_ms = 8000,
				      .path_count = 2,
				      .paths = {"a", "@Retry-After"}};
}

static inline void asking_put(struct asking *a, const struct fetch_request *f, uint64_t token)
{
	struct effect e = {.kind = EFFECT_FETCH};
	struct buffer body;

	buffer_init(&body, FETCH_REQUEST_MAX);
	assert_int_equal(fetch_request_encode(f, &body), OK);
	e.fetch.token = token;
	e.fetch.body = buffer_bytes(&body);
	fetcher_submit(a->door, &e);
	buffer_fini(&body);
}

/* The next answer from event `from` on, as "@Retry-After=7 a=1", or the sentence. */
static inline const char *asking_told(struct asking *a, const struct fetch_request *f,
				      uint32_t from)
{
	struct event *e = world_until(a->world, EVENT_FETCHED, from);
	struct fetch_value v;
	size_t len = 0;

	assert_int_equal(fetch_response_decode(e->fetched.body, &a->answer), OK);
	snprintf(a->shown, sizeof(a->shown), "%.*s", (int)a->answer.error.len,
		 (const char *)a->answer.error.data);
	while (fetch_response_next(&a->answer, &v)) {
		len += (size_t)snprintf(a->shown + len, sizeof(a->shown) - len, "%s%s=%.*s",
					len ? " " : "", f->paths[v.path_index], (int)v.text.len,
					(const char *)v.text.data);
		assert_true(len < sizeof(a->shown));
	}
	return a->shown;
}

static inline const char *asking(struct asking *a, const struct fetch_request *f)
{
	const uint32_t from = a->world->count;

	asking_put(a, f, 77);
	return asking_told(a, f, from);
}
