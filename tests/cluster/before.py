"""A relay that lets a test act just before a request of lilyq reaches the broker."""

from harness import broker, relay


class Before(relay.Link):
    """Takes the next of some actions before it forwards a request."""

    def __init__(self, request, actions):
        self.request = request
        self.actions = actions

    def forward(self, side, data):
        if side == relay.CLIENT and self.actions and self.request in data:
            self.actions.pop(0)()
        super().forward(side, data)


def before(request, *actions, node=1):
    """Return a relay to a node that takes one action each time that it sees the request."""
    return relay.Relay(broker.setting("PORT", node), Before, request, list(actions))
