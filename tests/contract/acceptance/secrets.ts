/**
 * Checks that a connector hides its secrets. Servers seldom repeat a password in an error, but they
 * do repeat the name of a topic, table or folder. So that name is a secret here too.
 */
import { globSync, readFileSync, statSync } from "node:fs";
import { assert, assertEquals } from "@std/assert";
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
  const stored = (): string[] =>
    globSync(`${router.folder}/data/**`).filter((path) =>
      statSync(path).isFile()
    );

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
  assertEquals(
    shown.filter((text) => secrets.some((secret) => text.includes(secret))),
    [],
  );
  const holding = (text: string): string[] =>
    stored().filter((path) => readFileSync(path).includes(text));
  assert(
    holding(`secret-${id}`).length > 0,
    "the data directory has the references",
  );
  // Other situations have stored `options` as they are.
  if (login?.options) assertEquals(holding(login.password), []);
}
