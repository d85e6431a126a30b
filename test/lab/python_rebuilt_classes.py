"""Classes that are hard to copy. python-rebuilt-classes runs this text as part of its main script.

Each entry of CASES is a function without arguments, which returns the same on a worker as in the script.
`installed` stands for a library.
"""
import collections
import decimal
import enum
import logging
import struct
import threading

import installed

CASES = {}


def case(function):
    CASES[function.__name__] = function
    return function


# --- what a copy cannot take along ---


class Format(enum.Enum):
    INT = "<i"
    LONG = "<q"

    def __init__(self, text):
        self.codec = struct.Struct(text)

    def width(self):
        return struct.calcsize(self.value)


@case
def enum_whose_members_cannot_be_pickled():
    return Format.INT.value, Format("<q").width(), [member.name for member in Format]


class Guarded(enum.Enum):
    def __init__(self, _):
        self.lock = threading.Lock()


class Resource(Guarded):
    DISK = 1


@case
def enum_whose_base_makes_the_attributes():
    return Resource.DISK.lock.locked()


class Holder:
    lock = threading.Lock()


class Handler(enum.IntEnum):
    FIRST = 1


Handler.FIRST.owner = Holder


@case
def enum_that_refers_to_such_a_class():
    return Handler.FIRST + 1


class Price(decimal.Decimal, enum.Enum):
    LOW = "1.5"


class Window(collections.deque, enum.Enum):
    SHORT = [1, 2]


@case
def enums_of_native_types():
    return str(Price.LOW * 2), list(Window.SHORT)


class Client(installed.Connection):
    lock = installed.Connection.lock


@case
def attribute_of_an_installed_base():
    return Client.lock is installed.Connection.lock


# --- slots ---


class Late:
    def __init__(self):
        self.first, self.second = 1, 2


Late.__slots__ = ("first",)


class Documenting(type):
    def __init__(cls, *arguments):
        super().__init__(*arguments)
        cls.__slots__ = ()


class Documented(metaclass=Documenting):
    pass


@case
def slots_that_were_set_later():
    documented = Documented()
    documented.note = 3
    return vars(Late()), Late.__slots__, vars(documented)


class Forgotten:
    __slots__ = "shown", "__hidden"


del Forgotten.__slots__


class Replaced:
    __slots__ = ["first"]


Replaced.__slots__.clear()


@case
def slots_that_were_removed():
    forgotten, replaced = Forgotten(), Replaced()
    forgotten.shown = forgotten._Forgotten__hidden = replaced.first = 1
    return hasattr(forgotten, "__dict__"), hasattr(Forgotten, "__slots__"), Replaced.__slots__


# --- hooks that record a class in an installed module ---

PREFIX = "app."
NAMES = []
NUMBERS = iter(range(10))
LOG = logging.getLogger("script")
total = 0


class Model:
    count = 0

    def __init_subclass__(cls):
        global total
        total += 1
        Model.count += 1
        NAMES.append(cls.__name__)
        LOG.debug("new model")
        cls.number = next(NUMBERS)
        installed.TABLE[PREFIX + cls.__name__] = cls


class User(Model):
    pass


@case
def hook_with_variables():
    return User is installed.TABLE["app.User"], NAMES, total, Model.count, User.number, NUMBERS.__length_hint__()


def make_metaclass(prefix):
    class Recording(type):
        def __new__(metaclass, name, bases, body):
            cls = super().__new__(metaclass, name, bases, body)
            installed.TABLE[prefix + name] = cls
            return cls
    return Recording


class Order(metaclass=make_metaclass("shop.")):
    pass


@case
def metaclass_with_a_closure():
    return Order is installed.TABLE["shop.Order"]


class Importing:
    def __init_subclass__(cls):
        import copyreg
        copyreg.pickle(cls, repr)


class Imported(Importing):
    pass


@case
def hook_that_imports():
    from copyreg import dispatch_table
    return Imported in dispatch_table


class Announcing(installed.Connection):
    def __init_subclass__(cls):
        cls.announce()


class Announced(Announcing):
    pass


@case
def hook_that_calls_an_installed_base():
    return Announced is installed.TABLE["Announced"]


class Naming(installed.Plugin):
    def __init_subclass__(cls):
        super().__init_subclass__(key=cls.__name__.lower())


class Csv(Naming):
    pass


@case
def hook_that_passes_a_keyword():
    return Csv is installed.TABLE["csv"]


class Defaulting(installed.NeedsTable):
    def __new__(metaclass, name, bases, body):
        return super().__new__(metaclass, name, bases, {"table": name.lower(), **body})


class Rows(metaclass=Defaulting):
    pass


@case
def metaclass_that_completes_the_body():
    return Rows.table


class Slotting(type):
    def __new__(metaclass, name, bases, body):
        body["__slots__"] = body.get("FIELDS", ())
        installed.TABLE[PREFIX] = name
        return super().__new__(metaclass, name, bases, body)


class Slotted(metaclass=Slotting):
    FIELDS = ("size",)


@case
def metaclass_that_needs_the_body():
    slotted = Slotted()
    slotted.size = 1
    return slotted.size, Slotted.__slots__


class Listing:
    children = []

    def __init_subclass__(cls):
        cls.children.append(cls)
        installed.TABLE[cls.__name__] = cls


class Listed(Listing):
    pass


@case
def hook_whose_variables_hold_the_class():
    return [Listed] == Listing.children
