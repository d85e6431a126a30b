#!/usr/bin/python3 -B
"""The labs' wait_for() outlasts an early state, and hides no failed check. A lab fails for an unknown check."""
import json
import subprocess
import sys
import traceback
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent / "lab"))
from cluster import expect, wait_for  # noqa: E402


class Waits(unittest.TestCase):
    def test_an_early_state_counts_as_false(self) -> None:
        for early, ready, read in (("", "w1\n", lambda text: text.split()[-1]),
                                   ("", "42", int),
                                   ({}, {"w1": "done"}, lambda states: states["w1"]),
                                   ([], ["w1"], lambda rows: next(iter(rows))),
                                   (None, "refused", lambda error: "refused" in error),
                                   (None, "refused", lambda error: error.startswith("ref"))):
            states = [ready, early]
            self.assertEqual(wait_for("the state", lambda: read(states.pop())), read(ready))

    def test_a_timeout_shows_where_the_probe_failed(self) -> None:
        def last_word() -> str:
            return "".split()[-1]

        with self.assertRaisesRegex(AssertionError, "timed out waiting for a word.*IndexError") as caught:
            wait_for("a word", last_word, timeout=0)
        self.assertEqual(traceback.extract_tb(caught.exception.__cause__.__traceback__)[-1].name, "last_word")

    def test_a_failed_check_or_malformed_text_ends_the_wait(self) -> None:
        for wrong, right, check, error in ((1, 2, lambda number: expect(number, 2), AssertionError),
                                           ("{", "{}", json.loads, json.JSONDecodeError),
                                           (b"\xff", b"a", bytes.decode, UnicodeError)):
            states = [right, wrong]
            with self.assertRaises(error):
                wait_for("the state", lambda: [check(states.pop())])


class Selection(unittest.TestCase):
    def test_a_lab_fails_if_an_argument_names_no_check(self) -> None:
        lab = "import cluster; print(*filter(cluster.is_selected, ['one', 'two']))"
        for names, code, output in ([], 0, "one two\n"), (["two"], 0, "two\n"), (["two", "tow"], 1, "two\n"):
            result = subprocess.run([sys.executable, "-B", "-c", lab, "witan", *names], capture_output=True, text=True,
                                    cwd=Path(__file__).parent / "lab")
            self.assertEqual((result.returncode, result.stdout, "tow" in result.stderr), (code, output, code != 0))


if __name__ == "__main__":
    unittest.main()
