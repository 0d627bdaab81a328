"""Requires one success of each operation and command on the release, because 2 equal errors prove little."""

import re
from typing import Any

from comparison import is_success

# What the gate does not cover, by reason. It still compares the errors of these operations.
UNCOVERED = {
    "needs more members": [
        "POST /cluster/members",
        "PATCH /cluster/members/{id}",
        "DELETE /cluster/members/{id}",
        "quorate member",
    ],
    "needs a second cluster": [
        "GET /mirror",
        "GET /mirror/policy-differences",
        "POST /mirror",
        "DELETE /mirror",
        "POST /mirror/promote",
        "POST /mirror/resync",
    ],
    "needs ZooKeeper or etcd": [
        "GET /migration",
        "POST /migration",
        "DELETE /migration",
        "POST /migration/finish",
        "quorate migrate",
    ],
    "needs authentication": ["GET /login", "POST /keys/login", "quorate login", "quorate logout"],
    "works without a running member": [
        f"quorate {name}"
        for name in "certificates completion decrypt encryption-key etcd-config init manual recover server".split()
    ],
}


def passes(results: dict[str, Any], commands: set[str]) -> bool:
    """Prints what never succeeded among the release's `results` and its `commands`."""
    succeeded = {operation(case) for case, result in results.items() if is_success(result)}
    missing = ({operation(case) for case in results} | commands) - succeeded
    for reason, names in UNCOVERED.items():
        if listed := missing.intersection(names):
            print(f"not covered, {reason}: {', '.join(sorted(listed))}")
            missing -= listed
    for name in sorted(missing):
        print(f"NO SUCCESS of {name} on the release: add or correct its sample, or list it in uncovered.py")
    return not missing


def operation(case: str) -> str:
    """Such as "PUT /znodes", "quorate get" or "generated java"."""
    return " ".join(re.split(r"[ ?$]", case)[:2])
