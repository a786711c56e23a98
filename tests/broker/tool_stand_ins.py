"""Stand-ins for `terraform` and `kubectl`: tool_stand_ins.py TOOL ARGUMENT...

Terraform's provider cyrilgdn/rabbitmq has no package, and RabbitMQ's messaging topology operator
needs a Kubernetes cluster. So this program sends the test broker the requests that their source
code sends. It knows only the commands of the manual, and keeps its resources in ./state.json.
Unlike the operator, it has finished its work when it exits.
"""

import contextlib
import json
import os
import pathlib
import subprocess
import sys

from harness import broker

LIB = pathlib.Path(__file__).parents[1] / "lib"
STATE = pathlib.Path("state.json")


def jq(text, *arguments):
    """Return the JSON that jq prints for a text."""
    return json.loads(subprocess.check_output(["jq", *arguments], input=text, text=True))


def objects_of(form, documents):
    """Return the API's path and body for each of lilyq's outputs, which has one resource."""
    program = (LIB / f"{form}.jq").read_text()
    found = jq(json.dumps(documents), f"map({program} | to_entries[] | [.key] + (.value[] | [.]))")
    return [[f"{kind}/{body['vhost']}/"
             + (body.get("name") or f"e/{body['source']}/q/{body['destination']}"), body]
            for kind, body in found]


def declare(path, body):
    """Both tools accept an equal object, and overwrite a policy."""
    broker.api("POST" if path.startswith("bindings/") else "PUT", path, body)


@contextlib.contextmanager
def ignoring_missing():
    """Go on if a request names an object that does not exist."""
    try:
        yield
    except broker.ApiError as error:
        if ": 404 " not in str(error):
            raise


def delete(path, body):
    """Neither tool checks what else goes with an object, or minds if it is gone."""
    with ignoring_missing():
        broker.api("DELETE", f"{path}/{body['routing_key']}" if "routing_key" in body else path)


def terraform(state, *arguments):
    """Run `state rm ADDRESS...`, `plan -out=FILE`, `show -json FILE` or `apply`."""
    if arguments[:2] == ("state", "rm"):
        if not [state.pop(address) for address in arguments[2:] if address in state]:
            sys.exit("no matching objects")
        return
    if arguments[:2] == ("show", "-json"):
        print(pathlib.Path(arguments[2]).read_text(encoding="utf-8"))
        return
    resources = [resource for file in sorted(pathlib.Path().glob("*.tf.json"))
                 for resource in json.loads(file.read_text(encoding="utf-8"))["resource"]]
    addresses = [f"{kind}.{name}" for each in resources for kind in each for name in each[kind]]
    objects = objects_of("terraform", [{"resource": [each]} for each in resources])
    wanted = dict(zip(addresses, objects))
    changed = [address for address in state if state[address] != wanted.get(address)]
    if any(address.startswith("rabbitmq_queue.") for address in wanted.keys() & changed):
        sys.exit("prevent_destroy forbids replacing a queue")
    deleted = [address for address in changed
               if not (address in wanted and address.startswith("rabbitmq_policy."))]
    if arguments[0] == "plan":
        changes = [{"type": address.partition(".")[0], "change": {"actions": [action]}}
                   for action, group in (("delete", deleted), ("create", wanted.keys() - state))
                   for address in group]
        variables = {"password": {"value": os.environ.get("TF_VAR_password")}}
        pathlib.Path(arguments[1].removeprefix("-out=")).write_text(
            json.dumps({"variables": variables, "resource_changes": changes}), encoding="utf-8")
        return
    assert arguments == ("apply",), arguments
    for address in deleted:
        delete(*state.pop(address))
    for address, target in wanted.items():
        if state.get(address) != target:
            declare(*target)
            state[address] = target


def finalize(resource):
    """Do what the operator does before it lets a resource go."""
    spec, (path, body) = resource["spec"], resource["object"]
    if spec.get("deletionPolicy") == "retain":
        return
    if spec.get("type") == "quorum":
        # A missing queue fails this request, and so the resource stays.
        if broker.api("GET", path).get("messages"):
            sys.exit(f"{path} has messages")
    elif spec.get("deleteIfEmpty"):
        path += "?if-empty=true"
    delete(path, body)


def kubectl(state, verb, *arguments):
    """Run `apply`, `get`, `wait` or `delete` with `-f FILE`, or `rollout restart`."""
    if (verb, *arguments) == ("rollout", "restart"):
        for resource in state.values():
            with ignoring_missing():  # the queue of a former binding may be gone
                declare(*resource["object"])
        return
    assert verb in ("apply", "get", "wait", "delete"), verb
    text = "".join(
        sys.stdin.read() if file == "-" else pathlib.Path(file).read_text(encoding="utf-8")
        for option, file in zip(arguments, arguments[1:]) if option == "-f")
    items = jq(text, "--slurp", "map((.items // [.])[])")
    names = [f"{item['kind']}/{item['metadata']['name']}" for item in items]
    if verb != "apply" and "--ignore-not-found" not in arguments and names - state.keys():
        sys.exit(f"not found: {names - state.keys()}")
    if verb in ("get", "wait"):
        return
    if verb == "delete":
        for name in filter(state.get, names):
            finalize(state[name])
            del state[name]
        return
    objects = objects_of("kubernetes", [{"items": [item]} for item in items])
    for name, item, target in zip(names, items, objects):
        resource = {"spec": item["spec"], "object": target}
        if item["kind"] != "Policy" and state.get(name, resource)["object"] != target:
            sys.exit(f"{name} cannot be updated")
        if state.get(name) != resource:
            declare(*target)
            state[name] = resource


def main(tool, *arguments):
    state = json.loads(STATE.read_text(encoding="utf-8")) if STATE.exists() else {}
    try:
        {"terraform": terraform, "kubectl": kubectl}[tool](state, *arguments)
    finally:
        STATE.write_text(json.dumps(state), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
