"""Chromium, as Debian has it, steered from a test. It talks to the nodes of the test alone."""
import base64
import json
import os
import time

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from . import system

QUIET = ("--headless=new", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run", "--hide-scrollbars", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--disable-default-apps", "--disable-features=OptimizationHints,MediaRouter",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")


class Browser:
    """One page. Use as a context manager."""

    def __init__(self, pictures, width=1200, height=1000):
        options = webdriver.ChromeOptions()
        options.binary_location = "/usr/bin/chromium"
        for switch in (*QUIET, f"--window-size={width},{height}"):
            options.add_argument(switch)
        if os.geteuid() == 0:
            options.add_argument("--no-sandbox")  # Chromium does not start as root with it
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        self.pictures, self.driver = pictures, webdriver.Chrome(options=options, service=Service("/usr/bin/chromedriver"))

    def __enter__(self):
        return self

    def __exit__(self, kind, error, trace):
        if kind is not None:
            self.picture("failed")
        self.driver.quit()

    def open(self, node, path="/dashboard"):
        self.driver.get("about:blank")  # or an address that differs only after "#" would load nothing
        self.driver.get(f"http://{node.host}:{node.rest_port}{path}")
        self.wait_for(lambda: "Loading" not in self.text("#verdict"), "the dashboard shows the cluster")

    def emulate(self, width, height, scheme="light"):
        """A device of this size; `scheme` is what its owner prefers."""
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600})
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]})

    def text(self, selector="body"):
        return self.run("return document.querySelector(arguments[0])?.innerText ?? ''", selector)

    def run(self, script, *arguments):
        return self.driver.execute_script(script, *arguments)

    def press(self, *keys):
        """On what has the focus."""
        for key in keys:
            self.driver.switch_to.active_element.send_keys(key)

    def reach(self, label):
        """By the tabulator alone, as somebody without a mouse; the focus is then on the button with this text."""
        for _ in range(60):
            if self.run("return document.activeElement.innerText") == label:
                return
            self.press(Keys.TAB)
        raise AssertionError(f"'{label}' cannot be reached by keyboard")

    def click(self, label):
        find = "return [...document.querySelectorAll('button')].find((one) => one.checkVisibility() && one.innerText === arguments[0])"
        self.wait_for(lambda: self.run(find, label), f"a button '{label}'").click()

    def click_slowly(self, selector, meanwhile):
        """With the mouse, whose button is down until `meanwhile` returns."""
        box = self.run("const one = document.querySelector(arguments[0]); one.scrollIntoView({block: 'center'}); return one.getBoundingClientRect()", selector)
        click = {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2, "button": "left", "clickCount": 1}
        self.driver.execute_cdp_cmd("Input.dispatchMouseEvent", {"type": "mousePressed", **click})
        meanwhile()
        self.driver.execute_cdp_cmd("Input.dispatchMouseEvent", {"type": "mouseReleased", **click})

    def point_at(self, selector, share):
        """With the mouse, at that share of the element's width."""
        box = self.run("const one = document.querySelector(arguments[0]); one.scrollIntoView(); return one.getBoundingClientRect()", selector)
        self.driver.execute_cdp_cmd("Input.dispatchMouseEvent", {"type": "mouseMoved", "x": box["x"] + share * box["width"], "y": box["y"] + box["height"] / 3})

    def copied_by(self, button, is_secure=True):
        """What a click puts into the clipboard. Loopback counts as secure; by plain HTTP from elsewhere a page has no navigator.clipboard."""
        self.driver.execute_cdp_cmd("Browser.grantPermissions", {"permissions": ["clipboardReadWrite", "clipboardSanitizedWrite"]})
        self.run("window.board = navigator.clipboard; return board.writeText('nothing yet')")
        if not is_secure:
            self.run("Object.defineProperty(navigator, 'clipboard', {value: undefined})")
        self.driver.find_element(By.CSS_SELECTOR, button).click()
        self.wait_for(lambda: self.run("return board.readText()") != "nothing yet", "something is copied")
        return self.run("return board.readText()")

    def wait_for(self, condition, what, deadline_s=30):
        return system.wait_until(condition, deadline_s, lambda: f"{what}; the page says:\n{self.text()}")

    def picture(self, name, down_to=None):
        """Of the whole page, or of all down to the end of one element."""
        self.pictures.mkdir(parents=True, exist_ok=True)
        time.sleep(0.2)  # until what has just changed is drawn
        whole = {**self.driver.execute_cdp_cmd("Page.getLayoutMetrics", {})["cssContentSize"], "scale": 1}
        if down_to:
            whole["height"] = self.run("return document.querySelector(arguments[0]).getBoundingClientRect().bottom + scrollY + 12", down_to)
        taken = self.driver.execute_cdp_cmd("Page.captureScreenshot", {"captureBeyondViewport": True, "clip": whole})
        (self.pictures / f"{name}.png").write_bytes(base64.b64decode(taken["data"]))

    def complaints(self):
        """Errors of scripts and refused content; a node that does not answer is none."""
        return [entry for entry in self.driver.get_log("browser") if entry["level"] == "SEVERE" and "Failed to load resource" not in entry["message"]]

    def faults_of_access(self, axe):
        """What axe-core calls serious: for who reads by screen reader, keyboard or with weak eyes."""
        self.driver.execute_cdp_cmd("Page.setBypassCSP", {"enabled": True})
        self.run(axe.read_text())
        found = self.driver.execute_async_script("const done = arguments[0]; axe.run().then((result) => done(JSON.stringify(result.violations)))")
        return [f"{one['id']}: {[node['html'] for node in one['nodes']]}" for one in json.loads(found) if one["impact"] in ("serious", "critical")]
