#!/usr/bin/env python3
"""Writes test/INDEX.md, which leads from a feature to its tests. With --check, fails if that file is out of date."""
import fnmatch
import os
import re
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parent

# For each feature: its page of the manual, and patterns for its labs, VM suites and folders of unit tests.
FEATURES = {
    "Discovery": ("discovery", "addresses aws azure crowded-host exec gcp join-* kube* links moto multicast* names "
                  "own-address seed store-discovery", "", "discovery"),
    "Membership": ("nodes", "clones detection-profile hundred journal* member-* moved-node quiet-log reinstall "
                   "weather", "", "gossip"),
    "Events, labels and watchers": ("watch", "events *labels load-balancer serf-* watch*", "", "cli/watcher"),
    "Director and failover": ("failure-behaviour", "birth corrected-clock cut-link cycles drill failover* held isolate "
                              "keys-older-cluster lost-answers partial-network slow-disk switch twins", "",
                              "sched/director"),
    "Store, backup and recovery": ("recovery", "backup* damaged-store loss majority remove-scheduler replace restore-* "
                                   "stores", "", "sched/store"),
    "etcd, DynamoDB and migration": ("migration", "database-* dynamodb etcd migrate* move-workloads", "database", ""),
    "Workers, leases and outages": ("maintenance", "agent broken-worker departed hands health-check* lease outage* "
                                    "moved-data* nat-worker reattach rerun spool", "outages self_test", "sched/worker"),
    "Maintenance and hooks": ("maintenance", "drains* given-back hooks* prolog-* reboots tmpdir-* windows*",
                              "hooks reboot", ""),
    "Pools that grow and shrink": ("autoscaling", "demand idle-leave scaling-examples", "", ""),
    "Running jobs": ("jobs", "batch-options combinations combinations-late-release end-causes followers job-* output* "
                             "overlapping-endings logs-requeued references refused-user safe soak "
                     "step* supervisor* variables*", "jobs", "sched/job sched/keeper"),
    "Arrays, the queue and listings": ("queue", "array listing* moved-warning new-timeout queue scarce-room scheduling",
                                       "", "sched/api"),
    "Sweeps": ("sweeps", "array-elements cancellations element-output sweep-* tables", "", ""),
    "Calendar": ("jobs", "calendar* timetable", "", "sched/calendar"),
    "Resources and multi-node jobs": ("resources", "gpus host-limits keeper-limits multi-node resources",
                                      "gpus host", ""),
    "Limits and usage": ("sharing", "limits owner-shares stored-files usage", "", ""),
    "Files, pipelines and checkpoints": ("files", "checkpoint* files* input-cutoff integrity* pipelines *result* "
                                         "*retention* array-downloads down-scheduler ended-commands leave-* "
                                         "download-syncs early-start leaving-schedulers saving* self-build "
                                         "missing-input stranded-* tar-formats unpacking upload-* worker-cache-room",
                                         "", "sched/transfer"),
    "Container images": ("images", "images* supervisor", "containers services", ""),
    "Terminals, exec and forwarding": ("interactive", "sessions*", "", "net/session"),
    "Accounts and isolation": ("accounts", "*accounts* isolation launcher-*", "accounts isolation", "sched/launcher"),
    "Secure mode": ("security", "access convert flood invites revoke rotate *secur* worker-rights", "", "sched/auth"),
    "API, dashboard and remote CLI": ("api", "api api-cut-transfers dashboard* haproxy https password-keys remote",
                                      "", "net/http"),
    "Python": ("python", "python*", "", ""),
    "Slurm's commands": ("slurm", "slurm*", "slurm", ""),
    "Monitoring and errors": ("monitoring", "advice descriptor-shortage doctor* health mistakes *problem* "
                              "prometheus stuck wrong", "", "cli/doctor"),
    "Installation and settings": ("installation", "agent-cluster agent-r* config-* dev dist-scripts hosts "
                                  "readme-dev reload",
                                  "agent dist fleet image package quick_start source three_machines", "core/config"),
    "Upgrades": ("upgrading", "*-mixed *-previous *-versions rolling *upgrade*", "member_upgrade upgrade", ""),
}


def find_labs() -> list[str]:
    tools, = re.findall(r"(?m)^tools='(.*)'", (TESTS / "lab/all").read_text())
    return sorted(path.name for path in (TESTS / "lab").iterdir()
                  if path.is_file() and os.access(path, os.X_OK) and path.name not in tools.split())


def links(names: list[str], patterns: str, path: str, unlisted: set[str]) -> str:
    """Links to the names that match. Their paths are removed from `unlisted`."""
    found = [name for name in names if any(fnmatch.fnmatch(name, pattern) for pattern in patterns.split())]
    unlisted -= {path.format(name) for name in found}
    return ", ".join(f"[{name}]({path.format(name)})" for name in found)


def generate() -> str:
    labs = find_labs()
    suites = sorted(path.stem.removeprefix("test_") for path in TESTS.glob("vm/test_*.py"))
    folders = sorted(str(path.relative_to(TESTS / "unit")) for path in TESTS.glob("unit/**/"))
    unlisted = {f"lab/{name}" for name in labs} | {f"vm/test_{name}.py" for name in suites}
    lines = ["# Tests by feature", "",
             "Generated by `test/index.py`. Each test starts with a description. Run one with `make lab LAB=name`,",
             "`make vm VM='--suite name 12'` or `make unit TEST='folder/*'`.", "",
             "| Feature | Labs | VM suites | Unit tests |", "|---|---|---|---|"]
    for feature, (page, lab_patterns, suite_patterns, folder_patterns) in FEATURES.items():
        cells = [f"[{feature}](../conf/guide/{page}.md)",
                 links(labs, lab_patterns, "lab/{}", unlisted),
                 links(suites, suite_patterns, "vm/test_{}.py", unlisted),
                 links(folders, folder_patterns, "unit/{}", unlisted)]
        lines.append(f"| {' | '.join(cells)} |")
    if unlisted:
        sys.exit(f"add these to a feature in test/index.py: {' '.join(sorted(unlisted))}")
    return "\n".join(lines) + "\n"


if sys.argv[1:] != ["--check"]:
    (TESTS / "INDEX.md").write_text(generate())
elif (TESTS / "INDEX.md").read_text() != generate():
    sys.exit("test/INDEX.md is out of date; run test/index.py")
