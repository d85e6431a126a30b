/* Facts from outside: refused whole, or packed again to facts that are the same. */
#include <sodium.h>
#include <string.h>

#include "core/base/must.h"
#include "core/proto/node_info.h"

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	return sodium_init() < 0 ? -1 : 0;
}

static void again(const struct node_info *f)
{
	struct node_info same;
	struct buffer first, second;

	buffer_init(&first, NODE_INFO_MAX);
	buffer_init(&second, NODE_INFO_MAX);
	must(node_info_encode(f, &first) == OK);
	must(node_info_decode(buffer_bytes(&first), &same) == OK);
	must(node_info_encode(&same, &second) == OK);
	must(bytes_equal(buffer_bytes(&first), buffer_bytes(&second)));
	must(node_info_digest(f) == node_info_digest(&same));
	buffer_fini(&first);
	buffer_fini(&second);
}

/* The id must be the key's, which no mutation finds: so try also with the right id put into its place. */
static void with_the_right_id(const uint8_t *data, size_t size)
{
	uint8_t copy[NODE_INFO_MAX];
	struct node_info f;

	/* array head, bin 16, bin 32 */
	if (size < 1 + 18 + 34 || size > sizeof(copy))
		return;
	memcpy(copy, data, size);
	struct id id = id_from_key(copy + 1 + 18 + 2);
	memcpy(copy + 1 + 2, id.b, sizeof(id.b));
	if (node_info_decode(bytes_of(copy, size), &f) == OK)
		again(&f);
}

/* Good facts with a few bytes changed: pairs of place and value. */
static void with_a_few_changes(const uint8_t *data, size_t size)
{
	struct node_info good = {
		.addr = addr_v4(10, 0, 0, 1, 8081), .roles = 3, .name = "a", .zone = "z"};
	struct buffer b;

	good.id = id_from_key(good.public_key);
	buffer_init(&b, NODE_INFO_MAX);
	must(node_info_encode(&good, &b) == OK);
	for (size_t i = 0; i + 1 < size && i < 16; i += 2)
		b.data[data[i] % b.len] = data[i + 1];
	with_the_right_id(b.data, b.len);
	buffer_fini(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct node_info f;

	with_a_few_changes(data, size);
	if (node_info_decode(bytes_of(data, size), &f) == OK)
		again(&f);
	with_the_right_id(data, size);
	return 0;
}
