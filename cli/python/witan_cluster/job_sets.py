"""Shows, awaits and cancels many jobs in a few round trips."""
from __future__ import annotations

import random
from typing import Any, Sequence

from .errors import ApiError
from .job import Job, deadline_after, is_settled
from .transport import PAGE_MAX, Transport

REFUSALS_NAMED_MAX = 5


def get_all(transport: Transport, paths: Sequence[str]) -> list[dict[str, Any]]:
    responses = []
    for outcome in transport.call_all("GET", paths):
        if isinstance(outcome, ApiError):
            raise outcome
        responses.append(outcome)
    return responses


def wait(transport: Transport, jobs: Sequence[Job], timeout: float | None) -> list[dict[str, Any]]:
    """Returns the last status of each, once all are settled or the time is up.

    Each round waits for one job, and then asks about the others. That job is a random one, so a round settles half of
    them on average, in whatever order they end.
    """
    deadline = deadline_after(timeout)
    statuses: list[dict[str, Any]] = [{} for _ in jobs]
    waiting, is_late = list(range(len(jobs))), False
    while True:
        paths = [jobs[position]._poll_path(0) for position in waiting]
        for position, status in zip(waiting, get_all(transport, paths)):
            statuses[position] = status
        waiting = [position for position in waiting if not is_settled(statuses[position])]
        if is_late or not waiting:
            return statuses
        chosen = waiting.pop(random.SystemRandom().randrange(len(waiting)))  # the program may have seeded `random`
        statuses[chosen] = jobs[chosen]._await(deadline)
        is_late = not is_settled(statuses[chosen])


def request_cancels(transport: Transport, jobs: Sequence[Job]) -> dict[str, ApiError]:
    """Returns the refusals, by id."""
    try:
        response = transport.call("POST", "/v1/jobs/cancel", {"ids": [job.id for job in jobs]})
    except ApiError as error:
        # UPGRADE_FROM(0.6.0): its schedulers know no `ids`. Delete this handler.
        if error.code != "invalid_request":
            raise
        outcomes = zip(jobs, transport.call_all("POST", [f"{job._path}/cancel" for job in jobs]))
        return {job.id: outcome for job, outcome in outcomes if isinstance(outcome, ApiError)}
    return {refusal["id"]: ApiError(refusal["message"], code=refusal["code"]) for refusal in response["refused"]}


def cancel(transport: Transport, jobs: Sequence[Job]) -> None:
    refusals: dict[str, ApiError] = {}
    for start in range(0, len(jobs), PAGE_MAX):
        refusals.update(request_cancels(transport, jobs[start:start + PAGE_MAX]))
    conflicting = [Job(transport, job_id) for job_id, error in refusals.items() if error.code == "conflict"]
    for job, outcome in zip(conflicting, transport.call_all("GET", [job._poll_path(0) for job in conflicting])):
        if not isinstance(outcome, ApiError) and outcome["ended"]:
            del refusals[job.id]
    if refusals:
        messages = [f"{job_id}: {error}" for job_id, error in refusals.items()][:REFUSALS_NAMED_MAX]
        first = next(iter(refusals.values()))
        raise ApiError(f"cannot cancel {len(refusals)} of {len(jobs)} jobs: {'; '.join(messages)}", first.status,
                       first.code)
