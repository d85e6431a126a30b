#include "test/sim/unpacked.h"

#include <string.h>

#include "sched/shared/proto/exec/spool_path.h"
#include "test/sim/retention_client.h"

#define KEPT_FILE UNPACKED_DIRECTORY "/f"
#define WAIT_US   (120 * SECOND_US)

/* --- Processes --- */

bool unpacked_is_left_by(const struct spawn_request *request)
{
	return strcmp(request->argv[0], "keep") == 0;
}

void unpacked_leave(struct sim *s, struct host *h, struct attempt attempt, struct event *event)
{
	static char path[UNPACKED_PATH_MAX];

	files_put(h->files, spool_path(attempt, RESULTS_FILE).s, (struct bytes){0});
	files_put(h->files, spool_path(attempt, KEPT_FILE).s, BYTES("a result"));
	snprintf(path, sizeof(path), "%s/%s", s->root, spool_path(attempt, UNPACKED_DIRECTORY).s);
	event->exited.unpacked_directory = path;
	event->exited.data_loss = DATA_LOSS_RESULTS;
}

/* --- Its owner --- */

void unpacked_submit(struct sim *s, uint32_t uid, struct unpacked_directory *out)
{
	/* Runs for 100 ms, and exits with 125. */
	struct job_spec spec = {.command = BYTES("\x93\xa4keep\xa3"
						 "100\xa3"
						 "125")};

	spec.exec_options.files.download = BYTES("f\n");
	*out = (struct unpacked_directory){.job = retention_client_submit(s, uid, spec)};
}

static void note_failure(struct sim *s, struct unpacked_directory *d)
{
	struct job job;

	if (!truth_job(s, d->job, &job) || job.state != JOB_FAILED ||
	    job.end_reason != END_REASON_DATA_LOSS)
		return;
	d->attempt = job_attempt(&job);
	d->worker = host_of_id(s, job.worker);
}

void unpacked_check(struct sim *s, struct unpacked_directory *d)
{
	if (!id_is_none(d->job) && !d->worker)
		note_failure(s, d);
	if (d->worker && (d->worker->away_until_us == UINT64_MAX ||
			  !files_have(d->worker->files, spool_path(d->attempt, KEPT_FILE).s)))
		sim_break(s, "files that could not be packed are on a disk that stays",
			  "job %s on host %u", id_text(d->job).s, d->worker->index);
}

/* The request is refused until the worker has attached to the director. */
static struct id run_packing_job(struct sim *s, uint32_t uid, struct id job)
{
	const uint64_t deadline_us = s->now_us + WAIT_US;
	struct id packer = id_none;
	struct job record;

	while (!s->broken && s->now_us < deadline_us) {
		if (id_is_none(packer))
			packer = retention_client_pack(s, uid, job);
		if (truth_job(s, packer, &record) && job_state_is_ended(record.state))
			break;
		(void)sim_run(s, s->now_us + SECOND_US / 4);
	}
	return packer;
}

static void fetch_and_delete(struct sim *s, uint32_t uid, struct unpacked_directory *d)
{
	const struct id packer = run_packing_job(s, uid, d->job);
	struct job record;

	unpacked_check(s, d);
	if (!truth_job(s, packer, &record) || host_of_id(s, record.worker) != d->worker ||
	    retention_client_download(s, uid, packer, 1, DOWNLOAD_CONFIRMED) != DOWNLOAD_COMPLETE)
		sim_break(s, "files that could not be packed are fetched", "job %s",
			  id_text(d->job).s);
	(void)retention_client_delete(s, uid, d->job);
}

void unpacked_fetch(struct sim *s, uint32_t uid, struct unpacked_directory *d)
{
	unpacked_check(s, d);
	if (d->worker && !s->broken)
		fetch_and_delete(s, uid, d);
	*d = (struct unpacked_directory){0};
}
