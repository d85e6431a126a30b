"""Pickles a class that cannot be imported, and what such classes contain. This module runs on the worker too.

cloudpickle rebuilds such a class by running its metaclass and `__init_subclass__` on an empty body. That fails, or
gives another class, for named tuples, enums and others, depending on its version. Here a class is copied: an empty one
is made, and then gets the original's attributes. A hook runs again only if it may record the class in an installed
module. One that uses the script's variables does not, because its effects are among what is copied.

cloudpickle still rebuilds a class whose copy would need something that cannot be pickled, unless that loses attributes
of an enum's members.
"""
from __future__ import annotations

import abc
import copyreg
import enum
import functools
import gc
import io
import logging
import pickle
import sys
import typing
import weakref
from contextlib import suppress
from importlib import import_module
from types import BuiltinFunctionType, CodeType, FunctionType, GetSetDescriptorType, MemberDescriptorType, ModuleType
from typing import Any, Callable, Container, Iterator

import cloudpickle

# Its table of classes by id is shared, so that a class in the program's own pickles remains the same class.
from cloudpickle import cloudpickle as internals

Reduction = tuple[Any, ...]
HEAP_TYPE = 1 << 9  # in __flags__
CACHED_FUNCTION = type(functools.lru_cache(abs))
NEEDED_AT_CREATION = "__module__", "__slots__", "__orig_bases__"
NEEDED_BY_INSTANCES = "__new__", "__setstate__", "__hash__", "__eq__"
METACLASS_HOOKS = "__prepare__", "__new__", "__init__"
COPIES_CLASSES = sys.implementation.name == "cpython"  # a copy relies on its internals
SET_BY_ENUM = "_name_", "_value_", "_sort_order_", "_inverted_", "__objclass__"  # attributes of its members
LAZY_ANNOTATIONS = sys.version_info >= (3, 14)


def is_copied(cls: type) -> bool:
    return bool(cls.__flags__ & HEAP_TYPE) and not internals._should_pickle_by_reference(cls)


def is_importable(value: Any) -> bool:
    module = sys.modules.get(getattr(value, "__module__", ""))
    if module is None or value.__module__ == "__main__" or not internals._should_pickle_by_reference(module):
        return False
    found: Any = module
    for name in getattr(value, "__qualname__", value.__name__).split("."):
        found = getattr(found, name, None)
    return found is value


def native_base(cls: type) -> Any:
    """The built-in type that creates the instances."""
    return next(base for base in cls.__mro__ if isinstance(vars(base).get("__new__"), BuiltinFunctionType))


def read_annotations(value: Any) -> Any:
    """From Python 3.14 they are evaluated on first use, and may name what only a type checker imports."""
    try:
        return value.__annotations__
    except NameError:
        library = import_module("annotationlib")
        return library.get_annotations(value, format=library.Format.STRING)


@functools.lru_cache(maxsize=1000)
def warn_once(message: str) -> None:
    if __package__:  # on the worker, it would become part of a call's output
        logging.getLogger(__package__).warning("%s", message)


# --- the script's metaclasses and __init_subclass__ methods ---


def names_in(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from names_in(constant)


def values_named_by(function: FunctionType, owners: list[type]) -> Iterator[Any]:
    """Its variables, and the attributes of `owners` that it may use."""
    for name in names_in(function.__code__):
        if not name.endswith("__"):
            yield from (scope[name] for scope in (function.__globals__, *map(vars, owners)) if name in scope)
    for cell in function.__closure__ or ():
        with suppress(ValueError):  # it is empty
            yield cell.cell_contents


def is_installed(value: Any) -> bool:
    return isinstance(value, ModuleType) or (callable(value) and hasattr(value, "__name__") and is_importable(value))


def is_standard(value: Any) -> bool:
    """Python 3.9 has no list of its own modules."""
    module = value.__name__ if isinstance(value, ModuleType) else value.__module__
    return module.partition(".")[0] in getattr(sys, "stdlib_module_names", ())


def should_run_hooks(cls: type, may_skip: bool) -> bool:
    """Whether the script's hooks for this class use an installed module, and none of the script's data.

    Hooks that use both would double their effects if they ran, and may be missed by a library if they do not.
    """
    bases = [base for base in cls.__mro__[1:] if is_copied(base)]
    metaclass: type = type(cls)
    metaclasses = [base for base in metaclass.__mro__ if is_copied(base)]
    pending = [vars(base)["__init_subclass__"] for base in bases if "__init_subclass__" in vars(base)]
    pending += [vars(base)[name] for base in metaclasses for name in METACLASS_HOOKS if name in vars(base)]
    owners = [*bases, *metaclasses]
    seen = set(map(id, owners))
    uses_module = uses_library = uses_data = False
    while pending:
        value = pending.pop()
        if isinstance(value, (classmethod, staticmethod)):
            value = value.__func__
        if id(value) in seen:
            continue
        seen.add(id(value))
        if is_installed(value):
            uses_module = True
            uses_library = uses_library or not is_standard(value)
        elif type(value) is FunctionType:
            pending.extend(values_named_by(value, owners))
        else:
            uses_data = True
    if uses_library and uses_data:
        source = bases[-1] if bases else cls
        problem = (f"the metaclass or __init_subclass__ of {source.__qualname__} may use both the script's variables "
                   "and an installed module, so it does not run again on the worker")
        if not may_skip:
            raise pickle.PicklingError(f"{problem}; import the classes from an uploaded module, or give the Executor "
                                       "an initializer that repeats any changes to installed modules")
        warn_once(f"{problem}; the Executor's initializer must repeat any changes to installed modules")
    return uses_module and not uses_data


def make_with_hooks(metaclass: Any, name: str, bases: tuple[type, ...], body: dict[str, Any],
                    attribute_names: list[str]) -> Any:
    """Returns None if a hook rejects the empty class. Removes the attributes that the original lacks."""
    try:
        namespace = metaclass.__prepare__(name, bases)
        namespace.update(body)
        cls = metaclass(name, bases, namespace)
    except Exception:
        cls = None
    if cls is None:
        gc.collect()  # or the rejected class stays in __subclasses__()
        return None
    for extra in vars(cls).keys() - attribute_names:
        native_base(metaclass).__delattr__(cls, extra)
    return cls


# --- slots ---


def is_slot(cls: type, name: str, value: Any) -> bool:
    """Whether Python adds the attribute when it creates the class."""
    if type(value) is GetSetDescriptorType:
        return name in ("__dict__", "__weakref__")
    return type(value) is MemberDescriptorType and value.__objclass__ is cls and value.__name__ == name


def has_slots(cls: type, body: dict[str, Any]) -> bool:
    """Whether the class has the slots, and the __dict__, that Python gives a class with this body."""
    present = {name for name, value in vars(cls).items() if is_slot(cls, name, value)}
    if "__slots__" not in body:
        has_dict = cls.__dictoffset__ != 0
        return has_dict and present <= {"__dict__", "__weakref__"}
    declared = [body["__slots__"]] if isinstance(body["__slots__"], str) else body["__slots__"]
    names = {f"_{cls.__name__.lstrip('_')}{name}" if name.startswith("__") and not name.endswith("__") else name
             for name in declared}
    if any(base.__dictoffset__ for base in cls.__bases__):
        present.discard("__dict__")
    if any(base.__weakrefoffset__ for base in cls.__bases__):
        present.discard("__weakref__")
    return present <= names <= vars(cls).keys()


def correct_slots(cls: type, body: dict[str, Any], attributes: dict[str, Any]) -> None:
    """`__slots__` that was set, changed or deleted after the class was made does not describe its instances."""
    if has_slots(cls, body):
        return
    if "__slots__" in body:
        attributes["__slots__"] = body.pop("__slots__")
    present = [name for name, value in vars(cls).items() if is_slot(cls, name, value)]
    if not cls.__dictoffset__ or set(present) - {"__dict__", "__weakref__"}:
        body["__slots__"] = present


# --- classes ---


def find_class(class_id: str) -> Any:
    """The class, if this process has sent or received it before."""
    return internals._DYNAMIC_CLASS_TRACKER_BY_ID.get(class_id)


def witan_make_class(class_id: str, metaclass: Any, creator: Any, name: str, bases: tuple[type, ...],
                     body: dict[str, Any], copied_bases: list[type], attribute_names: list[str] | None) -> Any:
    """`creator` is the base of the metaclass whose code runs. With `attribute_names`, the script's hooks run too.

    The caller holds a lock.
    """
    if attribute_names is not None:
        cls = make_with_hooks(metaclass, name, bases, body, attribute_names)
        if cls is not None:
            return internals._lookup_class_or_track(class_id, cls)
    hooks = {base: vars(base)["__init_subclass__"] for base in copied_bases if "__init_subclass__" in vars(base)}
    try:
        for base in hooks:
            native_base(type(base)).__delattr__(base, "__init_subclass__")
        namespace = creator.__prepare__(name, bases)
        namespace.update(body)
        cls = creator.__new__(metaclass, name, bases, namespace)
        creator.__init__(cls, name, bases, namespace)
    finally:
        for base, hook in hooks.items():
            native_base(type(base)).__setattr__(base, "__init_subclass__", hook)
    if issubclass(metaclass, abc.ABCMeta) and not issubclass(creator, abc.ABCMeta):
        getattr(abc, "_abc_init")(cls)
    return internals._lookup_class_or_track(class_id, cls)


def witan_fill_class(cls: Any, state: tuple[object, dict[str, Any], list[type]]) -> None:
    _, attributes, virtual_subclasses = state
    for name, value in attributes.items():
        native_base(type(cls)).__setattr__(cls, name, value)
    for subclass in virtual_subclasses:
        abc.ABCMeta.register(cls, subclass)


class EarlyAttribute:
    """Sets one attribute as soon as it has been unpickled."""

    def __init__(self, cls: type, name: str, value: Any) -> None:
        self.arguments: tuple[Any, ...] = cls, (None, {name: value}, [])

    def __reduce__(self) -> Reduction:
        return witan_fill_class, self.arguments


def take_methods(cls: type, attributes: dict[str, Any]) -> list[EarlyAttribute]:
    """An attribute, or a global variable of a method, can hold instances, whose unpickling calls methods."""
    names = [name for name, value in attributes.items() if hasattr(type(value), "__get__")]
    names.sort(key=lambda name: name not in NEEDED_BY_INSTANCES)
    return [EarlyAttribute(cls, name, attributes.pop(name)) for name in names]


def is_made_from_body(cls: type) -> bool:
    """The metaclasses of Enum and TypedDict only turn a body into attributes, and reject what they have produced."""
    return isinstance(cls, enum.EnumMeta) or type(cls).__name__ == "_TypedDictMeta"


def find_creator(cls: Any) -> Any:
    if is_made_from_body(cls):
        return type
    return next(base for base in type(cls).__mro__ if issubclass(base, type) and not is_copied(base))


def reduce_class(cls: Any, may_skip_hooks: bool) -> Reduction:
    attributes = {name: value for name, value in vars(cls).items() if not is_slot(cls, name, value)}
    body = {name: attributes.pop(name) for name in NEEDED_AT_CREATION if name in attributes}
    body["__qualname__"] = cls.__qualname__
    if "__dict__" in attributes:  # a property, which cannot be assigned later
        body["__dict__"] = attributes.pop("__dict__")
    correct_slots(cls, body, attributes)
    if LAZY_ANNOTATIONS:
        for name in "__annotate__", "__annotate_func__", "__annotations_cache__":
            attributes.pop(name, None)
        attributes["__annotations__"] = read_annotations(cls)
    virtual_subclasses = []
    if attributes.pop("_abc_impl", None) is not None:
        virtual_subclasses = [reference() for reference in getattr(abc, "_get_dump")(cls)[0]]
    copied_bases = [base for base in cls.__mro__[1:] if is_copied(base)]
    runs_hooks = not is_made_from_body(cls) and should_run_hooks(cls, may_skip_hooks)
    arguments = (internals._get_or_create_tracker_id(cls), type(cls), find_creator(cls), cls.__name__, cls.__bases__,
                 body, copied_bases, list(vars(cls)) if runs_hooks else None)
    methods = take_methods(cls, attributes)
    return witan_make_class, arguments, (methods, attributes, virtual_subclasses), None, None, witan_fill_class


# --- the members of an enum that is being copied ---


def make_native(cls: type, arguments: tuple[Any, ...]) -> Any:
    base = native_base(cls)
    member = base.__new__(cls, *arguments)
    if base.__init__ is not object.__init__:
        base.__init__(member, *arguments)
    return member


def witan_make_member(cls: Any, name: str | None, flags: int | None, arguments: tuple[Any, ...]) -> Any:
    if "_member_map_" in vars(cls):  # the class is complete, so it has the member
        return cls._member_map_[name] if flags is None else cls(flags)
    member = make_native(cls, arguments)
    vars(member)["_name_"] = name  # for its hash
    return member


def witan_fill_member(member: Any, state: tuple[dict[str, Any], dict[str, Any]]) -> None:
    attributes, slots = state
    vars(member).update(attributes)
    for name, value in slots.items():
        object.__setattr__(member, name, value)


def native_arguments(member: Any) -> Any:
    """What the member's built-in type, such as int or date, needs to make an equal instance."""
    base = native_base(type(member))
    if base is object:
        return ()
    if hasattr(base, "__getnewargs__"):
        return base.__getnewargs__(member)
    if base.__reduce__ is object.__reduce__:
        return (base(member),)
    reduction = base.__reduce__(member)
    has_items = any(items is not None for items in reduction[3:5])
    return (base(member),) if has_items else reduction[1]


def slots_of(member: Any) -> dict[str, Any]:
    names = getattr(copyreg, "_slotnames")(type(member))
    return {name: getattr(member, name) for name in names if hasattr(member, name)}


def reduce_member(member: Any) -> Reduction:
    cls = type(member)
    flags = member._value_ if isinstance(member, enum.Flag) else None  # a combination is not found by name
    arguments = cls, member._name_, flags, native_arguments(member)
    return witan_make_member, arguments, (dict(vars(member)), slots_of(member)), None, None, witan_fill_member


# --- what classes contain, and pickle refuses or stores by name ---


def witan_make_cached(function: Callable[..., Any], parameters: dict[str, Any]) -> Any:
    return functools.lru_cache(**parameters)(function)


def witan_make_property(cls: type[property], *arguments: Any) -> property:
    value = property.__new__(cls)
    property.__init__(value, *arguments)
    return value


def witan_make_alias(name: str, module: str, parameters: str, value: list[Any]) -> Any:
    """Only a `type` statement can make an alias that contains itself. `value` is filled later."""
    names = {"__name__": module, "witan_value": value}
    exec(f"type {name}{parameters} = witan_value[0]", names)
    return names[name]


def witan_fill_alias(alias: Any, state: tuple[list[Any], Any]) -> None:
    state[0].append(state[1])


def reduce_alias(alias: Any) -> Reduction:
    prefixes = {"ParamSpec": "**", "TypeVarTuple": "*"}
    names = ", ".join(prefixes.get(type(item).__name__, "") + item.__name__ for item in alias.__type_params__)
    value: list[Any] = []
    try:
        state = value, alias.__value__
    except NameError:  # it names what only a type checker imports
        state = value, Any
    arguments = alias.__name__, alias.__module__, f"[{names}]" if names else "", value
    return witan_make_alias, arguments, state, None, None, witan_fill_alias


def reduce_cached_function(function: Any) -> Reduction:
    attributes = {name: value for name, value in vars(function).items()
                  if name not in ("cache_parameters", "__annotate__")}
    return witan_make_cached, (function.__wrapped__, function.cache_parameters()), attributes


def reduce_method_wrapper(value: Any) -> Reduction:
    return type(value), (value.func,), {name: item for name, item in vars(value).items() if name != "lock"}


def reduce_property(value: property) -> Reduction:
    arguments = type(value), value.fget, value.fset, value.fdel, value.__doc__
    return witan_make_property, arguments, getattr(value, "__dict__", None)


def reduce_forward_reference(value: Any) -> Reduction:
    """Without the name spaces that it has captured."""
    keywords = {"module": value.__forward_module__, "is_class": value.__forward_is_class__}
    return functools.partial(type(value), **keywords), (value.__forward_arg__,)


def reduce_by_name(value: Any) -> Reduction:
    return type(value), (value.__name__,)


def reduce_weak_dictionary(value: Any) -> Reduction:
    return type(value), (), None, None, iter(dict(value).items())


REDUCERS: dict[Any, Callable[[Any], Reduction]] = {
    functools.cached_property: reduce_method_wrapper,
    functools.partialmethod: reduce_method_wrapper,
    weakref.WeakKeyDictionary: reduce_weak_dictionary,  # functools.singledispatch has one
    weakref.WeakValueDictionary: reduce_weak_dictionary,
}
if LAZY_ANNOTATIONS:
    REDUCERS[typing.ForwardRef] = reduce_forward_reference
# These are for values that cannot be imported. Older versions of Python lack some of the types.
REDUCERS_OF_NAMED: dict[Any, Callable[[Any], Reduction]] = {
    CACHED_FUNCTION: reduce_cached_function,
    typing.NewType: lambda value: (typing.NewType, (value.__name__, value.__supertype__), vars(value)),
    getattr(typing, "ParamSpec", None): reduce_by_name,
    getattr(typing, "TypeVarTuple", None): reduce_by_name,
    getattr(typing, "TypeAliasType", None): reduce_alias,
}
# Pickles name these functions, whose module has another name on the worker.
HELPERS: tuple[Any, ...] = (witan_make_class, witan_fill_class, witan_make_member, witan_fill_member, witan_make_cached,
                            witan_make_property, witan_make_alias, witan_fill_alias)


def with_evaluated_annotations(function: FunctionType) -> FunctionType:
    copy = FunctionType(function.__code__, function.__globals__, function.__name__, function.__defaults__,
                        function.__closure__)
    for name in "__module__", "__qualname__", "__doc__", "__kwdefaults__", "__dict__":
        setattr(copy, name, getattr(function, name))
    copy.__annotations__ = read_annotations(function)
    return copy


def needed_only_by_copy(cls: Any) -> list[Any]:
    """What cloudpickle leaves out: attributes that equal a base's, and all but the value of an enum's members."""
    installed = [vars(base) for base in cls.__bases__ if not is_copied(base)]
    values = [value for name, value in vars(cls).items()
              if any(name in attributes and attributes[name] is value for attributes in installed)]
    if isinstance(cls, enum.EnumMeta):
        for member in getattr(cls, "_member_map_").values():
            arguments = native_arguments(member)
            make_native(cls, arguments)
            values += arguments, slots_of(member)
            values += [value for name, value in vars(member).items() if name not in ("_value_", "__objclass__")]
    return values


def has_member_attributes(cls: Any) -> bool:
    """Whether the enum's members have more than a name and a value."""
    return any(slots_of(member) or vars(member).keys() - SET_BY_ENUM for member in cls._member_map_.values())


class Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    may_skip_hooks = True  # see should_run_hooks()

    def __init__(self, out: typing.IO[bytes], known_ids: Container[int] = ()) -> None:
        """`known_ids` identifies the values that the reader has already."""
        super().__init__(out)
        self.known_ids = known_ids
        self._copied_enums: set[type] = set()

    def can_copy(self, cls: type) -> bool:
        """Tried beforehand, because a pickle cannot be taken back."""
        try:
            values = needed_only_by_copy(cls)
            if values:
                TrialPickler(io.BytesIO(), self.known_ids).dump(values)
        except Exception as error:
            if isinstance(cls, enum.EnumMeta) and has_member_attributes(cls):
                raise pickle.PicklingError(f"the members of the enum {cls.__qualname__} cannot be copied ({error}); "
                                           "import it from an installed or uploaded module") from error
            return False
        return True

    def reducer_override(self, value: Any) -> Any:
        if not COPIES_CLASSES:
            reduce = getattr(super(), "reducer_override", None)  # absent on PyPy
            return reduce(value) if reduce else NotImplemented
        kind = type(value)
        if issubclass(kind, type) and is_copied(value) and self.can_copy(value):
            if issubclass(kind, enum.EnumMeta):
                self._copied_enums.add(value)
            return reduce_class(value, self.may_skip_hooks)
        if issubclass(kind, enum.Enum) and kind in self._copied_enums:
            return reduce_member(value)
        if issubclass(kind, property) and kind.__reduce__ is object.__reduce__:
            return reduce_property(value)
        if kind.__module__ == "dataclasses":
            # It compares its markers by identity. With a copy, as from cloudpickle 2.2.0, a class has no fields.
            for name, marker in vars(sys.modules["dataclasses"]).items():
                if marker is value:
                    return getattr, (sys.modules["dataclasses"], name)
        if type(kind) is type or type(kind) is abc.ABCMeta:  # another metaclass may make its classes unhashable
            if kind in REDUCERS:
                return REDUCERS[kind](value)
            if kind in REDUCERS_OF_NAMED and not is_importable(value):
                return REDUCERS_OF_NAMED[kind](value)
        try:
            return super().reducer_override(value)
        except NameError:
            if kind is not FunctionType:
                raise
            return super().reducer_override(with_evaluated_annotations(value))


class TrialPickler(Pickler):
    """Only finds out whether values can be pickled."""

    def can_copy(self, cls: type) -> bool:
        return True

    def persistent_id(self, value: Any) -> int | None:
        return id(value) if id(value) in self.known_ids else None
