name: Bug report
description: Quorate does not behave as documented. Report vulnerabilities privately, as SECURITY.md describes.
labels: [bug]
body:
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce
      description: Name the protocol and the client library. For a failing randomized test, give its seed.
    validations:
      required: true
  - type: textarea
    id: result
    attributes:
      label: Expected and actual result
      description: Include the exact error.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Versions
      description: The output of `quorate --version`, the commit, the JDK and the operating system.
    validations:
      required: true
  - type: textarea
    id: cluster
    attributes:
      label: Cluster
      description: The number of members, and any non-default configuration. Remove secrets.
  - type: textarea
    id: logs
    attributes:
      label: Logs
      description: The members' logs around that time, and the output of `quorate doctor`.
      render: text
