# Settings of "make docs". The navigation comes from docs/README.md: see hooks.py.
site_name: etcd-operator
site_url: https://cozystack.github.io/etcd-operator/
repo_url: https://github.com/cozystack/etcd-operator
docs_dir: ../../docs
site_dir: ../../bin/site
hooks: [hooks.py]

strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
not_in_nav: design/

theme:
  name: material
  logo: icon.svg
  favicon: icon.svg
  font: false
  palette: {primary: white, accent: blue}
  features: [content.code.copy, navigation.footer, search.highlight]

markdown_extensions:
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # the same anchors as on GitHub
