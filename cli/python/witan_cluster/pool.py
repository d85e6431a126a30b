"""Hands the calls of an Executor to interpreters, which exist while there is work. Each has a thread."""
from __future__ import annotations

import sys
import threading
import time
from collections import deque
from contextlib import suppress
from dataclasses import replace
from typing import Callable

from . import calls
from .batch import Task, check_version
from .errors import WitanError
from .interpreter import Interpreter
from .job import Job
from .pieces import Payload
from .session import Session
from .transport import Transport

PING_INTERVAL_S = 1.0  # keeps an idle session open
FRESH_S = 0.05  # after a longer pause, an interpreter must answer a ping before it gets a call
CALLBACK_WAIT_S = 0.05  # then the next call starts beside the callbacks, which may be waiting for it
LOSSES_MAX = 3
SHORTAGES_MAX = 20  # as for a job
SHORTAGE_DELAY_MIN_S, SHORTAGE_DELAY_MAX_S = 2.0, 3600.0
CANCEL_POLL_S = 0.1


def empty_call(writer: calls.CallWriter) -> Payload:
    writer.add(())
    return replace(writer.payload(), function=None)


def await_repeat(task: Task, met_shortage: bool) -> bool:
    """Count the loss of its job, and return whether it may start again. After a shortage, that waits ever longer."""
    if not met_shortage:
        task.losses += 1
        return task.losses <= LOSSES_MAX
    task.shortages += 1
    if task.shortages >= SHORTAGES_MAX:
        return False
    due = time.monotonic() + min(SHORTAGE_DELAY_MIN_S * 2 ** (task.shortages - 1), SHORTAGE_DELAY_MAX_S)
    while time.monotonic() < due and not task.future.cancelled():
        time.sleep(CANCEL_POLL_S)
    return True


class Pool:
    def __init__(self, transport: Transport, submit_job: Callable[..., Job], size: int, idle_s: float,
                 initializer: Callable[[], object] | None, repeats_lost: bool) -> None:
        self._transport, self._submit_job = transport, submit_job
        self._size, self._idle_s = size, idle_s
        writer = calls.CallWriter(int, {}, initializer)
        self._first_call = empty_call(writer)
        self.definitions = writer.definitions.values if initializer else []  # every interpreter has these
        self._ping = empty_call(calls.CallWriter(int, {}, None, self.definitions))
        self._repeats_lost = repeats_lost
        self.reset_threads()

    def reset_threads(self) -> None:
        self._lock = threading.RLock()
        self._queue: deque[Task] = deque()
        self._threads: set[threading.Thread] = set()
        self._finishers: set[threading.Thread] = set()  # those whose callbacks may still run
        self._busy: set[int] = set()  # the threads that will not take a task soon
        self._waiting: dict[int, threading.Condition] = {}

    def submit(self, task: Task) -> None:
        with self._lock:
            self._queue.append(task)
            if self._waiting:
                # Always the same one, so that a trickle of calls does not keep all of them.
                self._waiting.pop(min(self._waiting)).notify()
            if len(self._threads) < min(self._size, len(self._busy) + len(self._queue)):
                thread = threading.Thread(target=self._work, name="witan", daemon=False)
                thread.start()
                self._threads.add(thread)

    def shutdown(self, wait: bool) -> None:
        with self._lock:
            self._idle_s = 0
            while self._waiting:
                self._waiting.popitem()[1].notify()
        while wait and (threads := self._threads.copy()):
            threads.pop().join()
        if wait and threading.current_thread() not in self._finishers:
            for thread in self._finishers:
                thread.join()

    def _finish(self, task: Task, failure: BaseException | None = None) -> None:
        thread = threading.Thread(target=task.finish, args=[failure], name="witan-callbacks")
        try:
            thread.start()
        except RuntimeError:  # there are too many threads, or Python is exiting
            return task.finish(failure)
        thread.join(CALLBACK_WAIT_S)
        while not task.future.done():  # until then, cancelling it cancels the interpreter's job
            thread.join(CALLBACK_WAIT_S)
        with self._lock:
            self._finishers = {other for other in (thread, *self._finishers) if other.is_alive()}

    def _has_work(self) -> bool:
        with self._lock:
            while self._queue and self._queue[0].future.cancelled():
                self._queue.popleft()
            return bool(self._queue)

    def _is_wanted(self, idle_since: float) -> bool:
        expects_calls = threading.main_thread().is_alive() and time.monotonic() < idle_since + self._idle_s
        return self._has_work() or expects_calls

    def _take(self) -> Task | None:
        with self._lock:
            if not self._has_work():
                return None
            self._busy.add(threading.get_ident())
            return self._queue.popleft()

    def _wait_for_work(self) -> None:
        with self._lock:
            if not self._has_work():
                self._waiting[threading.get_ident()] = wakeup = threading.Condition(self._lock)
                wakeup.wait(min(PING_INTERVAL_S, self._idle_s))
                self._waiting.pop(threading.get_ident(), None)

    def _work(self) -> None:
        while True:
            with self._lock:
                self._busy.discard(threading.get_ident())
                if not self._has_work():
                    self._threads.remove(threading.current_thread())
                    return
            self._run_interpreter()

    def _run_interpreter(self) -> None:
        """One that cannot start fails one task, as that task's own job would have."""
        task = job = None
        try:
            session, idle_since = Session(self._transport), time.monotonic()
            job = self._submit_job(session=session.id)
            interpreter = Interpreter(session, job)
            if not interpreter.start(self._first_call, lambda: self._is_wanted(idle_since)):
                job.cancel()
                interpreter.close()
                return
            if not interpreter.is_running() and (task := self._take()):
                self._run_task(interpreter, task)
            while interpreter.is_running() and self._is_wanted(idle_since):
                self._wait_for_work()
                if time.monotonic() > interpreter.answered_at + FRESH_S and not interpreter.request(self._ping):
                    break
                if task := self._take():
                    self._run_task(interpreter, task)
                    task, idle_since = None, time.monotonic()
            self._busy.add(threading.get_ident())
            interpreter.close()
        except BaseException as error:
            if task := task or self._take():
                self._finish(task, error)
            else:
                print(f"witan: gave up an idle interpreter: {error}", file=sys.stderr)
            if job:
                with suppress(WitanError):  # the job also ends when its session times out
                    job.cancel()

    def _run_task(self, interpreter: Interpreter, task: Task) -> None:
        assert task.payload
        future, batch = task.future, task.batch
        future.job, interpreter.has_task = interpreter.job, interpreter.is_running()
        outcomes = [] if future.cancelled() else interpreter.request(task.payload, batch.sent_count)
        status = interpreter.status
        if len(outcomes) < batch.sent_count:
            was_lost = interpreter.close()
            if was_lost and self._repeats_lost and await_repeat(task, interpreter.met_shortage()):
                self.submit(task)
                return
            status = interpreter.job.wait()
            check_version(interpreter.job, status, interpreter.stderr_tail)
        interpreter.has_task = False
        batch.accept(interpreter.job, status, outcomes, interpreter.stderr_tail)
        self._busy.discard(threading.get_ident())
        self._finish(task)
        if future.cancelled():
            interpreter.close()  # its job is being cancelled, so it must not get another call
