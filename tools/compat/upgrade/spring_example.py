"""Builds a release's examples/spring-cloud with this build's starter, and runs it against this build."""

import contextlib
import os
import re
import shutil
import subprocess
import time
from pathlib import Path
from xml.etree import ElementTree

from harness import HOST, free_port
from member import C1_ONLY, ENVIRONMENT, JAVA, REPOSITORY, TIMEOUT_S, Member, running

EXAMPLE = "examples/spring-cloud"
BUILD_CLASSPATH = "org.apache.maven.plugins:maven-dependency-plugin:3.10.0:build-classpath"
# A common reactor reuses the compiled clients, and installs nothing in the local Maven repository.
REACTOR = """<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.quorate</groupId><artifactId>upgrade-gate</artifactId><version>1</version><packaging>pom</packaging>
  <modules><module>{clients}</module><module>example</module></modules>
</project>"""


def check(release: Path, jar: Path, directory: Path) -> None:
    """Raises an error unless the example loads and rebinds its configuration, registers, and finds a service."""
    class_path = build(release, directory)
    zookeeper, shop = free_port(), Member(free_port())
    with running(jar, directory / "data", f"--quorate.zookeeper.port={zookeeper}") as member:
        member.require("PUT", "/znodes/config/shop/application.yml?parents=true", "pool: {size: 10}")
        member.require("PUT", "/services/stock/a", {"address": HOST, "port": 7001})
        command = [
            *(*JAVA, "-Xmx256m", "-cp", class_path, "shop.Shop"),
            *(f"--server.address={HOST}", f"--server.port={shop.port}", f"--quorate.url={member.url}"),
            f"--spring.cloud.zookeeper.connect-string={HOST}:{zookeeper}",
            f"--spring.cloud.zookeeper.discovery.instance-host={HOST}",
        ]
        with (
            (directory / "shop.log").open("w") as log,
            subprocess.Popen(command, env=ENVIRONMENT, stdout=log, stderr=log) as process,
        ):

            def expect(server: Member, url: str, text: str) -> None:
                body, deadline = "", time.monotonic() + TIMEOUT_S
                while text not in body:
                    if process.poll() is not None or time.monotonic() > deadline:
                        raise RuntimeError(f"GET {url}: expected={text}, actual={body}; see {log.name}")
                    time.sleep(0.2)
                    with contextlib.suppress(OSError), contextlib.closing(server.connection):
                        body = server.send("GET", url).body.decode()

            try:
                expect(shop, "/pool", '{"size":10}')
                expect(member, "/services/shop", f'"port":{shop.port}')
                expect(shop, "/instances?service=stock", f"http://{HOST}:7001")
                member.require("PUT", "/znodes/config/shop/application.yml", "pool: {size: 20}")
                expect(shop, "/pool", '{"size":20}')
                member.require("DELETE", "/znodes/config/shop/application.yml")
                member.require("PUT", "/znodes/config/shop/shop/greeting?parents=true", "hello")
                expect(shop, "/pool", '{"size":1}')
                expect(shop, "/greeting", "hello")
            finally:
                process.kill()
    print("spring: passed", flush=True)


def build(release: Path, directory: Path) -> str:
    """Changes only the starter's version in the example, and returns the class path."""
    clients, example = REPOSITORY / "clients", directory / "example"
    shutil.copytree(release / EXAMPLE, example)
    version = ElementTree.parse(clients / "spring-boot-starter/pom.xml").findtext("{*}version")
    dependency = r"(quorate-spring-boot-starter</artifactId>\s*<version>)[^<]+"
    (example / "pom.xml").write_text(re.sub(dependency, rf"\g<1>{version}", (example / "pom.xml").read_text()))
    (directory / "pom.xml").write_text(REACTOR.format(clients=os.path.relpath(clients, directory)))
    goals = ["compile", BUILD_CLASSPATH, "-DincludeScope=runtime", "-Dmdep.outputFile=target/runtime.classpath"]
    subprocess.run(
        [REPOSITORY / "mvnw", "-q", "-B", "-ntp", "-f", directory / "pom.xml", *goals],
        env=ENVIRONMENT | {"MAVEN_OPTS": f"{ENVIRONMENT.get('MAVEN_OPTS', '')} {C1_ONLY}"},
        check=True,
    )
    libraries = (example / "target/runtime.classpath").read_text()
    if str(clients / "spring-boot-starter/target") not in libraries:
        raise RuntimeError(f"the example does not use this build's starter: {libraries}")
    return f"{example}/target/classes:{libraries}"
