"""The judge has no finding in the generator's stories. SEEDS=7 or SEEDS=1-15,40 chooses them."""
import os
import time

import pytest
from generator import Story

pytestmark = pytest.mark.seeds


def seeds():
    for part in os.environ.get("SEEDS", "1-3").split(","):
        first, _, last = part.partition("-")
        yield from range(int(first), int(last or first) + 1)


@pytest.fixture(scope="module")
def stories():
    return []


@pytest.mark.parametrize("seed", seeds())
def test_seed(pasts, stories, seed, record_property):
    story, began, verdict = Story(seed), time.monotonic(), "no finding"
    stories.append(story)
    try:
        story.play(pasts)
    except Exception as error:
        verdict = f"FINDING: {str(error).splitlines()[0][:200]}"
        raise
    finally:
        record_property(f"seed {seed}", f"{time.monotonic() - began:.0f} s, {verdict} | {story}")


def test_not_everything_is_refused(stories, record_property):
    done, refused = (sum(story.counts[word] for story in stories) for word in ("done", "refused"))
    record_property("commands", f"{done} done, {refused} refused")
    assert done > refused or len(stories) < 10, "too few seeds may be refused by chance, but not so many"
