"""MkDocs hooks that let the same pages work in the repository and on the site."""

import logging
import re
from pathlib import Path

log = logging.getLogger("mkdocs.hooks")


def on_config(config):
    """Builds the navigation from the index: a section for each heading, with the pages that it links to."""
    index = Path(config.docs_dir, "README.md").read_text(encoding="utf-8")
    config.nav = ["README.md"]
    for section in index.split("\n## ")[1:]:
        links = re.findall(r"\[([^]]+)\]\(([\w/-]+\.md)\)", section)
        config.nav.append({section.splitlines()[0]: [{title: path} for title, path in links]})


def on_page_markdown(markdown, page, config, **_):
    """Points links that leave docs/ to the repository, and ranks guides above the reference in the search."""
    docs = Path(config.docs_dir).resolve()
    if page.file.src_uri.startswith(("reference/", "design/")):
        page.meta["search"] = {"boost": 0.3}

    def rewrite(link):
        target = (Path(page.file.abs_src_path).parent / link[1]).resolve()
        if target.is_relative_to(docs):
            return link[0]
        if not target.exists():
            log.warning("%s links to %s, which does not exist", page.file.src_uri, link[1])
            return link[0]
        return f"]({config.repo_url}/blob/main/{target.relative_to(docs.parent).as_posix()}"

    return re.sub(r"\]\((\.\./[^)#]+)", rewrite, markdown)
