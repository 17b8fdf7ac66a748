# Runs the README's first command as on a laptop: without root, with kind, and with the published images of etcd.
name: Quickstart
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: quickstart-${{ github.ref }}
  cancel-in-progress: true
jobs:
  kind:
    runs-on: ubuntu-24.04 # has Docker, kubectl and Helm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version-file: go.mod
      - run: go install sigs.k8s.io/kind@v0.31.0
      - run: make quickstart
      - name: A second run reuses the cluster
        run: make quickstart
      - if: failure()
        run: kubectl --kubeconfig bin/kind.kubeconfig describe etcdclusters,pods --all-namespaces
