/* What every test of a mechanism that asks an API needs: a discovery with one cloud, the question it asked last, and
 * answers to it. */
#pragma once

#include <stdio.h>

#include "core/base/rng.h"
#include "core/proto/fetch.h"
#include "net/fetch/reader.h"
#include "test/unit/discovery/world.h"

struct cloudy {
	struct world w;
	struct buffer texts;
	struct fetch_request
		asked; /* the question asked last; method NULL: none in the last step */
	uint64_t token;
	uint32_t questions;
};

static inline void cloudy_look(struct cloudy *c)
{
	c->asked = (struct fetch_request){0};
	for (size_t i = 0; i < outbox_count(c->w.out); i++) {
		const struct effect *e = outbox_at(c->w.out, i);

		if (e->kind != EFFECT_FETCH)
			continue;
		assert_null(c->asked.method); /* one at a time */
		assert_int_equal(fetch_request_decode(e->fetch.body, &c->texts, &c->asked), OK);
		c->token = e->fetch.token;
		c->questions++;
	}
}

/* Up to the next question, at most `most_us` away; false: there was none. */
static inline bool cloudy_wait(struct cloudy *c, uint64_t most_us)
{
	uint64_t end = c->w.now_us + most_us;

	while (discovery_deadline_us(c->w.d) <= end) {
		world_wake(&c->w);
		cloudy_look(c);
		if (c->asked.method)
			return true;
	}
	c->w.now_us = end;
	return false;
}

static inline void cloudy_open(struct cloudy *c, struct discovery_provider cloud, uint8_t roles)
{
	memset(c, 0, sizeof(*c));
	buffer_init(&c->texts, 2 * FETCH_REQUEST_MAX);
	world_prepare(&c->w, "", false, roles);
	c->w.config.providers[c->w.config.provider_count++] = cloud;
	world_begin(&c->w);
}

static inline void cloudy_close(struct cloudy *c)
{
	buffer_fini(&c->texts);
	world_close(&c->w);
}

static inline void cloudy_tell(struct cloudy *c, struct buffer *body)
{
	struct event e = {.kind = EVENT_FETCHED};

	e.fetched.token = c->token;
	e.fetched.body = buffer_bytes(body);
	c->w.now_us += 10000;
	world_step(&c->w, e);
	cloudy_look(c);
	buffer_fini(body);
}

/* Answers what was asked last. `values` is "NUMBER=TEXT\n…": the number of the path, and the value. */
static inline void cloudy_answer(struct cloudy *c, enum err err, uint32_t status,
				 const char *values)
{
	struct fetch_response f = {.err = err, .status = status};
	struct buffer packed, body;
	uint32_t count = 0;
	struct pack p;

	buffer_init(&packed, FETCH_RESPONSE_MAX);
	buffer_init(&body, FRAME_MAX);
	pack_init(&p, &packed);
	if (err != OK)
		f.error = bytes_str(values);
	for (const char *at = values; err == OK && *at; count++) {
		size_t len = strcspn(at, "\n");
		const char *equals = memchr(at, '=', len);
		unsigned int want = 0;

		assert_non_null(equals);
		assert_int_equal(sscanf(at, "%u=", &want), 1);
		fetch_value_encode(&p, want, bytes_of(equals + 1, len - (size_t)(equals + 1 - at)));
		at += len + (at[len] == '\n');
	}
	assert_int_equal(pack_end(&p), OK);
	assert_int_equal(fetch_response_encode(&f, count, buffer_bytes(&packed), &body), OK);
	cloudy_tell(c, &body);
	buffer_fini(&packed);
}

/* Answers with a document as the API gives it, a file beside this one, read as witan-fetch reads it. `headers` are lines
 * "Name: value". */
static inline void cloudy_document(struct cloudy *c, uint32_t status, const char *headers,
				   const char *file)
{
	char path[256];
	struct buffer document, body;
	size_t got = 1;
	FILE *from;

	snprintf(path, sizeof(path), "test/unit/discovery/%s", file);
	from = fopen(path, "r");
	assert_non_null(from);
	buffer_init(&document, FETCH_BODY_MAX);
	buffer_init(&body, FRAME_MAX);
	while (got > 0) {
		uint8_t *at = buffer_reserve(&document, 4096);

		assert_non_null(at);
		got = fread(at, 1, 4096, from);
		document.len += got;
	}
	fclose(from);
	reader_build_response(&c->asked, status, bytes_str(headers), buffer_bytes(&document),
			      &body);
	cloudy_tell(c, &body);
	buffer_fini(&document);
}

/* Answers `times` questions with whatever an API or its impostors could say, in any order, of `count` texts. The next one
 * must always come, and no sooner than a question may. */
static inline void cloudy_babble(struct cloudy *c, struct rng *rng, uint32_t times,
				 const char *const *texts, uint32_t count)
{
	static const uint32_t statuses[] = {200, 200, 200, 200, 302, 400, 401, 403, 404, 429, 503};

	while (times-- > 0) {
		char values[4096] = "";
		size_t len = 0;

		assert_true(c->asked.method || cloudy_wait(c, 700 * SECOND));
		for (uint64_t n = rng_below(rng, 12); n > 0; n--)
			len += (size_t)sprintf(
				values + len, "%u=%.256s\n",
				(unsigned int)rng_below(rng, c->asked.path_count + 1),
				texts[rng_below(rng, count)]);
		cloudy_answer(c, rng_below(rng, 10) ? OK : ERR_TIMEOUT,
			      statuses[rng_below(rng, 11)], values);
	}
}

static inline bool cloudy_logged(const struct cloudy *c, const char *part)
{
	for (size_t i = 0; i < outbox_count(c->w.out); i++)
		if (outbox_at(c->w.out, i)->kind == EFFECT_LOG &&
		    strstr(outbox_at(c->w.out, i)->log.text, part))
			return true;
	return false;
}

/* Set a text setting, without the checks of config_set(). */
#define SET_TEXT(setting, value) snprintf(setting, sizeof(setting), "%s", value)
