"""Finds the elements of an array as they end, for the calls that take their files or output.

Each round tells the director how far the caller has come, so that the array waits for the caller instead of failing at
a quota. The CLI does the same in cli/job/follow/element_rounds.h.
"""
from __future__ import annotations

import time
import warnings
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, Iterator

from .errors import ApiError, WitanError
from .transport import PAGE_MAX, Interrupted, Transport, with_query

ENDED_STATES = ("failed", "aborted", "executed", "done", "cancelled")
PAGE_MIN = 100
BATCH_MAX = 256
PAUSE_MIN_S, PAUSE_MAX_S = 0.05, 0.4
ANNOUNCEMENT_INTERVAL_S = 2.0  # during a long round
LEAVE_TIMEOUT_S = 1.0
# Between complete listings: this many times the duration of the last, and at least a second.
LISTING_SPACING, LISTING_PAUSE_MIN_S = 10, 1.0


@dataclass(frozen=True)
class Element:
    """What a listing says about one. It differs once the element has run again."""
    index: int
    attempt: int
    succeeded: bool | None  # None unless it has ended
    exit_code: int | None
    reason: str | None
    worker: str | None

    @property
    def has_run(self) -> bool:
        return self.attempt > 0


def list_elements(transport: Transport, array_id: str, limit: int = PAGE_MAX, **filters: Any) -> Iterator[Element]:
    """Those that started last come first."""
    for row in transport.items("/v1/jobs", array=array_id, limit=limit, **filters):
        yield Element(row["array_index"], row["attempt"], row["succeeded"], row["exit_code"],
                      row["failure"] or row["reason"], row["worker_id"])


def count_ended(status: dict[str, Any]) -> int:
    return int(status["array"]["succeeded"] + status["array"]["failed"])


class Rounds:
    """A reader of one `kind`, "files" or "output". `position` is shared with a reader of the other kind."""

    def __init__(self, transport: Transport, status: dict[str, Any], kind: str, position: dict[str, int]) -> None:
        self.transport, self.status = transport, status
        self.id: str = status["id"]
        self.has_ended = False
        self.is_supported = True
        self._kind, self._position = kind, position
        self._receipt: int | None = None
        self._announced_at = 0.0
        self._is_attached = False
        self._pause_s = PAUSE_MIN_S
        self._found: set[int] = set()  # the indexes of the ended elements
        self._unlisted_count = 0  # ended elements that had left the history before they were found
        self._has_found_all = True  # of the ends that this round has counted
        self._has_missed_output = False
        self._complete_listing_at = 0.0

    def __enter__(self) -> Rounds:
        self._position[f"{self._kind}_taken"] = 0
        if self._kind == "output":
            self._position.pop("output_missed", None)
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        """After Ctrl-C, an array with files waits for another fetch(), as it does for the CLI."""
        self._position.pop(f"{self._kind}_taken", None)
        if self._is_attached and not (kind is KeyboardInterrupt and self._kind == "files"):
            with suppress(WitanError, Interrupted):
                self.transport.try_call("PUT", f"/v1/jobs/{self.id}/reader", dict(self._position),
                                        timeout_s=LEAVE_TIMEOUT_S)

    def path_of(self, index: int) -> str:
        return f"/v1/jobs/{self.id}.{index}"

    def _announce(self) -> dict[str, Any]:
        self._announced_at = time.monotonic()
        if self.is_supported:
            try:
                self._is_attached = True
                progress = self.transport.call("PUT", f"/v1/jobs/{self.id}/reader", dict(self._position))
                self._is_attached = not progress["ended"]
                return dict(progress)
            except ApiError as error:
                # UPGRADE_FROM(0.6.0): its schedulers lack this route. Delete `is_supported`.
                if error.code != "not_found":
                    raise
                self.is_supported = self._is_attached = False
        status = self.transport.get(f"/v1/jobs/{self.id}")
        return {"job": status, "ended": status["succeeded"] is not None and status["array"]["running"] == 0}

    def begin(self) -> bool:
        """Begin a round. Returns False once the array has ended; the caller then takes the rest."""
        progress = self._announce()
        if count_ended(progress["job"]) < count_ended(self.status):  # after a retry, any element may be running
            self._found.clear()
            self._unlisted_count = self._position[f"{self._kind}_taken"] = 0
        self.status, self.has_ended = progress["job"], progress["ended"]
        self._receipt = progress.get(f"{self._kind}_receipt")
        return not self.has_ended

    def find_ended(self) -> list[Element]:
        """The elements that have ended since the last round. After a retry, earlier ones can repeat.

        A listing that stops once it has enough can miss an old element, because it includes ends that are too recent
        to have been counted. So now and then, it goes on to the end.
        """
        wanted = count_ended(self.status) - self._unlisted_count - len(self._found)
        self._has_found_all = True
        if wanted <= 0:
            return []
        self._pause_s = PAUSE_MIN_S
        started_at = time.monotonic()
        may_stop = started_at < self._complete_listing_at
        limit = min(max(2 * wanted, PAGE_MIN), PAGE_MAX) if may_stop else PAGE_MAX
        ended = []
        for count, element in enumerate(list_elements(self.transport, self.id, limit, state=ENDED_STATES), 1):
            if element.index not in self._found:
                self._found.add(element.index)
                ended.append(element)
            if may_stop and len(ended) >= wanted and count % limit == 0:
                self._has_found_all = False
                return ended
        self._unlisted_count = max(0, count_ended(self.status) - len(self._found))
        duration_s = time.monotonic() - started_at
        self._complete_listing_at = started_at + max(LISTING_SPACING * duration_s, LISTING_PAUSE_MIN_S)
        return ended

    def find_again(self, elements: list[Element]) -> None:
        """Have find_ended() return them once more, as they are then."""
        self._found.difference_update(element.index for element in elements)

    def batches(self, elements: list[Element]) -> Iterator[list[Element]]:
        """In index order. A new director learns the position in between."""
        elements = sorted(elements, key=lambda element: element.index)
        for start in range(0, len(elements), BATCH_MAX):
            if self._is_attached and time.monotonic() > self._announced_at + ANNOUNCEMENT_INTERVAL_S:
                self._announce()
            yield elements[start:start + BATCH_MAX]

    def mark_taken(self) -> None:
        """Every element that this round has counted is taken, or cannot be."""
        self._position[f"{self._kind}_taken"] = count_ended(self.status)
        if self._kind == "output":
            self._position["output_missed"] = self._has_missed_output or not self._has_found_all

    def mark_output_missed(self) -> None:
        """Call before mark_taken(). The cluster then keeps it, because its worker may return."""
        self._has_missed_output = True

    def pause(self) -> None:
        """It gets longer while no element ends."""
        time.sleep(self._pause_s)
        self._pause_s = min(2 * self._pause_s, PAUSE_MAX_S)

    @property
    def receipt(self) -> str:
        """For confirming the whole array, once it has ended. It is empty if this caller cannot."""
        return str(self._receipt or "")

    def confirm_output(self) -> None:
        """The caller has the output, so a failure only warns."""
        if not self.receipt:
            return
        try:
            self.transport.call("POST", with_query(f"/v1/jobs/{self.id}/output/confirm", {"receipt": self.receipt}))
        except WitanError as error:
            # UPGRADE_FROM(0.6.0): at its level the director refuses this, and keeps no unread output.
            if not isinstance(error, ApiError):
                warnings.warn(f"job {self.id}: the cluster keeps the output, as if it were not read: {error}",
                              stacklevel=4)
