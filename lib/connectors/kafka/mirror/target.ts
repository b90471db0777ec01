/**
 * The target of `kafka` with `mirror: true`. It writes by log: the last message of each partition says how
 * far the mirror has come there. The mark of a table is the id of its topic.
 *
 * A group of tables is one step. For the first copy of 100 small tables, `prepare` creates and opens all topics
 * together. Their rows wait in the producer, and the ends of their copies wait in `sweeps`. The end of the write
 * sends the rows, reads back the old keys of all topics together, and sends their tombstones.
 */
import { systemClock } from "../../../base/clock.ts";
import { quote } from "../../../base/errors.ts";
import {
  announcesCopy,
  type Notice,
  type RowSet,
  type TableNotice,
} from "../../../core/records/table_change.ts";
import type { ChangeCursor } from "../../shared/mirror/cursor.ts";
import { mirrorTablesAtOnce } from "../../shared/mirror/limits.ts";
import { idOf } from "../../shared/mirror/migrations/descriptions.ts";
import type { MigrationStep } from "../../shared/mirror/migrations/steps.ts";
import { requireOwnable, sharedCopy } from "../../shared/mirror/owners.ts";
import type { MirrorSession } from "../../shared/mirror/session.ts";
import { tableLabel } from "../../shared/mirror/stops.ts";
import type {
  MirrorTarget,
  TableCopy,
  TableStart,
} from "../../shared/mirror/target.ts";
import type {
  SourceTables,
  StageName,
  TableName,
} from "../../shared/contract/contract.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import type { ValueWarnings } from "../../shared/sink/value_warnings.ts";
import { brokerFault } from "../broker_errors.ts";
import type { SinkOptions } from "../definition.ts";
import { hasId } from "../topic_client.ts";
import type { AvroMessages } from "./avro_messages.ts";
import {
  checkTransactionalId,
  FencedProducer,
  RefusedMessage,
} from "./fenced_producer.ts";
import { FunctionFields } from "./function_fields.ts";
import { outdatesMessages } from "./migration.ts";
import { MirrorClient } from "./mirror_client.ts";
import { checksumOf } from "./stamp.ts";
import type { StoredRecords } from "./stored_records.ts";
import { Sweeps } from "./sweeps.ts";
import { TableWrite } from "./table_write.ts";
import {
  createTopics,
  fullIdentity,
  type Mirror,
  type MirrorTopic,
  openTopic,
  requestTopic,
  topicName,
  withTemplate,
} from "./topics.ts";

/** Age at which a mirror renews its producer. Kafka forgets an unused transactional id after 7 days. */
const kafkaMirrorProducerAgeMs = 3_600_000;

/** What outlives a session. */
export interface Reports {
  readonly warnings: ValueWarnings;
  /** The topics for which the log has said that omitted values are read back. */
  readonly slowTopics: Set<string>;
  readonly stored: StoredRecords;
}

export class KafkaTarget implements MirrorTarget, Mirror {
  readonly serverName: string;
  readonly sharedWayOut =
    'Use {{schema}} and {{table}} in the option "topic", or exclude one table';
  readonly checksAtOnce = mirrorTablesAtOnce;
  readonly options: SinkOptions;
  readonly stage: StageName;
  readonly client: MirrorClient;
  readonly fields: FunctionFields;
  /** Set during a write. It counts its messages for the partitions of `topics`. */
  producer!: FencedProducer;
  readonly topics: Map<string, MirrorTopic> = new Map();
  readonly sweeps: Sweeps = new Sweeps(this);
  /** What the present write has found or created, by the name of the table. An error waits for its table's turn. */
  readonly #opened = new Map<string, Promise<MirrorTopic | undefined>>();
  #renewalMs = -Infinity;

  constructor(
    readonly session: MirrorSession,
    options: SinkOptions,
    readonly reports: Reports,
    readonly avro?: AvroMessages,
  ) {
    this.serverName = `Kafka at ${options.brokers.join(", ")}`;
    this.options = withTemplate(options);
    this.stage = session.stage;
    this.fields = new FunctionFields(session.stage.memory);
    this.client = new MirrorClient(this.options);
  }

  labelOf(table: TableName): string {
    return `the topic ${JSON.stringify(topicName(this.options, table))}`;
  }

  async check(source: SourceTables | undefined): Promise<string[] | undefined> {
    await checkTransactionalId(this);
    return source?.tables.filter(({ mayOmit }) => mayOmit).map(fullIdentity);
  }

  async prepare(starts: readonly TableStart[]): Promise<void> {
    const name = topicName(this.options, starts[0]!.table);
    await this.session.takeTime(
      `opening the topic ${quote(name)}`,
      this.#openAll(starts),
    );
  }

  async #openAll(starts: readonly TableStart[]): Promise<void> {
    const found = await Promise.allSettled(
      starts.map(({ table, notice }) => this.#open(table, notice)),
    );
    const missing = found.flatMap((it, n) =>
      it.status === "fulfilled" && !it.value && announcesCopy(starts[n]!.notice)
        ? starts[n]!.table
        : []
    );
    const created = await createTopics(this, missing);
    missing.forEach((table, n) =>
      this.#opened.set(nameKey(table), created[n]!)
    );
  }

  async find(table: TableName, notice?: Notice): Promise<TopicCopy> {
    const found = await this.session.takeTime(
      `opening the topic ${quote(topicName(this.options, table))}`,
      this.#open(table, notice),
    );
    return new TopicCopy(this, table, found);
  }

  /** If all rows follow, the topic may be a new one. */
  #open(table: TableName, notice?: Notice): Promise<MirrorTopic | undefined> {
    const known = this.topics.get(topicName(this.options, table));
    if (known && !(announcesCopy(notice) && isSame(known.table, table))) {
      return Promise.resolve(known);
    }
    const opening = this.#opened.get(nameKey(table)) ?? openTopic(this, table);
    this.#opened.set(nameKey(table), opening);
    return opening;
  }

  async write(
    changes: ChangeCursor,
    apply: () => Promise<void>,
  ): Promise<void> {
    const { options } = this, nowMs = systemClock.monotonicMs();
    if (nowMs >= this.#renewalMs) {
      this.topics.clear();
      this.fields.forget();
      this.#renewalMs = nowMs + kafkaMirrorProducerAgeMs;
      this.producer = await FencedProducer.start(this);
    }
    const { producer, reports: { stored } } = this;
    producer.changes = changes;
    this.#opened.clear();
    const end = (hasFailed: boolean): void => {
      const isSlow = systemClock.monotonicMs() - nowMs > changes.timeoutMs / 2;
      stored.endWrite(
        changes.batch,
        producer.confirmed.splice(0),
        hasFailed || isSlow,
      );
    };
    await apply().then(() => this.#finish()).then(() => end(false), (error) => {
      end(true);
      if (error instanceof RefusedMessage) {
        throw changes.moveTo(error.record).refusal(error.message);
      }
      const topic = topicName(options, changes.table);
      throw brokerFault({ ...options, topic }, error);
    });
  }

  /** Resolves when all changes so far are durable. */
  async #finish(): Promise<void> {
    await this.sweeps.run();
    await this.producer.flush();
  }

  async migrate(
    changes: ChangeCursor,
    step: MigrationStep,
  ): Promise<"done" | "copy"> {
    const { table } = changes, topic = topicName(this.options, table);
    const { log } = this.session.stage;
    if (step.kind === "drop partition" && !step.keepsRows) {
      const { rows } = step.partition;
      if (!rows?.every(({ column }) => table.key.includes(column))) {
        return "copy";
      }
      const copy = await this.find(table);
      const isWritable = copy.isOwn && !copy.otherOwner &&
        !await copy.loss(changes);
      if (isWritable) await copy.open(changes).drop(rows);
      await this.#finish();
    } else if (step.kind === "empty column") {
      log.warn(
        "Earlier messages keep the values of an excluded column until Kafka compacts the topic",
        { topic, column: step.name },
      );
    } else if (step.kind === "rename table") {
      log.warn(
        "Table was renamed, so its old topic gets no more changes of it",
        { topic: topicName(this.options, step.from), now: topic },
      );
    } else if (
      step.kind === "add column" && step.value !== null &&
      this.options.constant_columns === "omit"
    ) {
      log.warn(
        "Earlier messages lack a new column, and consumers must use its default",
        { topic, column: step.column[0], default: step.value },
      );
      return "done";
    }
    const isPlainJson = this.options.envelope === "none" && !this.avro;
    return outdatesMessages(step, isPlainJson) ? "copy" : "done";
  }

  close(): void {
    this.avro?.close();
    this.client.close();
  }
}

class TopicCopy implements TableCopy {
  readonly #target: KafkaTarget;
  readonly #table: TableName;
  readonly #name: string;
  #topic: MirrorTopic | undefined;

  constructor(target: KafkaTarget, table: TableName, topic?: MirrorTopic) {
    this.#target = target;
    this.#table = table;
    this.#name = topicName(target.options, table);
    this.#topic = topic;
  }

  get isStale(): boolean {
    return !this.#topic || this.#target.topics.get(this.#name) !== this.#topic;
  }

  get isOwn(): boolean {
    return this.#topic?.partitions.some(({ position }) => position) ?? false;
  }

  get otherOwner(): string | undefined {
    const table = this.#table, topic = this.#topic;
    if (topic && !isSame(topic.table, table)) {
      return sharedCopy(this.#target, topic.table, table);
    }
    if (!topic?.hasOtherOwner) return undefined;
    return `Cannot mirror table ${tableLabel(table)} to the topic ${
      quote(this.#name)
    }: it has the copy of another stage or table, or another envelope or format. ` +
      'Change the option "topic", or delete the topic if that copy has ended';
  }

  reached({ table: { origin } }: ChangeCursor): string {
    const checksum = checksumOf(origin);
    return this.#topic?.partitions.filter((each) => each.origin === checksum)
      .map(({ position }) => position).sort().at(-1) ?? "";
  }

  foreignRows(): string | undefined {
    if (!this.#topic?.hasForeignMessages) return undefined;
    return `The topic ${
      quote(this.#name)
    } has messages that this mirror did not write, and a copy would remove their keys. ` +
      'Change the option "topic", or set replace_rows: true';
  }

  async loss({ table }: ChangeCursor): Promise<string | undefined> {
    const { history } = this.#target.session, topic = this.#topic;
    if (!this.isStale && history.markOf(table) !== undefined) return undefined;
    // Another router may have written since the last producer.
    await history.load(table.origin);
    const mark = history.markOf(table), origin = checksumOf(table.origin);
    if (topic && hasId(topic, mark ?? topic.id)) {
      const hasOrigin = mark !== undefined || !this.isOwn ||
        topic.partitions.some((each) => each.origin === origin);
      return hasOrigin
        ? undefined
        : `The topic ${
          quote(this.#name)
        } has not got the rows that the source has copied since it started again`;
    }
    return `The topic ${quote(this.#name)} ${
      topic ? "was deleted and created again" : "is missing"
    }, so it lacks the rows that the source has copied`;
  }

  async check(): Promise<string[] | void> {
    const target = this.#target, name = this.#name;
    if (!this.#topic) return await requestTopic(target, this.#table, true);
    const policy = await target.client.settingOf(name, "cleanup.policy");
    if (!policy.includes("delete")) return;
    return [
      `Kafka deletes old messages of the topic ${
        quote(name)
      }, also if their rows still exist. Set its "cleanup.policy" to "compact"`,
    ];
  }

  async fit(changes: ChangeCursor, { hasCopy }: TableNotice): Promise<void> {
    const target = this.#target, { session } = target, table = this.#table;
    if (!this.#topic) {
      this.#topic = await session.takeTime(
        `opening the topic ${quote(this.#name)}`,
        createTopics(target, [table]).then(([topic]) => topic!),
      );
      // Someone else may have been faster.
      await requireOwnable(session, this);
    }
    const isKnown = session.history.markOf(table) !== undefined;
    this.#use();
    // The mirror may have been added after the copy. A table that waits, as after a rename, gets its copy anyway.
    if (
      !hasCopy || this.isOwn || isKnown ||
      session.waits.get(idOf(changes.table))
    ) return;
    session.stage.log.warn(
      'Topic has no message of a table that the source has copied. If the table has rows, run "conveyor recopy"',
      { topic: this.#name, table: `${table.schema}.${table.name}` },
    );
  }

  sweep(
    changes: ChangeCursor,
    since: string,
    kept?: readonly RowSet[],
  ): Promise<void> {
    return this.open(changes).sweep(since, kept);
  }

  open(changes: ChangeCursor): TableWrite {
    if (this.isStale) this.#use();
    return new TableWrite(this.#target, changes, this.#topic!);
  }

  /** A topic that was opened again keeps the partitions that the producer knows. */
  #use(): void {
    const { topics, session } = this.#target, found = this.#topic!;
    const known = topics.get(this.#name);
    topics.set(
      this.#name,
      this.#topic = found.id === known?.id ? known : found,
    );
    session.history.mark(this.#table, found.id);
  }
}

function isSame(a: TableName, b: TableName): boolean {
  return a.schema === b.schema && a.name === b.name;
}
