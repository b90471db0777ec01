/** Inserts each batch as JSON lines. The table's engine drops repeats by their id. */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { BatchView } from "../../../data/batch_view.ts";
import type { Failure, SinkDriver, WriteCall } from "../../contract.ts";
import { clickHouseTableAgeMs } from "../../limits.ts";
import { digest } from "../../parts/digest.ts";
import {
  repeatingBeforeHalving,
  unknownFault,
} from "../../parts/unknown_fault.ts";
import {
  type Encode,
  type Encoded,
  failureAt,
  writeEncoded,
} from "../../parts/write_encoded.ts";
import type { ClickHouseOptions } from "./definition.ts";
import { rowEncoder } from "./rows.ts";
import { ClickHouse, ViewError } from "./server.ts";
import {
  describeTable,
  dialectOf,
  survivesHalving,
  type Table,
  warningsOf,
} from "./table.ts";
import type { Dialect } from "./value_checks.ts";

export const driver: SinkDriver<ClickHouseOptions> = {
  async check(options) {
    using server = new ClickHouse(options);
    return warningsOf(await describeTable(server, options), options.id_column);
  },
  async open(options) {
    const server = new ClickHouse(options);
    // A missing column would make a dead letter of every record.
    const [table, dialect] = await Promise.all([
      describeTable(server, options),
      dialectOf(server, options),
    ]).finally(() => server.close());
    const inserts = new Inserts(server, options, table, dialect);
    return {
      write: repeatingBeforeHalving((batch, call) =>
        inserts.write(batch, call)
      ),
      close: () => server.close(),
    };
  },
};

class Inserts {
  readonly #server: ClickHouse;
  readonly #options: ClickHouseOptions;
  readonly #dialect: Dialect;
  #table!: Table;
  #describedMs = 0;
  /** Replaced only if the columns have changed. */
  #encode!: Encode;

  constructor(
    server: ClickHouse,
    options: ClickHouseOptions,
    table: Table,
    dialect: Dialect,
  ) {
    this.#dialect = dialect;
    this.#server = server;
    this.#options = options;
    this.#use(table);
  }

  async write(batch: BatchView, call: WriteCall): Promise<readonly Failure[]> {
    if (systemClock.monotonicMs() - this.#describedMs > clickHouseTableAgeMs) {
      await this.#describe();
    }
    const encode = this.#encode;
    let sent: readonly number[] = [];
    const failures = await writeEncoded(batch, encode, (rows) => {
      sent = rows.indexes;
      return this.#insert(batch, rows, call);
    });
    if (sent.length === batch.count) return failures;
    // A column may have become wider. The other rows are stored, so an error must not fail the batch.
    await this.#describe().catch(() => {});
    if (encode === this.#encode) return failures;
    return failures.map((failure) =>
      sent.includes(failure.from) ? failure : failureAt(failure.from)
    );
  }

  async #insert(
    batch: BatchView,
    { bytes: body, indexes }: Encoded,
    call: WriteCall,
  ): Promise<readonly Failure[]> {
    const keys = indexes.map((i) => batch.idempotencyKey(i));
    try {
      await this.#server.insert(digest([...keys, body]), { ...call, body });
      return [];
    } catch (error) {
      if (!(error instanceof ViewError)) throw error;
      const { code, message } = error;
      if (code !== Code.InvalidArgument && code !== unknownFault) throw error;
      await this.#describe();
      if (survivesHalving(this.#table)) throw error;
      // Each half would add its rows to the table again.
      if (code === unknownFault) {
        throw new ConveyorError(Code.Unavailable, message);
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
    const { columns } = table;
    if (JSON.stringify(columns) !== JSON.stringify(this.#table?.columns)) {
      const types = new Map(columns.map(({ name, type }) => [name, type]));
      this.#encode = rowEncoder(this.#options, types, this.#dialect);
    }
    this.#table = table;
    this.#describedMs = systemClock.monotonicMs();
  }
}
