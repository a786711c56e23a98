"""A relay to the management API that lacks the check which shows a single node.

    hide_check.py PORT
"""

import signal
import sys

from harness import relay


class HiddenCheck(relay.Link):
    def forward(self, side, data):
        super().forward(side, data.replace(b"/node-is-quorum-critical", b"/no-such-check"))


print(relay.Relay(sys.argv[1], HiddenCheck).port, flush=True)
signal.pause()
