"""What an OpenAPI description does not say: valid values, and which routes are views of one resource.

A $name is an attribute of the request's Fixture.
"""

from typing import Any

ZNODE_VIEWS = ("node", "stat", "children", "tree", "history", "acl", "text")

# (method, route): the resource, and the query that selects the same view of it, as the description's prose says.
VIEWS: dict[tuple[str, str], tuple[str, dict[str, str]]] = {
    **{("GET", f"/{v}"): ("/znodes", {"view": v}) for v in ZNODE_VIEWS},
    ("GET", "/children/details"): ("/znodes", {"view": "children", "include": "stat,data"}),
    ("PUT", "/acl"): ("/znodes", {"view": "acl"}),
    ("POST", "/queue-items/take"): ("/queues", {"take": "1"}),
    ("PUT", "/queue-items/lease"): ("/queues", {"item": "$item"}),
    ("GET", "/permissions"): ("/policies", {"path": "$path"}),
}

# These also take the parameter "path" as the rest of the URL's path.
PATH_IN_URL = ("/znodes", "/locks", "/groups", "/queues", "/counters", "/barriers", "/watch")

# An operation takes one of these. Its plain request has the first one that it declares.
SUBJECTS = ["path", "key", "prefix", "keyBase64", "prefixBase64", "allKeys"]

# Values of parameters, headers and JSON fields. Booleans, enumerations and other integers follow from their schema.
VALUES: dict[str, list[Any]] = {
    "Idempotency-Key": ["$name"],
    "If-Match": ["$etag", '"0x1"', "*"],
    "If-None-Match": ["$etag", "*"],
    "Last-Event-ID": ["$first_zxid"],
    "Prefer": ["wait=1"],
    "Quorate-Deregistration": ["$zxid"],
    "Quorate-Holding": ["$holding", "/$name/released@0x1"],
    "Quorate-Max-Staleness": ["1m"],
    "Quorate-Min-Zxid": ["$zxid"],
    "Quorate-Process": ["first"],
    "Quorate-Session": ["$token"],
    "acl": ['[{"scheme":"world","id":"anyone","perms":["read","write","delete","admin"]}]'],
    "after": ["a"],
    "allow-wider-access": ["true", "false", "ip:127.0.0.1"],
    "at": ["$first_zxid"],
    "cluster": ["other"],
    "dead": ["/$name/dead"],
    "delay": ["1h"],
    "digest": ["0"],
    "duration": ["1m"],
    "every": ["1h"],
    "fence": ["$fence"],
    "from": ["$first_zxid", "$path/a"],  # of a diff, and of a tree
    "include": ["data", "stat", "data,stat"],
    "item": ["$item"],
    "key": ["$key"],
    "keyBase64": ["$key_base64"],
    "lease": ["10m"],
    "metadata": ["zone=a"],
    "name": ["a"],
    "page": ["$page"],
    "path": ["$path"],
    "prefix": ["$key"],
    "prefixBase64": ["$key_base64"],
    "revision": [1],
    "since": ["$first_zxid"],
    "team": ["shop"],
    "to": ["$zxid"],
    "ttl": ["1h"],
    "until": ["$zxid", "$first_zxid"],
    "version": [0, 1],
    "who": ["ip:127.0.0.1"],
}

ACL = [{"scheme": "world", "id": "anyone", "perms": ["read", "write", "create", "delete", "admin"]}]
IP_ACL = [{"scheme": "ip", "id": "127.0.0.1", "perms": ["all"]}]
QUERY = {"sql": "SELECT path, size FROM znodes WHERE path LIKE ? ORDER BY path", "parameters": ["$path%"]}

# JSON bodies; the plain request has the first. The description's examples are not sent, because some name other hosts.
BODIES: dict[str, list[Any]] = {
    "PUT /acl": [{"acl": ACL}],
    "POST /barriers": [{"parties": 1}, {"parties": 2}],
    "POST /cluster/leader": [{"id": 1}, {"id": 9}],
    "POST /cluster/members": [{"id": 1, "address": "$unreachable"}],
    "PATCH /cluster/members/{id}": [{"address": "$unreachable"}],
    "PATCH /cluster/settings": [{"maxDataSize": "2MB"}],
    "POST /copy": [{"from": "$path", "to": "/$name/copy"}],
    "POST /counters": [{"add": 5}],
    "PUT /counters": [{"value": 5}],
    "POST /digests": [{"user": "alice", "password": "secret"}],
    "POST /get": [{"paths": ["$path", "$path/a", "/$name/missing"]}],
    "POST /groups": [{"id": "second", "data": "value"}],
    "POST /keys/login": [{"name": "root", "password": "secret"}],
    "POST /keys/restore": [{"prefix": "$key", "revision": 1}],
    "POST /locks": [{"owner": "second"}],
    "POST /migration": [{"from": "$unreachable"}],
    "POST /migration/finish": [{}],
    "POST /mirror": [{"from": "http://$unreachable", "path": "/", "into": "/"}],
    "POST /plan": [
        {"path": "$path", "mode": "apply", "records": [{"path": "$path", "data": "7"}, {"path": "$path/c"}]},
        {"path": "$path", "mode": "import", "records": [{"path": "$path", "data": "7", "acl": IP_ACL, "ttl": "1h"}]},
        {"path": "$path", "mode": "restore", "records": [{"path": "$path", "data": "7", "restricted": True}]},
    ],
    "PATCH /policies": [{"add": [{"who": "world:anyone", "perms": ["all"]}]}],
    "PUT /policies": [{"grants": [{"who": "world:anyone", "perms": ["all"]}]}],
    "POST /query": [QUERY, {"sql": "SELECT * FROM znodes WHERE path = '/none'"}],
    "POST /query/csv": [QUERY],
    "POST /queue-items/requeue": [{"from": "$path", "to": "$other_queue"}, {"from": "$path", "to": "/$name/missing"}],
    "PUT /queues": [{"maxItems": 5}],
    "POST /restore": [{"path": "$path", "at": "$first_zxid"}],
    "PUT /rules": [{"keepVersions": 5}, {"match": "*", "format": "json", "schema": {"type": "integer"}}],
    "POST /rules/validate-all": [
        {"values": [{"path": "$path", "data": "{"}]},
        {"values": [], "ruleChanges": [{"path": "$path", "rules": [{"schema": {"type": "string"}}]}]},
    ],
    "POST /secrets/match": [{"paths": ["$path"]}],
    "PUT /services/{name}/{id}": [{"address": "127.0.0.1", "port": 2, "metadata": {"zone": "a"}}],
    "PUT /services/{name}/{id}/failure": [{"address": "127.0.0.1", "port": 2, "output": "refused"}],
    "POST /setup": [{}],
    "PATCH /services/{name}/{id}": [{"enabled": False}],
    "POST /sessions": [{"timeout": "30s"}],
    "POST /txn": [
        {"if": [{"path": "$path", "version": 1}], "then": [{"set": "$path", "data": "7"}], "else": [{"get": "$path"}]},
        {"if": [{"path": "$path", "exists": False}], "then": [{"create": "$path/a", "parents": True}]},
        {"if": [{"path": "$path", "etag": "$etag"}], "then": [{"delete": "$path"}]},
        {"then": [{"check": "$path", "version": 1}, {"setAcl": "$path", "acl": ACL}]},
        {"then": [{"create": "$path/n-", "sequential": True, "ttl": "1h"}]},
        {"then": [{"upsert": "$path", "data": "7"}, {"upsert": "$path/u", "data": "8"}]},
        {"then": [{"setAcl": "$path", "acl": IP_ACL}, {"create": "$path/b/c", "parents": True, "inheritAcl": True}]},
        {"then": [{"set": "$path", "data": "7", "origin": {"restricted": True}}]},
        {"then": [{"set": "$path", "data": "7", "origin": {"acl": ACL}}]},
        {"if": [{"key": "$key", "exists": False}], "then": [{"put": "$key", "value": "7"}, {"deleteKey": "$key/a"}]},
    ],
}
