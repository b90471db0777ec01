/**
 * The file with the dead letters of a run that has no data directory. Each line is a dead letter as
 * JSON. The field `payload_text` holds a text payload, so that people can read and correct it.
 */
import { Buffer } from "node:buffer";
import { type FileHandle, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemClock } from "../../../lib/base/clock.ts";
import { Code, ConveyorError, messageOf } from "../../../lib/base/errors.ts";
import type { DeadLetter } from "../../../proto/messages/dead_letters.ts";
import { schema } from "../../../proto/schema.ts";
import { decodeUtf8 } from "../../../proto/utf8.ts";
import type { DeadLetterClient } from "../../dead_letter_client.ts";
import { writeForm } from "../../forms/write_form.ts";
import { letterFileBytesAtOnce, letterFileLinesAtOnce } from "../../limits.ts";
import { readBytes } from "../files.ts";
import { readForm } from "../pipeline_file/read_form.ts";

const letterType = schema.lookupType("conveyor.router.DeadLetter");

/** Writes a new file in the current folder, or else in the temporary one. Returns its path. */
export async function saveLetters(
  pipelineId: string,
  letters: AsyncIterable<DeadLetter>,
  each: (letter: DeadLetter) => void,
): Promise<string> {
  const time = new Date(systemClock.nowMs()).toJSON().replace(/[-:.]/g, "");
  let path = `${pipelineId}-refused-${time}.jsonl`;
  const create = (): Promise<FileHandle> => open(path, "wx", 0o600);
  await using file = await create().catch(() => {
    path = join(tmpdir(), path);
    return create();
  });
  try {
    await writeLetters(file, letters, each);
    return path;
  } catch (cause) {
    // A replay of half a file would look like a success.
    await rm(path, { force: true });
    throw new ConveyorError(
      Code.Unavailable,
      `Cannot keep the dead letters in "${path}": ${
        messageOf(cause)
      }. Make room, and run the pipeline again`,
      { cause },
    );
  }
}

async function writeLetters(
  file: FileHandle,
  letters: AsyncIterable<DeadLetter>,
  each: (letter: DeadLetter) => void,
): Promise<void> {
  let text = "";
  for await (const letter of letters) {
    each(letter);
    text += lineOf(letter);
    if (text.length < letterFileBytesAtOnce) continue;
    await file.writeFile(text);
    text = "";
  }
  await file.writeFile(text);
  await file.sync();
}

/** Stores the dead letters of such a file, and returns their number. */
export async function loadLetters(
  path: string,
  pipelineId: string,
  letters: DeadLetterClient,
): Promise<number> {
  const some: DeadLetter[] = [];
  let number = 0, count = 0;
  for await (const line of linesOf(path)) {
    number++;
    if (line.trim() === "") continue;
    try {
      count++;
      some.push(letterIn(line, pipelineId));
    } catch (cause) {
      throw new ConveyorError(
        Code.InvalidArgument,
        `Cannot replay line ${number} of "${path}": ${messageOf(cause)}`,
        { cause },
      );
    }
    if (some.length >= letterFileLinesAtOnce) {
      await letters.keep(some.splice(0));
    }
  }
  await letters.keep(some);
  return count;
}

function lineOf(letter: DeadLetter): string {
  const { payload = new Uint8Array(0) } = letter.record ?? {};
  const text = decodeUtf8(payload, 0, payload.length);
  const form = writeForm(letterType, {
    ...letter,
    deadLetterId: "",
    nodeId: 0n,
  });
  const { record } = form as { record?: { [name: string]: unknown } };
  if (record && text) {
    delete record.payload;
    record.payload_text = text;
  }
  return JSON.stringify(
    form,
    (_, value) => typeof value === "bigint" ? `${value}` : value,
  ) + "\n";
}

function letterIn(line: string, pipelineId: string): DeadLetter {
  const form = JSON.parse(
    line,
    (_, value) => Number.isInteger(value) ? BigInt(value) : value,
  );
  if (typeof form?.record?.payload_text === "string") {
    const { payload_text: text, ...record } = form.record;
    form.record = { ...record, payload: Buffer.from(text).toString("base64") };
  }
  const read = readForm<DeadLetter>(letterType, form);
  if (read.kind === "faulty") {
    const { field, description } = read.faults[0]!;
    throw new Error(`${field} ${description}`.trim());
  }
  if (read.message.pipelineId === pipelineId) return read.message;
  throw new Error(`it is no dead letter of pipeline "${pipelineId}"`);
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
