version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      # Lattice patches Ratis, so an upgrade of Ratis needs its own review. See docs/upstream.md.
      libraries:
        patterns: ["*"]
        exclude-patterns: ["org.apache.ratis:*"]
        update-types: [minor, patch]
  - package-ecosystem: gomod
    directories:
      - /scripts/tools
      - /scripts/tools/kubernetes
    schedule:
      interval: monthly
    groups:
      go-tools:
        patterns: ["*"]
  - package-ecosystem: docker
    directory: /
    schedule:
      interval: monthly
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
