/** The table of a sink as `TableKeeper` needs it, with the statements of `create: true`. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { isSameType } from "../../shared/column_types/data_type.ts";
import { digest } from "../../shared/contract/digest.ts";
import type { NameRules } from "../../shared/sql/column_names.ts";
import {
  copiedComment,
  type CopiedTable,
  type Declared,
} from "../../shared/sql/definitions/copied_table.ts";
import { primaryKeyOf } from "../../shared/sql/new_columns.ts";
import type { TableOptions } from "../../shared/sql/options.ts";
import {
  booleanWords,
  clockDigits,
  floatScale,
  timestampSpelling,
} from "../../shared/sql/spelling.ts";
import type { Catalog, ChosenType } from "../../shared/sql/table.ts";
import {
  canBeRefused,
  FixedColumn,
  isStillDue,
  type TableChange,
  type TableStore,
  textType,
  type Widening,
} from "../../shared/sql/table_change.ts";
import { type Connection, quoted } from "../connection.ts";
import type { SinkOptions } from "../definition.ts";
import { isServerError, isTemporary, misfit, wordsOf } from "../faults.ts";
import { mysqlKeyChars, mysqlLockTimeoutMs } from "../limits.ts";
import {
  chosenIn,
  columnType,
  commentOf,
  sqlTypeOf,
  typeName,
  unfinishedMark,
} from "./column_types.ts";
import { declaredTypes, exactText } from "./declared_types.ts";
import { stringOf } from "./literals.ts";
import { type MySqlColumn, nameOf, readCatalog } from "./table.ts";
import { isName } from "./table_names.ts";

/** The errors of MySQL and of MariaDB for a table without the primary key that a setting requires. */
const keyErrors = [3750, 1173];

export class CreatedTable implements TableStore<MySqlColumn> {
  readonly names: NameRules = {
    isUsable: (name) =>
      isName(name) && !/^(db_(row_id|trx_id|roll_ptr)|fts_doc_id)$/i.test(name),
    fold: (name) => name.toLowerCase(),
  };
  readonly columnType = columnType;
  readonly typeName = typeName;
  readonly #table: string;

  constructor(readonly connection: Connection, readonly options: SinkOptions) {
    this.#table = nameOf(options);
  }

  /** DDL has no transaction, so each reader finishes a change to text that it finds. */
  async read(): Promise<Catalog<MySqlColumn> | undefined> {
    const { connection, options } = this;
    const isOpen = ({ comment }: MySqlColumn) =>
      comment.endsWith(unfinishedMark);
    const catalog = await readCatalog(connection, options);
    if (!catalog?.columns.some(isOpen)) return catalog;
    return await this.#locked(async ({ columns, keys } = catalog) => {
      for (const column of columns.filter(isOpen)) {
        const name = quoted(column.name), from = chosenIn(column.comment)!;
        const text = spelled(name, from), { usual, rule } = from;
        await connection.query(`update ${this.#table} set ${name} = ${text};
          alter table ${this.#table} modify ${
            this.#definition(
              column.name,
              { type: textType },
              keys[0]?.columns,
              commentOf({ type: textType, usual, rule }),
            )
          }`);
      }
      return await readCatalog(connection, options);
    });
  }

  declare(
    { definition }: CopiedTable,
    key: readonly string[],
  ): Promise<readonly Declared[]> {
    return declaredTypes(this.connection, definition, key);
  }

  change(wanted: TableChange): Promise<TableChange | undefined> {
    return this.#locked(async (catalog) => {
      if (!isStillDue(wanted, catalog, this.names)) return undefined;
      const widened = [];
      for (const each of wanted.widened) {
        widened.push(await this.#forStoredValues(each));
      }
      const change = { ...wanted, widened };
      await this.connection.query(this.#statementOf(change, catalog)).catch(
        (error) => {
          if (keyErrors.includes(error.errno)) throw keyMisfit(this.#table);
          const isFixed = canBeRefused(change) && isServerError(error) &&
            !isTemporary(error);
          throw isFixed ? new FixedColumn(wordsOf(error)) : error;
        },
      );
      return change;
    });
  }

  /** Writers take turns, and each reads the table again when it has the lock. */
  async #locked<T>(
    work: (catalog?: Catalog<MySqlColumn>) => Promise<T>,
  ): Promise<T> {
    const { connection, options } = this,
      lock = `'conveyor ${digest([this.#table]).slice(0, 24)}'`;
    const [row] = await connection.lists<unknown[]>(
      `select get_lock(${lock}, ${mysqlLockTimeoutMs / 1_000})`,
    );
    if (Number(row![0]) !== 1) {
      throw new ConveyorError(
        Code.Unavailable,
        `Another writer is changing ${this.#table}`,
      );
    }
    try {
      return await work(await readCatalog(connection, options));
    } finally {
      await connection.query(`do release_lock(${lock})`);
    }
  }

  /** A column becomes text if the wanted type would change a stored value. */
  async #forStoredValues(widening: Widening): Promise<Widening> {
    const { name, from, type } = widening,
      was = from.type,
      value = quoted(name);
    if (isSameType(was, type)) return widening;
    if (was.kind === "bytes") throw new FixedColumn("it has bytes");
    const misfit = was.kind === "null"
      ? `${value} is not null`
      : type.kind === "double" &&
        `abs(${value}) >= 1e${15 - ("scale" in was ? was.scale : 0)}`;
    const found = misfit &&
      await this.connection.query(
        `select 1 from ${this.#table} where ${misfit} limit 1`,
      );
    return found && found.length > 0
      ? { ...widening, type: textType, spelling: undefined }
      : widening;
  }

  #statementOf(
    { key, addedKey, isTyped, added, widened }: TableChange,
    catalog: Catalog<MySqlColumn> | undefined,
  ): string {
    if (addedKey) {
      // A text needs a length to be in a key.
      const changes = catalog!.columns.flatMap(({ name, chosen, comment }) =>
        chosen && addedKey.includes(name)
          ? [`modify ${this.#definition(name, chosen, addedKey, comment)}`]
          : []
      );
      return `alter table ${this.#table} ${[
        ...changes,
        `add primary key (${addedKey.map((name) => quoted(name))})`,
      ]}`;
    }
    const columns = added.map((each) =>
      each.declared
        ? `${quoted(each.name)} ${each.declared} comment '${
          copiedComment(each.declared)
        }'`
        : this.#definition(each.name, each, key, isTyped ? commentOf(each) : "")
    );
    if (key) {
      const primary = key.length > 0
        ? [`primary key (${key.map((name) => quoted(name))})`]
        : [];
      return `create table ${this.#table} (${[
        ...columns,
        ...primary,
      ]}) engine = InnoDB`;
    }
    const changes = widened.map((each) => {
      const isOpen = each.type.kind === "string" &&
        spelled("c", each.from) !== "c";
      const comment = isOpen
        ? commentOf({ ...each.from, usual: each.usual, rule: each.rule }) +
          unfinishedMark
        : commentOf(each);
      return `modify ${
        this.#definition(each.name, each, catalog!.keys[0]?.columns, comment)
      }`;
    });
    return `alter table ${this.#table} ${[
      ...columns.map((each) => `add ${each}`),
      ...changes,
    ]}`;
  }

  /** A column without a mark is never widened, so its numbers get the widest decimal. */
  #definition(
    name: string,
    { type }: ChosenType,
    key: readonly string[] = [],
    comment: string,
  ): string {
    const isKey = key.includes(name),
      chars = Math.floor(mysqlKeyChars / key.length);
    const own = !comment && type.kind === "bigDecimal"
      ? "decimal(65,30)"
      : sqlTypeOf(type);
    const sql = isKey && own === "longblob" ? `varbinary(${chars})` : own ??
      exactText(isKey ? `varchar(${chars})` : "longtext", this.connection);
    return `${quoted(name)} ${sql}${isKey ? " not null" : ""} comment ${
      stringOf(comment)
    }`;
  }
}

/** Throws FailedPrecondition if a setting, as some providers make it, refuses a new table without a primary key. */
export async function checkKeyless(
  connection: Connection,
  options: TableOptions & SinkOptions,
): Promise<void> {
  if (options.sourceKey?.length || primaryKeyOf(options).length > 0) return;
  const on = (await connection.lists<[string]>(
    "show variables where variable_name like '%_primary_key' and value = 'ON'",
  )).join();
  if (/require|force/.test(on) && !on.includes("generate")) {
    throw keyMisfit(nameOf(options));
  }
}

function keyMisfit(table: string): ConveyorError {
  return misfit(
    `Cannot create table ${table}: the server requires a primary key. Name its columns in "key", or create the table yourself`,
  );
}

/** The server's text of a value in the spelling of the records. A second run changes nothing. */
function spelled(value: string, { type, spelling }: ChosenType): string {
  if (type.kind === "boolean") {
    const [no, yes] = booleanWords(spelling);
    return `case ${value} when '1' then '${yes}' when '0' then '${no}' else ${value} end`;
  }
  const padded = (digits: string, least: number) =>
    `rpad(${digits}, greatest(length(${digits}), ${least}), '0')`;
  const fraction =
    `if(locate('.', ${value}), substring_index(${value}, '.', -1), '')`;
  const whole = `substring_index(${value}, '.', 1)`;
  if (type.kind === "double" && floatScale(spelling) > 0) {
    return `if(locate('e', ${value}), ${value}, concat(${whole}, '.', ${
      padded(fraction, floatScale(spelling))
    }))`;
  }
  if (type.kind !== "time" || type.form === "date") return value;
  const { separator, hasSeconds, digits, zone } = timestampSpelling(
    spelling,
    type.form === "instant",
  );
  const least = type.form === "clock" ? clockDigits(spelling) : digits;
  const rest = `coalesce(concat('.', nullif(${
    padded(`trim(trailing '0' from ${fraction})`, least)
  }, '')), '')`;
  const [, hours = "+00", minutes = "00"] = /^(.\d\d):?(\d\d)?$/.exec(zone) ??
    [];
  const seconds = `concat(right(${whole}, 3), ${rest})`;
  const text = type.form === "clock"
    ? `concat(${whole}, ${rest})`
    : `concat(date_format(${whole} + interval '${
      hours.replace("+", "")
    }:${minutes}' hour_minute, '%Y-%m-%d${separator}%H:%i'), ${
      hasSeconds ? seconds : `coalesce(nullif(${seconds}, ':00'), '')`
    }, '${zone}')`;
  return `if(${value} regexp '^([0-9-]{10} )?[0-9:]{8}[.][0-9]{6}$', ${text}, ${value})`;
}
