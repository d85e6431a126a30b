/* Encoding and validation of job specs. */
#include "sched/shared/job/spec/spec.h"

#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/shared/job/arrays/columns.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/file/service.h"
#include "sched/shared/job/spec/always_spec.h"
#include "sched/shared/job/spec/attribute.h"
#include "sched/shared/job/spec/certified_label.h"
#include "sched/shared/job/spec/dependency.h"
#include "sched/shared/proto/files/job_inputs.h"
#include "sched/shared/proto/protocol_fields.h"
#include "sched/shared/proto/results/output_gaps.h"

static_assert(JOB_SIZE_MAX == 768 << 10 && JOB_TEXT_MAX == 64 << 10 && JOB_ARGUMENTS_MAX == 65536 &&
		      ARGV_MAX == 1024,
	      "the messages name these limits");

enum {
	BASE_FIELDS = 10, /* understood by every version */
	STEP_FIELDS = 7,
	FLAG_PAUSE_BEFORE = 1,
	FLAG_WITH_PREVIOUS = 2,
	KNOWN_FLAGS = FLAG_PAUSE_BEFORE | FLAG_WITH_PREVIOUS,
};

/* The other extension tags are in the attribute table. */
enum { TAG_COMMAND = 1, TAG_STEPS, TAG_LIMIT = 64 };

/* --- string arrays --- */

static enum err encode_strings(const char *const *strings, uint32_t count, struct buffer *out)
{
	struct pack p = pack_to(out);

	pack_array(&p, count);
	for (uint32_t i = 0; i < count; i++)
		pack_str(&p, strings[i]);
	return pack_end(&p);
}

enum err string_array_encode(const char *const *strings, uint32_t count, struct buffer *out)
{
	return count > ARGV_MAX ? ERR_TOO_BIG : encode_strings(strings, count, out);
}

const char *job_command_encode(const char *const *argv, uint32_t count, struct buffer *out)
{
	if (count > JOB_ARGUMENTS_MAX)
		return "the command has more than the limit of 65536 arguments";
	for (uint32_t i = 0; i < count; i++)
		if (strlen(argv[i]) > JOB_TEXT_MAX)
			return "an argument is longer than the limit of 64 KiB";
	return encode_strings(argv, count, out) == OK ? NULL : ERROR_JOB_TOO_LARGE;
}

struct bytes string_array_decode(struct unpack *u, uint32_t min_count)
{
	return unpack_strings(u, min_count, ARGV_MAX);
}

static uint32_t count_items(struct bytes array)
{
	struct unpack u;

	return unpack_init_array(&u, array);
}

/* --- steps --- */

enum err job_steps_encode(const struct job_step *steps, uint32_t count, struct buffer *out)
{
	must(count > 0);
	if (count > STEPS_MAX)
		return ERR_TOO_BIG;
	struct pack p = pack_to(out);
	pack_array(&p, count);
	for (uint32_t i = 0; i < count; i++) {
		const struct job_step *step = &steps[i];

		pack_array(&p, STEP_FIELDS);
		pack_str(&p, step->name);
		field_encode_array(&p, step->command);
		pack_u64(&p, step->timeout_ms);
		pack_u64(&p, step->retries);
		pack_u64(&p, step->backoff_ms);
		pack_u64(&p, (step->pause_before ? FLAG_PAUSE_BEFORE : 0u) |
				     (step->with_previous ? FLAG_WITH_PREVIOUS : 0u));
		field_encode_array(&p, step->constraints);
	}
	return pack_end(&p);
}

static struct job_step decode_step(struct unpack *u)
{
	struct job_step step = {0};

	if (unpack_array(u, STEP_FIELDS) != STEP_FIELDS)
		unpack_fail(u, ERR_VERSION); /* an unknown field could change the meaning */
	unpack_str(u, step.name, sizeof(step.name));
	step.command = unpack_strings(u, 1, JOB_ARGUMENTS_MAX);
	step.timeout_ms = unpack_u64(u);
	step.retries = unpack_u32(u);
	step.backoff_ms = unpack_u32(u);
	uint32_t flags = unpack_u32(u);
	if (flags & ~(uint32_t)KNOWN_FLAGS)
		unpack_fail(u, ERR_VERSION);
	step.pause_before = flags & FLAG_PAUSE_BEFORE;
	step.with_previous = flags & FLAG_WITH_PREVIOUS;
	step.constraints = string_array_decode(u, 0);
	return step;
}

static struct bytes decode_steps(struct unpack *u)
{
	struct bytes start = u->remaining;
	uint32_t n = unpack_array_in(u, 1, STEPS_MAX);

	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i++)
		(void)decode_step(u);
	return unpack_since(u, start);
}

uint32_t job_spec_task_count(const struct job_spec *spec)
{
	return (spec->nodes ? spec->nodes : 1) * (spec->tasks_per_node ? spec->tasks_per_node : 1);
}

bool job_spec_is_gang(const struct job_spec *spec)
{
	return spec->nodes > 1 || spec->tasks_per_node > 1;
}

static bool has_exec_options(const struct job_spec *spec)
{
	return spec->on_lost == ON_LOST_FAIL && spec->priority == JOB_PRIORITY_MAX &&
	       !spec->name[0] && spec->steps.len == 0 && spec->array.step == 0 &&
	       !job_spec_is_gang(spec) && !spec->exclusive && !spec->resources[0] &&
	       job_spec_cpu_percent(spec) == 0 && spec->exec_options.limits.memory == 0;
}

static bool starts_with_node_id(struct bytes constraints)
{
	char text[ID_TEXT_LEN + 1];
	struct unpack u;
	struct id id;

	if (unpack_init_array(&u, constraints) == 0)
		return false;
	struct bytes first = unpack_text(&u, JOB_TEXT_MAX);

	return bytes_strip_prefix(&first, BYTES("node=")) &&
	       bytes_to_string(first, text, sizeof(text)) && id_parse(text, &id) == OK;
}

bool job_spec_is_exec(const struct job_spec *spec)
{
	return spec->is_exec || (has_exec_options(spec) && starts_with_node_id(spec->constraints));
}

uint32_t job_spec_step_count(const struct job_spec *spec)
{
	if (spec->steps.len == 0 || job_spec_is_gang(spec))
		return job_spec_task_count(spec);
	return count_items(spec->steps);
}

struct job_step job_spec_step(const struct job_spec *spec, uint32_t i)
{
	struct job_step step = {.command = spec->command};
	struct unpack u = unpack_of(spec->steps);

	must(i < job_spec_step_count(spec));
	if (spec->steps.len == 0)
		return step;
	(void)unpack_array(&u, 1);
	unpack_skip(&u, job_spec_is_gang(spec) ? 0 : i);
	step = decode_step(&u);
	must(unpack_err(&u) == OK); /* validated by job_spec_decode */
	return step;
}

uint32_t job_spec_block_end(const struct job_spec *spec, uint32_t i)
{
	struct unpack u = unpack_of(spec->steps);
	uint32_t count, end = i + 1;

	if (spec->steps.len == 0 || job_spec_is_gang(spec))
		return job_spec_task_count(spec);
	count = unpack_array(&u, 1);
	must(i < count);
	unpack_skip(&u, end);
	while (end < count && decode_step(&u).with_previous)
		end++;
	return end;
}

static uint64_t step_timeout_ms(const struct job_spec *spec, const struct job_step *step)
{
	/* Longer than any job runs, and short enough for sums. */
	return min_u64(step->timeout_ms ? step->timeout_ms : spec->timeout_ms, UINT64_C(1) << 40);
}

uint64_t job_spec_slot_time_ms(const struct job_spec *spec, uint32_t i)
{
	const uint32_t count = job_spec_step_count(spec);
	struct job_step step = job_spec_step(spec, i);
	struct unpack u = unpack_of(spec->steps);
	uint64_t sum_ms = 0, last_ms = 0;

	if (spec->steps.len == 0 || job_spec_is_gang(spec) || step.with_previous ||
	    step.constraints.len > 1)
		return step_timeout_ms(spec, &step);
	(void)unpack_array(&u, 1);
	unpack_skip(&u, i);
	for (uint32_t k = i; k < count; k++) {
		step = decode_step(&u);
		if (step.with_previous) /* the previous step begins a parallel block */
			return k == i + 1 ? sum_ms : sum_ms - last_ms;
		if (k > i && (step.pause_before || step.constraints.len > 1))
			break;
		const bool retries_in_place =
			step.backoff_ms == 0 && (count > 1 || spec->affinity[0]);

		last_ms = step_timeout_ms(spec, &step);
		if (last_ms == 0)
			return 0;
		last_ms *= retries_in_place ? 1 + (uint64_t)step.retries : 1;
		sum_ms += last_ms;
	}
	return sum_ms;
}

uint64_t job_spec_warn_after_ms(const struct job_spec *spec, uint32_t i)
{
	if (spec->warn_before_ms == 0)
		return 0;
	const uint64_t own_ms = job_spec_step(spec, i).timeout_ms;
	const uint64_t timeout_ms = own_ms ? own_ms : spec->timeout_ms;

	return timeout_ms > spec->warn_before_ms ? timeout_ms - spec->warn_before_ms : 0;
}

uint32_t job_spec_warned_step_count(const struct job_spec *spec)
{
	uint32_t count = 0;

	for (uint32_t i = job_spec_step_count(spec); i-- > 0;)
		count += job_spec_warn_after_ms(spec, i) > 0;
	return count;
}

static bool has_parallel_steps(const struct job_spec *spec)
{
	uint32_t count = job_spec_step_count(spec), i = 0;

	while (i < count && job_spec_block_end(spec, i) == i + 1)
		i++;
	return i < count;
}

bool job_spec_is_parallel(const struct job_spec *spec)
{
	return spec->array.step > 0 || spec->layouts.processes > 0 || job_spec_is_gang(spec) ||
	       has_parallel_steps(spec);
}

/* --- extensions --- */

static bool is_extension_set(const struct job_attribute *attribute, const struct job_spec *spec)
{
	const void *member = job_attribute_member(attribute, spec);

	switch (attribute->type) {
	case ATTRIBUTE_TEXT:
	case ATTRIBUTE_RESOURCES:
		return *(const char *)member != '\0';
	case ATTRIBUTE_BOOL:
	case ATTRIBUTE_NUMBER:
		return job_attribute_get(attribute, spec) != 0;
	case ATTRIBUTE_LIST:
		return ((const struct bytes *)member)->len > 1; /* an empty array is one byte */
	case ATTRIBUTE_ARRAY:
		return spec->array.step > 0;
	case ATTRIBUTE_LINES:
		return spec->lines.count > 0;
	case ATTRIBUTE_FILES:
		return job_files_any(member);
	case ATTRIBUTE_LAYOUTS:
		return spec->layouts.processes > 0;
	case ATTRIBUTE_INDIRECT:
		break;
	}
	return false;
}

static void encode_extension(struct pack *p, const struct job_attribute *attribute,
			     const struct job_spec *spec)
{
	const void *member = job_attribute_member(attribute, spec);
	const enum attribute_type type = attribute->type;

	pack_u64(p, attribute->tag);
	if (type == ATTRIBUTE_NUMBER)
		pack_u64(p, job_attribute_get(attribute, spec));
	else if (type == ATTRIBUTE_BOOL)
		pack_bool(p, true);
	else if (type == ATTRIBUTE_LIST)
		pack_raw(p, *(const struct bytes *)member);
	else if (type == ATTRIBUTE_ARRAY)
		job_array_encode(p, member);
	else if (type == ATTRIBUTE_LINES)
		job_lines_encode(p, member);
	else if (type == ATTRIBUTE_FILES)
		job_files_encode(p, member);
	else if (type == ATTRIBUTE_LAYOUTS)
		job_layouts_encode(p, member);
	else
		pack_str(p, member);
}

static void decode_extension(struct unpack *u, const struct job_attribute *attribute,
			     struct job_spec *spec)
{
	void *member = job_attribute_member(attribute, spec);
	const enum attribute_type type = attribute->type;
	const uint64_t number = type == ATTRIBUTE_NUMBER ? unpack_u64(u) : 0;

	if (number > attribute->max)
		unpack_fail(u, ERR_TOO_BIG);
	else if (type == ATTRIBUTE_NUMBER)
		job_attribute_set(attribute, spec, number);
	else if (type == ATTRIBUTE_BOOL)
		job_attribute_set(attribute, spec, unpack_bool(u));
	else if (type == ATTRIBUTE_LIST)
		*(struct bytes *)member =
			attribute->decode ? attribute->decode(u) : string_array_decode(u, 1);
	else if (type == ATTRIBUTE_ARRAY)
		spec->array = job_array_decode(u);
	else if (type == ATTRIBUTE_LINES)
		spec->lines = job_lines_decode(u);
	else if (type == ATTRIBUTE_FILES)
		job_files_decode(u, member);
	else if (type == ATTRIBUTE_LAYOUTS)
		spec->layouts = job_layouts_decode(u);
	else if (type == ATTRIBUTE_RESOURCES)
		resource_request_decode(u, member);
	else
		unpack_str(u, member, attribute->size);
	if (unpack_err(u) == OK && !is_extension_set(attribute, spec))
		unpack_fail(u, ERR_MALFORMED); /* not canonical: defaults must be omitted */
}

/* NULL if the tag is unknown. */
static const struct job_attribute *find_extension(uint32_t tag)
{
	for (const struct job_attribute *a = job_attributes; a->name; a++)
		if (a->tag && a->tag == tag)
			return a;
	return NULL;
}

/* A bit for the tag of each attribute that is set. */
static uint64_t extension_tags(const struct job_spec *spec)
{
	uint64_t tags = 0;

	for (const struct job_attribute *a = job_attributes; a->name; a++)
		if (a->tag && is_extension_set(a, spec))
			tags |= UINT64_C(1) << a->tag;
	return tags;
}

static void encode_extensions(struct pack *p, const struct job_spec *spec, uint64_t tags)
{
	pack_array(p, 2 * (1 + (uint32_t)__builtin_popcountll(tags)));
	pack_u64(p, spec->steps.len > 0 ? TAG_STEPS : TAG_COMMAND);
	pack_raw(p, spec->steps.len > 0 ? spec->steps : spec->command);
	for (uint32_t tag = 0; tag < TAG_LIMIT; tag++)
		if (tags >> tag & 1)
			encode_extension(p, find_extension(tag), spec);
}

static void decode_extensions(struct unpack *u, struct job_spec *spec)
{
	uint32_t n = unpack_array(u, 2), previous_tag = 0;

	if (n % 2 != 0)
		unpack_fail(u, ERR_MALFORMED);
	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i += 2) {
		const uint32_t tag = unpack_u32(u);
		const struct job_attribute *attribute = find_extension(tag);

		if (tag <= previous_tag)
			unpack_fail(u, ERR_MALFORMED);
		else if (tag == TAG_COMMAND)
			spec->command = unpack_strings(u, 1, JOB_ARGUMENTS_MAX);
		else if (tag == TAG_STEPS)
			spec->steps = decode_steps(u);
		else if (attribute)
			decode_extension(u, attribute, spec);
		else
			unpack_fail(u, ERR_VERSION);
		previous_tag = tag;
	}
	if (previous_tag <= TAG_COMMAND) /* a command alone has no extended form */
		unpack_fail(u, ERR_MALFORMED);
}

bool job_spec_has_extensions(const struct job_spec *spec)
{
	return spec->steps.len > 0 || extension_tags(spec) != 0;
}

/* --- sizes and versions --- */

/* For each step's result to say which download patterns its archive lacks. */
static size_t size_for_gaps(const struct job_spec *spec)
{
	const size_t patterns_len = spec->exec_options.files.download.len;
	const uint32_t step_count = patterns_len > 0 ? job_spec_step_count(spec) : 0;

	if (step_count <= 1)
		return 0;
	return min_u64(step_count, STEPS_MAX) * PATTERN_SET_SIZE(patterns_len);
}

size_t job_spec_size(const struct job_spec *spec)
{
	return spec->command.len + spec->steps.len + spec->env.len + spec->constraints.len +
	       spec->dependencies.len + spec->array.runs.len + spec->exec_options.secrets.len +
	       spec->exec_options.image.mounts.len + spec->exec_options.files.download.len +
	       spec->exec_options.files.inputs.text.len + spec->columns.len + spec->row_files.len +
	       spec->inherited_env.len + spec->exec_options.here.len + size_for_gaps(spec);
}

void job_spec_set_lines(struct job_spec *spec, struct job_lines lines)
{
	spec->lines = lines;
	if (spec->array.step > 0)
		return;
	spec->array.first = spec->array.step = 1;
	spec->array.last = lines.count;
}

/* The director puts it first in the environment. */
struct bytes job_spec_line(const struct job_spec *spec)
{
	struct unpack u = unpack_of(spec->env);

	(void)unpack_array(&u, 1);
	struct bytes first = unpack_text(&u, JOB_TEXT_MAX);
	return bytes_strip_prefix(&first, BYTES(LINE_VARIABLE)) ? first : (struct bytes){0};
}

bool job_spec_has_certified_constraint(const struct job_spec *spec)
{
	struct unpack u;

	if (certified_constraints_exist(spec->constraints))
		return true;
	for (uint32_t left = unpack_init_array(&u, spec->steps); left > 0; left--)
		if (certified_constraints_exist(decode_step(&u).constraints))
			return true;
	return false;
}

uint32_t job_spec_schema_version(const struct job_spec *spec)
{
	uint32_t version = 0;

	for (const struct job_attribute *a = job_attributes; a->name; a++)
		if (a->since > version && is_extension_set(a, spec))
			version = a->since;
	return version;
}

uint32_t job_spec_required_capabilities(const struct job_spec *spec)
{
	const bool needs_supervision =
		spec->stdout_path[0] || spec->stderr_path[0] || spec->warn_before_ms > 0;

	return exec_options_required_capabilities(&spec->exec_options) |
	       (needs_supervision ? EXEC_CAP_SUPERVISION : 0u) |
	       (spec->check[0] ? EXEC_CAP_SUPERVISION | EXEC_CAP_OWN_LEASE : 0u) |
	       (spec->input.session[0] ? EXEC_CAP_SUPERVISION | EXEC_CAP_INPUT : 0u) |
	       (spec->checkpoint[0] ? EXEC_CAP_FILES : 0u) |
	       (spec->always || spec->lease_ms > 0 ? EXEC_CAP_OWN_LEASE : 0u);
}

/* --- spec --- */

uint32_t job_spec_field_count(const struct job_spec *spec)
{
	return job_spec_has_extensions(spec) ? BASE_FIELDS + 1 : BASE_FIELDS;
}

void job_spec_encode(struct pack *p, const struct job_spec *spec)
{
	const struct bytes none = {0};
	const uint64_t tags = extension_tags(spec);
	const bool extended = spec->steps.len > 0 || tags != 0;

	must((spec->command.len > 0) != (spec->steps.len > 0));
	field_encode_array(p, extended ? none : spec->command);
	field_encode_array(p, spec->env);
	pack_str(p, spec->name);
	pack_str(p, spec->user);
	pack_str(p, spec->directory);
	pack_u64(p, spec->timeout_ms);
	pack_u64(p, spec->on_lost);
	pack_u64(p, spec->priority);
	pack_u64(p, spec->kill_after_ms);
	pack_u64(p, spec->max_output);
	if (extended)
		encode_extensions(p, spec, tags);
}

void job_spec_decode(struct unpack *u, uint32_t field_count, struct job_spec *spec)
{
	bool extended = field_count > BASE_FIELDS;

	*spec = (struct job_spec){0};
	spec->command = unpack_strings(u, extended ? 0 : 1, JOB_ARGUMENTS_MAX);
	spec->env = string_array_decode(u, 0);
	unpack_str(u, spec->name, sizeof(spec->name));
	unpack_str(u, spec->user, sizeof(spec->user));
	unpack_str(u, spec->directory, sizeof(spec->directory));
	spec->timeout_ms = unpack_u64(u);
	uint32_t on_lost = unpack_u32(u);
	spec->priority = unpack_u32(u);
	spec->kill_after_ms = unpack_u32(u);
	spec->max_output = unpack_u64(u);
	if (on_lost > ON_LOST_HOLD || spec->priority > JOB_PRIORITY_MAX ||
	    field_count < BASE_FIELDS)
		unpack_fail(u, ERR_MALFORMED);
	if (field_count > BASE_FIELDS + 1)
		unpack_fail(u, ERR_VERSION);
	if (unpack_err(u) != OK)
		return;
	spec->on_lost = (enum on_lost)on_lost;
	if (!extended)
		return;
	if (spec->command.len != 1)
		unpack_fail(u, ERR_MALFORMED);
	spec->command = (struct bytes){0};
	decode_extensions(u, spec);
	if ((spec->command.len > 0) == (spec->steps.len > 0))
		unpack_fail(u, ERR_MALFORMED);
}

/* --- validation --- */

/* True if every string has a non-empty name followed by `=`. */
static bool all_name_value_pairs(struct bytes strings, bool allow_certified)
{
	struct unpack u;
	const uint32_t n = unpack_init_array(&u, strings);

	for (uint32_t i = 0; i < n; i++) {
		struct bytes text = unpack_text(&u, JOB_TEXT_MAX);
		const uint8_t *equals = text.len ? memchr(text.data, '=', text.len) : NULL;

		if ((!equals || equals == text.data) &&
		    !(allow_certified && is_certified_constraint(text)))
			return false;
	}
	return unpack_err(&u) == OK;
}

static bool has_long_string(struct bytes strings)
{
	struct unpack u = unpack_of(strings);

	if (strings.len <= JOB_TEXT_MAX)
		return false;
	return unpack_strings(&u, 0, UINT32_MAX).len == 0;
}

static const char *check_sizes(const struct job_spec *spec)
{
	if (job_spec_size(spec) > JOB_SIZE_MAX)
		return ERROR_JOB_TOO_LARGE;
	if (has_long_string(spec->env) || has_long_string(spec->inherited_env))
		return "an environment variable is longer than the limit of 64 KiB";
	if (spec->exec_options.secrets.len > JOB_TEXT_MAX)
		return "the secrets are larger than the limit of 64 KiB";
	if (spec->optional_downloads > job_files_count_patterns(spec->exec_options.files.download))
		return "the job has more optional download paths than download paths";
	if (spec->constraints.len > JOB_TEXT_MAX)
		return "the constraints are larger than the limit of 64 KiB";
	if (spec->array.step > 0 &&
	    count_items(spec->env) + (spec->lines.count > 0) > ARGV_MAX - ARRAY_ENV_COUNT)
		return "too many environment variables to add WITAN_INDEX and WITAN_ARRAY: the "
		       "limit is 1024";
	return NULL;
}

static const char *check_tasks(const struct job_spec *spec)
{
	if (!spec->nodes && !spec->tasks_per_node && spec->layouts.processes == 0)
		return NULL;
	if (count_items(spec->env) > ARGV_MAX - LAUNCH_VARIABLES_MAX)
		return "a job with `nodes` or `tasks_per_node` has at most 1,000 environment "
		       "variables";
	if (job_spec_task_count(spec) > STEPS_MAX)
		return "a job has at most 256 tasks; to start more processes, use one task per "
		       "node";
	if (spec->steps.len > 0 &&
	    (count_items(spec->steps) > 1 || job_spec_step(spec, 0).constraints.len > 1))
		return "a job with `nodes` or `tasks_per_node` has one command, not steps";
	if (job_spec_is_gang(spec) && spec->terminal[0])
		return "a job with several nodes or tasks has no terminal; use `witan job exec "
		       "--pty`";
	return NULL;
}

static const char *check_preemptible(const struct job_spec *spec)
{
	if (spec->terminal[0])
		return "a job on a terminal runs once, so it cannot be preemptible";
	if (spec->on_lost == ON_LOST_FAIL)
		return "a job with on_lost = fail runs at most once, so it cannot be preemptible";
	if (!job_spec_is_gang(spec) && has_parallel_steps(spec))
		return "a job with parallel steps cannot be preemptible";
	return NULL;
}

static bool has_program(struct bytes command)
{
	struct unpack u = unpack_of(command);

	(void)unpack_array(&u, 1);
	return unpack_text(&u, JOB_TEXT_MAX).len > 0;
}

uint32_t job_spec_cpu_percent(const struct job_spec *spec)
{
	return spec->reserved_cpu_percent ? spec->reserved_cpu_percent
					  : spec->exec_options.limits.cpu_percent;
}

static const char *check_checkpoint(const struct job_spec *spec)
{
	AUTO_BUFFER patterns = BUFFER_INIT(DOWNLOAD_TEXT_MAX);

	if (spec->exec_options.files.checkpoint.path.len > 0)
		return "only the director may choose the checkpoint to restore";
	if (!spec->checkpoint[0])
		return NULL;
	if (job_spec_is_gang(spec))
		return "checkpoint is not supported for multi-node jobs";
	if (job_spec_step_count(spec) > 1)
		return "checkpoint is not supported for a job with several steps";
	if (spec->terminal[0])
		return "checkpoint is not supported for a job on a terminal";
	if (spec->directory[0])
		return "checkpoint cannot be combined with a directory: it is unpacked into a new "
		       "one";
	const bool is_valid = job_files_add_download(&patterns, spec->checkpoint) == NULL;

	return is_valid ? NULL
			: "checkpoint must be a path inside the job's directory, such as state/";
}

static const char *check_columns(const struct job_spec *spec)
{
	struct misplaced_column misplaced;
	struct columns columns;

	if (spec->columns.len == 0)
		return NULL;
	if (spec->lines.count == 0)
		return "the job has columns, but no rows";
	columns_read(spec->columns, &columns);
	for (uint32_t i = 0; i < job_spec_step_count(spec); i++)
		if (columns_find_misplaced(&columns, spec->exec_options.image.entrypoint,
					   job_spec_step(spec, i).command, &misplaced))
			return "{NAME} in a script, or beside spaces, quotes or brackets, could "
			       "run a value as code; read the variable instead, as in "
			       "\"$" COLUMN_VARIABLE_PREFIX "NAME\"";
	return columns_check(&columns, spec->env);
}

const char *job_spec_check_here(const struct job_spec *spec)
{
	if (spec->exec_options.image.reference[0])
		return "--here cannot be combined with an image, which has its own files and users";
	if (spec->user[0])
		return "--here runs a job only as you, so it cannot be combined with `user`";
	return NULL;
}

static const char *check_inheritance(const struct job_spec *spec)
{
	if (spec->exec_options.here.len == 0)
		return spec->inherited_env.len > 0 ? "only a job with --here inherits variables"
						   : NULL;
	if (!spec->directory[0] || !all_name_value_pairs(spec->inherited_env, false))
		return "a job with --here needs a directory, and variables that are NAME=value";
	if (count_items(spec->env) + count_items(spec->inherited_env) + count_items(spec->columns) >
	    HERE_VARIABLES_MAX)
		return ERROR_TOO_MANY_VARIABLES_HERE;
	return job_spec_check_here(spec);
}

const char *job_spec_validate(const struct job_spec *spec)
{
	uint32_t count = job_spec_step_count(spec);
	const char *problem = check_tasks(spec) ? check_tasks(spec) : check_sizes(spec);

	if (!problem)
		problem = job_image_validate(&spec->exec_options.image);
	if (!problem)
		problem = check_checkpoint(spec);
	if (!problem)
		problem = check_columns(spec);
	if (!problem)
		problem = row_files_check(spec);
	if (!problem)
		problem = check_inheritance(spec);
	if (!problem) {
		const struct job_step first = job_spec_step(spec, 0);

		problem = always_check_spec(spec, count, &first);
	}
	if (problem)
		return problem;
	for (uint32_t i = 0; i < count; i++) {
		struct job_step step = job_spec_step(spec, i);

		if (!has_program(step.command) && (!spec->exec_options.image.reference[0] ||
						   !bytes_equal(step.command, IMAGE_COMMAND)))
			return "the job has no program to run";
		if (!all_name_value_pairs(step.constraints, true))
			return "a step's `on` is not label=value";
		problem = certified_constraints_validate(step.constraints);
		if (problem)
			return problem;
		if (step.constraints.len > 1 &&
		    !certified_constraints_include(step.constraints, spec->constraints))
			return "a step's `on` replaces the job's, so it must repeat the job's "
			       "certified constraints";
		if (i == 0 && step.with_previous)
			return "the first step cannot have `beside`";
		if (step.with_previous && step.pause_before)
			return "a step cannot have both `beside` and `pause_before`";
	}
	if (!all_name_value_pairs(spec->env, false))
		return "an environment entry is not NAME=value";
	if (spec->lines.count > 0 &&
	    (spec->array.first == 0 || spec->array.last > spec->lines.count))
		return "the array's indexes must be between 1 and the number of lines or rows";
	if (spec->kind[0] && !service_name_is_valid(spec->kind))
		return "a kind has only letters, digits and . _ -, and starts with a letter or "
		       "digit";
	if (!all_name_value_pairs(spec->constraints, true))
		return "an `on` constraint is not label=value";
	problem = certified_constraints_validate(spec->constraints);
	if (problem)
		return problem;
	if (spec->exec_options.limits.memory != 0 &&
	    spec->exec_options.limits.memory < JOB_MEMORY_MIN)
		return "the memory limit must be at least 1MiB";
	if (spec->terminal[0] && (spec->steps.len > 0 || spec->array.step > 0 ||
				  spec->exec_options.files.input.size > 0))
		return "a job on a terminal runs once, and reads the terminal: it cannot have "
		       "steps, "
		       "retries, an array or --stdin";
	if (spec->terminal[0] && spec->check[0])
		return "a job on a terminal cannot have a `check`";
	if (job_stdin_is_set(&spec->input) &&
	    (spec->terminal[0] || spec->exec_options.files.input.size > 0))
		return "a job has only one standard input";
	if (spec->input.session[0] && id_parse(spec->input.session, &(struct id){0}) != OK)
		return "the session for standard input is not an id";
	if (spec->directory[0] != '\0' && spec->directory[0] != '/')
		return "the directory is not an absolute path";
	if (spec->exec_options.files.upload.size > 0 && spec->directory[0])
		return "upload cannot be combined with a directory: files are unpacked into a new "
		       "one";
	if (spec->exec_options.files.inputs.text.len > 0 && spec->directory[0])
		return "input cannot be combined with a directory: files are unpacked into a new "
		       "one";
	if (!mail_types_parse(bytes_str(spec->mail_type), &(uint32_t){0}))
		return "mail_type takes " MAIL_TYPE_NAMES ", separated by commas";
	if (spec->preemptible && check_preemptible(spec))
		return check_preemptible(spec);
	if (spec->mail_user[0] && !spec->mail_type[0])
		return "mail_user requires mail_type, such as END or FAIL";
	if (spec->max_failures > 0 && spec->array.step == 0 && spec->lines.count == 0)
		return "max_failures requires an array";
	return job_inputs_validate(spec->exec_options.files.inputs.text);
}
