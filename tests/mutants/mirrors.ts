/** Bugs that let a mirror differ from its source, or that hide such a difference. */
import type { Mutant } from "./mutant.ts";

export const mirrorMutants: readonly Mutant[] = [{
  name: "a renamed column passes a mirror's mask",
  job: "lib/connectors/shared/mirror/migrations/migrator",
  edits: [{
    file: "lib/connectors/shared/mirror/name_guard.ts",
    from: "if (!held && !newName) return undefined;",
    to: "if (!held) return undefined;",
  }],
}, {
  name: "a gap or an edit confirms a new name",
  job: "integration/mirror/new_names",
  edits: [{
    file: "lib/connectors/shared/mirror/name_guard.ts",
    from: "waits.heldAs(table);",
    to: "undefined;",
  }],
}, {
  name: "an old confirmation counts for a later rename",
  job: "integration/mirror/new_names",
  edits: [{
    file: "lib/connectors/shared/mirror/name_guard.ts",
    from: "crypto.randomUUID()",
    to: '""',
  }],
}, {
  name: "two new tables of one name take each other's wait for ever",
  job: "lib/connectors/shared/mirror/migrations/migrator",
  edits: [{
    file: "lib/connectors/shared/mirror/waits.ts",
    from: "this.heldAs(table) ?? ",
    to: "",
  }],
}, {
  name: "a batch runs again for each table with a new name",
  job: "lib/connectors/shared/mirror/migrations/migrator",
  edits: [{
    file: "lib/connectors/shared/mirror/engine.ts",
    from: ", ...ahead];",
    to: "];",
  }],
}, {
  name: "a mirror asks again and again for a table with a new name",
  job: "lib/connectors/shared/mirror/migrations/migrator",
  edits: [{
    file: "lib/connectors/shared/mirror/waits.ts",
    from: "table.hold && !await this.isConfirmed(table)",
    to: "false",
  }],
}, {
  name: "a target keeps the changes of a table that has lost its hold",
  job: "lib/connectors/shared/mirror/migrations/migrator",
  edits: [{
    file: "lib/connectors/shared/mirror/name_guard.ts",
    from: "waits.heldAs(table) ?? table",
    to: "table",
  }],
}, {
  name: "a table that gets its old name back lacks the changes of its wait",
  job: "lib/connectors/shared/mirror/migrations/migrator",
  edits: [{
    file: "lib/connectors/shared/mirror/engine.ts",
    from: "...await this.names.displacedBy(all), ",
    to: "",
  }],
}, {
  name: "a wait ahead skips the changes of an earlier table of its name",
  job: "lib/connectors/shared/mirror/migrations/migrator",
  edits: [{
    file: "lib/connectors/shared/mirror/name_guard.ts",
    from: "idOf(it) !== id",
    to: "!it",
  }],
}, {
  name: "a change from an earlier origin passes under an unconfirmed name",
  job: "lib/connectors/shared/mirror/migrations/migrator",
  edits: [{
    file: "lib/connectors/shared/mirror/engine.ts",
    from: 'wait?.hold && notice?.kind !== "table"',
    to: "false",
  }],
}, {
  name: "the notices of two origins take each other's wait for ever",
  job: "lib/connectors/shared/mirror/migrations/migrator",
  edits: [{
    file: "lib/connectors/shared/mirror/writer.ts",
    from: "part of byOrigin(batch)",
    to: "part of (void byOrigin, [batch])",
  }],
}, {
  name: "a pattern confirms a new name",
  job: "integration/mirror/new_names",
  edits: [{
    file: "lib/router/hosting/stages/mirror_names.ts",
    from: "!hasWildcard(it)",
    to: "it",
  }],
}, {
  name: "an added column passes a mirror's mask",
  job: "lib/connectors/shared/mirror/migrations/new_names",
  edits: [{
    file: "lib/connectors/shared/mirror/migrations/new_names.ts",
    from: "added.length > 0",
    to: "false",
  }],
}, {
  name: "a new table passes a mirror's mask",
  job: "integration/mirror/new_names",
  edits: [{
    file: "lib/router/hosting/stages/mirror_copies.ts",
    from: "indirectMirrors: mirrors,",
    to: "",
  }],
}, {
  name: "a new table with the name of a first one passes a mirror's mask",
  job: "integration/mirror/new_names",
  edits: [{
    file: "lib/connectors/shared/mirror/name_guard.ts",
    from: "await this.#descriptions.wasHeld(table)",
    to: "false",
  }],
}, {
  name: "a table that is new at an upgrade counts as a mirror's first",
  job: "lib/connectors/shared/mirror/backfill/sent_tables",
  edits: [{
    file: "lib/connectors/shared/mirror/backfill/sent_tables.ts",
    from: "stored ?? text",
    to: "text",
  }],
}, {
  name: "kept changes have values under a new name",
  job: "integration/mirror/new_names",
  edits: [{
    file: "lib/connectors/shared/mirror/whole/whole_transactions.ts",
    from: "held.size === 0",
    to: "true",
  }],
}, {
  name: "mirror from postgres undoes a change with an older row of its copy",
  job: "integration/postgres/copy_rules",
  edits: [{
    file: "lib/connectors/postgres/backfill/visibility.ts",
    from: "if (!this.#sees(xid)) this.#passed.push(xid);",
    to: "",
  }],
}, {
  name: "an added function gets updates of the old read",
  job: "integration/mirror/omitted_values",
  edits: [{
    file: "lib/router/pipelines_port.ts",
    from: "pulls.restart(id)",
    to: "void id",
  }],
}, {
  name: "an added function gets updates that have waited",
  job: "integration/mirror/omitted_values",
  edits: [{
    file: "lib/core/flow/pipelines/record_restart.ts",
    from: "return getsWholeRows(next)",
    to: "return false && getsWholeRows(next)",
  }],
}, {
  name:
    "mirror in kafka loses a computed field if an update omits a long value",
  job: "integration/mirror/kafka_mirror",
  edits: [{
    file: "lib/connectors/kafka/mirror/table_write.ts",
    from: "await this.#takeFields(stored);",
    to: "",
  }],
}, {
  name: "mirror gives a function no omitted value",
  job: "integration/mirror/omitted_values",
  edits: [{
    file: "lib/connectors/postgres/changes/omitted_values.ts",
    from: "i, payloads.get(i))",
    to: "i)",
  }],
}, {
  name: "mirror writes an omitted value of a later time",
  job: "lib/connectors/postgres/backfill/partial_updates",
  edits: [{
    file: "lib/connectors/shared/mirror/changes/rows.ts",
    from: "crc32(json) !== checksum",
    to: "true",
  }],
}, {
  name: "mirror forgets a row whose omitted value it cannot read",
  job: "integration/mirror/omitted_values",
  edits: [{
    file: "lib/connectors/postgres/backfill/mirror_values.ts",
    from: "table.id, keys)",
    to: "table.id, [])",
  }],
}, {
  name: "mirror erases a computed column if an update omits a long value",
  job: "integration/mirror/sqlite_mirror",
  edits: [{
    file: "lib/connectors/shared/mirror/changes/rows.ts",
    from: "if (unchanged.length > 0) this.#keepFields();",
    to: "",
  }],
}, {
  name: "mirror from postgres takes a rewritten table for empty",
  job: "integration/postgres/copy_rules",
  edits: [{
    file: "lib/connectors/postgres/backfill/row_connection.ts",
    from: "[parseOf(query), copy]",
    to: "[copy]",
  }],
}, {
  name: "mirror forgets the later tables of a group in a crash",
  job: "lib/connectors/shared/mirror/backfill/mirror_read",
  edits: [{
    file: "lib/connectors/shared/mirror/backfill/progress.ts",
    from: "queue: [...jobs, ...state.queue], again",
    to: "again",
  }],
}, {
  name: "mirror from postgres lets a setting of the server round floats",
  job: "integration/postgres/server_settings",
  edits: [{
    file: "lib/connectors/postgres/changes/settings.ts",
    from: 'extra_float_digits: "3",',
    to: "",
  }],
}, {
  name: "mirror lets a type that the user has chosen round a value",
  job: "integration/mirror/chosen_types",
  edits: [{
    file: "lib/connectors/postgres/mirror/converted_rows.ts",
    from: 'if (op !== "delete") this.#check(i, this.after, this.#checked);',
    to: "",
  }],
}, {
  name: "mirror misses a type that the user narrows while it runs",
  job: "integration/mirror/chosen_types",
  edits: [{
    file: "lib/connectors/postgres/mirror/ledger.ts",
    from: "...guardOf(statements)",
    to: "...guardOf([])",
  }],
}, {
  name: "mirror reads the bounds of a kept partition in the target's zone",
  job: "integration/mirror/chosen_types",
  edits: [{
    file: "lib/connectors/postgres/mirror/ledger.ts",
    from: "sql`set local time zone 'UTC'`,",
    to: "",
  }],
}, {
  name: "mirror from mysql reads a large unsigned number as negative",
  job: "lib/connectors/mysql/binlog/values",
  edits: [{
    file: "lib/connectors/mysql/binlog/values.ts",
    from: "isUnsigned ? value : value << unused >> unused",
    to: "value << unused >> unused",
  }],
}, {
  name: "mirror from mysql skips a purged binlog without a gap",
  job: "lib/connectors/mysql/changes/gaps",
  edits: [{
    file: "lib/connectors/mysql/changes/gaps.ts",
    from: "return { cursor: at(done.union(purged)), gap };",
    to: "return { cursor: at(done.union(purged)) };",
  }],
}, {
  // Undoes a fix of 9e0cdfc2.
  name: "mirror loses changes when a buffer repeats records within a batch",
  job: "lib/connectors/shared/mirror/versions/store_driver",
  edits: [{
    file: "lib/connectors/shared/mirror/versions/store_driver.ts",
    from: "this.#reached = position;",
    to: "if (position > this.#reached) this.#reached = position;",
  }, {
    file: "lib/connectors/shared/mirror/whole/sorting.ts",
    from: 'order !== "repeat" && ',
    to: "",
  }],
}, {
  name:
    "mirror shows a part of a transaction if one batch needs several commits",
  job: "integration/mirror/kept_changes",
  edits: [{
    file: "lib/connectors/postgres/mirror/transactions.ts",
    from: " ||\n      this.changes.goesOnAfter(last)",
    to: "",
  }],
}, {
  name: "mirror leaves a transaction open that ends in a table that waits",
  job: "integration/mirror/kept_changes",
  filter: "PostgreSQL",
  edits: [{
    file: "lib/connectors/postgres/mirror/transactions.ts",
    from: "Math.max(last, changes.index - 1)",
    to: "first < 0 ? changes.index - 1 : last",
  }],
}, {
  name: "mirror from mysql gives two transactions one number after a failover",
  job: "lib/connectors/mysql/changes/transactions",
  edits: [{
    file: "lib/connectors/mysql/changes/transactions.ts",
    from: " && this.cursor.number === this.#start.number",
    to: "",
  }],
}, {
  name: "mirror goes on although the commit before a read has failed",
  job: "integration/conditions/postgres",
  filter: "into PgBouncer",
  edits: [{
    file: "lib/connectors/postgres/mirror/target.ts",
    from: "await this.transactions?.commitNotices();",
    to: "await this.transactions?.commitNotices().catch(() => {});",
  }],
}, {
  name: "mirror loses the start of a transaction that another router has kept",
  job: "integration/mirror/kept_changes",
  filter: "SQLite",
  edits: [{
    file: "lib/connectors/shared/mirror/versions/store_driver.ts",
    from: "isFenced: false",
    to: "isFenced: true",
  }],
}, {
  name: "mirror lets the lines of a late router bring a deleted row back",
  job: "integration/mirror/postgres_mirror_sink",
  edits: [{
    file: "lib/connectors/postgres/mirror/ledger.ts",
    from: "writes = $3::bigint for share",
    to: "writes >= $3::bigint for share",
  }],
}, {
  name: "mirror's copy keeps the old rows that its own batch has written",
  job: "integration/mirror/postgres_mirror_trips",
  edits: [{
    file: "lib/connectors/postgres/mirror/table_copy.ts",
    from: "target.known.noteWrite(destination);",
    to: "",
  }],
}, {
  name: "mirror keeps changes that a failover has lost",
  job: "lib/connectors/shared/mirror/backfill/delivered",
  edits: [{
    file: "lib/connectors/shared/mirror/backfill/delivered.ts",
    from: "!await primary.has(sent, last.server)",
    to: "false",
  }],
}, {
  name: "verify's digests overlook values that two rows have swapped",
  job: "integration/mirror/verify_digests",
  edits: [{
    file: "lib/connectors/postgres/row_digests.ts",
    from: "bytesOf(table.columns)",
    to: "bytesOf(table.columns.filter((it) => !key.includes(it)))",
  }],
}, {
  name: "verify's digests skip a row between two pages",
  job: "integration/mirror/verify_digests",
  edits: [{
    file: "lib/connectors/postgres/row_digests.ts",
    from: "offset ${rows - 1}",
    to: "offset ${rows}",
  }],
}, {
  name: "verify's digests trust a policy that hides rows",
  job: "integration/mirror/verify_digests",
  edits: [{
    file: "lib/connectors/postgres/row_digests.ts",
    from: 'row_security: "off",',
    to: "",
  }],
}, {
  name: "verify's digests round floats",
  job: "integration/mirror/verify_digests",
  edits: [{
    file: "lib/connectors/postgres/row_digests.ts",
    from: "...mirrorText,",
    to: '...mirrorText, extra_float_digits: "0",',
  }],
}, {
  name: "verify's digests skip a key that has NULL",
  job: "integration/mirror/verify_digests",
  edits: [{
    file: "lib/connectors/postgres/mirror/inspector.ts",
    from: " || key.some((it) => !it.isNotNull)",
    to: "",
  }],
}, {
  name: "verify's digests ignore a function",
  job: "integration/mirror/verify_digests",
  edits: [{
    file: "lib/router/hosting/stages/verify_pipeline.ts",
    from: "functions.length === 0 &&",
    to: "",
  }],
}, {
  name: "verify's digests compare only the counts",
  job: "lib/connectors/shared/mirror/verify/digest_balance",
  edits: [{
    file: "lib/connectors/shared/mirror/verify/digest_balance.ts",
    from: " || sum !== 0n",
    to: "",
  }],
}, {
  name: "verify overlooks a row that only the target has",
  job: "integration/mirror/verify",
  filter: "verify of PostgreSQL",
  edits: [{
    file: "lib/connectors/shared/mirror/verify/comparison.ts",
    from: "await this.keys(table, absent.map((i) => keys[i]!));",
    to: "",
  }],
}, {
  name:
    "mirror from mysql trusts a cascade through a table that is being copied",
  job: "lib/connectors/mysql/backfill/stale_tables",
  edits: [{
    file: "lib/connectors/mysql/backfill/stale_tables.ts",
    from: "?.isSecond ?? !isRead(state, id)",
    to: "?.isSecond ?? true",
  }],
}, {
  name:
    "mirror from mysql deletes a row before a cascade has found its children",
  job: "lib/connectors/mysql/backfill/cascade_paths",
  edits: [{
    file: "lib/connectors/mysql/backfill/cascade_paths.ts",
    from: "found.paths.push(",
    to: "found.paths.unshift(",
  }],
}, {
  name: "mirror from mysql misses the cascades of a table before its rename",
  job: "lib/connectors/mysql/backfill/cascade_graph",
  edits: [{
    file: "lib/connectors/mysql/backfill/cascade_graph.ts",
    from: "? moved : [],",
    to: "? [] : [],",
  }],
}, {
  name: "mirror moves a local time that the clocks skip",
  job: "lib/connectors/postgres/mirror/conversions",
  edits: [{
    file: "lib/connectors/postgres/mirror/conversions.ts",
    from: " && !(isLocal && isSkipped(text, zone))",
    to: "",
  }],
}, {
  name: "mirror reads an instant as a local time",
  job: "lib/connectors/postgres/mirror/conversions",
  edits: [{
    file: "lib/connectors/postgres/mirror/conversions.ts",
    from: 'zone !== "UTC" && !isInstant',
    to: 'zone !== "UTC"',
  }],
}, {
  name: "mirror makes each column of a table a boolean",
  job: "lib/connectors/postgres/mirror/fitting",
  edits: [{
    file: "lib/connectors/postgres/mirror/fitting.ts",
    from: "tinyint1 && details?.[at]?.isFlag",
    to: "tinyint1 && details?.[at]",
  }],
}, {
  name: "cutover switches although the source was written meanwhile",
  job: "lib/connectors/shared/cutover/cutover",
  edits: [{
    file: "lib/connectors/shared/cutover/cutover.ts",
    from: "yield* watch.requireUnchanged(before, only);",
    to: "",
  }],
}, {
  name: "cutover with a proof misses a write to a mirrored table",
  job: "lib/connectors/shared/cutover/cutover",
  edits: [{
    file: "lib/connectors/shared/cutover/source_watch.ts",
    from: "(await move.ledger()).position",
    to: '""',
  }],
}, {
  name: "cutover prints the secret of a setting",
  job: "lib/connectors/postgres/cutover/steps",
  edits: [{
    file: "lib/connectors/postgres/cutover/steps.ts",
    from: "(secret|pass|",
    to: "(pass|",
  }],
}, {
  name: "cutover leaves the old rows of a late foreign key unchecked",
  job: "integration/cutover/manual",
  edits: [{
    file: "lib/connectors/postgres/cutover/late_objects.ts",
    from: "validation: all,",
    to: 'validation: ["select"],',
  }],
}, {
  name: "a mirror of MySQL takes the expression from a generated column",
  job: "lib/connectors/postgres/mirror/table_plan",
  edits: [{
    file: "lib/connectors/postgres/mirror/table_plan.ts",
    from: "serials && details &&",
    to: "details &&",
  }],
}, {
  name: "cutover lets a sequence give its last number again",
  job: "integration/cutover/manual",
  edits: [{
    file: "lib/connectors/postgres/cutover/target_switch.ts",
    from: 'setval(name, value, "isCalled")',
    to: "setval(name, value, false)",
  }],
}, {
  name: "mirror keeps the row of a dropped update",
  job: "integration/mirror/functions",
  edits: [{
    file: "lib/core/flow/calls/dropped_changes.ts",
    from: 'return change ? "call" : "end";',
    to: 'return "end";',
  }],
}, {
  name: "a dropped delete removes the row of an archive",
  job: "integration/mirror/functions",
  edits: [{
    file: "lib/core/flow/calls/dropped_changes.ts",
    from: 'kept: { insert: "key",',
    to: 'kept: { insert: "delete",',
  }],
}, {
  name: "a filter in other words keeps a deleted row in a mirror",
  job: "integration/mirror/functions",
  edits: [{
    file: "lib/core/flow/calls/dropped_changes.ts",
    from: "if (next) this.#changes",
    to:
      'if (change.op === "delete" && next === "delete") return "end";\n    if (next) this.#changes',
  }],
}, {
  name: "mirror guesses at a dropped delete: a failing filter keeps its row",
  job: "integration/mirror/functions",
  edits: [{
    file: "lib/core/flow/calls/dropped_changes.ts",
    from: 'failed: { insert: "filled",',
    to: "failed: {",
  }],
}, {
  name: "a stop lets later changes pass a dropped one",
  job: "lib/core/flow/stops",
  edits: [{
    file: "lib/core/flow/stages/batch_run.ts",
    from: "if (hasGap && ",
    to: "if (false && ",
  }],
}, {
  name: "mirror writes the old row of a dropped delete",
  job: "integration/mirror/functions",
  edits: [{
    file: "lib/core/flow/calls/dropped_changes.ts",
    from: 'change?.op === "delete"',
    to: "false",
  }],
}, {
  name: "a reshaped delete overwrites its row",
  job: "integration/mirror/functions",
  edits: [{
    file: "lib/connectors/shared/sql/rows.ts",
    from: "refuseReshaped(batch, i, table);",
    to: "",
  }],
}, {
  name: "a delete loses its type in a function",
  job: "integration/mirror/functions",
  edits: [{
    file: "lib/core/flow/calls/kept_removals.ts",
    from: 'type !== "" && !lacksEntry',
    to: "!lacksEntry",
  }],
}, {
  name: "a function without a mirror gets no omitted value",
  job: "integration/mirror/functions",
  edits: [{
    file: "lib/connectors/postgres/source.ts",
    from: "stream.changes.rows = values;",
    to: "",
  }],
}, {
  name: "a pattern for tables leaves out other schemas",
  job: "integration/sql/lost_rows",
  filter: "other schemas",
  edits: [{
    file: "lib/connectors/shared/sql/query/table_choice.ts",
    from: "if (tables.length === 0) return;",
    to: "return;",
  }],
}, {
  name: "cutover leaves the source open by default",
  job: "integration/cutover/manual",
  edits: [{
    file: "lib/cli/commands/mirror/cutover.ts",
    from: '!flags.isSet("no-freeze")',
    to: "false",
  }],
}, {
  name: "cutover leaves the target in another time zone",
  job: "integration/cutover/settings",
  edits: [{
    file: "lib/connectors/postgres/cutover/move.ts",
    from: "...this.#application!.steps,",
    to: "",
  }],
}];
