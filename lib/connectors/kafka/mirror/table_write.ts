/**
 * Queues the messages for the changes of one table in one batch. A message is skipped if its partition
 * has a later position, so a repeat never puts an older version after a newer one.
 */
import { Buffer } from "node:buffer";
import { systemClock } from "../../../base/clock.ts";
import { quote } from "../../../base/errors.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import type {
  RowSet,
  SourceTable,
} from "../../../core/records/table_change.ts";
import { ChangeReader } from "../../shared/mirror/changes/change_reader.ts";
import {
  type Cells,
  MalformedChange,
  type RowOperation,
  type RowReader,
  withFields,
} from "../../shared/mirror/changes/rows.ts";
import type { ChangeCursor } from "../../shared/mirror/cursor.ts";
import { idOf } from "../../shared/mirror/migrations/descriptions.ts";
import type { TableWriter } from "../../shared/mirror/target.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import type { ValueWarning } from "../../shared/sink/value_warnings.ts";
import { murmur2 } from "../outgoing_messages.ts";
import type { TableEncoders } from "./avro_messages.ts";
import type { DebeziumOp, Occasion } from "./debezium_envelope.ts";
import { keyText, type StoredMessage } from "./partition_log.ts";
import {
  checksumOf,
  exactHeader,
  positionIn,
  type Stamp,
  stampText,
} from "./stamp.ts";
import { type StoredRow, TableMessages } from "./table_messages.ts";
import type { KafkaTarget } from "./target.ts";
import {
  fullIdentity,
  type MirrorTopic,
  type Partition,
  topicName,
} from "./topics.ts";

const inexactValue: ValueWarning = {
  kind: "changed",
  text:
    `The type in the message cannot hold a value exactly. The header "${exactHeader}" of the message has its text`,
};

type IsOld = (stamp: Stamp | undefined) => boolean;

/** Rows of the source's partitions. Either they are removed, or all others are. */
interface Choice {
  readonly rows: readonly RowSet[];
  readonly areRemoved: boolean;
}

export class TableWrite implements TableWriter {
  readonly #target: KafkaTarget;
  readonly #changes: ChangeCursor;
  readonly #topic: MirrorTopic;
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
  /** The position of the record that is being written. */
  #position = "";

  constructor(target: KafkaTarget, changes: ChangeCursor, topic: MirrorTopic) {
    this.#target = target;
    this.#changes = changes;
    this.#topic = topic;
    this.#table = changes.table;
    this.#origin = checksumOf(changes.table.origin);
    this.#messages = this.#newMessages();
  }

  get reader(): RowReader {
    return this.#messages.reader;
  }

  /** Waits only if the queue is full, or if the change must read the topic or ask the registry. */
  add(op: RowOperation): Promise<void> | undefined {
    const { producer, sweeps, avro } = this.#target, changes = this.#changes;
    if (sweeps.has(this.#topic.name)) {
      return sweeps.run().then(() => this.add(op));
    }
    if (producer.isFull) return producer.flush().then(() => this.add(op));
    if (avro && !this.#encoders) {
      return this.#register().then(() => this.add(op));
    }
    const { before, hasNewKey, hasOmitted } = this.reader;
    this.#position = changes.position;
    if (hasOmitted) return this.#putPartial();
    if (op === "delete" || hasNewKey) this.#delete(before);
    if (op === "delete") return undefined;
    this.#put(
      changes.isCopied ? "r" : op === "insert" || hasNewKey ? "c" : "u",
    );
    return undefined;
  }

  truncate(): Promise<void> {
    return this.sweep(this.#changes.position);
  }

  /** The sweep of a truncate can still need the present encoders. */
  async addField(name: string): Promise<void> {
    const { sweeps } = this.#target;
    if (sweeps.has(this.#topic.name)) await sweeps.run();
    await this.#target.fields.add(this.#topic.name, name);
    this.#table = withFields(this.#table, [name]);
    this.#messages = this.#newMessages();
    this.#encoders = undefined;
  }

  /** The producer keeps the order, and the end of the write sends its messages. */
  flush(): Promise<void> {
    return Promise.resolve();
  }

  /** Deletes each key that has had no message since this position, unless it is among the `kept` rows. */
  sweep(since: string, kept: readonly RowSet[] = []): Promise<void> {
    return this.#remove(
      (stamp) => positionIn(this.#origin, stamp) < since,
      kept.length > 0 ? { rows: kept, areRemoved: false } : undefined,
    );
  }

  /** Deletes the keys of a partition of the source. */
  drop(rows: RowSet): Promise<void> {
    return this.#remove(() => true, { rows: [rows], areRemoved: true });
  }

  async #remove(isOld: IsOld, choice: Choice | undefined): Promise<void> {
    const { sweeps, avro } = this.#target, { name, partitions } = this.#topic;
    if (sweeps.has(name)) await sweeps.run();
    this.#position = this.#changes.position;
    this.#stored.clear();
    if (avro) await this.#register();
    await sweeps.add(name, {
      index: this.#changes.index,
      partitions: partitions.filter((each) => !this.#hasPassed(each)),
      isOld,
      remove: (partition, keys) => this.#deleteKeys(partition, keys, choice),
    });
  }

  async #deleteKeys(
    partition: Partition,
    keys: Iterable<string>,
    choice: Choice | undefined,
  ): Promise<void> {
    const { producer, avro } = this.#target, key = this.#key;
    const isAmong = this.#messages.keyTest(choice?.rows ?? []);
    for (const text of keys) {
      const bytes = Buffer.from(text, "latin1");
      if (choice) {
        const json = avro?.hasKeys ? await avro.decoded(bytes) : bytes;
        if (isAmong(json ?? bytes) !== choice.areRemoved) continue;
      }
      key.length = 0;
      this.#deleteKey(partition, key.raw(bytes).written);
      if (producer.isFull) await producer.flush();
    }
  }

  async #register(): Promise<void> {
    this.#encoders = await this.#takeTime(
      "registering the schema of",
      this.#target.avro!.encodersOf(
        this.#topic.name,
        this.#table,
        this.#topicsAhead(),
      ),
    );
  }

  /** The subject of a topic that the mirror has not taken may belong to another writer. */
  *#topicsAhead(): Generator<readonly [string, SourceTable]> {
    const { options, topics, session: { waits } } = this.#target;
    for (const table of this.#changes.tablesAhead()) {
      const topic = topics.get(topicName(options, table));
      const isOwn = topic && nameKey(topic.table) === nameKey(table);
      if (isOwn && !waits.get(idOf(table))) yield [topic.name, table];
    }
  }

  #takeTime<T>(doing: string, work: Promise<T>): Promise<T> {
    const step = `${doing} the topic ${quote(this.#topic.name)}`;
    return this.#target.session.takeTime(step, work);
  }

  #encode(part: keyof TableEncoders, json: ByteWriter): ByteWriter {
    try {
      this.#encoders?.[part]?.(json);
      return json;
    } catch (error) {
      throw this.#changes.blame(error);
    }
  }

  #newMessages(): TableMessages {
    const { options: { envelope }, stage: { pipelineId }, avro } = this.#target;
    const settings = { envelope, avro, pipelineId, topic: this.#topic.name };
    const { batch, table } = this.#changes;
    return new TableMessages(
      batch,
      this.#table,
      settings,
      table.columns.length,
    );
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
      const { avro } = this.#target;
      const json = isEarlier && avro && message.value
        ? { ...message, value: await avro.decoded(message.value) }
        : message;
      const stored = isEarlier ? messages.storedRow(json!) : undefined;
      if (stored) {
        await this.#takeFields(stored);
        this.#put(hasNewKey ? "c" : "u", stored);
      }
    }
    if (!hasNewKey) return;
    // The old key has the only copy of these values, until the new key is stored.
    await this.#target.producer.flush();
    this.#delete(before);
  }

  /** The earlier message can have fields that no record of this batch has had. */
  async #takeFields({ values }: StoredRow): Promise<void> {
    const fields = (await this.#target.fields.of(this.#topic.name))
      .filter((name) => values.has(name) && !this.reader.names.includes(name));
    if (fields.length === 0) return;
    for (const name of fields) await this.addField(name);
    if (this.#target.avro) await this.#register();
    this.#changes.operation(this.reader);
  }

  async #lastMessage(row: Cells): Promise<StoredMessage | undefined> {
    const { session: { stage }, reports: { slowTopics } } = this.#target;
    const partition = this.#partitionOf(row), key = keyText(this.#key.written);
    if (!this.#stored.get(partition)?.has(key)) {
      const { name } = this.#topic;
      if (!slowTopics.has(name)) stage.log.warn(fullIdentity(this.#table));
      slowTopics.add(name);
      await this.#target.producer.flush();
      const reading = partition.log.lastOf([
        key,
        ...this.#laterPartials(partition),
      ]);
      this.#stored.set(
        partition,
        await this.#takeTime("reading omitted values from", reading),
      );
    }
    return this.#stored.get(partition)!.get(key);
  }

  /** The keys of this partition that the rest of the batch will ask for, so that one read finds them all. */
  *#laterPartials(partition: Partition): Generator<string> {
    const { batch, index } = this.#changes, { schema, name } = this.#table;
    const changes = new ChangeReader(batch),
      messages = this.#newMessages(),
      { reader } = messages;
    for (let i = index + 1; i < batch.count; i++) {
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
    return this.#topic
      .partitions[
        (murmur2(view, 0, length) & 0x7fff_ffff) % this.#topic.spread
      ]!;
  }

  #hasPassed({ origin, position, log }: Partition): boolean {
    if (origin !== this.#origin || position < this.#position) return false;
    const { batch, index } = this.#changes;
    return position > this.#position ||
      this.#target.reports.stored.has(log.place, batch, index);
  }

  #occasion(op: DebeziumOp): Occasion {
    const position = this.#position;
    if (!this.#messages.hasEnvelope) return noOccasion;
    const nowMs = Math.floor(systemClock.nowMs()),
      time = this.#changes.batch.eventTime(this.#changes.index);
    const commitUs = time
      ? Number(time.seconds) * 1e6 + Math.floor(time.nanos / 1e3)
      : nowMs * 1e3;
    return { op, position, commitUs, nowMs };
  }

  /** Queues a message with the key in `#key`. */
  #add(partition: Partition, value: ByteWriter | undefined): void {
    const { producer, reports, avro } = this.#target,
      { inexact, hasEnvelope } = this.#messages;
    const { owner, spread: partitions } = this.#topic;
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
      this.#changes.index,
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
