/** Calls the function of a source, and takes one page for each request of the router. */
import { messageOf, quote } from "../../../base/errors.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { writeJson } from "../../../core/records/json/json_writer.ts";
import { functionCursorBytesMax } from "../limits.ts";
import type { PageRequest, Reply } from "../../network_protocol.ts";
import { isPlainObject } from "../../../core/records/payload_views.ts";
import { describeError } from "../load_function.ts";
import { RecordCodec } from "../record_codec.ts";
import { writeOutputs } from "./outputs.ts";
import { type Requests, valueOf } from "./requests.ts";

export type Poll = (cursor: unknown, context: object) => unknown;

const none = new Uint8Array(0);

export class Pages {
  readonly #poll: Poll;
  readonly #requests: Requests;
  #pages!: AsyncGenerator<unknown>;

  constructor(poll: Poll, requests: Requests) {
    this.#poll = poll;
    this.#requests = requests;
  }

  async run(request: Uint8Array): Promise<Reply> {
    const { start }: PageRequest = JSON.parse(
      new TextDecoder().decode(request),
    );
    const before = this.#requests.lastOutage;
    try {
      if (start) this.#pages = this.#pagesFrom(start);
      const { done, value } = await this.#pages.next();
      return done ? { body: none, note: { isDone: true } } : replyOf(value);
    } catch (error) {
      const failure = this.#requests.outageOf(error, before)?.failure(true) ?? {
        message: describeError(error),
        isOutage: false,
        retryDelayMs: 0,
        isStuck: true,
      };
      return { body: none, note: { failure } };
    }
  }

  async *#pagesFrom(
    { cursor, config }: NonNullable<PageRequest["start"]>,
  ): AsyncGenerator<unknown> {
    const returned = await this.#poll(
      cursor === "" ? undefined : valueOf(new TextEncoder().encode(cursor)),
      { config, signal: new AbortController().signal },
    );
    const isGenerator = typeof Object(returned).next === "function";
    const last = isGenerator
      ? yield* returned as AsyncGenerator<unknown>
      : returned;
    // A page that a generator returns must not get lost.
    if (last != null) yield last;
  }
}

function replyOf(page: unknown): Reply {
  const { records, cursor, ...others } = isPlainObject(page) ? page : {};
  const [unknown] = Object.keys(others);
  if (!Array.isArray(records) || unknown !== undefined) {
    throw new TypeError(
      `a page must be { records: [{ json: … }, …], cursor: … }, found ${
        unknown === undefined ? quote(page) : `the field ${quote(unknown)}`
      }`,
    );
  }
  // The records of a page are written as the outputs of one empty record.
  const codec = new RecordCodec(new BatchView(Uint8Array.of(0x12, 0)));
  const out = new ByteWriter();
  writeOutputs(out, codec, records, codec.read(0));
  return { body: out.written, note: { cursor: cursorText(cursor) } };
}

/** Many APIs end with a null cursor. The next poll must not start from the beginning then. */
function cursorText(cursor: unknown): string | undefined {
  if (cursor == null) return undefined;
  const out = new ByteWriter();
  try {
    writeJson(out, cursor);
  } catch (error) {
    throw new TypeError(`the cursor of a page ${messageOf(error)}`);
  }
  if (out.length <= functionCursorBytesMax) {
    return new TextDecoder().decode(out.written);
  }
  throw new RangeError(
    `the cursor of a page must have at most ${functionCursorBytesMax} bytes as JSON, found ${out.length}`,
  );
}
