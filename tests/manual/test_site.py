"""The manual as MkDocs builds it. Its Markdown is stricter than GitHub's."""
import json
import re
import subprocess
import sys

import pytest
from test_manual import MANUAL, PROJECT, prose


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    site = tmp_path_factory.mktemp("site")
    subprocess.run([sys.executable, "-m", "mkdocs", "build", "--quiet", "--site-dir", site], check=True, cwd=PROJECT)
    return site


def built(site, page):
    return site / page.relative_to(PROJECT / "docs").with_suffix(".html")


def test_the_menu_has_every_page():
    menu = set(re.findall(r"[\w/-]+\.md", (PROJECT / "mkdocs.yml").read_text()))
    assert menu == {str(page.relative_to(PROJECT / "docs")) for page in MANUAL}


def test_search_finds_a_runbook_and_a_key(site):
    sections = json.loads((site / "search/search_index.json").read_text())["docs"]
    assert "troubleshooting.html#commits-hang" in [section["location"] for section in sections if "SyncRep" in section["text"]]
    assert any(section["location"].startswith("reference/configuration.html") for section in sections if "takeover_after" in section["text"])


def test_links_find_their_anchors_and_nothing_is_loaded_from_elsewhere(site):
    texts = {file: file.read_text() for file in site.rglob("*.html")}
    for page in MANUAL:
        file = built(site, page)
        for path, fragment in re.findall(r'href="([^":#]*)#([^"]+)"', texts[file]):
            assert f'id="{fragment}"' in texts[(file.parent / path).resolve() if path else file], (page.name, path, fragment)
        assert not re.findall(r'<(?:script|link|img)[^>]*(?:src|href)="(?:https?:)?//', texts[file]), page.name


@pytest.mark.parametrize("page", MANUAL, ids=lambda page: str(page.relative_to(PROJECT / "docs")))
def test_lists_tables_and_code_come_out_as_written(site, page):
    html = built(site, page).read_text()
    body = html[html.index('role="main"'):html.index("<footer>")]
    assert body.count("<li>") == len(re.findall(r"^ *(?:-|\d+\.) ", prose(page), re.M))
    assert body.count("<ol>") == len(re.findall(r"^1\. ", prose(page), re.M))
    assert body.count("<table>") == len(re.findall(r"^\| --- ", prose(page), re.M))
    assert "```" not in body
