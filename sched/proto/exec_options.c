#include "sched/proto/exec_options.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"

#define CPU_MAX 1024u /* cores */

/* Numbers are part of the form: none is ever used for another thing. */
enum { TAG_COMMAND = 1, TAG_FIRST }; /* and so on, in the order of enum term */

enum err bounds_parse_memory(const char *text, struct bounds *b)
{
	char whole[32];
	size_t len = strlen(text);
	bool brief = len > 0 && strchr("KMGT", text[len - 1]) != NULL;
	uint64_t bytes;

	if (len + 3 > sizeof(whole))
		return ERR_MALFORMED;
	snprintf(whole, sizeof(whole), "%s%s", text, brief ? "iB" : "");
	if (text_to_size(whole, &bytes) != OK || bytes == 0)
		return ERR_MALFORMED;
	b->memory = bytes;
	return OK;
}

enum err bounds_parse_cpu(const char *text, struct bounds *b)
{
	char whole[16] = "", part[3] = "00";
	size_t len = strcspn(text, "."), digits = 0;
	uint32_t cores;

	if (text[len] == '.') {
		digits = strlen(text + len + 1);
		if (digits < 1 || digits > 2 || strspn(text + len + 1, "0123456789") != digits)
			return ERR_MALFORMED;
		memcpy(part, text + len + 1, digits);
	}
	if (len >= sizeof(whole))
		return ERR_MALFORMED;
	memcpy(whole, text, len);
	if (text_to_u32(whole, &cores) != OK || cores > CPU_MAX)
		return ERR_MALFORMED;
	cores = cores * 100 + (uint32_t)(part[0] - '0') * 10 + (uint32_t)(part[1] - '0');
	if (cores == 0)
		return ERR_MALFORMED;
	b->cpu_percent = cores;
	return OK;
}

struct bounds_text bounds_text(const struct bounds *b)
{
	struct bounds_text out = {""};
	char memory[48] = "", cpu[24] = "", processes[32] = "";

	if (b->memory)
		snprintf(memory, sizeof(memory), " memory=%s", text_size(b->memory).s);
	if (b->cpu_percent)
		snprintf(cpu, sizeof(cpu), " cpu=%u.%02u", b->cpu_percent / 100,
			 b->cpu_percent % 100);
	if (b->processes)
		snprintf(processes, sizeof(processes), " processes=%u", b->processes);
	snprintf(out.s, sizeof(out.s), "%s%s%s", memory, cpu, processes);
	if (out.s[0] != '\0')
		memmove(out.s, out.s + 1, strlen(out.s));
	return out;
}

/* --- one of them --- */

bool term_is_set(const struct terms *t, enum term which)
{
	switch (which) {
	case TERM_MEMORY:
		return t->bounds.memory != 0;
	case TERM_CPU:
		return t->bounds.cpu_percent != 0;
	case TERM_PROCESSES:
		return t->bounds.processes != 0;
	case TERM_SECRETS:
		return t->secrets.len > 0;
	case TERM_WITHHELD:
		return t->withheld;
	case TERMS:
		break;
	}
	return false;
}

void term_put(struct pack *p, const struct terms *t, enum term which)
{
	must(term_is_set(t, which));
	if (which == TERM_MEMORY)
		pack_u64(p, t->bounds.memory);
	else if (which == TERM_CPU)
		pack_u64(p, t->bounds.cpu_percent);
	else if (which == TERM_PROCESSES)
		pack_u64(p, t->bounds.processes);
	else if (which == TERM_SECRETS)
		pack_raw(p, t->secrets);
	else
		pack_bool(p, true);
}

void term_get(struct unpack *u, enum term which, struct terms *t)
{
	must(which < TERMS);
	if (which == TERM_MEMORY)
		t->bounds.memory = unpack_u64(u);
	else if (which == TERM_CPU)
		t->bounds.cpu_percent = unpack_u32(u);
	else if (which == TERM_PROCESSES)
		t->bounds.processes = unpack_u32(u);
	else if (which == TERM_SECRETS)
		t->secrets = secrets_get(u);
	else
		t->withheld = unpack_bool(u);
	if (unpack_err(u) == OK && !term_is_set(t, which))
		unpack_refuse(u, ERR_MALFORMED); /* one form for one meaning */
}

/* --- all --- */

static uint32_t count_set(const struct terms *t)
{
	uint32_t count = 0;

	for (enum term which = 0; which < TERMS; which++)
		count += term_is_set(t, which);
	return count;
}

bool terms_any(const struct terms *t)
{
	return count_set(t) > 0;
}

uint32_t terms_need(const struct terms *t)
{
	return (t->bounds.memory ? HOLDS_MEMORY : 0u) | (t->bounds.cpu_percent ? HOLDS_CPU : 0u) |
	       (t->bounds.processes ? HOLDS_PROCESSES : 0u) |
	       (t->secrets.len > 0 || t->withheld ? HOLDS_SECRETS : 0u);
}

const char *terms_refusal(const struct terms *t, uint32_t can)
{
	uint32_t lacks = terms_need(t) & ~can;

	if (lacks && can == 0)
		return "its program is older than the job's limits and secrets";
	if (lacks & HOLDS_MEMORY)
		return "it can not limit a job's memory";
	if (lacks & HOLDS_CPU)
		return "it can not limit a job's cpu: no cgroup there is ours";
	if (lacks & HOLDS_PROCESSES)
		return "it can not limit a job's processes: no cgroup there is ours";
	return lacks ? "it can not hand over secrets" : NULL;
}

void terms_put(struct pack *p, const struct terms *t, struct bytes command)
{
	uint32_t count = count_set(t);

	pack_array(p, count ? 2 * (count + 1) : 0);
	if (count == 0)
		return;
	pack_u64(p, TAG_COMMAND);
	pack_bin(p, command);
	for (enum term which = 0; which < TERMS; which++)
		if (term_is_set(t, which)) {
			pack_u64(p, TAG_FIRST + which);
			term_put(p, t, which);
		}
}

void terms_get(struct unpack *u, struct terms *t, struct bytes *command)
{
	uint32_t n = unpack_array(u, 0), last = 0;
	struct bytes found = {0};

	*t = (struct terms){0};
	if (n % 2 != 0)
		unpack_refuse(u, ERR_MALFORMED);
	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i += 2) {
		uint32_t tag = unpack_u32(u);

		if (tag <= last)
			unpack_refuse(u, ERR_MALFORMED);
		last = tag;
		if (tag == TAG_COMMAND)
			found = unpack_bin(u, JOB_TEXT_MAX);
		else if (tag - TAG_FIRST < TERMS)
			term_get(u, (enum term)(tag - TAG_FIRST), t);
		else
			unpack_refuse(u, ERR_VERSION);
	}
	if (unpack_err(u) == OK && (found.len > 0) != terms_any(t))
		unpack_refuse(u, ERR_MALFORMED);
	if (unpack_err(u) == OK && found.len > 0)
		*command = found;
}

/* --- secrets --- */

bool secret_is_named(const char *name)
{
	size_t len =
		strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789");

	return len > 0 && len <= NAME_MAX_LEN && name[len] == '\0' &&
	       strchr("0123456789", name[0]) == NULL;
}

static void get_secret(struct unpack *u, struct secret *out)
{
	unpack_str(u, out->name, sizeof(out->name));
	out->value = unpack_bin(u, JOB_TEXT_MAX);
	if (unpack_err(u) == OK && !secret_is_named(out->name))
		unpack_refuse(u, ERR_MALFORMED);
}

struct bytes secrets_get(struct unpack *u)
{
	struct secret all[SECRETS_MAX];
	struct bytes from = u->left;
	uint32_t n = unpack_array(u, 2);

	if (n > 2 * SECRETS_MAX || n % 2 != 0)
		unpack_refuse(u, ERR_MALFORMED);
	for (uint32_t i = 0; i < n / 2 && unpack_err(u) == OK; i++) {
		get_secret(u, &all[i]);
		for (uint32_t k = 0; k < i && unpack_err(u) == OK; k++)
			if (!strcmp(all[k].name, all[i].name))
				unpack_refuse(u, ERR_MALFORMED);
	}
	if (unpack_err(u) != OK)
		return (struct bytes){0};
	from.len -= u->left.len;
	return from;
}

uint32_t secrets_read(struct bytes packed, struct secret out[SECRETS_MAX])
{
	struct unpack u;
	uint32_t count;

	if (packed.len == 0)
		return 0;
	unpack_init(&u, packed);
	count = unpack_array(&u, 2) / 2;
	must(count <= SECRETS_MAX);
	for (uint32_t i = 0; i < count; i++)
		get_secret(&u, &out[i]);
	must(unpack_done(&u)); /* secrets_get has read them */
	return count;
}
