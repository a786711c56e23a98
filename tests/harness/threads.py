"""Lets an exception in any thread fail a test, where Python would only print it.

Importing the package installs this. A thread belongs to the `watched` block in which it was
started, directly or by another thread of that block. Any other exception makes the program exit
with 1. So does the exception of a future that nobody has read.

A program beside a shell script is killed and has no exit status. So the exception is also
appended to the file $THREAD_FAILURES, which tests/lib/tap.sh reads when the script ends.
"""

import atexit
import contextlib
import os
import sys
import threading
import traceback
from concurrent.futures import Future


class ThreadError(Exception):
    """A thread of a `watched` block has ended with an exception."""


class _Watch:
    """The failures of a block, or those of the program."""

    def __init__(self, expected_afterwards=()):
        self.expected_afterwards = expected_afterwards
        self.has_ended = False
        self.failures = []  # tracebacks


_program = _Watch()
_unread = {}  # the watch and the traceback, by failed future
_lock = threading.RLock()


def _current_watch():
    return getattr(threading.current_thread(), "watch", _program)


def _describe(error):
    lines = traceback.format_exception(error)
    return "".join([f"In thread {threading.current_thread().name}:\n", *lines])


def _watch_for(error):
    """Return what an exception of this thread fails, or None if it is expected."""
    watch = _current_watch()
    if not watch.has_ended:
        return watch
    return None if isinstance(error, watch.expected_afterwards) else _program


def _record(watch, text):
    watch.failures.append(text)
    if watch is _program:
        if path := os.environ.get("THREAD_FAILURES"):
            with open(path, "a", encoding="utf-8") as file:
                file.write(text)
        print(text, end="", file=sys.stderr, flush=True)


def fail(error):
    """Fail the test of this thread. For code that must catch an exception, such as a server."""
    with _lock:
        if watch := _watch_for(error):
            _record(watch, _describe(error))


def _end(watch):
    """End a watch, and return its failures."""
    with _lock:
        for future, (owner, text) in list(_unread.items()):
            if owner is watch:
                del _unread[future]
                _record(watch, text)
        watch.has_ended = True
    return "".join(watch.failures)


@contextlib.contextmanager
def watched(expected_afterwards=()):
    """Raise ThreadError at the end of a `with` block if one of its threads has failed.

    A thread that outlives the block may still end with one of `expected_afterwards`.
    """
    thread, outer, watch = threading.current_thread(), _current_watch(), _Watch(expected_afterwards)
    thread.watch = watch
    try:
        yield
    finally:
        thread.watch = outer
        # An exception of the block itself stays in the traceback, as the context.
        if failures := _end(watch):
            raise ThreadError(f"a thread has failed\n{failures}")


def _exit_if_failed():
    if _end(_program):
        print("a thread has failed", file=sys.stderr, flush=True)
        sys.stdout.flush()
        os._exit(1)  # nothing else changes the status at this point


def _inheriting(start):
    def wrapper(thread):
        thread.watch = _current_watch()
        start(thread)

    return wrapper


def _noting(set_exception):
    def wrapper(future, error):
        with _lock:
            if watch := _watch_for(error):
                _unread[future] = watch, _describe(error)
        set_exception(future, error)

    return wrapper


def _reading(read):
    def wrapper(future, timeout=None):
        try:
            return read(future, timeout)
        finally:
            if future.done():
                with _lock:
                    _unread.pop(future, None)

    return wrapper


def install():
    """Hook into threads and futures. Python tells neither who started one, nor who read one."""
    threading.excepthook = lambda failure: fail(failure.exc_value)
    threading.Thread.start = _inheriting(threading.Thread.start)
    Future.set_exception = _noting(Future.set_exception)
    Future.result = _reading(Future.result)
    Future.exception = _reading(Future.exception)
    atexit.register(_exit_if_failed)
