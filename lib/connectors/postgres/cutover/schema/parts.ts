// Pure
/**
 * Takes the definition of a table or a domain apart. Defaults, checks and settings become objects of their
 * own, so that a migration of these needs no new table.
 */
import {
  groupsOf,
  pathPattern,
  plainName,
  quotedName,
  restorable,
  split,
  statementsOf,
} from "./sql_text.ts";
import type { Column, SchemaObject } from "./types.ts";

/** `label` is the name of the host in keys. */
type Host = SchemaObject & { readonly label: string };

const columnPattern =
  /^(\S+) (.+?)(?: DEFAULT (.+?)|( GENERATED ALWAYS AS .+?))?((?: CONSTRAINT (\S+))? NOT NULL(?: NO INHERIT)?)?( COLLATE \S+)?$/ds;

/** The statement that takes each setting back. */
const resets: readonly (readonly [RegExp, string])[] = [
  [/ SET STATISTICS \d+$/, " SET STATISTICS -1"],
  [/ SET COMPRESSION \w+$/, " SET COMPRESSION DEFAULT"],
  [/ SET NOT NULL$/, " DROP NOT NULL"],
  [/ REPLICA IDENTITY \w+$/, " REPLICA IDENTITY DEFAULT"],
  [/ FORCE ROW LEVEL SECURITY$/, " NO FORCE ROW LEVEL SECURITY"],
];

/** The table first, and then its parts. `namesNotNull` is true if both servers give NOT NULL a name. */
export function tableParts(table: Host, namesNotNull: boolean): SchemaObject[] {
  const [create = "", ...settings] = statementsOf(table.create);
  const [head, list = "", tail = ""] = groupsOf(
    create,
    /^(.*?)(?: \((_*)\)(.*))?$/ds,
  );
  const [before, options, after] = groupsOf(
    tail,
    /^(.*?)(?:\nWITH \((_*)\)(.*))?$/ds,
  );
  const columns: Column[] = [], parts: SchemaObject[] = [];
  const frame = [head, before, after];
  for (const element of split(list, /,/g)) {
    const [check] = groupsOf(element, /^CONSTRAINT (\S+) CHECK /d);
    const [name, type, value, generation = "", notNull, rule, collation = ""] =
      groupsOf(element, columnPattern);
    if (check) parts.push(checkOf(table, check, element));
    // A typed or inherited column has only its constraints here.
    else if (/^(CONSTRAINT|NOT NULL) /.test(element) || / OF /.test(head!)) {
      frame.push(element);
    } else {
      const definition = `${name} ${type}${generation}${collation}`;
      const isGenerated = generation !== "";
      columns.push({ name: name!, type: type!, definition, isGenerated });
      if (value) parts.push(defaultOf(table, name!, value));
      if (!notNull) continue;
      parts.push(notNullOf(table, name!, namesNotNull ? rule : undefined));
    }
  }
  if (options) parts.push(optionsOf(table, options));
  const text = [...frame, ...columns.map((each) => each.definition)].join("\n");
  return [
    {
      ...table,
      create: restorable(create),
      text,
      frame: frame.join(""),
      columns,
    },
    ...parts.map((part) => ({ ...part, isInline: true })),
    ...settings.map((setting) => settingOf(table, setting)),
  ];
}

export function domainParts(domain: Host): SchemaObject[] {
  const [create = ""] = statementsOf(domain.create);
  const [first = "", ...checks] = split(create, /\n\t(?=CONSTRAINT )/g);
  const [text, notNull, value] = groupsOf(
    first,
    /^(.+?)((?: CONSTRAINT \S+)? NOT NULL)?(?: DEFAULT (.+))?$/ds,
  );
  const alter = `ALTER DOMAIN ${domain.name}`;
  const parts = [
    ...checks.map((check) =>
      checkOf(domain, groupsOf(check, /^CONSTRAINT (\S+)/d)[0]!, check)
    ),
    ...notNull
      ? [partOf(
        domain,
        "NOT NULL",
        "",
        `${alter} SET NOT NULL`,
        `${alter} DROP NOT NULL`,
      )]
      : [],
    ...value
      ? [partOf(
        domain,
        "DEFAULT",
        "",
        `${alter} SET DEFAULT ${value}`,
        `${alter} DROP DEFAULT`,
      )]
      : [],
  ];
  return [
    { ...domain, create: restorable(create), text: text! },
    ...parts.map((part) => ({ ...part, isInline: true })),
  ];
}

function partOf(
  host: Host,
  kind: string,
  tag: string,
  create: string,
  drop: string | undefined,
): SchemaObject {
  return {
    key: `${kind.toLowerCase()} ${host.label} ${tag}`.trimEnd(),
    kind,
    schema: host.schema,
    name: "",
    text: create,
    create: restorable(create),
    drop,
    needs: [host.key],
    host: host.key,
  };
}

function checkOf(host: Host, name: string, element: string): SchemaObject {
  const alter = `ALTER ${host.kind} ${host.name}`;
  return partOf(
    host,
    "CHECK CONSTRAINT",
    plainName(name),
    `${alter} ADD ${element}`,
    `${alter} DROP CONSTRAINT ${name}`,
  );
}

/** It has the form of the entry that pg_dump makes for a default outside of its table. */
function defaultOf(table: Host, column: string, value: string): SchemaObject {
  const alter = `ALTER TABLE ONLY ${table.name} ALTER COLUMN ${column}`;
  return partOf(
    table,
    "DEFAULT",
    plainName(column),
    `${alter} SET DEFAULT ${value}`,
    `${alter} DROP DEFAULT`,
  );
}

function notNullOf(table: Host, column: string, name?: string): SchemaObject {
  const alter = `ALTER TABLE ${table.name}`;
  const part = partOf(
    table,
    "NOT NULL",
    plainName(column),
    name
      ? `${alter} ADD CONSTRAINT ${name} NOT NULL ${column}`
      : `${alter} ALTER COLUMN ${column} SET NOT NULL`,
    `${alter} ALTER COLUMN ${column} DROP NOT NULL`,
  );
  const usual = `${table.label.slice(table.schema.length + 1)}_${
    plainName(column)
  }_not_null`;
  return { ...part, name: name ?? quotedName(usual) };
}

function optionsOf(table: Host, options: string): SchemaObject {
  const alter = `ALTER TABLE ${table.name}`;
  const create = `${alter} SET (${options})`;
  return partOf(table, "SETTING", "storage", create, resetOf(create));
}

function settingOf(table: Host, statement: string): SchemaObject {
  const [, tag] = new RegExp(
    String.raw`^ALTER (?:FOREIGN )?TABLE (?:ONLY )?${pathPattern} (.*)`,
    "s",
  ).exec(statement) ?? [, statement];
  return {
    ...partOf(table, "SETTING", tag!, statement, resetOf(statement)),
    isLate: statement.endsWith(" FORCE ROW LEVEL SECURITY"),
  };
}

function resetOf(statement: string): string | undefined {
  const [alter, options] = groupsOf(statement, /^(.*) SET \((_*)\)$/ds);
  if (options) {
    const names = split(options, /,/g).map((option) => option.split("=")[0]);
    return `${alter} RESET (${names.join(", ")})`;
  }
  const reset = resets.find(([pattern]) => pattern.test(statement));
  return reset && statement.replace(...reset);
}
