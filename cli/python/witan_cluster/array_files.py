"""Stages and confirms the files of an array's elements as they end, and merges them once the array has ended.

So the array's results need not fit in the cluster at once, and the merge does not depend on the order of the ends.
"""
from __future__ import annotations

import http.client
import math
import time
from collections import Counter
from contextlib import suppress
from functools import partial

from . import files
from .errors import ApiError
from .merge import MergedArchive
from .rounds import Element, Rounds, list_elements
from .stage import Stage
from .transport import Interrupted, with_query

FIRST_DELAY_S = 1.0  # an array that ends sooner needs no stage
# Before elements are tried again. Each try waits for an absent worker, and delays the others.
RETRY_PAUSE_MIN_S, RETRY_PAUSE_MAX_S = 2.0, 120.0
NAMED_MAX = 10  # losses of each kind


class ArrayFiles:
    def __init__(self, rounds: Rounds, stage: Stage) -> None:
        self._rounds, self._stage = rounds, stage
        self._transport = rounds.transport
        self._lowest_index = math.inf  # of those that this call has staged with an archive
        self._checked: dict[int, int] = {}  # the attempt of each index that is staged and intact
        self._refusals: dict[int, ApiError] = {}
        self._unconfirmed: list[int] = []
        self._headers = dict(files.WILL_CONFIRM)

    def _path(self, element: Element) -> str:
        """The merge takes unchanged uploads only from its first archive."""
        return with_query(f"{self._rounds.path_of(element.index)}/files", {
            "warnings": True, "confirm": False, "unmerged": True, "changed_only": element.index > self._lowest_index})

    def _note_staged(self, element: Element) -> None:
        self._checked[element.index] = element.attempt
        self._refusals.pop(element.index, None)
        self._unconfirmed.append(element.index)

    def _store(self, elements: list[Element], position: int, response: http.client.HTTPResponse) -> None:
        element = elements[position]
        if self._stage.store(element.index, element.attempt, response):
            self._lowest_index = min(self._lowest_index, element.index)
        self._note_staged(element)

    def _is_staged(self, element: Element) -> bool:
        """What an earlier call has staged may be unconfirmed, damaged, or lack what a worker has again."""
        staged = self._stage.elements.get(element.index)
        if not staged or staged.attempt != element.attempt:
            return False
        if self._checked.get(element.index) != element.attempt and staged.receipt and staged.is_intact():
            self._note_staged(element)
        return self._checked.get(element.index) == element.attempt

    def _stage_prefix(self, elements: list[Element]) -> int:
        """One try. Returns the number of elements that it has dealt with."""
        count = 0
        with suppress(Interrupted):
            while count < len(elements):
                # Until the lowest is known to have the unchanged uploads, the others would have to bring them too.
                sent = elements[count:count + 1] if elements[count].index < self._lowest_index else elements[count:]
                for outcome in self._transport.pipeline("GET", list(map(self._path, sent)), partial(self._store, sent),
                                                        self._headers):
                    if isinstance(outcome, ApiError):
                        self._refusals[elements[count].index] = outcome
                    count += 1
        return count

    def _stage_alone(self, element: Element) -> None:
        """This waits for a scheduler and for the element's worker. Once that was in vain, no other element waits."""
        def stage(preference: dict[str, str]) -> None:
            self._headers.update(preference)
            with self._transport.open("GET", self._path(element), headers=self._headers) as response:
                self._store([element], 0, response)

        try:
            files.retry_download(self._transport, f"{self._rounds.path_of(element.index)}/files", stage)
        except ApiError as error:
            self._refusals[element.index] = error

    def _confirm(self) -> None:
        """An element that has run again or left the history needs no confirmation, so refusals do not matter."""
        paths = [with_query(f"{self._rounds.path_of(index)}/files/confirm", {"receipt": receipt})
                 for index in self._unconfirmed if (receipt := self._stage.elements[index].receipt)]
        if paths:
            self._stage.sync()
            self._transport.call_all("POST", paths)
        self._unconfirmed.clear()

    def _is_damaged(self, element: Element) -> bool:
        """Whether that is why its transfer broke off."""
        try:
            with suppress(Interrupted):
                files.explain_interruption(self._transport, f"{self._rounds.path_of(element.index)}/files")
        except ApiError as error:
            self._refusals[element.index] = error
            return True
        return False

    def _take(self, elements: list[Element]) -> list[Element]:
        """Stage and confirm them. While the array runs, returns those whose worker does not respond."""
        deferred: list[Element] = []
        absent_workers = set()
        for batch in self._rounds.batches([element for element in elements if element.has_run]):
            rest = [element for element in batch if not self._is_staged(element)]
            while rest:
                deferred += [element for element in rest if element.worker in absent_workers]
                rest = [element for element in rest if element.worker not in absent_workers]
                rest = rest[self._stage_prefix(rest):]
                if rest and self._rounds.has_ended:
                    self._stage_alone(rest.pop(0))
                elif rest and self._is_damaged(rest[0]):
                    del rest[0]
                elif rest:
                    absent_workers.add(rest[0].worker)
            self._confirm()
        return deferred

    def take_until_end(self) -> None:
        rounds, started_at = self._rounds, time.monotonic()
        deferred: list[Element] = []
        retry_at, retry_pause_s = 0.0, RETRY_PAUSE_MIN_S
        while rounds.begin():
            if rounds.is_supported and time.monotonic() >= started_at + FIRST_DELAY_S:
                if time.monotonic() >= retry_at:
                    rounds.find_again(deferred)
                    deferred.clear()
                failed = self._take(rounds.find_ended())
                if failed and not deferred:
                    retry_at = time.monotonic() + retry_pause_s
                    retry_pause_s = min(2 * retry_pause_s, RETRY_PAUSE_MAX_S)
                deferred += failed
                if not deferred:
                    retry_pause_s = RETRY_PAUSE_MIN_S
                    rounds.mark_taken()
            rounds.pause()

    def _merge_element(self, index: int, element: Element | None, archive: MergedArchive) -> list[dict[str, str]]:
        """`element` is None if it has left the history."""
        staged = self._stage.elements.get(index)
        if staged and (not element or element.attempt == staged.attempt):
            if staged.is_intact():
                with files.reading(f"job {self._rounds.id}.{index}"):
                    return archive.add_element(index, staged.path)
            return [{"kind": "lost", "path": "", "message": f"{staged.path} is damaged"}]
        if refusal := self._refusals.get(index):
            # The cause may be an earlier fetch, perhaps into the same directory.
            return [{"kind": "lost", "path": "", "message": str(refusal), "is_refused": "true",
                     "temporary": "true" if refusal.code == "unavailable" else ""}]
        return [{"kind": "not_run", "path": "", "message": "it did not run"}]

    def merge(self, archive: MergedArchive) -> list[dict[str, str]]:
        """After the array's end, stage the rest, and add all elements to `archive`. Returns what they lack."""
        listed = {element.index: element for element in list_elements(self._transport, self._rounds.id)}
        self._take([element for element in listed.values() if element.succeeded is not None])
        indexes = sorted(listed.keys() | self._stage.elements.keys())
        losses: list[dict[str, str]] = []
        counts: Counter[tuple[str, bool, bool]] = Counter()
        for index in indexes:
            for loss in self._merge_element(index, listed.get(index), archive):
                kind = loss["kind"], bool(loss.get("never_saved")), bool(loss.get("temporary"))
                counts[kind] += 1
                if counts[kind] <= NAMED_MAX or loss["kind"] == "dangling_link":  # its target may be another's file
                    losses.append({**loss, "message": f"element {index}: {loss['message']}"})
        if (count := self._rounds.status["array"]["total"] - len(indexes)) > 0:
            losses.append({"kind": "released", "path": "", "message": f"the files of {count} of the array's elements "
                           "are left out: they were fetched earlier, or have left the job history"})
        return archive.losses() + losses
