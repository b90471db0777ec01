/**
 * A table with identities, whose migrations reach a driver without a source. Each write is that of a new router.
 * The first router dies after each step, before the cluster has heard of it, so each step runs twice.
 */
import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import type { StageContext } from "../../../lib/connectors/shared/contract/contract.ts";
import type {
  SourceColumn,
  SourcePartition,
  TableNotice,
} from "../../../lib/core/records/table_change.ts";
import { waitsName } from "../../../lib/connectors/shared/mirror/copy_report.ts";
import type { Record } from "../../../proto/messages/common.ts";
import {
  type DirectSink,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { Changes } from "./changes.ts";
import { Memory } from "./memory.ts";

type Row = { readonly [column: string]: unknown };

interface Shape {
  readonly name?: string;
  readonly key?: readonly string[];
  /** By their ids. */
  readonly columns?: { readonly [id: string]: SourceColumn };
  /** The value of each new column. */
  readonly fill?: string;
  readonly notice?: Partial<TableNotice>;
}

/** The tables share a mirror, whose positions must grow. */
let lastStart = 0n;
const crash = new ConveyorError(Code.Unavailable, "The router has died");

export class MigratingTable {
  readonly changes: Changes;
  readonly stage = stageOf();
  columns: NonNullable<Shape["columns"]> = {
    1: ["id", "integer"],
    2: ["email", "text"],
  };
  /** The copies that the mirror has asked for. */
  requests = 0;
  #notice: Partial<TableNotice> = {};

  constructor(
    name: string,
    readonly open: (stage: StageContext) => Promise<DirectSink>,
    readonly memory = new Memory(),
  ) {
    this.changes = new Changes(name, "migrating", lastStart += 1_000n);
    this.changes.table = { ...this.changes.table, id: name };
    this.take({});
  }

  /** Writes the rows as a copy. `meanwhile` runs before its end. */
  async copy(rows: readonly Row[], meanwhile?: () => unknown): Promise<void> {
    const { changes } = this, announced = changes.announce(this.#notice);
    const [, begun] = changes.start();
    await this.write([
      announced,
      begun!,
      ...rows.map((it) => changes.copied(it)),
    ]);
    await meanwhile?.();
    await this.write([changes.end()]);
  }

  /** `rows` are changed after it. */
  async migrate(shape: Shape, ...rows: readonly Row[]): Promise<void> {
    const { changes } = this;
    this.take(shape);
    await this.write([
      changes.announce({ ...this.#notice, hasCopy: true }),
      ...rows.map((row) => changes.put(row)),
    ]);
  }

  async write(records: readonly Partial<Record>[]): Promise<void> {
    const { memory } = this, tried = new Set<string>();
    const stage: StageContext = {
      ...this.stage,
      gaps: memory,
      feed: {
        typeRules: () => Promise.resolve(new Map()),
        isDirect: () => Promise.resolve(true),
        recopy: ({ keys }) => {
          if (!keys) this.requests++;
          return Promise.resolve([]);
        },
      },
      memory: {
        load: (name) => memory.load(name),
        save: (name, text) => {
          if (!text.includes('"steps":') || tried.has(text)) {
            return memory.save(name, text);
          }
          tried.add(text);
          return Promise.reject(crash);
        },
      },
    };
    for (let isDone = false; !isDone;) {
      await using sink = await this.open(stage);
      isDone = await sink.write(records).then(
        () => true,
        (error) => error === crash ? false : Promise.reject(error),
      );
    }
  }

  /** Why the table waits. Empty if it does not. */
  async waitsFor(): Promise<string> {
    const [wait] = JSON.parse(await this.memory.load(waitsName) ?? "[]");
    return wait?.waitsFor ?? "";
  }

  /** Copies the rows 1 to 3, each in the partition of its month. */
  async startMonths(): Promise<void> {
    this.take({
      key: ["id", "at"],
      columns: {
        1: ["id", "integer"],
        2: ["at", "timestamp without time zone"],
      },
      notice: months([1, 2, 3], "drop"),
    });
    await this.copy([
      { id: 1, at: "2026-01-31T23:59:59.5" },
      { id: 2, at: "2026-02-01T00:00:00" },
      { id: 3, at: "2026-03-01T00:00:00.5" },
    ]);
  }

  /** Drops January, and keeps February over a copy that finds no row. */
  async endMonths(has: (ids: string[]) => Promise<void>): Promise<void> {
    await this.migrate({ notice: months([2, 3], "drop") });
    await has(["2", "3"]);
    await this.migrate({ notice: months([3], "keep") });
    assertEquals(this.requests, 0);
    await this.copy([]);
    await has(["2"]);
  }

  /** Gives the table this shape, and sends nothing. */
  take({ columns = this.columns, fill, notice, ...table }: Shape): void {
    const details = Object.keys(columns)
      .map((id) => ({ id, ...fill && !this.columns[id] && { fill } }));
    this.columns = columns;
    this.#notice = { ...this.#notice, ...notice, details };
    this.changes.table = {
      ...this.changes.table,
      ...table,
      columns: Object.values(columns),
    };
  }
}

function months(
  numbers: readonly number[],
  missing: "drop" | "keep",
): Partial<TableNotice> {
  const start = (month: number): string => `2026-0${month}-01T00:00:00`;
  const partitions = numbers.map((n): SourcePartition => ({
    id: `${n}`,
    schema: "public",
    name: `month_${n}`,
    bound: "",
    rows: [{ column: "at", from: start(n), below: start(n + 1) }],
  }));
  const by = { method: "range", columns: ["at"] } as const;
  return { partitioning: { by, partitions, missing } };
}
