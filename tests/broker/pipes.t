#!/bin/bash
#
# A pipe, a FIFO or a socket gives what a file gives.

. "${BASH_SOURCE[0]%/*}/lib.sh"

queue q 'retry_attempts = 1' >lilyq.ini
queue q 'retry_attempts = 2' >other.ini
python_test broker/pipes.py
