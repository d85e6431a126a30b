"""A prolog and epilog for the labs, which logs its runs, and fails or waits on request."""
from pathlib import Path

from cluster import wait_for

SCRIPT = """#!/bin/sh
me={folder}/$WITAN_NODE_NAME.$WITAN_HOOK
echo "$WITAN_HOOK $WITAN_NODE_NAME $WITAN_JOB $WITAN_ATTEMPT" >>{folder}/log
{{ env; echo "ID=$(id -un)"; }} >$me.env
if [ -e $me.hold ]; then
    sleep 600 &
    echo $$ $! >$me.pids
    while [ -e $me.hold ]; do sleep 0.02; done
fi
for file in $me.fail $me.$WITAN_UNIX_ACCOUNT.fail $me.$WITAN_STEP.fail; do
    if [ -e $file ]; then
        cat $file
        exit 1
    fi
done
"""


class Hooks:
    def __init__(self) -> None:
        self.folder = Path("/run/hooks")
        self.folder.mkdir()
        self.folder.chmod(0o777)
        self.log = self.folder / "log"
        self.log.touch()
        self.log.chmod(0o666)
        self.program = Path("/run/hook")
        self.program.write_text(SCRIPT.format(folder=self.folder))
        self.program.chmod(0o755)
        self.settings = {"prolog": self.program, "epilog": self.program, "health_check_interval_s": 1}
        self.flags = [f"--{name}={value}" for name, value in self.settings.items()]
        # For a job's shell, so that the job appears between its hooks.
        self.mark = f'echo "job $WITAN_NODE_NAME $WITAN_JOB $WITAN_ATTEMPT" >>{self.log}'

    def events(self, job: str = "", node: str = "") -> list[str]:
        """Such as "prolog 1", with the attempt's number."""
        rows = [line.split() for line in self.log.read_text().splitlines()]
        return [f"{row[0]} {row[3]}" for row in rows if job in ("", row[2]) and node in ("", row[1])]

    def expect(self, job: str, events: str, node: str = "") -> None:
        try:
            wait_for(events, lambda: ", ".join(self.events(job, node)) == events)
        except AssertionError:
            raise AssertionError(f"expected {events}, got {self.events(job, node)}") from None

    def variables(self, hook: str) -> dict[str, str]:
        """Of the last run of a hook, which is named like "w1.prolog"."""
        text = wait_for("the variables", lambda: "ID=" in (text := (self.folder / f"{hook}.env").read_text()) and text)
        return dict(line.split("=", 1) for line in text.splitlines() if "=" in line)

    def hold(self, hook: str) -> None:
        (self.folder / f"{hook}.pids").unlink(missing_ok=True)
        (self.folder / f"{hook}.hold").touch()

    def held_processes(self, hook: str) -> list[str]:
        pids = wait_for(f"{hook} to run", (self.folder / f"{hook}.pids").read_text).split()
        (self.folder / f"{hook}.pids").unlink()
        return pids

    def fail(self, hook: str, message: str) -> None:
        (self.folder / f"{hook}.fail").write_text(message)

    def release(self, hook: str) -> None:
        for suffix in ("hold", "fail"):
            (self.folder / f"{hook}.{suffix}").unlink(missing_ok=True)


def await_exit(pids: list[str]) -> None:
    wait_for("the processes to end", lambda: not any(Path("/proc", pid).exists() for pid in pids))


# For a job's shell: what a careless program can leave in its temporary directory.
LITTER = """cd "$TMPDIR"; mkdir -p locked/inner readonly; touch locked/inner/litter readonly/litter; mkfifo fifo
    ln -s /run/hooks link; chmod 0 locked/inner locked; chmod 500 readonly
    (for level in $(seq 80); do mkdir d; chmod 500 .; cd d; done; touch litter)"""
