/** The command `verify`. The router compares, and this command counts and prints. */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, hasCode } from "../../../base/errors.ts";
import type { Form } from "../../../../clients/forms/write_form.ts";
import { verifyRowsNamed } from "../../../../clients/limits.ts";
import type { Call } from "../../command.ts";
import { integerFlag } from "../../integer_flag.ts";
import { type Column, rowsOf, tableOf } from "../../output.ts";
import { shellWord } from "../../../base/option_words.ts";

/** Pause between two lines of progress. */
const progressMs = 2_000;

export function verify(call: Call): Promise<void> {
  return verifyAndReport(call).catch((error) => {
    if (!hasCode(error, Code.Canceled)) throw error;
    throw new ConveyorError(
      Code.Unavailable,
      "Cannot finish the comparison: the router has stopped. Verify again",
    );
  });
}

const counts = ["rows", "missing", "extra", "different", "busy"] as const;
const rowColumns: readonly Column[] = [
  ["STAGE", "stage_id"],
  ["TABLE", "table"],
  ["KEY", "key"],
  ["VERDICT", "verdict"],
  ["COLUMNS", "columns"],
];
const tableColumns: readonly Column[] = [
  ["STAGE", "stage_id"],
  ["TABLE", "table"],
  ...counts.map((name): Column => [name.toUpperCase(), name]),
];

async function verifyAndReport(call: Call): Promise<void> {
  const { session, flags, words: [pipelineId], note, show, fail } = call;
  const repair = flags.isSet("repair"), stageId = flags.text("stage");
  const limit = integerFlag(flags, "limit", 0) ?? verifyRowsNamed;
  const tables: Form[] = [], wrongRows: Form[] = [], busyRows: Form[] = [];
  const left_out: Record<string, string> = {};
  const notMirrored = new Set<string>();
  let found = 0, wrong = 0, unnamed = 0, notedMs = -Infinity;
  await using client = await session.verifier();
  for await (const news of client.verify({ pipelineId, stageId, repair })) {
    const { stageId: stage_id, activity } = news;
    if (activity && systemClock.monotonicMs() - notedMs >= progressMs) {
      notedMs = systemClock.monotonicMs();
      note(`${pipelineId}/${stage_id}: ${activity}`);
    }
    for (const { table, key, verdict, columns } of news.rows) {
      const rows = verdict === "busy" ? busyRows : wrongRows;
      if (rows.length >= limit) unnamed++;
      else rows.push({ stage_id, table, key, verdict, columns });
    }
    Object.assign(left_out, news.leftOut);
    for (const line of news.notMirrored) notMirrored.add(line);
    for (const table of news.tables) {
      found += Number(table.missing + table.extra + table.different);
      wrong += Number(table.wrong);
      const numbers = [...counts, "wrong" as const]
        .map((name) => [name, Number(table[name])]);
      tables.push({
        stage_id,
        table: table.name,
        ...Object.fromEntries(numbers),
      });
    }
  }
  const rows = [...wrongRows, ...busyRows];
  const repaired = Math.max(0, found - wrong);
  const not_mirrored = [...notMirrored], leftOut = Object.keys(left_out);
  show({
    forms: { wrong, repaired, tables, rows, left_out, not_mirrored },
    table: () => rowsOf(tableColumns, tables),
    below: [
      ...rows.length > 0
        ? [`\n${tableOf(rowsOf(rowColumns, rows)).trimEnd()}`]
        : [],
      ...Object.entries(left_out).map(([table, reason]) =>
        `\nTable ${table} is not mirrored, and was not compared: ${reason}`
      ),
      ...not_mirrored.length > 0
        ? [["\nNot mirrored, and not compared:", ...not_mirrored].join("\n  ")]
        : [],
      ...repaired > 0 ? [`\nRows repaired: ${repaired}`] : [],
      ...wrong + leftOut.length === 0 ? ["\nNo row is wrong"] : [],
    ],
  });
  if (unnamed > 0) {
    note(`Rows not named: ${unnamed}. Raise --limit to see them`);
  }
  const wayOut = repair
    ? `They stayed wrong after the repair. To copy the tables again, run: conveyor recopy ${
      shellWord(pipelineId!)
    }`
    : `To mend them, run: conveyor verify ${shellWord(pipelineId!)} --repair`;
  if (wrong > 0) fail(new Error(`Wrong rows: ${wrong}. ${wayOut}`));
  else if (leftOut.length > 0) {
    fail(
      new Error(
        `Tables that are left out: ${leftOut.length}. Mend each, or name it in the source's "exclude"`,
      ),
    );
  }
}
