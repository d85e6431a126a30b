#include "gossip/node_info_cache.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"

#define ROOM_FIRST 8u
#define CHAIN_MEAN 4u  /* looked up only when somebody is met: memory counts for more */
#define BREEDS     32u /* some zones, and two versions while a cluster is upgraded */

/* Where it stands and how it was set up. */
struct breed {
	uint32_t refs;
	uint8_t fingerprint[16];
	char text[]; /* zone, version; each with its end */
};

/* Chains, by id and digest: a member has one card, or for a moment two when its tags change. */
struct cards {
	struct card **chain;
	uint32_t room; /* a power of two, or 0 */
	uint32_t count;
	struct breed *breed[BREEDS]; /* the newest; older ones live on, and are not found again */
	uint32_t bred;               /* a running number */
};

struct cards *cards_open(void)
{
	struct cards *c = calloc(1, sizeof(*c));

	must(c != NULL);
	return c;
}

void cards_close(struct cards *c)
{
	if (c == NULL)
		return;
	must(c->count == 0);
	free(c->chain);
	free(c);
}

/* --- two texts, one behind the other --- */

static const char *second(const char *texts)
{
	return texts + strlen(texts) + 1;
}

static size_t texts_size(const char *a, const char *b)
{
	return strlen(a) + strlen(b) + 2;
}

static void texts_put(char *to, const char *a, const char *b)
{
	memcpy(to, a, strlen(a) + 1);
	memcpy(to + strlen(a) + 1, b, strlen(b) + 1);
}

static void texts_get(const char *from, char *a, char *b)
{
	memcpy(a, from, strlen(from) + 1);
	memcpy(b, second(from), strlen(second(from)) + 1);
}

/* --- what many have in common --- */

static bool is_of(const struct breed *b, const struct facts *f)
{
	return memcmp(b->fingerprint, f->fingerprint, sizeof(b->fingerprint)) == 0 &&
	       strcmp(b->text, f->zone) == 0 && strcmp(second(b->text), f->version) == 0;
}

static struct breed *breed_keep(struct cards *c, const struct facts *f)
{
	for (uint32_t i = 0; i < BREEDS; i++) {
		if (c->breed[i] == NULL || !is_of(c->breed[i], f))
			continue;
		c->breed[i]->refs++;
		return c->breed[i];
	}
	struct breed *b = malloc(sizeof(*b) + texts_size(f->zone, f->version));
	must(b != NULL);
	b->refs = 1;
	memcpy(b->fingerprint, f->fingerprint, sizeof(b->fingerprint));
	texts_put(b->text, f->zone, f->version);
	c->breed[c->bred++ % BREEDS] = b;
	return b;
}

static void breed_drop(struct cards *c, struct breed *b)
{
	must(b->refs > 0);
	if (--b->refs > 0)
		return;
	for (uint32_t i = 0; i < BREEDS; i++)
		if (c->breed[i] == b)
			c->breed[i] = NULL;
	free(b);
}

/* --- cards --- */

/* Where the way to a card of this name begins. */
static struct card **chain_of(const struct cards *c, struct id id, uint64_t digest)
{
	uint64_t hash = (id_hash(id) ^ digest) * 0x9e3779b97f4a7c15u;

	must(c->room > 0);
	return &c->chain[(uint32_t)(hash >> 32) & (c->room - 1)];
}

static void hang(struct cards *c, struct card *card)
{
	struct card **chain = chain_of(c, card->id, card->digest);

	card->next = *chain;
	*chain = card;
	c->count++;
}

static void grow(struct cards *c)
{
	struct cards wider = *c;

	wider.room = c->room == 0 ? ROOM_FIRST : 2 * c->room;
	wider.count = 0;
	wider.chain = calloc(wider.room, sizeof(struct card *));
	must(wider.chain != NULL);
	for (uint32_t i = 0; i < c->room; i++) {
		for (struct card *card = c->chain[i], *next; card != NULL; card = next) {
			next = card->next;
			hang(&wider, card);
		}
	}
	must(wider.count == c->count);
	free(c->chain);
	*c = wider;
}

struct card *card_find(struct cards *c, struct id id, uint64_t digest)
{
	struct card *card = c->room == 0 ? NULL : *chain_of(c, id, digest);

	while (card != NULL && (card->digest != digest || !id_same(card->id, id)))
		card = card->next;
	if (card == NULL)
		return NULL;
	must(card->refs > 0);
	card->refs++;
	return card;
}

struct card *card_keep(struct cards *c, const struct facts *facts)
{
	uint64_t digest = facts_digest(facts);
	struct card *card = card_find(c, facts->id, digest);

	if (card != NULL)
		return card;
	card = malloc(offsetof(struct card, text) + texts_size(facts->name, facts->labels));
	must(card != NULL);
	card->breed = breed_keep(c, facts);
	card->digest = digest;
	card->boot = facts->boot;
	card->tags = facts->tags;
	card->id = facts->id;
	card->addr = facts->addr;
	card->refs = 1;
	memcpy(card->key, facts->key, sizeof(card->key));
	memcpy(card->machine, facts->machine, sizeof(card->machine));
	memcpy(card->signature, facts->signature, sizeof(card->signature));
	card->roles = facts->roles;
	texts_put(card->text, facts->name, facts->labels);

	must(c->count < CARDS_MAX);
	if (c->count == CHAIN_MEAN * c->room)
		grow(c);
	hang(c, card);
	return card;
}

void card_drop(struct cards *c, struct card *card)
{
	if (card == NULL)
		return;
	must(card->refs > 0);
	if (--card->refs > 0)
		return;
	struct card **at = chain_of(c, card->id, card->digest);
	while (*at != card) {
		must(*at != NULL);
		at = &(*at)->next;
	}
	*at = card->next;
	c->count--;
	breed_drop(c, card->breed);
	free(card);
}

void card_facts(const struct card *card, struct facts *out)
{
	*out = (struct facts){
		.id = card->id,
		.boot = card->boot,
		.tags = card->tags,
		.addr = card->addr,
		.roles = card->roles,
	};
	memcpy(out->key, card->key, sizeof(out->key));
	memcpy(out->machine, card->machine, sizeof(out->machine));
	memcpy(out->fingerprint, card->breed->fingerprint, sizeof(out->fingerprint));
	memcpy(out->signature, card->signature, sizeof(out->signature));
	texts_get(card->text, out->name, out->labels);
	texts_get(card->breed->text, out->zone, out->version);
}
