"""Plays stories on real clusters. As root, after `./package native deb`: python3 tests/site/campaign --hours 1"""
import argparse
import itertools
import os
import random
import signal
import sys
import time
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import replace
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parents[1])

from base_system import PROJECT, packages_of  # noqa: E402
from hosts import Site  # noqa: E402

from campaign.generator import story_of  # noqa: E402
from campaign.play import Play  # noqa: E402
from campaign.shrink import shrink  # noqa: E402
from campaign.stage import prepare  # noqa: E402
from campaign.story_file import Mistake, read_story  # noqa: E402
from campaign.tally import Tally, report  # noqa: E402


def parse_options():
    parser = argparse.ArgumentParser(prog="campaign", description=__doc__)
    parser.add_argument("stories", nargs="*", help="seeds, or files with a story; without any, fresh seeds")
    parser.add_argument("--hours", type=float, default=1, help="begin no fresh story after that time (default: 1)")
    parser.add_argument("--earlier", metavar="COMMIT", help="play with the package of that commit")
    parser.add_argument("--into", type=Path, metavar="DIRECTORY", help="for logs, findings and counts, which add up (default: build/campaign/COMMIT or present)")
    parser.add_argument("--shrink", type=float, default=20, metavar="MINUTES", help="spend that long on each new kind of finding (default: 20)")
    parser.add_argument("--print", action="store_true", help="only print the stories")
    parser.add_argument("--report", action="store_true", help="only print what has been reached and found")
    options = parser.parse_args()
    options.into = options.into or PROJECT / "build/campaign" / (options.earlier or "present")
    try:
        options.stories = list(chosen(options.stories))
    except Mistake as mistake:
        parser.exit(2, f"campaign: {mistake}\n")
    return options


def chosen(words):
    for word in words:
        yield (word, story_of(int(word))) if word.isdigit() else (Path(word).stem, read_story(Path(word)))


def play_into(directory, story, pasts):
    """With all that was typed in its file `log`, and after a finding the hosts' journals beside that."""
    directory.mkdir(parents=True, exist_ok=True)
    play, began = Play(story, Tally()), time.monotonic()
    with open(directory / "log", "w", buffering=1) as log, redirect_stdout(log), redirect_stderr(log):
        print(story)
        play.run(pasts)
        if play.findings:
            pasts.site.keep_logs(directory)
    play.tally.seconds = time.monotonic() - began
    (directory / "story").write_text("\n".join(play.told) + "\n")
    return play


def shrink_finding(directory, story, finding, pasts, minutes):
    end, tries, told = time.monotonic() + 60 * minutes, itertools.count(1), [(directory / "story").read_text()]

    def has_finding(candidate):
        place = directory / f"try-{next(tries)}"
        is_found = any(one.kind == finding.kind for one, _ in play_into(place, candidate, pasts).findings)
        if is_found:
            told.append((place / "story").read_text())
        return is_found
    shrink(story, has_finding, lambda: time.monotonic() < end)
    (directory / "shrunk").write_text(told[-1])
    print(f"\n{told[-1]}\nTo play it again: python3 tests/site/campaign {directory / 'shrunk'}\n", flush=True)


def main():
    options, end = parse_options(), time.monotonic()
    counts, has_found = options.into / "counts.jsonl", False
    if options.report or options.print:
        print(report(counts) if options.report else "\n".join(f"# {name}\n{story}" for name, story in options.stories))
        return 0
    fresh = itertools.takewhile(lambda _: time.monotonic() < end + 3600 * options.hours, (str(random.randrange(10**8)) for _ in itertools.count()))
    options.into.mkdir(parents=True, exist_ok=True)
    with Site(loses_unsynced=True) as site:
        site.install(packages_of(options.earlier))
        pasts = prepare(site)
        for name, story in options.stories or chosen(fresh):
            play = play_into(options.into / name, story, pasts)
            known = {kind for kind, _ in Tally.sum_of(counts)[0].findings}
            play.tally.findings = [(finding.kind, name) for finding, _ in play.findings]
            play.tally.append_to(counts)
            print(f"{time.strftime('%T')} {name}: {play.played} acts in {play.tally.seconds:.0f} s; " +
                  ("; ".join(f"FINDING {str(finding).splitlines()[0][:300]}" for finding, _ in play.findings) or "no finding"), flush=True)
            with open(os.environ.get("MATRIARCH_RESULTS", os.devnull), "a") as results:  # for ./check
                print("FAILED" if play.findings else "passed", name, file=results)
            for finding, played in play.findings:
                has_found = True
                if options.shrink and (options.stories or finding.kind not in known):
                    shrink_finding(options.into / name, replace(story, lines=story.lines[:played]), finding, pasts, options.shrink)
    print(report(counts))
    return int(has_found)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # the hosts are taken down
    sys.exit(main())
