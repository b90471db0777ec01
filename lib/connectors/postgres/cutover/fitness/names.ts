// Pure
/**
 * Finds the names under which an application would miss its rows.
 *
 * The mirror fills public.user, and the role "app" has the search path "$user", public.
 * - public."User" is a twin: the application has made it, and nothing fills it.
 * - app.user comes first on the path, so it hides the filled table.
 * - auth.user belongs to a provider, and is no obstacle.
 */
import { listed } from "../../../shared/mirror/name_list.ts";
import type { Obstacle } from "../../../shared/cutover/move.ts";
import { plainName, quotedName } from "../schema/sql_text.ts";
import { alterLogin } from "./rights.ts";
import {
  type Filled,
  judged,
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
    .map((it) => it === "$user" ? actsAs : it).filter(Boolean);
}

export function nameFindings(
  scene: Scene,
): { obstacles: Obstacle[]; warnings: string[] } {
  // An application from PostgreSQL knows the exact names.
  const twins = scene.source ? [] : twinsOf(scene);
  const named = new Set(twins.map(({ object }) => object));
  const paths = judged(scene).map((it) => pathFindings(scene, it, named));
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
  // The server looks up these sequences at each insert.
  const called = new Set(
    target.things.filter(({ key }) => filled.has(key))
      .flatMap(({ calls = [] }) => calls)
      .map(({ schema, sequence }) => !schema && sequence),
  );
  const used = target.things.filter(({ kind, key, name, sql }) =>
    before
      ? before(name)?.key === key
      : filled.has(key) || kind === "sequence" && called.has(sql)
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
    ? hiding.map(({ sql, name }) => renaming(sql, `unused_${name}`)).join("\n")
    : `${alterLogin(scene, login)} SET search_path TO ${
      path.map(quotedName).join(", ")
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
  const isInPath = used.some(({ key, name }) =>
    filled.has(key) && resolve(name)
  );
  const missed = lost.filter(({ key }) => old || isInPath && !filled.has(key));
  if (missed.length > 0) {
    return obstacle(
      `With ${login.path}, the application no longer finds ${sqlOf(missed)}`,
    );
  }
  if (source || isInPath || used.length === 0) {
    return { obstacles: [], warnings: [] };
  }
  // The application can also name the schema, or set the path when it connects.
  const text = `No table is in the search path of ${login.name}. ` +
    'Unless the application names their schema, give the mirror table: "public.{{table}}", or run';
  return isNamed
    ? obstacle(`${text} this`)
    : { obstacles: [], warnings: [`${text}: ${statement}`] };
}

/** Equal for names that differ in case, quotes or underscores, and for long names with the same start. */
function likeness(name: string, isCut = true): string {
  const bytes = new TextEncoder().encode(name);
  const start = isCut && bytes.length >= 60 ? bytes.subarray(0, 51) : bytes;
  return new TextDecoder().decode(start).toLowerCase().replace(/["`_]/g, "");
}

/** The server cuts a long name, and the mirror also ends it with a digest. */
function areAlike(filled: string, other: string): boolean {
  const isCut = /_[\da-f]{8}$/.test(filled);
  return likeness(filled, isCut) === likeness(other, isCut);
}

function twinsOf({ target, filled, adopted, mirror }: Scene): Obstacle[] {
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
    const obstacles = twins.map((it) => ({
      object: it.key,
      reason: `${
        unfilledReason(sql, remedy(table, it, mirror))
      }\nIf it is a leftover, drop it`,
    }));
    if (own.fullName !== name && twins.length === 0) {
      obstacles.push({
        object: `name of ${key}`,
        reason:
          `The mirror has cut it, so the application will not find the table. Run after the switch: ${
            renaming(sql, own.fullName)
          }`,
      });
    }
    return [
      ...obstacles,
      ...columnTwins(table, own, mirror),
    ];
  });
}

function columnTwins(
  table: Thing,
  { columns }: Filled,
  mirror: string,
): Obstacle[] {
  const { schema, name, sql } = table;
  return table.columns!.filter((it) => !columns.includes(it)).flatMap((it) => {
    const filled = columns.find((column) => areAlike(column, it));
    if (filled === undefined) return [];
    const [from, to] = [filled, it].map(quotedName);
    const drop = `ALTER TABLE ${sql} DROP ${from};`;
    const option = caseOption(filled, it);
    return {
      object: `column ${schema}.${name}.${it}`,
      reason: unfilledReason(
        from!,
        option
          ? again(drop, `with ${option}`, mirror)
          : `run after the switch: UPDATE ${sql} SET ${to} = ${from}; ${drop}`,
      ),
    };
  });
}

/** If no option gives the mirror the twin's name, the twin takes the mirror's name for a while. */
function remedy(table: Thing, twin: Thing, mirror: string): string {
  const byCase = caseOption(table.name, twin.name);
  const isRenamed = !byCase && table.name !== twin.name;
  const options = [
    byCase,
    twin.schema !== table.schema && `table: "${twin.schema}.{{table}}"`,
  ].filter(Boolean).join(" and ");
  const drop = `DROP TABLE ${table.sql};`;
  const how = options ? `with ${options}` : "again";
  if (!isRenamed) return again(drop, how, mirror);
  const renamed = [twin.schema, table.name].map(quotedName).join(".");
  return `${
    again(`${drop} ${renaming(twin.sql, table.name)}`, how, mirror)
  }. ` +
    `Run after the switch: ${renaming(renamed, twin.name)}`;
}

function caseOption(filled: string, twin: string): string | undefined {
  if (filled === twin) return undefined;
  if (filled === twin.toLowerCase()) return "lower_case: false";
  return twin === filled.toLowerCase() ? "lower_case: true" : undefined;
}

function unfilledReason(filled: string, remedy: string): string {
  return `The mirror does not fill it, but ${filled}. If the application uses it, ${remedy}`;
}

function again(statements: string, how: string, mirror: string): string {
  return `delete the pipeline, run ${statements} DELETE FROM conveyor.mirror_tables WHERE mirror = ${mirror}; and apply the pipeline ${how}`;
}

function renaming(table: string, name: string): string {
  return `ALTER TABLE ${table} RENAME TO ${quotedName(name)};`;
}
