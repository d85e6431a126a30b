"""The five ways to submit a job. Each returns the job's id, or raises Refused."""
import contextlib
import shlex
import sys
import time
import warnings

import oci_images
from cluster import ROOT, run
from launcher_node import BIN, UIDS

from .dimensions import ATTRIBUTES, MIB, SPELLINGS
from .rules import STEP_ATTRIBUTES
from .site import IMAGE, PATIENCE_S, SHARED, until

sys.path.insert(0, str(ROOT / "cli/python"))
import witan_cluster  # noqa: E402

warnings.filterwarnings("ignore", "your limit is running=0")

MISSING_PROGRAM = "/no/such/program"
DURATIONS = ("timeout", "step_timeout", "warn_before", "kill_after", "backoff", "lease")
UNAVAILABLE = (69, 75)


class Refused(Exception):
    pass


def command(case, step="main"):
    program = MISSING_PROGRAM if case.job["run"] == "missing" else "sh"
    return [program, f"{case.markers}/job.sh", str(case.markers), step, "a 'b' *"]


def store(case, content):
    return case.api.post("/v1/uploads", content, {"Content-Type": "application/octet-stream"})["id"]


def attribute_values(case):
    """The attributes that are set, other than the command and the steps, with the values of this run."""
    job = case.job
    values = {**job, **case.times.timeouts, **case.prerequisites,
              "directory": f"{case.folder}/directory", "image": f"oci-archive:{IMAGE}",
              "mount": f"{SHARED}/mounted:/mnt/file:ro", "group": job["account"],
              "stdout_file": f"{case.folder}/stdout.%j", "stderr_file": f"{case.folder}/stderr.%j",
              "warn_before": case.times.warn_before, "upload": "payload", "each_line": "lines", "each_row": "rows"}
    if job["upload_id"]:
        values["upload_id"] = store(case, oci_images.tar({"payload": f"{job['upload_id']}\n".encode()}))
    if job["not_before"]:
        case.not_before = int(time.time()) + 4
        values["not_before"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(case.not_before))
    values = {name: values[name] for name in ATTRIBUTES if job[name] and name not in ("run", "steps")}
    constraints = [job["on"]] if job["on"] else []
    if not job["group"]:
        constraints.append(f"pool={job['account']}")
    if constraints:
        values["on"] = constraints
    return values


def as_text(values):
    """Yield the names and values for flags and job files."""
    formats = {"env": "GREETING={}", "secret": "WORD=secret", "resources": "licence={}",
               **dict.fromkeys(DURATIONS, "{}s")}
    for name, value in values.items():
        for item in value if isinstance(value, list) else [value]:
            yield name, "yes" if item is True else formats.get(name, "{}").format(item)


def as_fields(case, values):
    """The body of POST /v1/jobs."""
    request = {}
    main = {"command": command(case)}
    for name, value in values.items():
        field = SPELLINGS[name].field
        match name:
            case "env":
                field = "env.GREETING"
            case "secret":
                field = "secrets.WORD"
            case "gpus":
                field = "resources.gpu"
            case "resources":
                field = "resources.licence"
            case "array":
                field = "array.indexes"
            case "cpu" | "reserve_cpu":
                value = int(100 * value)
            case "mount" | "download" | "download_optional" | "input" | "after" | "after_ok":
                value = [value]
            case "each_line" | "each_row":
                value = (case.folder / value).read_text()
            case "each":
                value = [{"name": "text", "values": value.removeprefix("text=").split(",")}]
            case "stdin_id":
                value = store(case, value.encode())
            case _ if name in DURATIONS:
                value *= 1000
        target = main if name in STEP_ATTRIBUTES else request
        if "." in field:
            parent, field = field.split(".")
            target = target.setdefault(parent, {})
        target[field] = value
    if case.job["steps"]:
        return {**request, "steps": [{"name": "first", "command": command(case, "first")}, {"name": "main", **main}]}
    return {**request, **main}


def run_as_owner(case, program, *arguments, **options):
    """It uses a scheduler's socket, or the remote CLI if the job needs an admin."""
    site, owner = case.site, case.owner
    environment = {"PATH": f"{BIN}:/usr/bin:/bin", "HOME": str(owner.home), "TZ": "UTC", "WITAN_CONFIG": "/dev/null"}
    if case.job["user"]:
        environment.update(WITAN_ADDRESS=site.addresses, WITAN_CA_FINGERPRINT=site.fingerprint,
                           WITAN_TOKEN=case.api.token)
    else:
        environment.update(WITAN_SOCKET=site.schedulers[owner.uid % 3].settings["socket"])
    return run("setpriv", f"--reuid={owner.uid}", f"--regid={owner.uid}", f"--groups={UIDS['witan']}", BIN / program,
               *arguments, env=environment, cwd=case.folder, timeout=PATIENCE_S, **options)


def witan_submit(case, *arguments):
    stdin = case.job["stdin_id"] or ""

    def answer():
        result = run_as_owner(case, "witan", "submit", *(["--stdin"] if stdin else []), *arguments, code=None,
                              input=stdin)
        return None if result.returncode in UNAVAILABLE else result

    result = until("witan submit", answer)
    if result.returncode in (64, 65, 77):
        raise Refused(result.stderr)
    assert result.returncode == 0, result
    return result.stdout.strip()


def by_flags(case, values):
    values.pop("stdin_id", None)
    flags = [SPELLINGS[name].flag + ("" if text == "yes" else f"={text}") for name, text in as_text(values)]
    return witan_submit(case, f"--key={case.name}", *flags, "--", *command(case))


def by_job_file(case, values):
    values.pop("stdin_id", None)
    lines = ["[job]", f"key = {case.name}"]
    main = [f"run = {shlex.join(command(case))}"]
    for name, text in as_text(values):
        (main if name in STEP_ATTRIBUTES else lines).append(f"{SPELLINGS[name].key} = {text}")
    if case.job["steps"]:
        lines += ["[step first]", f"run = {shlex.join(command(case, 'first'))}", "[step main]"]
    (case.folder / "case.job").write_text("\n".join(lines + main) + "\n")
    return witan_submit(case, "case.job")


def by_api(case, values):
    response = case.api.request("POST", "/v1/jobs", as_fields(case, values), {"Idempotency-Key": case.name})
    if response.status in (400, 403):
        raise Refused(response.data["error"]["message"])
    assert "id" in response.data, response.data
    return response.data["id"]


def by_python(case, values):
    keywords = {name: values.pop(name) for name in ("download", "cpu", "memory", "gpus", "timeout") if name in values}
    if "upload" in values:
        keywords["upload"] = case.folder / values.pop("upload")
    if "each_row" in values:
        keywords["each_row"] = case.folder / values.pop("each_row")
    if "each" in values:
        keywords["each"] = {"text": values.pop("each").removeprefix("text=").split(",")}
    if "stdin_id" in values:
        keywords["stdin"] = values.pop("stdin_id")
    with witan_cluster.Client(case.site.addresses, token=case.api.token, ca_fingerprint=case.site.fingerprint,
                              retry_s=PATIENCE_S) as client:
        try:
            return client.submit(**keywords, **as_fields(case, values)).id
        except (witan_cluster.ApiError, ValueError) as error:
            raise Refused(str(error)) from error


SBATCH_OPTIONS = {
    "name": "--job-name={}", "env": "--export=ALL,GREETING={}", "directory": "--chdir={}", "on": "--constraint={}",
    "group": "--partition={}", "nodes": "--nodes={}", "tasks_per_node": "--ntasks-per-node={}", "memory": "--mem={}",
    "reserve_cpu": "--cpus-per-task={}", "exclusive": "--exclusive", "gpus": "--gres=gpu:{}",
    "stdout_file": "--output={}", "stderr_file": "--error={}", "timeout": "--time={}", "warn_before": "--signal=B:{}",
    "on_lost": "--no-requeue", "not_before": "--begin={}", "stdin_id": "--input={}", "array": "--array={}",
    "mail_type": "--mail-type={}", "mail_user": "--mail-user={}",
}


def by_sbatch(case, values):
    signal = values.pop("warn_signal", "TERM")
    throttle = f"%{values.pop('max_parallel')}" if "max_parallel" in values else ""
    dependencies = []
    for name, word in (("after", "afterany"), ("after_ok", "afterok")):
        if name in values:
            number = case.api.get(f"/v1/jobs/{values.pop(name)}")["number"]
            dependencies.append(f"{word}:{number}")
    conversions = {"on": "&".join, "memory": lambda size: size // MIB, "timeout": lambda seconds: seconds // 60,
                   "warn_before": lambda seconds: f"{signal}@{seconds}", "not_before": lambda text: text.rstrip("Z"),
                   "stdin_id": lambda _: case.folder / "stdin", "array": lambda indexes: indexes + throttle}
    options = [SBATCH_OPTIONS[name].format(conversions.get(name, str)(value)) for name, value in values.items()]
    if dependencies:
        options.append(f"--dependency={','.join(dependencies)}")
    with case.site.stable:  # sbatch has no idempotency key
        result = run_as_owner(case, "sbatch", "--parsable", *options, *command(case)[1:], code=None)
    if result.returncode == 1:
        raise Refused(result.stderr)
    assert result.returncode == 0, result
    return case.api.get(f"/v1/jobs/n{result.stdout.strip()}")["id"]


ROUTES = {"cli": by_flags, "file": by_job_file, "api": by_api, "python": by_python, "sbatch": by_sbatch}


def submit(case):
    # A scheduler's fault could delay the submission beyond the job's start time.
    with case.site.stable if case.job["not_before"] else contextlib.nullcontext():
        return ROUTES[case.job["route"]](case, attribute_values(case))
