"""The jobs that cases act on. All have the case's name, and those that are still active after it are cancelled."""
from functools import cached_property

from cluster import run, wait_for
from objects import BasicObjects, sized
from testbed import FAR_FUTURE, Json, Testbed

ELEMENT_SCRIPT = "seq $((WITAN_INDEX * 37 % 1500)); echo element $WITAN_INDEX | tee $WITAN_INDEX.out"
LISTENER = ("import socket; server = socket.create_server(('', 7777)); print('listening', flush=True); "
            "[server.accept() for _ in range(99)]")


def shell(script: str) -> list[str]:
    return ["sh", "-c", script]


class JobObjects(BasicObjects):
    element_script = ELEMENT_SCRIPT

    def __init__(self, bed: Testbed) -> None:
        super().__init__(bed)
        self.cleanup.callback(self.cancel_jobs)

    def cancel_jobs(self) -> None:
        if self.bed.is_stopped:
            return
        if rest := [row["id"] for row in self.bed.scheduler.rows("jobs", "--limit=0", f"--name={self.name}")]:
            self.bed.scheduler.witan("job", "cancel", *rest, code=None)
            self.bed.wait(rest)

    def submit(self, count: int = 1, **fields: object) -> list[str]:
        jobs: list[Json] = [{**self.bed.varied_job(), "name": self.name, **fields} for _ in range(count)]
        for job in jobs:
            if "steps" in job:
                del job["command"], job["timeout_ms"]  # the steps' timeouts together could reach a window
        return self.bed.submit(jobs)

    def queued(self, count: int = 1, **fields: object) -> list[str]:
        return self.submit(count, constraints=["disk=tape"], **fields)

    def ended(self, count: int = 1, **fields: object) -> list[str]:
        jobs = self.submit(count, **fields)
        self.bed.wait(jobs)
        return jobs

    def running(self, count: int = 1, command: str = "echo started; exec sleep 3600", **fields: object) -> list[str]:
        jobs = self.submit(count, command=shell(command), **fields)
        for job in jobs:
            wait_for("a job to start", lambda: self.bed.client.job(job).status()["worker"]
                     and self.bed.client.job(job).logs())
        return jobs

    def stopped(self, count: int = 1) -> list[str]:
        jobs = self.queued(count)
        self.bed.scheduler.witan("job", "stop", *jobs)
        return jobs

    def failed(self, count: int = 1) -> list[str]:
        return self.ended(count, command=shell("[ $WITAN_ATTEMPT -gt 1 ]"))

    def with_results(self, count: int = 1) -> list[str]:
        return self.ended(count, command=shell("echo result | tee out"), download=["out"])

    def numbers(self, jobs: list[str]) -> list[str]:
        """Slurm's commands know jobs by these."""
        return [str(self.bed.client.job(job).status()["number"]) for job in jobs]

    queued_job = cached_property(lambda self: self.queued()[0])
    running_job = cached_property(lambda self: self.running()[0])
    stopped_job = cached_property(lambda self: self.stopped()[0])
    failed_job = cached_property(lambda self: self.failed()[0])
    ended_job = cached_property(lambda self: self.with_results()[0])
    kept_job = cached_property(lambda self: self.ended(keep=True)[0])
    server_job = cached_property(lambda self: self.running(command=f'exec python3 -c "{LISTENER}"')[0])

    queued_jobs = sized(lambda self: self.queued(self.size))
    running_jobs = sized(lambda self: self.running(self.size))
    stopped_jobs = sized(lambda self: self.stopped(self.size))
    failed_jobs = sized(lambda self: self.failed(self.size))
    ended_jobs = sized(lambda self: self.with_results(self.size))
    kept_jobs = sized(lambda self: self.ended(self.size, keep=True, noop=True))

    queued_number = cached_property(lambda self: self.numbers([self.queued_job])[0])
    running_number = cached_property(lambda self: self.numbers([self.running_job])[0])
    stopped_number = cached_property(lambda self: self.numbers([self.stopped_job])[0])
    queued_numbers = sized(lambda self: self.numbers(self.queued_jobs))
    stopped_numbers = sized(lambda self: self.numbers(self.stopped_jobs))
    ended_numbers = sized(lambda self: self.numbers(self.kept_jobs))
    queued_array_number = sized(lambda self: self.numbers([self.queued_array])[0])
    ended_array_number = sized(lambda self: self.numbers([self.ended_array])[0])

    @sized
    def running_batch_numbers(self) -> list[str]:
        """Only the jobs of sbatch and srun take scancel's signals."""
        programs = self.bed.lab.binary.parent
        variables = {"PATH": f"{programs}/slurm:{programs}:/usr/bin:/bin", "HOME": str(self.home),
                     "WITAN_CONFIG": str(self.bed.scheduler.config)}
        numbers = [run("sbatch", "--parsable", "-J", self.name, "--wrap", "echo started; exec sleep 3600",
                       cwd=self.home, env=variables).stdout.strip() for _ in range(self.size)]
        for number in numbers:
            output = self.home / f"slurm-{number}.out"
            wait_for("a job to start", lambda: output.exists() and output.read_text())
        return numbers

    @sized
    def after_flags(self) -> list[str]:
        return [f"--after={job}" for job in self.queued_jobs]

    @sized
    def jobs_with_uploads(self) -> list[str]:
        def submit(word: str) -> str:
            self.write(word, word)
            return str(self.bed.scheduler.submit(f"--name={self.name}", "--on=disk=tape", f"--upload={word}", "--",
                                                 "true", cwd=self.home))
        return [submit(word) for word in self.words]

    @sized
    def queued_array(self) -> str:
        return self.queued(array={"first": 1, "last": 50 * self.size})[0]

    @sized
    def queued_arrays(self) -> list[str]:
        return self.queued(self.size, array={"first": 1, "last": 10})

    @sized
    def ended_array(self) -> str:
        return self.ended(command=shell(ELEMENT_SCRIPT), download=["*.out"], array={"first": 1, "last": self.size})[0]

    @sized
    def failed_array(self) -> str:
        return self.ended(command=shell("[ $WITAN_ATTEMPT -gt 1 ]"), array={"first": 1, "last": self.size})[0]

    @sized
    def job_with_log(self) -> str:
        return self.ended(command=shell(f"seq {1000 * self.size}; echo last line"))[0]

    @sized
    def job_with_files(self) -> str:
        script = f"mkdir out; for n in $(seq {5 * self.size}); do echo $n >out/$n; done"
        return self.ended(command=shell(script), download=["out"])[0]

    @sized
    def job_with_steps(self) -> str:
        return self.ended(steps=[{"name": word, "command": ["echo", "step", word]} for word in self.words[:250]])[0]

    @sized
    def job_with_attempts(self) -> str:
        """The delay doubles with each retry, so that 14 of them take 16 s."""
        return self.ended(command=["false"], retries=min(self.size // 10, 14), backoff_ms=1)[0]

    @cached_property
    def job_before_steps(self) -> str:
        return self.submit(start_at=FAR_FUTURE, steps=[{"name": name, "command": ["true"]} for name in "ab"])[0]

    @sized
    def receipts(self) -> Json:
        return dict(self.bed.call("PUT", f"/v1/jobs/{self.ended_array}/reader", {}))

    files_receipt = sized(lambda self: self.receipts["files_receipt"])
    output_receipt = sized(lambda self: self.receipts["output_receipt"])
