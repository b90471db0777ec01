/** `push`: sends the lines of a file as records of a source, and waits until they are settled. */
import process from "node:process";
import { abortable } from "../../../base/abortable.ts";
import { asConveyorError, Code, ConveyorError } from "../../../base/errors.ts";
import { runInDeno } from "../../process/deno_launcher.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import type { CellUse } from "../../../pipelines/plan/cell_paths.ts";
import { connectorOf } from "../../../core/topology/hosted_settings.ts";
import type { Stage } from "../../../../proto/messages/router.ts";
import { AckStatus } from "../../../../proto/messages/source.ts";
import { ackWaitsOf } from "../../../../clients/ack_waits.ts";
import { outcomesIn } from "../../../../clients/push_error.ts";
import { PushWindow } from "../../../../clients/push_window.ts";
import { recordBytes } from "../../../../clients/record_bytes.ts";
import type { Call } from "../../command.ts";
import { LetterReasons, lettersText } from "../dead_letters/letter_reasons.ts";
import type { Session } from "../../session.ts";
import { PushedLetters } from "./pushed_letters.ts";
import { type InputRecord, needsDeno, readRecords } from "./record_input.ts";
import { sourceReading } from "./source_reading.ts";

/** Stops reading at the first line that is rejected, or that `readRecords` refuses. */
export async function push(call: Call): Promise<void> {
  const { words, flags, session, say, fail } = call;
  const path = flags.text("file") ?? "-";
  if (await needsDeno(path, flags)) process.exit(await runInDeno());
  const stage = await stageOf(session, words[0]!);
  const connector = stage?.connector && connectorOf(stage);
  const input = readRecords(
    path,
    flags,
    connector && sourceReading(connector),
    call.note,
    await cellUseOf(call, path),
  );
  await using source = await session.source(words[0]!);
  const letters = await PushedLetters.start(session);
  if (flags.isSet("fail-on-dead-letters")) letters.requireRight();
  const failed = new AbortController();
  const stop = (error: unknown): void => failed.abort(asConveyorError(error));
  let settled = 0;
  let rejected = 0;
  let unreadable: string | undefined;
  const send = async (chunk: readonly InputRecord[]): Promise<void> => {
    const outcomes = await source.push(
      chunk.map(({ record }) => record),
    ).catch(outcomesIn);
    letters.add(outcomes);
    for (const [at, { status, error }] of outcomes.entries()) {
      if (status !== AckStatus.Rejected) settled++;
      else if (rejected++ === 0) {
        stop(
          new ConveyorError(
            Code.FailedPrecondition,
            `Cannot push line ${chunk[at]!.line}: ${error}`,
          ),
        );
      }
    }
  };
  const window = new PushWindow(ackWaitsOf(source));
  try {
    for (;;) {
      const { done, value } = await abortable(input.next(), failed.signal);
      if (done) break;
      unreadable ??= value.find(({ error }) => error)?.error;
      let bytes = 0;
      for (const { record } of value) bytes += recordBytes(record);
      await window.add(send(value).catch(stop), value.length, bytes);
    }
  } catch (error) {
    if (error !== failed.signal.reason) fail(error);
  }
  await window.end();
  await reportLetters(call, letters);
  if (failed.signal.aborted) fail(failed.signal.reason);
  else if (unreadable) {
    const message = `${unreadable}. "letters list" shows all such lines`;
    fail(new ConveyorError(Code.InvalidArgument, message));
  }
  say(
    `${settled} ${settled === 1 ? "record" : "records"} settled${
      rejected > 0 ? `, ${rejected} rejected` : ""
    }`,
  );
}

/** Without the flag, a push does not depend on the right to read dead letters, or on all routers. */
async function reportLetters(
  { flags, note, fail }: Call,
  pushed: PushedLetters,
): Promise<void> {
  const mustFail = flags.isSet("fail-on-dead-letters");
  const reasons = new LetterReasons();
  try {
    for await (const letter of pushed.list()) reasons.add(letter);
  } catch (error) {
    const { code, message } = asConveyorError(error);
    const text = `Cannot tell whether the push made dead letters: ${message}`;
    if (mustFail) fail(new ConveyorError(code, text));
  }
  if (reasons.count === 0) return;
  const text = [
    `The push made ${lettersText(reasons.count)}; "letters list" shows all:`,
    ...reasons.lines,
  ].join("\n");
  if (mustFail) fail(new ConveyorError(Code.Aborted, text));
  else note(text);
}

/** The stage that has this source id, as far as the caller may know. */
async function stageOf(
  session: Session,
  sourceId: string,
): Promise<Stage | undefined> {
  if (!sourceId.includes("/")) return undefined;
  await using admin = await session.admin();
  const pipelines = await admin.listPipelines(true).catch(noneIfDenied);
  return pipelines.flatMap(({ id, stages }) =>
    stages.filter((stage) => hostedName(id, stage.id) === sourceId)
  )[0];
}

/** What the pipelines of the source need, as far as the caller may know. Only an input that can have cells asks. */
async function cellUseOf(
  { words: [sourceId], flags, session }: Call,
  path: string,
): Promise<CellUse> {
  const mayHaveCells = /(^|\.)([ct]sv|xls[xm]|zip|txt)\b/i
    .test(flags.text("format") ?? path);
  if (!mayHaveCells || flags.texts("types").length > 0) return "text";
  const { cellUseOfSource } = await import(
    "../../../pipelines/plan/cell_paths.ts"
  );
  const { Plan } = await import("../../../pipelines/plan/plan.ts");
  await using admin = await session.admin();
  const pipelines = await admin.listPipelines(true).catch(noneIfDenied);
  return cellUseOfSource(pipelines.map((each) => new Plan(each)), sourceId!);
}

function noneIfDenied(error: unknown): readonly never[] {
  if (asConveyorError(error).code === Code.PermissionDenied) return [];
  throw error;
}
