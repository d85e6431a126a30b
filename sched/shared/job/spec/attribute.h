/* Job attributes. One row of the table in attribute_table.c declares an attribute to the spec's
 * codec and schema gate (spec.c), job files (job_file_keys.c), flags (cli/job/submit/submit_options.c),
 * API requests (net/http/api/job_request.c), the builder behind those three (builder.c), the views
 * of a job (sched/director/rpc/job_attributes.c) and the manual (`make cli-docs`). */
#pragma once

#include "core/base/pack.h"

#define JOB_ATTRIBUTES_MAX 96u

enum attribute_type {
	/* The compound types. The row gives their names, order, encoding and parser. */
	ATTRIBUTE_INDIRECT, /* encoded as part of another row, or directly by spec.c */
	ATTRIBUTE_LIST,     /* an encoded array in a struct bytes */
	ATTRIBUTE_RESOURCES,
	ATTRIBUTE_ARRAY,
	ATTRIBUTE_LINES,
	ATTRIBUTE_FILES,
	ATTRIBUTE_LAYOUTS,

	/* The scalars need no code beyond their row. */
	ATTRIBUTE_TEXT,
	ATTRIBUTE_BOOL,
	ATTRIBUTE_NUMBER, /* a uint32_t, a uint64_t or an enum */
};

/* What a number counts. Flags and job files write it as `30s`, `2G` or `0.5`; the API takes the
 * stored number, except for choices and times. */
enum attribute_unit {
	UNIT_COUNT,
	UNIT_CHOICE, /* an index into `choices` */
	UNIT_MS,
	UNIT_BYTES,
	UNIT_CPU_PERCENT,
	UNIT_WALL_US,
};

enum attribute_scope {
	OF_JOB,       /* a member of struct job_spec */
	OF_STEP,      /* a member of struct job_step */
	OF_EACH_STEP, /* the same, and a value for the job is the default for its steps */
};

/* What a job file does with the quotes around a value and a comment after it. Use the default for
 * new keys; existing files and stored services depend on the others. */
enum attribute_quoting {
	QUOTING_REMOVE,
	QUOTING_WARN,      /* free text: keep both, and warn */
	QUOTING_IF_QUOTED, /* may contain ` #`: like QUOTING_WARN unless it is quoted */
	QUOTING_KEEP,
};

/* Each is narrower than the one before. Admins count as the owner. */
enum attribute_audience { SHOWN_TO_ALL, SHOWN_TO_OWNER, SHOWN_TO_NOBODY };

/* How the builder (sched/shared/job/spec/builder.h) reads one value of a compound attribute. */
enum attribute_parser {
	PARSER_NONE,   /* a scalar, or a value that the front end has to fetch, such as a secret */
	PARSER_STRING, /* for an encoded array of strings, which job_spec_validate() checks */
	PARSER_VARIABLE, /* NAME=value, which replaces an earlier value of that name */
	PARSER_AFTER,    /* jobs, separated by commas or blanks */
	PARSER_AFTER_OK,
	PARSER_GPUS,
	PARSER_RESOURCES,
	PARSER_INDEXES,
	PARSER_DOWNLOAD,
	PARSER_DOWNLOAD_OPTIONAL,
	PARSER_INPUT,
};

struct job_attribute {
	const char *name;
	/* Set these only for a name that was released differently, or to "" if that input does not
	 * have the attribute. Read them with job_attribute_flag() and its siblings. */
	const char *flag, *key, *api;
	const char *alias;      /* a second flag, with its dashes */
	const char *api_object; /* the field of the request that contains this one, if any */
	const char *value;      /* the flag's placeholder */
	const char *help;
	const char *api_help;       /* if it differs */
	const char *const *choices; /* NULL-terminated */
	/* Validates an ATTRIBUTE_LIST. If NULL, the list holds strings. */
	struct bytes (*decode)(struct unpack *u);

	/* The range of a number, or the maximum length of a text. Raising a released maximum needs
	 * a schema gate, because the codec enforces it. */
	uint64_t min, max;
	/* If not 0, a lower maximum for services and calendar entries, whose files every director
	 * parses again. */
	/* UPGRADE_FROM(0.6.0): its director refuses more. Accept more from the next level on. */
	uint32_t stored_max;

	enum attribute_type type;
	enum attribute_parser parser;
	enum attribute_unit unit;
	enum attribute_scope scope;
	enum attribute_quoting quoting;
	enum attribute_audience audience;
	uint16_t offset, size; /* of the member */
	uint8_t tag;        /* of its extension; 0 if it is encoded otherwise. Never reuse one. */
	uint8_t since;      /* the level that the tag needs; 0 if every director has that level */
	bool repeatable;    /* a job file may give its key several times */
	bool api_with_file; /* a request may combine it with a job file, which it overrides */
};

/* Ends with a row without a name. */
extern const struct job_attribute job_attributes[];
/* Indexed by enum on_lost, and NULL-terminated. */
extern const char *const on_lost_names[];

struct attribute_text {
	char s[64];
};

/* The first row with this name, which must exist. */
const struct job_attribute *job_attribute_named(const char *name);
bool job_attribute_is_scalar(const struct job_attribute *attribute);

/* Its name in each input; empty if that input does not have it. */
struct attribute_text job_attribute_flag(const struct job_attribute *attribute);
const char *job_attribute_key(const struct job_attribute *attribute);
const char *job_attribute_api_name(const struct job_attribute *attribute);

/* `owner` is the job_spec or job_step that the attribute's scope calls for. */
void *job_attribute_member(const struct job_attribute *attribute, const void *owner);
/* For a number or a bool. The value must be in range. */
uint64_t job_attribute_get(const struct job_attribute *attribute, const void *owner);
void job_attribute_set(const struct job_attribute *attribute, void *owner, uint64_t value);

/* Parse a number, other than a choice, as flags and job files write it, and check its range. On
 * failure, `expected` says what would be valid, as in "a number from 0 to 100". */
MUST_USE bool job_attribute_parse(const struct job_attribute *attribute, const char *text,
				  uint64_t *out, struct attribute_text *expected);
/* A number, a choice or a bool, as job files write it. */
struct attribute_text job_attribute_format(const struct job_attribute *attribute, uint64_t value);
