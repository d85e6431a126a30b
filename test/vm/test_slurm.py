"""Three stock machines follow slurm.md. The commands for b run on c too."""
import re
import shlex
import shutil

from machine import machines
from support import TOP, USER, expect

PAGE = (TOP / "conf/guide/slurm.md").read_text()
COMMAND = r"(?m)^    ([ab])\$ (.*)$"


def setup(release):
    root = release.rootfs("slurm")
    root.copy_from(release.stock)
    root.install(" ".join(re.findall(r"apt install -y (\w\S*)", PAGE)))  # the machines cannot download
    root.forget_package_lists()
    package, = release.package.parent.glob("witan-slurm_*.deb")
    shutil.copy(package, root.path / f"home/{USER}")
    return machines(release, root, "slurm", 3)


def follow(title, a, workers):
    """Returns the last command's output."""
    section = expect(PAGE, rf"(?s)^## {title}$(.*?)^## ")[1]
    clipboard = output = ""
    for name, command in re.findall(COMMAND, section):
        if "join -" in command or "/dev/stdin" in command:
            command = f"echo {shlex.quote(clipboard)} | {command}"
        for machine in [a] if name == "a" else workers:
            output = machine.run(command)
        if secret := re.search(r"(?m)(wi2-\S+|^[0-9a-f]{64} .*)$", output):
            clipboard = secret[1]
    return output


def test_no_machine_needs_more_than_three_commands(a, b, c):
    names = [name for name, command in re.findall(COMMAND, PAGE) if re.match("(sudo )?witan ", command)]
    assert all(0 < names.count(name) <= 3 for name in "ab")


def test_user_runs_mpi_on_two_nodes(a, b, c):
    output = follow("Set up", a, [b, c])
    ranks = dict(re.findall(r"process (\d) of 2 on (\w)", output))
    assert sorted(ranks) == ["0", "1"] and sorted(ranks.values()) == ["b", "c"], output
    assert "warning" not in output, output


def test_job_submits_another(a, b, c):
    expect(a.run("srun squeue </dev/null", code=1), "job.key")
    follow("Commands inside jobs", a, [b, c])
    a.run("srun -w b sbatch --wait -w c -o inner.out --wrap 'squeue -h -o %u -j $SLURM_JOB_ID' </dev/null")
    assert a.run("cat inner.out") == USER
