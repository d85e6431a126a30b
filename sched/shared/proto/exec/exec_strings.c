/* Decodes argument and environment lists. */
#include "sched/shared/proto/exec/exec_strings.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/base/signal_name.h"

/* The items of an array, without its header. */
struct words {
	struct pack pack;
	uint32_t count;
};

static const char **decode_items(struct bytes packed, uint32_t count, uint32_t spare)
{
	struct unpack u = unpack_of(packed);

	const char **list = must_malloc((count + spare + 1) * sizeof(*list) + packed.len + count);
	char *text = (char *)(list + count + spare + 1);
	for (uint32_t i = 0; i < count; i++) {
		struct bytes item = unpack_text(&u, JOB_TEXT_MAX);

		list[i] = text;
		bytes_to_string(item, text, item.len + 1);
		text += item.len + 1;
	}
	list[count] = NULL;
	must(unpack_err(&u) == OK);
	return list;
}

const char **exec_strings_decode(struct bytes packed, uint32_t spare)
{
	struct unpack u = unpack_of(packed);

	const uint32_t count = unpack_array(&u, 0);

	must(unpack_err(&u) == OK);
	return decode_items(u.remaining, count, spare);
}

/* --- The supervisor's arguments, which sched/worker/supervisor/plan.c reads --- */

static void add_word(struct words *words, struct bytes word)
{
	pack_text(&words->pack, word);
	words->count++;
}

/* An empty value is the default. */
static void add_option(struct words *words, const char *name, struct bytes value)
{
	if (value.len == 0)
		return;
	add_word(words, bytes_str(name));
	add_word(words, value);
}

static void add_number(struct words *words, const char *name, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof(text), "%" PRIu64, value);
	add_option(words, name, bytes_str(text));
}

static void add_image(struct words *words, const struct job_image *image)
{
	struct unpack mounts;

	add_word(words, bytes_str(image->reference));
	add_option(words, "--entrypoint", bytes_str(image->entrypoint));
	add_option(words, "--workdir", bytes_str(image->workdir));
	add_option(words, "--owner", bytes_str(image->owner));
	add_option(words, "--user", bytes_str(image->user));
	if (image->pull == IMAGE_PULL_IF_REACHABLE)
		add_word(words, BYTES("--allow-stale"));
	if (image->is_stale)
		add_word(words, BYTES("--stale"));
	if (image->awaits_pulls)
		add_word(words, BYTES("--pull"));
	if (image->uses_job_directory)
		add_word(words, BYTES("--job-directory"));
	for (uint32_t left = unpack_init_array(&mounts, image->mounts); left > 0; left--)
		add_option(words, "--mount", unpack_text(&mounts, IMAGE_MOUNTS_SIZE));
}

static void add_supervision(struct words *words, const struct supervision *supervision,
			    uint64_t now_us)
{
	add_option(words, "--stdout-file", supervision->stdout_path);
	add_option(words, "--stderr-file", supervision->stderr_path);
	add_option(words, "--owner", bytes_str(supervision->owner));
	add_option(words, "--check", supervision->check);
	if (supervision->overlays_upload)
		add_word(words, BYTES("--overlay"));
	if (supervision->warn_after_ms == 0)
		return;
	add_number(words, "--started", now_us / 1000);
	add_number(words, "--warn-after", supervision->warn_after_ms);
	add_option(words, "--warn-signal", bytes_str(signal_names[supervision->warn_signal]));
}

static const char *mode_of(const struct exec_options *options)
{
	if (options->image.resolve_only)
		return "resolve";
	return session_joins_attempt(&options->session) ? "join" : "run";
}

bool exec_command_is_wrapped(const struct exec_options *options)
{
	return options->image.reference[0] || supervision_any(&options->supervision) ||
	       options->session.kind == SESSION_INPUT;
}

const char **exec_command_decode(struct bytes command, const struct exec_options *options,
				 uint64_t now_us)
{
	struct words words = {0};
	AUTO_BUFFER wrapped = BUFFER_INIT(2 * (size_t)KEEPER_FRAME_MAX);
	struct unpack u = unpack_of(command);

	if (!exec_command_is_wrapped(options))
		return exec_strings_decode(command, 0);
	pack_init(&words.pack, &wrapped);
	uint32_t left = unpack_array(&u, 1);

	for (; left > 1 && words.count < options->image.outer_words; left--)
		add_word(&words, unpack_text(&u, JOB_TEXT_MAX));
	add_word(&words, BYTES(IMAGE_HELPER_PATH));
	add_word(&words, bytes_str(mode_of(options)));
	add_image(&words, &options->image);
	add_supervision(&words, &options->supervision, now_us);
	if (options->session.kind == SESSION_INPUT)
		add_option(&words, "--input-session", bytes_str(id_text(options->session.id).s));
	add_word(&words, BYTES("--"));
	pack_raw(&words.pack, u.remaining);
	must(pack_err(&words.pack) == OK);
	return decode_items(buffer_bytes(&wrapped), words.count + left, 0);
}
