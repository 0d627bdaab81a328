"""TLS contexts that follow the renewal of their files."""

from __future__ import annotations

import functools
import os
import ssl
import time
from pathlib import Path
from typing import NoReturn, Optional, Union

from ._runtime import log

POLL_SECONDS = 1.0

_FileName = Union[None, str, "os.PathLike[str]"]


class TlsFiles:
    """PEM files that are reloaded when their content changes. Unusable ones leave the last context in use.

    ``ca`` has the trusted CA certificates, and defaults to the system's. ``cert`` has the client certificate and any
    intermediates, and ``key`` its unencrypted private key. Raises `OSError` or `ValueError` if a file is unusable now.
    """

    def __init__(self, ca: _FileName = None, cert: _FileName = None, key: _FileName = None) -> None:
        if (cert is None) != (key is None):
            raise ValueError("cert and key must be set together")
        self._ca, self._cert, self._key = _path("ca", ca), _path("cert", cert), _path("key", key)
        # One value, because threads replace it without a lock, which a forked child could inherit while it is held.
        self._loaded = (self._read(), self._load())
        self._polled_at = time.monotonic()
        self._problem = ""

    def _current(self) -> ssl.SSLContext:
        if time.monotonic() - self._polled_at >= POLL_SECONDS:
            self._polled_at = time.monotonic()
            try:
                contents = self._read()  # First, so that the next poll notices a change during the load.
                if contents != self._loaded[0]:
                    self._loaded = (contents, self._load())
                self._problem = ""
            except (OSError, ValueError) as e:
                if str(e) != self._problem:
                    self._problem = str(e)
                    log.warning("Ignoring the changed TLS files until they are usable: %s", e)
        return self._loaded[1]

    def _read(self) -> list[bytes]:
        return [_read_pem(file) for file in (self._ca, self._cert, self._key) if file]

    def _load(self) -> ssl.SSLContext:
        try:
            context = ssl.create_default_context(cafile=self._ca)
        except ssl.SSLError as e:
            raise ValueError(f"{self._ca} must contain CA certificates in PEM format: {e}") from e
        if self._cert:
            try:
                context.load_cert_chain(self._cert, self._key, password=self._reject_encrypted_key)
            except ssl.SSLError as e:
                raise ValueError(f"{self._cert} and {self._key} must be a PEM certificate and its key: {e}") from e
        return context

    def _reject_encrypted_key(self) -> NoReturn:
        """OpenSSL would otherwise block on a password prompt."""
        raise ValueError(f"{self._key} has an encrypted key; decrypt it with: openssl pkey -in OLD -out NEW")


Tls = Union[None, ssl.SSLContext, TlsFiles]


def current_context(tls: Tls) -> ssl.SSLContext:
    return tls._current() if isinstance(tls, TlsFiles) else tls or _default_context()


@functools.cache
def _default_context() -> ssl.SSLContext:
    return ssl.create_default_context()


def _path(purpose: str, name: _FileName) -> Optional[Path]:
    """Does not resolve symbolic links, which Kubernetes replaces to update a secret."""
    if name is not None and not os.path.exists(name):  # The name may be a key, which the system's error would quote.
        raise FileNotFoundError(f"the {purpose} file does not exist: pass the names of files, not their content")
    return None if name is None else Path(name).absolute()


def _read_pem(file: Path) -> bytes:
    if file.exists() and not file.is_file():
        raise ValueError(f"{file} is not a regular file; to read a pipe, pass an ssl.SSLContext")
    content = file.read_bytes()
    if not 0 < content.count(b"-----BEGIN") == content.count(b"-----END"):
        raise ValueError(f"{file} is truncated, or is not PEM in ASCII or UTF-8")
    return content
