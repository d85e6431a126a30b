"""The format of a job's calls and their outcomes. This module runs in the client and on the worker.

Each call and each outcome is a pickle of its own, so that calls share what they would share in a process pool, and no
more. A process pool sends classes and top-level functions by name: they exist once in a process, with their global
variables, and a result refers to the caller's own class. Here these are the *definitions*. They are sent once for each
job, and the other pickles refer to them by number.

A process pool cannot send a closure. Here its code, global variables and immutable values are a definition, the
*template*. Each call gets a copy of the template, with its own copy of the closure's other values.
"""
from __future__ import annotations

import io
import pickle
import struct
import sys
import threading
import traceback
from contextlib import suppress
from functools import WRAPPER_ASSIGNMENTS, partial
from types import BuiltinFunctionType, CellType, FunctionType, MethodType, ModuleType
from typing import IO, TYPE_CHECKING, Any, Callable, Container, Iterator, Sequence, Union
from weakref import WeakSet

if TYPE_CHECKING or __package__:
    from . import classes, pieces
else:
    import witan_classes as classes
    import witan_pieces as pieces

# An outcome is the sizes of a pickle and a traceback, then both. With a traceback, the pickle is an exception.
OUTCOME_HEADER = struct.Struct("<QQ")
Outcome = tuple[bytes, bytes]
classes_lock = threading.RLock()
received_classes: WeakSet[type] = WeakSet()  # unlike the process's own, a later pickle may change these
# These are immutable and refer to no other object, so they need no Pickler of their own.
SCALARS = frozenset({type(None), bool, int, float, str, bytes})
Arguments = Union[bytes, tuple[Any, ...]]  # a pickle, or scalars
# A pickle of it and the keywords, or without keywords, the number of a definition.
Function = Union[pieces.Received, int]
State = dict[Union[int, str], Any]  # of a function, by the index of a cell or the name of an attribute

# On the worker: the global variables of the caller's main script, and the names of those that the initializer uses.
main_globals: dict[str, Any] = {}
initialized_names: set[str] = set()
initialized_definitions: list[Any] = []  # they have the first numbers in each later batch of a reused interpreter


def witan_main_globals(attributes: dict[str, Any]) -> dict[str, Any]:
    main_globals.update(attributes)
    return main_globals


def witan_definition(number: int) -> Any:
    """Only its name is used: Unpickler replaces it with a look-up."""
    raise pickle.UnpicklingError(f"definition {number} is known only to the Executor that submitted the job")


def read_state(function: FunctionType) -> State:
    state: State = {name: value for name in ("__defaults__", "__kwdefaults__", "__dict__")
                    if (value := getattr(function, name))}
    for index, cell in enumerate(function.__closure__ or ()):
        with suppress(ValueError):  # the cell is empty
            state[index] = cell.cell_contents
    return state


def witan_set_state(function: Any, state: State) -> None:
    for key, value in state.items():
        if isinstance(key, int):
            function.__closure__[key].cell_contents = value
        else:
            setattr(function, key, value)


def witan_copy_function(original: FunctionType, state: State | None = None) -> FunctionType:
    """The copy has the original's global variables, and cells of its own."""
    cells = tuple(CellType() for _ in original.__code__.co_freevars)
    function = FunctionType(original.__code__, original.__globals__, closure=cells)
    for name in WRAPPER_ASSIGNMENTS:
        setattr(function, name, getattr(original, name))
    function.__annotations__ = classes.read_annotations(original)
    witan_set_state(function, read_state(original) if state is None else state)
    return function


# Pickles name these functions, whose module has another name on the worker.
HELPERS = witan_definition, witan_set_state, witan_copy_function, witan_main_globals, *classes.HELPERS


def is_shareable(value: Any) -> bool:
    """Whether no call could tell a copy from the original."""
    if type(value) in (tuple, frozenset):
        return SCALARS.issuperset(map(type, value))
    return type(value) in SCALARS or type(value) is ModuleType


def is_definition(value: Any) -> bool:
    if type(value) is BuiltinFunctionType:
        return type(value.__self__) is ModuleType
    if type(value) is not FunctionType:
        return issubclass(type(value), (type, classes.CACHED_FUNCTION))
    if not (value.__closure__ or value.__defaults__ or value.__kwdefaults__ or value.__dict__):
        return True  # it has no state of its own
    found: Any = sys.modules.get(value.__module__)
    for name in value.__qualname__.split("."):
        found = getattr(found, name, None)
    return found is value


class Pickler(classes.Pickler):
    """Writes a definition as the number that `find_number` returns, or whole if it returns None."""

    def __init__(self, out: Any, find_number: Callable[[Any], int | None],
                 known_ids: Container[int] = ()) -> None:
        super().__init__(out, known_ids)
        self.find_number = find_number

    def reducer_override(self, value: Any) -> Any:
        if type(value) is FunctionType and value in HELPERS:
            return NotImplemented
        number = self.find_number(value) if is_definition(value) else None
        if number is not None:
            return witan_definition, (number,)
        return super().reducer_override(value)


def make_class(protects_classes: bool, class_id: str, *arguments: Any) -> Any:
    with classes_lock:
        cls = classes.find_class(class_id)
        if cls is None:
            cls = classes.witan_make_class(class_id, *arguments)
            received_classes.add(cls)
        elif not protects_classes:
            received_classes.add(cls)
    return cls


def fill_class(cls: type, state: Any) -> None:
    if cls in received_classes:
        classes.witan_fill_class(cls, state)


def fill_member(member: Any, state: Any) -> None:
    if type(member) in received_classes:
        classes.witan_fill_member(member, state)


def rebuild_class(protects_classes: bool, make_skeleton: Callable[..., Any], *arguments: Any) -> Any:
    """Like make_class(), for a class that was left to cloudpickle."""
    class_id = arguments[-2]
    with classes_lock:
        is_new = classes.find_class(class_id) is None
        cls = make_skeleton(*arguments)
        if is_new or not protects_classes:
            received_classes.add(cls)
    return cls


def fill_rebuilt_class(set_state: Callable[[type, Any], Any], cls: type, state: Any) -> None:
    if cls in received_classes:
        set_state(cls, state)


class Unpickler(pickle.Unpickler):
    find_definition: Callable[[int], Any]
    protects_classes = False

    def find_class(self, module: str, name: str) -> Any:
        if name == witan_definition.__name__:
            return self.find_definition
        if name == classes.witan_make_class.__name__:
            return partial(make_class, self.protects_classes)
        if name == classes.witan_fill_class.__name__:
            return fill_class
        if name == classes.witan_fill_member.__name__:
            return fill_member
        for helper in HELPERS:
            if name == helper.__name__:
                return helper
        found = super().find_class(module, name)
        if module.startswith("cloudpickle.") and name.startswith("_make_skeleton_"):
            return partial(rebuild_class, self.protects_classes, found)
        if module.startswith("cloudpickle.") and name == "_class_setstate":
            return partial(fill_rebuilt_class, found)
        return found


class Definitions:
    """The definitions of one job, which have the same numbers in the client and on the worker."""

    def __init__(self, known: Sequence[Any] = ()) -> None:
        self.values = list(known)
        self.numbers = {id(value): number for number, value in enumerate(known)}
        self.failure: BaseException | None = None  # why there are no further ones

    def append(self, value: Any) -> None:
        self.numbers[id(value)] = len(self.values)
        self.values.append(value)

    def find_number(self, value: Any) -> int | None:
        return self.numbers.get(id(value))

    def find_value(self, number: int) -> Any:
        if self.failure is not None and number >= len(self.values):
            raise self.failure
        return self.values[number]

    def unpickler(self, parts: pieces.Received, protects_classes: bool = False) -> Unpickler:
        unpickler = Unpickler(pieces.open_received(parts))
        unpickler.find_definition, unpickler.protects_classes = self.find_value, protects_classes
        return unpickler

    def loads(self, data: bytes) -> Any:
        is_plain = b"witan_" not in data and b"_class_setstate" not in data
        return pickle.loads(data) if is_plain else self.unpickler([data], protects_classes=True).load()

    def dumps(self, value: Any) -> bytes:
        if type(value) in SCALARS:
            return pickle.dumps(value)
        out = io.BytesIO()
        Pickler(out, self.find_number, self.numbers).dump(value)
        return out.getvalue()


# --- the client ---


class MainGlobals:
    """Gives the main script's functions the same global variables in all batches of an interpreter."""

    def __reduce__(self) -> tuple[Any, ...]:
        main = vars(sys.modules["__main__"])
        return witan_main_globals, ({key: main[key] for key in ("__name__", "__package__", "__file__") if key in main},)


class DefinitionWriter:
    """Writes pairs of pickles with one memo: a definition, then the list of all the new ones that it contained."""

    def __init__(self, known: Sequence[Any], has_initializer: bool) -> None:
        self.definitions = Definitions(known)
        self.stream = pieces.Sink()
        self.pairs = 0
        self._contained: list[Any] = []
        earlier = Definitions(known)
        self._pickler = Pickler(self.stream, partial(self._find_known, earlier, self._contained), earlier.numbers)
        self._pickler.may_skip_hooks = has_initializer
        self._pickler.globals_ref[id(vars(sys.modules["__main__"]))] = MainGlobals()

    @staticmethod
    def _find_known(known: Definitions, contained: list[Any], value: Any) -> int | None:
        """Static, because a reference cycle would keep the pickles in memory."""
        number = known.find_number(value)
        if number is None:
            contained.append(value)
        return number

    def define(self, value: Any) -> int | None:
        number = self.definitions.find_number(value)
        if number is not None:
            return number
        if self.definitions.failure is not None:
            raise self.definitions.failure.with_traceback(None)
        try:
            self._pickler.dump(value)
            if not is_definition(value):
                self._contained.append(value)  # a template
            self._pickler.dump(self._contained.copy())
        except BaseException as error:
            self.definitions.failure = error  # the memo now has objects that were not written
            raise
        self.pairs += 1
        for contained in self._contained:
            self.definitions.append(contained)
        self._contained.clear()
        return self.definitions.find_number(value)


class CallPickler(Pickler):
    """Writes a closure as its template and the values that each call needs a copy of."""

    def reducer_override(self, value: Any) -> Any:
        if type(value) is not FunctionType or value in HELPERS or is_definition(value):
            return super().reducer_override(value)
        state = read_state(value)
        shared = {key: item for key, item in state.items() if is_shareable(item)}
        copied = {key: item for key, item in state.items() if key not in shared}
        template = Reference(self.find_number(witan_copy_function(value, shared)))
        return witan_copy_function, (template,), copied, None, None, witan_set_state


class Reference:
    def __init__(self, number: int | None) -> None:
        self.number = number

    def __reduce__(self) -> tuple[Any, ...]:
        return witan_definition, (self.number,)


def code_of(function: Any) -> object:
    """What the closures, bound methods or instances of one kind have in common."""
    if type(function) is partial:
        function = function.func
    if type(function) is MethodType:
        function = function.__func__
    return function.__code__ if type(function) is FunctionType else id(type(function))


class CallWriter:
    """Pickles calls of one function. The constructor and add() raise whatever pickling raises."""

    def __init__(self, function: Callable[..., Any], keywords: dict[str, Any], initializer: Any,
                 known: Sequence[Any] = ()) -> None:
        # The known definitions are those of a reused interpreter's initializer.
        self._writer = DefinitionWriter(known, has_initializer=initializer is not None or bool(known))
        self.definitions = self._writer.definitions
        self.calls: list[Arguments] = []
        self._code = code_of(function)
        self._initializer, self._function = pieces.Sink(), pieces.Sink()
        self._dump(initializer, self._initializer)
        function_memo = self._dump((function, keywords), self._function)
        self._function_number = None if keywords else self.definitions.find_number(function)
        self._function_memo = function_memo if self._function_number is None else None

    def _dump(self, value: Any, out: Any, memo: Any = None) -> Any:
        """Returns the memo."""
        pickler = CallPickler(out, self._writer.define)
        if memo is not None:
            pickler.memo = memo.copy() if isinstance(memo, dict) else memo  # the C pickler makes its own copy
        pickler.dump(value)
        return pickler.memo

    def add(self, arguments: tuple[Any, ...]) -> None:
        """The arguments continue the function's pickle, so that one which is part of the function remains so."""
        if SCALARS.issuperset(map(type, arguments)):
            self.calls.append(arguments)
        else:
            out = io.BytesIO()
            self._dump(arguments, out, self._function_memo)
            self.calls.append(out.getvalue())

    def payload(self) -> pieces.Payload:
        stream, initializer = self._writer.stream.parts, self._initializer.parts
        function = self._function.parts if self._function_number is None else self._function_number
        named = {part.name: part for part in (*stream, *initializer, *self._function.parts)
                 if isinstance(part, pieces.Piece)}
        body = pickle.dumps((stream, self._writer.pairs, initializer, function, self.calls))
        return pieces.Payload(self._code, named, body)


def read_outcomes(data: bytes) -> list[Outcome]:
    """The outcomes that were written completely."""
    outcomes = []
    start, size = OUTCOME_HEADER.size, len(data)
    while start <= size:
        pickle_size, text_size = OUTCOME_HEADER.unpack_from(data, start - OUTCOME_HEADER.size)
        middle = start + pickle_size
        end = middle + text_size
        if end <= size:
            outcomes.append((data[start:middle], data[middle:end]))
        start = end + OUTCOME_HEADER.size
    return outcomes


# --- the worker ---


def load_definitions(stream: pieces.Received, pairs: int) -> Definitions:
    """If one cannot be loaded, only the calls that need it or a later one fail."""
    definitions = Definitions(initialized_definitions)
    unpickler = definitions.unpickler(stream)
    try:
        for _ in range(pairs):
            unpickler.load()
            for value in unpickler.load():
                definitions.append(value)
    except BaseException as error:
        definitions.failure = error
    return definitions


def describe(error: BaseException) -> bytes:
    try:
        text = "".join(traceback.format_exception(type(error), error, error.__traceback__))
    except BaseException:
        text = f"{type(error).__name__}, whose traceback cannot be formatted\n"
    return text.encode(errors="backslashreplace")


def dump_failure(definitions: Definitions, error: BaseException) -> Outcome:
    """An exception that cannot be pickled is replaced by the one that pickling raised."""
    try:
        return definitions.dumps(error), describe(error)
    except BaseException as pickling_error:
        try:
            return definitions.dumps(pickling_error), describe(pickling_error)
        except BaseException:
            return b"", describe(pickling_error)


def make_call(definitions: Definitions, sent_function: Function, call: Arguments) -> Any:
    if isinstance(sent_function, int):
        arguments = definitions.loads(call) if isinstance(call, bytes) else call
        return definitions.find_value(sent_function)(*arguments)
    unpickler = definitions.unpickler([*sent_function, call] if isinstance(call, bytes) else sent_function)
    function, keywords = unpickler.load()
    arguments = unpickler.load() if isinstance(call, bytes) else call
    return function(*arguments, **keywords)


def run_calls(source: IO[bytes]) -> Iterator[bytes]:
    """Make each call of a CallWriter's payload, and yield its encoded outcome."""
    pieces.receive(source)
    stream, pairs, pickled_initializer, function, calls = pickle.load(source)
    initialized = {name: main_globals[name] for name in initialized_names & main_globals.keys()}
    definitions = load_definitions(stream, pairs)
    main_globals.update(initialized)
    initializer = definitions.unpickler(pickled_initializer, protects_classes=True).load()
    if initializer is not None:
        initializer()
        initialized_names.update(main_globals)
        initialized_definitions[:] = definitions.values
    for call in calls:
        try:
            pickled, text = definitions.dumps(make_call(definitions, function, call)), b""
        except BaseException as error:
            pickled, text = dump_failure(definitions, error)
        yield OUTCOME_HEADER.pack(len(pickled), len(text)) + pickled + text
