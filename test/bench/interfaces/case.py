"""A case is one use of a command, route or Python call. `$word` in its texts stands for that member of NodeObjects."""
import enum
from dataclasses import dataclass


class Kind(enum.Enum):
    COMMAND = enum.auto()  # the line is a command line
    ROUTE = enum.auto()  # a method, a path and a JSON body or @FILE
    PYTHON = enum.auto()  # the call's name, a colon, and an expression


class Stage(enum.IntEnum):
    """The cases run in this order, because each stage changes the cluster for good."""
    ORDINARY = enum.auto()
    MORE_NODES = enum.auto()
    CONVERSION = enum.auto()
    SECURE = enum.auto()
    STOPPED = enum.auto()


@dataclass(frozen=True)
class Case:
    line: str
    kind: Kind = Kind.COMMAND
    stage: Stage = Stage.ORDINARY
    given: str = ""  # objects that must exist, although the line does not name them
    node: str = ""  # the object whose socket the command uses, in place of HTTPS
    is_direct: bool = False  # it signals the process behind that socket, which thus cannot be the relay
    stdin: str = ""
    token: str = "$admin_token"
    shows: str = ""  # a regular expression that the output must match
    leaves: str = ""  # a file that it must write
    leaves_state: str = ""  # that all jobs with the case's name must then have
    code: int = 0
    is_endless: bool = False  # it gets SIGINT once the output matches
    syncs_grow: bool = False  # by design, as each job that runs has its own
    fetches_files: bool = False  # up to 64 are synced one by one, and more together
    polls: bool = False  # it asks until something has happened, so its round trips depend on time
    opens_sessions: bool = False  # each is audited by itself, and how many share a sync depends on time


@dataclass(frozen=True)
class Cost:
    round_trips: int
    syncs: int
    client_cpu_ms: float
    nodes_cpu_ms: float
    client_peak_mib: float
    nodes_rise_mib: float
    answer_bytes: int
    has_sized_arguments: bool
