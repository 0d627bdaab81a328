"""Sends the generated requests to one member, and records the responses and the effects."""

import contextlib
import json
import os
import re
from dataclasses import replace
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import yaml  # type: ignore[import-untyped]
from cases import Request, generate
from comparison import NOT_RUN
from fixture import STATELESS, Fixture, kind, targets
from harness import HOST, free_port
from member import Member, Response


def record(release: Path, member: Member, finalizing: bool = False) -> dict[str, Any]:
    """Sends either the requests that finalize an upgrade, or all others."""
    description = yaml.load((release / "openapi/quorate.yaml").read_text(), yaml.CSafeLoader)
    # Reads go first, so that a write with a different effect does not also change the cluster-wide listings.
    views = sorted(generate(description), key=lambda requests: order(requests[0]))
    views = [requests for requests in views if re.search(os.environ.get("UPGRADE_ROUTES", ""), str(requests[0]))]
    if not views:
        raise LookupError("UPGRADE_ROUTES selects no request; give a regular expression such as 'PUT /znodes'")
    results: dict[str, Any] = {}
    unreachable = f"{HOST}:{free_port()}"
    for requests in views:
        view = requests[0]
        if (view.route == "/cluster/upgrade") != finalizing:
            continue
        for target in targets(view):
            for batch in [requests] if is_read(view) else [[request] for request in requests]:
                name = f"{'last' if finalizing else 'case'}{len(results):05}"
                fixture = Fixture(member, name, view, target, unreachable)
                results.update(zip((f"{r} on {target}" for r in batch), run(batch, fixture), strict=True))
    return results


def run(requests: list[Request], fixture: Fixture) -> list[dict[str, Any]]:
    with contextlib.closing(fixture):
        try:
            fixture.set_up()
            return [fixture.item_names.numbered(observe(request, fixture)) for request in requests]
        except (RuntimeError, LookupError, ValueError) as error:  # an unexpected response to a fixture's request
            return [{"status": NOT_RUN, "error": repr(error)} for _ in requests]


def is_read(view: Request) -> bool:
    return view.method in ("GET", "HEAD") and kind(view) != "watch"


def order(view: Request) -> tuple[bool, ...]:
    return not is_read(view), kind(view) in STATELESS


def observe(request: Request, fixture: Fixture) -> dict[str, Any]:
    member = fixture.member
    route = fixture.resolve(request.route.replace("{", "$").replace("}", ""))
    url = f"{route}?{urlencode(fixture.resolve(request.query))}".rstrip("?")
    headers, body = fixture.resolve(request.headers), fixture.resolve(request.body)
    if fixture.kind == "watch":
        return decode(watch(url, headers, fixture), fixture)
    if is_read(fixture.view) and headers.get("If-None-Match", "*") != "*":  # each view has its own ETag
        headers["If-None-Match"] = member.send("GET", url).headers.get("etag", fixture.etag)
    result = decode(member.send(request.method, url, body, headers), fixture)
    if not is_read(fixture.view):
        if "Idempotency-Key" in headers:
            result["retry"] = decode(member.send(request.method, url, body, headers), fixture)
        state = member.send("GET", fixture.state_url)
        if state.status == 400:
            raise RuntimeError(f"cannot read the effect: {state.body!r}")
        result["effect"] = decode(state, fixture)["body"]
    return result


def watch(url: str, headers: dict[str, str], fixture: Fixture) -> Response:
    """Changes and deletes the target, and returns the events up to the deletion as a JSON array."""
    with contextlib.closing(fixture.member.connect()) as connection:
        connection.request("GET", url, None, headers)
        stream = connection.getresponse()
        response = Response(stream.status, {name.lower(): value for name, value in stream.getheaders()}, b"")
        if stream.status != 200:
            return replace(response, body=stream.read())
        fixture.member.require("PUT", f"/znodes{fixture.path}", "7")
        fixture.member.require("DELETE", f"/znodes{fixture.path}?recursive=true")
        events: list[dict[str, Any]] = []
        event: dict[str, Any] = {}
        for _, line in zip(range(100), stream, strict=False):  # heartbeats end a stream without the deletion
            name, _colon, value = line.decode().strip().partition(":")
            if name:
                event[name] = json.loads(value) if name == "data" else value.strip()
                continue
            if "data" in event and event.get("event") != "progress":
                events.append(event)
                if event.get("event") == "deleted" and event["data"]["path"] == fixture.path:
                    break
            event = {}
        return replace(response, body=json.dumps(events).encode())


def decode(response: Response, fixture: Fixture) -> dict[str, Any]:
    def visit(fields: dict[str, Any]) -> dict[str, Any]:
        if "token" in fields and "id" in fields:
            fixture.sessions.append(fields)
        if fixture.view.route == "/sessions" and "ended" in fields:  # omits the sessions of the gate's other parts
            fields["ended"] = [session for session in fields["ended"] if "/case" in str(session.get("paths"))]
        if fixture.kind == "activity" and fields.get("slow"):  # which requests are slow depends on the load
            fields["slow"] = []
        # Shows whether the request created or modified a znode, although zxids differ between members.
        for name in fields.keys() & {"czxid", "mzxid", "pzxid"}:
            age = "new" if int(str(fields[name]), 0) > int(fixture.zxid, 0) else "old"
            fields[name] = f"{age} {type(fields[name]).__name__}"
        return fields

    body: Any = response.body.decode(errors="replace")
    if body and re.search("json|event-stream", response.headers.get("content-type", "")):
        body = json.loads(body, object_hook=visit)
    elif fixture.kind in STATELESS:  # backups, exports and metrics
        body = "not empty" if body else ""
    return {"status": response.status, "headers": response.headers, "body": body}
