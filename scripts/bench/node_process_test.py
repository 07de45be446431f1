import os
import pathlib
import tempfile
import unittest

from node_process import ClusterError, NodeProcess, wait_until


class NodeProcessTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.log = pathlib.Path(folder.name) / "n1.log"

    def test_a_wait_names_the_node_that_has_ended_and_its_log(self) -> None:
        with NodeProcess("n1", ["sh", "-c", "echo refused >&2; exit 3"], self.log) as node:
            with self.assertRaisesRegex(ClusterError, r"n1 ended with status 3; see .*n1\.log"):
                wait_until([node], "n1 is not healthy", lambda: False, 600)

        self.assertEqual(self.log.read_text(), "refused\n")

    def test_a_node_is_stopped_after_a_wait_that_has_timed_out(self) -> None:
        with self.assertRaisesRegex(ClusterError, "n1 is not healthy after 0 s"):
            with NodeProcess("n1", ["sleep", "600"], self.log) as node:
                wait_until([node], "n1 is not healthy", lambda: False, 0)

        self.assertRaises(ClusterError, node.pid)

    def test_a_restarted_node_keeps_its_log_and_has_its_own_session(self) -> None:
        with NodeProcess("n1", ["sh", "-c", "echo up; exec sleep 600"], self.log, own_session=True) as node:
            wait_until([node], "n1 has not started", self.log.read_text, 60)

            node.kill()
            node.start()

            wait_until([node], "the log lacks a start", lambda: self.log.read_text() == "up\nup\n", 60)
            self.assertEqual(os.getsid(node.pid()), node.pid())
