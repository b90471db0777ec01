/** Reads the table of a sink from the server. */
import { textIn } from "../../shared/column_types/number_text.ts";
import { copiedMark } from "../../shared/sql/definitions/copied_table.ts";
import {
  days,
  decimals,
  exact,
  float32,
  float64,
  type Precision,
  seconds,
} from "../../shared/sql/precision.ts";
import {
  type Catalog,
  type StoredColumn,
  tableMisfit,
} from "../../shared/sql/table.ts";
import { type Connection, quoted } from "../connection.ts";
import type { SinkOptions } from "../definition.ts";
import { wordsOf } from "../faults.ts";
import { chosenIn, sqlTypeOf } from "./column_types.ts";
import { type Literal, literalFor } from "./literals.ts";
import { partsOf } from "./table_names.ts";
import { WrongTarget } from "../../shared/placeholders/wrong_target.ts";

export interface MySqlColumn extends StoredColumn {
  readonly literal: Literal;
  readonly comment: string;
}

type Shown = Record<"Field" | "Type" | "Null" | "Extra" | "Comment", string> & {
  readonly Default: string | null;
};
type KeyPart = Record<"Key_name" | "Non_unique", string> & {
  readonly Column_name: string | null;
  readonly Sub_part: unknown;
};

const noSuchTable = 1146;

export function nameOf({ table }: SinkOptions): string {
  return quoted(...partsOf(table));
}

/** Changes with the definition of the table. */
export async function versionOf(
  connection: Connection,
  name: string,
): Promise<string> {
  return versionIn(await connection.query(`show create table ${name}`));
}

/** Takes the rows of SHOW CREATE TABLE. */
export function versionIn([row]: readonly object[]): string {
  return Object.values(row!)[1].replace(/ AUTO_INCREMENT=\d+/, "");
}

/** The definition of a column after its name, as MODIFY takes it. */
export function definitionIn(
  { version }: Pick<Catalog, "version">,
  column: string,
): string {
  const start = `\n  ${quoted(column)} `,
    from = version.indexOf(start) + start.length;
  return version.slice(from, version.indexOf("\n", from)).replace(
    /( CHECK \(json_valid.*\))?,?$/,
    "",
  );
}

/** The database does not exist, or a name is invalid. */
const wrongNames = [1049, 1059, 1102, 1103, 1300];

/** Undefined if the table does not exist. The connection must take scripts. */
export async function readCatalog(
  connection: Connection,
  options: SinkOptions,
): Promise<Catalog<MySqlColumn> | undefined> {
  const name = nameOf(options);
  const [created, shown = [], parts = []] = await connection.query(
    `show create table ${name}; show full columns from ${name}; show index from ${name}`,
  ).catch((error) => {
    if (error.errno === noSuchTable) return [];
    if (!wrongNames.includes(error.errno)) throw error;
    throw new WrongTarget(tableMisfit(options, wordsOf(error)).message, {
      cause: error,
    });
  }) as [object[]?, Shown[]?, KeyPart[]?];
  if (!created) return undefined;
  const version = versionIn(created);
  if (!/^\) ENGINE=(InnoDB|RocksDB)/im.test(version)) {
    throw tableMisfit(
      options,
      "it must be a table with transactions. Use ENGINE=InnoDB",
    );
  }
  const keys = Map.groupBy(
    parts.filter((part) => +part.Non_unique === 0),
    (part) => part.Key_name,
  );
  return {
    name,
    version,
    names: shown.map(({ Field }) => Field),
    columns: shown.filter(({ Extra }) =>
      !/(VIRTUAL|STORED) GENERATED/.test(Extra)
    ).map(columnOf),
    isTyped: shown.some(({ Comment }) =>
      chosenIn(Comment) || Comment.startsWith(copiedMark)
    ),
    keys: Array.from(keys.values(), (parts) => ({
      columns: parts.flatMap((part) => part.Column_name ?? []),
      isPlain: parts.every((part) => part.Column_name && !part.Sub_part),
      matchesNulls: false,
    })),
  };
}

function columnOf(shown: Shown): MySqlColumn {
  const { Field: name, Comment: comment, Extra: extra } = shown;
  // MariaDB shows the width of each integer.
  const type = shown.Type.replace(/^(int|bigint)\(\d+\)/, "$1");
  const isText = /^(\w*char|\w*text|enum|set)\b/.test(type);
  const isBytes = /^(\w*blob|\w*binary)\b/.test(type);
  const isIdentity = extra.includes("auto_increment");
  const hasDefault = shown.Default !== null || isIdentity;
  const isNotNull = shown.Null === "NO", marked = chosenIn(comment);
  const wanted = marked && sqlTypeOf(marked.type);
  const isOwn = wanted
    ? wanted === type.replace(/^varbinary.*/, "longblob")
    : isText;
  const chosen = isOwn && !hasDefault ? marked : undefined;
  return {
    ...{ name, type, comment, isText, isBytes, isIdentity, isNotNull, chosen },
    // In a copied CHAR, the spaces at the end are the padding of the source.
    literal: literalFor(
      name,
      comment.startsWith(copiedMark) ? type.replace(/^char/, "varchar") : type,
    ),
    isArray: false,
    isTime: false,
    dropsOffset: false,
    keepsSpelling: chosen ? !isText : /^(decimal|float|double|json)/.test(type),
    emptyIsNull: !chosen && !isText && !isBytes && type !== "json",
    precision: chosen ? exact : precisionOf(type),
    madeFor: undefined,
    hasDefault,
    hasFixedDefault: shown.Default !== null &&
      !/\(|^current_/i.test(shown.Default),
    hasTrigger: false,
    isRequired: isNotNull && !hasDefault,
    isAlwaysIdentity: false,
  };
}

function precisionOf(type: string): Precision {
  const [, base, size = 0, scale] = /^(\w+)(?:\((\d+)(?:,(\d+))?\))?/.exec(
    type,
  )!;
  if (scale) return decimals(+scale);
  if (/^(time|datetime|timestamp)$/.test(base!)) {
    return seconds(+size, '"1:00:00"'.length);
  }
  return {
    float: float32,
    double: float64,
    date: days,
    json: document,
  }[base!] ?? exact;
}

/** MySQL's JSON keeps integers of 64 bits, and makes a double of each other number. */
const document: Precision = {
  exactBytes: float64.exactBytes,
  rounds: (bytes, start, end) =>
    textIn(bytes, start, end).replace(/"(?:[^"\\]+|\\.)*"/g, "").split(
      /[^\d.eE+-]+/,
    )
      .filter((text) => !/^-?\d{0,18}$/.test(text))
      .some((text) =>
        float64.rounds(new TextEncoder().encode(text), 0, text.length)
      ),
};
