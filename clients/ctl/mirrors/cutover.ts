/** The command `cutover`. The router does the work, and this command prints it. */
import { systemClock } from "../../../lib/base/clock.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
} from "../../../lib/base/errors.ts";
import type {
  CutoverDifference,
  CutoverResult,
} from "../../../proto/messages/router.ts";
import type { Call } from "../command.ts";
import { printable } from "../output.ts";

/** Pause between two lines of progress that differ only in their details. */
const progressMs = 2_000;

export async function cutover(call: Call): Promise<void> {
  const { session, flags, words: [pipelineId], note, show, fail } = call;
  const request = {
    pipelineId,
    stageId: flags.text("stage"),
    check: flags.isSet("check"),
    prepare: flags.isSet("prepare"),
    partial: flags.isSet("partial"),
    noOwner: flags.isSet("no-owner"),
    leaveOut: [...flags.texts("leave-out")],
  };
  const differences: CutoverDifference[] = [], warnings: string[] = [];
  const progress = progressOf((text) => note(`${pipelineId}: ${text}`));
  let result: CutoverResult | undefined, failure: unknown;
  await using client = await session.verifier();
  try {
    for await (const news of client.cutover(request)) {
      if (news.activity) progress(news.activity);
      if (news.difference) differences.push(news.difference);
      if (news.warning) warnings.push(news.warning);
      if (news.warning) note(`Warning: ${news.warning}`);
      result ??= news.result;
    }
  } catch (error) {
    failure = explained(error);
  }
  const { phase = "failed", rows = 0n, ...counts } = result ?? {};
  const due = differences.filter(({ atSwitch }) => !atSwitch).length;
  show({
    forms: {
      phase,
      ...counts,
      rows: Number(rows),
      differences: differences.map(({ atSwitch, ...rest }) => ({
        ...rest,
        at_switch: atSwitch,
      })),
      warnings,
    },
    table: () => [],
    below: [
      ...differences.map(scriptOf),
      ...result && due === 0 ? [summaryOf(pipelineId!, result)] : [],
    ],
  });
  if (failure) fail(failure);
  else if (due > 0) fail(new Error(`Differences: ${due}`));
}

/** Notes each new step at once. */
function progressOf(note: (text: string) => void): (text: string) => void {
  let last = "", notedMs = 0;
  return (text) => {
    const nowMs = systemClock.monotonicMs();
    const isSameStep = text.split(" ")[0] === last.split(" ")[0];
    if (text === last || isSameStep && nowMs - notedMs < progressMs) return;
    [last, notedMs] = [text, nowMs];
    note(text);
  };
}

/** The output can be run as a script, so all else is a comment. A statement keeps its tabs and line ends. */
function scriptOf(
  { object, state, statement, reason, atSwitch }: CutoverDifference,
): string {
  const comment = (text: string) => printable(text).replace(/^/gm, "-- ");
  return [
    comment(`${object}: ${state}${atSwitch ? " until the switch" : ""}`),
    ...reason ? [comment(reason)] : [],
    ...statement ? [atSwitch ? comment(statement) : statement] : [],
    "",
  ].join("\n");
}

function summaryOf(id: string, result: CutoverResult): string {
  const { phase, changes, tables, rows, copies, sequences, views } = result;
  if (phase === "checked") return "-- The target is ready for the switch";
  if (phase === "prepared") {
    return `The target has the source's schema. Changes: ${changes}\n` +
      `Stop the application, and run: conveyor cutover ${id}`;
  }
  const counts = [
    ["Changes of the schema", changes],
    ["Tables verified", tables],
    ["Rows verified", rows],
    ["Copied at the switch", printable(copies.join(", ")) || "nothing"],
    ["Sequences set", sequences],
    ["Materialized views refreshed", views],
  ].map(([name, value]) => `${name}: ${value}\n`);
  return `${tables > 0 ? counts.join("") : ""}Pipeline "${id}" is cut over. ` +
    `Start the application at the target, and run: conveyor delete ${id}`;
}

function explained(error: unknown): unknown {
  switch (asConveyorError(error).code) {
    case Code.Canceled:
      return new ConveyorError(
        Code.Unavailable,
        "Cannot finish the cutover: the router has stopped. Run this command again",
      );
    case Code.Unimplemented:
      return new ConveyorError(
        Code.FailedPrecondition,
        "Cannot cut over: the version of this router has no cutover; update it",
      );
    default:
      return error;
  }
}
