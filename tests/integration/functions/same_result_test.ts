/** The same code gives the same result as a function, as a closure and in the kit, unless its snippet says why not. */
import { assertEquals, assertMatch } from "@std/assert";
import { serveTransform } from "../../../lib/sdk/mod.ts";
import { Code, configureLog, ConveyorError, runOnce } from "../../../mod.ts";
import {
  attempts,
  helpers,
  input,
  type Place,
  places,
  type Snippet,
  snippets,
} from "../../fixtures/drivers/snippets.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";

/** By snippet. */
type Run = readonly { arrived: string[]; error: string }[];

/** A bundled function has its own copy of these exports. */
const bundled = `
  const Code = ${JSON.stringify(Code)};
  class ConveyorError extends Error {
    name = "ConveyorError";
    constructor(code, message) {
      super(message);
      this.code = code;
    }
  }`;

/** Declares `transform`, which runs the snippet that the record's type names. */
function programOf(rows: readonly Snippet[]): string {
  return `${helpers}
    const rows = [${rows.map(({ code }) => `async (r, tries) => { ${code} }`)}];
    const tries = rows.map(() => 0);
    const transform = (r) => rows[r.recordType](r, ++tries[r.recordType]);`;
}

/** Sends one record through each snippet. */
async function run(
  place: Place,
  rows: readonly Snippet[],
  folder: string,
): Promise<Run> {
  const program = programOf(rows);
  const closure = new Function(
    "ConveyorError",
    "Code",
    `${program} return transform`,
  )(ConveyorError, Code);
  await using service = await serveTransform(closure, {
    address: "127.0.0.1:0",
    signals: false,
  });
  const code = `${bundled} ${program} export default transform`;
  const stage = {
    function: { function: code },
    "function with hosts": { function: { code, hosts: [service.address] } },
    closure: { function: closure },
    kit: { transform: { url: service.url } },
  }[place];
  const results = rows.map(() => ({ arrived: [] as string[], error: "" }));
  const bySequence = new Map<bigint, typeof results[number]>();
  const path = `${folder}/letters.jsonl`;
  using stack = new DisposableStack();
  configureLog({ level: "WARN", write: () => {} });
  stack.defer(configureLog);
  const { error } = await runOnce(
    {
      id: "snippets",
      dead_letter: { connector: { file: { path } } },
      stages: [
        { id: "in", source: [...rows.keys()] },
        {
          id: "fill",
          function: (record) => {
            bySequence.set(record.id!.sequenceNumber, results[record.json]!);
            return { ...record, ...input, recordType: record.text };
          },
        },
        {
          id: "snippet",
          on_error: "dead_letter",
          retry: { max_attempts: attempts, initial_backoff: "1ms" },
          ...stage,
        },
        {
          id: "out",
          sink: ({ id, key, text }) =>
            bySequence.get(id!.sequenceNumber)!.arrived.push(
              `${new TextDecoder().decode(key)}=${text}`,
            ),
        },
      ],
      edges: ["in -> fill -> snippet -> out"],
    },
    { dataDir: `${folder}/data` },
  );
  assertEquals(error, undefined);
  for (const line of (await Deno.readTextFile(path)).trim().split("\n")) {
    const letter = JSON.parse(line);
    results[letter.record.record_type]!.error = letter.error_message;
  }
  return results;
}

for (const place of places) {
  for (const [topic, rows] of Object.entries(snippets)) {
    Deno.test(`the snippets about ${topic} give their results: ${place}`, (test) =>
      inFolder(async (folder) => {
        const results = await run(place, rows, folder);
        for (const [at, row] of rows.entries()) {
          const { gives } = row.except?.place === place ? row.except : row;
          const { arrived, error } = results[at]!;
          await test.step(row.code, () => {
            assertMatch(error, gives instanceof RegExp ? gives : /^$/);
            assertEquals(arrived, gives instanceof RegExp ? [] : gives);
          });
        }
      }));
  }
}
