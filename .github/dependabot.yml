version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /clients, /examples/spring-cloud]
    schedule:
      interval: weekly
    groups:
      libraries:
        update-types: [minor, patch]
        # Gets its own pull request: the workarounds in docs/internals/consensus.md need a review for each version.
        exclude-patterns: ["io.microraft:*"]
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
