/**
 * Gives the records of a source JSON in place of their binary keys and values. A message that cannot
 * be decoded keeps its bytes, and is marked as unreadable. A port refuses a request that breaks a JSON Schema.
 */
import { Buffer } from "node:buffer";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import { textIn } from "../../../../proto/text_cache.ts";
import { abortable } from "../../../base/abortable.ts";
import type { Log } from "../../../base/log.ts";
import { unreadableType } from "../../../base/unreadable_type.ts";
import {
  BatchBuilder,
  sharedFields,
} from "../../../core/records/batch_builder.ts";
import { asRecords } from "../../../core/records/blocks/block_records.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import { tombstoneName } from "../../../core/records/tombstone.ts";
import { ByteReader } from "../formats/byte_reader.ts";
import { branchesName } from "../formats/message_codec.ts";
import { InvalidJson, Misfit } from "../formats/misfit.ts";
import type { ReadRecords, SourceEvent } from "../contract/contract.ts";
import type { Facts } from "../contract/facts.ts";
import { mayHaveIdHeaders, metadataIn, takeIdHeaders } from "./framing.ts";
import type { PartDecoder } from "./part_decoder.ts";
import { RefusedRequest } from "../http/refused_request.ts";

/** Bytes of decoded keys and values that are passed on together. More go into the next batch. */
const decodedEventBytes = 2 * 1024 * 1024;

export interface Decoders {
  readonly key: PartDecoder | undefined;
  readonly value: PartDecoder | undefined;
}

export type SubjectFacts = Pick<
  Facts,
  "subjectStart" | "subjectMetadata" | "listens"
>;

/** The batch of the driver, with readers for its keys and its payloads. */
interface Input {
  readonly batch: BatchBuilder;
  readonly keys: ByteReader;
  readonly values: ByteReader;
  readonly topic: string;
  readonly mayHaveIds: boolean;
}

const tombstone = Buffer.from(
  sharedFields({ metadata: { [tombstoneName]: "true" } }),
);

export class DecodedRecords {
  readonly #decoders: Decoders;
  readonly #log: Log;
  readonly #facts: SubjectFacts;
  /** The metadata for the unions of the present value. */
  #branches: string | undefined;
  readonly #noteBranches = (text: string): void => void (this.#branches = text);
  #faults = 0;
  /** The latest name of a type, and its field in a record. */
  #typeName = "";
  #typeField = viewOf(new Uint8Array(0));

  constructor(decoders: Decoders, log: Log, facts: SubjectFacts) {
    this.#facts = facts;
    this.#decoders = decoders;
    this.#log = log;
  }

  async *events(
    events: AsyncIterable<SourceEvent>,
    signal: AbortSignal,
  ): AsyncGenerator<SourceEvent> {
    for await (const event of events) {
      if (event.kind !== "records" || event.batch.count === 0) yield event;
      else {
        yield* this.#split(
          { ...event, batch: asRecords(event.batch) },
          signal,
        );
      }
    }
  }

  /** For the records of a request. */
  async list(given: readonly MessageInit<Record>[]): Promise<Record[]> {
    const batch = new BatchBuilder(), records: Record[] = [];
    for (const record of given) batch.add(record);
    const first = { sourceId: "", partition: 0, sequenceNumber: 0n };
    for await (const part of this.#split({ batch, cursorAfter: String })) {
      const view = new BatchView(part.batch.serialize(first));
      part.batch.release();
      for (let i = 0; i < view.count; i++) records.push(view.record(i));
    }
    return records;
  }

  /** JSON can be much larger than its bytes, so one event can become several. */
  async *#split(
    { batch, cursorAfter }: Omit<ReadRecords, "kind">,
    signal?: AbortSignal,
  ): AsyncGenerator<ReadRecords> {
    const { key, value } = this.#decoders, { count } = batch;
    key?.forgetOldFaults();
    value?.forgetOldFaults();
    const { subjectStart = "", subjectMetadata } = this.#facts;
    const input = {
      topic: subjectMetadata
        ? metadataIn(fieldsOf(batch, 0), subjectMetadata)
        : subjectStart,
      mayHaveIds: mayHaveIdHeaders(batch.fields.written),
      batch,
      keys: new ByteReader(batch.key.bytes),
      values: new ByteReader(batch.payload.bytes),
    };
    for (let from = 0; from < count;) {
      const out = new BatchBuilder();
      for (let loading; (loading = this.#fill(out, input, from));) {
        await (signal ? abortable(loading, signal) : loading);
      }
      const cursors = shifted(cursorAfter, from);
      if ((from += out.count) === count) batch.release();
      yield { kind: "records", batch: out, cursorAfter: cursors };
    }
  }

  /** Adds records until `out` is full. Returns a promise if the next record waits for a schema. */
  #fill(
    out: BatchBuilder,
    input: Input,
    from: number,
  ): Promise<void> | undefined {
    for (let i = from + out.count; i < input.batch.count; i++) {
      if (out.key.length + out.payload.length >= decodedEventBytes) break;
      const loading = this.#add(out, input, i);
      if (loading) return loading;
    }
  }

  #add(
    out: BatchBuilder,
    { batch, keys, values, topic, mayHaveIds }: Input,
    i: number,
  ): Promise<void> | undefined {
    const { key, value } = this.#decoders, { borders } = batch, n = 4 * i;
    const keyLength = out.key.length, valueLength = out.payload.length;
    const keyStart = keys.at = borders[n + 1]!;
    const keyEnd = keys.end = borders[n + 5]!;
    const start = values.at = borders[n + 2]!;
    const end = values.end = borders[n + 6]!;
    let part = "key", fault: Uint8Array | undefined;
    const others = mayHaveIds ? new ByteWriter() : undefined;
    const frames = others &&
      takeIdHeaders(fieldsOf(batch, n), {
        key: key?.isFramed,
        value: value?.isFramed,
      }, others);
    this.#branches = undefined;
    try {
      if (key && (keyStart < keyEnd || frames?.key)) {
        const found = key.decode(behind(frames?.key, keys), out.key, topic);
        if (typeof found !== "string") return found;
        unquote(out.key, keyLength);
      } else out.key.range(keys.view, keyStart, keyEnd);
      part = "value";
      if (value && !(start === end && isTombstone(batch, n))) {
        const found = value.decode(
          behind(frames?.value, values),
          out.payload,
          topic,
          this.#noteBranches,
        );
        if (typeof found !== "string") {
          out.key.length = keyLength;
          return found;
        }
        this.#addType(out.fields, found);
      } else out.payload.range(values.view, start, end);
    } catch (error) {
      if (!(error instanceof Misfit)) throw error;
      if (error instanceof InvalidJson && this.#facts.listens) {
        const reason = `The body does not fit the schema: ${error.sentence}`;
        throw new RefusedRequest(422, reason, "body");
      }
      fault = this.#unreadable(`Cannot decode the ${part}: ${error.sentence}`);
      [out.key.length, out.payload.length] = [keyLength, valueLength];
      out.key.range(keys.view, keyStart, keyEnd);
      out.payload.range(values.view, start, end);
    }
    const { idempotencyKey, fields } = batch;
    out.idempotencyKey.range(idempotencyKey.view, borders[n]!, borders[n + 4]!);
    // If a record has two types, the later one counts.
    if (others && !fault) out.fields.raw(others.written);
    else out.fields.range(fields.view, borders[n + 3]!, borders[n + 7]!);
    if (fault) out.fields.raw(fault);
    else if (this.#branches) {
      out.fields.raw(
        sharedFields({ metadata: { [branchesName]: this.#branches } }),
      );
    }
    out.end();
  }

  #addType(fields: ByteWriter, recordType: string): void {
    if (recordType !== this.#typeName) {
      this.#typeName = recordType;
      this.#typeField = viewOf(sharedFields({ recordType }));
    }
    fields.range(this.#typeField, 0, this.#typeField.byteLength);
  }

  #unreadable(error: string): Uint8Array {
    // A wrong option makes every message unreadable, so only the 1st, 10th, 100th, … is logged.
    if (Number.isInteger(Math.log10(++this.#faults))) {
      this.#log.warn(
        "Input is unreadable",
        { error, count: this.#faults },
        { kind: "unreadable" },
      );
    }
    return sharedFields({ recordType: unreadableType, metadata: { error } });
  }
}

/** This closure is made here, so that it keeps no batch in memory. */
function shifted(
  cursorAfter: (i: number) => string,
  from: number,
): (i: number) => string {
  return from === 0 ? cursorAfter : (i) => cursorAfter(from + i);
}

/** A key that is a text has no quotes, like the keys of other sources. */
function unquote(out: ByteWriter, start: number): void {
  if (out.bytes[start] !== 0x22) return;
  const text = JSON.parse(textIn(out.bytes, start, out.length));
  out.length = start;
  out.text(text);
}

/** The message with the framing of its header before it. */
function behind(frame: Uint8Array | undefined, input: ByteReader): ByteReader {
  if (!frame) return input;
  const message = input.take(input.end - input.at);
  return new ByteReader(new ByteWriter().raw(frame).raw(message).written);
}

function fieldsOf({ fields, borders }: BatchBuilder, n: number): Uint8Array {
  return fields.bytes.subarray(borders[n + 3], borders[n + 7]);
}

function isTombstone(batch: BatchBuilder, n: number): boolean {
  return Buffer.from(fieldsOf(batch, n)).includes(tombstone);
}
