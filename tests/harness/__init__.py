"""The Python modules that the tests of several folders share.

A Python file of the tests imports only from its own folder and from this package, which
tests/lib/tap.sh puts on the path. tests/build/harness.t checks that.

For every test:

    tap            prints the results
    broker         the test broker: its settings, api(), virtual hosts, and waiting
    program        runs lilyq in a virtual host
    threads        lets an exception in any thread fail its test

For lists of cases:

    fixture        a virtual host with a plan and numbered messages, and run_cases() for it
    migrations     builds definitions files, and runs or interrupts `migrate` on them
    shop           a topology without an entry file for `dlq`, and run_cases() for it
    worker         a consumer in a thread of the test
    mcp_client     a client of `lilyq mcp` for a shop
    workloads      runs for any number of queues, which tests count and benchmarks time

For scenarios that a seed draws:

    seeded         their command line, verdicts and summary
    plans          entries, and the ways in which they change
    edits          definitions files with routes, and edits of them
    topologies     definitions files of any shape, and single changes to them
    records        virtual hosts, users, permissions and parameters
    messages       publishes numbered messages, and records which ones were confirmed

For --live:

    live_apps      consumers and publishers that keep running
    live_hold      observes --hold-publishers, and raises and clears alarms
    live_scenario  draws the queues, the consumers and the fault

Between lilyq and the broker:

    relay          a TCP relay that injects faults; shell scripts run it as a program
    frames         splits a stream into AMQP frames
    election       gives the outdated count of a quorum queue without a leader
    lockstep       counts round trips
    marks          counts the messages that a dry run or a preview marks as redelivered
    writes         lists the write requests

For a cluster:

    nodes          runs commands on a node, and makes a node lag or cuts it off
    balancer       a load balancer in front of the nodes
"""

from harness import threads

threads.install()
