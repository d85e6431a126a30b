#!/usr/bin/python3 -B
"""lab_vocabulary.py reports each private way to wait, and nothing else."""
import unittest

from lab_vocabulary import problems


class Vocabulary(unittest.TestCase):
    def test_private_waits_are_reported(self) -> None:
        for source in ("time.sleep(1)",
                       "def settle():\n    sleep(1)",
                       "while not ready():\n    pass",
                       "while not ready():\n    cluster.let_time_pass(1, 'a pause')",
                       "while time.monotonic() < end:\n    check()",
                       "while not ready():\n    assert time.time() < deadline",
                       "def wait_for(probe):\n    return probe()"):
            self.assertEqual(len(list(problems(source))), 1, source)

    def test_vocabulary_and_other_loops_are_accepted(self) -> None:
        for source in ("wait_for('the job', ready)",
                       "for node in nodes:\n    let_time_pass(1, 'the length of the outage')",
                       "node.submit('--', 'python3', '-c', 'import time; time.sleep(600)')",
                       "while data := connection.recv(100):\n    arrivals.append(time.monotonic())"):
            self.assertEqual(list(problems(source)), [], source)


if __name__ == "__main__":
    unittest.main()
