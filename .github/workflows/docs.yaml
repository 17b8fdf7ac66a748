# Builds the manual for each change, and publishes that of main. GitHub Pages must be set to serve the branch gh-pages.
name: Docs
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: docs-${{ github.ref }}
jobs:
  build:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: python3 -m venv bin/tools/mkdocs && bin/tools/mkdocs/bin/pip install -r hack/site/requirements.txt
      - run: make docs
  publish:
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # the site is committed on top of gh-pages
      - run: python3 -m venv bin/tools/mkdocs && bin/tools/mkdocs/bin/pip install -r hack/site/requirements.txt
      - run: git config user.name github-actions && git config user.email github-actions@users.noreply.github.com
      - run: bin/tools/mkdocs/bin/mkdocs gh-deploy --config-file hack/site/mkdocs.yml
