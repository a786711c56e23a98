"""Writes lily.toml, and runs the Lily programs of src/ and lilyq on it.

Lily always runs in production mode, which is its strictest. A job is a message whose fields say
how the consumer fails on it; see src/consumer.rs, which also names the queues that it can consume.
"""

import contextlib
import functools
import itertools
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading

import pika

from harness import broker, fixture, program

CREATED, PAID, PLACED = "orders.created", "orders.paid", "orders.placed"
BOUNDS_REASON = "every test has bounds"
HEADER = f"[[rabbitmq.topology.queues]] # lilyq:ignore LQ001 {BOUNDS_REASON}\n"
# The longest that Lily allows. A busy machine exceeds the defaults of 10 seconds.
TIMEOUTS = {"connection_timeout_secs": 120, "confirm_timeout_secs": 300}


class Verbatim(str):
    """A value that goes into the file as it is, without quotes."""


def entry(name=CREATED, **keys):
    """Return an entry. The six bounds of `retention` are given like its other keys."""
    retention = {}
    for role in ("main", "retry_bucket", "dead_letter"):
        for bound, default in ((f"{role}_max_messages", 10000), (f"{role}_max_bytes", 1 << 28)):
            retention[bound] = keys.pop(bound, default)
    return {"name": name, "exchange_name": "orders", "routing_key": name, "retention": retention,
            "settlement_timeout_millis": 60000, **keys}


def external(managed):
    """Return an entry with the same topology, of which Lily declares nothing."""
    return {"dead_letter_exchange": f"{managed['exchange_name']}.dlx.v2",
            "dead_letter_routing_key": managed["name"],
            **managed, "topology_ownership": "external"}


def toml_keys(keys, prefix=""):
    """Return the lines of a table, with dotted keys for the tables in it."""
    text = ""
    for key, value in keys.items():
        if isinstance(value, dict):
            text += toml_keys(value, f"{prefix}{key}.")
        elif isinstance(value, Verbatim):
            text += f"{prefix}{key} = {value}\n"
        else:
            text += f"{prefix}{key} = {json.dumps(value, ensure_ascii=False)}\n"
    return text


def toml_entries(entries):
    return "".join(HEADER + toml_keys(each) for each in entries)


def _command(name, *arguments):
    return [f"{os.environ['SERVICE_PROGRAMS']}/lily-{name}", *arguments]


def _environment(file):
    return {"LILY_CONFIG_PATH": str(file), "LILY_CONFIG_MODE": "production"}


class Project:
    """A directory with a lily.toml, and perhaps a lilyq.ini. It needs no broker."""

    def __init__(self, directory):
        self.directory = pathlib.Path(directory)
        self.toml = self.directory / "lily.toml"
        self.ini = self.directory / "lilyq.ini"
        self.environment = dict(os.environ)  # of lilyq
        self.runs = []  # of lilyq, as program.Result

    def configure(self, *lines):
        """Add lines to [broker] of lilyq.ini."""
        text = self.ini.read_text() if self.ini.exists() else "[broker]\n"
        self.ini.write_text(text + "".join(f"{line}\n" for line in lines))

    def lilyq(self, *arguments, status=program.DONE):
        """Run lilyq, and check its exit status unless that is None."""
        run = self._run([os.environ["LILYQ"], *arguments], self.environment)
        result = program.Result(arguments, run.returncode, run.stdout, run.stderr)
        self.runs.append(result)
        assert status in (None, result.status), f"{result}\n{result.stdout}"
        return result

    def client(self, *arguments, lines=()):
        """Run lily-client with these values as JSON lines, and return the CompletedProcess."""
        return self._run(_command("client", *arguments), _environment(self.toml),
                         "".join(f"{json.dumps(line)}\n" for line in lines))

    def _run(self, command, environment, text=""):
        return subprocess.run(command, cwd=self.directory, env=environment, input=text,
                              capture_output=True, encoding="utf-8", timeout=2 * broker.PATIENCE)


class Replica:
    """A running Lily program, with its own copy of the service's present lily.toml."""

    def __init__(self, service, *command, stdout=None):
        self.directory = pathlib.Path(tempfile.mkdtemp(dir=service.scratch))
        file = self.directory / "lily.toml"
        file.write_bytes(service.toml.read_bytes())
        with open(self.directory / "out", "wb") as out, open(self.directory / "err", "wb") as err:
            self.process = broker.Process(
                _command(*command), cwd=self.directory, encoding="utf-8",
                env={**_environment(file), "MENDED": str(service.mended)},
                stdin=subprocess.PIPE, stdout=stdout or out, stderr=err)
        self.stopped = False

    def __str__(self):
        errors = (self.directory / "err").read_text()
        return f"{' '.join(self.process.args)} -> {self.process.returncode}\n{errors[-2000:]}"

    def check(self):
        """Fail if the program has ended by itself."""
        assert self.stopped or self.process.poll() is None, str(self)

    def kill(self):
        self.stopped = True
        self.process.kill()
        self.process.wait()


class Consumer(Replica):
    """Consumes the queue of each entry."""

    def __init__(self, service):
        super().__init__(service, "consumer")
        self.queues = [each["name"] for each in service.entries]

    def attempts(self):
        complete_lines = (self.directory / "out").read_text().split("\n")[:-1]
        return [json.loads(line) for line in complete_lines if line.startswith("{")]

    def stop(self):
        self.check()
        self.stopped = True
        self.process.terminate()
        assert self.process.wait() == 0, str(self)


class Publisher(Replica):
    """Publishes jobs with the exchange and routing key of an entry."""

    def __init__(self, service, target):
        super().__init__(service, "client", "publish", target["exchange_name"],
                         target["routing_key"], stdout=subprocess.PIPE)
        self.target = target
        self.confirmed = []  # numbers
        self.errors = []
        self._numbers = service.numbers
        self._lock = threading.Lock()
        self._stopping = threading.Event()
        self._traffic = threading.Thread(target=self._publish_until_stopped, daemon=True)

    def publish(self, **job):
        """Publish a job, wait for the broker's answer, and return the job's number."""
        with self._lock:
            number = next(self._numbers)
            print(json.dumps({"n": number, **job}), file=self.process.stdin, flush=True)
            answer = self.process.stdout.readline()
        error = json.loads(answer)["error"] if answer else str(self)
        if error:
            self.errors.append(error)
        else:
            self.confirmed.append(number)
        return number

    def start_traffic(self):
        """Keep publishing jobs that need from none to all of the entry's retries."""
        self._traffic.start()

    def _publish_until_stopped(self):
        failures = itertools.cycle(range(self.target.get("retry_attempts", 0) + 1))
        with contextlib.suppress(BrokenPipeError):
            while not self._stopping.wait(0.2):
                self.publish(failures=next(failures), work_ms=20)

    def check(self):
        super().check()
        assert not self.errors, f"{len(self.errors)} publishes failed: {self.errors[0]}"

    def stop(self):
        self._stopping.set()
        if self._traffic.is_alive():
            self._traffic.join()
        self.check()
        self.stopped = True
        self.process.stdin.close()
        assert self.process.wait() == 0, str(self)


def running(replicas):
    return [each for each in replicas if not each.stopped]


class Service(Project):
    """A project with a virtual host. lilyq takes the broker and the login from lily.toml."""

    def __init__(self, vhost, directory, scratch):
        super().__init__(directory)
        self.environment["LILYQ_MANAGEMENT_URL"] = (
            f"http://{broker.HOST}:{broker.setting('API_PORT')}")
        self.vhost = vhost
        self.scratch = scratch
        self.mended = pathlib.Path(scratch, "mended")  # while it exists, every job succeeds
        self.entries = ()
        self.users = dict.fromkeys(("consumer", "publisher"), broker.setting("USER"))
        self.numbers = itertools.count(1)
        self.consumers, self.publishers = [], []  # also those that were stopped

    def write(self, *entries):
        """Write lily.toml. Programs that are running keep the former file."""
        self.entries = entries
        connection = {"password": broker.setting("PASSWORD"), "hostname": broker.HOST,
                      "port": int(broker.setting("PORT")), "vhost": self.vhost.name,
                      "use_tls": False, **TIMEOUTS}
        consumer = toml_keys({"username": self.users["consumer"], **connection})
        publisher = toml_keys({"username": self.users["publisher"], **connection, "mode": "single"})
        self.toml.write_text(
            f"[rabbitmq.consumer]\n{consumer}[queue_client]\n{publisher}{toml_entries(entries)}",
            encoding="utf-8")

    def permissions(self, role):
        printed, = json.loads(self.lilyq("permissions", "--role", role).stdout)["permissions"]
        return {kind: printed[kind] for kind in ("configure", "write", "read")}

    def restrict(self, role, tags=""):
        """Give a role a user with only the permissions that lilyq prints for it.

        The consumer and the publisher get that user in lily.toml. lilyq plays every other role.
        """
        user, password = f"{self.vhost.name}-{role}", broker.setting("PASSWORD")
        self.vhost.put_user(user, password, tags)
        broker.api("PUT", f"permissions/{self.vhost.name}/{user}", self.permissions(role))
        if role in self.users:
            self.users[role] = user
            self.write(*self.entries)
            return
        self.environment.update(
            LILYQ_URL=f"amqp://{user}@{broker.HOST}:{broker.setting('PORT')}/{self.vhost.name}",
            LILYQ_PASSWORD=password)

    def start_consumers(self, count=1):
        self.consumers += [Consumer(self) for _ in range(count)]
        self.await_subscriptions()

    def start_publisher(self, target=None):
        """Return a new publisher for an entry, by default the first."""
        self.publishers.append(Publisher(self, target or self.entries[0]))
        return self.publishers[-1]

    def stop(self, replicas):
        for each in running(replicas):
            each.stop()
        self.await_subscriptions()

    def attempts(self, number=None):
        """Return what the consumers printed for one job, or for all, in the order of time."""
        return sorted((attempt for each in self.consumers for attempt in each.attempts()
                       if number in (None, attempt["n"])), key=lambda attempt: attempt["at"])

    def done(self):
        """Return the number of a job for each of its successes."""
        return [each["n"] for each in self.attempts() if each["outcome"] == "done"]

    def wait_until(self, condition, what):
        """Wait, but fail as soon as a program ends by itself or a publish fails."""
        def holds():
            for each in self.consumers + self.publishers:
                each.check()
            return condition()

        broker.wait_until(holds, what)

    def await_done(self, numbers):
        """Wait until each of these jobs has succeeded."""
        missing = set(numbers)

        def none_missing():
            missing.difference_update(self.done())
            return not missing

        try:
            self.wait_until(none_missing, "the jobs are done")
        except broker.SetupError:
            raise AssertionError(
                f"jobs {sorted(missing)} are not done: {self.vhost.statistics()}") from None

    def await_subscriptions(self):
        """Wait until exactly the running consumers have subscribed to their queues."""
        for queue in {queue for each in self.consumers for queue in each.queues}:
            count = sum(queue in each.queues for each in running(self.consumers))
            self.wait_until(lambda: self._subscriptions(queue) == count,
                            f"{queue} has {count} consumers")

    def _subscriptions(self, queue):
        channel = self.vhost.connect()
        try:
            return channel.queue_declare(queue, passive=True).method.consumer_count
        except pika.exceptions.ChannelClosedByBroker:
            return 0
        finally:
            broker.disconnect(channel)


def _with_service(function):
    @functools.wraps(function)
    def case(test, *arguments):
        with tempfile.TemporaryDirectory() as scratch:
            service = Service(test.vhost, test.lilyq.directory, scratch)
            try:
                function(service, *arguments)
                service.stop(service.publishers + service.consumers)
            except Exception as error:
                error.add_note("\n".join(["The last runs:", *map(str, service.runs[-2:])]))
                raise
            finally:
                for each in service.publishers + service.consumers:
                    each.kill()

    return case


def run_cases(cases, at_once=8):
    """Give each case a new Service, and print TAP. The command line may choose cases by name."""
    chosen = []
    for function, *arguments in cases:
        name = " ".join([function.__name__.replace("_", " "), *map(str, arguments)])
        if any(part in name for part in sys.argv[1:] or [""]):
            chosen.append((_with_service(function), *arguments))
    return fixture.run_cases(chosen, at_once)
