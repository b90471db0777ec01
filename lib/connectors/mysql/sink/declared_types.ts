/** The types of a copied table. If only some values have a type here, as NaN has none, the values decide. */
import type { Log } from "../../../base/log.ts";
import {
  fitsDigits,
  unknownType,
} from "../../shared/column_types/data_type.ts";
import {
  nameOfType,
  typeNamed,
} from "../../shared/column_types/postgres_types.ts";
import type { DefinedColumn } from "../../shared/contract/table_definition.ts";
import {
  changedAtSource,
  copiedComment,
  type Declared,
  reportFollowed,
} from "../../shared/sql/definitions/copied_table.ts";
import type { PlannedTable } from "../../shared/sql/definitions/plan.ts";
import type { TableOptions } from "../../shared/sql/options.ts";
import type { Catalog } from "../../shared/sql/table.ts";
import { type Connection, quoted } from "../connection.ts";
import { mysqlKeyChars } from "../limits.ts";
import { mysqlFamily } from "../type_names.ts";
import { commentOf, sqlTypeOf } from "./column_types.ts";
import { stringOf } from "./literals.ts";
import { definitionIn, type MySqlColumn } from "./table.ts";

/** Length of a copied `varchar`. A longer one becomes `longtext`, because a row has room for only 16,383 characters. */
const mysqlVarcharMax = 2_000;
/** The characters of a CHAR column, by a rule of the server. */
const mysqlCharMax = 255;

export async function declaredTypes(
  connection: Connection,
  { family, columns }: PlannedTable,
  key: readonly string[],
): Promise<readonly Declared[]> {
  if (family !== mysqlFamily) {
    return columns.map((it) =>
      nearest(
        it,
        key.includes(it.name) ? mysqlKeyChars / key.length : mysqlVarcharMax,
        connection,
      )
    );
  }
  const known = (await connection.lists<string[]>("show collation")).map((
    [name],
  ) => name);
  // MySQL and MariaDB have some collations and types that the other lacks.
  return columns.map(({ own, type: plain }) => {
    if (!own) return { isLoose: !!plain };
    const [, type, collation] = /^(.*) collate (\w+)$/s.exec(own) ?? [];
    if (/^(uuid|inet)/.test(own) && !connection.isMariaDb) {
      return { isLoose: true };
    }
    if (!collation || known.includes(collation)) return { sql: own };
    const near = collation.endsWith("_ci") ? "unicode_520_ci" : "bin";
    return { sql: `${type} collate utf8mb4_${near}`, isLoose: true };
  });
}

export const typeAtStart =
  /^\w+(\(('[^']*'|[^)'])*\))?( unsigned)?( zerofill)?( CHARACTER SET \w+)?( COLLATE \w+)?/;

/** The error for an index that has a long text without a prefix. */
const longTextInIndex = 1170;

/** Gives a new draft the types that its source has now. A column keeps its NOT NULL, its default and its counter. */
export async function followSource(
  connection: Connection,
  { copied, table }: TableOptions,
  draft: string,
  catalog: Catalog<MySqlColumn>,
  log: Log,
): Promise<void> {
  const key = catalog.keys[0]?.columns ?? [];
  for (
    const each of await changedAtSource(
      copied,
      catalog.columns,
      (it) => declaredTypes(connection, it, key),
    )
  ) {
    const { name, sql, comment } = each;
    const definition = definitionIn(catalog, name)
      .replace(
        comment,
        sql ? copiedComment(sql) : commentOf({ type: unknownType }),
      )
      .replace(typeAtStart, () => sql ?? exactText("longtext", connection));
    try {
      await connection.query(
        `alter table ${draft} modify ${quoted(name)} ${definition}`,
      );
      reportFollowed(log, table, each);
    } catch (error) {
      // The column keeps its type, which upkeep has checked against the source.
      if (Object(error).errno !== longTextInIndex) throw error;
    }
  }
}

/** These collations merge no two texts. */
export function exactText(type: string, { isMariaDb }: Connection): string {
  return `${type} character set utf8mb4 collate utf8mb4_${
    isMariaDb ? "nopad_bin" : "0900_bin"
  }`;
}

function nearest(
  { type, types, isLoose, isRequired }: DefinedColumn,
  charsMax: number,
  connection: Connection,
): Declared {
  if (!type) return { isLoose };
  const named = typeNamed(type), [first] = types ?? [];
  if (
    first?.kind === "enum" && named.kind === "string" &&
    types!.every((it) => it === first || it.kind === "domain") &&
    first.labels.every((it) => /^[^\ud800-\udfff]*(?<! )$/.test(it))
  ) {
    return {
      sql: exactText(`enum(${first.labels.map(stringOf)})`, connection),
    };
  }
  if (named.kind === "string" && named.length! <= charsMax) {
    return { sql: exactText(`varchar(${named.length})`, connection), isLoose };
  }
  // CHAR cuts the padding. A longer text keeps it, and this collation ignores it.
  if (
    named.kind === "other" && named.name === "character" &&
    named.size! <= charsMax
  ) {
    const isChar = named.size! <= mysqlCharMax;
    return {
      sql: `${
        isChar ? "char" : "varchar"
      }(${named.size}) character set utf8mb4 collate utf8mb4_bin`,
      isLoose: !isChar,
    };
  }
  if (named.kind === "uuid") return { sql: exactText("char(36)", connection) };
  // With NOT NULL, no value could widen the column, so it must follow its source.
  if (isRequired && /^(int|long)$/.test(named.kind)) {
    return { sql: sqlTypeOf(named) };
  }
  if (named.kind === "short") return { sql: nameOfType(named) };
  if (named.kind === "time" && named.form !== "instant") {
    return { sql: sqlTypeOf(named) };
  }
  if (named.kind === "decimal") {
    const fits = fitsDigits(named, 65) && named.scale <= 30;
    return fits
      ? { sql: `decimal(${named.digits + named.scale},${named.scale})` }
      : { isLoose: true };
  }
  return {
    isLoose: isLoose ||
      /^(bigDecimal|boolean|json|list|other|time|zonedClock)$/.test(named.kind),
  };
}
