"""Plays the scenarios of advice.py, sync.py, routes.py and subscribers.py side by side. Prints TAP.

Start this program through definitions.t.
"""

import collections
import functools
import os
import sys
from concurrent.futures import ThreadPoolExecutor, as_completed

from harness import broker, marks, tap
from harness.seeded import counts, parse_arguments, report, seed_range, summarize

import advice
import risks
import routes
import services
import subscribers
import sync

# The class of a scenario, what plays it, and the default seeds.
ADVICE = risks.Scenario, functools.partial(advice.judge, operator_class=advice.Operator), "1-9 11"
SYNC = sync.Scenario, functools.partial(advice.judge, operator_class=sync.Operator), "10 21 27"
SERVICES = services.Scenario, routes.judge, "5 10 14 18 19"
SUBSCRIBERS = (subscribers.Scenario,
               functools.partial(routes.judge, deployment_class=subscribers.Deployment),
               "1 4 6 11 16")
WAYS = {"advice": [ADVICE], "sync": [SYNC], "routes": [SERVICES, SUBSCRIBERS],
        "services": [SERVICES], "subscribers": [SUBSCRIBERS]}


def main():
    options = parse_arguments(jobs=13)
    plays = [(judge, scenario_class(seed, broker.version()))
             for way in os.environ.get("WAYS", "advice sync routes").split()
             for scenario_class, judge, defaults in WAYS[way]
             for seeds in options.seeds or map(seed_range, defaults.split()) for seed in seeds]
    if options.list:
        print(*(scenario for _, scenario in plays), sep="\n")
        return 0
    tap.plan(len(plays))
    marks.calibrate()
    verdicts, by_risk = [], collections.defaultdict(collections.Counter)
    with ThreadPoolExecutor(options.jobs) as pool:
        for future in as_completed([pool.submit(*each) for each in plays]):
            verdicts.append(verdict := future.result())
            by_risk[verdict.scenario.risk][verdict.outcome] += 1
            report(verdict, options.verbose)
    for risk, outcomes in sorted(by_risk.items()):
        tap.comment(f"{risk}: {counts(outcomes)}")
    summarize(verdicts, outcomes=())
    routes.summarize([each for each in verdicts if isinstance(each, routes.Verdict)])
    return int(any(verdict.problems for verdict in verdicts))


if __name__ == "__main__":
    sys.exit(main())
