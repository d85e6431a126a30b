/* Encoding and maintenance of the contact list. */
#include "net/node/contact_list.h"

#include <sodium.h>
#include <stdio.h>

#include "core/base/codec.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/proto/node_info.h"
#include "sched/store/encryption.h"
#include "sched/store/external/database.h"

CODEC_TABLE(contact, contact,
	    FIELD_ID(node),
	    FIELD_ADDR(addr),
	    FIELD_U8(roles),
	    FIELD_U64(renewed_us));

/* The id is keyed and names the cluster, so no other record has this context. */
static struct encryption_context list_context(const struct keyring *keyring)
{
	struct encryption_context context = {0};
	char label[sizeof(keyring->cluster) + 32];

	snprintf(label, sizeof(label), "witan contacts %s", keyring->cluster);
	crypto_generichash(context.store.b, sizeof(context.store.b), (const uint8_t *)label,
			   strlen(label), keyring->store_key, sizeof(keyring->store_key));
	return context;
}

struct contact_list_key contact_list_key(const struct keyring *keyring)
{
	struct contact_list_key key;

	snprintf(key.s, sizeof(key.s), "contacts/%.8s", id_text(list_context(keyring).store).s);
	return key;
}

void contact_list_seal(const struct contact_list *list, const struct keyring *keyring,
		       struct buffer *out)
{
	const struct encryption_context context = list_context(keyring);
	AUTO_BUFFER plaintext = BUFFER_INIT(DATABASE_VALUE_MAX);
	struct pack p = pack_message(&plaintext, list->count);

	for (uint32_t i = 0; i < list->count; i++)
		codec_pack(&p, contact_table(), &list->items[i]);
	must_ok(pack_end(&p));
	must_ok(encryption_seal(keyring->store_key, &context, buffer_bytes(&plaintext), out));
}

enum err contact_list_decode(struct bytes plaintext, struct contact_list *out)
{
	struct unpack u;

	const uint32_t count = unpack_begin(&u, plaintext, 0);

	for (out->count = 0; out->count < count && out->count < CONTACTS_MAX; out->count++)
		codec_unpack(&u, contact_table(), &out->items[out->count]);
	const enum err err = unpack_end(&u, count - out->count);

	if (err != OK)
		out->count = 0;
	return err;
}

enum err contact_list_open(struct bytes record, const struct keyring *keyring,
			   struct contact_list *out)
{
	const struct encryption_context context = list_context(keyring);
	AUTO_BUFFER plaintext = BUFFER_INIT(DATABASE_VALUE_MAX);

	out->count = 0;
	enum err err = encryption_open(keyring->store_key, &context, record, &plaintext);
	if (err == OK)
		err = contact_list_decode(buffer_bytes(&plaintext), out);
	return err;
}

const struct contact *contact_list_find(const struct contact_list *list, struct id node)
{
	for (uint32_t i = 0; i < list->count; i++)
		if (id_equal(list->items[i].node, node))
			return &list->items[i];
	return NULL;
}

bool contact_list_remove(struct contact_list *list, struct id node)
{
	const struct contact *contact = contact_list_find(list, node);

	if (contact)
		REMOVE_AT(list->items, list->count, (size_t)(contact - list->items));
	return contact != NULL;
}

static bool is_outdated(const struct contact *contact, const struct contact *self)
{
	const uint64_t age_us = self->renewed_us > contact->renewed_us
					? self->renewed_us - contact->renewed_us
					: contact->renewed_us - self->renewed_us;
	const bool same_addr = addr_equal(contact->addr, self->addr);

	if (id_equal(contact->node, self->node))
		return age_us >= CONTACT_RENEW_US || !same_addr || contact->roles != self->roles;
	return age_us >= CONTACT_EXPIRE_US || same_addr;
}

static bool add(struct contact_list *list, const struct contact *self)
{
	const uint8_t kind = self->roles & ROLE_SCHEDULER;
	uint32_t count = 0, oldest = 0;

	for (uint32_t i = 0; i < list->count; i++)
		if ((list->items[i].roles & ROLE_SCHEDULER) == kind && count++ == 0)
			oldest = i;
	if (list->count == CONTACTS_MAX ||
	    count >= (kind ? CONTACT_SCHEDULERS_MAX : CONTACT_WORKERS_MAX)) {
		if (!kind)
			return false;
		REMOVE_AT(list->items, list->count, oldest);
	}
	list->items[list->count++] = *self;
	return true;
}

bool contact_list_register(struct contact_list *list, const struct contact *self)
{
	const uint32_t before = list->count;

	for (uint32_t i = before; i-- > 0;)
		if (is_outdated(&list->items[i], self))
			REMOVE_AT(list->items, list->count, i);
	return (!contact_list_find(list, self->node) && add(list, self)) || list->count != before;
}
