#!/bin/bash
#
# A migration's node loses its peers: the slow cases of balanced.py.

exec "${BASH_SOURCE[0]%/*}/balancer.t" --slow
