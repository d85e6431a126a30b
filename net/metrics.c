/* Metric updates and the Prometheus text format. */
#include "net/metrics.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"

enum metric_kind { COUNTER, GAUGE, HISTOGRAM };

static const struct metric_def {
	const char *name, *label, *help;
	enum metric_kind kind;
} metric_defs[METRIC_COUNT] = {
#define X(id, kind_, name_, label_, help_)                                                         \
	{.name = name_, .label = label_, .help = help_, .kind = kind_},
	METRICS(X)
#undef X
};

/* The histogram metrics, in table order. */
static const enum metric histogram_metrics[] = {
#define METRIC_ID_COUNTER(id)
#define METRIC_ID_GAUGE(id)
#define METRIC_ID_HISTOGRAM(id)        id,
#define X(id, kind, name, label, help) METRIC_ID_##kind(id)
	METRICS(X)
#undef X
};

static const uint64_t bucket_bounds_us[] = METRIC_BOUNDS;
static_assert(sizeof(bucket_bounds_us) / sizeof(bucket_bounds_us[0]) + 1 == METRIC_BUCKETS,
	      "one bucket is unbounded");

static size_t histogram_index(enum metric metric)
{
	size_t i = 0;

	while (i < HISTOGRAM_COUNT && histogram_metrics[i] != metric)
		i++;
	must(i < HISTOGRAM_COUNT);
	return i;
}

void metrics_add(struct metrics *m, enum metric metric, uint64_t delta)
{
	must((unsigned)metric < METRIC_COUNT);
	must(metric_defs[metric].kind == COUNTER);
	m->values[metric] += delta;
}

void metrics_set(struct metrics *m, enum metric metric, uint64_t value)
{
	must((unsigned)metric < METRIC_COUNT);
	must(metric_defs[metric].kind == GAUGE);
	m->values[metric] = value;
}

void metrics_set_total(struct metrics *m, enum metric metric, uint64_t total)
{
	must((unsigned)metric < METRIC_COUNT);
	must(metric_defs[metric].kind == COUNTER);
	m->values[metric] = total;
}

void metrics_observe(struct metrics *m, enum metric metric, uint64_t duration_us)
{
	must((unsigned)metric < METRIC_COUNT);
	must(metric_defs[metric].kind == HISTOGRAM);

	struct histogram *histogram = &m->histograms[histogram_index(metric)];
	size_t i = 0;

	while (i < METRIC_BUCKETS - 1 && duration_us > bucket_bounds_us[i])
		i++;
	histogram->buckets[i]++;
	histogram->sum_us += duration_us;
	m->values[metric]++;
}

__attribute__((format(printf, 2, 3))) static enum err print_line(struct buffer *out,
								 const char *format, ...)
{
	char text[256];
	va_list args;

	va_start(args, format);
	int len = vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	must(len > 0 && (size_t)len < sizeof(text));
	return buffer_append(out, bytes_of(text, (size_t)len));
}

static enum err print_header(struct buffer *out, const struct metric_def *def)
{
	static const char *const kinds[] = {"counter", "gauge", "histogram"};
	enum err err = print_line(out, "# HELP witan_%s %s.\n", def->name, def->help);

	return err == OK ? print_line(out, "# TYPE witan_%s %s\n", def->name, kinds[def->kind])
			 : err;
}

#define SECONDS_FORMAT "%llu.%06llu"
#define SECONDS_OF(us) (unsigned long long)((us) / 1000000), (unsigned long long)((us) % 1000000)

static enum err print_histogram(const struct metrics *m, enum metric metric, struct buffer *out)
{
	const struct histogram *histogram = &m->histograms[histogram_index(metric)];
	const char *name = metric_defs[metric].name;
	unsigned long long cumulative = 0;
	enum err err = OK;

	for (size_t i = 0; i < METRIC_BUCKETS - 1 && err == OK; i++) {
		cumulative += histogram->buckets[i];
		err = print_line(out, "witan_%s_bucket{le=\"" SECONDS_FORMAT "\"} %llu\n", name,
				 SECONDS_OF(bucket_bounds_us[i]), cumulative);
	}
	cumulative += histogram->buckets[METRIC_BUCKETS - 1];
	must(cumulative == m->values[metric]);
	if (err == OK)
		err = print_line(out, "witan_%s_bucket{le=\"+Inf\"} %llu\n", name, cumulative);
	if (err == OK)
		err = print_line(out, "witan_%s_sum " SECONDS_FORMAT "\n", name,
				 SECONDS_OF(histogram->sum_us));
	return err == OK ? print_line(out, "witan_%s_count %llu\n", name, cumulative) : err;
}

enum err metrics_print(const struct metrics *m, struct buffer *out)
{
	enum err err = OK;

	for (size_t i = 0; i < METRIC_COUNT && err == OK; i++) {
		const struct metric_def *def = &metric_defs[i];

		if (i == 0 || strcmp(def->name, metric_defs[i - 1].name) != 0)
			err = print_header(out, def);
		if (err != OK)
			break;
		if (def->kind == HISTOGRAM)
			err = print_histogram(m, (enum metric)i, out);
		else
			err = print_line(out, "witan_%s%s%s%s %llu\n", def->name,
					 def->label[0] ? "{" : "", def->label,
					 def->label[0] ? "}" : "",
					 (unsigned long long)m->values[i]);
	}
	return err;
}

enum err metrics_print_labelled(const struct labelled_gauge *gauge, const char *name,
				uint64_t value, bool is_first, struct buffer *out)
{
	const struct metric_def def = {.name = gauge->name, .kind = GAUGE, .help = gauge->help};
	const enum err err = is_first ? print_header(out, &def) : OK;

	if (err != OK)
		return err;
	return print_line(out, "witan_%s{%s=\"%s\"} %.15g\n", def.name, gauge->label, name,
			  (double)value / gauge->divisor);
}
