"""Cases of answers.t. Arguments select cases by name."""

import sys

from mcp_client import Server
from shop import API, run_cases


def refuses_a_work_queue(shop):
    shop.put(2, "billing")
    with Server(shop) as server:
        for verb in "list", "retry", "discard":
            result = server.call(verb, "its dead letters are in queue 'dead'", queue="billing")
            assert "handle" not in result
        server.call("inspect", "is a work queue", queue="billing", messageId="1")
    assert [method.redelivered for method, _, _ in shop.take("billing")] == [False, False]


CASES = [refuses_a_work_queue]

if __name__ == "__main__":
    raise SystemExit(run_cases(dict.fromkeys(CASES, API), sys.argv[1:]))
