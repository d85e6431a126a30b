/* libpmix is loaded at run time, because it brings in libevent, hwloc and munge. */
#include "cli/slurm/mpi/pmix_host.h"

#include <dlfcn.h>
#include <libgen.h>
#include <pmix_server.h>
#include <pthread.h>
#include <sodium.h>

#include "cli/slurm/options/request.h"
#include "core/os/fd.h"

#define FUNCTION(name) (__extension__(typeof(name) *) dlsym(host.library, #name))
#define TEXT(name, text)                                                                           \
	{                                                                                          \
		.key = name, .value = { PMIX_STRING, .data.string = (char *)(text) }               \
	}
#define NUMBER(name, number)                                                                       \
	{                                                                                          \
		.key = name, .value = { PMIX_UINT32, .data.uint32 = (number) }                     \
	}

static struct {
	void *library;
	int event_fd;
	pmix_proc_t task;
	uint32_t task_count;
	_Atomic(pmix_modex_cbfunc_t) end_barrier; /* NULL outside a barrier */
	void *barrier_context;
} host;

static pmix_status_t post(struct pmix_event event)
{
	return fd_write_all(host.event_fd, bytes_of(&event, sizeof(event)))
		       ? PMIX_OPERATION_SUCCEEDED
		       : PMIX_ERROR;
}

static void ignore_result(pmix_status_t status, void *context)
{
	(void)status, (void)context;
}

/* libpmix stops counting a rank that was killed, so the next program's barrier would never end. */
static void restore_single_rank(const pmix_proc_t *task)
{
	static pmix_info_t info = {PMIX_REGISTER_NODATA, .value = {PMIX_BOOL, .data.flag = true}};

	(void)FUNCTION(PMIx_server_register_nspace)(task->nspace, 1, &info, 1, ignore_result, NULL);
}

static pmix_status_t on_connected(const pmix_proc_t *task, void *object, pmix_op_cbfunc_t done,
				  void *context)
{
	(void)object, (void)done, (void)context;
	if (host.task_count == 1)
		restore_single_rank(task);
	return post((struct pmix_event){SLURM_MPI_INIT, .rank = task->rank});
}

static pmix_status_t on_finalized(const pmix_proc_t *task, void *object, pmix_op_cbfunc_t done,
				  void *context)
{
	(void)object, (void)done, (void)context;
	return post((struct pmix_event){SLURM_MPI_FINALIZE, .rank = task->rank});
}

static pmix_status_t on_abort(const pmix_proc_t *task, void *object, int code, const char *text,
			      pmix_proc_t *targets, size_t count, pmix_op_cbfunc_t done,
			      void *context)
{
	(void)object, (void)text, (void)targets, (void)count, (void)done, (void)context;
	return post((struct pmix_event){SLURM_MPI_ABORT, task->rank, .exit_code = code});
}

static pmix_status_t on_fence(const pmix_proc_t *tasks, size_t count, const pmix_info_t *info,
			      size_t info_count, char *data, size_t len, pmix_modex_cbfunc_t done,
			      void *context)
{
	(void)info, (void)info_count;
	if (host.end_barrier || (count != host.task_count && tasks[0].rank != PMIX_RANK_WILDCARD))
		return PMIX_ERR_NOT_SUPPORTED;
	host.barrier_context = context;
	host.end_barrier = done;
	(void)post((struct pmix_event){SLURM_MPI_BARRIER, .data = bytes_of(data, len)});
	return PMIX_SUCCESS;
}

/* Only with this does libpmix remove the files that ranks register, such as shared memory. */
static pmix_status_t on_control(const pmix_proc_t *task, const pmix_proc_t *targets, size_t count,
				const pmix_info_t *info, size_t info_count, pmix_info_cbfunc_t done,
				void *context)
{
	(void)task, (void)targets, (void)count, (void)info, (void)info_count, (void)done,
		(void)context;
	return PMIX_ERR_NOT_SUPPORTED;
}

/* Without this, libpmix admits tools. It gets no answer, because it mishandles a refusal. */
static void on_tool(pmix_info_t *info, size_t count, pmix_tool_connection_cbfunc_t done,
		    void *context)
{
	(void)info, (void)count, (void)done, (void)context;
}

void pmix_host_end_barrier_take(struct buffer *gathered)
{
	const pmix_modex_cbfunc_t done = host.end_barrier;
	void *context = host.barrier_context;

	host.end_barrier = (pmix_modex_cbfunc_t)NULL;
	done(PMIX_SUCCESS, (char *)gathered->data, gathered->len, context, free, gathered->data);
	buffer_init(gathered, SLURM_GATHER_MAX);
}

/* Such as `0,1;2`. */
static const char *list_ranks(const struct slurm_step *step)
{
	const uint32_t count = step->node_names.count;
	struct words nodes = {0};

	for (uint32_t node = 0, rank = 0; node < count; node++) {
		struct words ranks = {0};

		while (ranks.count < slurm_tasks_on_node(step->total_tasks, count, node))
			words_add(&ranks, slurm_decimal(step->is_cyclic ? node + ranks.count * count
									: rank++));
		words_add(&nodes, words_join(&ranks, ","));
	}
	return words_join(&nodes, ";");
}

static pmix_status_t register_step(const struct slurm_step *step, const char *directory)
{
	pmix_info_t info[] = {NUMBER(PMIX_UNIV_SIZE, step->total_tasks),
			      NUMBER(PMIX_JOB_SIZE, step->total_tasks),
			      NUMBER(PMIX_MAX_PROCS, step->total_tasks),
			      NUMBER(PMIX_LOCAL_SIZE, step->task_count), NUMBER(PMIX_APPNUM, 0),
			      /* Open MPI creates this, and deletes all that is in it. */
			      TEXT(PMIX_TMPDIR, slurm_printf("%s/mpi.%d", directory, getpid())),
			      TEXT(PMIX_NODE_MAP, words_join(&step->node_names, ",")),
			      TEXT(PMIX_PROC_MAP, list_ranks(step))};

	host.task_count = step->total_tasks;
	sodium_bin2hex(host.task.nspace, sizeof(host.task.nspace), step->pmix_key, SLURM_KEY_SIZE);
	return FUNCTION(PMIx_server_register_nspace)(host.task.nspace, (int)step->task_count, info,
						     sizeof(info) / sizeof(*info), NULL, NULL);
}

const char *pmix_host_start(const struct slurm_step *step, int event_fd)
{
	/* The second one is padding for a later library, which reads more callbacks. */
	static pmix_server_module_t callbacks[2] = {{.client_connected = on_connected,
						     .client_finalized = on_finalized,
						     .abort = on_abort,
						     .job_control = on_control,
						     .tool_connected = on_tool,
						     .fence_nb = on_fence}};
	const char *directory = dirname(slurm_printf("%s", getenv(SLURM_ALLOCATION_VARIABLE)));
	pmix_info_t info[] = {TEXT(PMIX_HOSTNAME, step->node_names.items[step->node]),
			      TEXT(PMIX_SERVER_TMPDIR, directory)};

	host.event_fd = event_fd;
	host.library = dlopen("libpmix.so.2", RTLD_LAZY | RTLD_GLOBAL);
	if (!host.library)
		return dlerror();
	/* The other stores put the step's name into the names of files. */
	setenv("PMIX_MCA_gds", "hash", 1);
	pmix_status_t status =
		FUNCTION(PMIx_server_init)(callbacks, info, sizeof(info) / sizeof(*info));

	if (status == PMIX_SUCCESS)
		status = register_step(step, directory);
	return status == PMIX_OPERATION_SUCCEEDED
		       ? NULL
		       : slurm_printf("libpmix has failed with status %d", status);
}

char **pmix_host_add_task(uint32_t rank)
{
	char **variables = NULL;

	host.task.rank = rank;
	if (FUNCTION(PMIx_server_register_client)(&host.task, getuid(), getgid(), NULL, NULL,
						  NULL) != PMIX_OPERATION_SUCCEEDED)
		return NULL;
	return FUNCTION(PMIx_server_setup_fork)(&host.task, &variables) == PMIX_SUCCESS ? variables
											: NULL;
}

static void *run_finalize(void *unused)
{
	pmix_status_t (*finalize)(void) = FUNCTION(PMIx_server_finalize);

	(void)finalize();
	return unused;
}

/* The library can hang after a rank was killed during its handshake. */
void pmix_host_stop(void)
{
	const struct timespec deadline = {.tv_sec = time(NULL) + 5};
	pthread_t thread;

	if (pthread_create(&thread, NULL, run_finalize, NULL) == 0)
		(void)pthread_timedjoin_np(thread, NULL, &deadline);
}
