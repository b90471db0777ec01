/**
 * Gives each table of a snapshot a target of its own, with the types and the primary key of that table. All
 * targets are checked before the first write. An empty batch ends the run: it creates the targets without rows.
 */
import { systemClock } from "../../../base/clock.ts";
import {
  Code,
  ConveyorError,
  hasCode,
  messageOf,
  quote,
} from "../../../base/errors.ts";
import { errorWith, ofSource } from "../../../base/problem.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { viewOfRecords } from "../../../core/records/record_view.ts";
import { unknownType } from "../column_types/data_type.ts";
import type { SinkDriver, StageContext, Writer } from "../contract/contract.ts";
import {
  labelOf,
  snapshotOf,
  type SnapshotTable,
  typeOf,
} from "../contract/snapshot.ts";
import { type NameOf, namesFor } from "./record_names.ts";
import { nameKey } from "./table_patterns.ts";
import type { TargetSet, TargetSetup } from "./target_set.ts";
import { type Targets, targetWrite } from "./target_writer.ts";
import { isByTable } from "./template.ts";

type Names<Options> = Pick<
  Targets<Options>,
  "naming" | "template" | "optionsFor"
>;

/** Any other pipeline gets `driver`. So does a template that leads the rows of one table to several targets. */
export function withSnapshot<Options>(
  driver: SinkDriver<Options>,
  targets: Names<Options>,
  openSet: (
    setups: readonly TargetSetup<Options>[],
    options: Options,
    stage: StageContext,
  ) => Promise<TargetSet>,
): SinkDriver<Options> {
  return {
    ...driver,
    async open(options, stage) {
      const tables = await snapshotOf(stage);
      if (!tables || !isByTable(targets.template(options))) {
        return await driver.open(options, stage);
      }
      const names = targetNames(tables, targets, options);
      const setups = tables.map((table, n) => ({
        options: targets.optionsFor(options, names[n]!, table),
        stage: stageFor(stage, table),
      }));
      const opening = openSet(setups, options, stage);
      await stage.pulse?.during(opening);
      const { writes, ...rest } = await opening;
      const counted = writes.map((write, n) =>
        withCount(write, tables[n]!, stage)
      );
      return { ...rest, write: tablesWrite(tables, names, counted) };
    },
  };
}

function tablesWrite(
  tables: readonly SnapshotTable[],
  names: readonly string[],
  writes: TargetSet["writes"],
): Writer["write"] {
  const byName = new Map(
    names.map((name, n) => [name, withTableName(writes[n]!, tables[n]!)]),
  );
  const unused = new Map(byName);
  const write = targetWrite(nameByTable(tables, names), {
    openFirst: (all) => [...all],
    use(name, _, work) {
      unused.delete(name);
      return Promise.resolve(work({ write: byName.get(name)! }));
    },
  });
  return async (batch, call) => {
    if (batch.count > 0) return await write(batch, call);
    for (const create of unused.values()) {
      const deadlineMs = systemClock.monotonicMs() + call.timeoutMs;
      await create(batch, { ...call, deadlineMs });
    }
    return [];
  };
}

function withCount(
  write: Writer["write"],
  table: SnapshotTable,
  { run }: StageContext,
): Writer["write"] {
  return async (batch, call) => {
    const failures = await write(batch, call);
    run?.wrote(
      table,
      failures.reduce((rows, { from, to }) => rows - (to - from), batch.count),
    );
    return failures;
  };
}

/** The reason of a dead letter would name only a column. */
function withTableName(
  write: Writer["write"],
  table: SnapshotTable,
): Writer["write"] {
  return async (batch, call) =>
    (await write(batch, call)).map((failure) =>
      !hasCode(failure.error, Code.InvalidArgument) ? failure : {
        ...failure,
        error: new ConveyorError(
          Code.InvalidArgument,
          `Table ${labelOf(table)}: ${messageOf(failure.error)}`,
        ),
      }
    );
}

/** A time in a name is the start of the run. Throws FailedPrecondition if two tables would share a target. */
function targetNames<Options>(
  tables: readonly SnapshotTable[],
  targets: Names<Options>,
  options: Options,
): readonly string[] {
  const { identity = (name) => name, ...naming } = targets.naming;
  const eventTime = {
    seconds: BigInt(Math.floor(systemClock.nowMs() / 1_000)),
  };
  const batch = viewOfRecords(tables.map(({ schema, name: table }) => (
    { metadata: { schema, table }, eventTime }
  )));
  const nameOf = namesFor(targets.template(options), naming);
  const owners = new Map<string, SnapshotTable>();
  return tables.map((table, n) => {
    const name = nameOf(batch, n);
    const owner = owners.getOrInsert(identity(name), table);
    if (owner === table) return name;
    throw errorWith(Code.FailedPrecondition, {
      kind: "needs_repair",
      text: `The tables ${labelOf(owner)} and ${
        labelOf(table)
      } would both go to the ${naming.noun} ${
        quote(name)
      }. Put {{metadata.schema}} and {{metadata.table}} into its name`,
      advice: [
        table.findsType
          ? ofSource("Or rename one, or choose one with", "tables")
          : ofSource("Or give the source", "exclude"),
      ],
    });
  });
}

function nameByTable(
  tables: readonly SnapshotTable[],
  names: readonly string[],
): NameOf {
  if (names.length === 1) return () => names[0]!;
  const byKey = new Map(tables.map((table, n) => [nameKey(table), names[n]!]));
  let last: { batch: BatchView; i: number; name: string } | undefined;
  return (batch, i) => {
    if (last?.batch === batch && batch.hasSameEnd(i, last.i)) return last.name;
    const { schema = "", table = "" } = batch.metadata(i);
    const name = byKey.get(nameKey({ schema, name: table }));
    if (name !== undefined) return (last = { batch, i, name }).name;
    throw new ConveyorError(
      Code.InvalidArgument,
      `The metadata "schema" and "table" must name a table of the snapshot, found ${
        labelOf({ schema, name: table })
      }`,
    );
  };
}

function stageFor(stage: StageContext, table: SnapshotTable): StageContext {
  const load = async () => ({
    atSource: await typeOf(table, stage),
    earlier: unknownType,
  });
  const types = { announce: () => Promise.resolve(), load };
  return { ...stage, types };
}
