/* Builds the root of an array element's own upload, which no scheduler stores
 * (sched/shared/proto/files/part_selection.h). */
#include "sched/files/transfer/part_list.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/proto/files/part_selection.h"

enum blob_state element_root_build(struct transfer *t, struct id job, const struct blob_id *id,
				   struct buffer *out)
{
	struct job element;

	if (id->parts_size == 0 || !t->config.map || id_is_none(job) ||
	    !job_record_read(t->config.map, job, &element))
		return BLOB_MISSING;
	const struct row_files files = row_files_of(&element.spec);

	if (files.whole.size == 0 || !blob_id_equal(&element.spec.exec_options.files.upload, id))
		return BLOB_MISSING;
	const struct part_list *list = part_list_find(t, &files.whole);

	if (!list && blob_table_find(&t->table, &files.whole))
		return verify_start(t, &files.whole); /* that loads it */
	if (!list || part_selection_build_root(&list->parts, files.shared, files.own, out) != OK)
		return BLOB_MISSING;
	const struct blob_id built = part_selection_root_id(buffer_bytes(out), id->uid);

	return blob_id_equal(&built, id) ? BLOB_READY : BLOB_MISSING;
}
