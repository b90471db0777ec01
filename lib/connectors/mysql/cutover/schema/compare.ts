/** Compares the schema of MySQL or MariaDB with that of the target. */
import type {
  MirroredTable,
  MoveSettings,
  Obstacle,
} from "../../../shared/cutover/move.ts";
import { nameKey } from "../../../shared/placeholders/table_patterns.ts";
import { planTable } from "../../../shared/sql/definitions/plan.ts";
import { cutoverPurpose } from "../../../shared/sql/definitions/purposes.ts";
import { definedTable } from "../../defined_table.ts";
import { typeNames } from "../../type_names.ts";
import { lateKey } from "../../../postgres/cutover/late_objects.ts";
import type { Step } from "../../../postgres/cutover/schema/types.ts";
import type { TargetSide } from "../../../postgres/cutover/target_side.ts";
import {
  type LiftedKey,
  liftedKeys,
} from "../../../postgres/mirror/lifted_keys.ts";
import { fittedType } from "../../../postgres/mirror/fitting.ts";
import { targetOf } from "../../../postgres/mirror/sql_names.ts";
import { usableName } from "../../../postgres/mirror/usable_names.ts";
import { numberColumn } from "../../backfill/keyless.ts";
import type { SourceSide } from "../source_side.ts";
import { behaviourWarnings, listings } from "./behaviour.ts";
import { brokenRows } from "./broken_rows.ts";
import { withTypes } from "./column_types.ts";
import { readZones } from "./zones.ts";
import {
  typeObstacles,
  typeWarnings,
  zoneObstacles,
  type Zones,
  zoneSteps,
} from "./type_notes.ts";
import { isRefusal } from "../../../postgres/mirror/alteration.ts";
import type { Definition } from "../../shown_table.ts";
import { planSchema, type SchemaPlan } from "./plan.ts";
import { readSchema, type SourceSchema } from "./source_schema.ts";
import { readTargetSchema, type TargetTable } from "./target_schema.ts";
import type { TablePair } from "./types.ts";

export class SchemaComparer {
  /** The sum of the source's schema at the last survey. */
  #surveyed = "";
  /** One look at the rows is enough for a run. */
  #broken: readonly Obstacle[] | undefined;
  #zones: Zones | undefined;
  /** Those of the last plan. */
  #pairs: readonly TablePair[] = [];

  constructor(
    readonly source: SourceSide,
    readonly target: TargetSide,
    readonly settings: MoveSettings,
  ) {}

  async read(): Promise<SourceSchema> {
    const tables = (await this.source.tables()).filter((it) => it.isSelected);
    return await this.source.ask((db) => readSchema(db, tables));
  }

  async survey(): Promise<void> {
    this.#surveyed = (await this.read()).sum;
  }

  /** Undefined if a migration has come since `survey`. The lifted keys count as present, and come back at the switch. */
  async plan(
    mirrored: readonly MirroredTable[],
    drawn: ReadonlySet<string>,
  ): Promise<SchemaPlan | undefined> {
    const schema = await this.read();
    if (schema.sum !== this.#surveyed) return undefined;
    const { source, target, settings: { leaveOut, skipsRows } } = this,
      { options } = target;
    const names = mirrored.map((it) => targetOf(options, it));
    const found = await target.answer(readTargetSchema(target.sql, names));
    const lifted = await target.answer(liftedKeys(target.sql, target.mirror));
    const definitions = new Map(schema.tables.map((it) => [nameKey(it), it]));
    const targets = new Map(
      found.tables.map((
        it,
      ) => [nameKey(it), {
        ...it,
        keys: [
          ...it.keys,
          ...lifted.filter(({ table }) => table === it.sql)
            .map((key) => ({ ...key, sql: key.name })),
        ],
      }]),
    );
    const tables = new Map(mirrored.flatMap((table, n) => {
      const from = definitions.get(nameKey(table)),
        to = targets.get(nameKey(names[n]!));
      return from && to
        ? [[nameKey(table), this.#pair(table, from, to, drawn)] as const]
        : [];
    }));
    this.#broken ??= skipsRows
      ? []
      : await source.ask((db) => brokenRows(db, tables, leaveOut));
    const created = new Set(
      (await target.answer(target.created())).map(({ key }) => key),
    );
    const hasFlags = options.tinyint1 !== undefined;
    const rules = {
      hasFlags,
      created,
      leaveOut,
      tables: [...tables.values()],
      allRows: this.#allRows,
    };
    // A function can write values that the source's types would refuse.
    for (const [key, table] of this.settings.hasFunctions ? [] : tables) {
      tables.set(key, await withTypes(table, rules));
    }
    const plan = planSchema({
      ...schema,
      ...{ tables, names: found.names, broken: this.#broken, leaveOut },
      created,
      zone: options.time_zone ?? "UTC",
      spell: (name) => usableName(name, options),
    });
    this.#pairs = [...tables.values()];
    const { back, left } = this.returnOf(lifted);
    const zones = this.#zones ?? await readZones(source, target);
    const settings = zoneSteps(this.#pairs, zones, leaveOut);
    // The step changes the zone of the target.
    this.#zones = settings.length > 0 ? undefined : zones;
    const hasZone = options.time_zone !== undefined;
    return {
      ...plan,
      steps: [...settings, ...plan.steps, ...back],
      lateObstacles: [
        ...plan.lateObstacles,
        ...options.bytes_as_text ? [] : typeObstacles(this.#pairs, leaveOut),
        ...hasZone ? [] : zoneObstacles(this.#pairs, zones),
      ],
      warnings: [
        ...plan.warnings,
        ...listings({ "These do not come back": left.map(({ key }) => key) }),
        ...behaviourWarnings(this.#pairs),
        ...typeWarnings(
          this.#pairs,
          zones,
          { hasFlags, hasZone },
        ),
      ],
    };
  }

  /** Each step gives a lifted key back. `left` has the steps for keys that the user leaves out. */
  returnOf(lifted: readonly LiftedKey[]): Record<"back" | "left", Step[]> {
    const steps = lifted.map((key) => {
      const pair = this.#pairs.find((it) => it.target.sql === key.table);
      return lateKey(
        `foreign key ${pair?.label ?? key.table}.${key.name}`,
        key,
      );
    });
    const left = steps.filter(({ key }) =>
      this.settings.leaveOut.includes(key)
    );
    return { back: steps.filter((it) => !left.includes(it)), left };
  }

  readonly #allRows = (table: TablePair, condition: string) =>
    this.target.answer(
      this.target.sql.unsafe(
        `select from ${table.target.sql} where not (${condition}) limit 1`,
      ).then(({ length }) => length === 0, (error) => {
        if (!isRefusal(error) || !error.code.startsWith("22")) throw error;
        return false;
      }),
    );

  #pair(
    { columns, key }: MirroredTable,
    source: Definition,
    target: TargetTable,
    drawn: ReadonlySet<string>,
  ): TablePair {
    const { options } = this.target;
    const plainTypes = new Map(
      columns.map(([name, type]) => [name, fittedType(type, options)]),
    );
    const typed = source.columns.map(({ name, type: shown, size }) => ({
      name,
      shown,
      // The mirror has planned a text for it.
      type: shown === "time" ? typeNames.interval : plainTypes.get(name),
      size: /(char|time|timestamp)$/.test(shown) ? size : undefined,
    }));
    // The target can lack the primary key, and can have its own form of a special index.
    const plan = planTable(
      { ...definedTable(source, typed), indexes: source.indexes },
      cutoverPurpose,
    );
    const pairs = source.columns.flatMap((column, n) => {
      const name = usableName(column.name, options);
      const found = target.columns.find((it) => it.name === name);
      // The application's table can get its numbers in another way than by a plain default.
      const isDrawn = target.isAdopted &&
        drawn.has(`${target.schema}.${target.name}.${name}`);
      const planned = plan.columns[n]!;
      const plainType = plainTypes.get(column.name);
      return found && plainType
        ? [
          [column.name.toLowerCase(), {
            source: column,
            planned: isDrawn ? { ...planned, next: undefined } : planned,
            losses: plan.losses.filter(([, name]) => name === column.name)
              .map(([kind]) => kind),
            target: found,
            plainType,
          }] as const,
        ]
        : [];
    });
    return {
      source,
      plan,
      target,
      columns: new Map(pairs),
      label: `${source.schema}.${source.name}`,
      key: key.filter((it) => it !== numberColumn.name),
    };
  }
}
