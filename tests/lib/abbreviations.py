"""Names the abbreviations of a release's options that a program reads differently.

    abbreviations.py PROGRAM FLAGS      FLAGS has command lines with all of those options
"""

import pathlib
import re
import subprocess
import sys


def output(*words):
    return subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout


def released_options(path):
    """Return for each command whether each of its options takes a value."""
    commands = {}
    for line in pathlib.Path(path).read_text().splitlines():
        command = tuple(line.partition("-")[0].split())
        options = commands.setdefault(command, {"--help": False})
        options.update(re.findall(r"(--[\w-]+)( [^-])?", line if command else "--version " + line))
    return commands


def endangered(before, now):
    """Yield each abbreviation that began one option and now begins several, with that option."""
    for option in before:
        for start in (option[:length] for length in range(3, len(option))):
            old, new = (sum(name.startswith(start) for name in names) for names in (before, now))
            if old == 1 and new > 1:
                yield start, option


def main(program, path):
    tried = 0
    for command, before in released_options(path).items():
        now = re.findall(r"^ {2,6}(?:-\w, )?(--[\w-]+)", output(program, *command, "--help"), re.M)
        for start, option in endangered(before, now):
            tried += 1
            # A missing or surplus value makes the program name the option, and stop.
            said = output(program, *command, "--help", start if before[option] else start + "=")
            if not said.startswith(f"lilyq: '{option}' "):
                print(*command, start, "was", option)
    print(tried, "tried")


if __name__ == "__main__":
    main(*sys.argv[1:])
