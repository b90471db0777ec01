/**
 * Follows the notices of a source, and keeps the topics and the producer of a mirror. `TableWrite` turns
 * the changes into messages.
 */
import { systemClock } from "../../../../base/clock.ts";
import { quote } from "../../../../base/errors.ts";
import type { BatchView } from "../../../../data/batch_view.ts";
import type { SourceTable } from "../../../../data/table_change.ts";
import { ChangeReader } from "../../../../mirror/changes/change_reader.ts";
import { type History, MissedCopy } from "../../../../mirror/history.ts";
import { readChange, refusedChange } from "../../../../mirror/stops.ts";
import type { MirrorSession } from "../../../../mirror/writer.ts";
import type { StageContext } from "../../../contract.ts";
import type { ValueWarnings } from "../../../sink/value_warnings.ts";
import { brokerFault } from "../broker_errors.ts";
import type { SinkOptions } from "../definition.ts";
import {
  kafkaMirrorHeldBytesMax,
  kafkaMirrorProducerAgeMs,
} from "../limits.ts";
import { hasId, TopicClient } from "../topic_client.ts";
import type { AvroMessages } from "./avro_messages.ts";
import { FencedProducer, RefusedMessage } from "./fenced_producer.ts";
import { TableWrite } from "./table_write.ts";
import {
  createTopic,
  isUnwritten,
  type Mirror,
  type MirrorTopic,
  openTopic,
  sharedTopic,
  topicName,
} from "./topics.ts";

/** What outlives a session. */
export interface Reports {
  readonly stage: StageContext;
  readonly warnings: ValueWarnings;
  /** The topics for which the log has said that omitted values are read back. */
  readonly slowTopics: Set<string>;
  /** The mark of a table is the id of its topic. */
  readonly history: History;
}

export class KafkaMirror implements MirrorSession {
  longStep: string | undefined;
  readonly #mirror: Mirror;
  readonly #reports: Reports;
  readonly #avro: AvroMessages | undefined;
  readonly #closing = new AbortController();
  readonly #topics = new Map<string, MirrorTopic>();
  #producer: FencedProducer | undefined;
  #renewalMs = 0;

  constructor(options: SinkOptions, reports: Reports, avro?: AvroMessages) {
    this.#avro = avro;
    this.#mirror = {
      options,
      stage: reports.stage,
      client: new TopicClient(options),
    };
    this.#reports = reports;
  }

  async write(batch: BatchView): Promise<void> {
    const changes = new ChangeReader(batch);
    try {
      await this.#write(batch, changes, await this.#currentProducer());
    } catch (error) {
      if (error instanceof RefusedMessage) {
        changes.read(error.record);
        throw refusedChange(batch, error.record, changes.table, error.message);
      }
      const { options } = this.#mirror;
      throw brokerFault({
        ...options,
        topic: changes.table
          ? topicName(options, changes.table)
          : options.topic,
      }, error);
    }
  }

  close(): void {
    this.#closing.abort();
    this.#avro?.close();
    this.#mirror.client.close();
  }

  async #currentProducer(): Promise<FencedProducer> {
    const nowMs = systemClock.monotonicMs();
    if (this.#producer && nowMs < this.#renewalMs) return this.#producer;
    this.#topics.clear();
    this.#renewalMs = nowMs + kafkaMirrorProducerAgeMs;
    return this.#producer = await FencedProducer.start(
      this.#mirror,
      this.#closing.signal,
    );
  }

  async #write(
    batch: BatchView,
    changes: ChangeReader,
    producer: FencedProducer,
  ): Promise<void> {
    const { envelope } = this.#mirror.options;
    const writes = new Map<SourceTable, TableWrite>();
    const { history } = this.#reports, skipped = new Set<SourceTable>();
    const parts = {
      batch,
      changes,
      producer,
      envelope,
      avro: this.#avro,
      reports: this.#reports,
      session: this,
    };
    for (let i = 0; i < batch.count; i++) {
      readChange(changes, batch, i);
      const { table, notice } = changes;
      let write = writes.get(table);
      if (!write) {
        const startsCopy = notice?.kind === "table" && !notice.hasCopy;
        if (!startsCopy && skipped.has(table)) continue;
        const topic = await this.#topicOf(table, startsCopy).catch(
          async (error) => {
            if (!(error instanceof MissedCopy)) throw error;
            await history.requireAccepted(error);
          },
        );
        if (!topic) {
          skipped.add(table);
          continue;
        }
        if (startsCopy) skipped.clear();
        // Only one description of a table may remember messages of its topic.
        for (const [other, each] of writes) {
          if (each.topic === topic) writes.delete(other);
        }
        writes.set(table, write = new TableWrite(parts, table, topic));
      }
      if (notice?.kind === "table" && notice.hasCopy) {
        this.#warnIfEmpty(write.topic);
      }
      if (notice?.kind === "copy") await history.beganCopy(changes.position);
      const step = !notice
        ? write.change(i)
        : notice.kind === "copied"
        ? write.sweep(i, notice.since)
        : undefined;
      if (step) await step;
      if (producer.queuedBytes >= kafkaMirrorHeldBytesMax) {
        await producer.flush();
      }
    }
    await producer.flush();
  }

  /** The mirror may have been added after the copy. */
  #warnIfEmpty(topic: MirrorTopic): void {
    if (!isUnwritten(topic)) return;
    const { name, table } = topic;
    this.#reports.stage.log.warn(
      'Topic has no message of a table that the source has copied. If the table has rows, run "conveyor recopy"',
      { topic: name, table: `${table.schema}.${table.name}` },
    );
  }

  /** With `startsCopy`, all rows follow, so the topic may be a new one. */
  async #topicOf(
    table: SourceTable,
    startsCopy: boolean,
  ): Promise<MirrorTopic> {
    const mirror = this.#mirror, name = topicName(mirror.options, table);
    const { history } = this.#reports, known = this.#topics.get(name);
    if (known) {
      const { schema, name: owned } = known.table;
      if (schema !== table.schema || owned !== table.name) {
        throw sharedTopic(name, known.table, table);
      }
      if (!startsCopy) return known;
    }
    await history.load(table.origin);
    // A batch can have many new tables. Each request still has its own timeout.
    this.longStep = `opening the topic ${quote(name)}`;
    const found = await openTopic(mirror, table) ??
      (startsCopy
        ? await createTopic(mirror, table, this.#closing.signal)
        : undefined);
    this.longStep = undefined;
    if (!found) throw lostTopic(name, table, "is missing");
    if (!startsCopy && !hasId(found, history.markOf(table) ?? found.id)) {
      throw lostTopic(name, table, "was deleted and created again");
    }
    // The producer counts its messages for the partitions that it knows.
    const topic = found.id === known?.id ? known : found;
    history.mark(table, topic.id);
    this.#topics.set(name, topic);
    return topic;
  }
}

function lostTopic(name: string, table: SourceTable, fate: string): Error {
  return new MissedCopy(
    table,
    `The topic ${
      quote(name)
    } ${fate}, so it lacks the rows that the source has copied`,
  );
}
