/* Collects and encodes secrets. */
#include "sched/shared/job/spec/secret_list.h"

#include <sodium.h>

#include "core/base/bytes_ops.h"
#include "sched/shared/proto/exec/exec_options.h"

enum err secret_list_append(struct secret_list *secrets, struct bytes name, size_t max_size,
			    struct buffer **value)
{
	char text[NAME_MAX_LEN + 1] = "";

	if (!bytes_to_string(name, text, sizeof(text)) || !secret_name_is_valid(text))
		return ERR_USAGE;
	for (uint32_t i = 0; i < secrets->count; i++)
		if (strcmp(secrets->names[i], text) == 0)
			return ERR_EXISTS;
	if (secrets->count == SECRETS_MAX)
		return ERR_FULL;
	memcpy(secrets->names[secrets->count], text, sizeof(text));
	*value = &secrets->values[secrets->count++];
	buffer_init(*value, max_size);
	return OK;
}

enum err secret_list_encode(const struct secret_list *secrets, struct buffer *out)
{
	if (secrets->count == 0)
		return OK;
	struct pack p = pack_message(out, 2 * secrets->count);

	for (uint32_t i = 0; i < secrets->count; i++) {
		pack_str(&p, secrets->names[i]);
		pack_bin(&p, buffer_bytes(&secrets->values[i]));
	}
	return pack_end(&p);
}

void secret_list_wipe(struct secret_list *secrets)
{
	for (uint32_t i = 0; i < secrets->count; i++) {
		if (secrets->values[i].data)
			sodium_memzero(secrets->values[i].data, secrets->values[i].capacity);
		buffer_fini(&secrets->values[i]);
	}
	secrets->count = 0;
}
