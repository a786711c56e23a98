"""Compares table.py with the rows of keys.def, which the argument names."""

import pathlib
import re
import sys

from harness import tap
from table import CONSUMER_KEYS, EDITS, WITHOUT_EDIT


def main():
    rows = re.split(r"^(?:BROKER|QUEUE)_KEY\(", pathlib.Path(sys.argv[1]).read_text(),
                    flags=re.M)[1:]
    rows = {row.split(",")[1].strip().strip('"'): row for row in rows}
    edited = {edit.key for edit in EDITS if edit.key}
    for key in rows:
        tap.result((key in edited) != (key in WITHOUT_EDIT),
                   f"{key} has either an edit or a reason")
    tap.equal((edited | set(WITHOUT_EDIT)) - set(rows), set(), "the table has no other key")
    tap.equal({key for key, row in rows.items() if ".runtime_only = true" in row},
              set(CONSUMER_KEYS), "the keys of consumers are those that keys.def marks")
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
