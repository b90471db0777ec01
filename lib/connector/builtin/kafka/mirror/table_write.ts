/**
 * Queues the messages for the changes of one table in one batch. A message is skipped if its partition
 * has a later position, so a repeat never puts an older version after a newer one.
 */
import { Buffer } from "node:buffer";
import { systemClock } from "../../../../base/clock.ts";
import { quote } from "../../../../base/errors.ts";
import type { BatchView } from "../../../../data/batch_view.ts";
import { ByteWriter } from "../../../../data/byte_writer.ts";
import type { SourceTable } from "../../../../data/table_change.ts";
import { ChangeReader } from "../../../../mirror/changes/change_reader.ts";
import {
  type Cells,
  MalformedChange,
  type Operation,
} from "../../../../mirror/changes/rows.ts";
import { refusedChange } from "../../../../mirror/stops.ts";
import type { ValueWarning } from "../../../sink/value_warnings.ts";
import type { SinkOptions } from "../definition.ts";
import { kafkaMirrorHeldBytesMax } from "../limits.ts";
import { murmur2 } from "../outgoing_messages.ts";
import type { AvroMessages, TableEncoders } from "./avro_messages.ts";
import type { DebeziumOp, Occasion } from "./debezium_envelope.ts";
import type { FencedProducer } from "./fenced_producer.ts";
import { keyText, type StoredMessage } from "./partition_log.ts";
import type { Reports } from "./session.ts";
import { checksumOf, exactHeader, positionIn, stampText } from "./stamp.ts";
import { type StoredRow, TableMessages } from "./table_messages.ts";
import { fullIdentity, type MirrorTopic, type Partition } from "./topics.ts";

export interface WriteParts {
  readonly batch: BatchView;
  /** Is at the record of each call. */
  readonly changes: ChangeReader;
  readonly producer: FencedProducer;
  readonly envelope: SinkOptions["envelope"];
  readonly avro: AvroMessages | undefined;
  readonly reports: Reports;
  readonly session: { longStep: string | undefined };
}

const inexactValue: ValueWarning = {
  kind: "changed",
  text:
    `The type in the message cannot hold a value exactly. The header "${exactHeader}" of the message has its text`,
};

export class TableWrite {
  readonly topic: MirrorTopic;
  readonly #parts: WriteParts;
  readonly #origin: string;
  /** Also has the fields that a function has added so far. */
  #table: SourceTable;
  #messages: TableMessages;
  /** For Avro. Undefined until the registry has the schemas of `#table`. */
  #encoders: TableEncoders | undefined;
  readonly #key = new ByteWriter();
  readonly #value = new ByteWriter();
  /** The last message of keys whose large values this batch omits. */
  readonly #stored = new Map<
    Partition,
    Map<string, StoredMessage | undefined>
  >();
  /** The record that is being written. */
  #record = 0;
  #position = "";

  constructor(parts: WriteParts, table: SourceTable, topic: MirrorTopic) {
    this.topic = topic;
    this.#parts = parts;
    this.#table = table;
    this.#origin = checksumOf(table.origin);
    this.#messages = this.#newMessages();
  }

  /** Returns a promise only if the change must read the topic, or ask the registry. */
  change(i: number): Promise<void> | undefined {
    const op = this.#read(i), { changes, avro } = this.#parts;
    if (avro && !this.#encoders) {
      return this.#register().then(() => this.change(i));
    }
    const { before, hasNewKey, hasOmitted } = this.#messages.reader;
    this.#record = i;
    this.#position = changes.position;
    if (op === "truncate") return this.sweep(i, this.#position);
    if (hasOmitted) return this.#putPartial();
    if (op === "delete" || hasNewKey) this.#delete(before);
    if (op === "delete") return undefined;
    this.#put(
      changes.isCopied ? "r" : op === "insert" || hasNewKey ? "c" : "u",
    );
    return undefined;
  }

  /** Deletes each key that has had no message since this position. */
  async sweep(i: number, since: string): Promise<void> {
    const { producer, changes, session } = this.#parts, key = this.#key;
    this.#record = i;
    this.#position = changes.position;
    this.#stored.clear();
    if (this.#parts.avro) await this.#register();
    await producer.flush();
    session.longStep = `removing old keys from the topic ${
      quote(this.topic.name)
    }`;
    for (const partition of this.topic.partitions) {
      if (this.#hasPassed(partition)) continue;
      for await (
        const keys of partition.log.oldKeys((stamp) =>
          positionIn(this.#origin, stamp) < since
        )
      ) {
        for (const text of keys) {
          key.length = 0;
          this.#deleteKey(
            partition,
            key.raw(Buffer.from(text, "latin1")).written,
          );
          if (producer.queuedBytes >= kafkaMirrorHeldBytesMax) {
            await producer.flush();
          }
        }
      }
      await producer.flush();
    }
    session.longStep = undefined;
  }

  #read(i: number): Operation {
    try {
      for (;;) {
        const { reader } = this.#messages, op = reader.read(i);
        if (reader.unknownField === undefined) return op;
        const columns = [
          ...this.#table.columns,
          [reader.unknownField, "text"] as const,
        ];
        this.#table = { ...this.#table, columns };
        this.#messages = this.#newMessages();
        this.#encoders = undefined;
      }
    } catch (error) {
      throw this.#refusal(i, error);
    }
  }

  #refusal(i: number, error: unknown): unknown {
    if (!(error instanceof MalformedChange)) return error;
    const reason =
      `${error.message}. Mend the function or service that made it`;
    return refusedChange(this.#parts.batch, i, this.#table, reason);
  }

  async #register(): Promise<void> {
    const { avro, session } = this.#parts, { name } = this.topic;
    session.longStep = `registering the schema of the topic ${quote(name)}`;
    this.#encoders = await avro!.encodersOf(name, this.#table);
    session.longStep = undefined;
  }

  #encode(part: keyof TableEncoders, json: ByteWriter): ByteWriter {
    try {
      this.#encoders?.[part]?.(json);
      return json;
    } catch (error) {
      throw this.#refusal(this.#record, error);
    }
  }

  #newMessages(): TableMessages {
    const { batch, envelope, reports: { stage: { pipelineId } } } = this.#parts;
    return new TableMessages(batch, this.#table, {
      envelope,
      avro: this.#parts.avro,
      pipelineId,
      topic: this.topic.name,
    });
  }

  #put(op: DebeziumOp, stored?: StoredRow): void {
    const messages = this.#messages,
      { before, after, hasBefore } = messages.reader;
    const partition = this.#partitionOf(after);
    if (this.#hasPassed(partition)) return;
    const old = op === "u" && hasBefore ? before : undefined;
    this.#add(
      partition,
      messages.writeValue(this.#value, this.#occasion(op), old, after, stored),
    );
  }

  #delete(row: Cells): void {
    const partition = this.#partitionOf(row);
    if (!this.#hasPassed(partition)) this.#deleteKey(partition, row);
  }

  #deleteKey(partition: Partition, before: Cells | Uint8Array): void {
    const messages = this.#messages;
    if (messages.hasEnvelope) {
      this.#add(
        partition,
        messages.writeValue(this.#value, this.#occasion("d"), before),
      );
    }
    this.#add(partition, undefined);
  }

  /** Takes the omitted values from the last message of the row. If there is none, the copy brings the row. */
  async #putPartial(): Promise<void> {
    const messages = this.#messages,
      { before, after, hasNewKey } = messages.reader;
    if (!this.#hasPassed(this.#partitionOf(after))) {
      const message = await this.#lastMessage(hasNewKey ? before : after);
      // A later message belongs to another row with that key. Then this change is a repeat.
      const isEarlier = message &&
        positionIn(this.#origin, message.stamp) <= this.#position;
      const { avro } = this.#parts;
      const json = isEarlier && avro && message.value
        ? { ...message, value: await avro.decoded(message.value) }
        : message;
      const stored = isEarlier ? messages.storedRow(json!) : undefined;
      if (stored) this.#put(hasNewKey ? "c" : "u", stored);
    }
    if (!hasNewKey) return;
    // The old key has the only copy of these values, until the new key is stored.
    await this.#parts.producer.flush();
    this.#delete(before);
  }

  async #lastMessage(row: Cells): Promise<StoredMessage | undefined> {
    const { producer, session, reports: { stage, slowTopics } } = this.#parts;
    const partition = this.#partitionOf(row), key = keyText(this.#key.written);
    if (!this.#stored.get(partition)?.has(key)) {
      const { name } = this.topic;
      if (!slowTopics.has(name)) stage.log.warn(fullIdentity(this.#table));
      slowTopics.add(name);
      await producer.flush();
      session.longStep = `reading omitted values from the topic ${quote(name)}`;
      this.#stored.set(
        partition,
        await partition.log.lastOf([key, ...this.#laterPartials(partition)]),
      );
      session.longStep = undefined;
    }
    return this.#stored.get(partition)!.get(key);
  }

  /** The keys of this partition that the rest of the batch will ask for, so that one read finds them all. */
  *#laterPartials(partition: Partition): Generator<string> {
    const { batch } = this.#parts, { schema, name } = this.#table;
    const changes = new ChangeReader(batch),
      messages = this.#newMessages(),
      { reader } = messages;
    for (let i = this.#record + 1; i < batch.count; i++) {
      if (!changes.read(i) || changes.notice) continue;
      if (changes.table.name !== name || changes.table.schema !== schema) {
        continue;
      }
      try {
        reader.read(i);
      } catch (error) {
        if (error instanceof MalformedChange) return;
        throw error;
      }
      if (!reader.hasOmitted) continue;
      const row = reader.hasNewKey ? reader.before : reader.after;
      if (this.#partitionOf(row, messages) === partition) {
        yield keyText(this.#key.written);
      }
    }
  }

  /** Writes the key of the row to `#key`. Keys go where Kafka's Java client puts them. */
  #partitionOf(row: Cells, messages = this.#messages): Partition {
    const { view, length } = this.#encode(
      "key",
      messages.writeKey(this.#key, row),
    );
    return this.topic
      .partitions[
        (murmur2(view, 0, length) & 0x7fff_ffff) % this.topic.spread
      ]!;
  }

  #hasPassed({ origin, position }: Partition): boolean {
    return origin === this.#origin && position > this.#position;
  }

  #occasion(op: DebeziumOp): Occasion {
    const position = this.#position;
    if (!this.#messages.hasEnvelope) return noOccasion;
    const nowMs = Math.floor(systemClock.nowMs()),
      time = this.#parts.batch.eventTime(this.#record);
    const commitUs = time
      ? Number(time.seconds) * 1e6 + Math.floor(time.nanos / 1e3)
      : nowMs * 1e3;
    return { op, position, commitUs, nowMs };
  }

  /** Queues a message with the key in `#key`. */
  #add(partition: Partition, value: ByteWriter | undefined): void {
    const { producer, reports, avro } = this.#parts,
      { inexact, hasEnvelope } = this.#messages;
    const { owner, spread: partitions } = this.topic;
    const origin = partition.origin = this.#origin;
    const position = partition.position = this.#position;
    const stamp = { position, origin, owner, partitions };
    let exact: string | undefined;
    if (value && inexact.size > 0) {
      exact = JSON.stringify(Object.fromEntries(inexact));
      const table = `${this.#table.schema}.${this.#table.name}`;
      for (const column of hasEnvelope || avro ? inexact.keys() : []) {
        reports.warnings.add(inexactValue, `${table}.${column}`, 1, { table });
      }
    }
    if (value) this.#encode("value", value);
    producer.add(
      partition.log.place,
      this.#record,
      this.#key,
      value,
      stampText(stamp),
      exact,
    );
    const stored = this.#stored.get(partition),
      key = stored && keyText(this.#key.written);
    if (stored?.has(key!)) {
      stored.set(key!, { stamp, value: value?.written.slice(), exact });
    }
  }
}

const noOccasion: Occasion = { op: "c", position: "", commitUs: 0, nowMs: 0 };
