#!/bin/bash
#
# A node stops in the middle of a migration: the slow cases of members.py.

exec "${BASH_SOURCE[0]%/*}/members.t" --slow
