#!/usr/bin/env python3
"""lab_vocabulary.py FILE...: check that the Python labs among these files wait as test/README.md describes.

Labs in test/tidy/older-labs are not checked, and neither are the packages below test/lab.
"""
import ast
import sys
from collections.abc import Iterator
from pathlib import Path
from posixpath import dirname

LIBRARY = "test/lab/cluster.py"
OLDER_LABS = Path(__file__).with_name("older-labs")
SLEEPS = {"time.sleep", "sleep"}
PAUSES = {"cluster.let_time_pass", "let_time_pass"}
CLOCKS = {"time.monotonic", "time.time", "monotonic"}
SHARED_FUNCTIONS = {"wait_for", "stays_true", "let_time_pass"}


def calls(node: ast.AST) -> set[str]:
    return {ast.unparse(child.func) for child in ast.walk(node) if isinstance(child, ast.Call)}


def is_wait_loop(loop: ast.While) -> bool:
    is_empty = all(isinstance(statement, (ast.Pass, ast.Continue)) for statement in loop.body)
    conditions = [node.test for node in ast.walk(loop) if isinstance(node, (ast.While, ast.If, ast.Assert))]
    has_deadline = any(calls(condition) & CLOCKS for condition in conditions)
    return is_empty or has_deadline or bool(calls(loop) & PAUSES)


def problems(source: str) -> Iterator[tuple[int, str]]:
    module = ast.parse(source)
    for statement in module.body:
        if isinstance(statement, ast.FunctionDef) and statement.name in SHARED_FUNCTIONS:
            yield statement.lineno, f"import {statement.name} from cluster instead of defining it"
    for node in ast.walk(module):
        if isinstance(node, ast.Call) and ast.unparse(node.func) in SLEEPS:
            yield node.lineno, "do not sleep; use wait_for(), stays_true(), or let_time_pass() if time is under test"
        elif isinstance(node, ast.While) and is_wait_loop(node):
            yield node.lineno, "do not wait in a loop; use wait_for() or stays_true()"


def main(paths: list[str]) -> bool:
    unchecked = {LIBRARY, *OLDER_LABS.read_text().splitlines()}
    folders = {"test/lab", *(str(link.parent) for link in Path("test/lab").glob("*/cluster.py"))}
    labs = [path for path in paths if dirname(path) in folders and path not in unchecked]
    errors = [f"{path}:{line}: {text}" for path in labs for line, text in sorted(problems(Path(path).read_text()))]
    for error in errors:
        print(error, file=sys.stderr)
    return bool(errors)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
