/** What `once` prints: its progress, its counts, and what to do about dead letters and gaps. */
import { Code, ConveyorError, messageOf } from "../../../lib/base/errors.ts";
import { print } from "../../../lib/base/platform.ts";
import type { OnceCounts } from "../../../lib/router/local/once_run.ts";
import type { Trouble } from "../../../lib/router/local/stall.ts";
import type { StageGaps } from "../../../proto/messages/router.ts";
import type { DeadLetterClient } from "../../dead_letter_client.ts";
import type { Call } from "../command.ts";
import { saveLetters } from "../letters/letter_file.ts";
import { LetterReasons, lettersText } from "../letters/letter_reasons.ts";

export interface RunResult {
  readonly pipelineId: string;
  readonly counts: OnceCounts;
  readonly elapsedMs: number;
  /** By stage id. */
  readonly gaps: Readonly<Record<string, StageGaps>>;
  readonly letters: DeadLetterClient;
  /** Why the run stopped before the end. */
  readonly failure: unknown;
}

/**
 * Dead letters and gaps of earlier runs fail this run too. A killed run has no exit code, so otherwise
 * nobody would learn of them.
 */
export async function reportRun(call: Call, result: RunResult): Promise<void> {
  const { flags, note, show, fail } = call;
  const { pipelineId, counts, elapsedMs, failure } = result;
  const reasons = new LetterReasons();
  const file = await collectLetters(call, result, reasons);
  const gaps = Object.entries(result.gaps).flatMap(([stage, { latest }]) =>
    latest.map(({ what, wayOut }) => ({ stage, what, way_out: wayOut }))
  );
  if ((flags.text("output") ?? "table") === "table") {
    // Standard output belongs to a `stdout` sink.
    note(`${countsText(counts)} in ${(elapsedMs / 1000).toFixed(1)} s`);
  } else {
    const forms = {
      pipeline_id: pipelineId,
      finished: failure === undefined,
      ...counts,
      seconds: Math.round(elapsedMs) / 1000,
      dead_letters: reasons.count,
      reasons: reasons.first.map((each) => ({ ...each })),
      gaps,
      ...file !== undefined && { refused_file: file },
      ...failure !== undefined && { error: messageOf(failure) },
    };
    show({ forms, table: () => [] });
  }
  const dataDir = flags.text("data-dir");
  const onDir = dataDir && `--data-dir ${shellWord(dataDir)}`;
  const lines = [
    ...reasons.count > 0 ? letterLines(call, result, reasons, file) : [],
    ...gaps.map(({ stage, what, way_out }) =>
      [`Gap at "${stage}": ${what}`, way_out].filter(Boolean).join(". ")
    ),
    ...gaps.length > 0 && onDir
      ? [`To accept the loss: conveyor gaps accept ${pipelineId} ${onDir}`]
      : [],
  ];
  if (lines.length > 0) fail(new ConveyorError(Code.Aborted, lines.join("\n")));
  if (failure !== undefined) fail(failure);
}

/** Without a data directory, the dead letters go into a file. Returns its path. */
async function collectLetters(
  { flags }: Call,
  { pipelineId, letters }: RunResult,
  reasons: LetterReasons,
): Promise<string | undefined> {
  const filter = { pipelineId };
  if ((await letters.stats(filter)).count === 0n) return undefined;
  if (flags.text("data-dir") === undefined) {
    const all = letters.list(filter);
    return await saveLetters(pipelineId, all, (each) => reasons.add(each));
  }
  for await (const letter of letters.list(filter)) reasons.add(letter);
}

function letterLines(
  { words, flags }: Call,
  { pipelineId, counts }: RunResult,
  { count, lines }: LetterReasons,
  file: string | undefined,
): readonly string[] {
  if (file !== undefined) {
    const chosen = flags.text("pipeline") ? ` --pipeline ${pipelineId}` : "";
    return [
      `${lettersText(count)}, kept in ${file}:`,
      ...lines,
      `To replay them: conveyor once ${
        shellWord(words[0]!)
      }${chosen} --replay ${shellWord(file)}`,
    ];
  }
  const earlier = count - counts.refused;
  const place = `--pipeline ${pipelineId} --data-dir ${
    shellWord(flags.text("data-dir")!)
  }`;
  return [
    `${lettersText(count)}${
      earlier > 0 ? `, ${earlier} of earlier runs` : ""
    }:`,
    ...lines,
    ...["list", "replay", "discard"].map((verb) =>
      `To ${verb} them: conveyor letters ${verb} ${place}`
    ),
  ];
}

function countsText({ read, written, filtered, refused }: OnceCounts): string {
  return `${read} read, ${written} written, ${filtered} filtered, ${refused} refused`;
}

function shellWord(text: string): string {
  return /^[\w./:=@+-]+$/.test(text)
    ? text
    : `'${text.replaceAll("'", "'\\''")}'`;
}

/** One line on a terminal. The cursor stays at its start, so that a line of the log replaces it. */
export class ProgressLine implements Disposable {
  readonly #isOn = Deno.stderr.isTerminal();

  show(counts: OnceCounts, trouble?: Trouble): void {
    const waits = trouble ? `; "${trouble.stageId}" waits` : "";
    this.#write(countsText(counts) + waits);
  }

  clear(): void {
    this.#write("");
  }

  [Symbol.dispose](): void {
    this.clear();
  }

  /** Wrapping is off meanwhile, because a carriage return goes back only one row. */
  #write(text: string): void {
    if (this.#isOn) print("stderr", `\x1b[K\x1b[?7l${text}\x1b[?7h\r`);
  }
}
