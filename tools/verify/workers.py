# SPDX-License-Identifier: GPL-3.0-or-later
"""Processes that call Samba's client library. A call that hangs or crashes ends only its worker."""
from __future__ import annotations

import contextlib
import ctypes
import multiprocessing
import os
import signal
import traceback
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from multiprocessing.connection import wait
from typing import Any

PR_SET_PDEATHSIG = 1
INTERRUPTS = signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT


@dataclass
class Died:
    """Stands for the result of a worker that has died"""
    text: str
    is_timeout: bool = False


@contextlib.contextmanager
def bounded(seconds: float) -> Iterator[None]:
    """Ends the worker if the block takes longer. A Python handler would not run while the library has control."""
    signal.setitimer(signal.ITIMER_REAL, max(seconds, 0.001))
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)


class Worker:
    """Answers each task with function(task). It ends with its parent, so that smbd deletes its files."""

    def __init__(self, function: Callable[[Any], Any]) -> None:
        self.pipe, theirs = multiprocessing.Pipe()
        parent = os.getpid()
        self.pid = os.fork()
        if self.pid == 0:
            try:
                ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGKILL))
                if os.getppid() == parent:
                    self.serve(theirs, function)
            finally:
                os._exit(1)
        theirs.close()

    @staticmethod
    def serve(pipe: Any, function: Callable[[Any], Any]) -> None:
        for number in INTERRUPTS:
            signal.signal(number, signal.SIG_IGN)
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        for fd in 1, 2:     # the library logs there
            os.dup2(os.open(os.devnull, os.O_WRONLY), fd)
        while True:
            task = pipe.recv()
            try:
                pipe.send(function(task))
            except Exception as e:
                place = traceback.extract_tb(e.__traceback__)[-1]
                pipe.send(Died(f"{e!r} at {os.path.basename(place.filename)}:{place.lineno}"))
                return

    def result(self) -> Any:
        """After Died, the worker is gone."""
        try:
            result = self.pipe.recv()
        except (EOFError, ConnectionError):
            number = os.WTERMSIG(self.end())
            return Died("no answer in time", True) if number == signal.SIGALRM else \
                Died(f"the client has ended with signal {number}")
        if isinstance(result, Died):
            self.end()
        return result

    def end(self) -> int:
        pid, self.pid = self.pid, 0
        if not pid:
            return 0
        os.kill(pid, signal.SIGKILL)
        self.pipe.close()
        return os.waitpid(pid, 0)[1]


def each(function: Callable[[Any], Any], tasks: Iterable, at_once: int) -> Iterator[tuple[Any, Any]]:
    """Yields each task with its result, as they finish. It takes the next task only when a worker is free."""
    idle: list[Worker] = []
    busy: dict[Any, tuple[Worker, Any]] = {}
    tasks = iter(tasks)
    try:
        while True:
            while len(busy) < at_once and (task := next(tasks, None)) is not None:
                worker = idle.pop() if idle else Worker(function)
                busy[worker.pipe] = worker, task
                worker.pipe.send(task)
            if not busy:
                return
            worker, task = busy.pop(wait(list(busy))[0])
            result = worker.result()
            if worker.pid:
                idle.append(worker)
            yield task, result
    finally:
        for worker in idle + [worker for worker, _ in busy.values()]:
            worker.end()
