/** Reads the definitions of the source's tables, and the names of the objects that consist of SQL. */
import type { TableName } from "../../../shared/contract/contract.ts";
import { digest } from "../../../shared/contract/digest.ts";
import { nameKey } from "../../../shared/placeholders/table_patterns.ts";
import { grantsOf } from "../../changes/grants.ts";
import { type Connection, quoted } from "../../connection.ts";
import {
  type Definition,
  definitionOf,
  shownTables,
} from "../../shown_table.ts";

export interface SourceSchema {
  readonly tables: readonly Definition[];
  readonly programs: readonly Program[];
  /** For each database that hides programs from the user, the statement that shows them. */
  readonly hidden: readonly (readonly [schema: string, grant: string])[];
  /** Changes with each migration. */
  readonly sum: string;
}

/** A view, trigger, function, procedure, event or sequence. */
export interface Program extends TableName {
  readonly kind: string;
  /** Empty unless it is a trigger. */
  readonly table: string;
}

/** The freeze makes triggers in MariaDB. */
const programsSql = `
  select lower(table_type) as kind, table_schema as \`schema\`, table_name as name, '' as \`table\`
  from information_schema.tables where table_schema in (?) and table_type in ('VIEW', 'SEQUENCE')
  union all select 'trigger', trigger_schema, trigger_name, event_object_table
  from information_schema.triggers where trigger_schema in (?) and trigger_name not like 'conveyor_freeze_%'
  union all select lower(routine_type), routine_schema, routine_name, ''
  from information_schema.routines where routine_schema in (?)
  union all select 'event', event_schema, event_name, '' from information_schema.events where event_schema in (?)
  order by 1, 2, 3`;

export async function readSchema(
  db: Connection,
  names: readonly TableName[],
): Promise<SourceSchema> {
  if (names.length === 0) {
    return { tables: [], programs: [], hidden: [], sum: "" };
  }
  const schemas = [...new Set(names.map(({ schema }) => schema))];
  const texts = await shownTables(db, names);
  const tables = names.map((it, n) =>
    definitionOf(it, texts[n]!, db.isMariaDb)
  );
  const keys = new Set(names.map(nameKey));
  const programs =
    (await db.query<Program>(programsSql, Array(4).fill(schemas)))
      .filter(({ schema, table: name }) =>
        !name || keys.has(nameKey({ schema, name }))
      );
  const grants = await grantsOf(db);
  const hidden = schemas.flatMap((schema) => {
    const lacking = ["TRIGGER", "EVENT", "EXECUTE"].filter((right) =>
      !grants.has(right, { schema, name: "" })
    );
    const grant = `GRANT ${lacking.join(", ")} ON ${
      quoted(schema)
    }.* TO ${grants.user};`;
    return lacking.length > 0 ? [[schema, grant] as const] : [];
  });
  const stable = [
    texts.map((it) => it.replace(/ AUTO_INCREMENT=\d+/, "")),
    programs,
  ];
  return { tables, programs, hidden, sum: digest([JSON.stringify(stable)]) };
}
