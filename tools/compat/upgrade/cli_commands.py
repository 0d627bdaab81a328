"""Runs a release's CLI against one member, and records the exit statuses and the output."""

import json
import re
import shlex
import tempfile
from pathlib import Path
from typing import Any

import released_cli
from comparison import ItemNames
from member import Member

# $zxid is the position after the first command, and $taken the item and fencing token that take printed.
COMMANDS = """
set /cli/app/colour blue --parents
set /cli/app/colour green --version 0
set /cli/app/colour red --version 0
create /cli/app/job- 1 --sequential
create /cli/app/colour
create /cli/lease 1 --ttl 1h
set /cli/lease 2
get /cli/app/colour
get /cli/missing
ls /cli/app
tree /cli
txn '{"then":[{"create":"/cli/size","data":"1"}]}'
query "SELECT path, size FROM znodes WHERE path LIKE '/cli/%' ORDER BY path"
history /cli/app/colour
diff /cli/app --from $zxid
watch /cli/app --since $zxid --count 2
acl /cli/size world:anyone:read,admin
policy /cli/app world:anyone:all
rule /cli/app --keep-versions 5
export /cli/app app.jsonl
import app.jsonl /cli/imported
copy /cli/app /cli/copied
move /cli/copied /cli/moved
plan files /cli/config
apply files /cli/config --yes
pull /cli/config pulled
run /cli/config -- true
restore /cli/app --at $zxid --yes
set /cli/app/colour black
restore /cli/app --at $zxid --restore-acls --in-batches --yes
apply files /cli/config --hidden --in-batches --delete --yes
set /cli/private/password secret --parents --holding none
acl /cli/private/password ip:127.0.0.1:all
copy /cli/private /cli/private-copy
acl /cli/private-copy/password world:anyone:all
acl /cli/private-copy/password world:anyone:all --allow-wider-access
policy /cli/private ip:127.0.0.1:all
set /cli/private/salary 1
export /cli/private private.jsonl
import private.jsonl /cli/published
import private.jsonl /cli/published --allow-wider-access
rule --all-keys --keep-versions 2
rule --all-keys --remove
rule /cli/size --validate files/port --no-require-rule
txn '{"then":[{"upsert":"/cli/upserted","data":"1"}]}'
txn '{"if":[{"path":"/cli/missing","exists":true}],"then":[{"delete":"/cli/upserted"}]}'
delete /cli/private-copy --recursive --in-batches
delete /cli/moved --recursive
tree /cli
lock /cli/lock -- echo held
lead /cli/group -- echo leading
register cli --port 1 -- true
set /services/cli/a '{"name":"cli","id":"a","address":"127.0.0.1","port":1}' --parents
drain cli a
enable cli a
delete /services/cli/a
put /cli/queue first
put /cli/queue second
take /cli/queue --lease 1h --wait 5s
done /cli/queue $taken
put /cli/retries third
requeue /cli/queue /cli/retries
query "SELECT path, '=' AS formula FROM znodes WHERE path = '/cli/size'" -o csv
plan files /cli/unapplied --exit-code
plan --setup teams.yaml --exit-code
apply --setup teams.yaml --yes
export --setup /cli/teams
rule /cli/teams/shop --team sales
policy --who ip:192.0.2.1
policy /cli/teams --revoke ip:192.0.2.1
policy /cli/teams --revoke ip:192.0.2.1 --recursive
apply --setup teams.yaml --delete --yes
"""

# Their output describes the member, or prints a response whose fields the generated requests compare.
STATUS_ONLY = """
stat /cli/app
purge /cli/app --yes
locks /cli
queues /cli
services
sessions
cluster
cluster --wait 30s
top
doctor
backup quorate.backup
restore /cli/app --from-backup quorate.backup --dry-run
delete /written-by-release
restore /written-by-release --from-backup release.backup --yes
get /written-by-release
"""

SETUP = """
/cli/teams:
  grants: {"world:anyone": [all], "ip:192.0.2.1": [read]}
/cli/teams/shop:
  grants: {"ip:192.0.2.1": [write]}
  rules: [{team: shop, maxBytes: 1MB}]
/cli/teams/shop/orders:
  queue: {maxAttempts: 5, dead: /cli/teams/shop/failed}
"""

# In the release's directory. Its CLI cannot read a backup of a later format level.
BACKUP = "release.backup"


def prepare(release: Path, member: Member) -> None:
    """Downloads a backup from a member of the release."""
    (release / BACKUP).write_bytes(member.require("GET", "/backup").body)


def documented(release: Path) -> set[str]:
    """The commands in the release's CLI reference."""
    return set(re.findall(r"^## (quorate \S+)", (release / "docs/using/cli-reference.md").read_text(), re.MULTILINE))


def record(release: Path, member: Member) -> dict[str, Any]:
    item_names = ItemNames()
    results: dict[str, Any] = {}
    zxid = taken = ""
    with tempfile.TemporaryDirectory() as home, released_cli.started(release, Path(home), member.url) as run:
        Path(home, "files").mkdir()
        Path(home, "files/port").write_text("80")
        Path(home, "files/.env").write_text("A=1")
        Path(home, "teams.yaml").write_text(SETUP)
        Path(home, BACKUP).symlink_to(release / BACKUP)
        for line in filter(None, (COMMANDS + STATUS_ONLY).splitlines()):
            done = run(shlex.split(line.replace("$zxid", zxid).replace("$taken", taken)))
            if line.startswith("take "):
                taken = done.stdout.partition("\n")[0]
            zxid = zxid or member.require("GET", "/znodes/cli").headers["quorate-zxid"]
            result: dict[str, Any] = {"status": done.returncode, "error": done.stderr}
            if line == "doctor" and done.returncode == 1 and not done.stderr:
                result["status"] = 0  # it worked: an unfinalized upgrade is one of its findings
            if line in COMMANDS.splitlines():
                lines = item_names.numbered(re.sub(" +", " ", done.stdout).splitlines())
                result["output"] = [json.loads(text) if text.startswith("{") else text for text in lines]
            results[f"quorate {line} (step {len(results) + 1})"] = result
    member.connection.close()  # the member may have closed it as idle
    member.close_sessions()
    return results
