"""Read the sbatch and srun options of a batch script, without a shell."""
import re
from collections.abc import Iterator
from dataclasses import dataclass

# From sbatch(1) and srun(1) of Slurm 22.05. An optional value is always attached, so it counts as a flag's.
WITH_VALUE = """accel-bind account acctg-freq array batch bb bbf bcast-exclude begin chdir cluster cluster-constraint
    clusters comment constraint container core-spec cores-per-socket cpu-bind cpu_bind cpu-freq cpus-per-gpu
    cpus-per-task deadline delay-boot dependency distribution epilog error exclude export export-file extra-node-info
    gid gpu-bind gpu-freq gpus gpus-per-node gpus-per-socket gpus-per-task gres gres-flags het-group hint input job-name
    jobid kill-on-invalid-dep licenses mail-type mail-user mcs-label mem mem-bind mem-per-cpu mem-per-gpu mincpus mpi
    msg-timeout network nodefile nodelist nodes ntasks ntasks-per-core ntasks-per-gpu ntasks-per-node ntasks-per-socket
    open-mode output partition power prefer priority profile prolog qos relative reservation signal slurmd-debug
    sockets-per-node switches task-epilog task-prolog tasks-per-node thread-spec threads threads-per-core time time-min
    tmp uid wait-all-nodes wckey wrap""".split()
FLAGS = """bcast compress contiguous disable-status exact exclusive get-user-env help hold ignore-pbs immediate
    kill-on-bad-exit label multi-prog nice no-allocate no-kill no-requeue overcommit overlap oversubscribe parsable
    preserve-env propagate pty quiet quit-on-interrupt reboot requeue resv-ports send-libs spread-job test-only
    unbuffered usage use-min-nodes verbose version wait x11""".split()
LETTERS = dict(pair.split("=") for pair in """A=account a=array B=extra-node-info b=begin C=constraint c=cpus-per-task
    D=chdir d=dependency E=preserve-env e=error F=nodefile G=gpus H=hold I=immediate i=input J=job-name
    K=kill-on-bad-exit k=no-kill L=licenses l=label M=clusters m=distribution N=nodes n=ntasks O=overcommit o=output
    p=partition Q=quiet q=qos r=relative S=core-spec s=oversubscribe T=threads t=time u=unbuffered v=verbose W=wait
    w=nodelist X=disable-status x=exclude Z=no-allocate""".split())
ALIASES = {"tasks-per-node": "ntasks-per-node", "cpu_bind": "cpu-bind", "cluster": "clusters"}

# These stay in a value as ${NAME}, because each system must supply its own.
JOB_VARIABLES = {f"SLURM_{name}" for name in """JOB_ID JOBID NTASKS NPROCS NNODES JOB_NUM_NODES NTASKS_PER_NODE
    CPUS_PER_TASK CPUS_ON_NODE GPUS GPUS_ON_NODE GPUS_PER_NODE GPUS_PER_TASK MEM_PER_CPU MEM_PER_NODE""".split()}
UNKNOWN = "\N{REPLACEMENT CHARACTER}"  # stands for text that only a shell could compute

QUOTED = r"""'[^']*'|"(?:\\.|[^"\\])*\""""
COMPUTED = r"\$\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)|`[^`]*`"
DIRECTIVE_WORD = re.compile(rf"#.*|(?:{QUOTED}|[^\s#])+")
SHELL_TOKEN = re.compile(rf"#[^\n]*|[\n;&|()]|(?:{QUOTED}|{COMPUTED}|\$\{{[^}}]*\}}|\\.|[^\s;&|()])+")
EXPANSION = re.compile(rf"\$(\w+)|\$\{{(\w+)(?::-\w*)?\}}|\$\{{[^}}]*\}}|{COMPUTED}|\$")
HERE_DOCUMENT = re.compile(r"""(?ms)<<-?\s*['"]?(\w+)['"]?[^\n]*\n.*?^\s*\1$""")
COMMAND_PREFIXES = {"!", "{", "do", "else", "env", "eval", "exec", "export", "if", "nohup", "then", "time",
                    "/usr/bin/time", "-p", "-v"}


@dataclass(frozen=True)
class Option:
    name: str  # the full long name; empty for a word that Slurm 22.05 does not define
    spelling: str  # all that precedes the value, such as "-n", "-n " or "--ntasks="
    value: str


@dataclass
class Script:
    directives: list[Option]
    steps: list[list[Option]]


def unquote(word: str) -> str:
    return re.sub(QUOTED, lambda match: match[0][1:-1], word)


def long_name(prefix: str, program: str) -> str:
    names = [name for name in WITH_VALUE + FLAGS if name.startswith(prefix)]
    if program == "sbatch":
        names = [name for name in names if not name.startswith("task-")]
    if prefix in names:
        names = [prefix]
    return ALIASES.get(names[0], names[0]) if len(names) == 1 else ""


def take_option(words: list[str], program: str) -> Option:
    """Remove the first option from `words`."""
    word = words.pop(0)
    if word.startswith("--"):
        flag, equals, value = word.partition("=")
        name, spelling = long_name(flag[2:], program), flag + equals
    elif word.startswith("-"):
        name, spelling, value = LETTERS.get(word[1:2], ""), word[:2], word[2:]
        if name in FLAGS and value[:1].isalpha():  # as in -lu
            words.insert(0, f"-{value}")
            value = ""
    else:
        return Option("", word, "")
    needs_value = name in WITH_VALUE or (program, name) == ("srun", "wait")
    if needs_value and not value and not spelling.endswith("=") and words:
        return Option(name, f"{spelling} ", words.pop(0))
    return Option(name, spelling, value)


def read_directives(text: str) -> list[Option]:
    """Like sbatch, stop at the first command."""
    words = []
    for line in text.splitlines():
        if line.startswith("#SBATCH"):
            found = DIRECTIVE_WORD.findall(line.removeprefix("#SBATCH"))
            words += [unquote(word) for word in found if not word.startswith("#")]
        elif line.strip() and not line.lstrip().startswith("#"):
            break
    options = []
    while words:
        options.append(take_option(words, "sbatch"))
    return options


def commands(text: str) -> Iterator[list[str]]:
    words: list[str] = []
    for token in SHELL_TOKEN.findall(HERE_DOCUMENT.sub("", text).replace("\\\n", "") + "\n"):
        if token in "\n;&|()":
            yield words
            words = []
        elif not token.startswith("#"):
            for inner in re.findall(r"\$\((srun [^()]*)\)", token):
                yield from commands(inner)
            words.append(token)


def substitute(word: str, variables: dict[str, str]) -> str:
    return unquote(EXPANSION.sub(lambda match: variables.get(match[1] or match[2], UNKNOWN), word))


def read_steps(text: str) -> list[list[Option]]:
    """Control flow is ignored: each distinct srun counts once, and sees the last assignment above it."""
    variables = {name: f"${{{name}}}" for name in JOB_VARIABLES}
    steps = []
    for command in commands(text):
        words: list[str] = []
        for word in command:
            if not words and re.match(r"\w+=", word):
                name, _, value = word.partition("=")
                variables[name] = substitute(value, variables)
            elif word.startswith("$"):
                words += substitute(word, variables).split()
            elif words or word not in COMMAND_PREFIXES:
                words.append(substitute(word, variables))
        if not words or words.pop(0).rpartition("/")[2] != "srun":
            continue
        options = []
        while words and words[0].startswith("-") and words[0] != "--":
            options.append(take_option(words, "srun"))
        if options not in steps:
            steps.append(options)
    return steps


def parse(content: bytes) -> Script:
    text = content.decode(errors="ignore").replace("\r\n", "\n")
    return Script(read_directives(text), read_steps(text))
