#!/usr/bin/env python3
"""Check the rules of the design notes that neither the compiler nor layers.py can see. Run it in the top folder."""
import re
import sys
from collections.abc import Iterator
from pathlib import Path

FOLDERS = "core", "gossip", "discovery", "sched", "net", "cli"
CONTEXT = "sched/director/control/context.h"
MODULE_TABLE = "sched/director/modules.c"
STATE_KEYS = "sched/shared/job/records/state_key"

STRING = r'"(?:\\.|[^"\\\n])*"'
ARGUMENTS = rf'(?:{STRING}|[^();"]|\((?:{STRING}|[^();"]|\((?:{STRING}|[^();"])*\))*\))*'
COMPARISON = re.compile(r"\b(?:str(?:n?cmp|n?casecmp|str|casestr)|mem(?:mem|cmp)|bytes_(?:equal|cmp)"
                        rf"|\w*(?:has_prefix|has_suffix|begins_with|contains))\(({ARGUMENTS})\)")
MESSAGE = re.compile(r"\b(?:\w+_)?(?:reason|error|detail|why|refusal|message|err_tail)(?:_text)?\b"
                     r"(?!->|\.(?!s\b|data\b))|_REASON\b")
FIXED_TEXT = re.compile(r'"|\b[A-Z][A-Z_]+\b|_(?:name|text)\(')

# These files read the messages of earlier releases, or of other programs.
READERS_OF_MESSAGES = ("sched/shared/old_data/job_reasons.c", "sched/shared/proto/released_texts.c",
                       "sched/worker/image/pull_error.c", "discovery/azure_identity.c", "net/fetch/http.c")
# These comparisons affect only the wording of another message.
WORDING = {
    "cli/client/failover.c": {"strstr(c->error, CLIENT_OUTCOME_UNKNOWN)"},
    "cli/cmd/node.c": {"strstr(c->error, CLIENT_OUTCOME_UNKNOWN)"},
    "cli/slurm/cluster.c": {"""strstr(slurm_copy(response->error), "job's token")"""},
    "cli/slurm/listings/array_rest.c": {'strcmp(out->reason, "None")'},
    "sched/director/control/jobs/image_pin.c": {'bytes_has_prefix(message, BYTES("witan: "))'},
    "sched/director/model/worker_status.c": {"strstr(worker->self_test_detail, SELF_TEST_NO_ACCOUNTS)"},
    "sched/director/rpc/explain.c": {'text_has_prefix(reason, "waits ")', 'strstr(job->reason, "stopped: ")'},
}

WORKER_TABLE = "model/worker_table"
REGISTRY = "control/workers/worker_registry.c"
# The file in sched/director that assigns each part of struct worker_entry. The worker table assigns the others.
WORKER_WRITERS = {
    "control/access/key_rotation.c": {"saved_bundle"},
    "control/queue/assign.c": {"planned"},
    "control/queue/gangs.c": {"gang_wait_us"},
    "control/results/holders.c": {"has_sole_files"},
    "control/results/packing_pauses.c": {"packing_pause_end_us"},
    "control/results/result_copies.c": {"sole_results"},
    "control/results/result_moves.c": {"move_round"},
    "control/results/result_quota.c": {"spool"},
    "control/role/failover.c": {"role_is_held"},
    "control/workers/attach.c": {"attach"},
    "control/workers/lease_extension.c": {"extension", "extension_ms", "extends_own_for_outage"},
    "control/workers/lease_history.c": {"last_grant"},
    "control/workers/leases.c": {"own_leases"},
    "control/workers/outage_grace.c": {"grace_horizon_us"},
    "control/workers/preassign.c": {"preassign_progress_us"},
    "control/workers/reboots.c": {"reboot"},
    "control/workers/slot_limits.c": {"slot_limit"},
    "control/workers/worker_expiry.c": {"absence", "expiry"},
    REGISTRY: {"admin", "is_working_scheduler", "machine_boot", "pending_writes", "registered", "registered_us"},
    "model/attempt_state.c": {"preassigned"},
    "model/job_links.c": {"pinned_jobs"},
    "model/job_slots.c": {"allocations", "always_count", "jobs", "used_slots", "vacated_jobs"},
    "placement/planner.c": {"holds"},
    "rpc/workers.c": {"leave_round"},
}
# The second writers. The registry loads a worker's record, and clears its parts when the worker is removed.
WORKER_SECOND_WRITERS = {
    REGISTRY: {"absence", "extension", "extension_ms", "extends_own_for_outage", "reboot"},
    f"{WORKER_TABLE}.c": {"allocations"},
    "model/job_index.c": {"allocations"},
}


def comparisons_of_messages(source: str) -> Iterator[str]:
    for call in COMPARISON.finditer(source):
        names = re.sub(STRING, '""', call[1])
        if MESSAGE.search(names) and FIXED_TEXT.search(names):
            yield " ".join(call[0].split())


def check_messages(sources: dict[str, str], allowed: dict[str, set[str]]) -> Iterator[str]:
    for path in sorted({*sources, *allowed} - {*READERS_OF_MESSAGES}):
        found = set(comparisons_of_messages(sources.get(path, "")))
        for call in sorted(found - allowed.get(path, set())):
            yield f"{path}: decides by a message's text, instead of a typed cause: {call}"
        for call in sorted(allowed.get(path, set()) - found):
            yield f"{path}: no longer has {call}, so remove it from WORDING"


def check_module_state(sources: dict[str, str]) -> Iterator[str]:
    section = sources[CONTEXT].partition("/* The modules' state")[2].partition("\n\n")[0]
    members = section.splitlines()[1:]
    if not members:
        yield f"{CONTEXT}: cannot find the modules' state"
    for member in members:
        pointer = re.fullmatch(r"\tstruct (\w+) \*\w+;", member)
        owners = [path for path, source in sources.items() if pointer and f"\nstruct {pointer[1]} {{" in source]
        if len(owners) != 1 or not owners[0].endswith(".c"):
            yield f"{CONTEXT}: `{member.strip()}` must point to a struct that one .c file defines"


def check_module_table(sources: dict[str, str]) -> Iterator[str]:
    for path, source in sources.items():
        for name in re.findall(r"^(?:static )?const struct director_module (\w+) =", source, re.MULTILINE):
            if sources[MODULE_TABLE].count(f"{{&{name},") != 1:
                yield f"{path}: {name} needs one row in {MODULE_TABLE}"


def check_state_keys(sources: dict[str, str]) -> Iterator[str]:
    listed = sources[f"{STATE_KEYS}.h"].partition("*/")[0]
    for prefix in re.findall(r'\[STATE_\w+\] = "(.*)",', sources[f"{STATE_KEYS}.c"]):
        if not re.search(rf"[ `]{prefix}" + ("" if prefix.endswith("/") else r"[ `,]"), listed):
            yield f"{STATE_KEYS}.h: its list lacks the key {prefix}"
    for header in re.findall(r"[\w/]+\.h\b", listed):
        if header not in sources:
            yield f"{STATE_KEYS}.h: its list names {header}, which does not exist"


def check_notices(sources: dict[str, str]) -> Iterator[str]:
    for path, source in sources.items():
        if re.search(r"(?<![\w.>])fail\((\s*0,|[^,;]*\bEXIT_OK\b)", source):
            yield f"{path}: calls fail() with the code of success; use print_notice() or print_warning()"


def assigned_worker_parts(source: str) -> set[str]:
    """Find assignments, and the destinations of copies and list operations. Writes through a pointer are not seen."""
    names = "|".join({"worker", *re.findall(r"struct worker_entry \*(\w+)", source)})
    part = rf"(?:\b(?:{names})|\b(?:workers|table)(?:\.|->)entries\[\w+\])->(\w+)"
    assignment = rf"{part}(?:\.\w+|\[[^]]*\])*\s*(?:[-+*/|&^]?=(?!=)|\+\+|--)"
    destination = rf"(?:\+\+|--|\b(?:memcpy|memset|snprintf|LIST_INIT|LIST_INSERT_HEAD)\(&?)(?:\w+(?:->|\.))*?{part}"
    return {*re.findall(assignment, source), *re.findall(destination, source)}


def check_worker_writers(sources: dict[str, str]) -> Iterator[str]:
    owners = {part: path for path, parts in WORKER_WRITERS.items() for part in parts}
    header = sources[f"sched/director/{WORKER_TABLE}.h"]
    definition = header.partition("\nstruct worker_entry {")[2].partition("\n};")[0]
    members = set(re.findall(r"(\w+)(?:\[.*\])?[,;]", re.sub(r"/\*.*?\*/", "", definition, flags=re.DOTALL)))
    for path, source in sources.items():
        name = path.removeprefix("sched/director/")
        if name == path:
            continue
        assigned = assigned_worker_parts(source) & members
        shared = WORKER_SECOND_WRITERS.get(name, set())
        for part in sorted(assigned - shared):
            owner = owners.get(part, f"{WORKER_TABLE}.c")
            if owner != name:
                yield f"{path}: assigns a worker's `{part}`; call a function of {owner} instead"
        for part in sorted((WORKER_WRITERS.get(name, set()) | shared) - assigned):
            yield f"{path}: no longer assigns a worker's `{part}`, so remove it from the table of writers"


def main() -> int:
    sources = {str(path): path.read_text() for folder in FOLDERS for path in sorted(Path(folder).rglob("*.[ch]"))}
    faults = [*check_messages(sources, WORDING), *check_module_state(sources), *check_module_table(sources),
              *check_state_keys(sources), *check_notices(sources), *check_worker_writers(sources)]
    for fault in faults:
        print(fault, file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
