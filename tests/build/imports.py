"""imports.py DIRECTORY: prints the faults of the imports of all Python files below it.

A file must compile. It may import from Python's library, from PACKAGES, from its own folder and
from DIRECTORY/harness. A name that it takes from one of the last two must be defined there.
No file is run, as many need a broker.
"""

import ast
import functools
import symtable
import sys
from pathlib import Path

PACKAGES = {"aio_pika", "celery", "jsonschema", "kombu", "markdown_it", "oslo_config",
            "oslo_messaging", "pika", "yaml"}
TESTS = Path(sys.argv[1])
HARNESS = TESTS / "harness"


def file_of(module, folder):
    """Return the file of the tests that an import in a folder names, or None."""
    package, _, name = module.partition(".")
    if package == "harness":
        file = HARNESS / f"{name or '__init__'}.py"
    elif folder == HARNESS:  # which is not on the path itself
        return None
    else:
        file = folder / f"{module}.py"
    return file if file.is_file() else None


@functools.cache
def names_in(file):
    """Return the names that a module defines or imports."""
    symbols = symtable.symtable(file.read_text("utf-8"), str(file), "exec").get_symbols()
    return {each.get_name() for each in symbols if each.is_local()}


def attribute_faults(node, modules):
    """Yield (line, text) for each MODULE.NAME that the module lacks."""
    if isinstance(node, (ast.FunctionDef, ast.Lambda)):
        inner = list(ast.walk(node))
        hidden = {each.arg for each in inner if isinstance(each, ast.arg)} | {
            each.id for each in inner
            if isinstance(each, ast.Name) and isinstance(each.ctx, ast.Store)}
        modules = {name: file for name, file in modules.items() if name not in hidden}
    if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name):
        if node.value.id in modules and node.attr not in names_in(modules[node.value.id]):
            yield node.lineno, f"{node.value.id} has no {node.attr}"
    for child in ast.iter_child_nodes(node) if modules else ():
        yield from attribute_faults(child, modules)


def imports_in(tree):
    """Yield (line, module, name taken from it or None, name that is bound) for each import."""
    for node in ast.walk(tree):
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            for alias in node.names:
                bound = alias.asname or alias.name
                if isinstance(node, ast.Import):
                    yield node.lineno, alias.name, None, bound
                elif node.module == "harness":
                    yield node.lineno, f"harness.{alias.name}", None, bound
                else:
                    yield node.lineno, "." * node.level + (node.module or ""), alias.name, bound


def faults(file):
    """Yield (line, text) for each fault of a file."""
    try:
        tree = ast.parse(file.read_bytes())
        compile(tree, file, "exec")
    except SyntaxError as error:
        yield error.lineno, error.msg
        return
    modules = {}
    for line, module, name, bound in imports_in(tree):
        source = file_of(module, file.parent)
        if not source:
            if module.partition(".")[0] not in PACKAGES | sys.stdlib_module_names:
                yield line, f"no module {module} in this folder, the harness or PACKAGES"
        elif not name:
            modules[bound] = source
        elif name not in names_in(source):
            yield line, f"{module} has no {name}"
    yield from attribute_faults(tree, modules)


def main():
    for file in sorted(TESTS.rglob("*.py")):
        for line, text in faults(file):
            print(f"{file.relative_to(TESTS)}:{line}: {text}")


if __name__ == "__main__":
    main()
