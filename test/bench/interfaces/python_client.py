"""Evaluates the expression of a Python case, and prints its value."""
import itertools
import sys

from witan_cluster import Client, Executor

with Client() as client:
    print(eval(sys.argv[1], {"client": client, "Client": Client, "Executor": Executor, "itertools": itertools}))
