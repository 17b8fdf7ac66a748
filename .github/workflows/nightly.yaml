# Runs "make test-full" each night, with one job for each suite, and looks for known vulnerabilities.
name: Nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  vulnerabilities:
    runs-on: ubuntu-24.04
    container: golang:1.26-bookworm
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: git config --global --add safe.directory "$PWD"
      - run: make vulnerabilities
  suites:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - id: list
        run: echo "names=$(sed -n 's/^\([a-z][a-z-]*\);.*/\1/p' hack/suites.txt | jq -Rsc 'split("\n") - [""]')" >>"$GITHUB_OUTPUT"
  suite:
    needs: suites
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        name: ${{ fromJSON(needs.suites.outputs.names) }}
    container:
      image: golang:1.26-bookworm
      options: --privileged --cgroupns=host
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$PWD"
      - name: Download the oldest kube-apiserver, because the image has no micromamba
        if: matrix.name == 'oldest-kube'
        run: |
          curl -fsSL --retry 3 --create-dirs -o "$FILE" "$URL"
          echo "$(curl -fsSL --retry 3 "$URL.sha256")  $FILE" | sha256sum --check
          chmod +x "$FILE"
        env:
          URL: https://dl.k8s.io/v1.30.3/bin/linux/amd64/kube-apiserver
          FILE: bin/kubernetes-1.30/bin/kube-apiserver
      - run: hack/suites.sh all
        env:
          STORES: s3,azure,gcs # MinIO and SeaweedFS need micromamba
          ONLY: ${{ matrix.name }}
