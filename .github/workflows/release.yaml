# A tag such as v1.0.0 starts a release. After the tests, it builds and attests the files, and pushes and signs the image and the charts.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  check:
    uses: ./.github/workflows/check.yaml
  release:
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: write # creates the release
      packages: write # pushes image and charts
      id-token: write # signs as this workflow
      attestations: write
    env:
      REGISTRY: ghcr.io/${{ github.repository_owner }}
      REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
      VERSION: ${{ github.ref_name }}
    steps:
      - name: Delete unused SDKs, because a runner may have only 14 GB free
        if: runner.environment == 'github-hosted'
        run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.27" # the newest patch, as in the tests; go.mod names the oldest
          check-latest: true
          cache: false # no other tag could use it
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
      - name: Require that the tag installs the image of this registry
        run: |
          grep -qx "  newName: $REGISTRY/etcd-operator" dist/kustomization.yaml ||
            { echo "::error::dist/kustomization.yaml has another image: make the tag with REGISTRY=$REGISTRY"; exit 1; }
      - run: make release
      - name: Log in to the registry
        run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - id: publish
        run: make publish
      - name: Sign image and charts
        run: |
          while read -r artifact; do
            cosign sign --yes "$artifact"
          done <"release/${VERSION#v}.published"
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        with:
          subject-path: release/*/*
      - name: Create the release
        run: |
          files=release/${VERSION#v}
          gh release create "$VERSION" --verify-tag --title "$VERSION" --notes-file "$files/notes.md" \
            $([[ $VERSION == *-* ]] && echo --prerelease) "$files"/*
        env:
          GH_TOKEN: ${{ github.token }}
