/**
 * A file with dead letters, which people can correct. Each line is a dead letter as JSON. The field
 * `payload_text` holds a text payload. `made_by` shows a replay what has changed since.
 */
import { Buffer } from "node:buffer";
import { type FileHandle, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemClock } from "../../../base/clock.ts";
import { crc32c } from "../../../base/crc32c.ts";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { flushed } from "../../../base/flush.ts";
import { optionStyle } from "../../../base/option_words.ts";
import type { Makers } from "../../../pipelines/plan/replay_start.ts";
import type { DataType } from "../../../connectors/shared/column_types/data_type.ts";
import type { DeadLetter } from "../../../../proto/messages/dead_letters.ts";
import { schema } from "../../../../proto/schema.ts";
import { filedForm, formText } from "../../../../clients/forms/letter_form.ts";
import { letterFileBytesAtOnce } from "../../../../clients/limits.ts";
import { readBytes } from "../../../pipelines/files/files.ts";
import { readForm } from "../../../pipelines/files/read_form.ts";
import type { LetterPast } from "./letter_mender.ts";
import { typeIn, typeText } from "./source_types.ts";

const letterType = schema.lookupType("conveyor.router.DeadLetter");

export interface FiledLetter {
  readonly letter: DeadLetter;
  readonly makers: Makers | undefined;
  /** What the sources have announced. */
  readonly type?: DataType | undefined;
}

/** Runs of one process can end in the same millisecond. */
let namedMs = 0;

/** A new name in the current folder. A shell and a flag take it as it is. */
export function letterFileName(pipelineId: string): string {
  namedMs = Math.max(namedMs + 1, systemClock.nowMs());
  const time = new Date(namedMs).toJSON().replace(/[-:.]/g, "");
  const name = pipelineId.replace(/^[-.]|[^\w.-]/g, "_").slice(0, 200);
  return `${name}-refused-${time}.jsonl`;
}

/** Writes a new file, and returns its path. Without `wanted`, it is in the current folder, or else in the temporary one. */
export async function saveLetters(
  pipelineId: string,
  letters: AsyncIterable<FiledLetter>,
  wanted?: string,
): Promise<string> {
  let path = wanted ?? letterFileName(pipelineId);
  const create = (): Promise<FileHandle> => open(path, "wx", 0o600);
  const failed = (cause: unknown, wayOut: string): ConveyorError =>
    new ConveyorError(
      Code.FailedPrecondition,
      `Cannot keep the dead letters in "${path}": ${
        messageOf(cause)
      }. ${wayOut}, and run the command again`,
      { cause },
    );
  await using file = await create().catch((error) => {
    if (wanted !== undefined) throw failed(error, "Name a new file");
    path = join(tmpdir(), path);
    return create().catch((cause) => {
      throw failed(
        cause,
        optionStyle() ? "Set TMPDIR" : "Add --data-dir FOLDER",
      );
    });
  });
  try {
    await writeLetters(file, letters);
    return path;
  } catch (cause) {
    // A replay of half a file would look like a success.
    await rm(path, { force: true });
    throw failed(cause, "Make room");
  }
}

async function writeLetters(
  file: FileHandle,
  letters: AsyncIterable<FiledLetter>,
): Promise<void> {
  let text = "";
  for await (const letter of letters) {
    text += lineOf(letter);
    if (text.length < letterFileBytesAtOnce) continue;
    await file.writeFile(text);
    text = "";
  }
  await file.writeFile(text);
  await flushed(file.sync());
}

/** Throws InvalidArgument at a line that is no dead letter of the pipeline. */
export async function* lettersIn(
  path: string,
  pipelineId: string,
): AsyncGenerator<FiledLetter & LetterPast> {
  let number = 0;
  for await (const line of linesOf(path)) {
    number++;
    if (line.trim() === "") continue;
    try {
      yield letterIn(line, pipelineId);
    } catch (cause) {
      throw new ConveyorError(
        Code.InvalidArgument,
        `Cannot replay line ${number} of "${path}": ${messageOf(cause)}`,
        { cause },
      );
    }
  }
}

function lineOf({ letter, makers, type }: FiledLetter): string {
  const digests = makers ? [makers.sources, makers.stages] : [];
  const types = type && { source_types: typeText(type) };
  return formText({ ...filedForm(letter, digests), ...types }) + "\n";
}

function letterIn(line: string, pipelineId: string): FiledLetter & LetterPast {
  const { made_by: madeBy, source_types: types, ...form } = JSON.parse(
    line,
    (_, value) => Number.isInteger(value) ? BigInt(value) : value,
  ) ?? {};
  if (typeof form.record?.payload_text === "string") {
    const { payload_text: text, ...record } = form.record;
    form.record = { ...record, payload: Buffer.from(text).toString("base64") };
  }
  const read = readForm<DeadLetter>(letterType, form);
  if (read.kind === "faulty") {
    const { field, description } = read.faults[0]!;
    throw new Error(`${field} ${description}`.trim());
  }
  const { record, pipelineId: found } = read.message;
  if (found !== pipelineId || record === undefined) {
    throw new Error(`it is no dead letter of pipeline "${pipelineId}"`);
  }
  const [crc, sources, stages] = `${madeBy}`.split("-")
    .map((each) => parseInt(each, 16));
  const isEdited = crc !== crc32c(record.payload);
  return {
    // The source's record would undo the correction.
    letter: { ...read.message, ...isEdited && { sourceRecord: undefined } },
    makers: stages === undefined ? undefined : { sources: sources!, stages },
    isEdited,
    type: types === undefined ? undefined : typeIn(types),
  };
}

async function* linesOf(path: string): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const bytes of readBytes(path)) {
    const lines = decoder.decode(bytes, { stream: true }).split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    yield* lines;
  }
  yield rest;
}
