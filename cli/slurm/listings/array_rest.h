/* The elements of an array that have no row in a listing: those that have not started, and those that
 * have left the history. */
#pragma once

#include "cli/slurm/listings/job_pages.h"

/* It must not be copied. */
struct array_rest {
	struct slurm_job job; /* the array; its number is 0 if none is being read */
	struct job_array range;
	struct buffer range_storage;
	uint32_t next_index; /* the elements below it have had a record */
	bool is_throttled, is_cancelled;
	/* UPGRADE_FROM(0.6.0): remove this. Its director reveals `is_cancelled` only in an element. */
	bool may_be_cancelled;

	uint32_t following_index; /* the lowest that the next row can have */
	uint32_t earlier_count;   /* of the rows below next_index */
	uint32_t *later;          /* the indexes of the other rows */
	uint32_t later_count, later_capacity;
};

/* Call these three in order. The counts in the array's row are older than the rows of its elements, so
 * an element that starts in between is not missed. */
void array_rest_init(struct array_rest *rest, const struct listed_row *array);
/* Returns false, and notes nothing, if the row comes after the array's elements. */
bool array_rest_takes_row(struct array_rest *rest, const struct listed_row *row);
void array_rest_finish(struct array_rest *rest);
void array_rest_fini(struct array_rest *rest);

/* What the elements without a record have in common. Returns false if there are none. */
bool array_rest_describe(const struct array_rest *rest, struct slurm_job *out);
/* As in `3-9%2`. */
const char *array_rest_folded_indexes(const struct array_rest *rest);
bool array_rest_has_row(const struct array_rest *rest, uint32_t index);
/* The elements that have left the history, if the listing has every element with a record. */
uint32_t array_rest_count_forgotten(const struct array_rest *rest);
