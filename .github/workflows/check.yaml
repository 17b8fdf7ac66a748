# Every change has to pass the same tests as on a developer's machine.
name: Check
on:
  workflow_call:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: check-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  test:
    uses: ./.github/workflows/run.yaml
    with:
      command: make test
      minutes: 150
