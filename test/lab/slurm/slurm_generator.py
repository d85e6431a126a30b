"""Random command lines for slurm-differential, from the grammar of each value in Slurm's manuals."""
import re
import shlex
from collections.abc import Callable
from dataclasses import dataclass
from random import Random

# `try` submits a job. It ends the line with one word if sbatch refuses the job, or if witan warns.
FUNCTIONS = r"""
try() {
    j=$(sbatch --parsable "$@" 2>.errors) || { rm .errors; echo refused; exit; }
    cancel_at_exit
    if grep -q '^witan: warning' .errors; then echo warned; exit; fi
    rm .errors
}
held() { try -H -o /dev/null "$@" --wrap true; }
show() { squeue -h -j $j -o "$1"; }
ended() { await "[ -z \"\$(squeue -h -j $j)\" ]"; }
start() {
    at=$(date -d "$(show %S)" +%s 2>/dev/null) now=$(date +%s)
    echo "@$((${at:-0} > now + 60 ? at : now))"
}
"""
# Values that Slurm refuses, and witan reads in the only way that they can be meant.
EXTENSIONS = [
    r"'--[a-z-]+=[^']* ",  # with a space
    r"--begin=.*\b\d\b",  # one digit for a minute, day or month
    r"=w\[[^]]*(\[,|,,|,]|--|-,|-])|=w\[,",  # an empty item in a range of nodes
    r"-n\d --ntasks-per-node=\d -c2",  # the tasks fit once they are spread evenly
]


@dataclass
class Case:
    line: str
    is_damaged: bool


class Source(Random):
    """Remembers whether it has damaged a value."""
    has_damaged = False

    def one(self, *choices: object) -> str:
        return str(self.choice(choices))

    def number(self, low: int, high: int) -> str:
        return self.one("", "", "", "0") + str(self.randint(low, high))

    def two_digits(self, low: int, high: int) -> str:
        return f"{self.randint(low, high):02}"

    def some(self, make: Callable[[], str], separator: str) -> str:
        return separator.join(make() for _ in range(self.randint(1, 3)))

    def typed(self, value: str) -> str:
        """Every third value gets a typing error."""
        if self.randrange(3) > 0:
            return value
        self.has_damaged = True
        at = self.randint(0, len(value))
        return value[:at] + self.one("", "", value[at:at + 1] * 2, *":-,.%+ 0") + value[at + self.randrange(2):]

    def option(self, name: str, value: str) -> str:
        return shlex.quote(f"--{name}={self.typed(value)}")


def time_limit(r: Source) -> str:
    days, hours, minutes, seconds = r.number(0, 30), r.number(0, 99), r.number(0, 99), r.number(0, 99)
    value = r.one(minutes, f"{minutes}:{seconds}", f"{hours}:{minutes}:{seconds}", f"{days}-{hours}",
                  f"{days}-{hours}:{minutes}", f"{days}-{hours}:{minutes}:{seconds}",
                  r.one("UNLIMITED", "infinite", "-1", "0"))
    as_in_slurm = "awk -F- '$2 && $1 >= 365 { $0 = \"INVALID\" } 1'"  # its squeue prints no more than a year
    return f"held {r.option('time', value)}; show %l | {as_in_slurm}"


def memory(r: Source) -> str:
    value = r.one(r.number(20, 3000), r.number(20, 3000) + r.one(*"Mm", "MB"), r.number(1, 3) + r.one(*"Gg", "GB"),
                  r.number(20000, 900000) + r.one(*"Kk"))
    return f"held {r.option(r.one('mem', 'mem-per-cpu'), value)}; squeue -h -j $j --noconvert -o %m"


def begin(r: Source) -> str:
    year, month, day = r.two_digits(60, 75), r.two_digits(1, 12), r.two_digits(1, 28)
    minutes = f":{r.two_digits(0, 59)}" + r.one("", f":{r.two_digits(0, 59)}")
    time = r.one(r.two_digits(0, 23) + minutes, str(r.randint(1, 12)) + minutes + r.one("AM", "pm", " PM"),
                 r.one("midnight", "noon", "fika", "teatime", "NOON"))
    date = r.one(f"20{year}-{month}-{day}", r.one("", "/", ".").join([month, day, year][:r.randint(2, 3)]), "tomorrow")
    offset = r.number(5, 900) + r.one("", "seconds", "minutes", "hour", "hours", "days", "week")
    value = r.one(time, date, date + r.one(*"T -") + time, f"now+{offset}")
    return f"try -o /dev/null {r.option('begin', value)} --wrap true; start"


def array(r: Source) -> str:
    def item() -> str:
        first = r.randint(0, 40)
        last = first + r.randint(0, 12)
        return r.one(first, f"{first}-{last}", f"{first}-{last}:{r.randint(1, 5)}")

    value = r.some(item, ",") + r.one("", f"%{r.randint(0, 4)}")
    return f"held {r.option('array', value)}; squeue -h -r -j $j -o %K | sort -n | xargs"


def nodes(r: Source) -> str:
    value = r.one("w1", "w2,w3", "w[1-2]", "w[1,3]", "w[2-3],w2", "w3 w1", "./hosts")
    option = r.option(r.one("nodelist", "exclude"), value)
    if "exclude" in option:  # the job takes all other nodes
        option += f" -N{2 if value == 'w1' else 1}"
    return f"printf 'w3\\nw2\\n' >hosts; try -o out {option} --wrap 'scontrol show hostnames | sort'; ended"


def shape(r: Source) -> str:
    least = r.randint(1, 3)
    tasks = r.randint(least, 7)
    options = r.one(f"-N{least} -n{tasks}", f"-N{least}-{r.randint(least, 4)} -n{tasks}", f"-n{tasks}",
                    f"-N{least} --ntasks-per-node={r.randint(1, 5)}", f"-n{tasks} --ntasks-per-node={r.randint(3, 4)}")
    options += r.one("", " -c1", " -c2")
    script = "echo $SLURM_NTASKS $SLURM_CPUS_PER_TASK; srun printenv SLURM_PROCID 2>/dev/null | sort -n | xargs"
    return f"try -o out {options} --wrap '{script}'; ended"


def step(r: Source) -> str:
    count = r.randint(1, 3)
    options = r.one(f"srun -r{r.randint(0, 3)} -N{count} -n{count}", f"srun -N{count}-{r.randint(count, 5)}",
                    f"SLURM_JOB_NUM_NODES={count} srun", f"srun -r{r.randint(0, 2)} -n{count}")
    positions = "scontrol show hostnames | grep -nxFf used | cut -d: -f1; rm used"
    return f"try -N3 -o out -e /dev/null --wrap '{options} hostname >used; {positions}'; ended"


def gpus(r: Source) -> str:
    count = r.number(1, 2)
    option = r.one(r.option("gres", r.one("gpu", f"gpu:{count}", f"gres:gpu:{count}", "none", "")),
                   r.option(r.one("gpus", "gpus-per-node", "gpus-per-task"), count))
    return f"try -N1 -n1 -o out {option} --wrap 'echo $SLURM_GPUS_ON_NODE'; ended"


def signal(r: Source) -> str:
    name = r.one("USR1", "SIGUSR2", "term", "10", "INT", "URG")
    return f"held -t 10 {r.option('signal', r.one('', 'B:', 'R:', 'RB:') + name + r.one('', '@' + r.number(0, 900)))}"


def export(r: Source) -> str:
    def item() -> str:
        name, text = r.one(*"ABC"), r.some(lambda: r.one("x", "y z", "1=2", "ALL"), ",")
        return r.one(name, f"{name}=", f"{name}={text.partition(',')[0]}", f"{name}='{text}'", f'{name}="{text}"',
                     f'"{name}={text}"')

    option = shlex.quote(f"--export=ALL,{r.some(item, ',')}")
    return f"A=old D=old try -o out {option} --wrap 'echo \"$A|${{B-unset}}|${{C-unset}}|$D\"'; ended"


def file_name(r: Source) -> str:
    def part() -> str:
        return r.one("a", ".", "%%", "%" + r.one("", "", r.number(1, 12)) + r.one(*"xuNnta"))

    return f"try -w w2 -J name -a 7 {r.option('output', 'f' + r.some(part, ''))} --wrap 'echo text'; ended"


def directive(r: Source) -> str:
    def part() -> str:
        text = r.some(lambda: r.one(*"ab#=$ "), "")
        return r.one("a", "b-c", "\\#", '\\"', f"'{text}'", f'"{text}"', '"it\'s"', "'\\a'")

    option = r.one("-J ", "-J", "--job-name=", "--job-name ", "--job-name\t") + "n" + r.some(part, "")
    line = "#SBATCH" + r.one(" ", "  ", "\t") + r.typed(option) + r.one("", " # note", " -t5", " ")
    return f"script {shlex.quote(line)} true; try -H job.sh; show '%j|%l'"


def dependency(r: Source) -> str:
    def item() -> str:
        return r.one("after", "afterany", "afterok", "afternotok") + ":" + r.some(lambda: r.one("$good", "$bad"), ":")

    value = r.some(item, r.one(",", "?"))
    return (f'submit --wrap true; good=$j; submit --wrap false; bad=$j; try -o out -d "{value}" '
            "--kill-on-invalid-dep=yes --wrap 'echo ran'; ended")


GENERATORS = (time_limit, memory, begin, array, nodes, shape, step, gpus, signal, export, file_name, directive,
              dependency)


def generate(seed: int, rounds: int) -> list[Case]:
    cases = []
    for number in range(rounds):
        for generator in GENERATORS:
            source = Source(f"{seed} {number} {generator.__name__}")
            cases.append(Case(generator(source), source.has_damaged))
    return cases


def is_extension(case: Case) -> bool:
    return any(re.search(pattern, case.line) for pattern in EXTENSIONS)
