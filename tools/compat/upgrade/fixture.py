"""The state that a generated request finds."""

import base64
import re
from functools import cached_property
from typing import Any

from cases import Request, resource
from comparison import ItemNames
from member import Member, Response
from samples import BODIES

STATELESS = "activity backup cluster diagnostics digests export identity login migration mirror".split()
LIFETIMES = {"ephemeral": "mode=ephemeral", "container": "mode=container", "ttl": "ttl=2h"}
# The lifetime at the zxid to restore, and the present one.
LIFETIME_CHANGES = {
    "ttl-added": ("mode=persistent", "ttl=2h"),
    "ttl-removed": ("ttl=2h", "mode=persistent"),
    "ttl-shortened": ("ttl=2h", "ttl=1h"),
}


def kind(request: Request) -> str:
    return resource(request.method, request.route).split("/")[1].replace("queue-items", "queues")


def targets(view: Request) -> list[str]:
    if kind(view) in STATELESS:
        return ["missing", "existing"] if "{id}" in view.route else ["existing"]
    if view.route == "/restore":
        return ["missing", "existing", "non-empty", *LIFETIME_CHANGES]
    has_lifetimes = view.route in ("/znodes", "/copy") and view.query.get("view", "node") == "node"
    return ["missing", "existing", "non-empty", *(LIFETIMES if has_lifetimes else [])]


class Fixture:
    """A target in a subtree of its own: a znode, lock, queue or whatever the view operates on."""

    def __init__(self, member: Member, name: str, view: Request, target: str, unreachable: str) -> None:
        self.member, self.name, self.view, self.target, self.unreachable = member, name, view, target, unreachable
        self.kind = kind(view)
        self.path, self.key = f"/{name}/target", f"{name}/target"
        self.key_base64 = base64.b64encode(self.key.encode()).decode()
        self.item, self.fence = "5-0000000000000001", "0x1"
        self.item_names = ItemNames()
        self.sessions: list[dict[str, str]] = []
        self.first_zxid = self.zxid = ""

    def set_up(self) -> None:
        if self.target == "missing":
            self.write("PUT", f"/znodes/{self.name}", "")
        elif self.target in LIFETIME_CHANGES:
            self.change_lifetime(*LIFETIME_CHANGES[self.target])
        else:
            self.create()
        if self.target == "non-empty":
            self.fill()

    def create(self) -> None:
        if self.kind in ("locks", "groups", "barriers", "queues"):
            self.write("PUT", f"/znodes{self.path}?parents=true", "")
            return
        session = self.session_header if self.target == "ephemeral" else {}
        self.write("PUT", f"/znodes{self.path}?parents=true&{LIFETIMES.get(self.target, '')}".rstrip("&"), "1", session)
        self.write("PUT", f"/znodes{self.path}", "2")
        match self.kind:
            case "keys":
                self.write("POST", "/txn", {"then": [{"put": self.key, "value": "1"}]})
            case "policies":
                self.write("PUT", f"/policies?path={self.path}", BODIES["PUT /policies"][0])
            case "rules" | "secrets":
                self.write("PUT", f"/rules?path={self.path}", {"format": "json", "secret": True})
            case "services" | "service-health" | "service-targets":
                self.write("PUT", f"/services/{self.name}/a", {"port": 1}, self.session_header)

    def change_lifetime(self, before: str, after: str) -> None:
        """Recreates the target and its child with another lifetime."""
        self.write("PUT", f"/znodes{self.path}?parents=true&{before}", "1")
        self.write("PUT", f"/znodes{self.path}/a", "3")
        self.first_zxid = self.zxid
        self.write("DELETE", f"/znodes{self.path}?recursive=true", None)
        self.write("PUT", f"/znodes{self.path}?{after}", "2")
        self.write("PUT", f"/znodes{self.path}/a", "3")

    def fill(self) -> None:
        match self.kind:
            case "locks":
                self.write("POST", f"/locks{self.path}", {"owner": "first"}, self.session_header)
            case "groups":
                self.write("POST", f"/groups{self.path}", {"id": "first"}, self.session_header)
            case "barriers":
                self.write("POST", f"/barriers{self.path}", {"parties": 2}, self.session_header)
            case "queues":
                self.write("POST", f"/queues{self.path}", "first")
                taken = self.write("POST", f"/queues{self.path}?take=2&lease=10m", None).json()[0]
                self.write("POST", f"/queues{self.path}", "second")
                self.item, self.fence = taken["item"], taken["fence"]
            case "keys":
                self.write("POST", "/txn", {"then": [{"put": f"{self.key}/{c}", "value": c} for c in "ab"]})
            case "sessions":
                self.write("PUT", f"/znodes{self.path}/a?mode=ephemeral", "3", self.session_header)
            case "services" | "service-health" | "service-targets":
                self.write("PUT", f"/services/{self.name}/b", {"port": 1, "enabled": False}, self.session_header)
            case _:
                self.write("POST", "/txn", {"then": [{"create": f"{self.path}/{c}", "data": "3"} for c in "ab"]})

    def write(self, method: str, url: str, body: Any, headers: dict[str, str] | None = None) -> Response:
        response = self.member.require(method, url, body, headers)
        self.zxid = response.headers.get("quorate-zxid", self.zxid)
        self.first_zxid = self.first_zxid or self.zxid
        self.item_names.numbered(response.headers.get("quorate-item"))
        return response

    def resolve(self, value: Any) -> Any:
        """Replaces each $name in a string or JSON value with that attribute."""
        if isinstance(value, dict):
            return {name: self.resolve(item) for name, item in value.items()}
        if isinstance(value, list):
            return [self.resolve(item) for item in value]
        return re.sub(r"\$(\w+)", lambda m: getattr(self, m[1]), value) if isinstance(value, str) else value

    @property
    def state_url(self) -> str:
        """Shows the effect of a write. With acl, a tree also shows each znode's lifetime and sequence counter."""
        if self.view.route == "/acl" or self.view.query.get("view") == "acl":
            return f"/znodes{self.path}?view=acl"
        if self.view.route.endswith("/failure"):
            return f"/service-health/{self.name}"
        if self.kind in ("locks", "groups", "queues", "counters"):
            return f"/{self.kind}{self.path}"
        return {
            "keys": f"/keys?prefix={self.key}",
            "policies": "/policies",
            "rules": "/rules",
            "secrets": "/rules",
            "services": f"/services/{self.name}/a",
        }.get(self.kind, f"/znodes/{self.name}?view=tree&depth=3&include=data,stat,acl")

    @cached_property
    def session(self) -> dict[str, str]:
        session: dict[str, str] = self.member.require("POST", "/sessions", {"timeout": "40s"}).json()
        self.sessions.append(session)
        if self.kind == "sessions" and self.target == "missing":
            self.close_session(session)
        return session

    @property
    def token(self) -> str:
        return self.session["token"]

    @property
    def session_header(self) -> dict[str, str]:
        return {"Quorate-Session": self.token}

    @property
    def id(self) -> str:
        if self.kind == "cluster":
            return "9" if self.target == "missing" else "1"
        return self.session["id"] if self.kind == "sessions" else "a"

    @cached_property
    def etag(self) -> str:
        url = f"/znodes{self.path}" if "view=tree" in self.state_url else self.state_url
        return self.member.send("GET", url).headers.get("etag", '"0x1"')

    @cached_property
    def holding(self) -> str:
        path = f"/{self.name}-lock"
        return f"{path}@{self.member.require('POST', '/locks' + path, {}, self.session_header).json()['fence']}"

    @cached_property
    def other_queue(self) -> str:
        self.member.require("POST", f"/queues/{self.name}/other", "other")
        return f"/{self.name}/other"

    @cached_property
    def page(self) -> str:
        listing = self.state_url if self.kind == "keys" else f"/znodes{self.path}?view=children"
        return self.member.send("GET", listing + "&limit=1").json().get("next") or "missing"

    def close_session(self, session: dict[str, str]) -> None:
        self.member.send("DELETE", f"/sessions/{session['id']}", None, {"Quorate-Session": session["token"]})

    def close(self) -> None:
        """Removes what would affect later requests."""
        for session in self.sessions:
            self.close_session(session)
        if self.kind == "export":  # leaves the cluster read-only
            self.member.send("DELETE", "/migration")
        if self.kind == "policies":
            self.member.send("DELETE", f"/policies?path={self.path}&allow-wider-access=true")
        if self.kind in ("rules", "secrets"):
            self.member.send("DELETE", f"/rules?path={self.path}")
            self.member.send("DELETE", f"/rules?prefix={self.key}")
            self.member.send("DELETE", "/rules?allKeys=true")
        if self.kind in ("services", "service-health", "service-targets"):
            self.member.send("DELETE", f"/znodes/services/{self.name}?recursive=true")
