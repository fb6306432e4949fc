"""Prints what a program can use of the Python client in the folder given. A compatible change only adds lines."""
import importlib
import inspect
import sys


def parameters_of(function):
    parameters = inspect.signature(function).parameters.values()
    yield "requires " + ",".join(each.name for each in parameters if each.default is each.empty)
    for position, each in enumerate(parameters):
        yield f"takes {each.name}"
        if each.kind != each.KEYWORD_ONLY:
            yield f"takes {each.name} at {position}"


def facts_of(kind):
    yield from (f"is {base.__name__}" for base in kind.__mro__[1:])
    yield from (f"has {field}" for field in inspect.get_annotations(kind))
    for name in vars(kind):
        if not name.startswith("_") or name in ("__init__", "__enter__", "__exit__"):
            member = getattr(kind, name)
            yield f"has {name}"
            if isinstance(member, property) and member.fset:
                yield f"sets {name}"
            if inspect.isfunction(member):
                yield from (f"{name} {fact}" for fact in parameters_of(member))


sys.path.insert(0, sys.argv[1])
client = importlib.import_module("trefoil_claims")
for export in client.__all__:
    value = getattr(client, export)
    for line in facts_of(value) if inspect.isclass(value) else ["exists"]:
        print("python", export, line)
