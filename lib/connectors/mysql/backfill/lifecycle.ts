/** What a source with `existing_rows` answers at `apply` and at `recopy`. */
import { checkExclusions } from "../../shared/mirror/backfill/operator.ts";
import type {
  Recopy,
  SourceTables,
  StageContext,
} from "../../shared/contract/contract.ts";
import {
  hasWildcard,
  matcherOf,
} from "../../shared/placeholders/table_patterns.ts";
import { type Connection, quoted, withConnection } from "../connection.ts";
import { isServerError, misfit, wordsOf } from "../faults.ts";
import { mysqlKeylessRowsMax } from "../limits.ts";
import { placeOf } from "../server_options.ts";
import type { SourceOptions } from "../source_definition.ts";
import { obstacleOf } from "./admission.ts";
import { type CatalogTable, readCatalog } from "./catalog.ts";
import { keylessWarnings } from "./keyless.ts";
import { request } from "./requests.ts";
import { pipelineName, rulesOf } from "./rules.ts";

/** Returns warnings, or throws FailedPrecondition. */
export function checkCopy(
  options: SourceOptions,
  stage: StageContext,
): Promise<string[]> {
  return withConnection(options, async (db) => {
    const tables = await tablesOf(db, options, stage);
    const warnings = await checkExclusions(tables, {
      ...options,
      letters: "any",
    }, stage.memory);
    const isNamed = matcherOf(
      options.tables?.filter((it) => !hasWildcard(it)),
      "exact",
    );
    const isExcluded = matcherOf(options.exclude_columns, "any");
    const mirrored: CatalogTable[] = [];
    for (const table of tables) {
      const { schema, name } = table;
      const columns = table.columns.filter((it) =>
        !isExcluded(schema, name, it.name)
      );
      const reason = obstacleOf({ ...table, columns }) ??
        await sizeObstacle(db, table);
      if (reason && isNamed(schema, name)) {
        throw misfit(`Cannot copy table ${schema}.${name}: ${reason}`);
      }
      if (reason) {
        warnings.push(`Table ${schema}.${name} is left out: ${reason}`);
      } else mirrored.push(table);
      // The catalog hides the columns that the user may not read, and the binlog has them.
      await db.query(`select * from ${quoted(schema, name)} limit 0`).catch(
        (error) => {
          if (!isServerError(error) || error.sqlState !== "42000") throw error;
          throw misfit(
            `Cannot copy table ${schema}.${name}: the user needs SELECT on all its columns. ${
              wordsOf(error)
            }`,
          );
        },
      );
    }
    return [...warnings, ...keylessWarnings(mirrored)];
  });
}

/** Lists the tables of a source for the checks of its mirrors. */
export async function mirroredTables(
  options: SourceOptions,
  stage: StageContext,
): Promise<SourceTables> {
  const tables = await withConnection(
    options,
    // The source's own check refuses a cascade that it cannot follow.
    (db) => tablesOf(db, { ...options, cascades: "ignore" }, stage),
  );
  return {
    database: placeOf(options.url),
    tables: tables.filter((it) => !obstacleOf(it)).map(({ schema, name }) => ({
      schema,
      name,
    })),
    patterns: options.tables?.filter(hasWildcard) ?? [],
    excluded: options.exclude ?? [],
    hasRun: Boolean(await stage.memory?.load(pipelineName)),
  };
}

export async function requestCopy(
  options: SourceOptions,
  stage: StageContext,
  wanted: Recopy,
): Promise<readonly string[]> {
  const tables = await withConnection(
    options,
    (db) => tablesOf(db, options, stage),
  );
  return await request(tables.filter((it) => !obstacleOf(it)), stage, wanted);
}

async function tablesOf(
  db: Connection,
  options: SourceOptions,
  stage: StageContext,
): Promise<CatalogTable[]> {
  const { tables } = await readCatalog(db, await rulesOf(db, options, stage));
  return [...tables.values()];
}

async function sizeObstacle(
  db: Connection,
  { schema, name, keyless }: CatalogTable,
): Promise<string | undefined> {
  if (!keyless) return undefined;
  const [row] = await db.lists(
    `select 1 from ${quoted(schema, name)} limit ${mysqlKeylessRowsMax}, 1`,
  );
  return row ? keyless : undefined;
}
