/** Inserts each batch as JSON lines. The table's engine drops repeats by their id. */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import type {
  Failure,
  SinkDriver,
  StageContext,
  WriteCall,
} from "../shared/contract/contract.ts";
import { digest } from "../shared/contract/digest.ts";
import { partsIn } from "../shared/placeholders/record_names.ts";
import { withTargets } from "../shared/placeholders/target_writer.ts";
import {
  hasPlaceholder,
  interleaved,
} from "../shared/placeholders/template.ts";
import {
  repeatingBeforeHalving,
  unknownFault,
} from "../shared/sink/unknown_fault.ts";
import { lackedColumn } from "../shared/sink/unknown_fields.ts";
import { ValueWarnings } from "../shared/sink/value_warnings.ts";
import {
  type Encode,
  type Encoded,
  failureAt,
  writeEncoded,
} from "../shared/sink/write_encoded.ts";
import { refusedChange } from "../shared/sql/narrow_columns.ts";
import type { TargetKeys } from "../shared/contract/target_keys.ts";
import {
  type ClickHouseOptions,
  ignoresUnknownFields,
  settingWarnings,
} from "./definition.ts";
import { WarningCounts } from "./warning_counts.ts";
import { rowEncoder } from "./rows.ts";
import { ClickHouse, noRows, type Rehearsal, ViewError } from "./server.ts";
import {
  describeTable,
  dialectOf,
  hasLastingRows,
  requireWritable,
  survivesHalving,
  type Table,
  warningsOf,
} from "./table.ts";
import { targetKeyOf } from "./target_key.ts";
import type { Dialect } from "./value_checks.ts";
import { rehearsalsOf } from "./views.ts";

/** Age of the column types that a `clickhouse` sink uses. Then the next write asks for them again. */
const clickHouseTableAgeMs = 10_000;

const oneTable: SinkDriver<ClickHouseOptions> = {
  async check(options) {
    using server = new ClickHouse(options);
    const table = await describeTable(server, options);
    if (!ignoresUnknownFields(options)) requireWritable(table, options);
    // The server checks the right to insert before it reads a row.
    await server.insert("", noRows).catch((error) => {
      // No row can be at fault. The engine may take no inserts, as that of a view.
      if (!messageOf(error).includes("(NOT_IMPLEMENTED)")) throw error;
      throw new ConveyorError(Code.FailedPrecondition, messageOf(error));
    });
    const { untried } = await rehearsalsOf(server, options, table);
    return warningsOf(table, untried, options.id_column);
  },
  async open(options, stage) {
    const server = new ClickHouse(options);
    // A missing column would make a dead letter of every record.
    const [table, dialect] = await Promise.all([
      describeTable(server, options),
      dialectOf(server, options),
    ]).finally(() => server.close());
    const inserts = new Inserts(server, options, table, dialect, stage);
    return {
      write: repeatingBeforeHalving((batch, call) =>
        inserts.write(batch, call)
      ),
      close: () => server.close(),
    };
  },
};

const namedTables: SinkDriver<ClickHouseOptions> = withTargets(oneTable, {
  naming: {
    noun: "table",
    compose: interleaved,
    // The server reads escapes in a parameter, so these characters could name another table.
    brokenRule: (name) =>
      /[\\\p{Cc}]/u.test(name)
        ? "must have a name without a backslash or a control character"
        : undefined,
    identity: (name) => name,
  },
  template: ({ table }) => table,
  optionsFor: (options, table) => ({ ...options, table }),
  async checkServer(options) {
    using server = new ClickHouse(options);
    await server.select("SHOW TABLES FROM {database:Identifier} LIMIT 0");
  },
});

export const driver: SinkDriver<ClickHouseOptions> = {
  ...namedTables,
  check: async (options, ...rest) => [
    ...await namedTables.check!(options, ...rest),
    ...settingWarnings(options),
  ],
  async hasData(options) {
    if (hasPlaceholder(options.table)) return undefined;
    using server = new ClickHouse(options);
    return await hasLastingRows(server, await describeTable(server, options));
  },
  open(options, stage) {
    const nameParts = partsIn(options.table);
    const note: TargetKeys["note"] = async (parts, table) =>
      await stage.targetKeys?.note(
        parts?.length ? [...parts, ...nameParts] : parts,
        table,
      );
    return namedTables.open(options, { ...stage, targetKeys: { note } });
  },
};

/** What happens to the rows of an insert. */
interface Behind {
  /** The queries of views to try before an insert. */
  readonly selects: readonly Rehearsal[];
  readonly key: readonly string[] | undefined;
}

class Inserts {
  readonly #server: ClickHouse;
  readonly #options: ClickHouseOptions;
  readonly #dialect: Dialect;
  readonly #warnings: ValueWarnings;
  readonly #warningCounts = new WarningCounts();
  readonly #stage: StageContext;
  #table!: Table;
  /** Undefined until it is read for `#table`. */
  #behind: Behind | undefined;
  /** Changes with each stored insert. */
  #round = crypto.randomUUID();
  #describedMs = 0;
  /** Replaced only if the columns have changed. */
  #encode!: Encode;

  constructor(
    server: ClickHouse,
    options: ClickHouseOptions,
    table: Table,
    dialect: Dialect,
    stage: StageContext,
  ) {
    this.#warnings = new ValueWarnings(stage);
    this.#stage = stage;
    this.#dialect = dialect;
    this.#server = server;
    this.#options = options;
    this.#use(table);
  }

  async write(batch: BatchView, call: WriteCall): Promise<readonly Failure[]> {
    if (systemClock.monotonicMs() - this.#describedMs > clickHouseTableAgeMs) {
      await this.#describe();
    }
    const { selects, key } = this.#behind ??= await this.#lookBehind();
    await this.#stage.targetKeys?.note(key, this.#table.name);
    const encode = this.#encode;
    this.#warningCounts.take(0);
    let sent: readonly number[] = [];
    const failures = await writeEncoded(batch, encode, async (rows) => {
      sent = rows.indexes;
      const warnings = this.#warningCounts.take(sent.length);
      for (const select of selects) {
        await this.#server.rehearse(select, { ...call, body: rows.bytes });
      }
      const refusals = await this.#insert(batch, rows, !!key?.length, call);
      if (refusals.length > 0) return refusals;
      for (const warning of warnings) {
        this.#warnings.add(...warning, { table: this.#table.name });
      }
      return [];
    }, (refusals) => this.#requireColumns(batch, refusals, !!key?.length));
    if (sent.length === batch.count) return failures;
    // A column may have become wider. The other rows are stored, so an error must not fail the batch.
    await this.#describe().catch(() => {});
    if (encode === this.#encode) return failures;
    return failures.map((failure) =>
      sent.includes(failure.from) ? failure : failureAt(failure.from)
    );
  }

  /** Throws if the batch must wait for a column, or for a wider one. */
  async #requireColumns(
    batch: BatchView,
    refusals: readonly Failure[],
    replaces: boolean,
  ): Promise<void> {
    const hasKey = replaces || this.#table.engine.includes("Replacing");
    const errors = refusals.map(({ from, error }) => [from, error] as const);
    let reason = hasKey && this.#options.unknown_fields !== "dead_letter"
      ? await lackedColumn(batch, errors, this.#stage)
      : undefined;
    if (replaces && await this.#stage.feeders?.() === "changes") {
      reason ??= refusals.map(({ error }) => refusedChange(error!))
        .find(Boolean);
    }
    if (!reason) return;
    this.#describedMs = -Infinity;
    throw reason;
  }

  async #lookBehind(): Promise<Behind> {
    const about = [this.#server, this.#options, this.#table] as const;
    const { selects } = await rehearsalsOf(...about);
    return { selects, key: await targetKeyOf(...about) };
  }

  /** If the table `replaces`, only a retry has the token of an earlier insert. A repair can have its rows too. */
  async #insert(
    batch: BatchView,
    { bytes: body, indexes }: Encoded,
    replaces: boolean,
    call: WriteCall,
  ): Promise<readonly Failure[]> {
    const keys = indexes.map((i) => batch.idempotencyKey(i));
    try {
      const token = digest([...keys, body, ...replaces ? [this.#round] : []]);
      await this.#server.insert(token, { ...call, body });
      this.#round = crypto.randomUUID();
      return [];
    } catch (error) {
      if (!(error instanceof ViewError)) throw error;
      const { code, message } = error;
      await this.#describe();
      const { isChained } = await rehearsalsOf(
        this.#server,
        this.#options,
        this.#table,
      );
      if (survivesHalving(this.#table) && !isChained) throw error;
      // Each half would add its rows to the table again.
      if (code !== Code.InvalidArgument) {
        throw new ConveyorError(
          code === unknownFault ? Code.Unavailable : code,
          `A materialized view failed, and each retry can add its rows to ${this.#table.name} again, unless the table remembers deduplication tokens: ${message}`,
        );
      }
      const refusal = new ConveyorError(
        code,
        `A materialized view failed at a row of this insert. The table ${this.#table.name} may have the row, so look before a replay: ${message}`,
      );
      return indexes.map((i) => failureAt(i, refusal));
    }
  }

  async #describe(): Promise<void> {
    this.#use(await describeTable(this.#server, this.#options));
  }

  #use(table: Table): void {
    const formOf = (it?: Table) => JSON.stringify([it?.engine, it?.columns]);
    if (formOf(table) !== formOf(this.#table)) {
      this.#encode = rowEncoder(
        this.#options,
        table,
        this.#dialect,
        this.#warningCounts,
      );
      this.#warnings.clear();
    }
    this.#table = table;
    this.#behind = undefined;
    this.#describedMs = systemClock.monotonicMs();
  }
}
