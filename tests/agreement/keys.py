"""Compares table.py with the rows of keys.def, which the argument names."""

import pathlib
import re
import sys

from harness import tap
from table import CONSUMER_KEYS, EDITS, WITHOUT_EDIT


def name_of(row):
    """Return the key of a row. That of a ROUTE_KEY has its section, as in "exchange:type"."""
    fields = [field.strip().strip('"') for field in row.split(",")]
    section = re.fullmatch(r"LQ_SECTION_(\w+)", fields[0])
    return f"{section[1].lower()}:{fields[2]}" if section else fields[1]


def main():
    rows = re.split(r"^[A-Z]+_KEY\(", pathlib.Path(sys.argv[1]).read_text(), flags=re.M)[1:]
    rows = {name_of(row): row for row in rows}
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
