"""Reads the output of an array's elements in batches, and tells the cluster once its owner has read all of it."""
from __future__ import annotations

import warnings
from contextlib import suppress
from typing import Iterator, Sequence

from . import output
from .errors import ApiError, IncompleteOutputError
from .rounds import Element, Rounds, count_ended, list_elements
from .transport import Interrupted

STREAMS = ("stdout", "stderr")


class ArrayOutput:
    def __init__(self, rounds: Rounds) -> None:
        self._rounds = rounds
        self._gaps: list[str] = []
        self._failed_workers: set[str | None] = set()  # each is waited for once in a round

    def _read_alone(self, element: Element, stream: str | None, tail_bytes: int | None) -> bytes:
        rounds, name = self._rounds, f"{self._rounds.id}.{element.index}"
        try:
            return output.read_stream(rounds.transport, rounds.path_of(element.index), name, stream, tail_bytes,
                                      waits_for_worker=element.worker not in self._failed_workers)
        except IncompleteOutputError as error:
            self._failed_workers.add(element.worker)
            self._gaps.append(str(error))
            return bytes(error.partial)
        except ApiError as error:
            if error.code != "not_found":
                raise
            self._gaps.append(f"the output of job {name} is missing: {error}")
            return b""

    def _read(self, reads: Sequence[tuple[Element, str | None]], tail_bytes: int | None = None) -> Iterator[bytes]:
        paths = [output.raw_path(self._rounds.path_of(element.index), stream, tail_bytes) for element, stream in reads]
        position = 0
        while position < len(reads):
            with suppress(Interrupted):
                for data in self._rounds.transport.pipeline("GET", paths[position:], lambda _, body: body.read(),
                                                            output.NO_WAIT):
                    yield self._read_alone(*reads[position], tail_bytes) if isinstance(data, ApiError) else data
                    position += 1
            if position < len(reads):
                yield self._read_alone(*reads[position], tail_bytes)
                position += 1

    def _note_forgotten(self, count: int) -> None:
        if count > 0:
            self._gaps.append(f"some output of job {self._rounds.id} is missing: {count} of its elements have left "
                              "the job history")

    def _raise_for_gaps(self, partial: bytes | None = None) -> None:
        if self._gaps:
            raise IncompleteOutputError(self._gaps[0] + ("; and more" if len(self._gaps) > 1 else ""), partial)

    def read_so_far(self, stream: str | None, tail_bytes: int | None) -> bytes:
        """In index order."""
        rounds = self._rounds
        elements = sorted(list_elements(rounds.transport, rounds.id), key=lambda element: element.index)
        if rounds.has_ended:
            self._note_forgotten(rounds.status["array"]["total"] - len(elements))
        else:
            self._note_forgotten(count_ended(rounds.status) - sum(each.succeeded is not None for each in elements))
        data = b"".join(self._read([(element, stream) for element in elements if element.has_run], tail_bytes))
        self._raise_for_gaps(data)
        return data

    def _take(self, elements: list[Element], taken: dict[int, int]) -> Iterator[tuple[Element, bytes, bytes]]:
        """`taken` has the attempt of each index."""
        self._failed_workers.clear()
        for batch in self._rounds.batches([each for each in elements if taken.get(each.index) != each.attempt]):
            data = self._read([(element, stream) for element in batch if element.has_run for stream in STREAMS])
            for element in batch:
                gap_count = len(self._gaps)
                stdout, stderr = (next(data), next(data)) if element.has_run else (b"", b"")
                if len(self._gaps) > gap_count:
                    warnings.warn(self._gaps[gap_count], stacklevel=4)
                taken[element.index] = element.attempt
                yield element, stdout, stderr
            next(data, None)  # so that the connection can be used again

    def read_as_ended(self) -> Iterator[tuple[Element, bytes, bytes]]:
        """Each element with its stdout and stderr, until the array has ended."""
        rounds = self._rounds
        taken: dict[int, int] = {}
        while rounds.begin():
            yield from self._take(rounds.find_ended(), taken)
            if self._gaps:
                rounds.mark_output_missed()
            rounds.mark_taken()
            rounds.pause()
        yield from self._take(list(list_elements(rounds.transport, rounds.id)), taken)
        self._note_forgotten(rounds.status["array"]["total"] - len(taken))
        self._raise_for_gaps()
        rounds.confirm_output()
