"""Three stock machines get only the README's commands, and then have the failover that it promises."""
from machine import machines
from support import expect, quick_start


def setup(release):
    return machines(release, release.stock, "three_machines", 3)


def follow_readme(machine, prompt, invite=""):
    return "\n".join(machine.run(f"echo {invite} | {command}" if "witan join -" in command else command)
                     for name, command in quick_start() if name == prompt)


def test_one_invite_makes_three_schedulers(a, b, c):
    invite = expect(follow_readme(a, "a"), r"(wi2-\S+)$")[1]
    for machine in b, c:
        follow_readme(machine, "b", invite)
    expect(c.run("sudo witan run -- hostname"), "^[abc]$")
    c.until("witan director", "the loss of any 1")


def test_job_runs_after_the_first_machine_is_lost(a, b, c):
    a.cut_power()
    c.until("witan director -o json", "voter-down")
    expect(c.run("sudo witan run -- hostname"), "^[bc]$")
