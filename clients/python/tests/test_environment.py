"""Connects with the CLI's variables, which are written here as ``NAME=value;NAME=value``."""

from __future__ import annotations

import asyncio
import base64
import os
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import quorate
from fake import FakeMember, Reply
from quorate._reloading_token import ReloadingToken

UNUSABLE = {
    "TOKEN=secret": "QUORATE_SERVER is not set",
    "SERVER=": "QUORATE_SERVER is empty",
    "SERVER=ftp://ann:secret@localhost": "QUORATE_SERVER: an address must be",
    "SERVER=localhost;USER=secret": "name:password",
    "SERVER=localhost;USER=": "QUORATE_USER is empty",
    "SERVER=localhost;TOKEN=a secret": "QUORATE_TOKEN must be one token",
    "SERVER=localhost;TOKEN=secret;TOKEN_FILE=a": "keep one of them",
    "SERVER=localhost;TOKEN_FILE=~/secret": "check QUORATE_TOKEN_FILE",
    "SERVER=localhost;TOKEN_COMMAND=exit 3 #secret": "QUORATE_TOKEN_COMMAND failed with exit status 3",
    "SERVER=localhost;TOKEN_COMMAND=echo a secret": "must be one token",
    "SERVER=https://localhost;KEY=a": "must be set together",
    "SERVER=https://localhost;TRUSTED=~/secret": "check QUORATE_TRUSTED",
    "SERVER=https://localhost;TRUSTED=-----BEGIN secret": "not their content",
    "SERVER=https://localhost,localhost;TRUSTED=a": "QUORATE_SERVER has a plaintext address",
}


def basic(login: str) -> str:
    return "Basic " + base64.b64encode(login.encode()).decode()


def jwt(expiry: int) -> str:
    return "e30." + base64.urlsafe_b64encode(b'{"exp":%d}' % expiry).decode().rstrip("=") + ".c2ln"


class EnvironmentTest(unittest.TestCase):
    def setUp(self) -> None:
        home = tempfile.TemporaryDirectory()
        self.addCleanup(home.cleanup)
        self.home = Path(home.name)
        self.member = FakeMember(lambda request: Reply(200))
        self.addCleanup(self.member.__exit__)

    def environment(self, variables: str) -> Any:
        text = variables.replace("HOST", self.member.address.removeprefix("http://"))
        pairs = (variable.split("=", 1) for variable in text.split(";"))
        values = {"HOME": str(self.home), **{"QUORATE_" + name: value for name, value in pairs}}
        return mock.patch.dict(os.environ, values, clear=True)

    def sent(self, variables: str, **options: Any) -> str:
        with self.environment(variables), quorate.from_environment(**options) as client:
            client.request("GET", "/cluster")
        return self.member.requests[-1].headers["Authorization"]

    def test_unusable_variable_is_an_error_without_secrets(self) -> None:
        for variables, expected in UNUSABLE.items():
            with self.subTest(variables), self.environment(variables):
                with self.assertRaisesRegex(ValueError, expected) as raised:
                    quorate.from_environment()
                self.assertNotIn("secret", str(raised.exception))

    def test_user_overrides_the_address_which_overrides_a_token(self) -> None:
        self.assertEqual(self.sent("SERVER=bob:b@HOST;USER=ann:a:b \r\n;TOKEN=t"), basic("ann:a:b "))
        self.assertEqual(self.sent("SERVER=bob:b@HOST;TOKEN=t"), basic("bob:b"))
        self.assertEqual(self.sent("SERVER=\"HOST\"\n;TOKEN=\ufeff 't'\n"), "Bearer t")

    def test_token_comes_from_a_file_or_a_command(self) -> None:
        (self.home / "token").write_text("filed\r\n", "utf-16")

        self.assertEqual(self.sent("SERVER=HOST;TOKEN_FILE=~/token"), "Bearer filed")
        self.assertEqual(self.sent("SERVER=HOST;TOKEN_COMMAND='echo' 'printed'"), "Bearer printed")

    def test_auth_replaces_the_variables(self) -> None:
        self.assertEqual(self.sent("SERVER=HOST;TOKEN_COMMAND=exit 1", auth="own"), "Bearer own")

    def test_asyncio_client_uses_the_variables(self) -> None:
        async def main() -> None:
            async with await quorate.from_environment_async(timeout=60) as client:
                await client.request("GET", "/cluster")

        with self.environment("SERVER=HOST;TOKEN_COMMAND=echo printed"):
            asyncio.run(main())

        self.assertEqual(self.member.requests[-1].headers["Authorization"], "Bearer printed")

    def test_jwt_is_reloaded_before_it_expires_and_outlasts_a_failed_reload_until_then(self) -> None:
        load = mock.Mock(side_effect=[jwt(300), jwt(600), ValueError("down"), ValueError("down")])
        with mock.patch("quorate._reloading_token.time") as clock:
            clock.time.return_value = 0
            token = ReloadingToken(load, is_cached=True)

            for now, expected in ((239, jwt(300)), (300, jwt(600)), (599, jwt(600))):
                clock.time.return_value = now
                self.assertEqual(token(), expected)
            clock.time.return_value = 600
            self.assertRaisesRegex(ValueError, "down", token)
