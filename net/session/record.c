/* Codec for the records of a session. */
#include "net/session/record.h"

#include "core/base/bytes_ops.h"
#include "core/base/text.h"

void record_encode_header(const struct record *record, uint8_t out[RECORD_HEADER_LEN])
{
	out[0] = record->type;
	put_u32(out + 1, record->channel);
	put_u32(out + 5, record->value);
	put_u32(out + 9, (uint32_t)record->data.len);
}

bool record_decode(struct bytes *in, struct record *out)
{
	if (in->len < RECORD_HEADER_LEN || get_u32(in->data + 9) > in->len - RECORD_HEADER_LEN)
		return false;
	*out = (struct record){
		.type = in->data[0],
		.channel = get_u32(in->data + 1),
		.value = get_u32(in->data + 5),
		.data = bytes_of(in->data + RECORD_HEADER_LEN, get_u32(in->data + 9))};
	*in = bytes_of(out->data.data + out->data.len, in->len - RECORD_HEADER_LEN - out->data.len);
	return true;
}

struct record_text record_text(const struct record *record)
{
	struct record_text text = {""};

	bytes_to_string(record->data, text.s, sizeof(text.s));
	text_sanitize(text.s, false);
	return text;
}
