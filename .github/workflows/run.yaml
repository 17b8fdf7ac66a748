# Runs a command on a machine that has all that "make test" and the suites need.
name: Run
on:
  workflow_call:
    inputs:
      command: {type: string, required: true}
      minutes: {type: number, required: true}
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    # The tests start a Kubernetes of their own, with programs of Debian 12.
    container:
      image: golang:1.27-bookworm
      # Without --init, no process reaps orphans, and a test waits for one forever.
      options: >-
        --privileged --cgroupns=host --init
        --sysctl net.ipv6.conf.all.disable_ipv6=0
      volumes:
        - /lib/modules:/lib/modules:ro
        - /usr/local/lib/android:/unused/android
        - /usr/local/.ghcup:/unused/haskell
        - /usr/share/dotnet:/unused/dotnet
    steps:
      - name: Delete unused SDKs, because a runner may have only 14 GB free
        if: runner.environment == 'github-hosted'
        run: rm -rf /unused/*/* && df -h .
      - name: Load the one module that the kernel does not load on demand
        run: |
          apt-get -qq update
          apt-get -qq install --no-install-recommends kmod
          modprobe br_netfilter
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # some tests upgrade from earlier commits
      - run: git config --global --add safe.directory "$PWD"
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26 # for Azurite
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - run: ${{ inputs.command }}
