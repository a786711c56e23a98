"""Gives each input of lilyq through each kind of stream, and compares with a regular file."""

import json
import os
import re
import select
import shutil
import socket
import ssl
import subprocess
import threading
from contextlib import suppress
from pathlib import Path

from harness import broker, tap

TLS = "--url {amqps} --management-url {https}"
CA = "--tls-ca-cert-file ca.pem"
CERT = "--tls-cert-file client.pem"
KEY = "--tls-key-file client.key"

# The file, the exit status, and the command line, in which FILE stands for the file. A row
# with "key = VALUE" gets that line in [broker].
ROWS = [
    ("lilyq.ini", 0, "plan --fail-on never FILE"),
    ("entries.json", 0, "plan --fail-on never FILE"),
    ("exported.json", 0, "plan --fail-on never -o tree FILE"),
    ("lilyq.ini", 0, "apply FILE"),
    ("plan.json", 0, "apply FILE lilyq.ini"),
    ("plan.json", 4, "apply FILE other.ini"),
    ("other.ini", 3, "diff --against FILE"),
    ("plan.json", 0, "diff --against FILE"),
    ("empty", 3, "diff --against FILE"),
    ("other.ini", 0, "sync --yes --against FILE"),
    ("exported.json", 0, "diff --definitions FILE"),
    ("exported.json", 0, "import --definitions FILE"),
    ("steps.json", 3, "sync --dry-run --steps FILE other.ini"),
    ("password", 0, "sync --yes --url {amqp} --management-url {http} --password-file FILE"),
    ("empty", 2, "apply --url {amqp} --password-file FILE"),
    ("password", 0, "apply", "url = {amqp}\npassword_file = FILE"),
    ("vhost", 0, "apply --ignore LQ001 exported.json", "url = {url}\nvhost = ${{file:FILE}}"),
    ("ca.pem", 0, f"sync --yes {TLS} --tls-ca-cert-file FILE {CERT} {KEY}"),
    ("client.pem", 0, f"apply {TLS} {CA} --tls-cert-file FILE {KEY}"),
    ("client.key", 0, f"apply {TLS} {CA} {CERT} --tls-key-file FILE"),
    ("both.pem", 0, f"apply {TLS} {CA} --tls-cert-file FILE"),
    ("empty", 2, "apply --url {amqps} --tls-ca-cert-file FILE"),
    ("empty", 2, f"dlq list {TLS} --tls-ca-cert-file FILE"),
    ("client.pem", 1, "apply --url {amqps} --tls-ca-cert-file FILE"),
    ("client.pem", 1, f"export {TLS} --tls-ca-cert-file FILE {CERT} {KEY}"),
    ("ca.pem", 0, "dlq show q", "url = {amqps}?cacertfile=FILE"),
    ("selection.json", 0, "dlq discard q --selection FILE --journal selected.jsonl"),
    ("lilyq-audit.jsonl", 0, "dlq verify FILE"),
    ("export.jsonl", 0, "dlq restore --expect 2 FILE"),
    ("discard.jsonl", 0, "dlq restore --expect 2 FILE"),
]

# lilyq writes to these files too, or reads them anew for each call.
REFUSED = [
    ("discard.jsonl", "dlq discard q --resume FILE"),
    ("replay.jsonl", "dlq restore --expect 2 FILE"),
    ("lilyq.ini", "mcp FILE"),
]

OUTPUTS = {"--audit", "--journal", "--output-file", "--save-selection", "--state-dir"}

STREAMS = [("pipe", "-"), ("socket", "-"), ("socket", "/dev/stdin"), ("pipe", "/dev/fd/{}"),
           ("non-blocking socket", "/dev/fd/{}"), ("FIFO", "fifo")]


def in_background(function, *arguments):
    """Run it in a thread, which ends quietly if its peer has gone."""
    def run():
        with suppress(OSError):
            function(*arguments)
    threading.Thread(target=run, daemon=True).start()


def serve_https():
    """Put TLS with client certificates in front of the management API; return the port."""
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile="ca.pem")
    context.load_cert_chain("server.pem", "server.key")
    context.verify_mode = ssl.CERT_REQUIRED
    server = socket.create_server((broker.HOST, 0))

    def relay(plain):
        with (context.wrap_socket(plain, server_side=True) as client,
              socket.create_connection((broker.HOST, broker.setting("API_PORT"))) as api):
            while True:
                source = select.select([client, api], [], [])[0][0]
                if not (data := source.recv(1 << 16)):
                    return
                (api if source is client else client).sendall(data)

    def accept():
        while True:
            in_background(relay, server.accept()[0])

    in_background(accept)
    return server.getsockname()[1]


def lilyq(line, urls, name="", keys=None, **streams):
    """Run a command line with `name` for FILE."""
    words = line.format(**urls).replace("FILE", name).split()
    variables = {"LILYQ_URL": urls["url"], "LILYQ_MANAGEMENT_URL": urls["http"]}
    if keys:
        Path("broker.ini").write_text("[broker]\n" + keys.format(**urls).replace("FILE", name))
        words += ["broker.ini"] + ["lilyq.ini"] * (".json" not in line)
        variables = {}
    return subprocess.run([os.environ["LILYQ"], *words], env={**os.environ, **variables},
                          capture_output=True, text=True, timeout=broker.PATIENCE, check=False,
                          **{"stdin": subprocess.DEVNULL, **streams})


def write_once(target, file):
    with open(target, "wb") as stream:
        stream.write(Path(file).read_bytes())


def through(stream, file, line, urls, keys=None):
    """Run a command line with the file in a stream; return the result and the stream's name."""
    kind, name = stream
    if kind == "FIFO":
        Path(name).unlink(missing_ok=True)
        os.mkfifo(name)
        in_background(write_once, name, file)
        return lilyq(line, urls, name, keys), name
    reader, writer = os.pipe() if kind == "pipe" else (end.detach() for end in socket.socketpair())
    os.set_blocking(reader, "non-blocking" not in kind)
    # a late writer lets the reader find the socket empty; the result must not depend on that
    delay = 0.1 if "non-blocking" in kind else 0
    threading.Timer(delay, in_background, (write_once, writer, file)).start()
    given = {"pass_fds": [reader]} if "{}" in name else {"stdin": reader}
    result = lilyq(line, urls, name.format(reader), keys, **given)
    os.close(reader)
    return result, name.format(reader)


def outcome(result, name):
    """The status and the output, without the name of the input."""
    names = "<stdin>|/dev/stdin" if name == "-" else re.escape(name)
    return result.returncode, re.sub(names, "FILE", result.stdout).split()


def write_inputs(vhost, urls):
    both = Path("client.pem").read_text() + Path("client.key").read_text()
    for name, text in {"empty": "", "password": broker.setting("PASSWORD"), "vhost": vhost.name,
                       "both.pem": both}.items():
        Path(name).write_text(text)
    retention = {f"{queue}_max_{unit}": 7 for queue in ("main", "retry_bucket", "dead_letter")
                 for unit in ("messages", "bytes")}
    Path("entries.json").write_text(json.dumps({"queues": [
        {"name": "j", "exchange_name": "e", "routing_key": "k", "retention": retention}]}))
    lilyq("apply", urls)
    for name, line in {"plan.json": "plan", "exported.json": "plan -o definitions",
                       "steps.json": "sync --dry-run -o json other.ini"}.items():
        Path(name).write_text(lilyq(line, urls).stdout)
    for lines in (["export q --output-file export.jsonl",
                   "discard q --expect 2 --journal discard.jsonl"],
                  ["replay q --expect 2 --allow-no-consumer --allow-refused"
                   " --journal replay.jsonl"],
                  ["discard q --dry-run --save-selection selection.json",
                   "discard q --selection selection.json --journal selected.jsonl"]):
        for body in (b"one", b"two"):
            vhost.channel.basic_publish("orders", "q", body)
            vhost.channel.basic_reject(vhost.channel.basic_get("q")[0].delivery_tag, requeue=False)
        broker.wait_until(lambda: vhost.ready("q.dlq.v2") == 2, "the messages are dead-lettered")
        for line in lines:
            if (result := lilyq("dlq " + line, urls)).returncode not in (0, 3):
                raise broker.SetupError(result.stderr)


def check(passed, name, details):
    tap.result(passed, name, "" if passed else details)


def check_table(urls):
    """Every option for which the shell completes a file has a row, unless it names an output."""
    script = lilyq("completion fish", urls).stdout
    options = {"--" + name for name in re.findall(r" -l (\S+)[^'\n]* -r?F", script)}
    rows = {name for row in ROWS + REFUSED for name in re.findall(r"(--\S+) FILE", str(row))}
    tap.equal(sorted(options - OUTPUTS), sorted(rows), "each option that reads a file has a row")


def main(vhost):
    os.environ.pop("LILYQ_PASSWORD", None)
    shutil.copytree(broker.setting("CERTS"), ".", dirs_exist_ok=True)
    user, host = broker.setting("USER"), broker.HOST
    login = f"{user}:{broker.setting('PASSWORD')}"
    urls = {"amqp": f"amqp://{user}@{host}:{broker.setting('PORT')}/{vhost.name}",
            "url": f"amqp://{login}@{host}:{broker.setting('PORT')}/{vhost.name}",
            "amqps": f"amqps://{login}@{host}:{broker.setting('TLS_PORT')}/{vhost.name}",
            "http": f"http://{host}:{broker.setting('API_PORT')}",
            "https": f"https://{host}:{serve_https()}"}
    check_table(urls)
    write_inputs(vhost, urls)
    for file, status, line, *keys in ROWS:
        _, output = outcome(plain := lilyq(line, urls, file, *keys), file)
        check(plain.returncode == status, f"{line}: {file}", plain.stderr)
        for stream in STREAMS:
            if not keys or stream[1] != "-":
                result, name = through(stream, file, line, urls, *keys)
                check(outcome(result, name) == (status, output),
                      f"{line}: {file} in a {stream[0]} as {stream[1]}",
                      result.stdout + result.stderr)
    tap.equal(vhost.ready("q.dlq.v2"), 4 * (1 + len(STREAMS)),
              "each restore has returned its messages")
    for file, line in REFUSED:
        for stream in STREAMS:
            result, _ = through(stream, file, line, urls)
            check(result.returncode == 2 and "must be a regular file" in result.stderr,
                  f"{line}: {file} in a {stream[0]} as {stream[1]} is refused", result.stderr)
    result, _ = through(("pipe", "-"), "selection.json", "dlq discard q --selection FILE", urls)
    check(result.returncode == 2 and "needs '--journal'" in result.stderr,
          "a piped selection must name its journal, or it could act twice", result.stderr)


if __name__ == "__main__":
    with broker.Vhost("pipes") as made:
        main(made)
    tap.done()
