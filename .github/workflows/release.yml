# Pushing the tag vVERSION publishes a release. A run that is started by hand builds the same and publishes nothing.
# docs/HACKING.md describes both.
name: Release

on:
  push:
    tags: ["v[0-9]*"]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

env:
  REGISTRY: ${{ vars.REGISTRY }}

defaults:
  run:
    # Naming the shell turns on pipefail.
    shell: bash

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      version: ${{ steps.names.outputs.version }}
      image: ${{ steps.names.outputs.image }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check that the tag, the chart and the changelog name the same version
        id: names
        env:
          TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}
        run: |
          version=$(scripts/release version "$TAG")
          printf '%s\n' "version=$version" "image=${REGISTRY:?set the repository variable REGISTRY}/${GITHUB_REPOSITORY,,}" >>"$GITHUB_OUTPUT"

  # Each architecture builds on its own processor, because the class cache is trained under load.
  build:
    needs: version
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    env:
      VERSION: ${{ needs.version.outputs.version }}
      IMAGE: ${{ needs.version.outputs.image }}
      ARCHITECTURE: ${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
          # The packages bundle this runtime, so it needs the latest security update.
          check-latest: true
      - uses: actions/setup-go@v6
        with:
          go-version-file: scripts/tools/go.mod
          cache: false
      - name: Build the packages
        run: |
          # scripts/dist would go on without the load generator, and make a slower package.
          scripts/tools/build etcdctl loadgen
          make build-release
      - name: Install and run the Debian package
        run: |
          sudo dpkg --install "dist/lattice_${VERSION}_$ARCHITECTURE.deb"
          lattice version
      - name: Build and run the images
        run: |
          tag=$VERSION-$ARCHITECTURE
          options=(--provenance=false --build-arg "VERSION=$VERSION" --build-arg "REVISION=$GITHUB_SHA"
            --build-arg "SOURCE=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY")
          docker build "${options[@]}" --tag "$IMAGE:$tag" .
          docker build "${options[@]}" --tag "$IMAGE-etcd:$tag" --target etcd .
          docker run --rm "$IMAGE:$tag" version
          docker run --rm "$IMAGE-etcd:$tag" etcd --version
          docker save --output "dist/images-$ARCHITECTURE.tar" "$IMAGE:$tag" "$IMAGE-etcd:$tag"
      - uses: actions/upload-artifact@v6
        with:
          name: packages-${{ matrix.architecture }}
          path: |
            dist/*.tar.gz
            dist/*.deb
          if-no-files-found: error
          retention-days: 7
      - uses: actions/upload-artifact@v6
        with:
          name: images-${{ matrix.architecture }}
          path: dist/images-*.tar
          if-no-files-found: error
          retention-days: 7

  assemble:
    needs: [version, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    env:
      IMAGE: ${{ needs.version.outputs.image }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Go builds the pinned version of Helm.
      - uses: actions/setup-go@v6
        with:
          go-version-file: scripts/tools/go.mod
          cache: false
      - uses: actions/download-artifact@v7
        with:
          pattern: packages-*
          merge-multiple: true
          path: dist/release/files
      - name: Add the chart, the checksums and the notes
        run: |
          scripts/release chart dist/release/files "$IMAGE"
          scripts/release checksums dist/release/files
          scripts/release notes >dist/release/notes.md
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: dist/release
          if-no-files-found: error
          retention-days: 7

  # Only this job may write, and it runs no code of the build or its dependencies.
  publish:
    if: github.event_name == 'push'
    needs: [version, assemble]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    env:
      VERSION: ${{ needs.version.outputs.version }}
      IMAGE: ${{ needs.version.outputs.image }}
      GH_REPO: ${{ github.repository }}
      GH_TOKEN: ${{ github.token }}
    steps:
      - name: Refuse to replace a release
        run: |
          released=$(gh api --paginate "repos/$GH_REPO/releases" --jq '.[].tag_name')
          if grep -qxF "v$VERSION" <<<"$released"; then
            echo "::error::The release v$VERSION exists already. Publish a new version, or delete that release first."
            exit 1
          fi
      - uses: actions/download-artifact@v7
        with:
          name: release
      - uses: actions/download-artifact@v7
        with:
          pattern: images-*
          merge-multiple: true
      - name: Push the images
        run: |
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for archive in images-*.tar; do docker load --input "$archive"; done
          for image in "$IMAGE:$VERSION" "$IMAGE-etcd:$VERSION"; do
            docker push "$image-amd64"
            docker push "$image-arm64"
            docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
          done
      - name: Push the chart
        run: |
          helm registry login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm push "files/lattice-$VERSION.tgz" "oci://${IMAGE%/*}/charts"
      # This step is last, so that a release never lacks its images.
      - name: Create the release
        env:
          PRERELEASE: ${{ contains(needs.version.outputs.version, '-') }}
        run: gh release create "v$VERSION" files/* --verify-tag --prerelease="$PRERELEASE" --title "Lattice $VERSION" --notes-file notes.md
