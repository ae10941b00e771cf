"""What the tests of the dashboard share. Their pictures are kept below build/dashboard, to be looked at."""
import contextlib
import re

from .system import PROJECT

PICTURES, AXE = PROJECT / "build/dashboard", PROJECT / "build/axe/node_modules/axe-core/axe.min.js"
MARKUP = "<img src=x onerror=document.title='taken'>"
PHONE, DESK = (390, 844, "dark"), (1280, 900)


def health(browser):
    return dict(browser.run("return [...document.querySelectorAll('.member')].map((one) => [one.firstChild.textContent, one.dataset.health])"))


def plotted(browser, plot):
    return set(browser.text(f"#plot-{plot} .legend").splitlines())


def most_commits(browser):
    found = re.search(r"to ([\d.]+)/s", browser.text("#plot-commits"))
    return float(found[1]) if found else 0


def commit(node, times):
    with contextlib.closing(node.connect()) as connection:
        connection.cursor().execute(f"DO $$ BEGIN FOR i IN 1..{times} LOOP PERFORM txid_current(); COMMIT; END LOOP; CREATE TABLE sent (); DROP TABLE sent; END $$")


def look_at(browser, name):
    """On a desk, and on a phone in the dark."""
    for picture, device in ((f"{name}-on-a-phone", PHONE), (name, DESK)):
        browser.emulate(*device)
        browser.picture(picture)
        assert browser.run("return document.documentElement.scrollWidth") <= device[0], "nothing is cut off"
        assert browser.faults_of_access(AXE) == []
    assert browser.complaints() == []


def is_on_first_screen_of_phone(browser, selector):
    browser.emulate(*PHONE)
    bottom = browser.run("return document.querySelector(arguments[0]).getBoundingClientRect().bottom + scrollY", selector)
    browser.emulate(*DESK)
    return 0 < bottom < PHONE[1] - 180  # a phone's browser takes that much for its own bars


def buttons_in(browser, selector):
    return browser.run("return [...document.querySelectorAll(`${arguments[0]} button:enabled`)].map((one) => one.innerText)", selector)
