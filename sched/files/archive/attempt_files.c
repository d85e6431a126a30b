/* Unpacks a job's files before its command, and packs its results afterwards. */
#include "sched/files/archive/attempt_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/os/disk_capacity.h"
#include "core/os/fd.h"
#include "core/os/tree_usage.h"
#include "sched/files/archive/checkpoint.h"
#include "sched/files/archive/create.h"
#include "sched/files/archive/extract.h"
#include "sched/files/archive/inputs.h"
#include "sched/files/archive/output_parents.h"
#include "sched/files/archive/rewrites.h"
#include "sched/files/archive/spare_files.h"
#include "sched/files/archive/tree_extract.h"
#include "sched/files/archive/verified_file.h"
#include "sched/shared/proto/exec/reserved_variables.h"
#include "sched/shared/proto/files/job_inputs.h"
#include "sched/worker/image/upload_overlay.h"
#include "sched/worker/os/supervisor_status.h"
#include "sched/worker/report/disk_room.h"
#include "sched/worker/report/report.h"

/* What the job was submitted with. */
struct submitted_files {
	const struct files_plan *plan;
	const struct image_plan *image;
	bool has_upload;
	bool is_tree;
	enum link_copies link_copies;
	const struct tree *tree;
	struct verified_file *archive; /* the upload, unless it is a tree; opened on first use */
	struct verified_file *input;
	struct earlier_results earlier;
	bool is_lasting; /* see LASTING_VARIABLE */
	struct write_evidence evidence;
	struct results_summary saved; /* backs the gaps that save_results() returns */
};

static struct submitted_files submitted; /* a process has one attempt */

/* Under the launcher the ids are signed, but the node's user has supplied the descriptors. */
static void find_submitted_files(struct submitted_files *files, const struct files_plan *plan)
{
	files->plan = plan;
	files->has_upload = plan->upload_id.size > 0;
	files->is_tree = plan->upload_id.parts_size > 0;
	files->is_lasting = getenv(LASTING_VARIABLE) != NULL;
	/* The results may go to that very directory, where a directory cannot replace the link. */
	files->link_copies = files->is_lasting ? COPY_LINKED_FILES : COPY_LINKED_TREES;
	unsetenv(LASTING_VARIABLE);
}

static bool open_input(struct submitted_files *files)
{
	if (!files->plan->has_stdin)
		return true;
	files->input = verified_file_open(FILES_INPUT_FD, &files->plan->stdin_id, "standard input");
	return files->input != NULL;
}

static bool open_archive(struct submitted_files *files)
{
	if (!files->archive)
		files->archive =
			verified_file_open(FILES_UPLOAD_FD, &files->plan->upload_id, "upload");
	return files->archive != NULL;
}

/* Parallel steps take turns to unpack and to pack. Returns the descriptor that holds the lock. */
static int lock_workdir(void)
{
	const int fd = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd >= 0)
		(void)flock(fd, LOCK_EX);
	return fd;
}

static bool unpack_tree(void)
{
	return tree_extract(submitted.tree);
}

static bool has_tree_content(void)
{
	return tree_content_matches(submitted.tree);
}

static bool unpack_upload(struct submitted_files *files)
{
	if (files->is_tree) {
		files->tree = tree_receive(FILES_UPLOAD_FD, &files->plan->upload_id);
		if (!files->tree)
			return false;
		const struct overlay_upload upload = {
			.id = &files->plan->upload_id,
			.size = files->tree->size,
			.unpack = unpack_tree,
			.has_content = files->plan->rereads ? has_tree_content : NULL};
		const bool ok = files->image->overlays_upload
					? upload_overlay_create(files->image, &upload)
					: unpack_tree();
		const bool is_whole = tree_await_parts();

		tree_release_packs();
		return ok && is_whole;
	}
	return open_archive(files) &&
	       extract_stream(&(struct extract_source){
		       .tar = verified_file_tar_source(files->archive, TAR_ANY_FORMAT_OR_GZIP)});
}

static bool unpack_files(struct submitted_files *files)
{
	return (!files->has_upload || unpack_upload(files)) &&
	       (!files->plan->inputs || inputs_unpack(FILES_BUNDLE_FD, files->plan->inputs));
}

static bool unpack_with_marker(struct submitted_files *files)
{
	AUTO_FD fd = open(UNPACK_MARKER, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0)
		return report_errno("create ", UNPACK_MARKER);
	return unpack_files(files) &&
	       (ftruncate(fd, 1) == 0 || report_errno("write ", UNPACK_MARKER));
}

static bool unpack(struct submitted_files *files, enum unpack_mode mode)
{
	struct stat marker;

	if (mode == UNPACK_NOTHING || mode == UNPACK_PRIVATE)
		return mode == UNPACK_NOTHING || unpack_files(files);
	AUTO_FD lock = lock_workdir();
	const bool due =
		lstat(UNPACK_MARKER, &marker) == 0 ? marker.st_size == 0 : mode == UNPACK_SHARED;
	return !due || unpack_with_marker(files);
}

static bool compare_upload(struct submitted_files *files, struct bytes patterns,
			   struct uploaded_files *out)
{
	if (!files->is_tree)
		return open_archive(files) && uploaded_files_compare(out, files->archive, patterns);
	files->tree = tree_receive(FILES_UPLOAD_FD, &files->plan->upload_id);
	if (files->tree)
		uploaded_files_compare_tree(out, files->tree, patterns);
	return files->tree != NULL;
}

/* An input that a pattern names is saved in any case, but must not replace an earlier attempt's file. */
static bool must_compare_inputs(const struct files_plan *plan, struct bytes patterns)
{
	for (struct bytes rest = patterns; plan->checkpoint && rest.len > 0;)
		if (job_inputs_named_by(bytes_split(rest, '\n', &rest)))
			return true;
	return job_inputs_may_match(patterns);
}

static bool compare_files(struct submitted_files *files, struct bytes patterns,
			  struct uploaded_files *out)
{
	bool ok = !files->has_upload || compare_upload(files, patterns, out);

	if (ok && files->plan->inputs && must_compare_inputs(files->plan, patterns))
		ok = inputs_compare(FILES_BUNDLE_FD, files->plan->inputs, patterns, out);
	return ok;
}

static bool write_results(struct submitted_files *files, struct earlier_results earlier,
			  bool *complete, struct output_gaps *gaps)
{
	const struct bytes patterns = files->plan->download;
	struct results_writer *writer = results_writer_open(FILES_RESULTS_FD);
	struct uploaded_files uploaded;
	const struct bytes required = files->plan->required;
	struct result_sources sources = {.patterns = patterns,
					 .uploaded = &uploaded,
					 .earlier = earlier,
					 .link_copies = files->link_copies,
					 .required = required,
					 .is_confined =
						 files->image->reference || files->plan->source,
					 .evidence = files->evidence,
					 .has_unfinished_files = gaps->is_incomplete,
					 .notes_gaps = !supervisor_status_is_attached()};
	/* A reader takes an empty list for a damaged one. */
	const struct bytes footer_patterns = required.len > 0 ? required : BYTES(".\n");
	struct results_summary summary;

	uploaded_files_init(&uploaded);
	const bool is_compared = compare_files(files, patterns, &uploaded);

	if (!rewrites_mark(files->evidence.rewrites, &uploaded))
		sources.earlier.is_incomplete = true;
	bool ok = create_results(writer, &sources, &summary);

	*complete = !summary.has_unreadable;
	if (!is_compared) /* no reason to discard the job's work */
		*complete = report(
			"the results are saved, but may include files that the job did not change");
	if (ok && !results_writer_finish(writer, summary.changed_size, footer_patterns))
		ok = report("cannot save the result files: %s", strerror(errno));
	uploaded_files_fini(&uploaded);
	results_writer_close(writer);
	if (!ok) {
		(void)!ftruncate(FILES_RESULTS_FD, 0);
		return false;
	}
	files->saved = summary;
	*gaps = results_summary_gaps(&files->saved);
	return true;
}

struct replaceable_search {
	struct rewrites *rewrites;
	struct name_set earlier;
};

static void add_if_replaceable(void *context, const char *name)
{
	struct replaceable_search *search = context;

	if (name_set_excludes(&search->earlier, name, false))
		rewrites_add_replaceable(search->rewrites, name);
}

static void watch_replaceable(struct rewrites *rewrites, const struct earlier_results *earlier,
			      struct bytes patterns)
{
	struct replaceable_search search = {.rewrites = rewrites};

	name_set_init(&search.earlier);
	earlier_results_list(earlier, &search.earlier);
	list_result_names(patterns, COPY_NO_LINKS, add_if_replaceable, &search);
	name_set_fini(&search.earlier);
}

/* A job may tell by its checkpoint's directory whether it resumes. Returns whether any is new. */
static bool create_output_parents(const struct files_plan *plan)
{
	AUTO_BUFFER checkpoint = BUFFER_INIT(DOWNLOAD_TEXT_MAX);

	if (plan->checkpoint)
		checkpoint_list_patterns(plan->checkpoint, &checkpoint);
	return output_parents_create(plan->download, buffer_bytes(&checkpoint));
}

/* Remember what matches the required patterns before the command starts. */
static void record_old_files(struct submitted_files *files, bool has_new_parents)
{
	const struct files_plan *plan = files->plan;
	const bool is_unpacked = files->has_upload || plan->inputs;

	if (plan->download.len == 0 || (!is_unpacked && !files->is_lasting && !has_new_parents))
		return;
	struct rewrites *rewrites = rewrites_create(files->is_lasting);
	const bool is_resumed = plan->checkpoint && fcntl(FILES_RESTORE_FD, F_GETFD) >= 0;

	if (files->earlier.file && is_unpacked)
		watch_replaceable(rewrites, &files->earlier, plan->download);
	for (struct bytes rest = plan->required; rest.len > 0;) {
		const struct bytes pattern = bytes_split(rest, '\n', &rest);

		if (!bytes_equal(pattern, BYTES("."))) /* it requires no file */
			list_result_names(pattern, files->link_copies, rewrites_add, rewrites);
	}
	files->evidence = (struct write_evidence){
		.rewrites = rewrites, .counts_changed_files = is_resumed && !files->is_lasting};
}

/* --- The steps --- */

static bool prepare(const struct job_plan *job)
{
	const struct files_plan *plan = &job->files;
	static const int own_fds[] = {FILES_UPLOAD_FD, FILES_INPUT_FD,   FILES_RESULTS_FD,
				      FILES_BUNDLE_FD, FILES_RESTORE_FD, FILES_SAVE_FD};

	for (size_t i = 0; i < sizeof(own_fds) / sizeof(*own_fds); i++)
		(void)fcntl(own_fds[i], F_SETFD, FD_CLOEXEC);
	submitted.image = &job->image;
	find_submitted_files(&submitted, plan);
	/* An early start may be withdrawn until the upload is unpacked, so that comes first. */
	if (!unpack(&submitted, plan->unpack) || !open_input(&submitted))
		return false;
	if (plan->skipped_steps)
		report("warning: %s", plan->skipped_steps);
	if (plan->checkpoint &&
	    !checkpoint_restore(FILES_RESTORE_FD, plan->checkpoint,
				plan->download.len > 0 ? &submitted.earlier : NULL))
		return false;
	record_old_files(&submitted, plan->creates_parents && create_output_parents(plan));
	return true;
}

static ssize_t read_stdin(const void **data)
{
	return verified_file_read(submitted.input, data);
}

static uint64_t kill_time_us(void)
{
	const uint64_t sigterm_us = command_sigterm_us();

	return sigterm_us == 0 ? UINT64_MAX : sigterm_us + submitted.plan->kill_after_ms * 1000;
}

static void save_checkpoint(void)
{
	const struct files_plan *plan = submitted.plan;
	struct uploaded_files uploaded;
	struct checkpoint_results results = {
		.sources = {.patterns = plan->download,
			    .uploaded = &uploaded,
			    .earlier = submitted.earlier,
			    .link_copies = submitted.link_copies,
			    .is_confined = submitted.image->reference != NULL},
		.kill_time_us = kill_time_us};

	uploaded_files_init(&uploaded);
	if (plan->download.len > 0) /* after a failure, unchanged files are saved too */
		(void)compare_files(&submitted, plan->download, &uploaded);
	if (!rewrites_mark(submitted.evidence.rewrites, &uploaded))
		results.sources.earlier.is_incomplete = true;
	checkpoint_save(FILES_SAVE_FD, plan->checkpoint, &results);
	uploaded_files_fini(&uploaded);
}

static enum save_outcome save_results(bool is_final, struct output_gaps *gaps)
{
	const int lock = lock_workdir();
	bool complete = true;

	/* Not an empty file: after a truncation, ext4 starts to write it out when it is closed. */
	if (lseek(FILES_RESULTS_FD, 0, SEEK_END) > 0)
		(void)!ftruncate(FILES_RESULTS_FD, 0);
	bool is_saved = write_results(&submitted, submitted.earlier, &complete, gaps);

	/* The earlier files may be damaged, or too large for the disk. */
	if (!is_saved && submitted.earlier.file) {
		is_saved = write_results(&submitted, (struct earlier_results){0}, &complete, gaps);
		if (is_saved)
			complete = report(
				"the results are saved without the files of earlier attempts");
	}
	/* The final lock is held until exit, so the step that ends last has the latest results. */
	if (!is_final && lock >= 0)
		close(lock);
	if (!is_saved)
		return SAVED_NOTHING;
	return complete ? SAVED_ALL : SAVED_SOME;
}

/* --- A full disk --- */

/* The disk may compress a file, or have holes in it. */
static void add_size(void *context, const struct stat *st)
{
	*(uint64_t *)context += min_u64((uint64_t)st->st_size, (uint64_t)st->st_blocks * 512);
}

static void add_share(void *context, const struct stat *st)
{
	*(uint64_t *)context += (uint64_t)st->st_blocks * 512 / max_u64(st->st_nlink, 1);
}

static void note_match(void *context, const char *name)
{
	(void)name;
	*(bool *)context = true;
}

static bool has_missed_path(void)
{
	for (struct bytes rest = submitted.plan->required; rest.len > 0;) {
		const struct bytes pattern = bytes_split(rest, '\n', &rest);
		bool has_match = bytes_equal(pattern, BYTES("."));

		list_result_names(pattern, submitted.link_copies, note_match, &has_match);
		if (!has_match)
			return true;
	}
	return false;
}

/* If the directory is going to stay, its other files can be fetched. So they go only if the job has all
 * its results, and if the archive then fits. */
static bool should_prune_workdir(void)
{
	const struct files_plan *plan = submitted.plan;
	struct tree_usage all = {0};
	uint64_t archive_size = 0, results_size = 0;
	struct disk_capacity disk;
	struct stat written = {0};

	if (!plan->is_private || plan->checkpoint)
		return plan->is_private;
	if (plan->may_keep_directory && has_missed_path())
		return false;
	AUTO_FD workdir = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	tree_usage_add(workdir, ".", &all);
	list_packed_results(plan->download, submitted.link_copies, add_size, &archive_size);
	list_results(plan->download, add_share, &results_size);
	(void)fstat(FILES_RESULTS_FD, &written);
	(void)disk_capacity_read(FILES_RESULTS_FD, &disk);
	const uint64_t room = disk.bytes.free + (uint64_t)written.st_blocks * 512;

	return disk.bytes.total == 0 ||
	       archive_size <= room + all.bytes - min_u64(all.bytes, results_size);
}

static void make_room(void *image)
{
	const struct files_plan *plan = submitted.plan;
	AUTO_BUFFER checkpoint = BUFFER_INIT(DOWNLOAD_TEXT_MAX);

	if (image)
		attempt_image_empty_root(image);
	if (plan->checkpoint)
		checkpoint_list_patterns(plan->checkpoint, &checkpoint);
	spare_files_delete(false, plan->download, buffer_bytes(&checkpoint));
	if (should_prune_workdir())
		spare_files_delete(true, plan->download, buffer_bytes(&checkpoint));
}

static void allow_deletion(struct attempt_image *image)
{
	results_writer_on_full_disk(make_room, image);
}

/* The job may have been killed for filling the disk, which a hopeless try would do again. */
static bool results_may_fit(void)
{
	struct disk_capacity disk;
	uint64_t size = 0;

	(void)!ftruncate(FILES_RESULTS_FD, 0);
	list_packed_results(submitted.plan->download, submitted.link_copies, add_size, &size);
	if (!disk_has_room(FILES_RESULTS_FD, size))
		make_room(NULL);
	(void)disk_capacity_read(FILES_RESULTS_FD, &disk);
	if (disk.bytes.total == 0 || size <= disk.bytes.free)
		return true;
	return report("cannot pack the files: %s", strerror(disk.bytes.is_quota ? EDQUOT : ENOSPC));
}

static bool resume(const struct job_plan *job)
{
	const struct files_plan *plan = &job->files;

	submitted.image = &job->image;
	find_submitted_files(&submitted, plan);
	submitted.evidence = (struct write_evidence){.missed_command = true,
						     .counts_changed_files = !submitted.is_lasting};
	if (plan->checkpoint &&
	    !checkpoint_find_results(FILES_RESTORE_FD, plan->checkpoint, &submitted.earlier))
		report("the results are saved without the files of earlier attempts");
	return results_may_fit();
}

const struct file_steps attempt_file_steps = {.prepare = prepare,
					      .read_stdin = read_stdin,
					      .allow_deletion = allow_deletion,
					      .list_results = list_results,
					      .save_checkpoint = save_checkpoint,
					      .save_results = save_results,
					      .resume = resume};
