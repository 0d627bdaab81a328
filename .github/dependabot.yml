version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /clients, /examples/spring-cloud]
    schedule:
      interval: weekly
    groups:
      libraries:
        update-types: [minor, patch]
        # These get their own pull requests, because Quorate depends on their internals.
        exclude-patterns:
          - "io.microraft:*" # review the workarounds in docs/internals/consensus.md
          - "org.springframework.boot:*" # its BOM sets Tomcat's version
          - "org.apache.tomcat*"
          - "io.vertx:*"
          - "io.netty:*" # Vert.x's pipeline; netty.version in pom.xml overrides the BOM
  - package-ecosystem: gomod
    directory: /tools/compat/etcd
    schedule:
      interval: monthly
    groups:
      etcd:
        patterns: ["*"]
  - package-ecosystem: docker
    directory: /
    schedule:
      interval: monthly
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
