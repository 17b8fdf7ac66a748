# Runs "make test-full" each night, with one job for each suite, and looks for known vulnerabilities and new patches of etcd.
name: Nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  news:
    strategy:
      fail-fast: false
      matrix:
        target: [vulnerabilities, new-patches]
    runs-on: ubuntu-24.04
    container: golang:1.27-bookworm
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: git config --global --add safe.directory "$PWD"
      - run: make ${{ matrix.target }}
  suites:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - id: list
        run: echo "names=[$(sed -n 's/^\([^#;]*\);.*/"\1"/p' hack/suites.txt | paste -s -d , -)]" >>"$GITHUB_OUTPUT"
  suite:
    needs: suites
    strategy:
      fail-fast: false
      matrix:
        name: ${{ fromJSON(needs.suites.outputs.names) }}
    uses: ./.github/workflows/run.yaml
    with:
      command: ONLY=${{ matrix.name }} hack/suites.sh all
      minutes: 360 # the most that GitHub allows
