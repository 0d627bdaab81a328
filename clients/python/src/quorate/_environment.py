"""The CLI's environment variables, as clients/RULES.md specifies them. No error message contains a secret."""

from __future__ import annotations

import codecs
import os
import re
import subprocess
import unicodedata
from collections.abc import Mapping
from pathlib import Path
from typing import Optional

from ._auth import Credentials
from ._members import parse_address
from ._reloading_token import ReloadingToken
from ._tls import TlsFiles

_SERVER = "QUORATE_SERVER"
_USER = "QUORATE_USER"
_TOKEN, _TOKEN_FILE, _TOKEN_COMMAND = _TOKENS = ("QUORATE_TOKEN", "QUORATE_TOKEN_FILE", "QUORATE_TOKEN_COMMAND")
_TRUSTED, _CERTIFICATE, _KEY = _TLS_FILES = ("QUORATE_TRUSTED", "QUORATE_CERTIFICATE", "QUORATE_KEY")

_QUOTE_PAIRS = ('""', "''", "\u201c\u201d", "\u2018\u2019")
_MAX_TOKEN_BYTES = 64 * 1024
_COMMAND_SECONDS = 25


class ConnectionVariables:
    """Raises `ValueError` for a variable that is unusable."""

    def __init__(self, environment: Mapping[str, str]) -> None:
        self._environment = environment
        servers = [one.strip() for one in (self._value(_SERVER) or "").split(",") if one.strip()]
        if not servers:
            raise ValueError(f"{_SERVER} is not set: set it to the members' URLs, or source a client folder's env")
        try:
            parsed = [parse_address(one) for one in servers]
        except ValueError as e:
            raise ValueError(f"{_SERVER}: {e}") from None
        self.addresses = tuple(address for address, _ in parsed)
        self._address_login = next((login for _, login in reversed(parsed) if login), None)

    def credentials(self) -> Credentials:
        """Reads a token's file, or runs its command."""
        names = [name for name in _TOKENS if name in self._environment]
        if len(names) > 1:
            raise ValueError(f"{' and '.join(names)} are set; keep one of them")
        token = self._value(names[0]) if names else None
        login = self._value(_USER) or self._address_login
        if login:
            user, colon, password = login.partition(":")
            if not user or not colon:
                raise ValueError(f"{_USER}, or the user in {_SERVER}, must have the format name:password")
            return user, password
        if token is None:
            return None
        if _TOKEN in names:
            return _require_token(_TOKEN, token)
        if _TOKEN_FILE in names:
            file = Path(_expand_home(token)).absolute()
            return ReloadingToken(lambda: _token_of_file(file), is_cached=False)
        command = token
        return ReloadingToken(lambda: _token_of_command(command), is_cached=True)

    def tls(self) -> Optional[TlsFiles]:
        names = [name for name in _TLS_FILES if name in self._environment]
        if not names:
            return None
        if (_CERTIFICATE in names) != (_KEY in names):
            raise ValueError(f"{_CERTIFICATE} and {_KEY} must be set together")
        if not all(address.startswith("https://") for address in self.addresses):
            raise ValueError(f"{_SERVER} has a plaintext address: use https://, or unset {', '.join(names)}")
        files = [file and _expand_home(file) for file in map(self._value, _TLS_FILES)]
        try:
            return TlsFiles(*files)
        except (OSError, ValueError) as e:
            raise ValueError(f"{e}; check {', '.join(names)}") from e

    def _value(self, name: str) -> Optional[str]:
        """Removes what secret stores and ``docker run --env-file`` leave around a value."""
        if name not in self._environment:
            return None
        text = self._environment[name].removeprefix("\ufeff").rstrip("\r\n")
        if name != _USER:  # A password may end with a space.
            text = _strip(text)
        if name != _TOKEN_COMMAND:
            text = _unquote(text)
        if not text:
            raise ValueError(f"{name} is empty: set a value or remove it")
        if any(unicodedata.category(char) == "Cc" for char in text):
            raise ValueError(f"{name} contains a line break or another control character")
        return text


def _token_of_file(file: Path) -> str:
    try:
        with file.open("rb") as stream:
            return _parse_token(f"the content of {_TOKEN_FILE}", stream.read(_MAX_TOKEN_BYTES + 1))
    except OSError as e:  # It quotes the name, which may be a token.
        raise ValueError(f"{e.strerror}; check {_TOKEN_FILE}, which takes a file's name") from None


def _token_of_command(command: str) -> str:
    try:
        result = subprocess.run(
            command, shell=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, timeout=_COMMAND_SECONDS, check=False
        )
    except subprocess.TimeoutExpired:  # Its message quotes the command, which may contain a secret.
        raise ValueError(f"{_TOKEN_COMMAND} did not finish within {_COMMAND_SECONDS} s") from None
    if result.returncode != 0:
        raise ValueError(f"{_TOKEN_COMMAND} failed with exit status {result.returncode}")
    return _parse_token(f"the output of {_TOKEN_COMMAND}", result.stdout)


def _parse_token(source: str, content: bytes) -> str:
    encoding = "utf-16" if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8"
    text = "" if len(content) > _MAX_TOKEN_BYTES else content.decode(encoding, errors="replace")
    return _require_token(source, _unquote(_strip(text)))


def _require_token(source: str, text: str) -> str:
    if not re.fullmatch("[!-~]+", text):
        raise ValueError(f"{source} must be one token of at most 64 KB, without spaces or other text")
    return text


def _expand_home(file: str) -> str:
    return os.path.expanduser(file) if file.startswith("~/") else file


def _strip(text: str) -> str:
    """Also strips invisible characters, such as a byte order mark."""
    return text.strip("".join(char for char in set(text) if char.isspace() or unicodedata.category(char) == "Cf"))


def _unquote(text: str) -> str:
    return text[1:-1] if len(text) > 1 and text[0] + text[-1] in _QUOTE_PAIRS else text
