"""Prints TAP, as tests/lib/tap.sh does for shell scripts.

A program calls `plan` if it knows the number of its tests, then `result` for each test from one
thread, and exits with what `done` returns. Any thread may call `comment`.
"""

_results = []
_plans = []


def _print(lines):
    # One write, so that the lines of two threads do not mix.
    print("".join(f"{line}\n" for line in lines), end="", flush=True)


def plan(count):
    """Announce the number of tests."""
    _plans.append(count)
    _print([f"1..{count}"])


def result(passed, name, details=""):
    """Report the next test, with a comment if there are details."""
    _results.append(bool(passed))
    name = str(name).replace("\n", " ").replace("#", r"\#")
    _print([f"{'ok' if passed else 'not ok'} {len(_results)} - {name}"])
    comment(details)


def equal(got, expected, name):
    """Report the next test, which passes if two values are equal."""
    passed = got == expected
    result(passed, name, "" if passed else f"got      {got!a}\nexpected {expected!a}")


def comment(text):
    """Print each line of a text as a comment."""
    _print(f"# {line}" for line in str(text).splitlines())


def bail_out(reason):
    """Report that the tests cannot run."""
    _print([f"Bail out! {reason}"])


def done():
    """Print the plan unless it was announced, and return the exit status."""
    if not _plans:
        plan(len(_results))
    return int(not all(_results))
