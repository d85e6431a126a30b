#!/usr/bin/env python3
"""gate.py on a small git repository."""
import contextlib
import io
import shutil
import tempfile
import unittest
from pathlib import Path

import gate

WORDS = "run prints its greeting in capitals"
STEP = "  Upgrade steps:\n\n  * For users:\n    - Now run prints its greeting\n      in capitals. Adapt your scripts.\n"
NAME = "shell/run.expected"
LATER_WORDS = "the greeting ends with a mark"
BOTH_STEPS = f"{STEP}    - Also, {LATER_WORDS}.\n"
FIXTURE = "../fixtures/1.0/data.json"


class Gate(unittest.TestCase):
    def setUp(self):
        self.root = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        self.folder = self.root / gate.FOLDER
        self.list = self.root / gate.LIST
        for folder in self.folder / "shell", self.folder / "names", self.root / "debian":
            folder.mkdir(parents=True)
        for name in NAME, "shell/run.sh", "names/1.0", FIXTURE, "../fixtures/1.0/more", "../fixtures/2.0/data.json":
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text("hello\n")
        self.list.write_text("# A comment.\n")
        self.write_changelog({"2.0": "", "1.0": ""})
        gate.add(self.root)
        gate.git(self.root, "init", "--quiet")
        self.commit()

    def git(self, *arguments):
        gate.git(self.root, "-c", "user.name=a", "-c", "user.email=a@example.com", "-c", "commit.gpgsign=false",
                 *arguments)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--quiet", "--allow-empty", "--message=Change")

    def write_changelog(self, entries):
        (self.root / gate.CHANGELOG).write_text("".join(
            f"witan ({version}) unstable; urgency=medium\n\n{text}\n -- a <a@example.com>  today\n\n"
            for version, text in entries.items()))

    def edit(self, text="HELLO\n"):
        (self.folder / NAME).write_text(text)

    def change_with_step(self):
        self.write_changelog({"2.0": STEP, "1.0": ""})
        self.assertEqual(gate.change(self.root, NAME, WORDS), [])

    def append_line(self, version, words=WORDS):
        gate.append(self.root, gate.Line(NAME, gate.current_hash(self.root, NAME), version, words))

    def replace_hash(self, old_content):
        self.list.write_text("".join(
            row.replace(gate.digest(old_content), gate.current_hash(self.root, NAME)) if row.startswith(NAME) else row
            for row in self.list.read_text().splitlines(True)))

    def expect_pass(self):
        self.assertEqual(gate.check(self.root), [])

    def expect_problem(self, text):
        problems = gate.check(self.root)
        self.assertEqual(len(problems), 1, problems)
        self.assertIn(text, problems[0])

    def test_addition_must_be_listed_but_needs_no_step(self):
        self.expect_pass()
        (self.folder / "shell/new.sh").write_text("true\n")
        self.expect_problem("shell/new.sh is not frozen yet")
        gate.add(self.root)
        self.expect_pass()

    def test_each_kind_of_file_fails_when_changed_or_removed(self):
        for name in NAME, "shell/run.sh", "names/1.0", FIXTURE:
            (self.folder / name).write_text("other\n")
            gate.add(self.root)
            self.expect_problem(f"{name} has changed or gone")
            (self.folder / name).unlink()
            self.expect_problem(f"{name} has changed or gone")
            (self.folder / name).write_text("hello\n")

    def test_change_with_step_passes_also_after_the_release(self):
        self.edit()
        self.change_with_step()
        self.expect_pass()
        self.assertEqual(gate.hashes_before_newest_steps(self.root), {NAME: gate.digest(b"hello\n")})
        self.commit()
        self.write_changelog({"3.0": "", "2.0": STEP, "1.0": ""})
        self.commit()
        self.expect_pass()
        self.assertEqual(gate.hashes_before_newest_steps(self.root), {})

    def test_removal_with_step_passes(self):
        (self.folder / NAME).unlink()
        self.change_with_step()
        self.expect_pass()

    def test_step_covers_only_the_recorded_content(self):
        self.edit()
        self.change_with_step()
        self.edit("other\n")
        self.expect_problem("has changed or gone")

    def test_words_must_stand_under_upgrade_steps(self):
        self.edit()
        self.append_line("2.0")
        item, steps = f"  * {WORDS}\n\n", "  Upgrade steps:\n\n  * None.\n\n"
        for entry in "", item + steps, f"{steps}  For users:\n\n{item}":
            self.write_changelog({"2.0": entry, "1.0": STEP})
            self.expect_problem("no item under")

    def test_a_few_words_are_not_enough(self):
        self.edit()
        self.write_changelog({"2.0": STEP, "1.0": ""})
        self.append_line("2.0", "in capitals")
        self.expect_problem("at least 5 words")

    def test_change_without_step_is_not_recorded(self):
        self.edit()
        before = self.list.read_text()
        self.assertIn("no item under", gate.change(self.root, NAME, WORDS)[0])
        self.assertEqual(self.list.read_text(), before)

    def test_new_hash_in_the_first_line_fails(self):
        self.edit()
        self.replace_hash(b"hello\n")
        self.expect_problem("must stay its first line")
        self.commit()
        self.expect_problem("must stay its first line")

    def test_file_removed_with_its_line_fails(self):
        (self.folder / "names/1.0").unlink()
        self.list.write_text("".join(row for row in self.list.read_text().splitlines(True) if "names" not in row))
        self.commit()
        self.expect_problem("names/1.0 was frozen as")

    def test_step_of_a_past_release_covers_no_later_change(self):
        self.edit()
        self.change_with_step()
        self.commit()
        self.write_changelog({"3.0": "", "2.0": STEP, "1.0": ""})
        self.edit("other\n")
        self.replace_hash(b"HELLO\n")
        self.expect_problem("changed after 2.0")
        self.commit()
        self.expect_problem("changed after 2.0")

    def test_step_covers_one_change_of_a_file(self):
        self.edit()
        self.change_with_step()
        self.edit("other\n")
        for words in WORDS, "in capitals. Adapt your scripts.":
            self.assertIn("already quotes", "".join(gate.change(self.root, NAME, words)))
        self.append_line("2.0")
        self.expect_problem("already quotes")

    def test_step_from_before_the_previous_line_covers_no_change(self):
        self.write_changelog({"2.0": BOTH_STEPS, "1.0": ""})
        self.commit()
        self.edit()
        self.append_line("2.0")
        self.commit()
        self.expect_pass()
        self.edit("other\n")
        self.append_line("2.0", LATER_WORDS)
        self.expect_problem("older than the previous line")
        self.commit()
        self.expect_problem("older than the previous line")

    def test_new_step_covers_several_files_and_may_follow_their_commit(self):
        self.edit()
        self.change_with_step()
        self.commit()
        for name in NAME, "names/1.0":
            (self.folder / name).write_text("other\n")
            gate.append(self.root, gate.Line(name, gate.current_hash(self.root, name), "2.0", LATER_WORDS))
        self.commit()
        self.commit()
        self.write_changelog({"2.0": BOTH_STEPS, "1.0": ""})
        self.commit()
        self.expect_pass()

    def test_file_may_be_frozen_together_with_its_change(self):
        self.write_changelog({"2.0": STEP, "1.0": ""})
        self.commit()
        (self.folder / "shell/new.sh").write_text("true\n")
        gate.add(self.root)
        (self.folder / "shell/new.sh").write_text("false\n")
        self.assertEqual(gate.change(self.root, "shell/new.sh", WORDS), [])
        self.commit()
        self.expect_pass()

    def test_change_that_a_merge_records_passes_also_after_the_release(self):
        self.git("checkout", "--quiet", "-b", "side")
        self.write_changelog({"2.0": STEP, "1.0": ""})
        self.commit()
        self.git("checkout", "--quiet", "-")
        self.git("merge", "--quiet", "--no-ff", "--no-commit", "side")
        self.edit()
        self.append_line("2.0")
        self.commit()
        self.write_changelog({"3.0": "", "2.0": STEP, "1.0": ""})
        self.commit()
        self.expect_pass()

    def test_shallow_clone_passes_after_the_release(self):
        self.edit()
        self.change_with_step()
        self.commit()
        self.write_changelog({"3.0": "", "2.0": STEP, "1.0": ""})
        self.commit()
        self.git("clone", "--quiet", "--depth=1", self.root.as_uri(), "shallow")
        self.assertEqual(gate.check(self.root / "shallow"), [])

    def test_each_past_release_needs_fixtures(self):
        self.write_changelog({"4.0": "", "3.0": "", "2.0": "", "1.0": ""})
        self.expect_problem("release 3.0 has no fixtures")

    def test_files_are_checked_without_history(self):
        shutil.rmtree(self.root / ".git")
        with contextlib.redirect_stdout(io.StringIO()) as output:
            self.expect_pass()
            self.edit()
            self.expect_problem("has changed or gone")
        self.assertIn("skipped history: ", output.getvalue())


if __name__ == "__main__":
    unittest.main()
