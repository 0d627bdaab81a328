"""The rules that all calls share. Every public method is found by reflection, and is called or listed in `EXEMPT`."""

from __future__ import annotations

import inspect
import threading
import uuid
from collections.abc import Awaitable
from typing import Any, Callable, NamedTuple

import quorate
from members import WithMembers

ALL: tuple[quorate.Permission, ...] = ("read", "write", "create", "delete", "admin")
ANYONE = [quorate.AclEntry("world", "anyone", ALL)]
STRANGER = [quorate.AclEntry("ip", "192.0.2.1", ALL)]

CLIENT_CALLS = """
    get find list get_all exists stat acl children cache watch leader group service
    set set_acl update create delete commit register lock lead
"""

# By class, without the prefix Async.
CALLS = {
    "Client": CLIENT_CALLS,
    "Transaction": "create set upsert delete check add if_version if_exists if_absent",
    "Counter": "get set add",
    "Queue": "put take take_unless work depth",
}

# The other classes and methods, by the reason why the rules do not apply.
EXEMPT = {
    "returns an object whose own methods are called": "Client.transaction Client.queue Client.counter",
    "sends or arranges the operations": "Transaction.commit Transaction.execute Transaction.otherwise",
    "names no znode": "Client.on_state Client.on_call Client.close Attempt TlsFiles",
    "sends the application's own request": "Client.request",
    "uses what a checked call has opened, under the same path": (
        "Cache Watch Group Service Registration Hold Lock Leadership Item Transaction.done"
    ),
}

# A value for each required parameter, except those that name a znode.
EXAMPLES: dict[str, object] = {
    "data": "8",
    "acl": ANYONE,
    "function": lambda _: "8",
    "task": lambda _: None,
    "id": "instance",
    "port": 80,
    "version": 0,
    "value": 8,
    "given_up": threading.Event(),
    "timeout": 1,
    "lease": 30,
}


class Call(NamedTuple):
    owner: type
    name: str

    @property
    def kind(self) -> str:
        return self.owner.__name__.removeprefix("Async")

    @property
    def has_case(self) -> bool:
        return self.name in CALLS.get(self.kind, "").split()

    @property
    def names_service(self) -> bool:
        return self.name in ("service", "register")

    def arguments(self, path: object) -> dict[str, object]:
        names = {"path": path, "name": path, "service": path, "paths": [path], "operations": [{"delete": path}]}
        examples = {**EXAMPLES, **names}
        _, *parameters = inspect.signature(getattr(self.owner, self.name)).parameters.values()
        needed = [each for each in parameters if each.default is each.empty or each.default == b""]
        return {each.name: examples[each.name] for each in needed}


def public_methods() -> list[Call]:
    classes = [each for each in map(vars(quorate).get, quorate.__all__) if inspect.isclass(each)]
    return [
        Call(owner, name)
        for owner in classes
        if not issubclass(owner, (tuple, str, Exception))
        for name, _ in inspect.getmembers(owner, inspect.isfunction)
        if not name.startswith("_")
    ]


async def completed(result: Any) -> Any:
    return await result if inspect.isawaitable(result) else result


class PublicMethodsTest(WithMembers):
    def setUp(self) -> None:
        super().setUp()
        self.name = self.path[1:]
        self.open = f"{self.path}/open"
        self.client.set(self.open, "7")

    def for_each_call(self, check: Callable[[Any, Call], Awaitable[None]]) -> None:
        async def work(async_client: quorate.AsyncClient) -> None:
            for call in (each for each in public_methods() if each.has_case):
                with self.subTest(f"{call.owner.__name__}.{call.name}"):
                    await check(async_client if call.owner.__name__.startswith("Async") else self.client, call)

        self.play(work)

    async def outcome(self, client: Any, call: Call, path: object, /, **changed: object) -> str:
        """Returns ``ok``, the error's code, or ``invalid`` for an argument of a wrong type."""
        try:
            if call.kind in ("Counter", "Queue"):
                receiver = getattr(client, call.kind.lower())(path)
            else:
                receiver = client.transaction() if call.kind == "Transaction" else client
            result = await completed(getattr(receiver, call.name)(**{**call.arguments(path), **changed}))
            if call.kind == "Transaction":
                await completed(receiver.commit())
            elif call.name in ("lock", "lead"):
                await completed(result.acquire())
                await completed(result.release())
            elif call.name == "watch":
                self.assertIsNone(await completed(result.next(0.1)))
                await completed(result.close())
        except quorate.QuorateError as e:
            return e.code
        except TypeError:
            return "invalid"
        return "ok"

    def test_every_public_method_has_a_case_or_a_reason(self) -> None:
        exempt = " ".join(EXEMPT.values()).split()

        without_case = [call for call in public_methods() if not call.has_case and call.kind not in exempt]

        self.assertEqual([call for call in without_case if f"{call.kind}.{call.name}" not in exempt], [])

    def test_call_without_permission_fails(self) -> None:
        restricted, denied = f"{self.path}/restricted", f"{self.path}/restricted/denied"
        self.client.create(restricted, acl=ANYONE)
        self.client.create(denied, "7", acl=STRANGER)
        self.client.set_acl(restricted, [quorate.AclEntry("world", "anyone", ["admin"])], recursive=False)
        self.addCleanup(self.client.set_acl, restricted, ANYONE)
        with self.client.transaction(check=False) as transaction:
            transaction.if_absent("/services")
            transaction.create("/services")
        self.addCleanup(self.client.delete, self.client.create(f"/services/{self.name}", acl=STRANGER))

        async def check(client: Any, call: Call) -> None:
            self.assertEqual(await self.outcome(client, call, self.name if call.names_service else denied), "NOAUTH")

        self.for_each_call(check)

    def test_malformed_path_is_rejected(self) -> None:
        async def check(client: Any, call: Call) -> None:
            paths = [f"{self.name}/"] if call.names_service else [self.name, f"/{self.path}", f"{self.open}/"]
            for path in ("", *paths):
                self.assertEqual(await self.outcome(client, call, path), "BADARGUMENTS", path)
            self.assertIn(await self.outcome(client, call, None), ("BADARGUMENTS", "invalid"))

        self.for_each_call(check)

    def test_sequential_create_with_an_empty_path_is_rejected(self) -> None:
        with self.assertRaisesRegex(quorate.QuorateError, "must start with one slash"):
            self.client.create("", sequential=True)

    def test_none_is_rejected_and_writes_nothing(self) -> None:
        async def check(client: Any, call: Call) -> None:
            target, before = self.name if call.names_service else self.open, self.client.stat(self.open)
            for name in call.arguments(target).keys() - {"given_up", "timeout"}:
                outcome = await self.outcome(client, call, target, **{name: None})

                self.assertIn(outcome, ("BADARGUMENTS", "invalid"), name)
                self.assertEqual(self.client.stat(self.open), before, name)

        self.for_each_call(check)

    def test_missing_value_in_a_raw_operation_is_rejected(self) -> None:
        values: list[dict[str, None]] = [{}, {"data": None}, {"dataBase64": None}]
        for operation in ({kind: self.open, **value} for kind in ("set", "upsert") for value in values):
            self.assertRaisesRegex(TypeError, "for an empty value", self.client.commit, [operation])

        self.assertEqual(self.client.get(self.open).text, "7")

    def test_write_has_the_same_result_alone_and_in_a_transaction(self) -> None:
        async def effect(client: Any, call: Call, child: str) -> object:
            folder = f"{self.path}/{uuid.uuid4().hex}"
            self.client.set(f"{folder}/leaf", "7", content_type="text/x-old")
            outcome = await self.outcome(client, call, folder + child)
            znodes = self.client.get_all(folder + each for each in children).values()
            return outcome, [(each.path[len(folder) :], each.data, each.content_type) for each in znodes]

        async def check(client: Any, call: Call) -> None:
            if call.kind == "Transaction" and call.name != "check" and not call.name.startswith("if_"):
                name = "set" if call.name == "upsert" else call.name
                alone = Call(quorate.Counter if name == "add" else quorate.Client, name)
                # A transaction's set never creates a znode; its upsert does.
                for child in children[:2] if call.name == "set" else children:
                    self.assertEqual(await effect(client, call, child), await effect(self.client, alone, child), child)

        children = ("", "/leaf", "/new", "/new/below")
        self.for_each_call(check)
