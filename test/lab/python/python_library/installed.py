"""A library that keeps a table of classes, for python-rebuilt-classes."""
import threading

TABLE = {}


class Connection:
    lock = threading.Lock()
