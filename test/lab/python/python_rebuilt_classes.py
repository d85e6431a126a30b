"""Classes that are hard to copy. python-rebuilt-classes runs this text as part of its main script.

Each entry of CASES is a function without arguments, which returns the same on a worker as in the script.
Those of REFUSED could not, so they are not sent.
`installed` stands for a library.
"""
import collections
import decimal
import enum
import struct
import threading

import installed

CASES = {}
REFUSED = {}


def case(function):
    CASES[function.__name__] = function
    return function


def refused(reason):
    def record(function):
        REFUSED[function] = reason
        return function

    return record


# --- what a copy cannot take along ---


class Format(enum.Enum):
    INT = "<i"
    LONG = "<q"

    def __init__(self, text):
        self.codec = struct.Struct(text)


@refused("the enum Format")
def enum_whose_members_cannot_be_pickled():
    return getattr(Format.INT, "codec", None) is not None


class Guarded(enum.Enum):
    def __init__(self, _):
        self.lock = threading.Lock()


class Resource(Guarded):
    DISK = 1


@refused("the enum Resource")
def enum_whose_base_makes_the_attributes():
    return Resource.DISK.lock.locked()


class Holder:
    lock = threading.Lock()


class Handler(enum.IntEnum):
    FIRST = 1


Handler.FIRST.owner = Holder


@refused("the enum Handler")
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
    return hasattr(forgotten, "__dict__"), Replaced.__slots__


# --- a hook that does not run again ---


class Listing:
    children = []

    def __init_subclass__(cls):
        cls.children.append(cls)
        installed.TABLE[cls.__name__] = cls


class Listed(Listing):
    pass


class Stamped:
    children = []

    def __init_subclass__(cls):
        cls.children.append(cls)
        cls.lock_type = threading.Lock.__name__


class Dated(Stamped):
    pass


@case
def hook_that_uses_only_the_standard_library():
    return Dated.lock_type


@refused("__init_subclass__ of Listing")
def hook_that_changes_a_library():
    return [Listed] == Listing.children, installed.TABLE.get("Listed") is Listed


def repeat_hook():
    installed.TABLE["Listed"] = Listed
