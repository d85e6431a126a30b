/* Fuzzes the contact list of store discovery. */
#include "core/base/must.h"
#include "net/node/contact_list.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct keyring keyring;
	const struct contact self = {.addr = addr_v4(10, 0, 0, 1, 8081), .roles = size & 3};
	struct contact_list list, copy;
	struct buffer record;

	must(contact_list_open(bytes_of(data, size), &keyring, &list) != OK);
	if (contact_list_decode(bytes_of(data, size), &list) != OK)
		return 0;
	contact_list_register(&list, &self);
	buffer_init(&record, FRAME_MAX);
	contact_list_seal(&list, &keyring, &record);
	const enum err err = contact_list_open(buffer_bytes(&record), &keyring, &copy);
	must(err == OK && copy.count == list.count);
	buffer_fini(&record);
	return 0;
}
