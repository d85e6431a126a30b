"""A library that keeps a table of classes, for python-rebuilt-classes."""
import threading

TABLE = {}


class Connection:
    lock = threading.Lock()

    @classmethod
    def announce(cls):
        TABLE[cls.__name__] = cls


class Plugin:
    def __init_subclass__(cls, key=None):
        TABLE[key] = cls


class NeedsTable(type):
    def __new__(metaclass, name, bases, body):
        TABLE[body["table"]] = name
        return super().__new__(metaclass, name, bases, body)
