/** The command `cutover`. The router does the work, and this command prints it. */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, hasCode } from "../../../base/errors.ts";
import {
  leaveOutFlags,
  shellFlags,
} from "../../../connectors/shared/cutover/leave_out.ts";
import { msOf } from "../../../base/wire_time.ts";
import type {
  CutoverDifference,
  CutoverResult,
} from "../../../../proto/messages/router.ts";
import type { Call } from "../../command.ts";
import { printable } from "../../output.ts";
import { sizeText } from "../status/lag_text.ts";
import { shellWord } from "../../../base/option_words.ts";

/** Pause between two lines of progress that differ only in their details. */
const progressMs = 2_000;

export async function cutover(call: Call): Promise<void> {
  const { session, flags, words: [pipelineId], note, show, fail } = call;
  const request = {
    pipelineId,
    stageId: flags.text("stage"),
    check: flags.isSet("check"),
    prepare: flags.isSet("prepare"),
    verify: flags.text("verify"),
    freeze: !flags.isSet("no-freeze"),
    partial: flags.isSet("partial"),
    noOwner: flags.isSet("no-owner"),
    leaveOut: [...flags.texts("leave-out")],
    appRoles: [...flags.texts("app-role")],
    sequences: [...flags.texts("sequence")],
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
  const {
    phase = "failed",
    rows = 0n,
    proof,
    sinceProof,
    downtime = [],
    undoFreeze,
    appRoles = [],
    ...counts
  } = result ?? {};
  const proven = proof && {
    at: new Date(msOf(proof.provenAt)!).toISOString(),
    tables: proof.tables,
    rows: Number(proof.rows),
    busy: proof.busy,
  };
  const since = sinceProof &&
    {
      changed_rows: Number(sinceProof.changedRows),
      doubted: sinceProof.doubted,
    };
  const work = downtime.map((each) => ({
    ...each,
    bytes: Number(each.bytes),
    rows: Number(each.rows),
  }));
  const facts = [
    ...appRoles.length > 0
      ? [
        `Checked for the application as: ${appRoles.join(", ")}${
          request.appRoles.length > 0
            ? ""
            : ". Name another role with --app-role"
        }`,
      ]
      : [],
    ...proven
      ? [
        `Proven at ${proven.at}: ${proven.rows} rows of ${proven.tables} tables. Busy rows for the switch: ${proven.busy}`,
      ]
      : [],
    ...since ? [`Rows changed since the proof: ${since.changed_rows}`] : [],
    ...work.map(({ action, name, bytes, rows }) =>
      `In the downtime: ${action} ${name} (${
        action === "verify" ? `about ${rows} rows` : sizeText(bytes)
      })`
    ),
    ...undoFreeze
      ? [`To open the frozen source, run there: ${undoFreeze}`]
      : [],
  ].map((text) => request.check ? comment(text) : printable(text));
  const next = [
    shellWord(pipelineId!),
    proven && "--verify before",
    ...["no-freeze", "partial", "no-owner"].filter(flags.isSet).map((name) =>
      `--${name}`
    ),
    leaveOutFlags(request.leaveOut),
    shellFlags("app-role", request.appRoles),
    shellFlags("sequence", request.sequences),
  ].filter(Boolean).join(" ");
  const due = differences.filter(({ atSwitch }) => !atSwitch).length;
  show({
    forms: {
      phase,
      ...counts,
      rows: Number(rows),
      ...proven && { proof: proven },
      ...since && { since_proof: since },
      ...work.length > 0 && { downtime: work },
      ...appRoles.length > 0 && { app_roles: appRoles },
      ...undoFreeze && { undo_freeze: undoFreeze },
      differences: differences.map(({ atSwitch, ...rest }) => ({
        ...rest,
        at_switch: atSwitch,
      })),
      warnings,
    },
    table: () => [],
    below: [
      ...differences.map(scriptOf),
      ...facts,
      ...result && due === 0 ? [summaryOf(pipelineId!, next, result)] : [],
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
  return [
    comment(`${object}: ${state}${atSwitch ? " until the switch" : ""}`),
    ...reason ? [comment(reason)] : [],
    ...statement ? [atSwitch ? comment(statement) : statement] : [],
    "",
  ].join("\n");
}

function comment(text: string): string {
  return printable(text).replace(/^/gm, "-- ");
}

/** `next` has the words of the switch. */
function summaryOf(id: string, next: string, result: CutoverResult): string {
  const { phase, changes, tables, rows, copies, sequences, views } = result;
  if (phase === "checked") return "-- The target is ready for the switch";
  if (phase === "prepared") {
    return `The target has the source's schema. Changes: ${changes}\n` +
      (result.proof && !result.sinceProof
        ? "Write nothing to the target: the switch would not notice it\n"
        : "") +
      `Stop the application, and run: conveyor cutover ${next}`;
  }
  const counts = [
    ["Changes of the schema", changes],
    ["Tables verified", tables],
    ["Rows verified", rows],
    ["Copied at the switch", printable(copies.join(", ")) || "nothing"],
    ["Sequences set", sequences],
    ["Materialized views refreshed", views],
  ].map(([name, value]) => `${name}: ${value}\n`);
  return `${
    tables > 0 || result.proof ? counts.join("") : ""
  }Pipeline "${id}" is cut over. ` +
    `Start the application at the target, and run: conveyor delete ${
      shellWord(id)
    }`;
}

function explained(error: unknown): unknown {
  if (!hasCode(error, Code.Canceled)) return error;
  return new ConveyorError(
    Code.Unavailable,
    "Cannot finish the cutover: the router has stopped. Run this command again",
  );
}
