/**
 * Checks that a connector hides its secrets. Servers seldom repeat a password in an error, but they
 * do repeat the name of a topic, table or folder. So that name is a secret here too.
 */
import { globSync } from "node:fs";
import { assert, assertEquals } from "@std/assert";
import { ifFound } from "../../../lib/connectors/file/disk.ts";
import { QuotingServer, shows } from "../../fixtures/mocks/quoting_server.ts";
import type { Place } from "./subject.ts";
import type { Trial } from "./trial.ts";

/**
 * Applies the pipeline with each secret wrong. Then `use` runs it with the right secrets, and
 * returns what the status said meanwhile.
 */
export async function assertSecretsHidden(
  trial: Trial,
  { options, login }: Place,
  use: (options: object) => Promise<string>,
): Promise<void> {
  const { router, admin, id } = trial;
  const secrets = [trial.name, ...login ? [login.password] : []];
  let files = 0;
  const withReferences = (wrong?: string): object =>
    JSON.parse(secrets.reduce((json, secret) => {
      const path = `${router.folder}/secret-${id}-${++files}`;
      Deno.writeTextFileSync(path, secret === wrong ? `${secret}2` : secret);
      return json.replaceAll(secret, `\${file:${path}}`);
    }, JSON.stringify({ ...options, ...login?.options })));

  const shown: string[] = [];
  const logStart = router.process.lines.length;
  for (const secret of secrets) {
    shown.push(
      await trial.apply(withReferences(secret), {}, false).then(String, String),
    );
    if (await admin.getPipeline(id)) {
      await admin.deletePipeline(id, true, {
        onWarning: (warning) => shown.push(warning),
      });
    }
  }
  shown.push(
    await use(withReferences()),
    Deno.inspect(await admin.getPipeline(id), {
      depth: Infinity,
      strAbbreviateSize: Infinity,
    }),
    ...Object.keys(await admin.metrics()),
    ...router.process.lines.slice(logStart),
  );
  assertHidden(shown, secrets);
  // The router runs, so a listed file can be gone before it is read.
  const holding = (text: string): string[] =>
    globSync(`${router.folder}/data/**`).filter((path) =>
      ifFound(() =>
        Deno.statSync(path).isFile && Deno.readTextFileSync(path).includes(text)
      )
    );
  assert(
    holding(`secret-${id}`).length > 0,
    "the data directory has the references",
  );
  // Other situations have stored `options` as they are.
  if (login?.options) assertEquals(holding(login.password), []);
}

/**
 * If the options have the URL of a web server, puts a server in its place that quotes each request.
 * Each text with a secret is one reference as a whole, so the server quotes only parts of it.
 * `provoke` makes the stage send a request.
 */
export async function assertQuotesHidden(
  trial: Trial,
  { options, login }: Place,
  provoke: () => unknown = () => {},
): Promise<void> {
  const { router, admin, id } = trial;
  const all = JSON.stringify({ ...options, ...login?.options });
  if (!all.includes('"http://')) return;
  const pathKey = "k3y-0f-the-path";
  const secrets = [pathKey, ...login ? [login.password] : []];
  await using server = new QuotingServer();
  let files = 0;
  const withReferences = (base: string): object =>
    JSON.parse(all, (_name, value) => {
      if (typeof value !== "string") return value;
      const text = value.replace(/^http:\/\/[^/]+/, base);
      if (!secrets.some((secret) => text.includes(secret))) return text;
      const path = `${router.folder}/quoted-${id}-${++files}`;
      Deno.writeTextFileSync(path, text);
      return `\${file:${path}}`;
    });

  const shown: string[] = [];
  const logStart = router.process.lines.length;
  await admin.deletePipeline(id, true);
  // The URL of a gRPC server must have no path.
  for (const base of [`${server.origin}/${pathKey}`, server.origin]) {
    shown.push(await trial.apply(withReferences(base)).then(String, String));
    if (await admin.getPipeline(id)) {
      provoke();
      shown.push(await trial.reported());
      await admin.deletePipeline(id, true);
    }
    if (server.requests > 0) break;
  }
  assert(server.requests > 0, `the server got no request: ${shown}`);
  assertHidden([...shown, ...router.process.lines.slice(logStart)], secrets);
}

function assertHidden(
  shown: readonly string[],
  secrets: readonly string[],
): void {
  assertEquals(
    shown.filter((text) => secrets.some((secret) => shows(text, secret))),
    [],
  );
}
