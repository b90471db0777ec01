"""Each record is in the table once, whatever happens to a commit."""
import threading
from concurrent.futures import wait
from unittest.mock import patch

from pyiceberg.exceptions import CommitStateUnknownException

import table
from sink_case import SinkCase, orders, service


class Commits(SinkCase):
    def at_next_commit(self, fault):
        """`fault` gets a function that sends the commit to the catalog."""
        catalog = table.open_catalog()

        def commit_table(*args):
            del catalog.commit_table
            return fault(lambda: catalog.commit_table(*args))

        catalog.commit_table = commit_table
        self.addCleanup(lambda: self.assertNotIn("commit_table", vars(catalog)))

    def test_a_repeated_batch_has_other_borders(self):
        self.write(orders(1, 2))
        self.write(orders(2, 3))
        self.restart()
        self.write(orders(1, 3))
        self.write(orders(3, 4))
        self.assertEqual(self.column(), [1, 2, 3, 4])
        self.assertEqual(len(table.open_table().snapshots()), 3)

    def test_records_without_a_key_are_no_repeats(self):
        for _ in range(2):
            self.write([(b"", b'{"id":1}'), (b"", b'{"id":2}')])
        self.assertEqual(self.column(), [1, 2, 1, 2])

    def test_the_first_record_of_a_key_that_fits_is_stored(self):
        errors = self.write([(b"\xff" * 20, payload) for payload in (b"{}", b'{"id":1}', b'{"id":2}')])
        self.assertEqual((list(errors), self.column()), ([0], [1]))

    def test_the_state_of_a_commit_is_unknown(self):
        for id, arrives in (1, True), (2, False):

            def time_out(commit):
                if arrives:
                    commit()
                raise CommitStateUnknownException("504")

            self.at_next_commit(time_out)
            self.assert_outage(orders(id), "504")
            self.write(orders(id))
        self.assertEqual(self.column(), [1, 2])

    def test_a_proxy_repeats_a_commit(self):
        self.write(orders(1))
        self.at_next_commit(lambda commit: (commit(), commit())[1])
        self.write(orders(2))
        self.assertEqual(self.column(), [1, 2])

    def test_another_sink_commits_the_same_record_first(self):
        for id in 1, 3:
            self.at_next_commit(lambda commit: (table.Appender().append(orders(id)), commit())[1])
            self.write(orders(id, id + 1))
        self.assertEqual(self.column(), [1, 2, 3, 4])

    def test_a_commit_hangs_and_arrives_after_its_repeat(self):
        hangs, goes_on = threading.Event(), threading.Event()
        self.addCleanup(goes_on.set)

        def hang(commit):
            hangs.set()
            goes_on.wait()
            return commit()

        self.at_next_commit(hang)
        with patch("sink.SHARE_OF_TIMEOUT", 0.001):
            self.assert_outage(orders(1), "No commit within")
        self.assertTrue(hangs.wait(60))
        with patch("sink.OPEN_LOADS", 1):
            self.assert_outage(orders(1), "still hang")
        self.write(orders(1, 2))
        goes_on.set()
        self.assertFalse(wait(service.loads, 60).not_done)
        self.assertEqual(self.column(), [1, 2])

    def test_a_call_gets_no_turn(self):
        with service.turn, patch("sink.SHARE_OF_TIMEOUT", 0.001):
            self.assert_outage(orders(1), "Earlier calls took")

    def test_the_latest_keys_outlive_a_compaction(self):
        self.configure(REMEMBERED_ROWS=3)
        self.write(orders(1, 2))
        self.write(orders(3, 4))
        other = table.open_table()
        other.overwrite(other.scan().to_arrow().sort_by([("id", "descending")]))
        old = [each.snapshot_id for each in other.snapshots() if each != other.current_snapshot()]
        other.maintenance.expire_snapshots().by_ids(old).commit()
        self.write(orders(1, 2, 3, 4))
        self.write(orders(1, 2, 3, 4))
        self.assertEqual(self.column(), [1, 2, 3, 4, 1, 2])

    def test_rows_can_be_loaded_again_after_a_rollback(self):
        self.write(orders(1))
        first = table.open_table().current_snapshot().snapshot_id
        self.write(orders(2))
        table.open_table().manage_snapshots().rollback_to_snapshot(first).commit()
        self.write(orders(1, 2, 3))
        self.assertEqual(self.column(), [1, 2, 3])

    def test_old_snapshots_expire_unless_they_have_a_tag(self):
        self.configure(KEPT_SNAPSHOTS=None)
        for id in range(6):
            self.write(orders(id))
        other = table.open_table()
        other.manage_snapshots().create_tag(other.snapshots()[0].snapshot_id, "first").commit()
        self.configure(KEPT_SNAPSHOTS=2)
        self.write(orders(6))
        self.assertEqual([each.sequence_number for each in other.refresh().snapshots()], [1, 5, 6, 7])
        self.assertEqual(self.column(), list(range(7)))

    def count_snapshots(self, change):
        """Makes four commits to a new table. `change` gets the table after the first."""
        self.new_table(KEPT_SNAPSHOTS=1)
        self.write(orders(1))
        change(table.open_table())
        for id in 2, 3, 4:
            self.write(orders(id))
        return len(table.open_table().snapshots())

    def test_a_table_with_its_own_rule_keeps_its_snapshots(self):
        for properties, count in [
            ({"history.expire.max-snapshot-age-ms": "2592000000"}, 4),
            ({"history.expire.min-snapshots-to-keep": "500"}, 4),
            ({"gc.enabled": "False"}, 4),
            ({"gc.enabled": "true"}, 2),
        ]:

            def set_rule(other):
                other.transaction().set_properties(properties).commit_transaction()

            self.assertEqual(self.count_snapshots(set_rule), count, properties)

    def test_a_table_that_the_sink_has_not_created_keeps_its_snapshots(self):
        def disown(other):
            other.transaction().remove_properties(table.MAY_EXPIRE).commit_transaction()

        self.assertEqual(self.count_snapshots(disown), 4)
        table.open_table().transaction().set_properties({"conveyor.expires-snapshots": "true"}).commit_transaction()
        self.write(orders(5))
        self.assertEqual(len(table.open_table().snapshots()), 2)

    def test_a_branch_with_its_own_rule_keeps_the_snapshots(self):
        for rule, count in ({"max_snapshot_age_ms": 2592000000}, 4), ({"min_snapshots_to_keep": 500}, 4), ({}, 3):

            def add_branch(other):
                other.manage_snapshots().create_branch(other.current_snapshot().snapshot_id, "audit", **rule).commit()

            self.assertEqual(self.count_snapshots(add_branch), count, rule)
