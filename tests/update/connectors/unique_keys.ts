/** Checks that a `dedupe` stage keeps its keys during an update. */
import { assertEquals } from "@std/assert";
import { until } from "../../fixtures/time/until.ts";
import type { Update } from "./update_checks.ts";

/** `sink` has more settings of the last stage. */
export async function applyUnique(
  { database: { sql, url }, applyLine }: Update,
  sink: object = {},
): Promise<void> {
  await sql`create table unique_keys (port int, key int)`;
  await applyLine("unique", [
    { connector: { http: { listen: "${env:KEYS}", format: "jsonl" } } },
    // Routers exchange their keys, so no two routers get the same one.
    { dedupe: { key: ["json.port", "json.key"], within: "1h" } },
    { connector: { postgres: { url, table: "unique_keys" } }, ...sink },
  ]);
}

/** Each router gets other keys. At each step it gets all earlier keys again, and a new one. */
export async function assertUnique(
  { database: { sql }, keyPorts }: Update,
  step: number,
): Promise<void> {
  for (const port of keyPorts) await postKeys(port, step);
  const found = await sql`
    select count(*)::int as rows, count(distinct (port, key))::int as keys from unique_keys`;
  const expected = step * keyPorts.length;
  assertEquals([...found], [{ rows: expected, keys: expected }]);
}

/** Sends the keys below `count`, when the port is open. */
async function postKeys(port: number, count: number): Promise<void> {
  const body = Array.from(
    { length: count },
    (_, key) => `${JSON.stringify({ port, key })}\n`,
  ).join("");
  await until(async () => {
    const request = { method: "POST", body };
    const response = await fetch(`http://127.0.0.1:${port}`, request)
      .catch(() => {});
    await response?.body?.cancel();
    return response?.ok === true;
  });
}
