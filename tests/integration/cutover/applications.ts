/** What the tests of an application at the target share. Nobody in the pipeline is a superuser. */
import postgres from "postgres";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import type { Report } from "./moving.ts";
import { MySqlMoving } from "./mysql_moving.ts";

export const recipe = {
  replace_rows: true,
  foreign_keys: "at_switch",
  lower_case: true,
};
export const obstaclesOf = ({ differences }: Report) =>
  differences.filter(({ state }) => state === "obstacle");

/** Runs the statements in a new session of the role. Returns the first value of the last row. */
export async function run(
  url: string,
  role: string,
  text: string,
): Promise<string> {
  const sql = postgres(url.replace(/\/\/\w+:/, `//${role}:`), {
    onnotice: () => {},
  });
  try {
    return `${(await sql.unsafe(text).values()).flat(2).at(-1)}`;
  } finally {
    await sql.end();
  }
}

/** The mirror's user is "owner". It is a member of "app", which owns each target. */
export async function withServers(
  work: (create: (id: string) => Promise<MySqlMoving>) => Promise<void>,
): Promise<void> {
  const conditions = { flavor: "mariadb", superuser: false } as const;
  await using from = await MySqlServer.start(conditions);
  await using server = await PostgresServer.start({ superuser: false });
  await using router = await EmbeddedRouter.start();
  await using all = new AsyncDisposableStack();
  await server.superuser.unsafe(`
    create role app login password 'elephant' role owner; create role web login password 'elephant'`);
  await work(async (id) => {
    const moving = all.use(await MySqlMoving.create(id, router, from, server));
    await server.superuser.unsafe(`alter database ${id} owner to app`);
    return moving;
  });
}

export const missing = mysqlMissing("mariadb") ?? postgresMissing;
