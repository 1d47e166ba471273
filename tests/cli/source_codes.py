"""Find the codes and consent names in the source, without running it.

A code is a string that reaches a parameter or field named ``code``. A consent name reaches one named ``consent`` or an
effect's ``name``, or is looked up in a command's ``allowed`` values. Strings are followed through variables, imports,
conditions, tables and return values. A part that is only known at run time becomes ``*``.
"""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Iterator
from functools import cache, cached_property
from itertools import pairwise, product
from pathlib import Path
from typing import NamedTuple

FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
LEAVES = {ast.Name, ast.Constant, ast.Load, ast.Store}
OTHER_CODE_FIELDS = {("CheckResult", "id"), ("Correction", "name"), ("Note", "kind"), ("Renewal", "state")}


class Use(NamedTuple):
    """A string, the function or class that receives it, and the place of the call."""

    text: str
    is_consent: bool
    receiver: str
    place: str


class Scope:
    """A module or one of its functions."""

    def __init__(self, node, path, parent=None):
        self.node, self.path, self.parent = node, path, parent
        #: the annotations of parameters, which `bindings` collects
        self.types = {}

    @cached_property
    def nodes(self):
        """All nodes of a function, or the statements of a module. Leaves are omitted, because they define and pass nothing."""
        if not self.parent:
            return self.node.body
        nodes = [self.node]
        for node in nodes:
            nodes += (child for child in ast.iter_child_nodes(node) if type(child) not in LEAVES)
        return nodes

    @cached_property
    def bindings(self):
        """Map each name to the nodes that define it, each with its position if a tuple is unpacked."""
        bindings = defaultdict(list)
        for node in self.nodes:
            match node:
                case (
                    ast.Assign(targets=[target], value=value)
                    | ast.AnnAssign(target=target, value=value)
                    | ast.NamedExpr(target=target, value=value)
                    | ast.For(target=target, iter=value)
                    | ast.comprehension(target=target, iter=value)
                ):
                    for position, name in enumerate(target.elts) if isinstance(target, ast.Tuple) else [(None, target)]:
                        bindings[getattr(name, "id", "")].append((value, position))
                case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.ClassDef():
                    bindings[node.name].append((node, None))
                case ast.arg(annotation=ast.Name()):
                    self.types[node.arg] = node.annotation
                case ast.ImportFrom():
                    for alias in node.names:
                        bindings[alias.name].append((node, None))
        return bindings


@cache
def make_class_scope(definition, module):
    """Return the scope of a class. It is shared, because each use of an enumeration would otherwise walk its members."""
    return Scope(definition, module.path, module)


class Source:
    """The modules of a package, except for the sandbox, whose codes are those of the programs that it simulates."""

    def __init__(self, package: Path):
        self.modules = {}
        self.methods = defaultdict(list)
        self.fields = defaultdict(list)
        for path in sorted(package.rglob("*.py")):
            relative = path.relative_to(package.parent)
            if relative.parts[1] != "sandbox":
                name = ".".join(relative.with_suffix("").parts).removesuffix(".__init__")
                self.modules[name] = Scope(ast.parse(path.read_text("utf-8")), relative.as_posix())
        for module in self.modules.values():
            for owner, node in list_statements(module):
                if owner and isinstance(node, FUNCTIONS) and node.name != "__init__":
                    self.methods[node.name].append((node, None, module))
                elif owner and isinstance(node, ast.AnnAssign):
                    self.fields[node.target.id].append((node.annotation, None, module))

    def list_uses(self) -> Iterator[Use]:
        for module in self.modules.values():
            for owner, statement in list_statements(module):
                scope = Scope(statement, module.path, module)
                for node in scope.nodes:
                    yield from self._list_uses_in(node, scope, owner)

    def _list_uses_in(self, node, scope, owner):
        for receiver, parameter, value in self._list_arguments(node, scope, owner):
            is_consent = parameter in ("consent", "consents") or (receiver, parameter) == ("Effect", "name")
            is_doctor_topic = parameter == "topic" and scope.path.endswith(("doctor.py", "chart_checks.py"))
            if is_consent or is_doctor_topic or parameter == "code" or (receiver, parameter) in OTHER_CODE_FIELDS:
                for text in self._evaluate(value, scope) - {""}:
                    yield Use(text, is_consent, receiver, f"{scope.path}:{node.lineno}")

    def _list_arguments(self, node, scope, owner):
        """Yield the receiver, the parameter and the expression of each value that `node` passes on."""
        match node:
            case ast.Call():
                name = getattr(node.func, "id", "") or getattr(node.func, "attr", "")
                for keyword in node.keywords:
                    yield name, keyword.arg, keyword.value
                for definition, _, _ in self._resolve(node.func, scope) if node.args else ():
                    for parameter, argument in zip(
                        list_parameters(definition), unpack_arguments(node, name), strict=False
                    ):
                        yield name, parameter, argument
            case ast.Dict():
                for key, value in zip(node.keys, node.values, strict=True):
                    yield "dict", getattr(key, "value", None), value
            case ast.AnnAssign(target=ast.Name(id=name)) if owner:
                yield owner, name, node.value
                yield owner, name, node.annotation
            case ast.FunctionDef(args=arguments) | ast.AsyncFunctionDef(args=arguments):
                defaults = [*arguments.defaults, *arguments.kw_defaults]
                for parameter, default in zip(
                    [*arguments.args, *arguments.kwonlyargs][::-1], defaults[::-1], strict=False
                ):
                    yield node.name, parameter.arg, default
            case ast.Compare(comparators=[ast.Attribute(attr="allowed" | "allow_destructive")]):
                yield "allowed", "consent", node.left
            case ast.JoinedStr(values=values):
                for before, value in pairwise(values):
                    if isinstance(before, ast.Constant) and before.value.endswith("--allow-destructive "):
                        yield "message", "consent", value if ast.unparse(value).isupper() else None

    def _resolve(self, node, scope):
        """Return the definitions that a name or attribute may refer to, each with its position and scope."""
        match node:
            case ast.Name(id=name):
                return self._look_up(name, scope)
            case ast.Attribute(value=owner, attr=name):
                for definition, _, module in self._resolve(owner, scope):
                    if isinstance(definition, ast.Module):
                        return self._look_up(name, module)
                    if isinstance(definition, ast.ClassDef):
                        return self._look_up(name, make_class_scope(definition, module))
                    if isinstance(definition, FUNCTIONS):
                        return []
                fields = self.fields.get(name, [])
                for _, _, module in self._resolve(scope.types.get(getattr(owner, "id", "")), scope):
                    fields = [field for field in fields if field[2] is module]
                # otherwise, an attribute can only be recognized by its name
                return self.methods.get(name) or (fields if len(fields) == 1 else [])
            case ast.IfExp():
                return self._resolve(node.body, scope) + self._resolve(node.orelse, scope)
        return []

    def _look_up(self, name, scope):
        if name not in scope.bindings:
            return self._look_up(name, scope.parent) if scope.parent else []
        definitions = []
        for node, position in scope.bindings[name]:
            if isinstance(node, ast.IfExp) and is_choice_of_names(node, name):
                definitions += self._resolve(node, scope)
            elif not isinstance(node, ast.ImportFrom):
                definitions.append((node, position, scope))
            elif module := self.modules.get(f"{node.module}.{name}"):
                definitions.append((module.node, None, module))
            elif node.module in self.modules:
                definitions += self._look_up(name, self.modules[node.module])
        return definitions

    def _evaluate(self, node, scope, position=None, seen=()) -> set[str]:
        """Return the strings that an expression may produce, or may have at `position` if it is a tuple."""
        if node in seen:
            return set()
        seen = (*seen, node)
        texts = set()
        match node:
            case ast.Constant(value=str(text)) if position is None:
                return {text}
            case ast.JoinedStr() | ast.BinOp(op=ast.Add()) if position is None:
                parts = node.values if isinstance(node, ast.JoinedStr) else [node.left, node.right]
                choices = [self._evaluate(part, scope, None, seen) or {"*"} for part in parts]
                return {"".join(choice) for choice in product(*choices)}
            case ast.Tuple(elts=[first, *_]) if position is not None and not isinstance(first, ast.Tuple):
                for element in node.elts[position : position + 1]:
                    texts |= self._evaluate(element, scope, None, seen)
                return texts
            case ast.Starred():
                return self._evaluate(node.value, scope, 0, seen)
            case ast.Name() | ast.Attribute():
                for definition, index, home in self._resolve(node, scope):
                    is_foreign_method = home.path != scope.path and (definition, index, home) in self.methods.get(
                        getattr(node, "attr", ""), []
                    )
                    if not is_foreign_method:  # without types, it could belong to any class
                        texts |= self._evaluate(definition, home, position if index is None else index, seen)
            case ast.FunctionDef() | ast.AsyncFunctionDef():
                scope = Scope(node, scope.path, scope)
        for alternative in list_alternatives(node):
            texts |= self._evaluate(alternative, scope, position, seen)
        return texts


def list_alternatives(node):
    """Return the expressions from which a node takes its value."""
    match node:
        case ast.IfExp():
            return [node.body, node.orelse]
        case (
            ast.BoolOp(values=values)
            | ast.Dict(values=values)
            | ast.Tuple(elts=values)
            | ast.List(elts=values)
            | ast.Set(elts=values)
        ):
            return values
        case ast.Subscript(value=ast.Name(id="Literal")):
            return [node.slice]
        case ast.BinOp(op=ast.BitOr()):
            return [node.left, node.right]
        case (
            ast.Subscript(value=value)
            | ast.FormattedValue(value=value)
            | ast.Await(value=value)
            | ast.GeneratorExp(elt=value)
        ):
            return [value]
        case ast.Call(func=ast.Attribute(attr="get", value=table)):
            return [table, *node.args[1:]]
        case ast.Call(func=ast.Name(id="frozenset" | "next" | "str")):
            return node.args
        case ast.Call():
            return [node.func]
        case ast.FunctionDef() | ast.AsyncFunctionDef():
            return [child.value for child in ast.walk(node) if isinstance(child, ast.Return | ast.Yield)]
    return []


def is_choice_of_names(node, target):
    """Recognize an alias such as ``report = warning if is_harmless else error``."""
    return all(isinstance(side, ast.Name) and side.id != target for side in (node.body, node.orelse))


def unpack_arguments(call, receiver):
    """Yield a call's positional arguments. In ``Effect(*change, ...)``, the change is a path and two values."""
    for argument in call.args:
        yield from [None] * 3 if receiver == "Effect" and isinstance(argument, ast.Starred) else [argument]


def list_statements(module):
    """Yield the statements of a module and of its classes, each with the name of its class."""
    for node in module.node.body:
        if isinstance(node, ast.ClassDef):
            yield from ((node.name, member) for member in node.body)
        else:
            yield "", node


def list_parameters(definition):
    """Return the positional parameters of a function, method or class."""
    if isinstance(definition, FUNCTIONS):
        parameters = [*definition.args.posonlyargs, *definition.args.args]
        return [parameter.arg for parameter in parameters if parameter.arg not in ("self", "cls")]
    if not isinstance(definition, ast.ClassDef):
        return []
    for member in definition.body:
        if getattr(member, "name", "") == "__init__":
            return list_parameters(member)
    return [member.target.id for member in definition.body if isinstance(member, ast.AnnAssign)]
