"""Generates requests from a release's OpenAPI description."""

import json
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any

from samples import BODIES, PATH_IN_URL, SUBJECTS, VALUES, VIEWS

# The description declares it for all operations, as a security scheme.
SESSION_HEADER = {"name": "Quorate-Session", "in": "header"}


@dataclass(frozen=True)
class Request:
    method: str
    route: str
    query: dict[str, str] = field(default_factory=dict)
    headers: dict[str, str] = field(default_factory=dict)
    body: Any = None

    def __str__(self) -> str:
        query = "&".join(f"{name}={value}" for name, value in self.query.items())
        words = [self.method, self.route + (query and "?" + query), *(f"{k}:{v}" for k, v in self.headers.items())]
        if isinstance(self.body, dict | list):
            words.append(json.dumps(self.body, separators=(",", ":")))
        return " ".join(words)

    def having(self, parameter: dict[str, Any], value: Any) -> "Request":
        name, text = parameter["name"], value if isinstance(value, str) else json.dumps(value)
        if parameter["in"] == "header":
            return replace(self, headers=self.headers | {name: text})
        query = {k: v for k, v in self.query.items() if k == name or not (k in SUBJECTS and name in SUBJECTS)}
        session = {"Quorate-Session": "$token"} if value == "ephemeral" else {}
        return replace(self, query=query | {name: text}, headers=self.headers | session)


def generate(description: dict[str, Any]) -> Iterator[list[Request]]:
    """Yields the requests of each view: the plain one, then that with one more parameter, header or JSON field.

    A request has only the parts that its own operation declares.
    """
    operations = {(m.upper(), route): o for route, item in description["paths"].items() for m, o in item.items()}
    for (method, route), operation in operations.items():
        content = operation.get("requestBody", {}).get("content", {})
        schema = content.get("application/json", {}).get("schema", {}).get("$ref", "").rpartition("/")[2]
        fields = description["components"]["schemas"].get(schema, {}).get("properties", {})
        bodies = BODIES.get(f"{method} {route}", [])
        if undeclared := {name for body in bodies for name in body} - fields.keys():
            raise LookupError(f"{method} {route} does not declare {undeclared}; correct BODIES in samples.py")
        parameters = [SESSION_HEADER, *declared(operation)]
        for view in views(plain(method, route, operation, bodies), operation):
            requests = [view, *with_parameters(view, parameters), *with_bodies(view, bodies, fields)]
            yield list({str(request): request for request in requests}.values())


def resource(method: str, route: str) -> str:
    return VIEWS[method, route][0] if (method, route) in VIEWS else route


def declared(operation: dict[str, Any]) -> list[dict[str, Any]]:
    return [p for p in operation.get("parameters", []) if p["in"] != "path"]


def plain(method: str, route: str, operation: dict[str, Any], bodies: list[Any]) -> Request:
    request = Request(method, route)
    names = [parameter["name"] for parameter in declared(operation)]
    subject = next((name for name in SUBJECTS if name in names), None)
    needed = [subject, "name", *(["item", "fence"] if method == "DELETE" else [])]
    for parameter in declared(operation):
        if parameter.get("required") or parameter["name"] in needed:
            request = request.having(parameter, parameter_values(parameter)[0])
    content = operation.get("requestBody", {}).get("content", {})
    if method == "POST" and route in ("/locks", "/groups", "/barriers"):
        request = replace(request, headers={"Quorate-Session": "$token"})
    if bodies:
        return replace(request, body=bodies[0])
    if list(content) == ["application/json"]:
        raise LookupError(f"{method} {route} has no sample body; add one to BODIES in samples.py")
    if list(content) == ["text/plain"]:
        request = replace(request, headers={"Content-Type": "text/plain"})
    return replace(request, body="7") if content else request


def views(request: Request, operation: dict[str, Any]) -> Iterator[Request]:
    yield request
    key = request.method, request.route
    if key in VIEWS:
        route, selector = VIEWS[key]
        yield replace(request, route=route, query=request.query | selector)
    parameters = {parameter["name"]: parameter for parameter in declared(operation)}
    for name in parameter_values(parameters["view"]) if "view" in parameters else []:
        yield request.having(parameters["view"], name)


def with_parameters(view: Request, parameters: list[dict[str, Any]]) -> Iterator[Request]:
    if "path" in view.query and view.route in PATH_IN_URL:
        rest = {name: value for name, value in view.query.items() if name != "path"}
        yield replace(view, route=view.route + "$path", query=rest)
    for parameter in parameters:
        for value in parameter_values(parameter) if parameter["name"] != "view" else []:
            request = view.having(parameter, value)
            yield request
            if view.method == "PUT" and isinstance(view.body, str) and parameter["name"] in ("mode", "ttl"):
                yield replace(request, query=request.query | {"version": "1"})


def with_bodies(view: Request, bodies: list[Any], fields: dict[str, Any]) -> Iterator[Request]:
    yield from (replace(view, body=body) for body in bodies)
    # Other values of the cluster's settings would affect all later requests.
    if isinstance(view.body, dict) and view.route != "/cluster/settings":
        for name in sorted(fields.keys() - view.body.keys()):
            yield from (replace(view, body=view.body | {name: value}) for value in values(name, fields[name]))
        if "ttl" in fields:  # instead of a session
            yield replace(view, headers={}, body=view.body | {"ttl": "30s"})


def parameter_values(parameter: dict[str, Any]) -> list[Any]:
    found = values(parameter["name"], parameter.get("schema", {}))
    if not found:
        raise LookupError(f"parameter {parameter['name']} has no sample value; add one to VALUES in samples.py")
    return found


def values(name: str, schema: dict[str, Any]) -> list[Any]:
    if "enum" in schema:
        return list(schema["enum"])
    if "boolean" in schema.get("type", ""):
        return [True, False]
    if "integer" in schema.get("type", ""):
        return [value for value in VALUES.get(name, []) if isinstance(value, int)] or [1]
    return VALUES.get(name, [])
