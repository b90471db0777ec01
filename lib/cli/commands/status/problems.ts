/** Shows the cluster's list of problems: `problems`, the last lines of `status`, and `status --check`. */
import { writeForm } from "../../../../clients/forms/write_form.ts";
import type {
  ListedProblem,
  ProblemReport,
} from "../../../../proto/messages/router.ts";
import { schema } from "../../../../proto/schema.ts";
import type { AdminClient } from "../../../pipelines/apply/admin_client.ts";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, notAccepted } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import { msOf } from "../../../base/wire_time.ts";
import type { Call } from "../../command.ts";
import { printable } from "../../output.ts";
import { ageText } from "./lag_text.ts";

const problemType = schema.lookupType("conveyor.router.ListedProblem");
/** Largest number of problems below the table of `status`. */
const linesMax = 20;
/** A timer can end a moment early. */
const marginMs = 50;

export async function problems(call: Call): Promise<void> {
  requireRunning(call);
  const [pipelineId = ""] = call.words;
  await using admin = await call.session.admin();
  const report = await admin.problems({ pipelineId, includeEnded: true });
  const all = [...report.open, ...report.ended];
  call.show({
    forms: all.map((each) => writeForm(problemType, each, true)),
    table: () => [
      ["BEGAN", "ENDED", "LASTED", "SEVERITY", "KIND", "WHERE", "PROBLEM"],
      ...all.map((each) => [
        timeText(each.beganAt),
        each.endedAt ? timeText(each.endedAt) : "open",
        lengthText(each),
        each.severity,
        each.kind,
        placeText(each),
        sentenceOf(each),
      ]),
    ],
  });
  if (report.leftOut > 0) {
    call.note(
      `${report.leftOut} more are open: name a pipeline to see its own`,
    );
  }
}

/** The open problems for one call of `status`. One router answers for the whole cluster. */
export class StatusProblems {
  readonly #call: Call;
  readonly #checks: boolean;
  #report: ProblemReport | undefined;
  /** Why there is no report. */
  #error: unknown;

  constructor(call: Call) {
    this.#call = call;
    this.#checks = call.flags.isSet("check");
    if (this.#checks) requireRunning(call);
  }

  /** A check waits for a failure that has just begun or ended. So it misses no outage, and reports no single retry. */
  async ask(admin: AdminClient): Promise<void> {
    if (this.#report) return;
    const query = { pipelineId: this.#call.words[0] ?? "" };
    try {
      const first = await admin.problems(query);
      const waits = this.#checks && first.undecidedMs > 0;
      if (waits) await pause(first.undecidedMs + marginMs);
      this.#report = waits ? await admin.problems(query) : first;
    } catch (error) {
      this.#error = error;
    }
  }

  get open(): readonly ListedProblem[] {
    return this.#report?.open ?? [];
  }

  get lines(): string[] {
    return this.#report ? problemLines(this.#report) : [];
  }

  /** With `--check`, fails unless a router has said that no problem is open. */
  check(): void {
    if (!this.#checks) return;
    if (this.#report === undefined) {
      // Without an error, no router was reached, and the command has failed already.
      if (this.#error) this.#call.fail(this.#error);
      return;
    }
    const { open, leftOut } = this.#report, count = open.length + leftOut;
    if (count === 0) return;
    const kinds = [...new Set(open.map(({ kind }) => kind))].join(", ");
    const subject = count === 1 ? "1 problem is" : `${count} problems are`;
    this.#call.fail(
      new ConveyorError(Code.Unknown, `${subject} open: ${kinds}`),
    );
  }
}

export function problemLines({ open, leftOut }: ProblemReport): string[] {
  const lines = open.slice(0, linesMax).map((each) => {
    const facts = [each.severity, each.kind, `for ${lengthText(each)}`];
    const head = `Problem at ${placeText(each)} (${facts.join(", ")})`;
    return printable(`${head}: ${sentenceOf(each)}`).replace(/\n\s*/g, " ");
  });
  const more = open.length + leftOut - lines.length;
  return more > 0
    ? [...lines, `${more} more are open: run "conveyor problems"`]
    : lines;
}

function requireRunning({ flags }: Call): void {
  if (flags.text("data-dir") === undefined) return;
  throw notAccepted("--data-dir", "only a running router knows its problems");
}

function sentenceOf({ text, detail, advice, endedAt }: ListedProblem): string {
  const what = detail ? `${text}: ${detail.replace(/\.$/, "")}` : text;
  return endedAt ? what : `${what}. ${advice}`;
}

function placeText({ pipelineId, stageId, places }: ListedProblem): string {
  const [first, ...others] = places;
  const found = others.length > 2
    ? `${first} and ${others.length} more`
    : places.join(", ");
  const stage = [pipelineId, stageId].filter(Boolean).join("/");
  return stage ? `${stage} on ${found}` : found;
}

function timeText(time: ListedProblem["beganAt"]): string {
  return new Date(msOf(time) ?? 0).toISOString().replace(/\.\d+/, "");
}

function lengthText({ beganAt, endedAt }: ListedProblem): string {
  const endMs = msOf(endedAt) ?? systemClock.nowMs();
  return ageText(Math.max(0, endMs - (msOf(beganAt) ?? endMs)));
}
