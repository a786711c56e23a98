"""Cases of guide.t for Lily's own file. tests/lily follows the recipes with a real service."""

from harness import broker

from guide_reader import ADMINISTRATOR, DONE, IN_SYNC, SECTIONS, Reader, consuming
from guide_recipes import run_job

SETUP, LATER_RELEASE = "Setting up", "A release or a rollback"
SETTINGS, ENTRY = SECTIONS[SETUP].files
QUEUE = "orders.created"
FORMER_BUCKET, NEW_BUCKET = (f"{QUEUE}.retry.v2.{delay}ms" for delay in (1000, 300))
# A release with other delays, another bound and another routing key.
RELEASE = (ENTRY.replace("attempts = 3", "attempts = 1\nretry_backoff_millis = 300")
           .replace("main_max_messages = 100000", "main_max_messages = 50000")
           .replace(f'\nrouting_key = "{QUEUE}"', '\nrouting_key = "order.v2"'))


def lily_team(shop, settings=SETTINGS):
    reader = Reader(shop)
    reader.grant(ADMINISTRATOR)
    reader.write("lilyq.ini", settings)
    reader.write("lily.toml", ENTRY)
    return reader


def a_lily_service_from_the_gate_to_a_rename(shop):
    reader = lily_team(shop)
    with reader.without_vhost():
        reader.follow(SETUP, (0, FORMER_BUCKET), IN_SYNC)
    reader.write("lily.toml", RELEASE)
    with consuming(shop, QUEUE) as handled:
        reader.follow(LATER_RELEASE, DONE, part=slice(1))
        assert {FORMER_BUCKET, NEW_BUCKET} <= set(reader.queues())
        for key in QUEUE, "order.v2":
            reader.publish(1, "orders", key)
        broker.wait_until(lambda: len(handled) == 2, "both releases' messages are handled")
        reader.follow(LATER_RELEASE, IN_SYNC, part=slice(1, 2))
        reader.edit("lily.toml", "main_max_messages = 50000", "main_max_messages = 60000")
        reader.follow(LATER_RELEASE, DONE, part=slice(2, None))
    assert FORMER_BUCKET not in reader.queues()
    assert reader.queues()[QUEUE]["x-max-length"] == 60000

    reader.publish(3, "orders", "order.v2")
    reader.edit("lily.toml", f'name = "{QUEUE}"', 'name = "orders.placed"')
    for command in "diff", "sync --yes":
        status, screen = reader.at_terminal(f"lilyq {command}")
        assert status and "--rename" in screen and "renamed_from" not in screen, screen
    assert "'retire' in [broker] of lilyq.ini" in " ".join(screen.split()), screen
    reader.follow("Renaming an entry", IN_SYNC)
    assert QUEUE not in reader.queues() and reader.holds("orders.placed") == [0, 1, 2]


HOOKS = "Kubernetes hooks for entries"
HELM, ARGO_CD = "helm.sh/hook", "argocd.argoproj.io/hook"


def hook_runner(shop, reader):
    """Return a function that runs the one Job of a hook, and returns the topology after it."""
    assert SECTIONS[HOOKS].files == ["FROM lilyq\nCOPY lilyq.ini lily.toml ./\n"]
    secret = {name: value for name, value in reader.variables.items() if name.startswith("LILYQ_")}

    def run_hook(tool, hook):
        job, = (each for each in SECTIONS[HOOKS].documents
                if hook in each["metadata"]["annotations"][tool].split(","))
        status, output = run_job(reader, HOOKS, job, secret)
        assert status == 0, output
        return shop.vhost.topology()

    return run_hook


def check_releases(reader, installed, hooks):
    """Deploy a release and its rollback. `hooks` runs a phase, "pre" or "post", of an action."""
    former = installed
    reader.publish(3, "orders", QUEUE)
    for action, file in ("upgrade", RELEASE), ("rollback", ENTRY):
        reader.write("lily.toml", file)
        rollout, present = hooks("pre", action), hooks("post", action)
        assert rollout.queues == former.queues | present.queues, rollout
        assert former.bindings | present.bindings <= rollout.bindings, rollout
        former = present
    assert present.queues == installed.queues
    assert reader.holds(QUEUE) == [0, 1, 2]


def the_hooks_for_entries_under_helm(shop):
    reader = lily_team(shop)
    run_hook = hook_runner(shop, reader)
    with reader.without_vhost():
        installed = run_hook(HELM, "pre-install")
    check_releases(reader, installed, lambda phase, action: run_hook(HELM, f"{phase}-{action}"))


def the_hooks_for_entries_under_argo_cd(shop):
    """Argo CD runs the same hooks for an installation, an upgrade and a rollback."""
    reader = lily_team(shop)
    run_hook = hook_runner(shop, reader)
    assert {QUEUE, FORMER_BUCKET} <= set(run_hook(ARGO_CD, "PreSync").queues)
    check_releases(reader, run_hook(ARGO_CD, "PostSync"),
                   lambda phase, _: run_hook(ARGO_CD, f"{phase.title()}Sync"))


def each_command_names_the_missing_key(shop):
    settings, = SECTIONS["Your own lily.toml"].files
    without_key = settings.replace("manage_external = yes\n", "")
    reader = lily_team(shop, without_key)

    def advises(script, expected):
        status, screen = reader.at_terminal(script)
        advice = "'manage_external = yes' in [broker] of lilyq.ini"
        assert (status, " ".join(screen.split()).count(advice)) == (expected, 1), (script, screen)

    for variables in "", "env -u LILYQ_MANAGEMENT_URL":
        advises(f"{variables} lilyq apply", 4)
        advises(f"{variables} lilyq diff", 3)
    advises("lilyq sync --yes", 4)
    assert QUEUE not in reader.queues()

    reader.write("lilyq.ini", settings)
    reader.prepare("lilyq apply && lilyq diff")
    reader.write("lilyq.ini", without_key)
    advises("lilyq diff", 0)  # only the owner's list shows that lilyq has deployed the entry
    reader.edit("lily.toml", "main_max_messages = 100000", "main_max_messages = 50000")
    for command in "apply", "migrate --live", "sync --yes", "diff":
        advises(f"lilyq {command}", 0)
    assert reader.queues()[QUEUE]["x-max-length"] == 100000


def a_forgotten_key_gets_no_advice_to_delete(shop):
    reader = lily_team(shop)
    managed = ENTRY.replace("orders", "mail").replace('"external"', '"framework_managed"')
    reader.write("lily.toml", ENTRY + managed)
    reader.prepare("lilyq apply")
    deployed = shop.vhost.topology()
    reader.edit("lilyq.ini", "manage_external = yes", "")
    status, screen = reader.at_terminal("lilyq sync --yes")
    said = " ".join(screen.split())
    assert status == 0 and "set 'manage_external = yes'" in said, screen
    assert "delete the queue" not in said, screen
    after = shop.vhost.topology()
    assert (after.queues, after.policies) == (deployed.queues, deployed.policies), after


CASES = [the_hooks_for_entries_under_helm, the_hooks_for_entries_under_argo_cd,
         a_lily_service_from_the_gate_to_a_rename,
         each_command_names_the_missing_key, a_forgotten_key_gets_no_advice_to_delete]
