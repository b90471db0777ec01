// Pure
/**
 * Finds the names under which an application would miss its rows.
 *
 * The mirror fills public.user, and the role "app" has the search path "$user", public.
 * - public."User" is a twin: the application has made it, and nothing fills it.
 * - app.user comes first on the path, so it hides the filled table.
 * - auth.user belongs to a provider, and is no obstacle.
 */
import {
  isShortened,
  literal,
} from "../../builtin/postgres/mirror/sql_names.ts";
import { listed } from "../../mirror/name_list.ts";
import { identifier } from "../../sql/clauses.ts";
import type { Obstacle } from "../move.ts";
import { plainName } from "../postgres/schema/sql_text.ts";
import { alterLogin } from "./rights.ts";
import {
  type Filled,
  type Login,
  type Scene,
  type Sight,
  type Thing,
  unwaived,
} from "./types.ts";

const isRelation = ({ kind }: Thing) => /table|view|sequence/.test(kind);

/** The schemas of a search path. */
export function pathOf({ path, actsAs }: Login): string[] {
  return (path.match(/"(?:[^"]|"")*"|[^,\s]+/g) ?? [])
    .map((it) => it.startsWith('"') ? plainName(it) : it.toLowerCase())
    .map((it) => it === "$user" ? actsAs : it);
}

export function nameFindings(
  scene: Scene,
): { obstacles: Obstacle[]; warnings: string[] } {
  // An application from PostgreSQL knows the exact names.
  const twins = scene.source ? [] : twinsOf(scene);
  const named = new Set(twins.map(({ object }) => object));
  const paths = scene.target.logins.map((it) => pathFindings(scene, it, named));
  return {
    obstacles: unwaived(scene, [
      ...twins,
      ...paths.flatMap(({ obstacles }) => obstacles),
    ]),
    warnings: paths.flatMap(({ warnings }) => warnings),
  };
}

/** Gives the relation that a name without a schema means. The login will get USAGE on the schemas in `opened`. */
function resolver(
  { things }: Sight,
  login: Login,
  opened: ReadonlySet<string> = new Set(),
): (name: string) => Thing | undefined {
  const byName = Map.groupBy(things.filter(isRelation), ({ name }) => name);
  const path = pathOf(login).filter((schema) =>
    opened.has(schema) ||
    things.find(({ key }) => key === `schema ${schema}`)
      ?.rights[login.name]?.includes("USAGE")
  );
  return (name) =>
    path.flatMap((schema) =>
      byName.get(name)?.filter((it) => it.schema === schema) ?? []
    )[0];
}

function pathFindings(
  scene: Scene,
  login: Login,
  twins: ReadonlySet<string>,
): { obstacles: Obstacle[]; warnings: string[] } {
  const { source, target, filled, isNamed } = scene;
  const old = source?.logins.find(({ name }) => name === login.name);
  const before = old && resolver(source!, old);
  const oldKeys = new Set(source?.things.map(({ key }) => key));
  const used = target.things.filter(({ key, name }) =>
    before ? before(name)?.key === key : filled.has(key)
  );
  const schemas = new Set(used.map(({ schema }) => schema));
  const resolve = resolver(target, login, schemas);
  const hiding = used.flatMap(({ key, name, sql }) => {
    const found = resolve(name);
    if (!found || found.key === key || found.tables?.includes(sql)) return [];
    const isMeant = filled.has(found.key) || oldKeys.has(found.key);
    return !old && isMeant || twins.has(found.key) ? [] : found;
  });
  const lost = used.filter(({ name }) => !resolve(name));
  const path = old ? pathOf(old) : [...new Set([...schemas, ...pathOf(login)])];
  const isPathRight = old && `${path}` === `${pathOf(login)}`;
  const statement = isPathRight
    ? hiding.map(({ sql, name }) =>
      `ALTER TABLE ${sql} RENAME TO ${identifier(`unused_${name}`)};`
    ).join("\n")
    : `${alterLogin(scene, login)} SET search_path TO ${
      path.map(literal).join(", ")
    };`;
  const obstacle = (reason: string) => ({
    obstacles: [{ object: `search path of ${login.name}`, reason, statement }],
    warnings: [],
  });
  const sqlOf = (all: Thing[]) => listed(all.map(({ sql }) => sql));
  if (hiding.length > 0) {
    return obstacle(
      `With ${login.path}, the application finds these in place of the moved ones: ${
        sqlOf(hiding)
      }`,
    );
  }
  if (old && lost.length > 0) {
    return obstacle(
      `With ${login.path}, the application no longer finds ${sqlOf(lost)}`,
    );
  }
  if (source || lost.length < used.length || used.length === 0) {
    return { obstacles: [], warnings: [] };
  }
  // The application can also name the schema, or set the path when it connects.
  const text = `No table is in the search path of ${login.name}. ` +
    'Unless the application names their schema, give the mirror table: "public.{{table}}", or run';
  return isNamed
    ? obstacle(`${text} this`)
    : { obstacles: [], warnings: [`${text}: ${statement}`] };
}

/** Equal for names that differ in case, quotes or underscores. The mirror and the server cut long names differently. */
function likeness(name: string): string {
  const bytes = new TextEncoder().encode(name);
  const start = bytes.length >= 60 ? bytes.subarray(0, 51) : bytes;
  return new TextDecoder().decode(start).toLowerCase().replace(/["`_]/g, "");
}

function areAlike(filled: string, other: string): boolean {
  const plain = (it: string) => it.toLowerCase().replace(/["`_]/g, "");
  return isShortened(filled)
    ? likeness(filled) === likeness(other)
    : plain(filled) === plain(other);
}

function twinsOf({ target, filled, adopted }: Scene): Obstacle[] {
  const owners = [target.user, ...target.logins.map(({ actsAs }) => actsAs)];
  const path = target.logins.flatMap(pathOf);
  const tables = target.things.filter(({ kind }) => kind === "table");
  const unfilled = Map.groupBy(
    tables.filter((it) => !filled.has(it.key) && !it.isPartition),
    ({ name }) => likeness(name),
  );
  return tables.flatMap((table) => {
    const { key, name, schema, sql } = table, own = filled.get(key);
    if (!own) return [];
    const isTwin = (it: Thing) =>
      adopted.has(key)
        ? it.schema === schema && it.name.toLowerCase() === name.toLowerCase()
        : it.schema === schema || it.isEmpty && owners.includes(it.owner) ||
          path.includes(it.schema) && it.name !== name;
    const twins = (unfilled.get(likeness(name)) ?? [])
      .filter((it) => areAlike(name, it.name) && isTwin(it));
    const rename = `ALTER TABLE ${sql} RENAME TO ${identifier(own.fullName)};`;
    const isCut = own.fullName !== name && twins.length === 0;
    return [
      ...twins.map((it) => ({
        object: it.key,
        reason: `The mirror does not fill it, but ${sql}. ${
          remedy(table, it) ??
            `If the application uses it, run after the switch: DROP TABLE ${it.sql}; ${
              rename.replace(identifier(own.fullName), identifier(it.name))
            }`
        }`,
      })),
      ...isCut
        ? [{
          object: `name of ${key}`,
          reason:
            `The mirror has cut it, so the application will not find the table. Run after the switch: ${rename}`,
        }]
        : [],
      ...columnTwins(table, own),
    ];
  });
}

function columnTwins(table: Thing, { columns }: Filled): Obstacle[] {
  const { schema, name, sql } = table;
  return table.columns!.filter((it) => !columns.includes(it)).flatMap((it) => {
    const filled = columns.find((column) => areAlike(column, it));
    if (filled === undefined) return [];
    const [from, to] = [filled, it].map(identifier);
    return {
      object: `column ${schema}.${name}.${it}`,
      reason:
        `The mirror does not fill it, but ${from}. If the application uses it, ` +
        (caseOption(filled, it)
          ? again(`ALTER TABLE ${sql} DROP ${from}`, caseOption(filled, it)!)
          : `run after the switch: UPDATE ${sql} SET ${to} = ${from}; ALTER TABLE ${sql} DROP ${from};`),
    };
  });
}

/** Undefined if no option gives the filled table the name of its twin. */
function remedy(table: Thing, twin: Thing): string | undefined {
  const byCase = caseOption(table.name, twin.name);
  if (!byCase && table.name !== twin.name) return undefined;
  const options = [
    byCase,
    twin.schema !== table.schema && `table: "${twin.schema}.{{table}}"`,
  ].filter(Boolean).join(" and ");
  return `If the application uses it, ${
    again(`DROP TABLE ${table.sql}`, options)
  }`;
}

function caseOption(filled: string, twin: string): string | undefined {
  if (filled === twin) return undefined;
  if (filled === twin.toLowerCase()) return "lower_case: false";
  return twin === filled.toLowerCase() ? "lower_case: true" : undefined;
}

function again(statement: string, options: string): string {
  return `delete the pipeline, run ${statement}; and apply the pipeline with ${options}`;
}
