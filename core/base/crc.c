/* CRC-32C, in hardware where available and by table elsewhere. */
#include "core/base/crc.h"

/* A CRC is linear, so the entry for a byte is the XOR of the entries for its set bits. SPANn(x,
 * ...) expands to x XORed with each of the n combinations of its other arguments. */
#define SPAN2(x, a)        (x), (x) ^ (a)
#define SPAN4(x, a, ...)   SPAN2(x, __VA_ARGS__), SPAN2((x) ^ (a), __VA_ARGS__)
#define SPAN8(x, a, ...)   SPAN4(x, __VA_ARGS__), SPAN4((x) ^ (a), __VA_ARGS__)
#define SPAN16(x, a, ...)  SPAN8(x, __VA_ARGS__), SPAN8((x) ^ (a), __VA_ARGS__)
#define SPAN32(x, a, ...)  SPAN16(x, __VA_ARGS__), SPAN16((x) ^ (a), __VA_ARGS__)
#define SPAN64(x, a, ...)  SPAN32(x, __VA_ARGS__), SPAN32((x) ^ (a), __VA_ARGS__)
#define SPAN128(x, a, ...) SPAN64(x, __VA_ARGS__), SPAN64((x) ^ (a), __VA_ARGS__)
#define SPAN256(x, a, ...) SPAN128(x, __VA_ARGS__), SPAN128((x) ^ (a), __VA_ARGS__)

/* Slicing-by-4: table[k][b] is the CRC of byte b followed by k zero bytes, with the reflected
 * polynomial 0x82f63b78. Each row lists the entries for b = 0x80, 0x40, ..., 0x01. */
static const uint32_t table[4][256] = {
	{SPAN256(0u, 0x82f63b78u, 0x417b1dbcu, 0x20bd8edeu, 0x105ec76fu, 0x8ad958cfu, 0xc79a971fu,
		 0xe13b70f7u, 0xf26b8303u)},
	{SPAN256(0u, 0xfbc3faf9u, 0xff17c604u, 0x7f8be302u, 0x3fc5f181u, 0x9d14c3b8u, 0x4e8a61dcu,
		 0x274530eeu, 0x13a29877u)},
	{SPAN256(0u, 0x8b277743u, 0xc76580d9u, 0xe144fb14u, 0x70a27d8au, 0x38513ec5u, 0x9edea41au,
		 0x4f6f520du, 0xa541927eu)},
	{SPAN256(0u, 0x52a0c93fu, 0xaba65fe7u, 0xd725148bu, 0xe964b13du, 0xf64463e6u, 0x7b2231f3u,
		 0xbf672381u, 0xdd45aab8u)},
};

static uint32_t crc_software(uint32_t crc, struct bytes bytes)
{
	size_t i = 0;

	for (; i + 4 <= bytes.len; i += 4) {
		crc ^= get_u32(bytes.data + i);
		crc = table[3][crc & 0xff] ^ table[2][(crc >> 8) & 0xff] ^
		      table[1][(crc >> 16) & 0xff] ^ table[0][crc >> 24];
	}
	for (; i < bytes.len; i++)
		crc = (crc >> 8) ^ table[0][(crc ^ bytes.data[i]) & 0xff];
	return crc;
}

#ifdef __x86_64__
#define POLYNOMIAL   0x82f63b78u
#define STRIPE_BYTES ((size_t)4096)
/* x to the power of a stripe's bits, modulo the polynomial. */
#define STRIPE_FACTOR 0x35d73a62u

/* The state after a further stripe of zeros: `crc` times STRIPE_FACTOR. The top bit stands for 1. */
static uint32_t skip_stripe(uint32_t crc)
{
	uint32_t product = 0;

	for (uint32_t bit = 1u << 31; bit != 0; bit >>= 1) {
		if (STRIPE_FACTOR & bit)
			product ^= crc;
		crc = (crc >> 1) ^ (POLYNOMIAL & -(crc & 1));
	}
	return product;
}

/* The instruction takes three cycles, but one can start in each, so three stripes take no longer
 * than one. Their states combine, because a CRC is linear. */
__attribute__((target("sse4.2"))) static uint32_t crc_three_stripes(uint32_t crc,
								    const uint8_t *data)
{
	uint64_t first = crc, second = 0, third = 0;

	for (size_t i = 0; i < STRIPE_BYTES; i += 8) {
		first = __builtin_ia32_crc32di(first, get_u64(data + i));
		second = __builtin_ia32_crc32di(second, get_u64(data + STRIPE_BYTES + i));
		third = __builtin_ia32_crc32di(third, get_u64(data + 2 * STRIPE_BYTES + i));
	}
	return skip_stripe(skip_stripe((uint32_t)first) ^ (uint32_t)second) ^ (uint32_t)third;
}

/* The SSE 4.2 instruction is about ten times as fast as the table. */
__attribute__((target("sse4.2"))) static uint32_t crc_sse42(uint32_t crc, struct bytes bytes)
{
	size_t i = 0;

	for (; i + 3 * STRIPE_BYTES <= bytes.len; i += 3 * STRIPE_BYTES)
		crc = crc_three_stripes(crc, bytes.data + i);
	uint64_t wide = crc;

	for (; i + 8 <= bytes.len; i += 8)
		wide = __builtin_ia32_crc32di(wide, get_u64(bytes.data + i));
	crc = (uint32_t)wide;
	for (; i < bytes.len; i++)
		crc = __builtin_ia32_crc32qi(crc, bytes.data[i]);
	return crc;
}
#endif

uint32_t crc32c(uint32_t seed, struct bytes bytes)
{
#ifdef __x86_64__
	if (__builtin_cpu_supports("sse4.2"))
		return ~crc_sse42(~seed, bytes);
#endif
	return ~crc_software(~seed, bytes);
}
