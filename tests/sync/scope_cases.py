"""Where the list of an owner counts: environments, copies and deleted vhosts. Prints TAP."""

import contextlib
import functools
import hashlib

from harness import broker
from harness.fixture import fixture, run_cases

from owner_cases import (BOTH, JOBS, KINDS, LIST, add_part, deploy, lilyq, lines_of, listed,
                         offline, parts, queues, user, words)
from sync_cases import save

ACCESS = {"configure": "", "write": "", "read": ".*"}


class Team:
    """An owner with several virtual hosts and users, whose names no other case has."""

    def __init__(self, test, stack):
        self.owner = test.vhost.name
        self.list = f"lilyq.owner.{self.owner}"
        self.stack = stack
        stack.callback(self.delete_users)

    def vhost(self):
        return self.stack.enter_context(fixture())

    def user(self, name):
        return f"{self.owner}.{name}"

    def users(self):
        return {item["name"].removeprefix(self.user("")) for item in broker.api("GET", "users")
                if item["name"].startswith(self.user(""))}

    def delete_users(self):
        for name in self.users():
            broker.api("DELETE", f"users/{self.user(name)}")

    def file(self, *places, users=(), declares=()):
        """Return a whole file. A place is a topology, and its fixture or None for the URL's."""
        document = {"vhosts": [{"name": test.vhost.name} for test in declares],
                    "users": [{"name": self.user(name), "password": "a-secret", "tags": []}
                              for name in users]}
        for topology, test in places:
            for key, items in topology.items():
                document.setdefault(key, []).extend(
                    {**item, "vhost": test.vhost.name} if test else item for item in items)
        return document

    def deploy(self, test, document, *options):
        """Sync with the URL of `test`; a second sync must then leave its list as it is."""
        result = deploy(test, document, "--whole-file", *options, owner=self.owner)
        written = parts(test, self.list)
        lilyq(test, document, "sync", "--yes", "--whole-file", owner=self.owner)
        assert parts(test, self.list) == written
        return words(result.stderr)

    def state(self, test):
        return (test.vhost.topology(), parts(test, self.list),
                broker.api("GET", f"vhosts/{test.vhost.name}/permissions"))


def with_team(case):
    @functools.wraps(case)
    def run(test, *arguments):
        with contextlib.ExitStack() as stack:
            case(test, Team(test, stack), *arguments)
    return run


def remove_scope(test, name=LIST):
    """Write a list again as release 0.7.0 does."""
    lines = "".join(f"{line}\n" for line in sorted(listed(test, name)))
    test.vhost.channel.exchange_delete(name)
    add_part(test, lines, name)


def copy(definitions, target):
    broker.api("POST", f"definitions/{target.vhost.name}",
               {key: definitions[key] for key in ("exchanges", "queues", "bindings")})


@with_team
def keeps_environments_apart(live, team, vhosts, release):
    stage = team.vhost()
    declares = (live, stage) if vhosts == "declared" else ()
    full = team.file((BOTH, None), users=("app", "ops"), declares=declares)
    less = team.file((JOBS, None), users=("app",), declares=declares)
    team.deploy(live, full)
    if release == "0.7.0":
        remove_scope(live, team.list)
    broker.api("PUT", f"permissions/{live.vhost.name}/{team.user('app')}", ACCESS)
    before = team.state(live)
    team.deploy(stage, full, "--force-owner")
    assert f"of vhost '{live.vhost.name}' lists it" in team.deploy(stage, less)
    assert queues(stage) == {"jobs"}
    team.deploy(stage, team.file(users=("app",), declares=declares), "--force-owner")
    assert not queues(stage) and team.state(live) == before and team.users() == {"app", "ops"}
    team.deploy(live, less)
    assert queues(live) == {"jobs"} and team.users() == {"app"}


@with_team
def keeps_environments_apart_that_share_a_vhost(live, team, chooser):
    stage, common = team.vhost(), team.vhost()

    def file(test, topology, name):
        return team.file((BOTH, test if chooser == "file" else None), (topology, common),
                         users=(name,))

    team.deploy(live, file(live, BOTH, "live"))
    before = team.state(live), team.state(common)
    assert "an owner of its own" in team.deploy(stage, file(stage, JOBS, "stage"))
    assert (team.state(live), team.state(common)) == before
    team.deploy(live, file(live, JOBS, "live"))
    assert queues(common) == {"jobs"} and queues(stage) == {"jobs", "audit"}
    if chooser == "file":
        # The lists tell the environments apart now, whatever the URL.
        team.deploy(common, file(live, JOBS, "live"))
        team.deploy(common, file(stage, JOBS, "stage"))
    assert team.users() == {"live", "stage"} and queues(live) == {"jobs", "audit"}


@with_team
def empties_only_the_environment_that_is_meant(live, team):
    stage, neutral = team.vhost(), team.vhost()
    for each in live, stage:
        team.deploy(neutral, team.file((JOBS, each)))
    for url, declares in (stage, (live,)), (neutral, (live, stage)):
        team.deploy(url, team.file(declares=declares), "--force-owner")
    assert queues(live) == queues(stage) == {"jobs"}
    empty = team.file(declares=(stage,))
    assert stage.vhost.name in deploy(neutral, empty, "--whole-file", owner=team.owner,
                                      status=4).stderr
    team.deploy(neutral, empty, "--force-owner")
    assert queues(live) == {"jobs"} and not queues(stage)


@with_team
def gets_no_right_from_a_copy_of_the_records(live, team, event):
    stage = team.vhost()

    def file(test, name):
        return team.file((JOBS, test), users=(name,), declares=(live, stage))

    team.deploy(stage, file(stage, "stage"))
    [(key, arguments)] = parts(live, team.list)
    assert team.user("stage") not in team.deploy(live, file(live, "live"))
    if event == "a kill before the unbind":
        live.vhost.channel.exchange_bind(team.list, team.list, key, arguments)
    else:
        remove_scope(live, team.list)
    if event == "0.7.0 in both":
        remove_scope(stage, team.list)
    team.deploy(stage, file(stage, "stage"))
    assert queues(live) == {"jobs"} and team.users() == {"live", "stage"}


@with_team
def knows_its_copy_of_the_records_after_a_run_of_0_7_0(test, team):
    other = team.vhost()
    team.deploy(test, team.file((JOBS, None), users=("a", "b"), declares=(other,)))
    for each in test, other:
        remove_scope(each, team.list)
    team.deploy(test, team.file((JOBS, None), users=("a",), declares=(other,)))
    assert team.users() == {"a"}


@with_team
def keeps_a_user_that_0_7_0_has_listed_in_a_shared_vhost(live, team):
    stage, common = team.vhost(), team.vhost()
    team.deploy(live, {
        **team.file((JOBS, common), (JOBS, live), users=("live",)),
        "permissions": [{"user": team.user("live"), "vhost": live.vhost.name, **ACCESS}]})
    remove_scope(common, team.list)
    live.vhost.channel.exchange_delete(team.list)
    add_part(live, "queue jobs\nwhole-file\n", team.list)
    before = team.state(live)
    text = team.deploy(stage, team.file((JOBS, common), (JOBS, stage)))
    assert team.state(live) == before and f"= leave user '{team.user('live')}'" in text, text


@with_team
def keeps_users_apart_that_may_use_a_common_vhost(common, team):
    for name in "live", "stage":
        team.deploy(common, {
            **team.file(users=(name,), declares=(team.vhost(),)),
            "permissions": [{"user": team.user(name), "vhost": common.vhost.name, **ACCESS}]})
    assert team.users() == {"live", "stage"}


@with_team
def keeps_environments_apart_that_began_at_once(live, team):
    """Each run has found the other's vhost without a list, and has put a copy there."""
    stage = team.vhost()
    files = {test: team.file((JOBS, test), users=(name,), declares=(live, stage))
             for test, name in ((live, "live"), (stage, "stage"))}
    team.deploy(live, files[live])
    first = [(test, part) for test in files for part in parts(test, team.list)]
    for test in files:
        test.vhost.channel.exchange_delete(team.list)
    team.deploy(stage, files[stage])
    for test, part in first:
        test.vhost.channel.exchange_bind(team.list, team.list, *part)
    for test, document in files.items():
        team.deploy(test, document)
    assert queues(live) == queues(stage) == {"jobs"} and team.users() == {"live", "stage"}


@with_team
def says_that_it_merges_two_environments(live, team):
    stage = team.vhost()
    for each in live, stage:
        team.deploy(each, team.file((JOBS, each)))
    both = team.file((JOBS, live), (JOBS, stage))
    assert f"vhost '{live.vhost.name}', so far deployed apart" in team.deploy(stage, both)
    assert "adopt" not in team.deploy(stage, both)


@with_team
def tells_files_of_users_apart_by_their_urls(live, team):
    stage = team.vhost()
    for test, *users in ((live, "live", "x"), (stage, "stage", "y"),
                         (live, "live"), (stage, "stage")):
        team.deploy(test, team.file(users=users, declares=(live, stage)))
    assert team.users() == {"live", "stage"}


@with_team
def follows_a_file_of_users_that_gains_a_vhost(test, team):
    place = (JOBS, team.vhost())
    team.deploy(test, team.file(users=("a", "b")))
    team.deploy(test, team.file(place, users=("a", "b")))
    team.deploy(test, team.file(place, users=("a",)))
    assert team.users() == {"a"}


@with_team
def refuses_to_swap_vhosts(common, team, content, remedy):
    old, new = team.vhost(), team.vhost()

    def file(*own):
        if content == "queues":
            return team.file((JOBS, common), *((JOBS, each) for each in own))
        return {**team.file((JOBS, common), users=("app",), declares=(common, *own)),
                "permissions": [{"user": team.user("app"), "vhost": each.vhost.name, **ACCESS}
                                for each in own]}

    def run(*command, status):
        return words(lilyq(common, file(new), *command, "--whole-file", owner=team.owner,
                           status=status).stderr)

    team.deploy(common, file(old))
    before = [team.state(each) for each in (common, old, new)]
    reason = f"adds vhost '{new.vhost.name}' and drops vhost '{old.vhost.name}'"
    for command in ("sync --yes", "sync --dry-run", "sync --yes --force-owner", "apply",
                    "prune --expect 0"):
        assert reason in run(*command.split(), status=4), command
    advice = run("diff", status=3)
    assert reason in advice and "lilyq sync" not in advice and "lilyq prune" not in advice, advice
    assert [team.state(each) for each in (common, old, new)] == before
    if remedy == "another owner":
        deploy(common, file(new), "--whole-file", owner=f"{team.owner}-2")
        assert team.state(old) == before[1]
    else:
        team.deploy(common, file(old, new))
        team.deploy(common, file(new))
        assert not queues(old) and team.user("app") not in str(team.state(old))
    assert team.state(new) != before[2]


@with_team
def adds_a_vhost_while_a_former_one_has_a_retired_queue(test, team):
    old, new = team.vhost(), team.vhost()
    team.deploy(test, team.file((JOBS, test), (BOTH, old)))
    old.fill([1], key="audit")
    team.deploy(test, team.file((JOBS, test)))
    team.deploy(test, team.file((JOBS, test), (JOBS, new)))
    assert queues(old) == {"audit"} and queues(new) == {"jobs"}


@with_team
def leaves_the_restrictions_of_a_provider(test, team):
    vhost, app = test.vhost.name, team.user("app")
    bare = team.file((JOBS, test), users=("app",), declares=(test,))

    def restrictions():
        return [*(name for path in (f"vhost-limits/{vhost}", f"user-limits/{app}")
                  for item in broker.api("GET", path) for name in item["value"]),
                *(item["exchange"] for item in broker.api("GET", f"users/{app}/topic-permissions"))]

    broker.api("PUT", f"vhost-limits/{vhost}/max-connections", {"value": 50})
    team.deploy(test, {**bare, "parameters": [{"vhost": vhost, "component": "vhost-limits",
                                               "name": "limits", "value": {"max-queues": 50}}]})
    broker.api("PUT", f"user-limits/{app}/max-channels", {"value": 50})
    broker.api("PUT", f"topic-permissions/{vhost}/{app}",
               {"exchange": "amq.topic", "write": "^a", "read": "^a"})
    broker.api("PUT", f"vhosts/{vhost}", {"description": "theirs", "tags": "theirs"})
    bare["users"][0]["tags"] = ["monitoring"]
    bare["vhosts"][0]["description"] = "ours"
    team.deploy(test, bare)
    assert restrictions() == ["max-connections", "max-channels", "amq.topic"]
    assert broker.api("GET", f"vhosts/{vhost}")["tags"] == ["theirs"]
    lilyq(test, bare, "diff", "--whole-file", owner=team.owner)


@with_team
def follows_a_vhost_that_has_left(test, team):
    other = team.vhost()
    both, one = team.file((JOBS, test), (BOTH, other)), team.file((JOBS, test))
    team.deploy(other, both)
    scope = "".join(sorted([f"url {other.vhost.name}\n", f"vhost {test.vhost.name}\n",
                            f"vhost {other.vhost.name}\n"]))
    assert [arguments["x-lilyq-scope"] for _, arguments in parts(test, team.list)] == [scope]
    for each in test, other:
        deploy(each, both, owner=team.owner)
    other.fill([1], key="audit")
    team.deploy(test, one)
    assert queues(other) == {"audit"}
    other.vhost.channel.queue_purge("audit")
    team.deploy(test, one)
    assert not queues(other) and not parts(other, team.list)


@with_team
def lets_a_vhost_that_has_left_become_an_environment(test, team, *options):
    other = team.vhost()
    team.deploy(test, team.file((JOBS, test), (BOTH, other), users=("app",)))
    other.fill([1], key="audit")
    for _ in range(2):
        team.deploy(test, team.file((JOBS, test), users=("app",)))
        deploy(other, BOTH, *options, owner=team.owner)
    team.deploy(test, team.file((JOBS, test), users=("app",)))
    assert queues(test) == {"jobs"} and queues(other) == {"jobs", "audit"}
    assert team.users() == {"app"}


@with_team
def keeps_the_records_without_the_first_vhost(test, team, topologies, url):
    test, third = sorted((test, team.vhost()), key=lambda each: each.vhost.name,
                         reverse=url == "last")
    with fixture() as first:
        places = [(JOBS, first), (JOBS, test)][:topologies]
        team.deploy(first, team.file(*places, users=("a", "b"), declares=(first, test, third)))
    team.deploy(test, team.file(*places[1:], users=("b",), declares=(test, third)))
    assert team.users() == {"b"}


@with_team
def finds_many_vhosts_from_the_last(test, team):
    others = [team.vhost() for _ in range(18)]
    exchange = {"exchanges": JOBS["exchanges"]}
    team.deploy(test, team.file(*((exchange, each) for each in (*others, test)), users=("a", "b")))
    assert listed(test, team.list) == {"exchange shop", "whole-file"}
    team.deploy(test, team.file((exchange, test), users=("b",)))
    assert team.users() == {"b"}
    assert not any("shop" in each.vhost.topology().exchanges for each in others)


@with_team
def drops_a_user_without_a_permission_in_the_vhost(test, team):
    other = team.vhost()
    permission = f"permissions/{other.vhost.name}/{broker.setting('USER')}"
    less = team.file((JOBS, other), users=("app",))
    broker.api("DELETE", permission)
    team.deploy(test, team.file((JOBS, other), users=("app", "ops")))
    team.deploy(test, less)
    assert team.users() == {"app"}
    broker.api("PUT", f"users/{team.user('ops')}", {"password": "a-secret", "tags": ""})
    team.deploy(test, less)
    broker.api("PUT", permission, dict.fromkeys(ACCESS, ".*"))
    team.deploy(test, less)
    assert team.users() == {"app", "ops"} and len(parts(other, team.list)) == 1


@with_team
def writes_a_long_list_with_any_permission(test, team, configure):
    """The API may refuse the list's exchange or a large binding, and an import then writes it."""
    other = team.vhost()
    keys = [hashlib.sha512(str(number).encode()).hexdigest() for number in range(420)]
    broker.api("PUT", f"permissions/{other.vhost.name}/{broker.setting('USER')}",
               {"configure": configure, "write": ".*", "read": ".*"})
    for count in 420, 419:
        bindings = [{**JOBS["bindings"][0], "routing_key": key} for key in keys[:count]]
        team.deploy(test, team.file(({**JOBS, "bindings": bindings}, other)))
        stored = [arguments for _, arguments in parts(other, team.list)]
        assert len(stored) > 1 and all(sum(map(len, each.values())) < 16384 for each in stored)
        # A former part that has stayed would repeat lines.
        assert sum(lines_of(each).count("\n") for each in stored) == count + 3
        assert len(listed(other, team.list)) == count + 3


def gives_a_copy_no_claim(test, kind):
    both, jobs = KINDS[kind]
    deploy(test, both)
    with fixture() as other:
        copy(broker.api("GET", f"definitions/{test.vhost.name}"), other)
        assert "copied from another vhost" in other.lilyq.run(
            "diff", "-v", str(test.file.with_name("e.ini" if kind == "entries" else "d.json"))
        ).stderr
        assert "+ adopt" in deploy(other, jobs).stderr
        assert "audit" in queues(other) and "queue audit" not in listed(other)


def keeps_the_claims_of_a_backup(test):
    deploy(test, BOTH)
    backup = broker.api("GET", f"definitions/{test.vhost.name}")
    deploy(test, JOBS)
    copy(backup, test)
    assert "audit" in queues(test)
    deploy(test, JOBS)
    assert queues(test) == {"jobs"}
    backup.pop("original_vhost_name", None)
    save(test, "export.json", backup)
    result = offline(test, "diff", "--owner", "shop", "--definitions", "export.json", "d.json")
    assert "'audit': has left the file" in result.stdout, result


def adds_the_scope_once_the_user_may(test):
    deploy(test, BOTH)
    remove_scope(test)
    with user(test, "management", "^lilyq.lock", "^$", "^$") as login:
        lilyq(test, BOTH, "sync", "-n", *login)
        assert "warning: cannot write" in lilyq(test, BOTH, "sync", "--yes", *login).stderr
    assert "adopt" not in deploy(test, BOTH).stderr
    assert [arguments["x-lilyq-vhost"] for _, arguments in parts(test)] == [test.vhost.name]


CASES = [
    (finds_many_vhosts_from_the_last,),
    *((keeps_environments_apart, vhosts, release) for vhosts in ("unnamed", "declared")
      for release in ("new", "0.7.0")),
    *((keeps_environments_apart_that_share_a_vhost, chooser) for chooser in ("URL", "file")),
    (empties_only_the_environment_that_is_meant,),
    *((gets_no_right_from_a_copy_of_the_records, event)
      for event in ("a kill before the unbind", "0.7.0 in one", "0.7.0 in both")),
    (knows_its_copy_of_the_records_after_a_run_of_0_7_0,),
    (keeps_a_user_that_0_7_0_has_listed_in_a_shared_vhost,),
    (keeps_users_apart_that_may_use_a_common_vhost,),
    (keeps_environments_apart_that_began_at_once,),
    (says_that_it_merges_two_environments,),
    (tells_files_of_users_apart_by_their_urls,),
    (follows_a_file_of_users_that_gains_a_vhost,),
    *((refuses_to_swap_vhosts, content, remedy) for content in ("queues", "permissions")
      for remedy in ("another owner", "two runs")),
    (adds_a_vhost_while_a_former_one_has_a_retired_queue,),
    (leaves_the_restrictions_of_a_provider,),
    (follows_a_vhost_that_has_left,),
    (lets_a_vhost_that_has_left_become_an_environment,),
    (lets_a_vhost_that_has_left_become_an_environment, "--whole-file"),
    *((keeps_the_records_without_the_first_vhost, topologies, url)
      for topologies, url in ((0, "first"), (1, "first"), (1, "last"), (2, "last"))),
    (drops_a_user_without_a_permission_in_the_vhost,),
    *((writes_a_long_list_with_any_permission, configure)
      for configure in (".*", "^(?!lilyq.owner)")),
    *((gives_a_copy_no_claim, kind) for kind in KINDS),
    (keeps_the_claims_of_a_backup,),
    (adds_the_scope_once_the_user_may,),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES, at_once=4))
