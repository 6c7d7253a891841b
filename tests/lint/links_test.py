"""The links, anchors and source paths in README.md and docs/ exist, the index lists every page, and
every page that a source or a message names exists.

Invariant: nothing is fetched, so links to other sites are not checked.
"""
import collections
import pathlib
import re
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
FENCED = re.compile(r"^ *```.*?^ *```$", re.M | re.S)
LINK = re.compile(r"\]\(([^)\s]+)\)")
SOURCE_PATH = re.compile(r"(?<![\w/.-])(?:chaos|common|coordinator|docs|ledger|signer|tests|tools)"
                         r"/[a-z_A-Z][\w@./*-]*(?![\w<{])")
PAGE_PATH = re.compile(r"(?<![\w/.-])docs/[\w/-]+\.md|\b[A-Z_]{4,}\.md")
SOURCE_FOLDERS = ("chaos", "common", "coordinator", "ledger", "signer", "tools")


def missing_pages(source, root):
    """A page's name in capitals is that of a file at the top, or of none."""
    for path in PAGE_PATH.findall(source.read_text(errors="replace")):
        if not (root / path).exists():
            yield path


def anchors(page):
    """As GitHub derives them from the headings."""
    seen, found = collections.Counter(), set()
    for heading in re.findall(r"^#+ (.*)", FENCED.sub("", page.read_text()), re.M):
        anchor = re.sub(r"[^\w -]", "", LINK.sub("", heading).lower()).replace(" ", "-")
        found.add(f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor)
        seen[anchor] += 1
    return found


def links(page):
    text = re.sub(r"`[^`\n]*`", "", FENCED.sub("", page.read_text()))
    return [link for link in LINK.findall(text) if not re.match(r"[a-z]+:", link)]


def broken_links(page):
    for link in links(page):
        name, _, anchor = link.partition("#")
        target = page.parent / name if name else page
        if not target.exists() or anchor and anchor not in anchors(target):
            yield link


def missing_paths(page, root):
    """A path may have a `*`, and may name a header and its source by their stem."""
    for path in SOURCE_PATH.findall(page.read_text()):
        path = path.rstrip("./")
        if not any(root.glob(path)) and not any(root.glob(path + ".h")):
            yield path


class Manual(unittest.TestCase):
    maxDiff = None
    pages = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]

    def test_links_lead_somewhere(self):
        self.assertEqual([f"{page.name}: {link}" for page in self.pages
                          for link in broken_links(page)], [])

    def test_source_paths_exist(self):
        self.assertEqual([f"{page.name}: {path}" for page in self.pages
                          for path in missing_paths(page, ROOT)], [])

    def test_index_lists_every_page(self):
        listed = {ROOT / "docs" / link.partition("#")[0] for link in links(ROOT / "docs/README.md")}
        self.assertEqual(set(self.pages) - listed, {ROOT / "README.md", ROOT / "docs/README.md"})

    def test_pages_that_sources_name_exist(self):
        sources = [path for folder in SOURCE_FOLDERS for path in (ROOT / folder).rglob("*")
                   if path.is_file() and not {"node_modules", "__pycache__"} & set(path.parts)]
        self.assertGreater(len(sources), 1000)
        self.assertEqual([f"{source.relative_to(ROOT)}: {path}" for source in sources
                          for path in missing_pages(source, ROOT)], [])

    def test_planted_mistakes_are_found(self):
        with tempfile.TemporaryDirectory() as name:
            root = pathlib.Path(name)
            (root / "tools").mkdir()
            (root / "tools/here").touch()
            page = root / "page.md"
            page.write_text("# 1. A `b`: c\n```\n# code\n[x](fenced.md)\n```\n"
                            "[x](#1-a-b-c) [x](page.md#code) [x](gone.md) [x](tools/here)\n"
                            "`tools/here`, `tools/h*` and `tools/gone --flag`.\n")
            self.assertEqual(list(broken_links(page)), ["page.md#code", "gone.md"])
            self.assertEqual(list(missing_paths(page, root)), ["tools/gone"])
            (root / "docs").mkdir()
            (root / "docs/here.md").touch()
            page.write_text("see docs/here.md, docs/a/gone.md and " + "GONE" + ".md")
            self.assertEqual(list(missing_pages(page, root)), ["docs/a/gone.md", "GONE" + ".md"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
