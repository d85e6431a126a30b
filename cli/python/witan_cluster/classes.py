"""Pickles a class that cannot be imported, and what such classes contain. This module runs on the worker too.

cloudpickle rebuilds such a class by running its metaclass and `__init_subclass__` on an empty body. That fails, or
gives another class, for named tuples, enums and others, depending on its version. Here a class is copied: an empty one
is made, and then gets the original's attributes. A hook runs again only if it may record the class in an installed
module. Its effects on the script's variables are among what is copied, so it runs on scratch copies of those.

cloudpickle still rebuilds a class whose copy would need something that cannot be pickled.
"""
from __future__ import annotations

import abc
import copy
import copyreg
import dis
import enum
import functools
import gc
import io
import logging
import pickle
import sys
import typing
import weakref
from contextlib import ExitStack, suppress
from importlib import import_module
from types import BuiltinFunctionType, CodeType, FunctionType, GetSetDescriptorType, MemberDescriptorType, ModuleType
from typing import Any, Callable, Iterator

import cloudpickle

# Its table of classes by id is shared, so that a class in the program's own pickles remains the same class.
from cloudpickle import cloudpickle as internals

Reduction = tuple[Any, ...]
HEAP_TYPE = 1 << 9  # in __flags__
CACHED_FUNCTION = type(functools.lru_cache(abs))
NEEDED_AT_CREATION = "__module__", "__slots__", "__orig_bases__"
NEEDED_BY_INSTANCES = "__new__", "__setstate__", "__hash__", "__eq__"
METACLASS_HOOKS = "__prepare__", "__new__", "__init__"
MODULES_WITHOUT_RECORDS = "builtins", "abc", "typing"  # their hooks keep no table of classes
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


# --- the script's metaclasses and __init_subclass__ methods ---


def nested_code(code: CodeType) -> Iterator[CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from nested_code(constant)


def strings_in(code: CodeType) -> Iterator[str]:
    """They include the keywords of its calls."""
    for constant in code.co_consts:
        items = constant if type(constant) is tuple else (constant,)
        yield from (item for item in items if type(item) is str)


def is_installed(value: Any) -> bool:
    return isinstance(value, ModuleType) or (callable(value) and hasattr(value, "__name__") and is_importable(value))


def set_class_attribute(cls: type, name: str, value: Any) -> None:
    native_base(type(cls)).__setattr__(cls, name, value)


def restore_class(cls: type, attributes: dict[str, Any]) -> None:
    for name in vars(cls).keys() - attributes.keys():
        native_base(type(cls)).__delattr__(cls, name)
    for name, value in attributes.items():
        if name not in vars(cls) or vars(cls)[name] is not value:
            set_class_attribute(cls, name, value)


def find_hooks(bases: list[type], metaclasses: list[type]) -> list[Any]:
    hooks = [vars(base)["__init_subclass__"] for base in bases if "__init_subclass__" in vars(base)]
    hooks += [vars(base)[name] for base in metaclasses for name in METACLASS_HOOKS if name in vars(base)]
    return [getattr(hook, "__func__", hook) for hook in hooks]


def keywords_of(hook: Any) -> tuple[str, ...]:
    """Those that a class statement can give it."""
    if type(hook) is not FunctionType:
        return ()
    code = hook.__code__
    first = {"__init_subclass__": 1, "__prepare__": 3}.get(hook.__name__, 4)
    return code.co_varnames[min(first, code.co_argcount):code.co_argcount + code.co_kwonlyargcount]


def may_keep_records(cls: type) -> bool:
    return not is_copied(cls) and cls.__module__ not in MODULES_WITHOUT_RECORDS


class Hooks:
    """What the script's hooks can reach, for a class with this metaclass and these bases."""

    def __init__(self, metaclass: type, direct_bases: tuple[type, ...]) -> None:
        bases = [base for direct in direct_bases for base in direct.__mro__]
        metaclasses = list(metaclass.__mro__)
        installed_bases = list(filter(may_keep_records, bases))
        installed_metaclasses = list(filter(may_keep_records, metaclasses))
        self.installed_hooks = find_hooks(installed_bases, installed_metaclasses)
        self.variables: list[tuple[Callable[[Any], None], Any]] = []  # the script's data: a setter and the value
        self.uses_module = False
        self._classes = list(filter(is_copied, bases + metaclasses))
        self._names: set[str] = set()
        self._strings: set[str] = set()
        self._seen = set(map(id, self._classes))
        self._seen_attributes: set[tuple[int, str]] = set()
        self._pending = find_hooks(list(filter(is_copied, bases)), list(filter(is_copied, metaclasses)))
        while self._pending:
            self._visit(self._pending.pop())
            self._add_attributes()
        inherited = {name for base in installed_bases + installed_metaclasses for name in vars(base)}
        self.uses_module |= any(not name.endswith("__") for name in inherited & self._names)
        self.passes_keywords = any(self._strings.intersection(keywords_of(hook)) for hook in self.installed_hooks)

    def _visit(self, value: Any) -> None:
        if isinstance(value, (classmethod, staticmethod)):
            value = value.__func__
        if id(value) in self._seen:
            return
        self._seen.add(id(value))
        if is_installed(value):
            self.uses_module = True
        elif type(value) is FunctionType:
            self._visit_function(value)
        elif isinstance(value, type):
            self._classes.append(value)
            self._pending.extend(filter(is_copied, value.__bases__))
            self._pending.extend(item for item in vars(value).values() if type(item) is FunctionType)

    def _visit_function(self, function: FunctionType) -> None:
        for code in nested_code(function.__code__):
            self._names.update(code.co_names)
            self._strings.update(strings_in(code))
            if any(instruction.opname == "IMPORT_NAME" for instruction in dis.get_instructions(code)):
                self.uses_module = True
            for name in function.__globals__.keys() & code.co_names:
                if not name.endswith("__"):
                    self._add(functools.partial(function.__globals__.__setitem__, name), function.__globals__[name])
        for cell in function.__closure__ or ():
            with suppress(ValueError):  # it is empty
                self._add(functools.partial(setattr, cell, "cell_contents"), cell.cell_contents)

    def _add_attributes(self) -> None:
        for cls in self._classes:
            for name in vars(cls).keys() & self._names:
                if not name.endswith("__") and (id(cls), name) not in self._seen_attributes:
                    self._seen_attributes.add((id(cls), name))
                    self._add(functools.partial(set_class_attribute, cls, name), vars(cls)[name])

    def _add(self, assign: Callable[[Any], None], value: Any) -> None:
        if is_installed(value) or isinstance(value, (FunctionType, classmethod, staticmethod, type)):
            self._pending.append(value)
            return
        self.variables.append((assign, value))
        if is_copied(type(value)):
            self._pending.append(type(value))

    def use_scratch_variables(self, stack: ExitStack) -> None:
        """When `stack` closes, the script's variables and class attributes are as before."""
        shared = {id(module): module for module in list(sys.modules.values())}
        copies = copy.deepcopy([value for _, value in self.variables], shared)
        for cls in self._classes:
            stack.callback(restore_class, cls, dict(vars(cls)))
        for (assign, value), scratch in zip(self.variables, copies):
            stack.callback(assign, value)
            assign(scratch)


class ClassFinder(pickle.Pickler):
    """Lists the classes that data refers to, without looking into classes and functions."""

    def __init__(self) -> None:
        super().__init__(io.BytesIO())
        self.class_ids: set[int] = set()

    def persistent_id(self, value: Any) -> int | None:
        if issubclass(type(value), type):
            self.class_ids.add(id(value))
        elif type(value) not in (FunctionType, ModuleType):
            return None
        return id(value)

    def reducer_override(self, value: Any) -> Any:
        if type(value) in REDUCERS:
            return REDUCERS[type(value)](value)
        return NotImplemented


def holds_class(values: list[Any], cls: type) -> bool:
    finder = ClassFinder()
    for value in values:
        with suppress(Exception):  # it may need cloudpickle
            finder.dump(value)
    return id(cls) in finder.class_ids


@functools.lru_cache(maxsize=None)
def warn_of_skipped_hooks(source: str) -> None:
    if __package__:  # not on the worker
        logging.getLogger(__package__).warning(
            "the metaclass or __init_subclass__ of %s does not run again on the worker; if it changes an installed "
            "module, repeat that in the Executor's initializer", source)


def should_run_hooks(cls: type) -> bool:
    hooks = Hooks(type(cls), cls.__bases__)
    if is_made_from_body(cls) or not (hooks.uses_module or hooks.passes_keywords):
        return False
    if not hooks.variables:
        return True
    # A class that their variables hold is made before those are complete.
    is_too_early = holds_class([value for _, value in hooks.variables], cls)
    # If they reject the empty class, an installed hook sees it twice.
    may_repeat = bool(hooks.installed_hooks) and not hooks.passes_keywords
    if is_too_early or may_repeat:
        base = next(base for base in reversed(cls.__mro__) if is_copied(base))
        warn_of_skipped_hooks(f"{base.__qualname__} and its subclasses")
        return False
    return True


def make_with_hooks(metaclass: Any, name: str, bases: tuple[type, ...], body: dict[str, Any],
                    attribute_names: list[str], hooks: Hooks) -> Any:
    """Returns None if a hook rejects the empty class, or makes another. Removes attributes that the original lacks."""
    try:
        with ExitStack() as stack:
            if hooks.variables:
                hooks.use_scratch_variables(stack)
            namespace = metaclass.__prepare__(name, bases)
            namespace.update(body)
            cls = metaclass(name, bases, namespace)
        if (type(cls), cls.__name__, cls.__bases__) != (metaclass, name, bases) or not has_slots(cls, body):
            cls = None
    except Exception:
        cls = None
    if cls is None:
        gc.collect()  # or the rejected class stays in __subclasses__()
        return None
    for extra in vars(cls).keys() - attribute_names:
        native_base(metaclass).__delattr__(cls, extra)
    return cls


def make_without_hooks(metaclass: Any, creator: Any, name: str, bases: tuple[type, ...], body: dict[str, Any],
                       copied_bases: list[type]) -> Any:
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
            set_class_attribute(base, "__init_subclass__", hook)
    if issubclass(metaclass, abc.ABCMeta) and not issubclass(creator, abc.ABCMeta):
        getattr(abc, "_abc_init")(cls)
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
                     body: dict[str, Any], copied_bases: list[type], attribute_names: list[str], runs_hooks: bool,
                     *, protects_variables: bool = False) -> Any:
    """`creator` is the base of the metaclass whose code runs without the script's hooks. The caller holds a lock.

    With `protects_variables`, no hook runs that uses the script's variables: other threads may be using them.
    """
    hooks = Hooks(metaclass, bases)
    can_run_hooks = not (protects_variables and hooks.variables)
    cls = None
    if runs_hooks and can_run_hooks:
        cls = make_with_hooks(metaclass, name, bases, body, attribute_names, hooks)
    if cls is None:
        try:
            cls = make_without_hooks(metaclass, creator, name, bases, body, copied_bases)
        except Exception:
            # An installed base may need something that the script's hook provides.
            if can_run_hooks and not runs_hooks:
                cls = make_with_hooks(metaclass, name, bases, body, attribute_names, hooks)
            if cls is None:
                raise
    if "__slots__" in vars(cls) and "__slots__" not in attribute_names:
        native_base(metaclass).__delattr__(cls, "__slots__")
    return internals._lookup_class_or_track(class_id, cls)


def witan_fill_class(cls: Any, state: tuple[object, dict[str, Any], list[type]]) -> None:
    _, attributes, virtual_subclasses = state
    for name, value in attributes.items():
        set_class_attribute(cls, name, value)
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


def reduce_class(cls: Any) -> Reduction:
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
    arguments = (internals._get_or_create_tracker_id(cls), type(cls), find_creator(cls), cls.__name__, cls.__bases__,
                 body, copied_bases, list(vars(cls)), should_run_hooks(cls))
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
    result = FunctionType(function.__code__, function.__globals__, function.__name__, function.__defaults__,
                          function.__closure__)
    for name in "__module__", "__qualname__", "__doc__", "__kwdefaults__", "__dict__":
        setattr(result, name, getattr(function, name))
    result.__annotations__ = read_annotations(function)
    return result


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


class Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    def __init__(self, out: typing.IO[bytes]) -> None:
        super().__init__(out)
        self._copied_enums: set[type] = set()

    def can_copy(self, cls: type) -> bool:
        """Tried beforehand, because a pickle cannot be taken back."""
        try:
            values = needed_only_by_copy(cls)
            if values:
                TrialPickler(io.BytesIO()).dump(values)
        except Exception:
            return False
        return True

    def reducer_override(self, value: Any) -> Any:
        kind = type(value)
        if issubclass(kind, type) and is_copied(value) and self.can_copy(value):
            if issubclass(kind, enum.EnumMeta):
                self._copied_enums.add(value)
            return reduce_class(value)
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
        reduce = getattr(super(), "reducer_override", None)  # absent on PyPy
        try:
            return reduce(value) if reduce else NotImplemented
        except NameError:
            if kind is not FunctionType or not reduce:
                raise
            return reduce(with_evaluated_annotations(value))


class TrialPickler(Pickler):
    def can_copy(self, cls: type) -> bool:
        return True
