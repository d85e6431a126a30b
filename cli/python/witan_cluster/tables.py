"""The `each_row` and `each` fields of a job request, from Python's values. The cluster parses and checks the table."""
from __future__ import annotations

import codecs
import json
import os
from pathlib import Path
from typing import Any, Iterable, Mapping, Union

Table = Union[str, "os.PathLike[str]", Iterable[Mapping[str, Any]]]


def text_of(value: object) -> str:
    if value is None:
        return ""
    if isinstance(value, bytes):
        return value.decode()
    if isinstance(value, (dict, list, tuple)):
        return json.dumps(value)
    return str(value)


def read_file(path: str | os.PathLike[str]) -> str:
    content = Path(path).read_bytes()
    is_utf16 = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    try:
        return content.decode("utf-16" if is_utf16 else "utf-8")
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, error.start) + 1
        raise ValueError(f"{path}: line {line} is not UTF-8; save the file as CSV UTF-8") from None


def rows_field(table: Table) -> str:
    if isinstance(table, (str, os.PathLike)):
        return read_file(table)
    lines, encoder = [], json.JSONEncoder(ensure_ascii=False, separators=(",", ":"))
    for row in table:
        if not isinstance(row, Mapping):
            raise TypeError(f"each_row takes a path or dictionaries, but a row is a {type(row).__name__}; "
                            'for a DataFrame, use to_dict("records")')
        lines.append(encoder.encode({name: text_of(value) for name, value in row.items()}))
    return "\n".join(lines)


def lists_field(lists: Mapping[str, Iterable[Any]]) -> list[dict[str, Any]]:
    if not isinstance(lists, Mapping) or any(isinstance(values, (str, bytes)) for values in lists.values()):
        raise TypeError('each takes a list of values for each name, as in {"seed": [1, 2, 3]}')
    return [{"name": name, "values": [text_of(value) for value in values]} for name, values in lists.items()]
