"""dying_threads.py PROGRAM: runs a function whose threads die, for harness.t. Needs no broker."""

import contextlib
import socket
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import pika

from harness import broker, fixture, live_hold, relay

both_run = threading.Barrier(2, timeout=broker.PATIENCE)


def die(*_):
    raise FileNotFoundError("planted")  # an OSError, as are the errors of a socket


def run_to_its_end(thread):
    thread.daemon = True
    thread.start()
    thread.join()


def await_hangup(address):
    with socket.create_connection(address, broker.PATIENCE) as client:
        with contextlib.suppress(ConnectionError):
            client.sendall(b"request")
            assert not client.recv(1)


def relay_to(target, action):
    with relay.Relay(target.getsockname()[1], relay.Watch, action) as proxy:
        await_hangup(proxy.server_address)


def a_thread_dies(_test):
    both_run.wait()
    run_to_its_end(threading.Thread(target=die))
    both_run.wait()


def a_neighbour_runs_meanwhile(_test):
    both_run.wait()
    both_run.wait()


def a_thread_of_a_thread_dies(_test):
    run_to_its_end(threading.Thread(target=run_to_its_end, args=[threading.Thread(target=die)]))


def a_timer_dies(_test):
    run_to_its_end(threading.Timer(0, die))


def nobody_reads_a_future(_test):
    with ThreadPoolExecutor() as pool:
        pool.submit(die)


def a_failed_future_is_read(_test):
    with ThreadPoolExecutor() as pool, contextlib.suppress(FileNotFoundError):
        pool.submit(die).result()


def an_action_of_a_relay_fails(_test):
    with socket.create_server((broker.HOST, 0)) as target:
        relay_to(target, die)


def a_relay_cuts_its_connection(_test):
    def cut(_data):
        target.accept()[0].close()
        raise ConnectionAbortedError

    with socket.create_server((broker.HOST, 0)) as target:
        relay_to(target, cut)


def a_relay_has_no_target(_test):
    with socket.socket() as target:
        target.bind((broker.HOST, 0))
        relay_to(target, die)


def a_hold_cannot_begin(_test):
    with live_hold.Hold(die, die) as hold:
        await_hangup(hold.server_address)


def publish_despite(test, error):
    """Let the broker confirm the first message, and answer all others with an error."""
    def answer(*_, **__):
        if publish.call_count > 1:
            raise error

    publish = test.vhost.connect().basic_publish
    publish.side_effect = answer
    with test.publishing(0, pause=0.01) as confirmed:
        assert confirmed == [0]
        broker.wait_until(lambda: publish.call_count > 1, "a second message is sent")


def a_message_is_returned_to_the_publisher(test):
    publish_despite(test, pika.exceptions.UnroutableError([]))


def a_full_queue_refuses_the_publisher(test):
    publish_despite(test, pika.exceptions.NackError([]))


def an_action_in_the_background_fails(test):
    def action():
        started.append(threading.current_thread())
        die()

    started = []
    test.once_unbound(action)
    broker.wait_until(lambda: started, "the action runs")
    started[0].join()


def outlive_the_case(error):
    """Start a thread that raises an error once the main thread has ended."""
    def wait_and_raise():
        threading.main_thread().join()
        raise error

    threading.Thread(target=wait_and_raise, daemon=False).start()


def a_thread_outlives_its_virtual_host(_test):
    outlive_the_case(broker.ApiError("404"))


def run_cases(*functions):
    with (mock.patch.object(broker, "Vhost", lambda _label: mock.MagicMock()),
          mock.patch.dict("os.environ", LILYQ="unused")):
        return fixture.run_cases([(function,) for function in functions])


def cases():
    return run_cases(
        a_thread_dies, a_neighbour_runs_meanwhile, a_thread_of_a_thread_dies, a_timer_dies,
        nobody_reads_a_future, a_failed_future_is_read, an_action_of_a_relay_fails,
        a_relay_cuts_its_connection, a_relay_has_no_target, a_hold_cannot_begin,
        a_message_is_returned_to_the_publisher, a_full_queue_refuses_the_publisher,
        an_action_in_the_background_fails, a_thread_outlives_its_virtual_host)


def thread_without_a_case():
    a_timer_dies(None)


def future_without_a_case():
    nobody_reads_a_future(None)


def thread_after_its_case():
    assert run_cases(lambda _test: outlive_the_case(FileNotFoundError("planted"))) == 0


if __name__ == "__main__":
    sys.exit(globals()[sys.argv[1]]())
