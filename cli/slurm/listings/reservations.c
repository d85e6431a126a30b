/* Reads maintenance windows, and prints them as reservations. */
#include "cli/slurm/listings/reservations.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "cli/slurm/cluster.h"
#include "cli/slurm/commands/scontrol_record.h"
#include "cli/slurm/listings/time_format.h"
#include "cli/slurm/options/values.h"
#include "core/base/text.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/windows.h"

#define NO_RESERVATIONS "No reservations in the system"

static struct slurm_reservation read_reservation(const struct table *table, uint32_t row)
{
	const char *state = slurm_cell_text(table, row, &window_columns[WINDOW_STATE]);
	struct listing_cell names = column_read(table, row, &window_columns[WINDOW_WORKERS]), name;
	struct slurm_reservation reservation = {
		.name = slurm_cell_text(table, row, &window_columns[WINDOW_NAME]),
		.comment = slurm_cell_text(table, row, &window_columns[WINDOW_REASON]),
		.start_us = slurm_cell_number(table, row, &window_columns[WINDOW_START]),
		.end_us = slurm_cell_number(table, row, &window_columns[WINDOW_END]),
		.is_active = strcmp(state, "active") == 0};

	while (listing_list_next(&names, &name))
		words_add(&reservation.nodes, slurm_copy(name.text));
	return reservation;
}

struct slurm_reservations slurm_reservations_read(void)
{
	AUTO_TABLE table = {0};

	slurm_read_pages(&(struct pages){.method = RPC_WINDOWS}, &table);
	const struct slurm_reservations all = {
		.items = slurm_allocate(table.row_count, sizeof(struct slurm_reservation)),
		.count = table.row_count};

	for (uint32_t row = 0; row < table.row_count; row++)
		all.items[row] = read_reservation(&table, row);
	return all;
}

static bool has_node(const struct slurm_reservation *reservation, const char *node)
{
	return reservation->nodes.count == 0 || words_contain(&reservation->nodes, node);
}

void slurm_reservations_mark_nodes(const struct slurm_nodes *nodes)
{
	const struct slurm_reservations all = slurm_reservations_read();

	for (uint32_t i = 0; i < all.count; i++)
		for (uint32_t k = 0; k < nodes->count && all.items[i].is_active; k++)
			if (has_node(&all.items[i], nodes->items[k].name))
				nodes->items[k].reservation = all.items[i].name;
}

/* --- Output --- */

static struct words node_names(const struct slurm_reservation *reservation,
			       const struct slurm_nodes *nodes)
{
	return reservation->nodes.count > 0 ? reservation->nodes : slurm_nodes_names(nodes);
}

static const char *state_text(const struct slurm_reservation *reservation)
{
	return reservation->is_active ? "ACTIVE" : "INACTIVE";
}

static const char *duration_text(const struct slurm_reservation *reservation)
{
	return slurm_duration_text((reservation->end_us - reservation->start_us) / SECOND_US, true);
}

static void print_reservation(const struct slurm_reservation *reservation,
			      const struct slurm_nodes *nodes, bool one_line)
{
	const struct words names = node_names(reservation, nodes);
	struct words lines = {0};
	uint64_t cpus = 0;

	for (uint32_t i = 0; i < names.count; i++) {
		const struct slurm_node_info *node = slurm_nodes_find(nodes, names.items[i]);

		cpus += node ? node->cpus : 0;
	}
	words_add(&lines,
		  slurm_printf("ReservationName=%s StartTime=%s EndTime=%s Duration=%s",
			       reservation->name, slurm_time_format(reservation->start_us),
			       slurm_time_format(reservation->end_us), duration_text(reservation)));
	words_add(&lines,
		  slurm_printf("Nodes=%s NodeCnt=%u CoreCnt=%" PRIu64
			       " Features=(null) PartitionName=(null) "
			       "Flags=MAINT,IGNORE_JOBS,SPEC_NODES%s",
			       names.count ? words_join(&names, ",") : "(null)", names.count, cpus,
			       reservation->nodes.count ? "" : ",ALL_NODES"));
	words_add(&lines, slurm_printf("TRES=cpu=%" PRIu64, cpus));
	words_add(&lines,
		  slurm_printf("Users=root Groups=(null) Accounts=(null) Licenses=(null) State=%s",
			       state_text(reservation)));
	if (reservation->comment[0])
		words_add(&lines, slurm_printf("Comment=%s", reservation->comment));
	scontrol_print_record(&lines, one_line);
}

int slurm_reservations_show(const char *name, bool one_line)
{
	const struct slurm_reservations all = slurm_reservations_read();
	const struct slurm_nodes nodes = slurm_nodes_read();
	uint32_t count = 0;

	for (uint32_t i = 0; i < all.count; i++) {
		if (name && strcmp(name, all.items[i].name) != 0)
			continue;
		print_reservation(&all.items[i], &nodes, one_line);
		count++;
	}
	if (count == 0 && name)
		return slurm_fail("Reservation %s not found", name);
	if (count == 0)
		puts(NO_RESERVATIONS);
	return 0;
}

int slurm_reservations_list(bool with_header)
{
	const struct slurm_reservations all = slurm_reservations_read();
	const struct slurm_nodes nodes = slurm_nodes_read();
	int width = (int)strlen("RESV_NAME");

	if (all.count == 0) {
		puts(NO_RESERVATIONS);
		return 0;
	}
	for (uint32_t i = 0; i < all.count; i++)
		width = MAX(width, (int)strlen(all.items[i].name));
	if (with_header)
		printf("%-*s  %8s  %19s  %19s  %11s  %s\n", width, "RESV_NAME", "STATE",
		       "START_TIME", "END_TIME", "DURATION", "NODELIST");
	for (uint32_t i = 0; i < all.count; i++) {
		const struct slurm_reservation *reservation = &all.items[i];
		const struct words names = node_names(reservation, &nodes);
		char *line = slurm_printf("%-*s  %8s  %19s  %19s  %11s  %s", width,
					  reservation->name, state_text(reservation),
					  slurm_time_format(reservation->start_us),
					  slurm_time_format(reservation->end_us),
					  duration_text(reservation), words_join(&names, ","));

		text_sanitize(line, false);
		puts(line);
	}
	return 0;
}
