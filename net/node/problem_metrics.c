/* Prints a series for each problem, and the measurements that only some nodes have. */
#include "net/node/problem_metrics.h"

#include <inttypes.h>
#include <stdio.h>

#include "core/proto/https_status.h"
#include "net/node/internal.h"

#define GAUGE_HEADER(name, help) "# HELP witan_" name " " help ".\n# TYPE witan_" name " gauge\n"
#define GAUGE(name, help)        GAUGE_HEADER(name, help) "witan_" name

/* A subject has no control characters, so only these two need an escape. */
static void escape_label(const char *text, char *out)
{
	for (; *text != '\0'; text++) {
		if (*text == '"' || *text == '\\')
			*out++ = '\\';
		*out++ = *text;
	}
	*out = '\0';
}

static enum err print_sample(const char *series, uint64_t value, struct buffer *out)
{
	char number[32];
	const enum err err = buffer_append(out, bytes_str(series));

	snprintf(number, sizeof(number), " %" PRIu64 "\n", value);
	return err == OK ? buffer_append(out, bytes_str(number)) : err;
}

static enum err print_problem(const struct problem *problem, struct buffer *out)
{
	const struct problem_description *kind = problem_describe(problem->kind);
	char subject[2 * sizeof(problem->subject)], series[sizeof(subject) + 192];

	escape_label(problem->subject, subject);
	snprintf(series, sizeof(series),
		 "witan_problem{kind=\"%s\",severity=\"%s\",subject=\"%s\",node=\"%s\"}",
		 kind->name, problem_severity_name(kind->severity), subject,
		 id_is_none(problem->node) ? "" : id_text(problem->node).s);
	return print_sample(series, problem->count, out);
}

static enum err print_problems(struct node *n, struct buffer *out)
{
	static const char header[] = GAUGE_HEADER(
		"problem", "1 for each problem; for the subject (others), how many it stands for");
	AUTO_PROBLEMS list = {0};
	enum err err = OK;
	uint64_t total = 0;

	node_problems_list(n, &list);
	if (list.count > 0)
		err = buffer_append(out, bytes_str(header));
	for (uint32_t i = 0; i < list.count && err == OK; i++) {
		err = print_problem(&list.items[i], out);
		total += list.items[i].count;
	}
	if (err != OK)
		return err;
	return print_sample(
		GAUGE("problems",
		      "Problems of the cluster on a scheduler; elsewhere, of this node"),
		total, out);
}

/* A total that is not known is 0, and must not look like a full disk. */
static enum err print_disk(const struct host_disk *disk, struct buffer *out)
{
	const struct {
		const char *series;
		uint64_t value, total;
	} gauges[] = {
		{GAUGE("disk_size_bytes", "Size of the data directory's file system"),
		 disk->total_bytes, disk->total_bytes},
		{GAUGE("disk_free_bytes", "Space available on it"), disk->free_bytes,
		 disk->total_bytes},
		{GAUGE("disk_free_inodes", "Inodes available on it"), disk->free_inodes,
		 disk->total_inodes},
	};
	enum err err = OK;

	for (size_t i = 0; i < sizeof(gauges) / sizeof(*gauges) && err == OK; i++)
		if (gauges[i].total > 0)
			err = print_sample(gauges[i].series, gauges[i].value, out);
	return err;
}

enum err problem_metrics_print(struct node *n, struct buffer *out)
{
	enum err err = print_problems(n, out);

	if (err == OK && n->host)
		err = print_disk(&n->host->disk, out);
	if (err == OK && n->https && n->https->state == HTTPS_LISTENING)
		err = print_sample(GAUGE("certificate_expiry_timestamp_seconds",
					 "When the HTTPS certificate in use expires"),
				   n->https->expires_us / SECOND_US, out);
	return err;
}
