"""Tests the README's change of CA and revocation with a closed cluster. Started by ./run.

cert-manager does not run: openssl issues the rendered Certificate objects in its place.
"""

import contextlib
import ssl
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from control_plane import request, wait_for
from release import NAMESPACE, Release, check, start

NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
CERTIFICATE_RESOURCE = {
    "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
    "metadata": {"name": "certificates.cert-manager.io"},
    "spec": {
        "group": "cert-manager.io", "scope": "Namespaced", "names": {"kind": "Certificate", "plural": "certificates"},
        "versions": [{"name": "v1", "served": True, "storage": True,
                      "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}],
    },
}


class Issuer:
    """A CA whose files are in one directory."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        directory.mkdir()
        (directory / "index").touch()
        (directory / "ca.cnf").write_text("[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\n")
        self._openssl(f"req -x509 {NEW_KEY} -subj /CN={directory.name} -keyout ca.key -out ca.crt")

    def _openssl(self, arguments: str) -> None:
        subprocess.run(["openssl", *arguments.split()], cwd=self.directory, check=True, capture_output=True)

    def issue(self, spec: Any) -> dict[str, Path]:
        """The contents of the Certificate's Secret. Like cert-manager's, its ca.crt has only this CA."""
        name = spec["commonName"]
        extensions = "-addext basicConstraints=CA:FALSE"
        if "dnsNames" in spec:
            extensions += " -addext subjectAltName=" + ",".join(f"DNS:{each}" for each in spec["dnsNames"])
        self._openssl(f"req -x509 {NEW_KEY} -CA ca.crt -CAkey ca.key -subj /CN={name} {extensions}"
                      f" -keyout {name}.key -out {name}.crt")
        return {"tls.crt": self.directory / f"{name}.crt", "tls.key": self.directory / f"{name}.key",
                "ca.crt": self.directory / "ca.crt"}

    def crl(self, *revoked: str) -> Path:
        signer = "ca -config ca.cnf -cert ca.crt -keyfile ca.key"
        for name in revoked:
            self._openssl(f"{signer} -revoke {name}.crt")
        self._openssl(f"{signer} -gencrl -crldays 1 -out ca.crl")
        return self.directory / "ca.crl"

    def admin(self, bundle: Path) -> ssl.SSLContext:
        """A client with this CA's certificate for the operator."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False  # it connects to the pod's address
        context.load_verify_locations(bundle)
        context.load_cert_chain(self.directory / "admin.crt", self.directory / "admin.key")
        return context


def certificates(release: Release) -> Any:
    return release.plane.api(f"/apis/cert-manager.io/v1/namespaces/{NAMESPACE}/certificates")["items"]


def issue_all(release: Release, issuer: Issuer) -> None:
    for certificate in certificates(release):
        spec = certificate["spec"]
        check(spec["issuerRef"]["name"] == issuer.directory.name, f"{spec['secretName']} names the issuer", spec)
        release.store("Secret", spec["secretName"], issuer.issue(spec))


def bundle_of(*issuers: Issuer) -> Path:
    bundle = issuers[0].directory.with_name("-".join(each.directory.name for each in issuers) + ".pem")
    bundle.write_text("".join((each.directory / "ca.crt").read_text() for each in issuers))
    return bundle


def accepting(release: Release, client: ssl.SSLContext) -> list[int]:
    """The members at which the client can write, on a new connection."""
    members = []
    for member in (1, 2, 3):
        with contextlib.suppress(OSError):
            request(release.url(member, "/znodes/colour").replace("http:", "https:"), "PUT", b"blue", tls=client)
            members.append(member)
    return members


def main(jar: str, work: Path) -> None:
    release = start(jar, work)
    release.apply(CERTIFICATE_RESOURCE)
    release.succeeds("kubectl", "wait", "--for=condition=Established", "crd/certificates.cert-manager.io")
    old, new = Issuer(work / "old"), Issuer(work / "new")
    both = bundle_of(old, new)
    release.values += ["--set=closed=true", "--set=tls.issuer.name=old"]
    with ThreadPoolExecutor() as background:
        installation = background.submit(release.upgrade, 3)  # waits for a ready member, and so for the certificates
        wait_for("both certificates are requested", lambda: len(certificates(release)) == 2)
        issue_all(release, old)
        installation.result()
    release.deploy(3)
    wait_for("the operator can write", lambda: accepting(release, old.admin(both)) == [1, 2, 3])

    release.store("ConfigMap", "quorate-trusted", {"ca.crt": both})
    release.store("ConfigMap", "quorate-crl", {"ca.crl": new.crl()})
    release.values.append("--set=tls.trusted.configMap=quorate-trusted")
    release.mount({"name": "crl", "configMap": {"name": "quorate-crl"}}, "/crl", "quorate.tls.crl", "ca.crl")
    release.deploy(3)

    pods = set(release.kubelet.pods)
    release.values.append("--set=tls.issuer.name=new")
    release.deploy(3)
    issue_all(release, new)
    wait_for("all members present the new certificate",
             lambda: accepting(release, new.admin(bundle_of(new))) == [1, 2, 3])
    members = accepting(release, old.admin(both))
    check(members == [1, 2, 3], "a client of the old CA still writes at members of the new CA", members)

    release.store("ConfigMap", "quorate-trusted", {"ca.crt": bundle_of(new)})
    wait_for("the old CA is rejected", lambda: not accepting(release, old.admin(both)))
    members = accepting(release, new.admin(both))
    check(members == [1, 2, 3], "only clients of the new CA write once the old one has left the bundle", members)

    release.store("ConfigMap", "quorate-crl", {"ca.crl": new.crl("admin")})
    wait_for("the revoked certificate is rejected", lambda: not accepting(release, new.admin(both)))
    new.issue({"commonName": "admin"})
    members = accepting(release, new.admin(both))
    check(members == [1, 2, 3], "a CRL rejects the revoked certificate, but not its replacement", members)
    check(set(release.kubelet.pods) == pods, "no pod restarts once the bundle and the CRL are mounted")


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))
