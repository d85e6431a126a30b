"""Classes as scripts define them. python-classes runs this text as part of its main script, and on a worker.

Each entry of CASES has a value, and a function that describes it with built-in types.
"""
import abc
import collections
import copyreg
import dataclasses
import datetime
import enum
import functools
import sys
import typing

CASES = {}
T = typing.TypeVar("T")
UserId = typing.NewType("UserId", int)


def case(value):
    def add(describe):
        CASES[describe.__name__] = describe, value
        return describe
    return add


def error_of(function, *arguments):
    try:
        function(*arguments)
    except Exception as error:
        return type(error).__name__


class Point(typing.NamedTuple):
    x: int
    y: UserId = UserId(7)

    def norm(self):
        return self.x + self.y - ORIGIN.x


ORIGIN = Point(0)


@case(Point(5))
def named_tuple(point):
    return point.norm(), point._asdict(), repr(Point(1)._replace(x=2)), list(Point.__annotations__)


class Pair(collections.namedtuple("Pair", "left right", defaults=[3])):
    __slots__ = ()


@case(Pair(1))
def named_tuple_subclass(pair):
    return pair.right, tuple(Pair(2)), hasattr(pair, "__dict__"), repr(pair)


class Size(enum.Enum):
    SMALL = (2, 3)
    LARGE = (4, 5)
    TINY = (2, 3)

    def __init__(self, width, height):
        self.area = width * height

    @property
    def label(self):
        return SIZE_LABELS[self]


SIZE_LABELS = {Size.SMALL: "S", Size.LARGE: "L"}


@case(Size.SMALL)
def enum_with_attributes(size):
    return (size.area, size.label, size is Size.TINY, Size((4, 5)).name, list(Size.__members__), len(Size), repr(size),
            error_of(setattr, Size, "SMALL", 1), error_of(Size, 9))


class Status(int, enum.Enum):
    def __new__(cls, code, phrase):
        member = int.__new__(cls, code)
        member._value_, member.phrase = code, phrase
        return member

    OK = 200, "fine"
    GONE = 410, "gone"

    @classmethod
    def _missing_(cls, value):
        return cls.GONE


@case(Status.OK)
def enum_with_new(status):
    return status + 1, status.phrase, Status(1).phrase, Status["OK"] is status


class Lower(str, enum.Enum):
    def _generate_next_value_(name, *_):
        return name.lower()


class Column(Lower):
    FIRST = enum.auto()
    name = "name"
    value = "value"


@case(Column.name)
def string_enum(column):
    return column.upper(), column.name, Column.FIRST == "first", Column("value").name, str(column), Column.value.value


class Holiday(datetime.date, enum.Enum):
    NEW_YEAR = 2030, 1, 1


class Ratio:
    __slots__ = "numerator", "denominator"

    def __init__(self, numerator, denominator):
        self.numerator, self.denominator = numerator, denominator


class Share(Ratio, enum.Enum):
    HALF = 1, 2


class Parser(enum.Enum):
    POINT = [Point]
    NESTED = {"size": Size.LARGE}


@case((Holiday.NEW_YEAR, Share.HALF, Parser.NESTED))
def enums_of_other_types(members):
    day, share, parser = members
    return day.year, share.denominator, parser.value["size"].area, Parser([Point]).name


class Access(enum.Flag):
    NONE = 0
    READ = 1
    WRITE = 2
    RUN = 4
    ALL = 7

    def can_edit(self):
        return self & EDIT == EDIT


EDIT = Access.READ | Access.WRITE
Mode = enum.IntFlag("Mode", "A B")


@case((EDIT, ~Access.READ, Mode.A | 8))
def flags(values):
    edit, rest, mode = values
    return (edit.can_edit(), edit is Access.READ | Access.WRITE, rest.value, Access.ALL.name, Access(0).name,
            (edit | Access.RUN) is Access.ALL, int(mode), Mode.A in mode)


@dataclasses.dataclass(frozen=True, order=True)
class Options:
    size: Size = Size.LARGE
    tags: tuple = dataclasses.field(default_factory=tuple, metadata={"unit": "text"})
    count: typing.ClassVar[int] = 4
    seed: dataclasses.InitVar[int] = 0


@case(Options(tags=("a",)))
def frozen_dataclass(options):
    return (repr(options), dataclasses.asdict(options)["tags"], error_of(setattr, options, "tags", ()), Options.count,
            dataclasses.replace(options, tags=(), seed=1) in {Options()},
            dataclasses.fields(options)[1].metadata["unit"])


@dataclasses.dataclass(frozen=True)
class Unit:
    name: str

    def factor(self):
        return FACTORS[self]


FACTORS = {Unit("km"): 1000}
Unit.METRIC = {Unit("km")}


@case(Unit("km"))
def class_with_its_own_instances(unit):
    return unit.factor(), unit in Unit.METRIC


class Compact:
    __slots__ = "shown", "__hidden", "__weakref__"

    def __init__(self):
        self.shown, self.__hidden = 1, 2

    def total(self):
        return self.shown + self.__hidden


class Single(Compact):
    __slots__ = "extra"


@case(Single())
def slots(single):
    return single.total(), error_of(setattr, single, "other", 1), error_of(setattr, single, "extra", 1)


class Row(typing.TypedDict):
    id: int


class WideRow(Row, total=False):
    note: str


@case((WideRow, WideRow(id=1)))
def typed_dict(values):
    cls, row = values
    return row, cls(id=2), sorted(cls.__required_keys__), sorted(cls.__optional_keys__), list(cls.__annotations__)


class Box(typing.Generic[T]):
    def __init__(self, item: T):
        self.item = item


class Tree(Box[typing.List["Tree"]]):
    class Leaf:
        pass


@case((Box[int](1), Tree([Tree.Leaf()])))
def generic(values):
    box, tree = values
    return box.item, repr(box.__orig_class__), Box[str]("a").item, type(tree.item[0]).__qualname__


@typing.runtime_checkable
class Sized(typing.Protocol[T]):
    def total(self) -> T: ...


class Shape(abc.ABC):
    @property
    @abc.abstractmethod
    def area(self): ...

    @classmethod
    def unit(cls):
        return cls()

    @staticmethod
    def sides():
        return 4


class Square(Shape):
    @property
    def area(self):
        return super().sides() ** 2


Shape.register(Compact)


@case(Square())
def abstract_classes(square):
    return (square.unit().area, error_of(Shape), isinstance(Compact(), Shape), isinstance(Compact(), Sized),
            isinstance(square, Sized))


class AbstractEnum(abc.ABCMeta, enum.EnumMeta):
    pass


class Tile(Square, enum.Enum, metaclass=AbstractEnum):
    WHITE = ()


@case(Tile.WHITE)
def abstract_enum(tile):
    return tile.area, isinstance(tile, Shape), isinstance(Square(), Tile)


class Refused(KeyError):
    code = 3

    def __init__(self, key, size=None):
        super().__init__(key)
        self.size = size


@case(Refused("key", Size.SMALL))
def exception(error):
    return error.args, error.code, error.size.area, isinstance(error, LookupError)


@functools.lru_cache(maxsize=50)
def fibonacci(n):
    return n if n < 2 else fibonacci(n - 1) + fibonacci(n - 2)


@functools.total_ordering
class Model:
    @functools.cached_property
    def weights(self):
        return [fibonacci(20)]

    @functools.cache
    def predict(self, n):
        return [n]

    @functools.singledispatchmethod
    def kind(self, value):
        return "other"

    @kind.register
    def _(self, value: int):
        return "int"

    first = functools.partialmethod(predict, 1)

    def __lt__(self, other):
        return True


@case(Model())
def cached_and_dispatched(model):
    return (model.weights, model.weights is model.weights, model.predict(1) is model.predict(1), model.first(),
            model.kind(1), model.kind(""), fibonacci.cache_info().maxsize, model >= model)


class Plugin:
    registry = {}

    def __init_subclass__(cls, key):
        Plugin.registry[key] = cls
        cls.title = cls.NAME.title()


class Csv(Plugin, key="csv"):
    NAME = "csv"


@case(Csv())
def subclass_hook(plugin):
    later = type("Later", (Plugin,), {"NAME": "later"}, key="later")
    return plugin.title, Plugin.registry["csv"] is type(plugin), later.title, sorted(Plugin.registry)


class Reducible:
    def __init_subclass__(cls, is_base=True):
        copyreg.pickle(cls, cls.reduce)
        if is_base:
            cls.is_base = True

    def reduce(self):
        return str, ("reduced",)


class Reduced(Reducible, is_base=False):
    pass


class Registering(type):
    def __init__(cls, *arguments):
        super().__init__(*arguments)
        copyreg.pickle(cls, repr)


class Registered(metaclass=Registering):
    pass


@case((Reduced, Registered))
def hooks_that_record_in_a_module(classes):
    return [cls in copyreg.dispatch_table for cls in classes], hasattr(Reduced, "is_base")


class Listing:
    children = []

    def __init_subclass__(cls):
        cls.children.append(sys.intern(cls.__name__))


class Listed(Listing):
    pass


class Checking:
    def __init_subclass__(cls):
        cls.title = sys.intern(cls.NAME)


class Checked(Checking):
    NAME = "checked"


@case((Listed, Checked))
def hooks_that_cannot_run_again(classes):
    return Listed.children, Checked.title, [cls.__name__ for cls in Checking.__subclasses__()]


class Field:
    def __set_name__(self, owner, name):
        self.name = name

    def __get__(self, instance, owner):
        return self.name


class Table(abc.ABCMeta):
    def __new__(metaclass, name, bases, body, prefix):
        return super().__new__(metaclass, name, bases, {**body, "table": prefix + body["NAME"]})

    def __setattr__(cls, name, value):
        if not name.startswith("_"):
            raise AttributeError(name)
        super().__setattr__(name, value)


class Computed(property):
    pass


class Users(metaclass=Table, prefix="app_"):
    NAME = "users"
    email = Field()
    count = Computed(lambda self: 0)


@case(Users())
def metaclass_and_descriptor(users):
    return users.table, users.email, users.count, error_of(setattr, Users, "NAME", "")


class Counts(collections.Counter):
    pass


@case(Counts("aab"))
def container_subclass(counts):
    return counts.most_common(1), type(counts).__name__


NEWER_SYNTAX = {
    (3, 10): """
P = typing.ParamSpec("P")

@dataclasses.dataclass(slots=True, frozen=True, kw_only=True)
class Sample(typing.Generic[P]):
    point: Point | None = None

@case(Sample(point=Point(1)))
def dataclass_with_slots(sample):
    match sample:
        case Sample(point=Point(x, y)):
            return x, y, hasattr(sample, "__dict__"), error_of(setattr, sample, "point", 1), sample == Sample()
""",
    (3, 11): """
class Level(enum.StrEnum):
    LOW = enum.auto()

class Tagged(typing.NamedTuple, typing.Generic[T]):
    item: T

@dataclasses.dataclass(frozen=True)
class Animal:
    legs: int

class Pet(Animal, enum.Enum):
    DOG = 4

class Route(list, enum.Enum):
    HOME = [1, 2]

@case((Tagged[Level](Level.LOW), Pet.DOG))
def generic_named_tuple(values):
    tagged, pet = values
    return f"{tagged.item}", pet.legs, pet is Pet.DOG, Route.HOME[1]
""",
    (3, 12): """
type Nested[V] = V | list[Nested[V]]

class Stack[V, *Rest, **Call]:
    items: Nested[V]

    def first[W](self, value: W) -> W:
        return value

@case(Stack())
def type_parameters(stack):
    names = [parameter.__name__ for parameter in Stack.__type_params__]
    inner, = Nested.__value__.__args__[1].__args__
    return stack.first(1), names, Stack.__annotations__["items"].__origin__ is Nested, inner.__origin__ is Nested
""",
    (3, 14): """
@dataclasses.dataclass
class Node:
    next: Node | None = None
    price: OnlyForTypeCheckers = 1

    def add(self, other: OnlyForTypeCheckers) -> Node:
        return Node(self, other)

class Link(typing.NamedTuple):
    next: Link | None

@case((Node(), Link(None)))
def lazy_annotations(values):
    node, link = values
    return repr(node.add(2)), [field.name for field in dataclasses.fields(node)], link._fields
""",
}
for version, source in NEWER_SYNTAX.items():
    if sys.version_info >= version:
        exec(source)
