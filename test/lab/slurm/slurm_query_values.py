"""Random command lines for squeue, scancel, sacct and sinfo, from the grammar in Slurm's manuals.

`{label}` stands for the id of a job of slurm-queries.
"""
import random
import shlex
from dataclasses import dataclass, field

NAMES = ["train", "TRAIN", "Test", "test", "a", "b", "a,b", "nosuch", ""]
ACCOUNTS = ["phys", "PHYS", "chem", "Chem", "nosuch", ""]
PARTITIONS = ["all", "two", "TWO", "nosuch", ""]
USERS = ["alice", "root", "1501", "0"]
HOSTS = ["w1", "w2", "w3", "w[1-2]", "w[2,3]", "w[1-1]"]
STATES = ["PD", "pending", "R", "r", "Running", "CD", "COMPLETED", "f", "FAILED", "TO", "S", "nf", "BF"]
NODE_STATES = ["idle", "IDLE", "i", "alloc", "a", "allocated", "mix", "MIXED", "drain", "drained", "draining", "drng",
               "down", "no_respond", "maint", "futr", "resv", "comp"]
IDS = ["{gpu}", "{full}", "{comma}", "{later}", "{held}", "{array}", "0{gpu}", "{array}_2", "{array}_99", "{gpu}_0"]
ENDED_IDS = ["{done}", "{failed}"]
TIMES = ["now-1day", "now-2hours", "now-90minutes", "now-7200", "now-1week", "2020-01-31", "2020-01-31T18:00",
         "2020-01-31T18:00:30", "01/31/20", "013120", "01.31.20"]


@dataclass
class Line:
    """witan must do what Slurm does, unless its error output has one of the `notices`."""
    command: str
    words: list[str] = field(default_factory=list)
    variables: dict[str, str] = field(default_factory=dict)
    notices: list[str] = field(default_factory=list)
    is_ordered: bool = False

    def __str__(self) -> str:
        assignments = [f"{name}={shlex.quote(value)}" for name, value in self.variables.items()]
        return " ".join([*assignments, self.command, *map(shlex.quote, self.words)])


class Generator:
    def __init__(self, seed: int):
        self.random = random.Random(seed)

    def sometimes(self, probability: float) -> bool:
        return self.random.random() < probability

    def some(self, values: list[str], most: int = 3) -> str:
        return ",".join(self.random.sample(values, self.random.randint(1, most)))

    def add(self, line: Line, letter: str, name: str, value: str, variable: str = "") -> None:
        """In any of the ways in which an option can be written."""
        if variable and self.sometimes(0.35):
            line.variables[variable] = value
            return
        forms = [[f"--{name}={value}"], [f"--{name}", value]]
        if letter:
            forms.append([f"-{letter}", value])
        if letter and value:
            forms.append([f"-{letter}{value}"])
        line.words += self.random.choice(forms)

    def add_filters(self, line: Line, filters: list[tuple[str, str, str, str]]) -> None:
        for letter, name, value, variable in self.random.sample(filters, self.random.randint(1, 3)):
            self.add(line, letter, name, value, variable)

    def add_unsupported(self, line: Line, choices: list[str]) -> None:
        if not self.sometimes(0.1):
            return
        choice = self.random.choice(choices)
        name, _, value = choice.partition("=")
        if name.startswith("-"):
            line.words.append(choice)
        else:
            line.variables[name] = value
        line.notices.append(name)

    def width(self) -> str:
        return self.random.choice(["", "", "3", ".3", "12", ".12", "01", "."])

    def letter_format(self, letters: str) -> str:
        return "".join(f"%{self.width()}{letter}|" for letter in self.random.sample(letters, 3))

    def name_format(self, names: list[str]) -> str:
        spellings = [self.random.choice([str, str.lower, str.upper])(name) for name in self.random.sample(names, 3)]
        return ",".join(name + self.random.choice(["", f":{self.width()}|"]) for name in spellings)

    def squeue(self) -> Line:
        line = Line("squeue")
        filters = []
        for _ in range(2):  # so that an option may be repeated
            filters += [("n", "name", self.some(NAMES), "SQUEUE_NAMES"),
                        ("A", "account", self.some(ACCOUNTS), "SQUEUE_ACCOUNT"),
                        ("p", "partition", self.some(PARTITIONS), "SQUEUE_PARTITION"),
                        ("u", "user", self.some([*USERS, ""], 2), "SQUEUE_USERS"),
                        ("t", "states", self.random.choice([self.some(STATES, 5), "all", "ALL"]), "SQUEUE_STATES"),
                        ("w", "nodelist", self.some(HOSTS, 2), "")]
        if self.sometimes(0.7):
            self.add_filters(line, filters)
        if self.sometimes(0.15):
            line.words.insert(self.random.choice([0, len(line.words)]), "--me")
        if self.sometimes(0.2):
            ids = [job for job in IDS + ENDED_IDS if "array" not in job]
            line.words.append("--jobs=" + self.some([*ids, self.random.choice(["{array}", "{array}_2"])], 4))
        if self.sometimes(0.2):
            line.variables["SQUEUE_ARRAY"] = "1"
        elif self.sometimes(0.6):  # Slurm would sort before it unfolds an array
            keys = [self.random.choice(["", "+", "-"]) + key for key in self.random.sample("jltuCDPTU", 2)]
            self.add(line, "S", "sort", ",".join([*keys, self.random.choice(["i", "-i"])]), "SQUEUE_SORT")
            line.is_ordered = True
        if self.sometimes(0.5):
            self.add(line, "o", "format", "%k|%K|" + self.letter_format("jtuCDPTUZ") + "%.9l|%N|%3l", "SQUEUE_FORMAT")
        else:
            names = ["Name", "State", "StateCompact", "UserName", "UserID", "NumCPUs", "NumNodes",
                     "NumTasks", "Partition", "WorkDir", "RestartCnt", "StdOut", "ReqNodes"]
            self.add(line, "O", "Format", "Comment,ArrayTaskID," + self.name_format(names), "SQUEUE_FORMAT2")
        self.add_unsupported(line, ["--qos=other", "--licenses=x", "--reservation=x", "SQUEUE_QOS=other",
                                    "SQUEUE_LICENSES=x", "SLURM_CLUSTERS=other"])
        return line

    def scancel(self) -> Line:
        line = Line("scancel")
        filters = []
        for _ in range(2):
            filters += [("n", self.random.choice(["name", "jobname"]), self.random.choice(NAMES), "SCANCEL_NAME"),
                        ("A", "account", self.random.choice(ACCOUNTS), "SCANCEL_ACCOUNT"),
                        ("p", "partition", self.random.choice(PARTITIONS), "SCANCEL_PARTITION"),
                        ("u", "user", self.random.choice(["alice", "1501"]), "SCANCEL_USER"),
                        ("t", "state", self.random.choice(["PD", "pending", "R", "SUSPENDED"]), "SCANCEL_STATE"),
                        ("w", "nodelist", self.some(HOSTS, 2), "")]
        has_ids = self.sometimes(0.5)
        if not has_ids or self.sometimes(0.5):
            self.add_filters(line, filters)
        if has_ids:
            ids = [*IDS, "{array}_[1-2]", "{array}_[1,3-4]", "{gpu},{held}"]
            if line.words or line.variables:  # with a filter, Slurm would cancel all the waiting elements
                ids = [job for job in ids if not job.startswith("{array}_")]
            line.words += self.random.sample(ids, self.random.randint(1, 3))
        self.add_unsupported(line, ["--qos=other", "--wckey=x", "--reservation=x", "SCANCEL_QOS=other",
                                    "SCANCEL_WCKEY=x", "SCANCEL_INTERACTIVE=true"])
        return line

    def sacct(self) -> Line:
        line = Line("sacct", ["-X", *self.random.sample(["-p", "-P"], self.random.randint(1, 2))])
        if self.sometimes(0.7):
            filters = []
            for _ in range(2):
                names = self.some(NAMES[:-1])
                filters += [("", "name", self.random.choice([names, f"'{names}'"]), ""),
                            ("A", "accounts", self.some(ACCOUNTS[:-1]), ""),
                            ("r", "partition", self.some(PARTITIONS[:-1]), "")]
            self.add_filters(line, [*filters, ("N", "nodelist", self.some(HOSTS, 2), ""),
                                    ("u", "user", self.some(USERS, 2), "")])
        if self.sometimes(0.2):
            line.words.insert(self.random.choice([0, len(line.words)]), "-a")
        if self.sometimes(0.3):
            line.words.append("--jobs=" + self.some(["{gpu}", "{full}", "{gpu}.0", "{done}.batch", *ENDED_IDS]))
        has_start, has_end = self.sometimes(0.5), self.sometimes(0.5)
        if has_start:
            self.add(line, "S", "starttime", self.random.choice([*TIMES, "now+1hour"]))
        if has_end:
            self.add(line, "E", "endtime", self.random.choice(["now", "now", "now+1day", "now-1hour"]))
        if self.sometimes(0.4):
            self.add(line, "s", "state", self.some(STATES[2:]))
            line.notices += [] if has_start and has_end else ["--state"]
        names = ["JobName", "Partition", "Account", "AllocCPUS", "AllocNodes", "State", "ExitCode", "NCPUS", "NNodes",
                 "NodeList", "ReqCPUS", "Timelimit", "UID", "User", "WorkDir", "MaxVMSize", "Cluster"]
        self.add(line, "o", "format", "JobID," + self.some(names).lower())
        self.add_unsupported(line, ["--qos=other", "--clusters=other", "--ncpus=2", "--gid=0", "--wckeys=x", "--long"])
        return line

    def sinfo(self) -> Line:
        line = Line("sinfo")
        if self.sometimes(0.7):
            filters = []
            for _ in range(2):
                states = self.random.choice([self.some(NODE_STATES), self.some(NODE_STATES), "all", ""])
                filters += [("t", "states", states, ""), ("n", "nodes", self.some(HOSTS, 2), ""),
                            ("p", "partition", self.some(PARTITIONS, 2), "SINFO_PARTITION")]
            self.add_filters(line, filters)
        line.words += [flag for flag in ("-N", "-h") if self.sometimes(0.25)]
        if self.sometimes(0.4):
            letters = self.letter_format("acdghlrstwzACDEFRT") + self.random.choice(["", "%n"])
            self.add(line, "o", "format", "%P|" + letters)
        elif self.sometimes(0.5):
            names = ["Available", "CPUs", "CPUsState", "NodeAI", "NodeAIOT", "Nodes", "PartitionName",
                     "Reason", "StateCompact", "StateLong", "Time", "Size", "Root", "Groups", "Weight", "Disk"]
            self.add(line, "O", "Format", "Partition," + self.name_format(names))
        elif "-N" not in line.words:  # with -l, that prints features
            line.words += [flag for flag in ("-s", "-l") if self.sometimes(0.4)]
        self.add_unsupported(line, ["--dead", "--responding", "--reservation", "SLURM_CLUSTERS=other"])
        return line
