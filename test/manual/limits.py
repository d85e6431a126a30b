#!/usr/bin/env python3
"""limits.py BUILD_DIR: check the manual's tables of limits, and its names of states, against the source."""
import re
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
GUIDE = TOP / "conf/guide"
PRODUCT = ["core", "gossip", "discovery", "sched", "net", "cli"]
UNITS = {"": 1, "KiB": 1 << 10, "MiB": 1 << 20, "minute": 60, "hour": 3600, "day": 86400}

# For each table row, by its first cell: one expression for each number in its second cell, in bytes or seconds.
# A name is a constant of the source, or the default of a setting. A bare number is not compared with the source.
LIMITS = {
    ("limits.md", "Sizes"): {
        "Workers": "WORKERS_MAX",
        "Jobs with `--always`": "ALWAYS_JOBS_MAX, WORKER_ALWAYS_JOBS_MAX",
        "Maintenance windows": "WINDOWS_MAX, WINDOW_WORKERS_MAX, WINDOW_DAYS_MAX * 86400, WINDOW_DAYS_MAX * 86400",
        "Drains of removed workers": "DRAIN_RECORDS_MAX",
        "Members of a view, including dead and departed ones": "MEMBERS_MAX",
        "Replicas (schedulers and witnesses)": "STORE_REPLICAS_MAX",
        "Machines in `witan agent --expect`": "EXPECTED_MACHINES_MAX",
        "Voters": "1, 3, 5",
        "Slots per worker": "SLOTS_MAX",
        "Seeds": "SEEDS_MAX",
        "Node, group and zone names": "NAME_MAX_LEN",
        "All labels of a node": "LABELS_MAX_LEN, CONFIG_HOST_MAX",
        "Certified labels": "CERTIFIED_LABELS_MAX_LEN, CERTIFIED_NODES_MAX",
        "Replicated state": "STATE_MAX",
        "Active jobs": "JOBS_MAX",
        "Output requests on one worker": "OUTPUT_READERS_MAX",
        "Clients that wait for or follow jobs": "WAITERS_MAX, WAITERS_PER_JOB_MAX",
        "Requests that one node forwards at a time": "FORWARDS_MAX",
        "Sessions on one worker": "SESSIONS_MAX",
        "Connections of one `job forward`": "CHANNELS_MAX / 2",
        "Groups": "WORKER_GROUPS_MAX, GROUP_MEMBERS_MAX",
        "Services": "SERVICES_MAX",
        "Calendar entries": "CALENDAR_MAX",
        "Event or query: name, payload and `--on` together": "USER_EVENT_SIZE_MAX",
        "Watchers with `--serf-events` on one node": "EVENT_WATCHERS_MAX",
        "Events that wait for one handler or watcher": "EVENT_HANDLERS_QUEUE_MAX",
        "Query response": "QUERY_RESPONSE_SIZE_MAX",
        "Events and queries": "USER_EVENTS_PER_SENDER_MAX / 2, USER_EVENTS_MAX / 2, USER_EVENT_TTL_MS / 1000, 75",
    },
    ("limits.md", "Jobs"): {
        "One job: arguments, environment and dependencies together": "JOB_SIZE_MAX, 41",
        "Steps, or tasks of a multi-node job": "STEPS_MAX",
        "Parameters": "PARAMETERS_MAX",
        "Dependencies": "DEPENDENCIES_MAX",
        "Secrets": "SECRETS_MAX, JOB_TEXT_MAX",
        "Arguments": "JOB_ARGUMENTS_MAX, JOB_TEXT_MAX",
        "Environment variables": "ARGV_MAX, HERE_VARIABLES_MAX",
        "One argument, variable, service or calendar entry": "JOB_TEXT_MAX",
        "Named resources": "JOB_RESOURCES_MAX, WORKER_RESOURCES_MAX, RESOURCE_DEVICES_MAX",
        "Array index": "ARRAY_INDEX_MAX",
        "Entries of an index list": "ARRAY_RUNS_MAX",
        "`--each-line`, `--each-row` and `--each`": "LINES_SIZE_MAX, LINE_LENGTH_MAX",
        "Metrics of a sweep": "METRICS_SOURCE_MAX, METRIC_DEPTH_MAX, METRIC_NAME_MAX, JSON_FILES_MAX, "
                              "METRIC_COLUMNS_MAX",
        "Columns of a table": "COLUMNS_MAX, COLUMN_NAME_MAX",
        "Running elements of an array whose job exceeds 64 KiB":
            "ACTIVE_SPEC_BYTES_MAX, ACTIVE_SPEC_BYTES_MAX / JOB_SIZE_MAX + 1",
        "Elements of an array that are changed or cancelled before their start": "EARLY_CANCELS_MAX",
        "`--download` paths of a job": "DOWNLOAD_TEXT_MAX",
        "Inputs of a job": "INPUT_JOBS_MAX, INPUTS_TEXT_MAX",
        "Slurm jobs in a dependency with `?` or `aftercorr`": "DEPENDENCY_SHORT_LIST_MAX",
        "Stored files, on each node": "BLOBS_MAX, OWNER_SHARE_PERCENT",
        "Uploads in progress": "UPLOADS_MAX, UPLOADS_PER_USER_MAX",
    },
    ("limits.md", "Retention"): {
        "Attempts of a job": "ATTEMPT_HISTORY_MAX",
        "Ended jobs": "history_keep_s",
        "Done or cancelled jobs": "history_jobs",
        "Failed or aborted jobs": "history_failed_jobs",
        "Successful elements with `--keep` or `--download`": "JOBS_MAX",
        "Idempotency keys": "USER_KEY_TTL_S, IDEMPOTENCY_KEYS_MAX, GENERATED_KEY_TTL_S",
        "The end of each output stream": "OUTPUT_TAIL_MAX",
        "Directories of jobs that missed a path": "CACHED_DIRECTORIES_MAX, ARRAY_DIRECTORIES_MAX",
        "Output, on each worker":
            "TERM_S, RETAINED_OUTPUTS_MAX, LARGE_OUTPUTS_MAX, OUTPUT_TAIL_MAX, DISK_LOW_BYTES, SPOOL_FINISHED_MAX",
        "Quota for result files, on each worker":
            "OWNER_SPOOL_PERCENT, OWNER_ATTEMPTS_MAX",
        "An owner's cache, on each worker": "UNUSED_MAX_US / SECOND_US, OWNER_CACHES_MAX",
        "Unused uploads": "BLOB_EXPIRY_US / SECOND_US",
        "Job events for watchers": "JOB_EVENTS_MAX",
        "Audit log": "AUDIT_MAX",
        "`witan events`": "EVENT_HISTORY_MAX",
        "`dead` and `left` members": "SWIM_DEAD_RETENTION_MS / 1000, LEFT_RETENTION_US / SECOND_US",
    },
    ("limits.md", "Users and access"): {
        "Users, tokens": "USERS_MAX, NAMED_TOKENS_MAX",
        "Sessions of one user": "SESSIONS_PER_USER_MAX",
        "User, token or account name": "NAME_MAX_LEN",
        "Password": "PASSWORD_MIN_LEN, PASSWORD_MAX_LEN",
        "Linked logins whose earlier uploads and idempotency keys an account can still use": "FORMER_LOGINS_MAX",
        "Usable invites": "INVITES_MAX, INVITE_USES_MAX",
        "Users of a login node": "LOGIN_USERS_MAX",
        "Revoked nodes": "REVOKED_NODES_MAX",
        "URL of a request, and its headers": "HTTP_URL_MAX, HTTP_HEADERS_MAX",
        "JSON of a request": "HTTP_JSON_DEPTH_MAX, HTTP_JSON_VALUES_MAX",
        "Time to send a request": "HTTP_RECEIVE_TIMEOUT_MS / 1000, HTTP_BODY_MAX",
        "Idle HTTPS connection": "HTTP_IDLE_TIMEOUT_MS / 1000",
        "HTTPS request body": "HTTP_BODY_MAX, HTTP_LARGE_BODY_MAX",
        "HTTPS bodies above 2 MiB at a time, per scheduler": "HTTP_LARGE_BODIES_MAX, HTTP_LARGE_BUDGET",
        "HTTPS connections per scheduler": "HTTP_CONNECTIONS_MAX, HTTP_STREAMS_MAX",
        "Items in a page of the API": "API_PAGE_MAX",
        "Schedulers in `--address`": "REMOTE_ADDRESSES_MAX",
    },
}

# For each table of states: the source files that name them, with the pattern of a name.
STATES = {
    ("jobs.md", "Job states"): {"sched/shared/job/job_state.c": r'\[JOB_(?!NONE)\w+\] = "(.*?)"'},
    ("status.md", "Worker states"): {"sched/shared/api/workers.c": r'\[WORKER_STATUS_\w+\] = "(.*?)"',
                                     "sched/shared/api/worker_columns.h": r'WORKER_TEXT_DRAINED +"(.*?)"'},
    ("status.md", "Director states"): {"sched/shared/api/role.c": r'\[ROLE_(?!CAUSE_)\w+\] = "(.*?)"'},
    # The health conditions, which have a level, are in status.md.
    ("problems.md", "Kinds"): {
        "sched/shared/api/problem_kinds.h": r'X\(PROBLEM_\w+, "(.*?)"(?![^\t]*(?:\t  [^\t]*)*\.level)'},
}


def read_definitions(witan):
    """The texts that define each name. Several files may each have a constant of the same name."""
    definitions = defaultdict(set)
    for folder in PRODUCT:
        for source in (TOP / folder).rglob("*.[ch]"):
            for name, text in re.findall(r"(?m)^#define (\w+) +(.*)", source.read_text()):
                definitions[name].add(text.partition("/*")[0].strip())
    defaults = subprocess.check_output([witan, "config", "default"], text=True)
    for name, text in re.findall(r"(?m)^#(\w+) = (\d+)$", defaults):
        definitions[name].add(text)
    return definitions


def evaluate(expression, definitions):
    """The value of an integer expression in C."""
    def expand(match):
        texts = definitions[match[0]]
        if len(texts) != 1:
            sys.exit(f"the source has {len(texts)} definitions of {match[0]}, but this check needs exactly one")
        return str(evaluate(*texts, definitions))

    untyped = re.sub(r"UINT64_C|(?<=\d)u\b", "", expression)
    arithmetic = re.sub(r"\b[A-Za-z]\w*", expand, untyped)
    return eval(arithmetic.replace("/", "//"))


def read_table(page, heading):
    """The second cell of each row under the heading, by its first cell. Links are reduced to their text."""
    section = re.search(rf"(?ms)^#+ {heading}$(.*?)(?=^#|\Z)", (GUIDE / page).read_text())
    if not section:
        sys.exit(f"{page} has no section {heading}")
    text = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", section[1])
    _header, *rows = re.findall(r"(?m)^\| (.*?) \| (.*?) \|", text)
    return dict(rows)


def numbers(cell):
    found = re.findall(r"(\d+(?:,\d{3})*)(?: (KiB|MiB|minute|hour|day))?", cell)
    return [int(digits.replace(",", "")) * UNITS[unit] for digits, unit in found]


def limit_problems(definitions):
    for (page, heading), expressions in LIMITS.items():
        table = read_table(page, heading)
        yield from (f"{page}: the row '{title}' is missing" for title in expressions if title not in table)
        for title, cell in table.items():
            if title in expressions:
                real = [evaluate(expression, definitions) for expression in expressions[title].split(", ")]
                if numbers(cell) != real:
                    yield f"{page}: '{title}' says {numbers(cell)}, but {expressions[title]} is {real}"
            elif numbers(cell):
                yield f"{page}: '{title}' is not checked; add it to LIMITS in test/manual/limits.py"


def state_problems():
    for (page, heading), sources in STATES.items():
        named = set(re.findall(r"`(.*?)`", " ".join(read_table(page, heading))))
        real = {name for path, pattern in sources.items() for name in re.findall(pattern, (TOP / path).read_text())}
        yield from (f"{page}: {heading}: `{name}` is missing" for name in sorted(real - named))
        yield from (f"{page}: {heading}: `{name}` does not exist" for name in sorted(named - real))


def main(build_dir):
    problems = [*limit_problems(read_definitions(Path(build_dir) / "witan")), *state_problems()]
    for problem in problems:
        print(problem)
    print(f"checked {sum(map(len, LIMITS.values()))} limits and {len(STATES)} tables of states")
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
